//! The command line of `lab-book`, which builds and serves the book. Learners don't run it
//! directly: `cargo lab` starts it for them.

use clap::{Parser, Subcommand};
use lab_base::waiting_page::PORT;
use lab_book::render;
use lab_book::serve::{Options, serve};
use std::path::PathBuf;
use std::process::ExitCode;

#[derive(Parser)]
struct Args {
    #[command(subcommand)]
    command: Command,
    /// The book's directory (default: the one around the current directory)
    #[arg(long, global = true, value_name = "DIR")]
    book: Option<PathBuf>,
    /// Where the pages go (default: `book` in the book's directory)
    #[arg(long, global = true, value_name = "DIR")]
    out: Option<PathBuf>,
}

#[derive(Subcommand)]
enum Command {
    /// Build the book
    Build,
    /// Build the book, serve it on 127.0.0.1, and rebuild it when it changes
    Serve {
        /// The first port to try
        #[arg(long, value_name = "N", default_value_t = PORT)]
        port: u16,
        /// The learner's results
        #[arg(long, value_name = "FILE")]
        results: Option<PathBuf>,
        /// The run for the replay page
        #[arg(long, value_name = "FILE")]
        trace: Option<PathBuf>,
    },
    /// Check that each trace can be read
    Figures,
    /// Print one trace's list
    Figure { file: PathBuf, name: String },
}

fn main() -> ExitCode {
    match run(Args::parse()) {
        Ok(()) => ExitCode::SUCCESS,
        Err(message) => {
            eprintln!("lab-book: {message}");
            ExitCode::FAILURE
        }
    }
}

fn run(args: Args) -> Result<(), String> {
    match args.command {
        Command::Build => {
            let (book, out) = directories(args.book, args.out)?;
            render::build(&book, &out)?;
            println!("{}", out.join("index.html").display());
        }
        Command::Serve {
            port,
            results,
            trace,
        } => {
            let (book, out) = directories(args.book, args.out)?;
            serve(Options {
                book,
                out,
                port,
                results,
                trace,
            })?;
        }
        Command::Figures => {
            let (book, _) = directories(args.book, args.out)?;
            let count = render::check_traces(&book)?;
            println!(
                "{count} traces can be read; their lists are generated when the book is built"
            );
        }
        Command::Figure { file, name } => print!("{}", lab_figures::render_trace(&name, &file)?),
    }
    Ok(())
}

/// Returns the book's directory and the output directory. Both are absolute, because mdBook would
/// resolve a relative one against the book.
fn directories(book: Option<PathBuf>, out: Option<PathBuf>) -> Result<(PathBuf, PathBuf), String> {
    let current_dir = std::env::current_dir().map_err(|error| error.to_string())?;
    let book = match book {
        Some(book) => current_dir.join(book),
        None => render::find_book(&current_dir)?,
    };
    let out = current_dir.join(out.unwrap_or_else(|| book.join("book")));
    Ok((book, out))
}
