//! Decides which faults happen in a run.
//!
//! A random fault has to pass two tests. Its draw has to fall below the fault's rate, and in a
//! replay, its key has to be on the list of faults to keep. Shrinking works by shortening that
//! list.

use crate::key::{Draw, FaultKey};
use crate::time::micros;
use std::ops::Range;
use std::time::Duration;

#[derive(Clone, Default)]
pub(super) struct FaultInjector {
    pub(super) seed: u64,
    /// The sorted keys that a replay keeps. `None` keeps all of the seed's faults.
    pub(super) kept: Option<Vec<FaultKey>>,
    /// The faults that have happened so far, in order.
    pub(super) injected: Vec<FaultKey>,
    /// If the run replays entire phases of a search, the keys of the equivalent schedule.
    pub(super) schedule: Vec<FaultKey>,
    /// Set once the time for faults is over, and whenever a script or a person controls the run.
    pub(super) disabled: bool,
}

impl FaultInjector {
    pub(super) fn new(seed: u64, mut kept: Option<Vec<FaultKey>>) -> Self {
        if let Some(kept) = &mut kept {
            kept.sort_unstable();
            kept.dedup();
        }
        FaultInjector {
            seed,
            kept,
            ..FaultInjector::default()
        }
    }

    pub(super) fn disabled() -> Self {
        FaultInjector {
            disabled: true,
            ..FaultInjector::default()
        }
    }

    /// Returns false if this is a replay that leaves out the fault.
    pub(super) fn allows(&self, key: FaultKey) -> bool {
        match &self.kept {
            None => true,
            Some(kept) => kept.binary_search(&key).is_ok(),
        }
    }

    /// Returns whether the fault should happen. If it then does, the caller has to
    /// [record](Self::record) it.
    pub(super) fn should_inject(&self, key: FaultKey, rate: f64) -> bool {
        rate > 0.0 && !self.disabled && key.draw(self.seed).chance(rate) && self.allows(key)
    }

    pub(super) fn record(&mut self, key: FaultKey) {
        self.injected.push(key);
    }

    /// Returns the run's keys with its phases replaced by their schedule, so that each fault has
    /// its own key. Returns `None` if there's no schedule to substitute.
    pub(super) fn itemized(&self) -> Option<Vec<FaultKey>> {
        let others = self.injected.iter().filter(|key| !key.is_phase());
        (!self.schedule.is_empty()).then(|| others.chain(&self.schedule).copied().collect())
    }
}

/// Returns a random duration in `range`, in microseconds.
pub(super) fn draw_within(draw: Draw, range: &Range<Duration>) -> u64 {
    let start = micros(range.start);
    start + draw.below(micros(range.end).saturating_sub(start).max(1))
}
