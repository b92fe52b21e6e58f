//! Finds out which test catches a mistake that we planted in a solution.
//!
//! Scripted tests, the model checker, black-box judges and unit tests all count. A *swarm* test,
//! which tries many random runs, doesn't, because it may only have been lucky with its seeds. Its
//! hit rate is printed for information.
//!
//! The bugs in a lab's `bugs` directory have to meet the stricter rules of [`check_bug`].

use crate::output::Outcome;
use crate::program::{BuildResult, TestProgram};
use crate::traces::Traces;
use lab_base::error::Error;
use lab_base::style;
use lab_core::run::testing::{Filter, Settings};
use lab_core::workbook::bugs::Bug;
use lab_core::workbook::manifest::{Kind, Stage};
use lab_core::workbook::verdict::{StageResult, TestResult, Verdict};

/// The default number of seeds for measuring a swarm test's hit rate.
const SWARM_SEEDS: u64 = 2000;

/// Checks that `bug` passes the fault-free tests, and that a test in its own stage catches it by
/// reporting an invariant that its page names. Unless that's a unit test, its run is added to
/// `traces`.
pub fn check_bug(
    program: BuildResult<'_>,
    bug: &Bug,
    swarm_seeds: Option<u64>,
    traces: &mut Traces<'_>,
) -> Result<bool, Error> {
    let outcome = match program {
        Ok(program) => {
            let mutant = Mutant::new(program, bug.stage);
            catch_bug(&mutant, bug, swarm_seeds.unwrap_or(SWARM_SEEDS), traces)?
        }
        Err(err) => Outcome::fail(format!(
            "{} DOES NOT APPLY: {err} ({})",
            bug.id,
            bug.file.display()
        )),
    };
    style::put(&format!("{}\n", outcome.message));
    Ok(outcome.ok)
}

fn catch_bug(
    mutant: &Mutant<'_>,
    bug: &Bug,
    swarm_seeds: u64,
    traces: &mut Traces<'_>,
) -> Result<Outcome, Error> {
    let id = &bug.id;
    let fault_free = mutant.run(&mutant.stages, Filter::FaultFree)?;
    if let Some(test) = fault_free
        .iter()
        .find(|test| test.verdict != Verdict::Passed)
    {
        return Ok(Outcome::fail(format!(
            "{id} TOO COARSE: {} fails without a fault",
            test.name
        )));
    }

    let swarm_rate = mutant.measure_swarm_rate(swarm_seeds)?;
    let matches_page = |test: &TestResult| {
        bug.test.as_ref().is_none_or(|name| *name == test.name)
            && lists_invariant(&bug.invariant, &test.invariant)
    };
    let mut failures = mutant.find_failures(Filter::CountsAsKill)?;
    // A stage that only has pure functions relies on its unit tests.
    if !failures.iter().any(matches_page) {
        failures.extend(mutant.find_failures(Filter::Unit)?);
    }

    let Some(test) = failures.iter().find(|test| matches_page(test)) else {
        let detail = match failures.first() {
            Some(test) => format!(
                "{} fails, but names {} instead of {}",
                test.name, test.invariant, bug.invariant
            ),
            None => swarm_rate,
        };
        return Ok(Outcome::fail(format!("{id} SURVIVED ({detail})")));
    };

    // A unit test has no run that could be recorded as a trace.
    let kind = mutant.test_kind(&test.name);
    if kind != Some(Kind::Unit)
        && let Some(stage) = mutant.own_stage()
    {
        traces.add_bug(bug, stage, &test.name, &mutant.program)?;
    }
    Ok(Outcome::pass(format!(
        "{id} caught by {} ({}, {}; {swarm_rate})",
        test.name,
        invariant_id(&test.invariant),
        kind.map_or("?", Kind::label)
    )))
}

/// Returns true if `list`, such as "D-I3, D-I2", has the invariant that a test `reported`.
fn lists_invariant(list: &str, reported: &str) -> bool {
    list.split([',', ' '])
        .any(|id| !id.is_empty() && id == invariant_id(reported))
}

/// Returns "D-I2" for "D-I2 Fencing".
fn invariant_id(invariant: &str) -> &str {
    invariant.split(' ').next().unwrap_or(invariant)
}

