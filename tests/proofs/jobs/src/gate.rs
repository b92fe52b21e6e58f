//! The author's selection: the jobs that are about the changed files, without the slow ones.

use crate::changes::Changes;
use crate::machine::Machine;
use crate::packages;
use crate::table::{Job, Kind};
use lab_base::error::Error;

/// In a step: the changed files that the job is about, and that still exist.
const FILES: &str = "{files}";
/// In a step: cargo's options for the packages of the changed files and their dependents.
pub const PACKAGES: &str = "{packages}";

/// If the gate selects the job: the job with its steps filled in, and the reason.
pub fn select(
    machine: &Machine,
    changes: &Changes,
    job: &Job,
) -> Result<Option<(Job, String)>, Error> {
    if matches!(job.kind, Kind::Slow | Kind::Occasional) {
        return Ok(None);
    }
    let mut files = changes.in_subject_of(job);
    let Some(first) = files.first() else {
        return Ok(None);
    };
    let (placeholder, words) = if job.run.iter().any(|step| step.contains(PACKAGES)) {
        let names = packages::to_test(machine, &files)?;
        let options: Vec<String> = names.iter().map(|name| format!("-p {name}")).collect();
        (PACKAGES, options.join(" "))
    } else if job.run.iter().any(|step| step.contains(FILES)) {
        files.retain(|path| machine.root.join(path).is_file());
        (FILES, files.join(" "))
    } else {
        return Ok(Some((job.clone(), format!("{first} has changed"))));
    };
    if words.is_empty() {
        return Ok(None);
    }
    let mut filled = job.clone();
    for step in &mut filled.run {
        *step = step.replace(placeholder, &words);
    }
    Ok(Some((filled, words)))
}
