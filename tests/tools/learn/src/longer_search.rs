//! `cargo lab test --seconds N` looks for rare failures. It repeats the random tests that passed,
//! with new seeds in each round, until one fails or the time is up.

use crate::test_run::{self, Selection};
use crate::ticker::{PROGRESS_INTERVAL_SECS, every_second};
use lab_base::error::Error;
use lab_base::style;
use lab_core::build::cargo::Built;
use lab_core::report::readable::print_wrapped;
use lab_core::report::screen;
use lab_core::run::regressions;
use lab_core::run::testing::{self, Filter, Settings, Side};
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::Kind;
use lab_core::workbook::verdict::{StageResult, Verdict};
use std::collections::BTreeSet;
use std::hash::{BuildHasher, RandomState};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

/// Searches for `seconds`, after a run with these passing `results`. Returns false if it finds a
/// failure that costs points.
pub fn run(
    workbook: &Workbook,
    selection: &Selection<'_>,
    results: &[StageResult],
    built: &Built,
    seconds: u64,
) -> Result<bool, Error> {
    let test_names = passed_random_tests(selection, results);
    if test_names.is_empty() {
        print_wrapped("  These tests don't use random runs, so there's nothing more to search.\n");
        return Ok(true);
    }

    print_wrapped(&format!(
        "\n  Searching with new seeds for {seconds} s. Press Ctrl-C to stop early.\n"
    ));
    let search = Search {
        workbook,
        selection,
        built,
        test_names,
        is_time_up: AtomicBool::new(false),
        rounds: AtomicU64::new(0),
        runs: AtomicU64::new(0),
    };
    let tick = |elapsed: u64| {
        if elapsed >= seconds {
            search.is_time_up.store(true, Ordering::Relaxed);
        } else if elapsed.is_multiple_of(PROGRESS_INTERVAL_SECS) {
            let round = search.rounds.load(Ordering::Relaxed) + 1;
            print_wrapped(&format!("    {elapsed} of {seconds} s, round {round}\n"));
        }
    };
    if let Some(failed) = every_second(tick, || search.find_failure())? {
        return search.report(failed);
    }

    let rounds = search.rounds.into_inner();
    if rounds == 0 {
        print_wrapped(
            "  There wasn't enough time for one round of these tests. Increase --seconds.\n",
        );
        return Ok(true);
    }
    let mut effort = style::count(rounds as usize, "more round");
    // Only judged tests count their runs.
    let runs = search.runs.into_inner();
    if runs > 0 {
        effort += &format!(" ({})", style::count(runs as usize, "run"));
    }
    print_wrapped(&format!("  No failure found in {effort} of these tests.\n"));
    Ok(true)
}

fn passed_random_tests(selection: &Selection<'_>, results: &[StageResult]) -> BTreeSet<String> {
    let has_passed = |name: &String| {
        results
            .iter()
            .flat_map(StageResult::all)
            .any(|test| test.name == *name && test.verdict == Verdict::Passed)
    };
    selection
        .stages
        .iter()
        .flat_map(|stage| stage.all_tests())
        .filter(|test| matches!(test.kind, Kind::Swarm | Kind::Judged))
        .map(|test| test.name.clone())
        .filter(has_passed)
        .collect()
}

/// The state of a search, which is shared with the thread that keeps the time.
struct Search<'a> {
    workbook: &'a Workbook,
    selection: &'a Selection<'a>,
    built: &'a Built,
    test_names: BTreeSet<String>,
    is_time_up: AtomicBool,
    /// How many rounds have passed.
    rounds: AtomicU64,
    /// The total number of runs in those rounds.
    runs: AtomicU64,
}

impl Search<'_> {
    /// Runs rounds until a stage fails, and returns its result. Returns `None` once the time is up.
    fn find_failure(&self) -> Result<Option<StageResult>, Error> {
        let Selection { lab, stages, .. } = self.selection;
        let package = testing::package(self.workbook, lab, Side::Learner);
        loop {
            let settings = Settings {
                seed_key: Some(format!("{:016x}", RandomState::new().hash_one(()))),
                skips_public_seeds: true,
                fail_fast: true,
                filter: Filter::Among(self.test_names.clone()),
                ..Settings::default()
            };
            let results = testing::run_built(
                &package,
                lab,
                stages,
                self.built,
                &settings,
                &self.is_time_up,
                |_| {},
            )?;

            let is_time_up = self.is_time_up.load(Ordering::Relaxed);
            // A test that was stopped by the time limit has no seed, and isn't a real failure.
            let has_failure = |stage: &StageResult| {
                stage.all().any(|test| {
                    test.verdict != Verdict::Passed && (!is_time_up || test.seed.is_some())
                })
            };
            let runs = results
                .iter()
                .flat_map(StageResult::all)
                .filter_map(|test| test.runs)
                .sum();
            let failed = results.into_iter().find(has_failure);
            if failed.is_some() || is_time_up {
                return Ok(failed);
            }

            self.rounds.fetch_add(1, Ordering::Relaxed);
            self.runs.fetch_add(runs, Ordering::Relaxed);
        }
    }

    /// Shows the failure, and returns true if it doesn't cost points. If it has a seed, we save
    /// that and run the test normally, which tries saved seeds first.
    fn report(&self, failed: StageResult) -> Result<bool, Error> {
        let lab = self.selection.lab;
        let seeded = failed
            .all()
            .find(|test| test.verdict != Verdict::Passed && test.seed.is_some());
        if let Some(test) = seeded {
            print_wrapped("  Found a seed that fails. From now on, the test will try it first.\n");
            regressions::record(
                self.workbook,
                &lab.name,
                std::slice::from_ref(&failed),
                None,
            )?;

            let selection = Selection {
                lab,
                stages: lab.stage(failed.stage).into_iter().collect(),
                test: Some(test.name.clone()),
            };
            let settings = Settings {
                filter: Filter::Named(test.name.clone()),
                ..Settings::default()
            };
            let print_results = true;
            let (rerun, _) = test_run::run(
                self.workbook,
                &selection,
                &settings,
                print_results,
                &AtomicBool::new(false),
            )?;
            if regressions::best_failure(&rerun).is_some() {
                return Ok(failed.all_passed());
            }
            print_wrapped(
                "  This failure didn't happen again, so your code may not be deterministic:\n",
            );
        }

        style::put(&screen::stage(&lab.name, &failed));
        Ok(failed.all_passed())
    }
}
