//! Formats test results for the terminal.
//!
//! [`stage`] is the main entry point. It formats a [`heading`], followed by one row per test with
//! its verdict, its title or name, and a short note. Below a failed test come the message, the
//! command that replays it, and what it printed. A "to-do" is a test that ran into a `todo!`.

use crate::console;
use crate::limits::Enforced;
use crate::report::costs;
use crate::report::readable::{is_code, without_codes, wrap_to_terminal};
use crate::run::regressions::fault_count;
use crate::workbook::verdict::{StageResult, TestResult, Verdict};
use lab_base::style::{self, Color, paint};
use lab_base::wrap::{self, indented};

/// How much output we show for a test that failed, or that ran by itself.
const MAX_OUTPUT_LINES: usize = 200;

/// How much output we show for a test that didn't fail, and for all such tests in a stage. Any more
/// would push the results off the screen.
const MAX_BRIEF_LINES_PER_TEST: usize = 10;
const MAX_BRIEF_LINES_PER_STAGE: usize = 40;

const MAX_REMARK_CHARS: usize = 400;

/// A printed line that's longer than this would fill more than two screens.
const MAX_PRINTED_CHARS: usize = 4_000;

/// The indentation of the text below a test's name.
pub const MARGIN: &str = "                ";

/// The indentation of text that needs more room, such as the debugger's steps.
const NARROW_MARGIN: &str = "    ";

/// Separates a test's name from the note next to it.
const GAP: &str = "   ";

/// The width of the column that says `ok` or `FAILED`.
const LABEL_WIDTH: usize = 10;

/// Any less of a test's name would be hard to recognize.
const MIN_TRUNCATED_NAME_WIDTH: usize = 16;

const MAX_FRAMES: usize = 10;

/// The phrase that a node panics with when it can't trust a file. The rest of that message is meant
/// for an operator.
const BROKEN_DISK: &str = "broken disk:";

/// Returns a line such as `  rpc 1   3 tests: 3 to do`.
pub fn heading(lab: &str, result: &StageResult) -> String {
    let stage = paint(Color::Bold, &format!("{lab} {}", result.stage));
    let mut line = format!("  {stage}   {}", summary(result));

    let extra = result.tests.iter().filter(|test| test.is_extra).count();
    if extra > 0 && extra < result.tests.len() {
        line += &format!(" · {extra} added once the rest passed");
    }
    line
}

/// Returns the width of the name column, leaving room for the task number next to a to-do.
fn name_width(result: &StageResult) -> usize {
    let longest = result.all().map(|test| test.display_name().len()).max();
    longest.unwrap_or(0).min(max_name_width("task 1.1"))
}

/// Returns how many columns are left for a test's name in a row that has this `note`.
fn max_name_width(note: &str) -> usize {
    console::width().saturating_sub(MARGIN.len() + GAP.len() + note.chars().count())
}

/// Formats a stage that has no failures, without anything that the learner's code printed.
pub fn overview(result: &StageResult) -> String {
    let width = name_width(result);
    let mut text = format_star_tests(result, width);
    for test in &result.tests {
        text += &format_test_row(test, width, &side_note(test));
        text += &costs::table(&test.costs, result.earns_stars());
        text += &indented(MARGIN, &brief_remarks(test));
    }
    text
}

/// Formats a stage's results, with the details of each distinct failure.
pub fn stage(lab: &str, result: &StageResult) -> String {
    let mut text = heading(lab, result) + "\n";
    if let Some(error) = shared_reason_for_not_running(&result.tests) {
        // The names of the tests would push the compiler's message off the screen.
        return text + &wrap_indented(NARROW_MARGIN, error);
    }

    let width = name_width(result);
    let (lines_per_test, mut lines_left) = match result.tests.len() {
        1 => (MAX_OUTPUT_LINES, MAX_OUTPUT_LINES),
        _ => (MAX_BRIEF_LINES_PER_TEST, MAX_BRIEF_LINES_PER_STAGE),
    };
    let mut hidden_outputs = 0;
    for (index, test) in result.tests.iter().enumerate() {
        text += &format_entry(&result.tests, index, width);
        text += &costs::table(&test.costs, result.earns_stars());
        if has_failed(test) {
            continue;
        }

        text += &match result.tests.len() {
            1 => wrap_indented(NARROW_MARGIN, &remarks(test)),
            _ => wrap_indented(MARGIN, &brief_remarks(test)),
        };
        if !test.output.printed.is_empty() {
            let max_lines = lines_per_test.min(lines_left);
            hidden_outputs += usize::from(lines_left == 0);
            text += &format_output_tail(test, max_lines);
            lines_left -= test.output.printed.lines().count().min(max_lines);
        }
    }

    text += &format_star_tests(result, width);
    let command = format!("cargo lab test {lab} {}", result.stage);
    if hidden_outputs > 0 {
        let tests = style::count(hidden_outputs, "more test");
        text += &wrap_to_terminal(&format!(
            "    {tests} also printed something: see `{command} NAME`\n"
        ));
    }
    text
}

