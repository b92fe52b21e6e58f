//! Identifies the phases of a search, and converts them to and from the keys that a failure stores.

use crate::key::{FaultKey, FaultKind};

/// Main phases are numbered below this.
pub(super) const PHASE_LIMIT: u64 = 16;
/// The number of the probe that ends each run. Any other probe has the number of the main phase
/// that it follows.
pub(super) const FINAL_PROBE: u64 = PHASE_LIMIT;
/// The distance between the [first counters](Phase::first_counter) of two phases.
const COUNTERS_PER_PHASE: u64 = 10_000;
/// The distance between the [codes](Phase::code) of two series, or of two probes.
const CODES_PER_GROUP: u32 = 100;
/// The code of the first step of the first probe.
const FIRST_PROBE_CODE: u32 = 2_000;

/// The set of rules by which a run's main phases are planned. Stored keys have to keep their
/// meaning, so any change to the rules needs a new series.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Series {
    /// The seed chooses a strategy. The hub of a star is picked as if the shared node came last in
    /// the scenario.
    Original = 0,
    /// Like `Original`, but the hub is always a peer, whatever the shared node's position.
    PeerHubs = 1,
    /// A node loses its leadership, regains it, and receives old responses.
    Comeback = 2,
}

/// A part of a run that follows one [`Plan`](super::plan::Plan). It has a key like a fault, so
/// shrinking can remove it.
#[derive(Clone, Copy)]
pub(super) struct Phase(FaultKey);

/// The purpose of a phase.
#[derive(Clone, Copy)]
pub(super) enum PhaseKind {
    /// Tries to trigger a bug. Its key is `scene:SERIES#NUMBER`.
    Main { series: Series, number: u64 },
    /// Tries to expose the damage to a client. Its key is `probe:PROBE#STEP`.
    ProbeStep { probe: u64, step: u64 },
}

impl Phase {
    pub(super) fn main(series: Series, number: u64) -> Phase {
        Phase(FaultKey::node(FaultKind::Scene, series as u32, number))
    }

    pub(super) fn probe_step(probe: u64, step: u64) -> Phase {
        Phase(FaultKey::node(FaultKind::Probe, probe as u32, step))
    }

    /// Returns the steps of the final probe. Damage in a follower only shows when that node
    /// responds, so the probe gives several nodes a turn.
    pub(super) fn final_probe() -> [Phase; 3] {
        [0, 1, 2].map(|step| Phase::probe_step(FINAL_PROBE, step))
    }

    /// Returns the phases in `faults`, in the order they're played.
    pub(super) fn all_among(faults: &[FaultKey]) -> Vec<Phase> {
        let is_whole_phase = |key: &FaultKey| key.is_phase() && key.name.is_none();
        let mut keys: Vec<FaultKey> = faults.iter().copied().filter(is_whole_phase).collect();
        keys.sort_unstable();
        keys.dedup();
        keys.into_iter().map(Phase).collect()
    }

    pub(super) fn key(self) -> FaultKey {
        self.0
    }

    /// Encodes the phase as one number, for a schedule's keys. Later phases have higher codes. For
    /// example, `scene:0#4` is 4 and `probe:4#1` is 2401.
    pub(super) fn code(self) -> u32 {
        let first = if self.is_main() { 0 } else { FIRST_PROBE_CODE };
        let group = self.0.a % (FIRST_PROBE_CODE / CODES_PER_GROUP);
        first + group * CODES_PER_GROUP + self.0.n as u32 % CODES_PER_GROUP
    }

    pub(super) fn from_code(code: u32) -> Phase {
        let (kind, rest) = match code.checked_sub(FIRST_PROBE_CODE) {
            Some(rest) => (FaultKind::Probe, rest),
            None => (FaultKind::Scene, code),
        };
        Phase(FaultKey::node(
            kind,
            rest / CODES_PER_GROUP,
            (rest % CODES_PER_GROUP).into(),
        ))
    }

    pub(super) fn kind(self) -> PhaseKind {
        match self.0.kind {
            FaultKind::Scene => PhaseKind::Main {
                series: match self.0.a {
                    1 => Series::PeerHubs,
                    2 => Series::Comeback,
                    _ => Series::Original,
                },
                number: self.0.n,
            },
            _ => PhaseKind::ProbeStep {
                probe: self.0.a.into(),
                step: self.0.n,
            },
        }
    }

    pub(super) fn is_main(self) -> bool {
        matches!(self.kind(), PhaseKind::Main { .. })
    }

    /// Returns the number at which this phase starts counting messages, timers and decisions. Each
    /// main phase has its own range, as does each step within a probe, so the keys of its faults
    /// don't change when shrinking removes an earlier phase.
    pub(super) fn first_counter(self) -> u64 {
        let position = match self.kind() {
            PhaseKind::Main { number, .. } => number % PHASE_LIMIT,
            PhaseKind::ProbeStep { step, .. } => PHASE_LIMIT + step % PHASE_LIMIT,
        };
        // The first range belongs to the boot.
        COUNTERS_PER_PHASE * (1 + position)
    }
}
