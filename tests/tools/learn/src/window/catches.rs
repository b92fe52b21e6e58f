//! Shows what a learner's tests have caught in the testing lab, with the newest catch first.
//!
//! A *catch* is a passing test whose remarks have a summary, a blank line, and details:
//!
//! ```text
//! Board 5: It stores IDs in 16 bits.
//! Warning: only 4 runs caught board 5. A harmless edit could lose it.
//!
//! Your checker says "job 0 is listed, but nobody added it":
//! ```
//!
//! A new catch is shown in full. After that, it only keeps its first line and its warning.

use super::layout::{Layout, Part};
use lab_base::style::{Color, paint};
use lab_core::report::screen;
use lab_core::workbook::progress::Progress;
use lab_core::workbook::verdict::{StageResult, TestResult, Verdict};
use std::cmp::Reverse;

/// The invariants of the tests that a false alarm cancels.
const CATCH_INVARIANTS: [&str; 2] = ["BugCaught", "Coverage"];
const WARNING: &str = "Warning: ";
/// In the message of a test that can't earn points yet, this comes before the reason.
const DOES_NOT_COUNT: &str = "doesn't count while ";
const MARGIN: &str = "       ";

/// Remembers the order in which tests first passed.
#[derive(Default)]
pub(super) struct Catches {
    /// The lab and the name of each test that has ever passed, oldest first. We don't know the
    /// order of those that passed before the window opened.
    passed: Vec<(String, String)>,
    /// How many of them passed before the latest run.
    old: usize,
    /// The catches of the latest run that compiled, each with its test's name and its label.
    current: Vec<(String, String)>,
    /// The labels of the catches that the latest run lost.
    lost: Vec<String>,
}

impl Catches {
    pub(super) fn new(progress: &Progress) -> Catches {
        let mut passed = Vec::new();
        for (lab, stages) in &progress.labs {
            let tests = stages.values().flat_map(|stage| &stage.tests);
            let names = tests.filter(|(_, has_passed)| **has_passed);
            passed.extend(names.map(|(name, _)| (lab.clone(), name.clone())));
        }
        let old = passed.len();
        Catches {
            passed,
            old,
            ..Catches::default()
        }
    }

    /// Records the tests that passed for the first time in `result`, and the catches that it lost.
    pub(super) fn record(&mut self, lab: &str, result: &StageResult) {
        self.old = self.passed.len();
        for test in &result.tests {
            if test.verdict == Verdict::Passed && self.position(lab, test).is_none() {
                self.passed.push((lab.to_string(), test.name.clone()));
            }
        }

        let has_failed = |name: &str| {
            let mut tests = result.tests.iter();
            tests.any(|test| test.name == name && test.verdict == Verdict::Failed)
        };
        let lost = self.current.iter().filter(|(name, _)| has_failed(name));
        self.lost = lost.map(|(_, label)| label.clone()).collect();
        if result.count(Verdict::NotBuilt) == 0 {
            let catches = result.tests.iter().filter(|test| is_catch(test));
            self.current = catches
                .map(|test| (test.name.clone(), label(test)))
                .collect();
        }
    }

    /// Returns the catch that the screen shows in full, if the latest run made one.
    pub(super) fn newest<'r>(&self, lab: &str, result: &'r StageResult) -> Option<&'r TestResult> {
        let mut catches = result.tests.iter();
        catches.rfind(|test| is_catch(test) && self.is_new(lab, test))
    }

    fn is_new(&self, lab: &str, test: &TestResult) -> bool {
        self.position(lab, test) >= Some(self.old)
    }

    fn position(&self, lab: &str, test: &TestResult) -> Option<usize> {
        self.passed
            .iter()
            .position(|(its_lab, name)| its_lab == lab && *name == test.name)
    }

    /// Adds the newest catch if the latest run made it, and every warning. It also lists the other
    /// catches, unless the screen has a list of tests.
    pub(super) fn add_to(&self, layout: &mut Layout, lab: &str, result: &StageResult) {
        let mut catches: Vec<&TestResult> = result.tests.iter().collect();
        catches.retain(|test| is_catch(test));
        catches.sort_by_key(|test| Reverse(self.position(lab, test)));

        // The list of catches may be cut off, so we name the new and the lost ones separately.
        let also_new = catches.iter().skip(1).filter(|test| self.is_new(lab, test));
        let also_new: Vec<String> = also_new.map(|test| label(test)).collect();
        for (heading, labels) in [("Also new", &also_new), ("No longer caught", &self.lost)] {
            if !labels.is_empty() {
                let line = format!("  {heading}: {}\n", labels.join(", "));
                layout.add_verbatim(Part::CatchNotes, &line);
            }
        }

        // The screen only explains one failure, which doesn't say why all the others failed too.
        if let Some(reason) = result.tests.iter().find_map(reason_for_not_counting) {
            let line = format!("  Some tests don't count while {reason}.\n");
            layout.add_prose(Part::CatchNotes, &line);
        }

        for (index, test) in catches.into_iter().enumerate() {
            let remarks = screen::remarks(test);
            let mut lines = remarks.lines().filter(|line| !line.is_empty());
            let lesson = lines.next().unwrap_or_default();
            let is_new = self.is_new(lab, test);
            let status = if is_new { "new" } else { "ok " };
            let heading = format!("  {}  {lesson}\n", paint(Color::Green, status));

            if is_new && index == 0 {
                // A finished stage's list of tests would only repeat the catches.
                layout.remove(Part::Tests);
                layout.add_prose(Part::Catch, &heading);
                for line in lines {
                    // As part of the margin, the indentation also applies to a wrapped row.
                    let text = line.trim_start();
                    let margin = format!("{MARGIN}{}", &line[..line.len() - text.len()]);
                    layout.add_quoted(Part::Catch, &margin, text);
                }
                continue;
            }
            for warning in lines.filter(|line| line.starts_with(WARNING)) {
                let warning = paint(Color::Yellow, warning);
                layout.add_prose(Part::Warnings, &format!("  {warning}\n"));
            }
            if !layout.has(Part::Tests) {
                layout.add_prose(Part::Lessons, &heading);
            }
        }
    }
}

