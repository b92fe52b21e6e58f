//! Generates each phase's plan from the seed and the phase's key. No code here is generic.
//!
//! This file makes the choices that apply to an entire run, and each submodule generates one kind
//! of plan.
//!
//! Architecture invariant: the planner's constants and the order of its calls to an [`Rng`] are
//! frozen, because stored seeds depend on them.

mod comeback;
mod contention;
mod failover;
mod mixed;
mod probes;
mod warm_up;

use super::node_set::NodeSet;
use super::phase::{PHASE_LIMIT, Phase, PhaseKind, Series};
use super::plan::{Plan, Topology};
use super::rng::Rng;
use crate::judge::SearchSettings;
use crate::key::Draw;
use crate::world::random::SEARCH;
use node::Addr;

// A run picks one entry from each list. Most lists include zeros, because a few kinds of faults at
// a time find more bugs than all of them together.
const PHASE_COUNTS: &[u64] = &[5, 8, PHASE_LIMIT - 1, PHASE_LIMIT - 1];
const LOSS_RATES: &[f64] = &[0.0, 0.0, 0.0, 0.2, 0.45];
const RESTART_RATES: &[f64] = &[0.0, 0.2, 0.5];
const REDELIVERY_RATES: &[f64] = &[0.0, 0.2, 0.5, 0.8];
const MID_UPDATE_CRASH_RATES: &[f64] = &[0.0, 0.0, 0.1, 0.3];
const IDLE_TENTHS: &[u64] = &[0, 9];
const STRATEGIES: &[(Strategy, usize)] = &[
    (Strategy::Mixed, 2),
    (Strategy::Failover, 1),
    (Strategy::Contention, 1),
    (Strategy::SelectiveLoss, 1),
];

/// The fraction of runs that start with a warm-up.
const WARM_UP_SHARE: f64 = 0.06;
/// The fraction of a [`Strategy::Failover`] run's phases that follow that strategy. The others are
/// mixed.
const FAILOVER_SHARE: f64 = 0.9;
/// The fraction of a [`Strategy::Contention`] run's phases that follow that strategy.
const CONTENTION_SHARE: f64 = 0.8;
/// The fraction of phases that lose the messages in flight on the links they cut.
const IN_FLIGHT_LOSS_SHARE: f64 = 0.8;
/// The fraction of phases that exempt the shared node's links from their cuts.
const SHARED_CONNECTED_SHARE: f64 = 0.8;

/// The kind of phase that dominates a run. A deep bug needs the same kind several times in a row.
#[derive(Clone, Copy)]
enum Strategy {
    /// Any combination of faults.
    Mixed,
    /// A node starts some work, and the others continue without it.
    Failover,
    /// Two nodes compete for a third, with timeouts that expire at nearly the same moment.
    Contention,
    /// Two nodes compete, and each link loses some kinds of messages.
    SelectiveLoss,
}

/// What happens to the nodes outside the active group.
#[derive(Clone, Copy)]
enum Outsiders {
    Paused,
    Down,
    Running,
}

const OUTSIDERS: &[(Outsiders, usize)] = &[
    (Outsiders::Paused, 1),
    (Outsiders::Down, 1),
    (Outsiders::Running, 6),
];

/// The random streams for choices that several phases share. They only depend on the seed, not on
/// which phases a replay keeps.
#[derive(Clone, Copy)]
enum RunStream {
    /// The strategy and the rates of faults.
    Profile,
    /// The number of main phases.
    PhaseCount,
    /// The steps of the probe with this number.
    ProbeSteps(u64),
    /// How long the clients are idle after the faults.
    IdleTime,
    /// The kind and the majority of the probe with this number.
    ProbeKind(u64),
    /// The handler after which most failover phases stop.
    FailoverStop,
    /// Whether most mixed phases cut no links.
    StableNetwork,
    /// The rate of crashes inside handlers.
    MidUpdateCrashes,
    /// Whether a probe follows the main phase with this number.
    HasProbe(u64),
    /// The steps of a comeback, and each peer's role in it.
    Roles,
    /// The write after which most steps of a comeback stop.
    LastWrite,
}

impl RunStream {
    fn rng(self, seed: u64) -> Rng {
        let (stream, index) = match self {
            RunStream::Profile => (0, 0),
            RunStream::PhaseCount => (1, 0),
            RunStream::ProbeSteps(probe) => (2, probe),
            RunStream::IdleTime => (3, 0),
            RunStream::ProbeKind(probe) => (4, probe),
            RunStream::FailoverStop => (5, 0),
            RunStream::StableNetwork => (5, 1),
            RunStream::MidUpdateCrashes => (5, 2),
            RunStream::HasProbe(phase) => (6, phase),
            RunStream::Roles => (7, 0),
            RunStream::LastWrite => (7, 1),
        };
        Rng::new(Draw::new(seed, Draw::key(SEARCH, stream, 0, index)))
    }
}

/// What the nodes have done lately. An active node is often the leader, or knows something that no
/// other node knows yet.
#[derive(Clone, Copy, Default)]
pub(super) struct Activity {
    /// How many times a participant in a main phase has written or responded.
    pub(super) progress: u64,
    /// The last node to do so, if any.
    pub(super) last_active: NodeSet,
    /// The last node to send a successful response, if any, including in a probe.
    pub(super) last_to_answer: NodeSet,
}

/// Generates the plans for one run.
#[derive(Clone, Copy)]
pub(super) struct Planner {
    settings: SearchSettings,
    seed: u64,
    /// The nodes that count toward a majority, which is all but the shared one.
    peers: NodeSet,
    /// The node that all the others depend on, if there is one.
    shared: NodeSet,
    /// The [`Plan::loss_rate`] of the phases that lose messages.
    loss_rate: f64,
    /// The chance that a mixed phase begins with a restart.
    restart_rate: f64,
    /// The [`Plan::redelivery_rate`], before a phase scales it.
    redelivery_rate: f64,
    strategy: Strategy,
    /// Whether the first phase is a warm-up.
    warms_up: bool,
    series: Series,
}

