//! Formats a report as JUnit XML, with a `<testsuite>` per stage and a `<testcase>` per test.
//!
//! Bonus tests, which earn a star instead of points, are left out.

use crate::Report;
use lab_base::error::Error;
use lab_core::workbook::verdict::{StageResult, TestResult, Verdict};
use quick_junit::{NonSuccessKind, TestCase, TestCaseStatus, TestSuite};
use std::time::Duration;

/// Formats the output of `cargo lab grade --format junit`.
pub fn report(report: &Report) -> Result<String, Error> {
    format_document(suites(report, None))
}

/// Formats the report for one student in a course. GitLab displays a test's `classname` and the
/// text of a failure element, so that's where the student's name and the message go.
pub fn student_report(report: &Report, student: &str) -> Result<String, Error> {
    format_document(suites(report, Some(student)))
}

/// Formats a report for a student whose tests didn't run, with a single test case that gives the
/// `reason`. Set `is_error` if the instructor needs to take a look. Otherwise it counts as skipped.
pub fn without_tests(
    lab: &str,
    student: &str,
    is_error: bool,
    reason: &str,
) -> Result<String, Error> {
    let mut status = if is_error {
        TestCaseStatus::non_success(NonSuccessKind::Error)
    } else {
        TestCaseStatus::skipped()
    };
    status.set_message(reason).set_description(reason);

    let mut case = TestCase::new("submission", status);
    case.set_classname(format!("{student}.{lab}"))
        .set_time(Duration::ZERO);
    let mut suite = TestSuite::new(lab);
    suite.set_time(Duration::ZERO).add_test_case(case);
    format_document(vec![suite])
}

fn format_document(suites: Vec<TestSuite>) -> Result<String, Error> {
    quick_junit::Report::new("workbook")
        .add_test_suites(suites)
        .to_string()
        // quick-junit drops control characters, but XML doesn't allow these two either.
        .map(|xml| xml.replace(['\u{fffe}', '\u{ffff}'], ""))
        .map_err(|error| Error::Environment(format!("cannot write the report: {error}")))
}

fn suites(report: &Report, student: Option<&str>) -> Vec<TestSuite> {
    let mut suites = Vec::new();
    for lab in &report.labs {
        suites.extend(
            lab.stages
                .iter()
                .map(|stage| suite(&lab.lab, stage, student)),
        );
    }
    suites
}

fn suite(lab: &str, stage: &StageResult, student: Option<&str>) -> TestSuite {
    let time = |test: &TestResult| Duration::try_from_secs_f64(test.seconds).unwrap_or_default();
    let mut suite = TestSuite::new(format!("{lab} {}: {}", stage.stage, stage.title));
    suite
        .set_time(stage.tests.iter().map(time).sum())
        .add_property(("points", &*stage.points.to_string()))
        .add_property(("max", &*stage.max.to_string()))
        .add_property(("hints_used", &*stage.hints_used.to_string()));

    let class = match student {
        Some(student) => format!("{student}.{lab}.s{}", stage.stage),
        None => format!("{lab}.s{}", stage.stage),
    };
    for test in &stage.tests {
        let mut case = TestCase::new(&test.name, status(test, student));
        case.set_classname(&class).set_time(time(test));
        suite.add_test_case(case);
    }
    suite
}

fn status(test: &TestResult, student: Option<&str>) -> TestCaseStatus {
    let mut status = match test.verdict {
        Verdict::Passed => return TestCaseStatus::success(),
        Verdict::Todo => TestCaseStatus::skipped(),
        Verdict::Failed => TestCaseStatus::non_success(NonSuccessKind::Failure),
        // Something else went wrong, such as a panic, a timeout or a compile error.
        _ => TestCaseStatus::non_success(NonSuccessKind::Error),
    };
    status.set_message(format!("{}: {}", test.invariant, test.message));

    let rule = test.broken_rule.as_ref().map(ToString::to_string);
    let mut lines: Vec<&str> = rule.as_deref().into_iter().collect();
    if student.is_some() {
        // Repeat the message where GitLab displays it.
        lines.push(test.message.as_str());
    }
    if test.verdict != Verdict::Todo {
        status.set_type(test.verdict.name());
        lines.extend(test.replay.as_deref());
    }
    if !lines.is_empty() {
        status.set_description(lines.join("\n"));
    }
    status
}

#[cfg(test)]
mod tests {
    use super::without_tests;

    #[test]
    fn a_report_without_tests_names_the_student_and_the_reason() {
        let xml = without_tests("lock", "Ann <1>", true, "needs a look: no archive").unwrap();
        for part in [
            "errors=\"1\"",
            "classname=\"Ann &lt;1&gt;.lock\"",
            "<error message=\"needs a look: no archive\">",
        ] {
            assert!(xml.contains(part), "{xml}");
        }
    }

    #[test]
    fn characters_that_xml_does_not_allow_are_left_out() {
        let xml = without_tests("lock", "Ann", true, "a\u{7}b\u{fffe}c\u{ffff}").unwrap();
        assert!(xml.contains("message=\"abc\""), "{xml}");
    }
}
