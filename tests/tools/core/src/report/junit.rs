//! Formats a report as JUnit XML, with a `<testsuite>` per stage and a `<testcase>` per test:
//!
//! ```xml
//! <testsuites name="workbook" tests="1" failures="1" errors="0" skipped="0">
//!   <testsuite name="lock 3: Fencing" tests="1" failures="1" errors="0" skipped="0" time="0.120">
//!     <properties><property name="points" value="0"/>…</properties>
//!     <testcase classname="lock.s3" name="late_write" time="0.120"><failure …/></testcase>
//!   </testsuite>
//! </testsuites>
//! ```
//!
//! Bonus tests, which earn a star instead of points, are left out.

use crate::report::Report;
use crate::workbook::verdict::{StageResult, TestResult, Verdict};

const XML_DECLARATION: &str = r#"<?xml version="1.0" encoding="UTF-8"?>"#;

/// Formats the output of `cargo lab grade --format junit`.
pub fn report(report: &Report) -> String {
    format_document(report, None)
}

/// Formats the report for one student in a course. GitLab displays a test's `classname` and the
/// text of a failure element, so that's where the student's name and the message go.
pub fn student_report(report: &Report, student: &str) -> String {
    format_document(report, Some(student))
}

/// Formats a report for a student whose tests didn't run, with a single test case that gives the
/// `reason`. Set `is_error` if the instructor needs to take a look. Otherwise it counts as skipped.
pub fn without_tests(lab: &str, student: &str, is_error: bool, reason: &str) -> String {
    let outcome = if is_error {
        Outcome::Error
    } else {
        Outcome::Skipped
    };
    let counts = count_attributes(&[outcome]);
    let element = if is_error { "error" } else { "skipped" };
    let [lab, student, reason] = [lab, student, reason].map(escape);
    let details = format!(r#"<{element} message="{reason}">{reason}</{element}>"#);
    format!(
        r#"{XML_DECLARATION}
<testsuites name="workbook" {counts}>
  <testsuite name="{lab}" {counts} time="0">
    <testcase classname="{student}.{lab}" name="submission" time="0">{details}</testcase>
  </testsuite>
</testsuites>
"#
    )
}

/// The outcomes that JUnit distinguishes.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Outcome {
    Passed,
    /// One of the test's checks failed.
    Failure,
    /// Something else went wrong, such as a panic, a timeout or a compile error.
    Error,
    Skipped,
}

impl Outcome {
    fn from_test(test: &TestResult) -> Outcome {
        match test.verdict {
            Verdict::Passed => Outcome::Passed,
            Verdict::Failed => Outcome::Failure,
            Verdict::Todo => Outcome::Skipped,
            _ => Outcome::Error,
        }
    }
}

fn format_document(report: &Report, student: Option<&str>) -> String {
    let mut outcomes = Vec::new();
    let mut suites = String::new();
    for lab in &report.labs {
        for stage in &lab.stages {
            outcomes.extend(stage.tests.iter().map(Outcome::from_test));
            suites += &format_suite(&lab.lab, stage, student);
        }
    }

    let counts = count_attributes(&outcomes);
    format!("{XML_DECLARATION}\n<testsuites name=\"workbook\" {counts}>\n{suites}</testsuites>\n")
}

/// Formats the totals that both `<testsuites>` and `<testsuite>` carry.
fn count_attributes(outcomes: &[Outcome]) -> String {
    let count = |wanted| outcomes.iter().filter(|&&other| other == wanted).count();
    format!(
        r#"tests="{}" failures="{}" errors="{}" skipped="{}""#,
        outcomes.len(),
        count(Outcome::Failure),
        count(Outcome::Error),
        count(Outcome::Skipped)
    )
}

fn format_suite(lab: &str, stage: &StageResult, student: Option<&str>) -> String {
    let name = escape(&format!("{lab} {}: {}", stage.stage, stage.title));
    let outcomes: Vec<_> = stage.tests.iter().map(Outcome::from_test).collect();
    let counts = count_attributes(&outcomes);
    let seconds: f64 = stage.tests.iter().map(|test| test.seconds).sum();
    let mut xml = format!("  <testsuite name=\"{name}\" {counts} time=\"{seconds:.3}\">\n");

    let properties = [
        ("points", stage.points.to_string()),
        ("max", stage.max.to_string()),
        ("hints_used", stage.hints_used.to_string()),
    ]
    .map(|(name, value)| format!(r#"<property name="{name}" value="{value}"/>"#));
    xml += &format!("    <properties>{}</properties>\n", properties.concat());

    let class = match student {
        Some(student) => format!("{student}.{lab}.s{}", stage.stage),
        None => format!("{lab}.s{}", stage.stage),
    };
    for test in &stage.tests {
        let attributes = format!(
            r#"classname="{}" name="{}" time="{:.3}""#,
            escape(&class),
            escape(&test.name),
            test.seconds
        );
        let case = format_element("testcase", &attributes, format_details(test, student));
        xml += &format!("    {case}\n");
    }
    xml + "  </testsuite>\n"
}

/// Formats the element that says why a test didn't pass, or returns `None` if it did.
fn format_details(test: &TestResult, student: Option<&str>) -> Option<String> {
    let message = format!(
        r#"message="{}: {}""#,
        escape(&test.invariant),
        escape(&test.message)
    );
    let type_and_message = format!(r#"type="{}" {message}"#, test.verdict.name());
    let (element, attributes, replay) = match Outcome::from_test(test) {
        Outcome::Passed => return None,
        Outcome::Failure => ("failure", type_and_message, test.replay.as_deref()),
        Outcome::Error => ("error", type_and_message, test.replay.as_deref()),
        Outcome::Skipped => ("skipped", message, None),
    };

    let content = if student.is_some() {
        // Repeat the message where GitLab displays it.
        let text = format!("{}\n{}", test.message, replay.unwrap_or_default());
        Some(escape(text.trim_end()))
    } else {
        replay.map(escape)
    };
    Some(format_element(element, &attributes, content))
}

/// Formats an element from parts that are already escaped.
fn format_element(name: &str, attributes: &str, content: Option<String>) -> String {
    match content {
        Some(content) => format!("<{name} {attributes}>{content}</{name}>"),
        None => format!("<{name} {attributes}/>"),
    }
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
    fn a_report_without_tests_names_the_student_and_the_reason() {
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
