//! Finds the skeleton (starter code) that a learner's lab was started from or last merged with.
//! That's the base of the three-way merge.
//!
//! Normally we derive it from the workbook's reference solution. But if an update can't merge a
//! lab, it still replaces the reference, which is then newer than the lab. So that update saves the
//! old skeleton in `.lab/merge-base`, where it stays until a later one merges the lab.

use crate::plan::{Plan, Step};
use lab_base::error::Error;
use lab_core::workbook::merge_base;
use lab_source::contents::{self, File, Files};
use lab_source::skeleton;
use std::path::Path;

/// Returns the base's files, keyed by their paths relative to the lab's directory.
pub fn read(root: &Path, lab: &str) -> Result<Files, Error> {
    let saved = read_saved(root, lab)?;
    if !saved.is_empty() {
        return Ok(saved);
    }

    let skeleton = skeleton::derive(&root.join("solutions").join(lab))?;
    let files = skeleton.into_iter().map(|(path, text)| {
        let file = File {
            bytes: text.into_bytes(),
            is_executable: false,
        };
        (path.to_string_lossy().replace('\\', "/"), file)
    });
    Ok(files.collect())
}

fn read_saved(root: &Path, lab: &str) -> Result<Files, Error> {
    let prefix = merge_base::dir(lab);
    let dir = prefix.trim_end_matches('/');
    let files = contents::read_paths(root, &[dir]).map_err(Error::file("read", &root.join(dir)))?;
    Ok(files
        .into_iter()
        .filter_map(|(path, file)| Some((path.strip_prefix(&prefix)?.to_string(), file)))
        .collect())
}

/// Plans to save `base` for the next update, unless an earlier update already saved one.
pub fn save(root: &Path, lab: &str, base: &Files) -> Result<Plan, Error> {
    if !read_saved(root, lab)?.is_empty() {
        return Ok(Plan::new());
    }

    let prefix = merge_base::dir(lab);
    Ok(base
        .iter()
        .map(|(path, file)| (prefix.clone() + path, Step::add(file.clone())))
        .collect())
}

/// Plans to delete the saved base, so that the next update derives it from the reference again.
pub fn discard_saved(root: &Path, lab: &str) -> Result<Plan, Error> {
    let prefix = merge_base::dir(lab);
    Ok(read_saved(root, lab)?
        .keys()
        .map(|path| (prefix.clone() + path, Step::remove()))
        .collect())
}
