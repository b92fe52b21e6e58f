//! Plans a *warm-up*: many operations on a healthy network, so that the nodes have built up a large
//! state by the time the faults start. Only a run's first phase can be one.

use super::Planner;
use crate::time::ms;
use crate::world::search::plan::{Plan, Topology};
use crate::world::search::rng::Rng;
use std::time::Duration;

/// The number of operations is picked from these.
const OPERATIONS: &[u32] = &[20, 40, 70];
const MAX_GAP: Duration = ms(2);
const MAX_HANDLERS: u64 = 2_000;
const MAX_TIME: Duration = ms(1_000);

impl Planner {
    pub(super) fn warm_up(&self, rng: &mut Rng) -> Plan {
        Plan {
            operations: rng.pick(OPERATIONS),
            max_gap: MAX_GAP,
            max_handlers: MAX_HANDLERS,
            max_time: MAX_TIME,
            ..self.plan_with(Topology::Connected)
        }
    }
}
