//! Stage 2: what the clients do.

use crate::{Call, Dice, Job, MAX_TURNS, Op, Outcome, RUN_END, Request, SERVERS, Turn, ms};

/// **Task 2.1** (the workload): returns this client's next request, or `None` if the client is
/// done for this run. It's called again when the request gets a response or times out, which
/// takes at most 300 ms. The result may only depend on `turn` and `dice`.
///
/// Together with your faults, the requests have to make each broken board give a wrong response
/// in at least 3 of 100 runs.
pub fn next(turn: &Turn<'_>, dice: &mut Dice) -> Option<Request> {
    todo!("task 2.1")
}