/// Returns the build error or the broken rule that kept all of these graded tests from running.
fn shared_reason_for_not_running(tests: &[TestResult]) -> Option<&str> {
    let (first, others) = tests.split_first()?;
    let is_skipped = first.did_not_run() && !first.is_own();
    let is_shared = others
        .iter()
        .all(|test| test.skipped_for_same_reason(first));
    (is_skipped && is_shared).then_some(&first.message)
}

/// Formats the test at `index`, leaving out its details if another test shows the same ones.
fn format_entry(tests: &[TestResult], index: usize, width: usize) -> String {
    let test = &tests[index];
    // If consecutive tests didn't run for the same reason, it's shown below the last of them.
    if tests
        .get(index + 1)
        .is_some_and(|next| test.skipped_for_same_reason(next))
    {
        return format_test_row(test, width, &side_note(test));
    }

    let same_failure = tests[..index].iter().find(|earlier| {
        has_failed(earlier)
            && !earlier.skipped_for_same_reason(test)
            && is_same_failure(earlier, test)
    });
    match same_failure {
        Some(first) if test.explanation.is_none() => {
            let note = format!("like \"{}\"", first.display_name());
            format_test_row(test, width, &note)
        }
        _ => format_row_with_details(test, width),
    }
}

/// Returns true if two tests failed with the same message, or panicked on the same line.
fn is_same_failure(a: &TestResult, b: &TestResult) -> bool {
    let is_same_panic =
        a.verdict == Verdict::Panicked && a.location.is_some() && a.location == b.location;
    a.verdict == b.verdict && (is_same_panic || a.message == b.message)
}

/// Formats the stage's bonus tests, which earn a star instead of points.
fn format_star_tests(result: &StageResult, width: usize) -> String {
    let mut text = String::new();
    for test in &result.stars {
        let label = if test.verdict == Verdict::Passed {
            "★"
        } else {
            "no star"
        };
        text += &format_row(test, Color::Yellow, label, width, &side_note(test));
        text += &format_failure_details(test);
    }
    if result.stars.iter().any(has_failed) {
        text += &wrap_to_terminal(
            "    Star tests are optional. Failing one doesn't cost any points.\n",
        );
    }
    text
}

/// Prints a failure immediately, while the stage's other tests are still running.
pub fn print_first_failure(test: &TestResult) {
    let message = failure_message(test);
    let line = message.lines().next().unwrap_or_default();
    style::put(&wrap_to_terminal(&format!("  found: {line}\n")));
}

/// Returns true for any verdict but a pass or a to-do, even if the test wasn't built.
pub fn has_failed(test: &TestResult) -> bool {
    !matches!(test.verdict, Verdict::Passed | Verdict::Todo)
}

/// Returns a line such as `4 tests: 3 passed, 1 failed`.
pub fn summary(result: &StageResult) -> String {
    let total = result.tests.len();
    if total == 0 && !result.stars.is_empty() {
        return "for a star".into();
    }

    let passed = result.count(Verdict::Passed);
    let todo = result.count(Verdict::Todo);
    let not_built = result.count(Verdict::NotBuilt);
    let untried = result.tests.iter().filter(|test| test.untried).count();
    let failed = total - passed - todo - not_built - untried;

    let mut parts = Vec::new();
    for (count, label) in [
        (passed, "passed"),
        (failed, "failed"),
        (todo, "to do"),
        (not_built, "not built"),
        (untried, "not tried"),
    ] {
        if count > 0 {
            parts.push(format!("{count} {label}"));
        }
    }
    let noun = if total == 1 { "test" } else { "tests" };
    format!("{total} {noun}: {}", parts.join(", "))
}

