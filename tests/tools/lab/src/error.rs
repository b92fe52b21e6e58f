//! The one error of the runner. Each message says what happened and what to do next.

use std::fmt;
use std::io;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

/// The exit code of a command that succeeded.
pub const GOOD: u8 = 0;
/// The exit code of a command whose tests or checks failed.
pub const NOT_GREEN: u8 = 1;
/// The exit code of a command that misses something on this machine.
pub const ENVIRONMENT: u8 = 3;

/// The exit code of a command that ran tests or checks.
pub fn code(passed: bool) -> u8 {
    if passed { GOOD } else { NOT_GREEN }
}

/// Prints a command's error, if it has one, and returns what `main` returns.
pub fn exit_code(result: Result<u8, Error>) -> ExitCode {
    ExitCode::from(result.unwrap_or_else(|error| {
        if !matches!(error, Error::Interrupted) {
            eprintln!("error: {error}");
        }
        error.exit_code()
    }))
}

/// The errors that can stop a command, grouped by what must be fixed.
#[derive(Debug)]
pub enum Error {
    /// The command line cannot be carried out as written.
    Usage(String),
    /// A file of the workbook is invalid.
    Manifest {
        file: PathBuf,
        line: usize,
        message: String,
    },
    /// The file system refused.
    File {
        doing: &'static str,
        path: PathBuf,
        source: io::Error,
    },
    /// Something outside of the workbook is missing or broken.
    Environment(String),
    /// Ctrl-C.
    Interrupted,
}

impl Error {
    /// The exit code that the table of commands promises.
    pub fn exit_code(&self) -> u8 {
        match self {
            Error::Usage(_) => 2,
            Error::Manifest { .. } | Error::File { .. } | Error::Environment(_) => 3,
            Error::Interrupted => 130,
        }
    }

    /// For `map_err`: what was being done, to which file.
    pub fn file(doing: &'static str, path: &Path) -> impl FnOnce(io::Error) -> Error {
        move |source| Error::File {
            doing,
            path: path.to_path_buf(),
            source,
        }
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Error::Usage(message) | Error::Environment(message) => f.write_str(message),
            Error::Manifest {
                file,
                line,
                message,
            } => {
                write!(f, "{}:{line}: {message}", file.display())
            }
            Error::File {
                doing,
                path,
                source,
            } => {
                write!(f, "cannot {doing} {}: {source}. ", path.display())?;
                f.write_str(advice(source, path))
            }
            Error::Interrupted => f.write_str("interrupted"),
        }
    }
}

fn advice(source: &io::Error, path: &Path) -> &'static str {
    match source.kind() {
        io::ErrorKind::StorageFull => {
            "The disk is full, but nothing was lost. Free up some space and try again"
        }
        _ if crate::portable::may_be_in_use(source) => {
            "Close the program that has the file open, or check that you have write permission. \
             Then try again"
        }
        io::ErrorKind::PermissionDenied => "Check who owns the file (`ls -l`), then try again",
        io::ErrorKind::NotFound if has_component(path, &["labs"]) => {
            "Run `cargo lab reset LAB` to restore a lab's files"
        }
        io::ErrorKind::NotFound if has_component(path, &["tests", "solutions", "book"]) => {
            "It's part of the workbook, so restore it from git or from a fresh download"
        }
        io::ErrorKind::NotFound => "Check the spelling, and that you're in the right directory",
        _ => "Fix that and try again, or run `cargo lab doctor` to check your setup",
    }
}

fn has_component(path: &Path, names: &[&str]) -> bool {
    path.iter()
        .any(|part| names.iter().any(|name| part == *name))
}