impl Planner {
    /// Makes the choices that apply to the entire run of `seed`.
    ///
    /// # Panics
    ///
    /// Panics if there are no nodes, or more than [`NodeSet::CAPACITY`].
    pub(super) fn new(settings: SearchSettings, addrs: &[Addr], seed: u64) -> Planner {
        assert!(
            (1..=NodeSet::CAPACITY).contains(&addrs.len()),
            "a search needs 1 to {} nodes",
            NodeSet::CAPACITY
        );

        let shared = addrs
            .iter()
            .position(|addr| Some(*addr) == settings.shared)
            .map_or(NodeSet::EMPTY, NodeSet::single);

        let mut rng = RunStream::Profile.rng(seed);
        let loss_rate = rng.pick(LOSS_RATES);
        let restart_rate = rng.pick(RESTART_RATES);
        let redelivery_rate = rng.pick(REDELIVERY_RATES);
        let strategy = rng.weighted(STRATEGIES);
        let warms_up = rng.chance(WARM_UP_SHARE);

        let series = if settings.comebacks {
            Series::Comeback
        } else if shared.is_empty() || shared.contains(addrs.len() - 1) {
            Series::Original
        } else {
            Series::PeerHubs
        };
        Planner {
            settings,
            seed,
            peers: NodeSet::all(addrs.len()).difference(shared),
            shared,
            loss_rate,
            restart_rate: if settings.crashes { restart_rate } else { 0.0 },
            redelivery_rate,
            strategy,
            warms_up,
            series,
        }
    }

    pub(super) fn series(&self) -> Series {
        self.series
    }

    /// Returns how many main phases the run has, time permitting.
    pub(super) fn phase_count(&self) -> u64 {
        match self.series {
            Series::Comeback => self.comeback_phase_count(),
            _ => self.rng(RunStream::PhaseCount).pick(PHASE_COUNTS),
        }
    }

    /// Returns how much of their `asking_time` after the faults the clients spend idle.
    pub(super) fn idle_time(&self, asking_time: u64) -> u64 {
        asking_time / 10 * self.rng(RunStream::IdleTime).pick(IDLE_TENTHS)
    }

    pub(super) fn plan(&self, phase: Phase, activity: Activity) -> Plan {
        let rng = &mut Rng::new(phase.key().draw(self.seed));
        let mut plan = match phase.kind() {
            // A stored key may be from a different series than a new run would use.
            PhaseKind::Main { series, number } => {
                Planner { series, ..*self }.main_phase(number, activity.last_active, rng)
            }
            PhaseKind::ProbeStep { probe, step } => self.probe_step(probe, step, activity, rng),
        };

        plan.loses_in_flight = rng.chance(IN_FLIGHT_LOSS_SHARE);
        if rng.chance(SHARED_CONNECTED_SHARE) {
            plan.always_connected = self.shared;
        }
        plan
    }

    fn main_phase(&self, number: u64, last_active: NodeSet, rng: &mut Rng) -> Plan {
        let mut plan = match self.strategy {
            _ if self.series == Series::Comeback => self.comeback(number, rng),
            _ if number == 0 && self.warms_up => self.warm_up(rng),
            Strategy::Failover if rng.chance(FAILOVER_SHARE) => self.failover(last_active, rng),
            Strategy::Contention if rng.chance(CONTENTION_SHARE) => self.contention(rng),
            Strategy::SelectiveLoss => self.selective_loss(rng),
            _ => self.mixed(last_active, rng),
        };

        if self.settings.crashes {
            let mut run_rng = self.rng(RunStream::MidUpdateCrashes);
            plan.mid_update_crash_rate = run_rng.pick(MID_UPDATE_CRASH_RATES);
        }
        plan
    }

    fn rng(&self, stream: RunStream) -> Rng {
        stream.rng(self.seed)
    }

    fn all_nodes(&self) -> NodeSet {
        self.peers.union(self.shared)
    }

    fn majority(&self) -> usize {
        self.peers.len() / 2 + 1
    }

    /// Picks `size` peers, but at least one. It skips the `avoided` nodes if there are enough
    /// others, and otherwise picks among all peers.
    fn draw_peers(&self, size: usize, avoided: NodeSet, rng: &mut Rng) -> NodeSet {
        let size = size.max(1);
        let preferred = self.peers.difference(avoided);
        if preferred.len() >= size {
            rng.subset(preferred, size)
        } else {
            rng.subset(self.peers, size)
        }
    }

    /// Returns a base plan in which clients send requests to all peers.
    fn plan_with(&self, topology: Topology) -> Plan {
        Plan {
            topology: Some(topology),
            targets: self.peers,
            ..Plan::default()
        }
    }

    /// Returns a base plan in which clients send requests to `group`, which is cut off from the
    /// other peers.
    fn plan_for_group(&self, group: NodeSet, rng: &mut Rng) -> Plan {
        let outsiders = self.peers.difference(group);
        let other_side = rng.pick(&[outsiders, NodeSet::EMPTY]);
        let mut plan = self.plan_with(Topology::Partition(group.union(self.shared), other_side));
        plan.targets = group;
        match rng.weighted(OUTSIDERS) {
            Outsiders::Paused => plan.paused = outsiders,
            Outsiders::Down if self.settings.crashes => plan.down = outsiders,
            Outsiders::Down | Outsiders::Running => {}
        }
        plan
    }
}
