//! Plans a *mixed* phase, which isn't aimed at any particular bug. It picks a network, crashes,
//! operations and an ending, one after the other.

use super::{Planner, RunStream};
use crate::time::ms;
use crate::world::search::node_set::NodeSet;
use crate::world::search::plan::{Action, Plan, StopAfter, Topology};
use crate::world::search::rng::Rng;
use std::ops::Range;
use std::time::Duration;

/// The network of a mixed phase.
#[derive(Clone, Copy)]
enum Network {
    /// All links work.
    Connected,
    /// No link works.
    Isolated,
    /// Clients send their requests to the largest possible minority.
    Minority,
    /// One peer is cut off.
    AllButOne,
    /// Links are cut at random.
    Random,
    /// Only the links of one node work.
    Star,
    /// Clients send their requests to a bare majority.
    Majority,
}

const NETWORKS: &[(Network, usize)] = &[
    (Network::Connected, 1),
    (Network::Isolated, 1),
    (Network::Minority, 2),
    (Network::AllButOne, 1),
    (Network::Random, 1),
    (Network::Star, 1),
    (Network::Majority, 5),
];
/// The fraction of runs whose network is mostly stable.
const STABLE_RUN_SHARE: f64 = 0.25;
/// The fraction of such a run's phases that are fully connected, overriding the pick from
/// [`NETWORKS`].
const STABLE_PHASE_SHARE: f64 = 0.7;
/// The fraction of phases in which clients send requests to both sides of a partition.
const ASK_ALL_SHARE: f64 = 0.2;
/// A phase multiplies the run's loss and redelivery rates by one of these each.
const RATE_SCALES: &[f64] = &[0.0, 1.0, 1.0];

/// The [`Plan::crash_rate`] if one node is prone to crash.
const CRASH_RATE_OF_ONE: f64 = 0.4;
/// The crash rate if all nodes are prone to crash. It's lower, because otherwise they'd get little
/// work done.
const CRASH_RATE_OF_ALL: f64 = 0.1;

const OPERATIONS: &[u32] = &[0, 1, 1, 1, 2, 2, 2, 2, 3, 4];
/// One phase in this many has a burst of operations instead.
const BURST_ONE_IN: usize = 40;
const BURST_OPERATIONS: Range<u32> = 10..40;
const MAX_GAPS: &[Duration] = &[ms(3), ms(10), ms(10), ms(40), ms(200)];

const STOP_ACTIONS: &[(Option<Action>, usize)] = &[
    (Some(Action::WriteForClient), 2),
    (Some(Action::WriteForTimer), 1),
    (Some(Action::Answer), 1),
    (Some(Action::Write), 3),
    (None, 3),
];
/// A phase that stops after a write allows up to this many per member of a majority and batch of
/// operations.
const MAX_WRITES_PER_MEMBER: usize = 3;
const OPERATIONS_PER_BATCH: usize = 4;
/// A phase that stops after a timer's write allows at most this many.
const MAX_TIMER_WRITES: usize = 2;

/// The fraction of phases that end after at most [`FEW_HANDLERS`].
const FEW_HANDLERS_SHARE: f64 = 0.05;
const FEW_HANDLERS: usize = 12;
/// The base limit on handler calls for all other phases.
const HANDLERS_PER_PEER: u64 = 60;
/// What each pair of operations adds to that limit.
const HANDLERS_PER_PEER_AND_PAIR: u64 = 30;

/// The time limits for a phase whose targets may be able to reach a majority.
const LONG_TIMES: &[Duration] = &[ms(30), ms(400), ms(500), ms(800), ms(1_600)];
/// The time limits for most other phases, in which a correct design often just waits.
const SHORT_TIMES: &[Duration] = &[ms(5), ms(30), ms(150), ms(400)];
/// The fraction of those other phases that get a long limit anyway.
const LONG_WAIT_SHARE: f64 = 0.2;
const LINGER_TIMES: &[(Duration, usize)] = &[(ms(0), 4), (ms(10), 2), (ms(100), 1)];
const LINGER_WITHOUT_OPERATIONS: Duration = ms(500);

