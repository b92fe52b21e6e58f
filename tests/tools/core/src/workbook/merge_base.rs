//! Where `update` keeps the skeleton with which a learner began a lab, until it can merge that lab.

use lab::error::Error;
use std::fs;
use std::io::ErrorKind;
use std::path::Path;

/// The folder in the workbook, with a closing `/`.
pub fn folder(lab: &str) -> String {
    format!(".lab/merge-base/{lab}/")
}

/// Removes the kept skeleton, because the lab begins again with the skeleton or the reference of the workbook.
pub fn forget(root: &Path, lab: &str) -> Result<(), Error> {
    let base = root.join(folder(lab));
    match fs::remove_dir_all(&base) {
        Err(error) if error.kind() != ErrorKind::NotFound => {
            Err(Error::file("remove", &base)(error))
        }
        _ => Ok(()),
    }
}
