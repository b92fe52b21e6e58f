//! Tells the debugger which of a lab's files the learner writes and which we provide, so that its
//! "Look at" list can favor the learner's code.

use lab::portable::slashed;
use lab_core::source::learner_sources;
use lab_core::workbook::Workbook;
use lab_debugger::TraceFile;

/// Fills in the trace's `task_files` and `provided_files`.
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
        // The learner's own tests don't belong to a stage.
        None => Vec::new(),
    };

    for (path, text) in learner_sources::texts(&workbook.lab_folder(&lab.name)) {
        let path = slashed(&path);
        if is_provided(&text) && !lab.stages.iter().any(|stage| stage.files.contains(&path)) {
            facts.provided_files.push(path);
        }
    }
}

/// Returns true if the file's header says "provided" and it has no tasks. Checking the header rules
/// out files that the learner added.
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
