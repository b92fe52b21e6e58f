//! `stock build DIR --dest-dir OUT`: what the program `mdbook` does with these words, by the library that it is made of, so that a
//! check of the stock book need not compile that program.

use mdbook_driver::MDBook;
use mdbook_driver::errors::Result;

fn main() -> Result<()> {
    let args: Vec<String> = std::env::args().skip(1).collect();
    match args.iter().map(String::as_str).collect::<Vec<_>>()[..] {
        ["build", book, "--dest-dir", out] => {
            let mut book = MDBook::load(book)?;
            book.config.build.build_dir = out.into();
            book.build()
        }
        _ => panic!("`stock build DIR --dest-dir OUT` is all that it knows"),
    }
}
