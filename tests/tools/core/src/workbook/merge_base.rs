//! Locates the starter code that a learner began a lab with. `cargo lab update` keeps it as a merge
//! base until it can merge that lab.

use lab::error::Error;
use std::fs;
use std::io::ErrorKind;
use std::path::Path;

/// Returns the directory relative to the workbook's root, with a trailing `/`.
pub fn dir(lab: &str) -> String {
    format!(".lab/merge-base/{lab}/")
}

/// Deletes the merge base. Call this when the lab starts over from the current skeleton or
/// reference solution.
pub fn remove(root: &Path, lab: &str) -> Result<(), Error> {
    let base = root.join(dir(lab));
    match fs::remove_dir_all(&base) {
        Err(error) if error.kind() != ErrorKind::NotFound => {
            Err(Error::file("remove", &base)(error))
        }
        _ => Ok(()),
    }
}
