//! The command line of `lab-book`, which builds and serves the book. Learners don't run it
//! directly: `cargo lab` starts it for them.

use std::path::PathBuf;
use std::process::ExitCode;

use lab_book::render;
use lab_book::serve::{Options, serve};
use lexopt::prelude::*;

const DEFAULT_PORT: u16 = 4173;

const USAGE: &str = "\
Usage:
  lab-book build [--book DIR] [--out DIR]      build the book (default: book/ into book/book)
  lab-book serve [--book DIR] [--out DIR] [--port N] [--results FILE] [--trace FILE]
                                               build, serve on 127.0.0.1, rebuild on change
  lab-book figures [--book DIR] [--check]      check that each trace can be read
  lab-book figure FILE NAME                    print one trace's list";

fn main() -> ExitCode {
    match run() {
        Ok(()) => ExitCode::SUCCESS,
        Err(Failure::Usage(message)) => {
            eprintln!("lab-book: {message}\n\n{USAGE}");
            ExitCode::from(2)
        }
        Err(Failure::Runtime(message)) => {
            eprintln!("lab-book: {message}");
            ExitCode::FAILURE
        }
    }
}

enum Failure {
    /// The command line is invalid, so we print [`USAGE`] too.
    Usage(String),
    Runtime(String),
}

impl From<lexopt::Error> for Failure {
    fn from(error: lexopt::Error) -> Self {
        Self::Usage(error.to_string())
    }
}

#[derive(Default)]
struct Args {
    /// The subcommand and its positional arguments.
    words: Vec<String>,
    book: Option<PathBuf>,
    out: Option<PathBuf>,
    results: Option<PathBuf>,
    trace: Option<PathBuf>,
    port: u16,
}

fn parse_args() -> Result<Args, Failure> {
    let mut args = Args {
        port: DEFAULT_PORT,
        ..Args::default()
    };

    let mut parser = lexopt::Parser::from_env();
    while let Some(arg) = parser.next()? {
        match arg {
            Long("book") => args.book = Some(parser.value()?.into()),
            Long("out") => args.out = Some(parser.value()?.into()),
            Long("results") => args.results = Some(parser.value()?.into()),
            Long("trace") => args.trace = Some(parser.value()?.into()),
            Long("port") => args.port = parser.value()?.parse()?,
            // Accepted but ignored: `figures` only checks, with or without it.
            Long("check") => {}
            Long("help") | Short('h') => args.words.push("help".to_owned()),
            Value(word) => args.words.push(word.string()?),
            other => return Err(other.unexpected().into()),
        }
    }
    Ok(args)
}

fn run() -> Result<(), Failure> {
    let args = parse_args()?;
    let words: Vec<&str> = args.words.iter().map(String::as_str).collect();
    if let ["figure", file, name] = words[..] {
        let list = lab_figures::render_trace(name, file.as_ref()).map_err(Failure::Runtime)?;
        print!("{list}");
        return Ok(());
    }
    if words.contains(&"help") {
        println!("{USAGE}");
        return Ok(());
    }

    let current_dir =
        std::env::current_dir().map_err(|error| Failure::Runtime(error.to_string()))?;
    let book = match args.book {
        Some(book) => book,
        None => render::find_book(&current_dir).map_err(Failure::Runtime)?,
    };
    let book = current_dir.join(book);
    // Make the path absolute, because mdBook would resolve a relative one against the book.
    let out = current_dir.join(args.out.unwrap_or_else(|| book.join("book")));

    let result = match words[..] {
        ["build"] => {
            render::build(&book, &out).map(|()| println!("{}", out.join("index.html").display()))
        }
        ["serve"] => serve(Options {
            book,
            out,
            port: args.port,
            results: args.results,
            trace: args.trace,
        }),
        ["figures"] => render::check_traces(&book).map(|count| {
            println!(
                "{count} traces can be read; their lists are generated when the book is \
                built"
            )
        }),
        _ => return Err(Failure::Usage("missing command".to_owned())),
    };
    result.map_err(Failure::Runtime)
}
