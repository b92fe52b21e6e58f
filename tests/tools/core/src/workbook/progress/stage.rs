//! What a learner has achieved in one stage.
//!
//! Points come from the best single run, because two wrong versions can pass every test between
//! them. A worse run doesn't lower them, so it's safe to break a finished stage on purpose. The
//! exception is the first complete run with a new release, whose tests may find a bug that the
//! earlier ones missed.

use crate::workbook::manifest::{Stage, Test};
use crate::workbook::points::Points;
use crate::workbook::verdict::{StageResult, TestResult, Verdict};
use serde::{Deserialize, Serialize};
use sim_trace::renamed::current_name;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Not;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct StageProgress {
    /// The highest hint that was shown.
    #[serde(default)]
    pub hints_used: u8,
    /// For each test that has run, whether it has ever passed.
    #[serde(default)]
    pub tests: BTreeMap<String, bool>,
    /// The tests that have passed before, but didn't in their last run.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub red: BTreeSet<String>,
    /// The tests that have passed before, but not since the learner started the stage over.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub(super) discarded: BTreeSet<String>,
    /// The graded tests that passed in the best run.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    best: BTreeSet<String>,
    /// The bugs that the best version of the learner's own tests caught.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    caught: BTreeSet<String>,
    /// The workbook's version at the last complete run.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    checked_with: Option<String>,
    /// The stars earned: star tests that passed, and costs in which a fully passing solution beat
    /// our designs. They aren't worth points.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub honours: BTreeSet<String>,
    /// The stage's points before an update, without the cost of hints. They count until the next
    /// complete run.
    #[serde(default, skip_serializing_if = "is_zero")]
    kept: Points,
    /// Whether the stage was done before that update.
    #[serde(default, skip_serializing_if = "Not::not")]
    was_done: bool,
    /// Whether `solution --write` put our solution in this stage. Later stages can then build on
    /// it, even though it hasn't been tested here.
    #[serde(default, skip_serializing_if = "Not::not")]
    pub taken: bool,
}

fn is_zero(points: &Points) -> bool {
    *points == Points::default()
}

impl StageProgress {
    /// Migrates a record from 0.7 or earlier, which only has each test's own history. The tests
    /// that passed in their last run are the closest thing that it has to a single run.
    pub(super) fn derive_best_run(&mut self) {
        let passing = self.tests.keys().filter(|name| self.passed_last(name));
        (self.caught, self.best) = passing
            .cloned()
            .partition(|name| TestResult::is_own_name(name));
        if !self.red.is_empty() {
            self.kept = Points::default();
        }
    }

    /// Migrates the tests' names in a record of `lab` from 0.7 or earlier.
    pub(super) fn rename_tests(&mut self, lab: &str) {
        let tests = self.tests.iter();
        self.tests = tests
            .map(|(name, passed)| (current_name(lab, name), *passed))
            .collect();
        for names in [&mut self.red, &mut self.best] {
            *names = names.iter().map(|name| current_name(lab, name)).collect();
        }
    }

    /// Returns the tests that have passed at some point since the stage was last reset.
    pub fn passed_since_reset(&self) -> BTreeSet<String> {
        let passed = self.tests.iter().filter(|(_, has_passed)| **has_passed);
        let names = passed.map(|(name, _)| name.clone());
        names
            .filter(|name| !self.discarded.contains(name))
            .collect()
    }

    /// Returns true if the test called `name` passed the last time that it ran.
    pub fn passed_last(&self, name: &str) -> bool {
        self.tests.get(name) == Some(&true) && !self.red.contains(name)
    }

    /// Adds a run of some or all of the stage's tests, in a workbook of the given `version`.
    pub(super) fn record(&mut self, stage: &Stage, version: &str, result: &StageResult) {
        for test in &result.tests {
            self.record_test(test);
        }
        self.record_stars(result);

        let (caught, passed): (BTreeSet<_>, BTreeSet<_>) = result
            .tests
            .iter()
            .filter(|test| test.verdict == Verdict::Passed)
            .map(|test| test.name.clone())
            .partition(|name| TestResult::is_own_name(name));
        // All bugs are worth the same.
        if !caught.is_empty() && caught.len() >= self.caught.len() {
            self.caught = caught;
        }

        if is_complete(stage, result) {
            self.kept = Points::default();
            self.was_done = false;
            if self.checked_with.as_deref() != Some(version) {
                self.checked_with = Some(version.to_string());
                self.best.clear();
            }
        }
        if rank(stage, &passed) > rank(stage, &self.best) {
            self.best = passed;
        }
    }