/// Formats a single test, without its stage.
pub fn single_test(result: &TestResult) -> String {
    format_row_with_details(result, 0) + &costs::table(&result.costs, false)
}

fn format_test_row(test: &TestResult, width: usize, note: &str) -> String {
    let color = match test.verdict {
        _ if test.untried => Color::Yellow,
        Verdict::Passed => Color::Green,
        Verdict::Todo | Verdict::NotBuilt => Color::Yellow,
        _ => Color::Red,
    };
    format_row(test, color, test.label(), width, note)
}

/// Formats the label, the test's name padded to `width`, and the note.
fn format_row(test: &TestResult, color: Color, label: &str, width: usize, note: &str) -> String {
    let label = paint(color, &format!("{label:<LABEL_WIDTH$}"));
    let room = max_name_width(note);
    let name = match test.verdict {
        // Try to keep a to-do on one line.
        Verdict::Todo if room >= MIN_TRUNCATED_NAME_WIDTH => {
            console::truncate(&test.display_name(), room)
        }
        _ => test.display_name(),
    };
    let width = width.min(room);
    let line = format!("    {label}  {name:<width$}{GAP}{note}");
    wrap_to_terminal(&format!("{}\n", line.trim_end()))
}

/// Returns the note next to a test's name, such as the location of its failure. It may be empty.
fn side_note(test: &TestResult) -> String {
    match (test.verdict, &test.location) {
        (Verdict::Passed, _) => test.runs.map_or_default(|runs| {
            format!("no failure found in {}", style::count(runs as usize, "run"))
        }),
        (Verdict::Todo, _) => test.message.clone(),
        (_, Some(location)) if !test.message.contains(location) => location.clone(),
        _ => String::new(),
    }
}

fn format_row_with_details(test: &TestResult, width: usize) -> String {
    format_test_row(test, width, &side_note(test)) + &format_failure_details(test)
}

fn format_failure_details(test: &TestResult) -> String {
    if !has_failed(test) {
        return String::new();
    }

    let rule = test.broken_rule.as_ref();
    let mut text = wrap_indented(MARGIN, &rule.map_or_default(ToString::to_string));
    text += &wrap_indented(MARGIN, &verdict(test));
    text += &wrap_indented(MARGIN, &backtrace(test));
    if let Some(explanation) = &test.explanation {
        text += &wrap_indented(NARROW_MARGIN, look_at(test));
        text += &wrap_indented(NARROW_MARGIN, &explanation.context);
    }
    text += &wrap_indented(MARGIN, &how_to_replay(test));
    text + &printed(test)
}

/// Returns the debugger's guesses at the steps that matter, unless we know which rule was broken.
pub fn look_at(test: &TestResult) -> &str {
    let guesses = test
        .explanation
        .as_ref()
        .filter(|_| test.broken_rule.is_none());
    guesses.map_or("", |explanation| &explanation.look_at)
}

fn wrap_indented(margin: &str, text: &str) -> String {
    wrap_to_terminal(&indented(margin, text))
}

/// Returns the name of the violated invariant (`Fencing`), or an empty string if we only know its
/// code (`D-I2`).
pub fn invariant(test: &TestResult) -> String {
    let stated = test
        .message
        .split_once(": ")
        .map(|(label, _)| label)
        .filter(|label| label.split(' ').next().is_some_and(is_code));
    let name = without_codes(stated.unwrap_or(&test.invariant));
    if is_code(&name) { String::new() } else { name }
}

/// Returns a test's message without invariant codes. If a check failed, the message starts with the
/// name of its invariant, provided that we know it.
pub fn failure_message(test: &TestResult) -> String {
    if test.verdict != Verdict::Failed || test.untried {
        return without_codes(&test.message);
    }

    let labeled = test.message.split_once(": ");
    let message = match labeled.filter(|(label, _)| is_code(label)) {
        Some((_, message)) => without_codes(message),
        None => without_codes(&test.message),
    };
    let name = invariant(test);
    if message.starts_with(&name) {
        message
    } else {
        format!("{name}: {message}")
    }
}

