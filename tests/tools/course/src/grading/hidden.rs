//! An instructor's hidden tests, in `tests/graded/LAB/hidden`. `tests.rs` has the code, and
//! `tests.toml` has a row for each test:
//!
//! ```toml
//! tests = [{ name = "my_test", stage = 1, points = 2 }]
//! ```
//!
//! In the clean copy they form an extra stage, so `cargo lab grade` runs them like any other test.
//! Afterward, we strip each result of its name and message, and move it to the stage in its row.

use super::copied_tests;
use crate::results::record::HIDDEN_PREFIX;
use crate::roster::encoding;
use lab_base::error::Error;
use lab_base::portable::read_text;
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::Lab;
use lab_core::workbook::points::Points;
use lab_core::workbook::stage_set::StageSet;
use lab_core::workbook::verdict::{TestResult, Verdict, machine};
use lab_grade::LENT_MESSAGE;
use lab_grade::Report;
use serde::Deserialize;
use std::fmt::Write;
use std::fs;

/// The path of the tests, relative to `tests/graded/LAB`.
pub const SOURCE: &str = "hidden/tests.rs";

#[derive(Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct HiddenTests {
    tests: Vec<Row>,
}

#[derive(Deserialize)]
struct Row {
    name: String,
    stage: u32,
    points: Points,
}

impl HiddenTests {
    /// Reads the lab's hidden tests and validates their rows. If the directory is missing, there
    /// are no hidden tests.
    pub fn read(workbook: &Workbook, lab: &Lab) -> Result<HiddenTests, Error> {
        let source = workbook.graded_folder(&lab.name).join(SOURCE);
        let path = source.with_extension("toml");
        if !source.parent().is_some_and(|dir| dir.is_dir()) {
            return Ok(HiddenTests::default());
        }
        if !source.exists() || !path.exists() {
            return Err(Error::Usage(format!(
                "hidden tests need two files: {} and {}",
                source.display(),
                path.display()
            )));
        }

        let code = read_text(&source)?;
        let bytes = fs::read(&path).map_err(Error::file("read", &path))?;
        let text = encoding::decode(&bytes).map_err(|_| {
            Error::Usage(format!(
                "{} isn't UTF-8 text: save it as UTF-8",
                path.display()
            ))
        })?;
        let error_at = |offset: usize, message: String| Error::Manifest {
            file: path.clone(),
            line: 1 + text[..offset].matches('\n').count(),
            message,
        };
        let hidden: HiddenTests = toml::from_str(&text).map_err(|error| {
            let message = format!(
                "{}; each row looks like `{{ name = \"my_test\", stage = 1, points = 2 }}` in the \
                 list `tests`",
                error.message().trim_end()
            );
            error_at(error.span().map_or(0, |span| span.start), message)
        })?;

        for (index, row) in hidden.tests.iter().enumerate() {
            let offset = text.rfind(&format!("\"{}\"", row.name)).unwrap_or(0);
            if lab.stage(row.stage).is_none() {
                return Err(error_at(
                    offset,
                    format!("the lab has no stage {}", row.stage),
                ));
            }
            if hidden.tests[..index]
                .iter()
                .any(|other| other.name == row.name)
            {
                return Err(error_at(
                    offset,
                    format!("the test `{}` has two rows", row.name),
                ));
            }
        }

        for test in copied_tests::tests_in(&code) {
            if !hidden.tests.iter().any(|row| row.name == test.name) {
                return Err(error_at(
                    0,
                    format!("the test `{}` in tests.rs has no row", test.name),
                ));
            }
        }
        Ok(hidden)
    }

    /// Keeps only the tests whose points go to one of `stages`.
    pub fn for_stages(mut self, stages: &StageSet) -> HiddenTests {
        self.tests.retain(|row| stages.contains(row.stage));
        self
    }

    /// Returns the number of the extra stage.
    pub fn stage_number(lab: &Lab) -> usize {
        lab.stages.len() + 1
    }

