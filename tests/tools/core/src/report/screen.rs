//! A stage's result as a person reads it.

use crate::report::costs;
use crate::report::readable::{self, fit, is_code, without_codes};
use crate::run::launcher::Enforced;
use crate::workbook::verdict::{StageResult, TestResult, Verdict};
use lab::style::{self, Color, paint};
use lab::wrap::{self, indented};

/// Lines of a failed test's output that are shown.
const MAX_OUTPUT_LINES: usize = 200;

/// How much output we show for a test that didn't fail, and for all such tests in a stage. Any more would push the results off the screen.
const MAX_BRIEF_LINES_PER_TEST: usize = 10;
const MAX_BRIEF_LINES_PER_STAGE: usize = 40;

/// The most characters that are shown of a remark's line.
const MAX_REMARK_CHARS: usize = 400;

/// The same for a printed line. Anything longer is a flood, which would fill more than two screens.
const MAX_PRINTED_CHARS: usize = 4_000;

/// Where the text below a test's name begins.
pub const MARGIN: &str = "                ";

/// The steps to look at need more room.
const STEPS_MARGIN: &str = "    ";

/// What stands between a test's name and the note beside it.
const GAP: &str = "   ";

/// The most frames of a backtrace that are shown.
const MAX_FRAMES: usize = 10;

/// The words with which a node stops at a file that it cannot trust. The rest of such a message is for an operator.
const BROKEN_DISK: &str = "broken disk:";

/// `  rpc 1   3 tests: 3 to do`
pub fn heading(lab: &str, result: &StageResult) -> String {
    let stage = paint(Color::Bold, &format!("{lab} {}", result.stage));
    format!("  {stage}   {}", summary(result))
}

/// The width of the column of names. It leaves room for the task beside a to-do.
fn name_width(result: &StageResult) -> usize {
    let longest = result.all().map(|test| test.shown().len()).max();
    longest.unwrap_or(0).min(max_name_width("task 1.1"))
}

/// The columns that a test's name can have in a line with this note.
fn max_name_width(note: &str) -> usize {
    readable::width().saturating_sub(MARGIN.len() + GAP.len() + note.chars().count())
}

/// The stars and the tests of a stage without a failure, and nothing that the code has printed.
pub fn overview(result: &StageResult) -> String {
    let width = name_width(result);
    let mut text = stars(result, width);
    for test in &result.tests {
        text += &test_row(test, width, &side_note(test));
        text += &costs::table(&test.costs, result.earns_stars());
        text += &indented(MARGIN, &remarks(test));
    }
    text
}

/// Every test of a stage in full.
pub fn stage(lab: &str, result: &StageResult) -> String {
    let mut text = heading(lab, result) + "\n";
    if let [first, others @ ..] = &result.tests[..]
        && first.verdict == Verdict::NotBuilt
        && others
            .iter()
            .all(|test| test.skipped_for_same_reason(first))
        && !first.is_own()
    {
        // The names of the tests would push the compiler's message off the screen.
        return text + &fit(&indented("    ", &first.message));
    }

    let width = name_width(result);
    let (lines_per_test, mut lines_left) = match result.tests.len() {
        1 => (MAX_OUTPUT_LINES, MAX_OUTPUT_LINES),
        _ => (MAX_BRIEF_LINES_PER_TEST, MAX_BRIEF_LINES_PER_STAGE),
    };
    let mut hidden_outputs = 0;
    for (index, test) in result.tests.iter().enumerate() {
        text += &entry_without_repeats(&result.tests, index, width);
        text += &costs::table(&test.costs, result.earns_stars());
        if has_failed(test) {
            continue;
        }

        text += &indented(MARGIN, &remarks(test));
        if !test.output.printed.is_empty() {
            let max_lines = lines_per_test.min(lines_left);
            hidden_outputs += usize::from(lines_left == 0);
            text += &last_lines(test, max_lines);
            lines_left -= test.output.printed.lines().count().min(max_lines);
        }
    }

    text += &stars(result, width);
    let command = format!("cargo lab test {lab} {}", result.stage);
    if hidden_outputs > 0 {
        let tests = style::count(hidden_outputs, "more test");
        text += &fit(&format!(
            "    {tests} also printed something: see `{command} NAME`\n"
        ));
    }
    text
}

