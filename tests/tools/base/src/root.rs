//! Finds the root directory of the workbook that a command should work on.

use crate::error::Error;
use std::env;
use std::path::{Path, PathBuf};

/// Returns true if `dir` is the root of a workbook.
pub fn is_workbook(dir: &Path) -> bool {
    dir.join("tests/graded/catalogue.toml").is_file()
}

/// Returns the workbook that contains the current directory, if any.
pub fn enclosing() -> Result<Option<PathBuf>, Error> {
    let current_dir = env::current_dir().map_err(|error| {
        Error::Environment(format!(
            "the current directory no longer exists ({error}): change to the workbook's directory"
        ))
    })?;
    let root = current_dir.ancestors().find(|dir| is_workbook(dir));
    Ok(root.map(Path::to_path_buf))
}

/// Returns the error for a command that was run outside a workbook.
pub fn no_workbook() -> Error {
    let current_dir = env::current_dir().unwrap_or_default();
    Error::Environment(format!(
        "there is no workbook in {}. Change to your workbook's directory, or create one with \
         `lab new my-workbook`",
        current_dir.display()
    ))
}

/// Returns the canonical path of `dir`, which the user named. Fails if it isn't a workbook.
pub fn named(dir: &Path) -> Result<PathBuf, Error> {
    let root = crate::portable::canonicalize(dir).map_err(Error::file("open", dir))?;
    if is_workbook(&root) {
        Ok(root)
    } else {
        Err(Error::Usage(format!(
            "{} isn't a workbook (it has no tests/graded/catalogue.toml): pass the workbook's top \
             directory",
            dir.display()
        )))
    }
}

/// Returns the workbook whose `lab` package cargo is running, if cargo started us. With
/// `--manifest-path`, it may not contain the current directory.
pub fn from_cargo() -> Option<PathBuf> {
    let package = PathBuf::from(env::var_os("CARGO_MANIFEST_DIR")?);
    // The package is in `tests/tools/lab`.
    package
        .ancestors()
        .nth(3)
        .filter(|dir| is_workbook(dir))
        .map(Path::to_path_buf)
}

/// Returns the workbook around the current directory, or else the one that cargo started us from.
pub fn find() -> Result<PathBuf, Error> {
    enclosing()?.or_else(from_cargo).ok_or_else(no_workbook)
}

/// This file replaces the reference solutions in a handout. No other workbook has it.
pub const HANDED_OUT: &str = "solutions/README.md";

/// Returns true if the workbook at `root` is a course's handout.
pub fn is_handed_out(root: &Path) -> bool {
    root.join(HANDED_OUT).is_file()
}