    fn record_test(&mut self, test: &TestResult) {
        let has_ever_passed = self.tests.get(&test.name) == Some(&true);
        match test.verdict {
            // The learner is in the middle of an edit, which says nothing about the test.
            Verdict::NotBuilt => {}
            _ if test.was_skipped() => {}
            Verdict::Todo if !has_ever_passed => {}
            Verdict::Passed => {
                self.red.remove(&test.name);
                self.discarded.remove(&test.name);
                self.tests.insert(test.name.clone(), true);
            }
            _ if has_ever_passed => {
                self.red.insert(test.name.clone());
            }
            _ => {
                self.tests.insert(test.name.clone(), false);
            }
        }
    }

    fn record_stars(&mut self, result: &StageResult) {
        if !result.earns_stars() {
            return;
        }

        let costs = result.tests.iter().flat_map(|test| &test.costs);
        let beaten = costs.filter(|cost| cost.beats_all());
        self.honours.extend(beaten.map(|cost| cost.name.clone()));

        let stars = result.stars.iter();
        let passed = stars.filter(|test| test.verdict == Verdict::Passed);
        self.honours
            .extend(passed.map(|test| test.name.replace('_', " ")));
    }

    /// Carries the stage's `points` and state over an update, which may have changed its tests.
    pub(super) fn keep(&mut self, points: Points, is_done: bool) {
        self.kept = self.kept.max(points);
        self.was_done |= is_done;
    }

    /// Returns true if one run passed all of the stage's graded tests. The learner's own tests add
    /// points, but aren't required. A stage stays done until a test that it gained has run, whether
    /// that test came with an update or with the short course.
    pub(super) fn is_done(&self, stage: &Stage) -> bool {
        let is_excused = |test: &Test| match self.tests.get(&test.name) {
            None => self.was_done || test.extra.is_some(),
            Some(has_ever_passed) => self.was_done && *has_ever_passed,
        };
        let mut tests = stage.tests().iter();
        tests.all(|test| self.best.contains(&test.name) || is_excused(test))
    }

    /// Returns the points for the learner's own tests. `bug_tests` are the names under which the
    /// stage's bugs appear in the results.
    pub(super) fn own_points(&self, stage: &Stage, bug_tests: &[String]) -> Points {
        bug_tests
            .iter()
            .zip(stage.bug_points(bug_tests.len()))
            .filter(|(name, _)| self.caught.contains(*name))
            .map(|(_, points)| points)
            .sum()
    }

    /// Returns all the points earned, before deducting for hints.
    pub(super) fn points(&self, stage: &Stage, bug_tests: &[String]) -> Points {
        let (graded, _) = rank(stage, &self.best);
        let earned = graded + self.own_points(stage, bug_tests);
        let has_reopened = self.was_done && !self.is_done(stage);
        if has_reopened {
            earned
        } else {
            earned.max(self.kept.min(stage.points()))
        }
    }
}

/// Orders runs by the points for the tests that `passed`, and then by their number, because some
/// tests aren't worth any points.
fn rank(stage: &Stage, passed: &BTreeSet<String>) -> (Points, usize) {
    let points: Vec<Points> = stage
        .tests()
        .iter()
        .zip(stage.test_points())
        .filter(|(test, _)| passed.contains(&test.name))
        .map(|(_, points)| points)
        .collect();
    (points.iter().copied().sum(), points.len())
}

/// Returns true if every graded test got to judge the code. Extra tests don't count, because they
/// only run once the others pass.
fn is_complete(stage: &Stage, result: &StageResult) -> bool {
    let has_result = |test: &Test| {
        let mut results = result.tests.iter();
        results.any(|result| result.name == test.name && is_decided(result))
    };
    let mut tests = stage.tests().iter();
    tests.all(|test| test.extra.is_some() || has_result(test))
}

fn is_decided(test: &TestResult) -> bool {
    let is_open = matches!(
        test.verdict,
        Verdict::NotBuilt | Verdict::Todo | Verdict::Unknown
    );
    !is_open && !test.may_be_machine_fault()
}
