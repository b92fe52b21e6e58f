//! The error type and the exit codes that all `cargo lab` programs share.
//!
//! Errors are printed for the user as they are, so a message should say what happened and what to
//! do next.

use std::fmt;
use std::io;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

/// The exit code of a command that succeeded.
pub const GOOD: u8 = 0;
/// The exit code of a command whose tests or checks failed.
pub const NOT_GREEN: u8 = 1;
/// The exit code for an invalid command line.
pub const USAGE: u8 = 2;
/// The exit code of a command that found something missing or broken on this machine.
pub const ENVIRONMENT: u8 = 3;
/// The exit code after Ctrl-C, which by convention is 128 plus the number of `SIGINT`.
const INTERRUPTED: u8 = 130;

/// Returns the exit code for a command that ran tests or checks.
pub fn code(passed: bool) -> u8 {
    if passed { GOOD } else { NOT_GREEN }
}

/// Converts a command's result to the return value of `main`, printing the error if there is one.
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
    /// The command can't be carried out as the user typed it.
    Usage(String),
    /// One of the workbook's files has invalid contents.
    Manifest {
        file: PathBuf,
        line: usize,
        message: String,
    },
    /// A file operation failed.
    File {
        /// A verb that fits in "cannot … PATH", such as "read".
        doing: &'static str,
        path: PathBuf,
        source: io::Error,
    },
    /// Something outside of the workbook is missing or broken.
    Environment(String),
    /// The user pressed Ctrl-C.
    Interrupted,
}

impl Error {
    /// Returns the exit code for this error, as documented by `--help`.
    pub fn exit_code(&self) -> u8 {
        match self {
            Error::Usage(_) => USAGE,
            Error::Manifest { .. } | Error::File { .. } | Error::Environment(_) => ENVIRONMENT,
            Error::Interrupted => INTERRUPTED,
        }
    }

    /// Returns a closure that wraps an I/O error, as in `.map_err(Error::file("read", path))`.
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

impl std::error::Error for Error {}

/// Suggests what the user can do about an I/O error on `path`.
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
