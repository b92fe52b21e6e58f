//! [`Phase`]: the identity of one phase of a search.

use crate::key::{FaultKey, FaultKind};

/// The number of each main phase is below this.
pub(super) const PHASE_LIMIT: u64 = 16;
/// The number of the probe that ends each run. Any other probe has the number of the main phase that it follows.
pub(super) const FINAL_PROBE: u64 = PHASE_LIMIT;
/// The distance between the [first counters](Phase::first_counter) of two phases.
const COUNTERS_PER_PHASE: u64 = 10_000;

/// A stretch of a run that has one [`Plan`](super::plan::Plan). It is a fault with a key, so shrinking can remove it.
#[derive(Clone, Copy)]
pub(super) struct Phase(FaultKey);

/// The purpose of a phase.
#[derive(Clone, Copy)]
pub(super) enum PhaseKind {
    /// It provokes a mistake. Its key is `scene:0#number`.
    Main { number: u64 },
    /// It exposes a mistake to a client. Its key is `probe:probe#step`.
    ProbeStep { probe: u64, step: u64 },
}

impl Phase {
    pub(super) fn main(number: u64) -> Phase {
        Phase(FaultKey::node(FaultKind::Scene, 0, number))
    }

    pub(super) fn probe_step(probe: u64, step: u64) -> Phase {
        Phase(FaultKey::node(FaultKind::Probe, probe as u32, step))
    }

    /// Damage in a follower shows only when this node answers, so the final probe gives several nodes their turn.
    pub(super) fn final_probe() -> [Phase; 3] {
        [0, 1, 2].map(|step| Phase::probe_step(FINAL_PROBE, step))
    }

    /// The phases among these faults, in the order in which they are played.
    pub(super) fn all_among(faults: &[FaultKey]) -> Vec<Phase> {
        let mut keys: Vec<FaultKey> = faults.iter().copied().filter(FaultKey::is_phase).collect();
        keys.sort_unstable();
        keys.dedup();
        keys.into_iter().map(Phase).collect()
    }

    pub(super) fn key(self) -> FaultKey {
        self.0
    }

    pub(super) fn kind(self) -> PhaseKind {
        match self.0.kind {
            FaultKind::Scene => PhaseKind::Main { number: self.0.n },
            _ => PhaseKind::ProbeStep {
                probe: self.0.a.into(),
                step: self.0.n,
            },
        }
    }

    pub(super) fn is_main(self) -> bool {
        matches!(self.kind(), PhaseKind::Main { .. })
    }

    /// The number from which this phase counts its messages, timers and decisions. Each phase has a range of its own, so the keys of
    /// its faults stay the same when shrinking removes an earlier phase.
    pub(super) fn first_counter(self) -> u64 {
        let position = match self.kind() {
            PhaseKind::Main { number } => number % PHASE_LIMIT,
            PhaseKind::ProbeStep { step, .. } => PHASE_LIMIT + step % PHASE_LIMIT,
        };
        // The first range belongs to the boot.
        COUNTERS_PER_PHASE * (1 + position)
    }
}
