//! Results of the same stages beside a new folder. A run names them, because the new results give
//! their students 0 points.

use super::Course;
use crate::options::Shard;
use lab::style;
use lab_core::workbook::stage_set::StageSet;
use std::fs;
use std::path::{Path, PathBuf};

/// The folders beside `out` that have a whole class's results of these stages.
pub fn find(out: &Path, lab: &str, stages: Option<&StageSet>) -> Vec<(PathBuf, Course)> {
    let parent = Path::new(".").join(out.parent().unwrap_or(out));
    let mut found = Vec::new();
    for entry in fs::read_dir(parent).into_iter().flatten().flatten() {
        let folder = out.with_file_name(entry.file_name());
        // Another program's `course.json` is no reason to stop.
        let Ok(Some(other)) = Course::earlier(&folder) else {
            continue;
        };
        let fits = other.refuse_another(&folder, None, lab, stages).is_ok();
        if fits && other.shard == Shard::WHOLE && !other.students.is_empty() {
            found.push((folder, other));
        }
    }
    found
}

pub fn note(folder: &Path) {
    style::put(&format!(
        "note: {} has results of the same stages, which do not count in this run\n",
        folder.display()
    ));
}