/// Formats the test at `index`, leaving out its details if another test shows the same ones.
fn entry_without_repeats(tests: &[TestResult], index: usize, width: usize) -> String {
    let test = &tests[index];
    // If consecutive tests didn't run for the same reason, it's shown below the last of them.
    if tests
        .get(index + 1)
        .is_some_and(|next| test.skipped_for_same_reason(next))
    {
        return test_row(test, width, &side_note(test));
    }

    let same_failure = tests[..index].iter().find(|earlier| {
        has_failed(earlier)
            && !earlier.skipped_for_same_reason(test)
            && is_same_failure(earlier, test)
    });
    match same_failure {
        Some(first) if test.explanation.is_none() => {
            test_row(test, width, &format!("like {}", first.shown()))
        }
        _ => row_with_details(test, width),
    }
}

/// Whether two tests have failed for one reason. A panic is known by its line.
fn is_same_failure(a: &TestResult, b: &TestResult) -> bool {
    let is_same_panic =
        a.verdict == Verdict::Panicked && a.location.is_some() && a.location == b.location;
    a.verdict == b.verdict && (is_same_panic || a.message == b.message)
}

/// The steps for stars.
fn stars(result: &StageResult, width: usize) -> String {
    let mut text = String::new();
    for test in &result.stars {
        let word = if test.verdict == Verdict::Passed {
            "★"
        } else {
            "no star"
        };
        text += &format_row(test, (Color::Yellow, word), width, &side_note(test));
        text += &failure_details(test);
    }
    if result.stars.iter().any(has_failed) {
        text += &fit(
            "    Star tests go beyond what the chapter promises. Failing one doesn't cost \
                      any points.\n",
        );
    }
    text
}

/// Says at once that a test has failed, while the others of its stage still run.
pub fn first_failure(test: &TestResult) {
    let message = what_broke(test);
    let line = message.lines().next().unwrap_or_default();
    style::put(&fit(&format!("  found: {line}\n")));
}

pub fn has_failed(test: &TestResult) -> bool {
    !matches!(test.verdict, Verdict::Passed | Verdict::Todo)
}

/// `4 tests: 3 passed, 1 failed`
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
    for (count, word) in [
        (passed, "passed"),
        (failed, "failed"),
        (todo, "to do"),
        (not_built, "not built"),
        (untried, "not tried"),
    ] {
        if count > 0 {
            parts.push(format!("{count} {word}"));
        }
    }
    let noun = if total == 1 { "test" } else { "tests" };
    format!("{total} {noun}: {}", parts.join(", "))
}

/// One test alone.
pub fn one(result: &TestResult) -> String {
    row_with_details(result, 0) + &costs::table(&result.costs, false)
}

fn test_row(test: &TestResult, width: usize, note: &str) -> String {
    let color = match test.verdict {
        _ if test.untried => Color::Yellow,
        Verdict::Passed => Color::Green,
        Verdict::Todo | Verdict::NotBuilt => Color::Yellow,
        _ => Color::Red,
    };
    format_row(test, (color, test.word()), width, note)
}

fn format_row(test: &TestResult, (color, word): (Color, &str), width: usize, note: &str) -> String {
    let word = paint(color, &format!("{word:<10}"));
    let room = max_name_width(note);
    let name = match test.verdict {
        // A to-do is one line, unless its note leaves no room to recognise the name.
        Verdict::Todo if room >= MARGIN.len() => readable::cut(&test.shown(), room),
        _ => test.shown(),
    };
    let width = width.min(room);
    let line = format!("    {word}  {name:<width$}{GAP}{note}");
    fit(&format!("{}\n", line.trim_end()))
}

fn side_note(test: &TestResult) -> String {
    match (test.verdict, &test.location) {
        (Verdict::Passed, _) => test.runs.map_or_else(String::new, |runs| {
            format!("no failure found in {}", style::count(runs as usize, "run"))
        }),
        (Verdict::Todo, _) => test.message.clone(),
        (_, Some(location)) if !test.message.contains(location) => location.clone(),
        _ => String::new(),
    }
}

fn row_with_details(test: &TestResult, width: usize) -> String {
    test_row(test, width, &side_note(test)) + &failure_details(test)
}

fn failure_details(test: &TestResult) -> String {
    let mut text = String::new();
    if has_failed(test) {
        text += &fit(&indented(MARGIN, &verdict(test)));
        text += &fit(&indented(MARGIN, &backtrace(test)));
        if let Some(explanation) = &test.explanation {
            text += &fit(&indented(STEPS_MARGIN, &explanation.look_at));
            text += &fit(&indented(STEPS_MARGIN, &explanation.context));
        }
        text += &fit(&indented(MARGIN, &how_to_replay(test).unwrap_or_default()));
        text.push_str(&printed(test));
    }
    text
}

