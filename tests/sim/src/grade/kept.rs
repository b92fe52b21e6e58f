//! Saved runs, which turn one random run of a graded test into a regression test.
//!
//! A graded test is a function without arguments, so [`KeptRun::check`] passes it the run through a
//! thread-local.

use crate::key::{FaultKey, parse_keys};
use crate::report::Settings;
use std::cell::Cell;

thread_local! {
    static PENDING_RUN: Cell<Option<KeptRun>> = const { Cell::new(None) };
}

/// One run of a graded test, with that test's clients and invariants.
/// `cargo lab replay --save NAME` generates a test that uses this.
#[must_use = "it runs only with `check`"]
pub struct KeptRun {
    test: fn(),
    part: u64,
    seed: u64,
    faults: Vec<FaultKey>,
}

impl KeptRun {
    /// Selects the run of `test` with this seed, and no faults yet. `part` says which of the test's
    /// scripts, searches and swarms it's from, starting at 1.
    pub fn of(test: fn(), part: u64, seed: u64) -> KeptRun {
        KeptRun {
            test,
            part,
            seed,
            faults: Vec::new(),
        }
    }

    /// Enables some of the seed's faults, given as a comma-separated list of keys.
    ///
    /// # Panics
    ///
    /// Panics if `faults` isn't in the format that `--keep` takes.
    #[track_caller]
    pub fn with(mut self, faults: &str) -> KeptRun {
        match parse_keys(faults) {
            Ok(keys) => self.faults.extend(keys),
            Err(err) => panic!("{err}"),
        }
        self
    }

    /// Plays the run.
    ///
    /// # Panics
    ///
    /// Panics if the test doesn't pass with this run.
    pub fn check(self) {
        let test = self.test;
        PENDING_RUN.set(Some(self));
        test();
    }
}

/// Restricts `settings` to the saved run that this thread is checking, and returns whether there is
/// one. A seed or faults from a replay's options take precedence.
pub(super) fn apply_pending_run(settings: &mut Settings) -> bool {
    let Some(run) = PENDING_RUN.take() else {
        return false;
    };

    settings.part = Some(run.part);
    settings.seed.get_or_insert(run.seed);
    settings.keep.get_or_insert(run.faults);
    true
}
