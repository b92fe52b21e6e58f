//! Plans *contention*: two nodes get requests and time out at nearly the same time, and compete for
//! a third node, the hub.
//!
//! The hub may crash between their messages. If it forgets a vote or a promise, both contenders
//! win.

use super::Planner;
use crate::time::ms;
use crate::world::search::node_set::NodeSet;
use crate::world::search::phase::Series;
use crate::world::search::plan::{Action, Plan, StopAfter, Topology};
use crate::world::search::rng::Rng;
use std::time::Duration;

const CONTENDERS: usize = 2;
const OPERATIONS: &[u32] = &[2, 2, 3];
const MAX_GAPS: &[Duration] = &[ms(4), ms(12)];
const HANDLERS_PER_PEER: u64 = 40;
const MAX_TIME: Duration = ms(500);
const HUB_CRASH_RATES: &[f64] = &[0.0, 0.3, 0.6];
/// The fraction of phases that restart both contenders, so that their timers start together. This
/// only applies if the search allows crashes.
const RESTART_SHARE: f64 = 0.3;
/// A phase that stops after a write allows up to this many per member of a majority.
const MAX_WRITES_PER_MEMBER: usize = 6;

const SELECTIVE_LOSS_REDELIVERY_RATE: f64 = 0.7;
const SELECTIVE_LOSS_MAX_GAP: Duration = ms(4);

impl Planner {
    pub(super) fn contention(&self, rng: &mut Rng) -> Plan {
        let hub = self.draw_hub(rng);
        let contenders = self.draw_peers(CONTENDERS, NodeSet::single(hub), rng);
        let topology = rng.weighted(&[(Topology::Star(hub), 2), (Topology::Connected, 1)]);
        let mut plan = Plan {
            loss_rate: self.loss_rate,
            redelivery_rate: self.redelivery_rate,
            crash_prone: NodeSet::single(hub),
            short_timeouts: Some(contenders),
            targets: contenders,
            max_handlers: HANDLERS_PER_PEER * self.peers.len() as u64,
            max_time: MAX_TIME,
            ..self.plan_with(topology)
        };

        // Stored seeds depend on the order of these draws.
        if self.settings.crashes && rng.chance(RESTART_SHARE) {
            plan.restarted = contenders;
        }
        let writes = rng.one_to(MAX_WRITES_PER_MEMBER * self.majority());
        if self.settings.crashes {
            plan.crash_rate = rng.pick(HUB_CRASH_RATES);
        }
        plan.operations = rng.pick(OPERATIONS);
        plan.max_gap = rng.pick(MAX_GAPS);
        plan.stop_after = rng.weighted(&[
            (None, 2),
            (Some(StopAfter::first(Action::Answer)), 1),
            (Some(StopAfter::nth(writes, Action::Write)), 1),
        ]);
        plan
    }

    /// Plans contention in which each link loses certain kinds of messages, so that a node takes
    /// part in one round of a protocol but misses another.
    pub(super) fn selective_loss(&self, rng: &mut Rng) -> Plan {
        let lost_kinds = rng.draw();
        Plan {
            topology: Some(Topology::Connected),
            loss_rate: 0.0,
            lost_kinds: Some(lost_kinds),
            redelivery_rate: SELECTIVE_LOSS_REDELIVERY_RATE,
            max_gap: SELECTIVE_LOSS_MAX_GAP,
            stop_after: Some(StopAfter::first(Action::Answer)),
            ..self.contention(rng)
        }
    }

    /// Picks the center of a star. See [`Series`] for the two rules.
    pub(super) fn draw_hub(&self, rng: &mut Rng) -> usize {
        let position = rng.below(self.peers.len());
        match self.series {
            Series::Original => position,
            _ => self.peers.iter().nth(position).unwrap_or(position),
        }
    }
}
