//! The files in which tests leave their traces.

use crate::workbook::Workbook;
use lab::error::Error;
use std::fs;
use std::path::{Path, PathBuf};

/// Removes the trace of an earlier run, so that it cannot be mistaken for that of the next run.
pub fn forget(trace: &Path) -> Result<(), Error> {
    match fs::remove_file(trace) {
        Err(error) if error.kind() != std::io::ErrorKind::NotFound => {
            Err(Error::file("remove", trace)(error))
        }
        _ => Ok(()),
    }
}

/// Where the trace of each failed test of a lab is kept.
pub fn folder_of_failures(workbook: &Workbook, lab: &str) -> Result<PathBuf, Error> {
    let dir = workbook.own_folder().join("traces/failures").join(lab);
    fs::create_dir_all(&dir).map_err(Error::file("create", &dir))?;
    Ok(dir)
}

/// Where a test that is running writes the trace of its failure.
pub fn partial_failure_path(dir: &Path, test: &str) -> PathBuf {
    dir.join(format!("{test}.part.json"))
}

/// Makes the trace that a failed test has just written its last failure. A unit test writes no trace.
pub fn keep_failure(dir: &Path, test: &str) {
    let kept = dir.join(format!("{test}.json"));
    if lab::portable::rename(&partial_failure_path(dir, test), &kept).is_err() {
        // A trace of another failure would tell the wrong story.
        let _ = fs::remove_file(&kept);
    }
}
