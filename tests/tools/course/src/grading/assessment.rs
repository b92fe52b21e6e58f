//! Derives a student's status and note from the report of `cargo lab grade`.
//!
//! Failing tests only cost points. A result "needs a look" from the instructor if its points can't
//! be trusted: a test has no result, the machine may have caused a failure, or a stage compiled but
//! its hidden tests didn't.

use crate::results::record::{Record, Status, is_hidden};
use crate::text::shortened;
use lab_base::style;
use lab_core::workbook::verdict::{StageResult, TestResult, Verdict};
use lab_grade::Report;

/// A student's own tests run against the reference solution and could print its source, so we
/// truncate their messages.
const MAX_OWN_MESSAGE_CHARS: usize = 200;

/// The results that the note mentions, because the points don't show that a test was cut short.
const STOPPED: [(Verdict, &str); 3] = [
    (Verdict::Timeout, "timed out"),
    (Verdict::Resource, "exceeded the memory or output limit"),
    (Verdict::Crashed, "crashed"),
];

/// Fills in the record's points, status and note.
pub fn assess(record: &mut Record, mut report: Report) {
    let stages: Vec<&StageResult> = report.labs.iter().flat_map(|lab| &lab.stages).collect();
    record.status = status(&stages);

    record.note = explain(record.status, &stages).join("; ");
    // If the row needs a look, the machine may be at fault, so the next run tries again.
    record.is_final = record.status != Status::NeedsALook;

    let stages = report.labs.iter_mut().flat_map(|lab| &mut lab.stages);
    for test in stages.flat_map(|stage| &mut stage.tests) {
        if test.is_own() {
            test.message = shortened(&test.message, MAX_OWN_MESSAGE_CHARS);
        }
    }
    record.set_report(report);
}

fn status(stages: &[&StageResult]) -> Status {
    // A fault of the machine comes first, because it may also have stopped the compiler.
    if first_undecided(stages).is_some() {
        Status::NeedsALook
    } else if !graded_tests(stages).any(is_built) {
        Status::DoesNotCompile
    } else if hidden_tests_fail_to_compile(stages) {
        // The hidden tests are compiled together, so one error blocks tests that might pass.
        Status::NeedsALook
    } else {
        Status::Graded
    }
}

/// Returns a note for each problem that the points alone don't show.
fn explain(status: Status, stages: &[&StageResult]) -> Vec<String> {
    if status == Status::DoesNotCompile {
        let compiler_error = graded_tests(stages).next().map(|test| test.message.clone());
        return compiler_error.into_iter().collect();
    }

    let rejected = graded_tests(stages).filter(|test| test.untried);
    let mut notes: Vec<String> = rejected.map(|test| test.message.clone()).collect();
    notes.dedup();
    for stage in stages.iter().filter(|stage| !compiles(stage)) {
        notes.push(format!("stage {} does not compile", stage.stage));
    }
    if hidden_tests_fail_to_compile(stages) {
        notes.push("the hidden tests do not compile with this code".into());
    }
    notes.extend(describe_stopped_tests(stages));
    if let Some(test) = first_undecided(stages) {
        notes.push(format!(
            "the test {} ended without a result: {}",
            test.name,
            shortened(&test.message, MAX_OWN_MESSAGE_CHARS)
        ));
    }
    notes
}

/// Returns notes such as "2 tests timed out (stage 1, 3)".
fn describe_stopped_tests(stages: &[&StageResult]) -> Vec<String> {
    let mut notes = Vec::new();
    for (verdict, description) in STOPPED {
        let count = graded_tests(stages)
            .filter(|test| test.verdict == verdict)
            .count();
        if count == 0 {
            continue;
        }

        let tests = style::count(count, "test");
        let numbers: Vec<String> = stages
            .iter()
            .filter(|stage| stage.count(verdict) > 0)
            .map(|stage| stage.stage.to_string())
            .collect();
        notes.push(format!(
            "{tests} {description} (stage {})",
            numbers.join(", ")
        ));
    }
    notes
}