impl Planner {
    pub(super) fn mixed(&self, last_active: NodeSet, rng: &mut Rng) -> Plan {
        let mut network = rng.weighted(NETWORKS);
        let avoided = rng.pick(&[last_active, NodeSet::EMPTY]);
        let is_stable_run = self.rng(RunStream::StableNetwork).chance(STABLE_RUN_SHARE);
        if is_stable_run && rng.chance(STABLE_PHASE_SHARE) {
            network = Network::Connected;
        }
        let mut plan = self.plan_for_network(network, avoided, rng);
        if rng.chance(ASK_ALL_SHARE) {
            plan.targets = self.peers;
        }

        self.add_crashes(&mut plan, last_active, rng);
        plan.redelivery_rate = self.redelivery_rate * rng.pick(RATE_SCALES);
        if rng.chance(plan.redelivery_rate) {
            plan.initial_redeliveries = 1;
        }
        plan.loss_rate = self.loss_rate * rng.pick(RATE_SCALES);

        plan.operations = draw_operations(rng);
        plan.max_gap = rng.pick(MAX_GAPS);

        plan.stop_after = self.draw_stop(plan.operations as usize, rng);
        plan.max_handlers = self.draw_max_handlers(plan.operations, rng);
        plan.max_time = draw_max_time(network, rng);
        plan.linger = match plan.operations {
            0 => LINGER_WITHOUT_OPERATIONS,
            _ => rng.weighted(LINGER_TIMES),
        };
        plan
    }

    fn plan_for_network(&self, network: Network, avoided: NodeSet, rng: &mut Rng) -> Plan {
        let mut group_of = |size, avoided| {
            let group = self.draw_peers(size, avoided, rng);
            self.plan_for_group(group, rng)
        };
        match network {
            Network::Connected => self.plan_with(Topology::Connected),
            Network::Isolated => self.plan_with(Topology::Isolated),
            Network::Minority => group_of(self.majority() - 1, NodeSet::EMPTY),
            Network::AllButOne => group_of(self.peers.len() - 1, avoided),
            Network::Random => self.plan_with(Topology::Random(rng.draw())),
            Network::Star => self.plan_with(Topology::Star(self.draw_hub(rng))),
            Network::Majority => group_of(self.majority(), avoided),
        }
    }

    fn add_crashes(&self, plan: &mut Plan, last_active: NodeSet, rng: &mut Rng) {
        let all = self.all_nodes();
        if rng.chance(self.restart_rate) {
            let any_node = rng.subset(all, 1);
            plan.restarted = rng.pick(&[any_node, last_active, plan.targets, all]);
        }

        if self.settings.crashes {
            let no_node = (NodeSet::EMPTY, 0.0);
            let one_target = (rng.subset(plan.targets, 1), CRASH_RATE_OF_ONE);
            let every_node = (all, CRASH_RATE_OF_ALL);
            (plan.crash_prone, plan.crash_rate) =
                rng.weighted(&[(no_node, 2), (one_target, 1), (every_node, 1)]);
        }
    }

    fn draw_stop(&self, operations: usize, rng: &mut Rng) -> Option<StopAfter> {
        let action = match rng.weighted(STOP_ACTIONS)? {
            Action::WriteForClient if operations == 0 => Action::Write,
            action => action,
        };
        let max_count = match action {
            Action::WriteForClient | Action::Answer => operations,
            Action::WriteForTimer => MAX_TIMER_WRITES,
            Action::Write => {
                let batches = operations.div_ceil(OPERATIONS_PER_BATCH).max(1);
                MAX_WRITES_PER_MEMBER * self.majority() * batches
            }
        };
        Some(StopAfter::nth(rng.one_to(max_count), action))
    }

    fn draw_max_handlers(&self, operations: u32, rng: &mut Rng) -> u64 {
        if rng.chance(FEW_HANDLERS_SHARE) {
            return rng.one_to(FEW_HANDLERS).into();
        }
        let pairs = u64::from(operations / 2);
        (HANDLERS_PER_PEER + HANDLERS_PER_PEER_AND_PAIR * pairs) * self.peers.len() as u64
    }
}

fn draw_operations(rng: &mut Rng) -> u32 {
    if rng.below(BURST_ONE_IN) == 0 {
        BURST_OPERATIONS.start + rng.below(BURST_OPERATIONS.len()) as u32
    } else {
        rng.pick(OPERATIONS)
    }
}

fn draw_max_time(network: Network, rng: &mut Rng) -> Duration {
    let may_reach_majority = !matches!(network, Network::Isolated | Network::Minority);
    if may_reach_majority || rng.chance(LONG_WAIT_SHARE) {
        rng.pick(LONG_TIMES)
    } else {
        rng.pick(SHORT_TIMES)
    }
}
