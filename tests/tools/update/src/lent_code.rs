//! Updates *lent* code: our solutions to the tasks that a learner on the short course skips, which
//! we fill in for them.
//!
//! The merge treats them like any other solved task, so it keeps their old code. This pass replaces
//! that with the new release's, unless the learner has edited it. If the course's steps have
//! changed, it also opens the tasks of the new steps, and fills in the untouched tasks of the
//! dropped ones.

use crate::plan::{Plan, Step};
use lab_base::error::Error;
use lab_base::portable::slashed;
use lab_core::short;
use lab_core::short::lending::{self, Originals};
use lab_core::workbook::manifest::{self, Lab};
use lab_source::bundle::Release;
use lab_source::contents::{File, Files};
use lab_source::modules;
use lab_source::skeleton::Sources;
use std::path::{Path, PathBuf};

/// Adds those changes to `plan`, the result of the merge. Does nothing if the lab has no tasks that
/// we filled in. The paths in `plan` and `yours` start with `src/`.
pub fn refresh(release: &Release, lab: &str, yours: &Files, plan: &mut Plan) -> Result<(), Error> {
    let mut merged = text_files(yours, "");
    if lending::tasks(&modules::compiled(merged.clone())).is_empty() {
        return Ok(());
    }
    let Some(learner_tasks) = read_learner_tasks(release, lab)? else {
        return Ok(());
    };

    let planned = plan
        .iter()
        .filter_map(|(path, step)| Some((path.clone(), step.file.clone()?)));
    merged.extend(text_files(&planned.collect(), ""));

    let originals = Originals {
        skeleton: &text_files(&release.files, &format!("labs/{lab}/")),
        reference: &text_files(&release.files, &format!("solutions/{lab}/")),
    };
    for (path, text) in lending::lend(&merged, &originals, &learner_tasks) {
        let file = File {
            bytes: text.into_bytes(),
            is_executable: false,
        };
        let step =
            Step::merge(file).with_note("your code, plus new versions of the tasks we filled in");
        plan.insert(slashed(&path), step);
    }
    Ok(())
}

/// Returns the tasks of `lab` that the learner writes in the release's short course, or `None` if
/// the release doesn't fill in any.
fn read_learner_tasks(release: &Release, lab: &str) -> Result<Option<Vec<String>>, Error> {
    let text = |path: &str| Some(String::from_utf8_lossy(&release.files.get(path)?.bytes));
    let file = format!("tests/graded/{lab}/lab.toml");
    let (Some(course), Some(lab_toml)) = (text(short::FILE), text(&file)) else {
        return Ok(None);
    };
    let lab: Lab = manifest::parse(Path::new(&file), &lab_toml)?;
    Ok(short::own_tasks(&short::parse(&course)?, &lab))
}

/// Returns the UTF-8 files whose paths start with `prefix`, with that prefix removed.
pub fn text_files(files: &Files, prefix: &str) -> Sources {
    files
        .iter()
        .filter_map(|(path, file)| {
            let path = PathBuf::from(path.strip_prefix(prefix)?);
            let text = String::from_utf8(file.bytes.clone()).ok()?;
            Some((path, text))
        })
        .collect()
}
