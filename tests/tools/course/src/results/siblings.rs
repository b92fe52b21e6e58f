//! Finds the results of earlier runs, wherever in the workbook they are. New results in their place would give their students 0 points.

use super::Course;
use super::store::is_same_folder;
use crate::options::{Output, Shard};
use lab::error::Error;
use lab::{root, style};
use lab_core::workbook::stage_set::StageSet;
use std::fs;
use std::path::{Path, PathBuf};

/// Chooses the folder of a run without `--out`: in the workbook's top folder, unless the current folder has the results.
pub fn choose(output: &mut Output, assignment: Option<&str>, lab: &str) -> Result<(), Error> {
    if output.is_folder_named {
        return Ok(());
    }
    let (top, name) = (root::find()?, Output::usual_folder(assignment));
    let is_here = name.join("course.json").exists() || is_same_folder(&top, Path::new("."));
    let out = top.join(&name);
    let out = if is_here { name.clone() } else { out };
    for (folder, other) in below(&top) {
        if folder.ends_with(&name) && other.lab == lab && !is_same_folder(&folder, &out) {
            let (other, out) = (folder.display(), out.display());
            return Err(Error::Usage(format!(
                "{other} has results that a run in {out} wouldn't count. Choose one of the two directories with --out"
            )));
        }
    }
    output.folder = out;
    Ok(())
}

/// The results at any depth in a folder. A workbook inside it is a student's, and is left out.
pub fn below(parent: &Path) -> Vec<(PathBuf, Course)> {
    let mut found = Vec::new();
    for entry in fs::read_dir(parent).into_iter().flatten().flatten() {
        let (folder, name) = (entry.path(), entry.file_name());
        let is_skipped = name == "target" || name == ".git" || root::is_workbook(&folder);
        // Another program's `course.json` is no reason to stop.
        if let Ok(Some(course)) = Course::earlier(&folder) {
            found.push((folder, course));
        } else if !is_skipped && entry.file_type().is_ok_and(|it| it.is_dir()) {
            found.extend(below(&folder));
        }
    }
    found
}

/// The folders in the workbook or beside `out` that have a whole class's results of these stages.
pub fn find(out: &Path, lab: &str, stages: Option<&StageSet>) -> Vec<(PathBuf, Course)> {
    let mut found = root::find().map_or(Vec::new(), |top| below(&top));
    let parent = Path::new(".").join(out.parent().unwrap_or(out));
    for entry in fs::read_dir(parent).into_iter().flatten().flatten() {
        let folder = out.with_file_name(entry.file_name());
        if let Ok(Some(other)) = Course::earlier(&folder) {
            found.retain(|(known, _)| !is_same_folder(known, &folder));
            found.push((folder, other));
        }
    }
    found.retain(|(folder, other)| {
        let fits = other.refuse_another(folder, None, lab, stages).is_ok();
        fits && other.shard == Shard::WHOLE && !other.students.is_empty()
    });
    found
}

pub fn note(folder: &Path) {
    style::put(&format!(
        "note: {} has results for the same stages, which don't count in this run\n",
        folder.display()
    ));
}
