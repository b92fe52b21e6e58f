//! [`KeptRun`]: one random run of a graded test, as a test of your own.

use crate::key::{FaultKey, parse_keys};
use crate::report::Settings;
use std::cell::Cell;

thread_local! {
    static PENDING_RUN: Cell<Option<KeptRun>> = const { Cell::new(None) };
}

/// One run of a graded test, with its clients and its promises. `cargo lab replay --save NAME` writes such a test.
#[must_use = "it runs only with `check`"]
pub struct KeptRun {
    test: fn(),
    part: u64,
    seed: u64,
    faults: Vec<FaultKey>,
}

impl KeptRun {
    /// The run of `test` with this seed, so far without faults. `part` counts the test's scripts, searches and swarms from 1.
    pub fn of(test: fn(), part: u64, seed: u64) -> KeptRun {
        KeptRun {
            test,
            part,
            seed,
            faults: Vec::new(),
        }
    }

    /// Adds faults of the seed, with commas between them.
    ///
    /// # Panics
    /// If `faults` has not the form that `--keep` takes.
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
    /// If it breaks a promise.
    pub fn check(self) {
        let test = self.test;
        PENDING_RUN.set(Some(self));
        test();
    }
}

/// Narrows the settings to the run that this thread checks, if any. The options of a replay come first.
pub(super) fn apply_pending_run(settings: &mut Settings) -> bool {
    let Some(run) = PENDING_RUN.take() else {
        return false;
    };

    settings.part = Some(run.part);
    settings.seed.get_or_insert(run.seed);
    settings.keep.get_or_insert(run.faults);
    true
}