/// Returns the start of a catch's summary, such as `Board 5`.
fn label(test: &TestResult) -> String {
    let remarks = screen::remarks(test);
    remarks.split([':', '\n']).take(1).collect()
}

/// Returns a clause such as `your checker raises false alarms`, if that's why `test` failed.
fn reason_for_not_counting(test: &TestResult) -> Option<&str> {
    let (_, rest) = test.message.split_once(DOES_NOT_COUNT)?;
    let (reason, _) = rest.split_once(':')?;
    CATCH_INVARIANTS
        .contains(&test.invariant.as_str())
        .then_some(reason)
}

fn is_catch(test: &TestResult) -> bool {
    test.verdict == Verdict::Passed && screen::remarks(test) != screen::brief_remarks(test)
}

#[cfg(test)]
mod tests {
    use super::*;
    use lab_base::style::without_colors;
    use lab_core::workbook::points::Points;

    /// Records a run that catches these of four boards, of which 2 is rare, and returns its screen.
    /// Without any, the code doesn't compile.
    fn screen_after(catches: &mut Catches, boards: &[u32]) -> String {
        let none = Points::default();
        let test = |board: &u32| {
            let name = format!("catches_board_{board}");
            if !boards.contains(board) {
                let verdict = match boards {
                    [] => Verdict::NotBuilt,
                    _ => Verdict::Failed,
                };
                return TestResult::blank(&name, "", none, verdict, String::new());
            }
            let mut test = TestResult::blank(&name, "", none, Verdict::Passed, String::new());
            let warning = if *board == 2 { "Warning: rare\n" } else { "" };
            test.output.remarks = format!("Board {board}\n{warning}\ndrawing {board}\n");
            test
        };
        screen_of(catches, [1, 2, 3, 4].iter().map(test).collect())
    }

    fn screen_of(catches: &mut Catches, tests: Vec<TestResult>) -> String {
        let result = StageResult {
            stage: 2,
            title: String::new(),
            points: Points::default(),
            max: Points::default(),
            hints_used: 0,
            tests,
            stars: Vec::new(),
        };

        catches.record("testing", &result);
        let mut layout = Layout::new(80);
        catches.add_to(&mut layout, "testing", &result);
        without_colors(&layout.render(24))
    }

    #[test]
    fn the_newest_catch_comes_first_and_is_shown_in_full_once() {
        let mut catches = Catches::default();
        screen_after(&mut catches, &[3]);
        assert_eq!(
            screen_after(&mut catches, &[1, 3]),
            "  new  Board 1\n       drawing 1\n  ok   Board 3\n"
        );

        // A compiler error in between doesn't make them new again.
        screen_after(&mut catches, &[]);
        assert_eq!(
            screen_after(&mut catches, &[1, 3]),
            "  ok   Board 1\n  ok   Board 3\n"
        );
    }

    #[test]
    fn the_other_new_catches_and_the_lost_ones_are_named() {
        let mut catches = Catches::default();
        screen_after(&mut catches, &[1]);
        screen_after(&mut catches, &[]);
        let screen = screen_after(&mut catches, &[3, 4]);
        let expected = "drawing 4\n  Also new: Board 3\n  No longer caught: Board 1\n";
        assert!(screen.contains(expected), "{screen}");
    }

    fn board_1(verdict: Verdict, message: &str) -> TestResult {
        let none = Points::default();
        TestResult::blank(
            "catches_board_1",
            "BugCaught",
            none,
            verdict,
            message.into(),
        )
    }

    #[test]
    fn the_screen_says_that_a_false_alarm_cancels_the_catches() {
        let message = "this test doesn't count while your checker raises false alarms: see a_test";
        let tests = vec![board_1(Verdict::Failed, message)];
        assert_eq!(
            screen_of(&mut Catches::default(), tests),
            "  Some tests don't count while your checker raises false alarms.\n"
        );
    }

    #[test]
    fn a_wrapped_line_of_code_keeps_its_indentation() {
        let mut test = board_1(Verdict::Passed, "");
        test.output.remarks = format!("Board 1\n\n      {} && b\n", "a".repeat(66));
        let screen = screen_of(&mut Catches::default(), vec![test]);
        assert!(
            screen.ends_with(&format!("\n{MARGIN}        && b\n")),
            "{screen}"
        );
    }

    #[test]
    fn a_warning_outlasts_its_catch() {
        let mut catches = Catches::default();
        screen_after(&mut catches, &[2]);
        assert!(screen_after(&mut catches, &[1, 2]).contains("drawing 1\n  Warning: rare\n"));
    }
}
