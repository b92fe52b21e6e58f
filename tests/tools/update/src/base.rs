//! The skeleton with which a learner began a lab: the base of the merge.
//!
//! It is derived from the reference in the workbook. Where an update could not merge a lab, the reference is newer than the lab.
//! Then the skeleton stands in `.lab/merge-base`, until a later update merges the lab.

use crate::plan::{Action, Plan, Step};
use lab::archive::{self, File, Files};
use lab::error::Error;
use lab::skeleton;
use lab_core::workbook::merge_base;
use std::path::Path;

/// The skeleton's files, by their path in the lab's folder.
pub fn read(root: &Path, lab: &str) -> Result<Files, Error> {
    let saved = read_saved(root, lab)?;
    if !saved.is_empty() {
        return Ok(saved);
    }

    let skeleton = skeleton::derive(&root.join("solutions").join(lab))?;
    let files = skeleton.into_iter().map(|(path, text)| {
        let file = File {
            bytes: text.into_bytes(),
            is_program: false,
        };
        (path.to_string_lossy().replace('\\', "/"), file)
    });
    Ok(files.collect())
}

fn read_saved(root: &Path, lab: &str) -> Result<Files, Error> {
    let prefix = merge_base::folder(lab);
    let dir = prefix.trim_end_matches('/');
    let files = archive::below(root, &[dir]).map_err(Error::file("read", &root.join(dir)))?;
    Ok(files
        .into_iter()
        .filter_map(|(path, file)| Some((path.strip_prefix(&prefix)?.to_string(), file)))
        .collect())
}

/// Keeps `base` for the next update, because this one does not merge the lab.
pub fn save(root: &Path, lab: &str, base: &Files) -> Result<Plan, Error> {
    if !read_saved(root, lab)?.is_empty() {
        return Ok(Plan::new());
    }

    let step = |(path, file): (&String, &File)| {
        let step = Step::new(Action::Added, Some(file.clone()));
        (merge_base::folder(lab) + path, step)
    };
    Ok(base.iter().map(step).collect())
}

/// Removes the kept base. From now on, the base is derived from the workbook's reference again.
pub fn discard_saved(root: &Path, lab: &str) -> Result<Plan, Error> {
    let prefix = merge_base::folder(lab);
    Ok(read_saved(root, lab)?
        .keys()
        .map(|path| (prefix.clone() + path, Step::new(Action::Removed, None)))
        .collect())
}