/// Returns a test in `stages` that catches the mistake in `program`, if there is one.
///
/// Nearly every mistake is caught in `own_stage`, so the other stages only run if that one misses
/// it.
pub fn find_catching_test<'l>(
    program: &TestProgram<'_>,
    stages: impl Iterator<Item = &'l Stage>,
    own_stage: u32,
) -> Result<Option<TestResult>, Error> {
    // A test that's missing, inconclusive or was stopped on a busy machine hasn't caught anything.
    let caught_it = |test: &&TestResult| {
        !matches!(
            test.verdict,
            Verdict::Passed | Verdict::NotBuilt | Verdict::Unknown
        ) && !test.was_machine_busy()
    };

    let (own, others): (Vec<_>, Vec<_>) = stages.partition(|stage| stage.number() == own_stage);
    for stages in [own, others] {
        for filter in [Filter::CountsAsKill, Filter::Unit] {
            let settings = Settings {
                filter,
                fail_fast: true,
                ..Settings::default()
            };
            let results = program.run(&stages, &settings)?;
            let mut latest_first = results.iter().rev().flat_map(StageResult::all);
            if let Some(test) = latest_first.find(caught_it) {
                return Ok(Some(test.clone()));
            }
        }
    }
    Ok(None)
}

/// A compiled solution with a mistake in one stage.
pub struct Mutant<'a> {
    pub program: TestProgram<'a>,
    /// The stages that the mistake's stage builds on, followed by that stage itself.
    pub stages: Vec<&'a Stage>,
}

impl<'a> Mutant<'a> {
    pub fn new(program: TestProgram<'a>, own_stage: u32) -> Self {
        let lab = program.lab;
        let first = if lab.independent { own_stage } else { 1 };
        let stages = lab
            .stages
            .iter()
            .filter(|stage| (first..=own_stage).contains(&stage.number()))
            .collect();
        Mutant { program, stages }
    }

    /// Runs the swarm tests of the mistake's stage, and describes the best hit rate, as in "swarm
    /// 12/2000".
    pub fn measure_swarm_rate(&self, seeds: u64) -> Result<String, Error> {
        let settings = Settings {
            filter: Filter::Swarm,
            seeds: Some(seeds),
            count: true,
            ..Settings::default()
        };
        let results = self.program.run(self.own_stage().as_slice(), &settings)?;

        let best = results
            .iter()
            .flat_map(StageResult::all)
            .filter_map(|test| test.hits)
            .max_by_key(|(hits, _)| *hits);
        Ok(match best {
            Some((hits, runs)) => format!("swarm {hits}/{runs}"),
            None => "no swarm".into(),
        })
    }

    pub fn test_kind(&self, name: &str) -> Option<Kind> {
        self.stages
            .iter()
            .flat_map(|stage| stage.tests())
            .find(|test| test.name == name)
            .map(|test| test.kind)
    }

    fn own_stage(&self) -> Option<&'a Stage> {
        self.stages.last().copied()
    }

    /// Runs the matching tests of the mistake's stage, and returns the ones that fail.
    fn find_failures(&self, filter: Filter) -> Result<Vec<TestResult>, Error> {
        let mut results = self.run(self.own_stage().as_slice(), filter)?;
        results.retain(|test| test.verdict == Verdict::Failed);
        Ok(results)
    }

    fn run(&self, stages: &[&Stage], filter: Filter) -> Result<Vec<TestResult>, Error> {
        let settings = Settings {
            filter,
            ..Settings::default()
        };
        let results = self.program.run(stages, &settings)?;
        Ok(results.iter().flat_map(StageResult::all).cloned().collect())
    }
}

#[cfg(test)]
mod tests {
    use super::lists_invariant;

    #[test]
    fn invariants_are_matched_by_their_whole_id() {
        assert!(lists_invariant("D-I2", "D-I2 Fencing"));
        assert!(lists_invariant("D-I3, D-I1", "D-I1"));
        assert!(!lists_invariant("D-I1", "D-I11"));
        assert!(!lists_invariant("D-I1", ""));
    }
}