/// Returns the course's public and hidden tests, as opposed to the student's own.
fn graded_tests<'a>(stages: &[&'a StageResult]) -> impl Iterator<Item = &'a TestResult> {
    stages
        .iter()
        .flat_map(|stage| &stage.tests)
        .filter(|test| !test.is_own())
}

fn first_undecided<'a>(stages: &[&'a StageResult]) -> Option<&'a TestResult> {
    stages
        .iter()
        .flat_map(|stage| &stage.tests)
        .find(|test| test.verdict == Verdict::Unknown || test.may_be_machine_fault())
}

/// Returns true if a hidden test didn't compile, even though its stage did.
fn hidden_tests_fail_to_compile(stages: &[&StageResult]) -> bool {
    stages
        .iter()
        .filter(|stage| compiles(stage))
        .flat_map(|stage| &stage.tests)
        .any(|test| is_hidden(test) && !is_built(test))
}

/// Returns true if any of the stage's public graded tests compiled.
fn compiles(stage: &StageResult) -> bool {
    stage
        .tests
        .iter()
        .any(|test| !test.is_own() && !is_hidden(test) && is_built(test))
}

fn is_built(test: &TestResult) -> bool {
    test.verdict != Verdict::NotBuilt
}

#[cfg(test)]
mod tests {
    use super::*;
    use lab_core::limits::Enforced;
    use lab_core::workbook::points::Points;
    use serde_json::json;
    use std::time::Duration;

    /// Returns the record of a student whose two tests both ended with `verdict`.
    fn assessed(verdict: Verdict, message: &str) -> Record {
        let test = TestResult::blank("a", "T-I1", Points::default(), verdict, message.into());
        let stage = json!({
        "stage": 1, "title": "Sums", "points": 0, "max": 10, "hints_used": 0,
                "tests": [test, test]
            });
        let report = json!({
            "version": 1, "workbook": { "version": "0.1.0", "commit": null }, "toolchain": "",
            "seed_key_id": "", "points": 0, "max": 30, "changed": [], "limits": Enforced::on_this_system(),
            "labs": [{ "lab": "toy", "points": 0, "max": 30, "stages": [stage] }]
        });
        let mut record = Record::new("toy", Vec::new(), Status::Graded, String::new());
        assess(&mut record, serde_json::from_value(report).unwrap());
        record
    }

    #[test]
    fn a_possible_machine_fault_needs_a_look_and_is_regraded() {
        let late = "not done after 10 s";
        let busy = format!("{late}; or the machine was too busy (8 for 2)");
        for (verdict, message, status) in [
            (Verdict::Timeout, busy.as_str(), Status::NeedsALook),
            (Verdict::Unknown, "", Status::NeedsALook),
            (
                Verdict::Crashed,
                "ended by signal 9 (killed)",
                Status::NeedsALook,
            ),
            (
                Verdict::NotBuilt,
                "the compiler was stopped: signal 9 ended it",
                Status::NeedsALook,
            ),
            (
                Verdict::Crashed,
                "ended by signal 6 (abort)",
                Status::Graded,
            ),
            (Verdict::Timeout, late, Status::Graded),
            (Verdict::NotBuilt, "", Status::DoesNotCompile),
        ] {
            let record = assessed(verdict, message);
            assert_eq!(record.status, status);
            let is_settled = record.is_settled(Duration::from_secs(60));
            assert_eq!(is_settled, status != Status::NeedsALook, "{status:?}");
        }
    }

    #[test]
    fn the_note_counts_tests_that_were_stopped() {
        assert_eq!(
            assessed(Verdict::Timeout, "").note,
            "2 tests timed out (stage 1)"
        );
        assert_eq!(
            assessed(Verdict::Crashed, "").note,
            "2 tests crashed (stage 1)"
        );
        assert_eq!(assessed(Verdict::Failed, "").note, "");
    }
}
