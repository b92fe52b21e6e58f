//! Plans a *failover*: a majority continues without the most recently active node, and is then
//! interrupted partway through its own work.
//!
//! Several of these phases in a row leave different unfinished writes on different nodes.

use super::{Planner, RunStream};
use crate::time::ms;
use crate::world::search::node_set::NodeSet;
use crate::world::search::plan::{Action, Plan, StopAfter};
use crate::world::search::rng::Rng;
use std::time::Duration;

/// The number of operations is picked from these, so a repeated value is more likely.
const OPERATIONS: &[u32] = &[1, 1, 1, 2];
const MAX_GAP: Duration = ms(10);
const HANDLERS_PER_PEER: u64 = 60;
const MAX_TIME: Duration = ms(1_600);
/// A phase that stops after a write allows up to this many per member of a majority.
const MAX_WRITES_PER_MEMBER: usize = 3;
/// Each phase multiplies the run's redelivery rate by one of these.
const REDELIVERY_SCALES: &[f64] = &[0.0, 0.5];

impl Planner {
    pub(super) fn failover(&self, last_active: NodeSet, rng: &mut Rng) -> Plan {
        // Stored seeds depend on the order of these draws.
        let writes = rng.one_to(MAX_WRITES_PER_MEMBER * self.majority());
        let group = self.draw_peers(self.majority(), last_active, rng);
        let operations = rng.pick(OPERATIONS);
        let stop_after = self.failover_stop(writes, rng);
        let redelivery_rate = self.redelivery_rate * rng.pick(REDELIVERY_SCALES);

        Plan {
            redelivery_rate,
            operations,
            max_gap: MAX_GAP,
            stop_after: Some(stop_after),
            max_handlers: HANDLERS_PER_PEER * self.peers.len() as u64,
            max_time: MAX_TIME,
            ..self.plan_for_group(group, rng)
        }
    }

    /// Picks the handler that ends the phase. Most of a run's phases stop after the same kind.
    fn failover_stop(&self, writes: u32, rng: &mut Rng) -> StopAfter {
        let client_write = StopAfter::first(Action::WriteForClient);
        let any_write = StopAfter::nth(writes, Action::Write);
        let answer = StopAfter::first(Action::Answer);

        let mut run_rng = self.rng(RunStream::FailoverStop);
        let run_favorite = run_rng.weighted(&[(client_write, 2), (any_write, 1)]);
        rng.weighted(&[
            (run_favorite, 4),
            (client_write, 1),
            (any_write, 1),
            (answer, 1),
        ])
    }
}
