//! Manages the files that tests write their traces to.
//!
//! A running test writes the trace of its failure to `TEST.part.json`. If it ends without passing,
//! we rename that to `TEST.json`.

use crate::workbook::Workbook;
use lab_base::error::Error;
use std::fs;
use std::path::{Path, PathBuf};

/// Removes the trace of an earlier run, so that it can't be mistaken for the next run's.
pub fn remove_stale(trace: &Path) -> Result<(), Error> {
    match fs::remove_file(trace) {
        Err(error) if error.kind() != std::io::ErrorKind::NotFound => {
            Err(Error::file("remove", trace)(error))
        }
        _ => Ok(()),
    }
}

/// Creates and returns the directory for the traces of a lab's failed tests.
pub fn failures_dir(workbook: &Workbook, lab: &str) -> Result<PathBuf, Error> {
    let dir = workbook.own_folder().join("traces/failures").join(lab);
    fs::create_dir_all(&dir).map_err(Error::file("create", &dir))?;
    Ok(dir)
}

pub fn partial_failure_path(dir: &Path, test: &str) -> PathBuf {
    dir.join(format!("{test}.part.json"))
}

/// Keeps the trace that `test` just wrote as its latest failure.
pub fn keep_failure(dir: &Path, test: &str) {
    let kept = dir.join(format!("{test}.json"));
    if lab_base::portable::rename(&partial_failure_path(dir, test), &kept).is_err() {
        // Unit tests, for example, don't write a trace. An older one would be misleading.
        let _ = fs::remove_file(&kept);
    }
}
