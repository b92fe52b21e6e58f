//! [`FaultInjector`]: decides which faults happen in one run.

use crate::key::{Draw, FaultKey};
use crate::time::micros;
use std::ops::Range;
use std::time::Duration;

/// Decides which faults happen in this run, and records those that did.
#[derive(Clone, Default)]
pub(super) struct FaultInjector {
    pub(super) seed: u64,
    /// Sorted. `None`: all that the seed has.
    pub(super) kept: Option<Vec<FaultKey>>,
    pub(super) injected: Vec<FaultKey>,
    /// In a replay of whole phases of a search: the keys that can replace those of the phases.
    pub(super) schedule: Vec<FaultKey>,
    /// True when no fault may happen any more, and always in a script.
    pub(super) disabled: bool,
}

impl FaultInjector {
    /// The faults of `seed`, or those among them that `kept` names.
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

    /// Injects nothing.
    pub(super) fn disabled() -> Self {
        FaultInjector {
            disabled: true,
            ..FaultInjector::default()
        }
    }

    /// True if the run keeps this fault: a replay keeps only some of those that the seed has.
    pub(super) fn allows(&self, key: FaultKey) -> bool {
        match &self.kept {
            None => true,
            Some(kept) => kept.binary_search(&key).is_ok(),
        }
    }

    /// True if the seed has this fault and the run keeps it. The caller records it when it happens.
    pub(super) fn should_inject(&self, key: FaultKey, rate: f64) -> bool {
        rate > 0.0 && !self.disabled && key.draw(self.seed).chance(rate) && self.allows(key)
    }

    pub(super) fn record(&mut self, key: FaultKey) {
        self.injected.push(key);
    }

    /// The keys of the same run, in which each fault has a key of its own. `None` if that holds for `injected`.
    pub(super) fn itemized(&self) -> Option<Vec<FaultKey>> {
        let others = self.injected.iter().filter(|key| !key.is_phase());
        (!self.schedule.is_empty()).then(|| others.chain(&self.schedule).copied().collect())
    }
}

/// A duration in `range`, in microseconds.
pub(super) fn draw_within(draw: Draw, range: &Range<Duration>) -> u64 {
    let start = micros(range.start);
    start + draw.below(micros(range.end).saturating_sub(start).max(1))
}
