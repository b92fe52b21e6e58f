//! Renders `feedback.html`, which tells a student their points and which tests failed. It's a
//! single file without scripts, so it can be sent as an attachment.

use super::record::{Record, Status, is_hidden};
use crate::text::shortened;
use lab_base::html::escape;
use lab_core::workbook::points::Points;
use lab_core::workbook::verdict::{StageResult, TestResult, Verdict};
use std::collections::BTreeSet;
use std::fmt::Write;

const HEAD: &str = r#"<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
<meta name="viewport" content="width=device-width">
<style>
body { font: 1rem/1.5 system-ui, sans-serif; max-width: 50rem; margin: 2rem auto; padding: 0 1rem; color-scheme: light dark; }
h2 { border-bottom: 1px solid #8888; margin-top: 2rem; }
pre, code { font: .9rem/1.4 ui-monospace, monospace; white-space: pre-wrap; overflow-wrap: anywhere; }
pre { border-left: 3px solid #8888; padding-left: .75rem; }
li { margin: .5rem 0; }
</style>
"#;

/// Longer messages and notes are truncated.
const MAX_MESSAGE_CHARS: usize = 1_500;

pub fn render_page(record: &Record) -> String {
    let mut page = String::from(HEAD);
    let title = format!("{}: {}", record.lab, record.student);
    // Writing to a String does not fail.
    let _ = write!(page, "<title>{0}</title>\n<h1>{0}</h1>\n", escape(&title));
    page.push_str(&render_summary(record));
    if record.status != Status::DoesNotCompile {
        for result in record.stage_results() {
            write_stage(&mut page, record, result);
        }
    }
    page.push_str("</html>\n");
    page
}

/// Renders the opening paragraphs, which give the points or explain why there are none.
fn render_summary(record: &Record) -> String {
    let block = |text: &str| match text {
        "" => String::new(),
        _ => format!(
            "<pre>{}</pre>\n",
            escape(&shortened(text, MAX_MESSAGE_CHARS))
        ),
    };
    let lab = escape(&record.lab);
    let note = block(&record.note);

    match record.status {
        Status::Graded => format!(
            "<p>You earned <strong>{} of {} points</strong>.</p>\n{note}",
            record.points, record.max
        ),
        Status::NeedsALook if record.report.is_some() => format!(
            "<p>Your work doesn't have a grade yet. Your instructor will look at it. The grader \
             said:</p>\n{note}<p>The results below only cover the code that was tested.</p>\n"
        ),
        Status::NeedsALook => format!(
            "<p>Your work couldn't be graded. Your instructor will look at it. The grader \
             said:</p>\n{note}"
        ),
        Status::DoesNotCompile => {
            let first_test = record.stage_results().flat_map(|stage| &stage.tests).next();
            let error = first_test.map_or(record.note.as_str(), |test| &test.message);
            // We show the compiler's error separately, so we cut it from the end of the note.
            let notes = record.note.strip_suffix(error).unwrap_or(&record.note);
            format!(
                "{}<p>Your code doesn't compile, so none of the tests could run. The compiler's \
                 first error is:</p>\n{}<p>Run <code>cargo lab test {lab}</code> in your workbook \
                 to see all the errors. If your code compiles there, some files may be missing \
                 from your submission.</p>\n",
                block(notes.trim_end_matches("; ")),
                block(error)
            )
        }
        Status::NothingHandedIn => format!(
            "<p>We couldn't find your work on this lab. Hand in the directory \
             <code>labs/{lab}</code>, including <code>src</code>. The grader said:</p>\n{note}"
        ),
    }
}

fn write_stage(page: &mut String, record: &Record, result: &StageResult) {
    let lab = escape(&record.lab);
    let number = result.stage;
    let points = record
        .stages
        .iter()
        .find(|stage| stage.stage == number)
        .map_or(result.points, |stage| stage.points);
    let _ = writeln!(
        page,
        "<h2>Stage {number}: {} <small>({points} of {} points)</small></h2>",
        escape(&result.title),
        result.max
    );

    let passed = result.count(Verdict::Passed);
    let _ = writeln!(
        page,
        "<p>{passed} of {} tests passed.</p>",
        result.tests.len()
    );
    if passed == result.tests.len() {
        return;
    }

    let unwritten: Vec<&TestResult> = result
        .tests
        .iter()
        .filter(|test| test.verdict == Verdict::Todo)
        .collect();
    if unwritten.len() == result.tests.len() {
        page.push_str("<p>You haven't written this stage yet.</p>\n");
        return;
    }

    page.push_str("<ul>\n");
    if !unwritten.is_empty() {
        let _ = writeln!(page, "<li>{}</li>", escape(&describe_unwritten(&unwritten)));
    }
    let failures = result
        .tests
        .iter()
        .filter(|test| !matches!(test.verdict, Verdict::Passed | Verdict::Todo));
    let mut previous = None;
    for test in failures {
        // If several tests in a row didn't run for the same reason, only list the first.
        if !previous.is_some_and(|previous| test.skipped_for_same_reason(previous)) {
            write_failure(page, test);
        }
        previous = Some(test);
    }

    page.push_str("</ul>\n");

    // A handout has neither the hidden tests nor the solution that a student's own tests need.
    let (withheld, public): (Vec<_>, Vec<_>) = result
        .tests
        .iter()
        .filter(|test| test.verdict != Verdict::Passed)
        .partition(|test| is_hidden(test) || test.is_own());
    if public.is_empty() {
        return;
    }
    let which = if withheld.is_empty() {
        "these tests yourself"
    } else {
        "the stage's regular tests"
    };
    let _ = writeln!(
        page,
        "<p>To run {which}: <code>cargo lab test {lab} {number}</code></p>"
    );
}

/// Returns a line such as "49 tests need code that is not written yet: task 4.1, task 4.2".
fn describe_unwritten(tests: &[&TestResult]) -> String {
    let tasks: BTreeSet<&str> = tests
        .iter()
        .map(|test| test.message.as_str())
        .filter(|task| !task.is_empty())
        .collect();
    let tasks: Vec<&str> = tasks.into_iter().collect();
    let need = match tests.len() {
        1 => "1 test needs code that is".to_string(),
        count => format!("{count} tests need code that is"),
    };
    if tasks.is_empty() {
        format!("{need} not written yet")
    } else {
        format!("{need} not written yet: {}", tasks.join(", "))
    }
}

fn write_failure(page: &mut String, test: &TestResult) {
    let name = test.display_name();
    let _ = write!(
        page,
        "<li><strong>{}</strong>: {}",
        escape(&name),
        describe_verdict(test)
    );
    if let Some(rule) = &test.broken_rule {
        let text = shortened(&rule.to_string(), MAX_MESSAGE_CHARS);
        let _ = write!(page, "\n<p>{}</p>\n", escape(&text));
    }
    if !test.message.is_empty() {
        let message = shortened(&test.message, MAX_MESSAGE_CHARS);
        let _ = write!(page, "<pre>{}</pre>", escape(&message));
    }
    if let Some(replay) = &test.replay {
        let _ = write!(
            page,
            "To see it step by step: <code>{}</code>",
            escape(replay)
        );
    }
    page.push_str("</li>\n");
}

/// Describes a test's result to the student who wrote the code.
pub fn describe_verdict(test: &TestResult) -> &'static str {
    match test.verdict {
        _ if test.untried => "not tried.",
        Verdict::Passed => "passed.",
        Verdict::Failed if test.is_own() => "your own tests do not catch this bug.",
        Verdict::Failed => "your code broke a promise.",
        Verdict::Todo => "a task is not written yet.",
        Verdict::Panicked => "your code panicked.",
        Verdict::EarlyExit => "the program ended before the test did.",
        Verdict::Crashed => "the program crashed.",
        Verdict::Timeout => "the test took too long.",
        Verdict::Resource => "the test exceeded its memory or output limit.",
        Verdict::NotBuilt => "the test does not compile with your code.",
        Verdict::Unknown => "the test ended without a result.",
    }
}

/// Converts points to a floating-point number.
pub fn score(points: Points) -> f64 {
    points.to_string().parse().unwrap_or_default()
}

/// Renders the page as plain text, by dropping the tags and everything before the heading.
pub fn render_text(record: &Record) -> String {
    // Put each preformatted block on lines of its own.
    let page = render_page(record).replace("pre>", "pre>\n");
    page.split('<')
        .skip_while(|chunk| !chunk.starts_with("h1>"))
        .filter_map(|chunk| Some(chunk.split_once('>')?.1))
        .collect::<String>()
        .replace("&lt;", "<")
        .replace("&gt;", ">")
        .replace("&quot;", "\"")
        .replace("&amp;", "&")
}
