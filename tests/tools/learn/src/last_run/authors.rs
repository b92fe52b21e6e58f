//! Tells the debugger which of a lab's files are the learner's, so that "Look at" can prefer them.

use lab::portable::slashed;
use lab_core::source::learner_sources;
use lab_core::workbook::Workbook;
use lab_debugger::TraceFile;

/// One of the learner's own tests has no stage, and so no files with tasks.
pub(super) fn add(workbook: &Workbook, TraceFile { trace, facts }: &mut TraceFile) {
    let Some(lab) = workbook.labs.iter().find(|lab| lab.name == trace.lab) else {
        return;
    };

    let stage = lab
        .stages
        .iter()
        .find(|stage| stage.all_tests().any(|test| test.name == trace.test));
    facts.task_files = match stage {
        Some(stage) if stage.has_lent_tasks => stage.own_files.clone(),
        Some(stage) => stage.files.clone(),
        None => Vec::new(),
    };

    for (path, text) in learner_sources::texts(&workbook.lab_folder(&lab.name)) {
        let path = slashed(&path);
        if is_provided(&text) && !lab.stages.iter().any(|stage| stage.files.contains(&path)) {
            facts.provided_files.push(path);
        }
    }
}

/// Whether the file's own doc comment says so. A file that the learner has added doesn't.
fn is_provided(text: &str) -> bool {
    let mut header = text.lines().take_while(|line| line.starts_with("//!"));
    header.any(|line| line.to_lowercase().contains("provided")) && !text.contains("**Task ")
}

#[cfg(test)]
mod tests {
    use super::is_provided;

    #[test]
    fn a_provided_file_says_so_and_has_no_task() {
        assert!(is_provided("//! The log. Provided.\n\nfn push() {}"));
        assert!(!is_provided("//! My shards.\n\n// as provided by Raft"));
        assert!(!is_provided("//! Some is provided.\n\n/// **Task 1.1**"));
    }
}