    pub fn is_empty(&self) -> bool {
        self.tests.is_empty()
    }

    /// Returns the points that the hidden tests add to the maximum of `stage`.
    pub fn points_of(&self, stage: u32) -> Points {
        self.tests
            .iter()
            .filter(|row| row.stage == stage)
            .map(|row| row.points)
            .sum()
    }

    /// Returns the name of the extra stage's test target. The sandbox relies on the suffix to
    /// decide which crate may see the hidden files.
    pub fn target(lab: &Lab) -> String {
        format!("s{}_hidden", HiddenTests::stage_number(lab))
    }

    /// Returns the extra stage as text to append to `lab.toml`. It allows real clocks, because a
    /// hidden test counts for another stage, and [`Self::conceal`] rejects it along with that one.
    pub fn stage_toml(&self, lab: &Lab) -> String {
        let points: Points = self.tests.iter().map(|row| row.points).sum();
        let features: Vec<&String> = lab
            .stages
            .iter()
            .flat_map(|stage| &stage.features)
            .collect();
        let mut text = format!(
            "\n[[stage]]\n\
             number = {}\n\
             slug = \"hidden\"\n\
             title = \"Hidden tests\"\n\
             points = {points}\n\
             allows_real_clocks = true\n\
             features = {features:?}\n\
             hints = [\"\", \"\", \"\"]\n\
             tests = [\n",
            HiddenTests::stage_number(lab)
        );
        for Row { name, points, .. } in &self.tests {
            // Writing to a String does not fail.
            let _ = writeln!(
                text,
                "{{ name = {name:?}, invariant = \"\", points = {points}, kind = \"scripted\" }},"
            );
        }
        text + "]\n"
    }

    /// Moves the results of the extra stage into the lab's stages, without their names and
    /// messages. Returns those details for the instructor's log. `is_independent` is
    /// [`Lab::independent`].
    pub fn conceal(&self, report: &mut Report, is_independent: bool) -> String {
        let mut details = String::new();
        let Some(lab) = report.labs.first_mut().filter(|_| !self.is_empty()) else {
            return details;
        };
        let results = lab
            .stages
            .pop()
            .map(|stage| stage.tests)
            .unwrap_or_default();

        for (number, (row, mut result)) in (1..).zip(self.tests.iter().zip(results)) {
            // If an independent stage doesn't compile, the test ran against the skeleton's version
            // of it, so its result doesn't count.
            let first_test = lab
                .stages
                .iter()
                .filter(|stage| stage.stage == row.stage)
                .flat_map(|stage| &stage.tests)
                .next();
            if is_independent && first_test.is_some_and(|test| test.verdict == Verdict::NotBuilt) {
                result.verdict = Verdict::NotBuilt;
                result.points = Points::default();
            }
            // A stage earns nothing if it breaks a rule, or if the short course filled it in.
            if first_test.is_some_and(|test| test.untried || test.message == LENT_MESSAGE) {
                result.verdict = Verdict::Failed;
                result.points = Points::default();
            }

            let name = format!("{HIDDEN_PREFIX}{number}");
            let _ = writeln!(
                details,
                "{name} {}: {} {}",
                row.name,
                result.verdict.name(),
                result.message
            );

            let mut test = without_details(&result, &name);
            test.title = Some(format!("hidden test {number}"));
            if let Some(stage) = lab.stages.iter_mut().find(|stage| stage.stage == row.stage) {
                stage.points = stage.points + test.points;
                stage.max = stage.max + test.max;
                stage.tests.push(test);
            }
        }
        details
    }
}

/// Returns a result called `name` that only keeps the verdict, the points, and whether the machine
/// may be at fault.
fn without_details(result: &TestResult, name: &str) -> TestResult {
    let message = if result.may_be_machine_fault() {
        machine::CONCEALED
    } else {
        ""
    };
    let mut test = TestResult::blank(name, "", result.max, result.verdict, message.into());
    test.points = result.points;
    test
}