/// Like [`failure_message`], but without the lines that the debugger's explanation replaces, and
/// with a hint if a node blamed its disk.
pub fn verdict(test: &TestResult) -> String {
    let message = failure_message(test);
    let message = match &test.explanation {
        Some(explanation) if test.seed.is_some() => message
            .lines()
            .take(explanation.verdict_lines)
            .collect::<Vec<_>>()
            .join("\n"),
        _ => message,
    };

    // A test that corrupts a file on purpose expects this panic and passes, so the code is the
    // likely cause here.
    if test.verdict == Verdict::Panicked && message.contains(BROKEN_DISK) {
        return format!(
            "The disk is probably fine. Check the code that writes or reads this file.\n{message}"
        );
    }
    message
}

/// Returns a line such as `seed 7, reduced to 1 fault from 9 · cargo lab replay …`. Either half may
/// be missing. The command has the name of the test's function, so if there's nothing to replay,
/// that name takes its place.
fn how_to_replay(test: &TestResult) -> String {
    let mut parts = Vec::new();
    // A multiline message already lists its faults, and they don't matter for nondeterminism.
    let omit_seed = test.message.contains('\n') || test.invariant.ends_with("determinism");
    if !omit_seed && let Some(seed) = test.seed {
        parts.push(match (test.faults, fault_count(test)) {
            (Some(_), 0) => format!("seed {seed}, fails even without faults"),
            (Some(original), remaining) => {
                format!(
                    "seed {seed}, reduced to {} from {original}",
                    style::count(remaining, "fault")
                )
            }
            (None, _) => format!("seed {seed}"),
        });
    }

    parts.extend(test.replay.clone().or_else(|| test.function_label()));
    parts.join(" · ")
}

/// Returns the extra output from the test itself. It's omitted for a to-do, because the steps that
/// lead to a `todo!` don't show a bug.
pub fn remarks(test: &TestResult) -> String {
    if test.verdict == Verdict::Todo {
        return String::new();
    }
    test.output
        .remarks
        .lines()
        .take(MAX_OUTPUT_LINES)
        .map(|line| console::truncate(&without_codes(line), MAX_REMARK_CHARS) + "\n")
        .collect()
}

/// Returns the [`remarks`] up to their first blank line. The rest are too long for a list of tests.
pub fn brief_remarks(test: &TestResult) -> String {
    remarks(test)
        .split_inclusive('\n')
        .take_while(|line| *line != "\n")
        .collect()
}

/// Lists the learner's functions that were running when the code panicked, one per line.
pub fn backtrace(test: &TestResult) -> String {
    let labels = std::iter::once("in").chain(std::iter::repeat("called by"));
    labels
        .zip(&test.output.frames)
        .take(MAX_FRAMES)
        .map(|(label, frame)| format!("{label} {frame}\n"))
        .collect()
}

/// Returns the test's remarks, followed by the last lines that the code printed.
pub fn printed(test: &TestResult) -> String {
    let max_lines = match test.verdict {
        // A test that hit a limit may have flooded its output.
        Verdict::Resource | Verdict::Timeout => MAX_BRIEF_LINES_PER_TEST,
        _ => MAX_OUTPUT_LINES,
    };
    indented(MARGIN, &remarks(test)) + &format_output_tail(test, max_lines)
}

fn format_output_tail(test: &TestResult, max_lines: usize) -> String {
    let lines: Vec<&str> = test.output.printed.lines().collect();
    if lines.is_empty() || max_lines == 0 {
        return String::new();
    }

    let skipped = lines.len().saturating_sub(max_lines);
    let mut text = match skipped {
        0 => "      it printed:\n".to_string(),
        1 => "      it printed (1 earlier line left out):\n".to_string(),
        _ => format!("      it printed ({skipped} earlier lines left out):\n"),
    };
    for line in &lines[skipped..] {
        text += &quoted("      | ", line, console::width());
    }
    text
}

/// Wraps a line that the learner's code printed, and truncates it if it's extremely long.
pub fn quoted(margin: &str, line: &str, width: usize) -> String {
    let shown = match line.char_indices().nth(MAX_PRINTED_CHARS) {
        Some((end, _)) => format!("{} … ({} bytes)", &line[..end], line.len()),
        None => line.to_string(),
    };
    wrap::quoted(margin, &shown, width)
}

/// Returns a note about the limits that this system can't enforce, or an empty string.
pub fn limits_note() -> String {
    match Enforced::on_this_system().warning() {
        Some(warning) => wrap_to_terminal(&format!("  note: {warning}\n")),
        None => String::new(),
    }
}
