//! Lays out the part of the window that explains one failed test.

use super::header::{self, FOOTER_ROWS};
use super::layout::{Layout, Part};
use lab_base::style::{self, Color, paint};
use lab_base::wrap;
use lab_core::report::{costs, screen};
use lab_core::run::regressions::MAX_EVENTS;
use lab_core::workbook::manifest::{Lab, Stage};
use lab_core::workbook::verdict::{StageResult, TestResult, Verdict};

/// The size of the smallest terminal that the window is designed for.
const COLUMNS: usize = 80;
const ROWS: usize = 24;

/// Adds the failure's message, the evidence for it, and advice on how to see more. `replayed` is
/// the failure that the keys replay, which may be another one.
pub(super) fn add_failure(
    layout: &mut Layout,
    lab: &Lab,
    stage: &Stage,
    test: &TestResult,
    replayed: &TestResult,
) {
    add_verdict(layout, test);
    add_evidence(layout, test);
    add_advice(layout, lab, stage, test, replayed);
}

fn add_verdict(layout: &mut Layout, test: &TestResult) {
    let status = paint(Color::Red, test.label());
    let heading = format!("  {status} {}", test.display_name());
    // The function's name doesn't get a row of its own, because the steps to look at need them all.
    let with_function = test
        .function_label()
        .map(|label| format!("{heading}   {}", paint(Color::Dim, &label)))
        .filter(|line| layout.fits_one_row(line));
    layout.add_prose(Part::Top, &with_function.unwrap_or(heading));

    if let Some(rule) = &test.broken_rule {
        layout.add_prose(Part::Rule, &indented(&paint(Color::Bold, &rule.sentence())));
        layout.add_prose(Part::Rule, &indented(&rule.describe_places()));
    }

    let verdict = screen::verdict(test);
    // The lines after the first are a drawing, such as a history. In a panic or a failure without
    // an explanation, they're the rest of the message or a list of faults instead.
    let has_drawing = test.verdict == Verdict::Failed && test.explanation.is_some();
    let (sentence, drawing) = verdict
        .split_once('\n')
        .filter(|_| has_drawing)
        .unwrap_or((&verdict, ""));
    layout.add_prose(Part::Verdict, &indented(sentence));
    layout.add_prose(Part::Drawing, &indented(drawing));
    if let Some(location) = &test.location
        && test.verdict == Verdict::Panicked
        && !test.message.contains(location)
    {
        layout.add_prose(Part::Verdict, &format!("    at {location}\n"));
    }
}

fn add_evidence(layout: &mut Layout, test: &TestResult) {
    layout.add_prose(Part::Backtrace, &indented(&screen::backtrace(test)));
    if let Some(explanation) = &test.explanation {
        layout.add_prose(Part::LookAt, &wrap::indented("  ", screen::look_at(test)));
        layout.add_list(Part::Context, &wrap::indented("  ", &explanation.context));
    }
    let show_stars = false;
    layout.add_prose(Part::Context, &costs::table(&test.costs, show_stars));
    layout.add_quoted(Part::Remarks, "    ", &screen::remarks(test));
    add_printed(layout, test);
}

fn add_advice(
    layout: &mut Layout,
    lab: &Lab,
    stage: &Stage,
    test: &TestResult,
    replayed: &TestResult,
) {
    let questions = lab.questions.get(&screen::invariant(test));
    for question in questions.into_iter().flatten() {
        layout.add_prose(Part::Questions, &format!("  ? {question}\n"));
    }
    if replayed.replay.is_some() {
        let is_long = test.events.is_some_and(|events| events > MAX_EVENTS);
        let advice = if test.replay.is_none() {
            "A simulated run failed too. Press p to see it as a diagram, or r as text."
        } else if test
            .broken_rule
            .as_ref()
            .is_some_and(|rule| rule.step.is_some())
        {
            "Press p to see that step in a diagram, or r to see the run as text."
        } else if is_long && test.explanation.is_none() {
            "This run is long. To see its key steps, press p (diagram) or r (text)."
        } else {
            "Press p to see this run as a diagram, or r to see it as text."
        };
        layout.add_prose(Part::Advice, &format!("  {}\n", paint(Color::Bold, advice)));
    }
    layout.add_prose(Part::Advice, &command_for_all_tests(lab, stage));
}

/// Renders a failure as an 80×24 window would show it, without colors. It leaves out the learner's
/// points, the book's address and the open task, but keeps the header's rows.
pub fn failure_screen(lab: &Lab, stage: &Stage, result: &StageResult, test: &TestResult) -> String {
    let mut layout = Layout::new(COLUMNS);
    let stage_line = header::stage_line(lab, stage);
    layout.add_header(&format!("{}\n  book\n{stage_line}", header::NAME));
    layout.add_prose(Part::Top, &screen::heading(&lab.name, result));
    add_failure(&mut layout, lab, stage, test, test);

    let text = format!(
        "{}\n  {}\n",
        layout.render(ROWS - FOOTER_ROWS),
        header::KEYS
    );
    style::without_colors(&text)
}

/// Adds what the test printed, collapsing consecutive identical lines.
pub(super) fn add_printed(layout: &mut Layout, test: &TestResult) {
    let mut lines: Vec<&str> = test.output.printed.lines().collect();
    lines.dedup();
    layout.add_quoted(Part::Printed, "    | ", &lines.join("\n"));
}

pub(super) fn command_for_all_tests(lab: &Lab, stage: &Stage) -> String {
    let command = format!("cargo lab test {} {}", lab.name, stage.number());
    format!("  `{command}` shows every test in full.\n")
}

pub(super) fn indented(text: &str) -> String {
    wrap::indented("    ", text)
}
