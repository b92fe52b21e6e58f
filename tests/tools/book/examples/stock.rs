//! A stand-in for `mdbook build DIR --dest-dir OUT`. It calls the same library, so we can check the
//! book that stock mdBook builds without compiling the `mdbook` binary.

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