/// The name of the broken invariant, which is empty if the test knows only its code.
pub fn invariant(test: &TestResult) -> String {
    let stated = test
        .message
        .split_once(": ")
        .map(|(label, _)| label)
        .filter(|label| label.split(' ').next().is_some_and(is_code));
    let name = without_codes(stated.unwrap_or(&test.invariant));
    if is_code(&name) { String::new() } else { name }
}

/// The message of a failure, after the name of its invariant.
pub fn what_broke(test: &TestResult) -> String {
    if test.verdict != Verdict::Failed || test.untried {
        return without_codes(&test.message);
    }

    let labeled = test.message.split_once(": ");
    let message = match labeled.filter(|(label, _)| is_code(label)) {
        Some((_, message)) => without_codes(message),
        None => without_codes(&test.message),
    };
    match invariant(test) {
        name if message.starts_with(&name) => message,
        name => format!("{name}: {message}"),
    }
}

/// As [`what_broke`], without the lines that the test's explanation replaces.
pub fn verdict(test: &TestResult) -> String {
    let message = what_broke(test);
    let message = match &test.explanation {
        Some(explanation) if test.seed.is_some() => message
            .lines()
            .take(explanation.verdict_lines)
            .collect::<Vec<_>>()
            .join("\n"),
        _ => message,
    };

    // A test that damages a file expects this stop, and passes.
    if test.verdict == Verdict::Panicked && message.contains(BROKEN_DISK) {
        return format!(
            "The disk is probably fine. Check the code that writes or reads this file.\n{message}"
        );
    }
    message
}

fn how_to_replay(test: &TestResult) -> Option<String> {
    let mut parts = Vec::new();
    // A message of several lines lists its faults, and for nondeterminism they do not matter.
    let omit_seed = test.message.contains('\n') || test.invariant.ends_with("determinism");
    if let Some(seed) = test.seed.filter(|_| !omit_seed) {
        // These kinds only say what the clients ask, and when.
        let is_fault =
            |key: &&String| !matches!(key.split_once(':'), Some(("skip" | "scene" | "probe", _)));
        let remaining = test.kept.iter().filter(is_fault);
        parts.push(match (test.faults, remaining.count()) {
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

    // By the name that the reader sees in the line above; `replay` takes both.
    if let Some(command) = &test.replay {
        parts.push(command.replace(&test.name, &test.shown()));
    }
    (!parts.is_empty()).then(|| parts.join(" · "))
}

/// What the test adds to its verdict. The way to a `todo!` shows no bug, so it is left out.
pub fn remarks(test: &TestResult) -> String {
    if test.verdict == Verdict::Todo {
        return String::new();
    }
    test.output
        .remarks
        .lines()
        .take(MAX_OUTPUT_LINES)
        .map(|line| readable::cut(&without_codes(line), MAX_REMARK_CHARS) + "\n")
        .collect()
}

/// The learner's functions that were running when the code panicked, a line for each.
pub fn backtrace(test: &TestResult) -> String {
    let labels = std::iter::once("in").chain(std::iter::repeat("called by"));
    labels
        .zip(&test.output.frames)
        .take(MAX_FRAMES)
        .map(|(label, frame)| format!("{label} {frame}\n"))
        .collect()
}

/// The test's remarks, and the last lines of what the code printed.
pub fn printed(test: &TestResult) -> String {
    let max_lines = match test.verdict {
        // A test that has hit a limit may have printed a flood.
        Verdict::Resource | Verdict::Timeout => MAX_BRIEF_LINES_PER_TEST,
        _ => MAX_OUTPUT_LINES,
    };
    indented(MARGIN, &remarks(test)) + &last_lines(test, max_lines)
}

fn last_lines(test: &TestResult, max_lines: usize) -> String {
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
        text += &quoted("      | ", line, readable::width());
    }
    text
}

/// A line that the learner's code printed, in as many rows as it needs.
pub fn quoted(margin: &str, line: &str, width: usize) -> String {
    let shown = match line.char_indices().nth(MAX_PRINTED_CHARS) {
        Some((end, _)) => format!("{} … ({} bytes)", &line[..end], line.len()),
        None => line.to_string(),
    };
    wrap::quoted(margin, &shown, width)
}

/// A note about the limits that this system cannot enforce.
pub fn limits() -> String {
    match Enforced::here().complaint() {
        Some(warning) => fit(&format!("  note: {warning}\n")),
        None => String::new(),
    }
}
