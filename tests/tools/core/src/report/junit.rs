//! Formats a report as JUnit XML, with a `<testsuite>` per stage and a `<testcase>` per test.

use crate::report::Report;
use crate::workbook::verdict::{LabResult, StageResult, TestResult, Verdict};
use std::fmt::Write;

pub fn report(report: &Report) -> String {
    render(report, None)
}

/// Formats the report for one student in a course. GitLab displays a test's `classname` and the
/// text of a failure element, so that's where the student's name and the message go.
pub fn student_report(report: &Report, student: &str) -> String {
    render(report, Some(student))
}

/// Formats a report for a student whose tests didn't run, with a single test case that gives the
/// `reason`. Set `is_error` if the instructor needs to take a look. Otherwise it counts as skipped.
pub fn without_tests(lab: &str, student: &str, is_error: bool, reason: &str) -> String {
    let errors = u8::from(is_error);
    let skipped = u8::from(!is_error);
    let element = if is_error { "error" } else { "skipped" };
    let lab = escape(lab);
    let student = escape(student);
    let reason = escape(reason);
    format!(
        "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n\
         <testsuites name=\"workbook\" tests=\"1\" failures=\"0\" errors=\"{errors}\" \
         skipped=\"{skipped}\">\n  \
         <testsuite name=\"{lab}\" tests=\"1\" failures=\"0\" errors=\"{errors}\" \
         skipped=\"{skipped}\" time=\"0\">\n    \
         <testcase classname=\"{student}.{lab}\" name=\"submission\" time=\"0\">\
         <{element} message=\"{reason}\">{reason}</{element}></testcase>\n  \
         </testsuite>\n</testsuites>\n"
    )
}

fn render(report: &Report, student: Option<&str>) -> String {
    let stages = || report.labs.iter().flat_map(|lab| &lab.stages);
    let total: usize = stages().map(|stage| stage.tests.len()).sum();
    let total_with =
        |wanted: Outcome| -> usize { stages().map(|stage| count(stage, wanted)).sum() };

    let mut xml = String::from("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n");
    // Writing to a `String` can't fail.
    let _ = writeln!(
        xml,
        "<testsuites name=\"workbook\" tests=\"{total}\" failures=\"{}\" errors=\"{}\" \
         skipped=\"{}\">",
        total_with(Outcome::Failure),
        total_with(Outcome::Error),
        total_with(Outcome::Skipped)
    );
    for lab in &report.labs {
        for stage in &lab.stages {
            write_suite(&mut xml, student, lab, stage);
        }
    }
    xml.push_str("</testsuites>\n");
    xml
}

/// The outcomes that JUnit distinguishes.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Outcome {
    Passed,
    Failure,
    Error,
    Skipped,
}

fn outcome(verdict: Verdict) -> Outcome {
    match verdict {
        Verdict::Passed => Outcome::Passed,
        Verdict::Failed => Outcome::Failure,
        Verdict::Todo => Outcome::Skipped,
        _ => Outcome::Error,
    }
}

fn count(stage: &StageResult, wanted: Outcome) -> usize {
    stage
        .tests
        .iter()
        .filter(|test| outcome(test.verdict) == wanted)
        .count()
}

fn write_suite(xml: &mut String, student: Option<&str>, lab: &LabResult, stage: &StageResult) {
    let seconds: f64 = stage.tests.iter().map(|test| test.seconds).sum();
    let _ = writeln!(
        xml,
        "  <testsuite name=\"{} {}: {}\" tests=\"{}\" failures=\"{}\" errors=\"{}\" skipped=\"{}\" \
         time=\"{seconds:.3}\">",
        escape(&lab.lab),
        stage.stage,
        escape(&stage.title),
        stage.tests.len(),
        count(stage, Outcome::Failure),
        count(stage, Outcome::Error),
        count(stage, Outcome::Skipped)
    );
    let _ = writeln!(
        xml,
        "    <properties><property name=\"points\" value=\"{}\"/><property name=\"max\" \
         value=\"{}\"/><property name=\"hints_used\" value=\"{}\"/></properties>",
        stage.points, stage.max, stage.hints_used
    );

    for test in &stage.tests {
        write_case(xml, student, lab, stage, test);
    }
    xml.push_str("  </testsuite>\n");
}

fn write_case(
    xml: &mut String,
    student: Option<&str>,
    lab: &LabResult,
    stage: &StageResult,
    test: &TestResult,
) {
    let student_prefix = student.map_or(String::new(), |name| format!("{}.", escape(name)));
    let _ = write!(
        xml,
        "    <testcase classname=\"{student_prefix}{}.s{}\" name=\"{}\" time=\"{:.3}\"",
        escape(&lab.lab),
        stage.stage,
        escape(&test.name),
        test.seconds
    );

    let element = match outcome(test.verdict) {
        Outcome::Passed => {
            xml.push_str("/>\n");
            return;
        }
        Outcome::Failure => "failure",
        Outcome::Error => "error",
        Outcome::Skipped => "skipped",
    };

    let _ = write!(xml, "><{element} ");
    if element != "skipped" {
        let _ = write!(xml, "type=\"{}\" ", test.verdict.name());
    }
    let _ = write!(
        xml,
        "message=\"{}: {}\"",
        escape(&test.invariant),
        escape(&test.message)
    );

    let replay = test.replay.as_deref().filter(|_| element != "skipped");
    match (student, replay) {
        (None, None) => xml.push_str("/>"),
        (None, Some(replay)) => {
            let _ = write!(xml, ">{}</{element}>", escape(replay));
        }
        (Some(_), replay) => {
            let content = format!("{}\n{}", test.message, replay.unwrap_or_default());
            let _ = write!(xml, ">{}</{element}>", escape(content.trim_end()));
        }
    }
    xml.push_str("</testcase>\n");
}

/// Escapes markup, and replaces the characters that XML 1.0 doesn't allow.
fn escape(text: &str) -> String {
    let is_illegal = |c| matches!(c, '\u{0}'..='\u{1f}' | '\u{fffe}' | '\u{ffff}');
    lab::html::escape(text)
        .replace('\n', "&#10;")
        .replace('\t', "&#9;")
        .replace(is_illegal, "\u{fffd}")
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_student_without_tests_is_there_with_the_reason() {
        let xml = super::without_tests("lock", "Ann <1>", true, "needs a look: no archive");
        assert!(xml.contains("errors=\"1\" skipped=\"0\""), "{xml}");
        assert!(
            xml.contains("classname=\"Ann &lt;1&gt;.lock\" name=\"submission\""),
            "{xml}"
        );
        assert!(
            xml.contains("<error message=\"needs a look: no archive\">"),
            "{xml}"
        );
    }

    #[test]
    fn markup_and_control_characters_are_made_safe() {
        assert_eq!(
            super::escape("a<b> & \"c\"\n\u{7}"),
            "a&lt;b&gt; &amp; &quot;c&quot;&#10;\u{fffd}"
        );
    }
}
