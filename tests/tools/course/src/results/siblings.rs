//! Finds other results directories, anywhere in the workbook.
//!
//! If an instructor grades a few late submissions into a new directory by mistake, everyone else
//! gets 0 points there. Before starting new results, we therefore look for existing ones.

use super::Course;
use super::store::is_same_dir;
use crate::options::{Output, Shard};
use lab_base::error::Error;
use lab_base::{root, style};
use lab_core::workbook::stage_set::StageSet;
use std::fs;
use std::path::{Path, PathBuf};

/// Sets `output.dir`, unless `--out` did. The results go in the workbook's root, unless the current
/// directory already has them. Fails if the same lab has results under the same name elsewhere.
pub fn choose_dir(output: &mut Output, assignment: Option<&str>, lab: &str) -> Result<(), Error> {
    if output.is_dir_explicit {
        return Ok(());
    }

    let workbook = root::find()?;
    let name = Output::default_dir(assignment);
    let is_here = name.join("course.json").exists() || is_same_dir(&workbook, Path::new("."));
    let out = if is_here {
        name.clone()
    } else {
        workbook.join(&name)
    };

    for (dir, other) in find_under(&workbook) {
        if dir.ends_with(&name) && other.lab == lab && !is_same_dir(&dir, &out) {
            return Err(Error::Usage(format!(
                "{} has results that a run in {} wouldn't count. Choose one of the two \
                 directories with --out",
                dir.display(),
                out.display()
            )));
        }
    }
    output.dir = out;
    Ok(())
}

/// Returns the results at any depth under `parent`. Doesn't search `target`, `.git` or nested
/// workbooks, such as students' submissions.
pub fn find_under(parent: &Path) -> Vec<(PathBuf, Course)> {
    let mut found = Vec::new();
    for entry in fs::read_dir(parent).into_iter().flatten().flatten() {
        let dir = entry.path();
        let name = entry.file_name();
        let is_skipped = name == "target" || name == ".git" || root::is_workbook(&dir);
        // We ignore errors, because a `course.json` may belong to some other program.
        if let Ok(Some(course)) = Course::read_if_exists(&dir) {
            found.push((dir, course));
        } else if !is_skipped && entry.file_type().is_ok_and(|kind| kind.is_dir()) {
            found.extend(find_under(&dir));
        }
    }
    found
}

/// Returns the directories, in the workbook or next to `out`, that have a whole class's results for
/// these stages.
pub fn find(out: &Path, lab: &str, stages: Option<&StageSet>) -> Vec<(PathBuf, Course)> {
    let mut found = root::find().map_or(Vec::new(), |workbook| find_under(&workbook));

    let parent = Path::new(".").join(out.parent().unwrap_or(out));
    for entry in fs::read_dir(parent).into_iter().flatten().flatten() {
        let dir = out.with_file_name(entry.file_name());
        if let Ok(Some(other)) = Course::read_if_exists(&dir) {
            found.retain(|(known, _)| !is_same_dir(known, &dir));
            found.push((dir, other));
        }
    }

    found.retain(|(dir, other)| {
        let is_same_assignment = other.check_same_assignment(dir, None, lab, stages).is_ok();
        is_same_assignment && other.shard == Shard::WHOLE && !other.students.is_empty()
    });
    found
}

pub fn print_note(dir: &Path) {
    style::put(&format!(
        "note: {} has results for the same stages, which don't count in this run\n",
        dir.display()
    ));
}
