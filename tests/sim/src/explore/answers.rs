//! Applies two of a scenario's settings in the explorer. It checks `must_answer` in final states,
//! where only a fault could still happen, and panics on a response that would shut a node down
//! under `retiring`.

use super::state::{Counters, Setup, State};
use crate::call::EVERY_OPERATION_ANSWERED;
use crate::check::Violation;
use node::{Addr, Node, OpId};

/// An operation that one of the scope's clients is waiting for.
struct OpenCall<'g, N: Node> {
    /// Its position among the exploration's operations, starting at 0.
    number: u8,
    id: OpId,
    node: Addr,
    op: &'g N::Op,
}

impl<N: Node> Setup<N> {
    fn open_calls(&self, counters: &Counters) -> impl Iterator<Item = OpenCall<'_, N>> {
        let clients = counters.clients.into_iter().zip(&self.scope.clients);
        clients.filter_map(|(client, asks)| {
            let number = client.open()?;
            let (node, op) = &asks[usize::from(client.asked) - 1];
            Some(OpenCall {
                number,
                id: self.op_id(number),
                node: *node,
                op,
            })
        })
    }

    /// Reports an operation that can never get a response. `end` has to be a final state.
    pub(super) fn find_unanswered<C>(&self, end: &State<N, C>) -> Option<Violation> {
        // A timer that the scope doesn't allow to fire could still produce the response.
        if !self.must_answer || end.hosts.iter().any(|host| !host.timers.is_empty()) {
            return None;
        }

        let has_no_answer =
            |open: &OpenCall<'_, N>| end.counters.partly_answered & (1 << open.number) == 0;
        let OpenCall { id, node, op, .. } = self.open_calls(&end.counters).find(has_no_answer)?;
        let message = format!("{node} was asked {op:?} and never answered");
        let violation = Violation::new(EVERY_OPERATION_ANSWERED, message);
        Some(violation.at([node]).about([id]))
    }

    /// Checks that the final response `answer` doesn't retire a node, because the explorer can't
    /// shut a node down for good. `counters` are from before that response.
    ///
    /// # Panics
    ///
    /// Panics if it does.
    pub(super) fn assert_no_retirement(&self, counters: &Counters, id: OpId, answer: &N::Ret) {
        let Some(retired) = self.retired else { return };

        let script_ops = self
            .calls
            .iter()
            .filter(|call| !call.gone)
            .map(|call| (call.id, &call.op));
        let mut ops = script_ops.chain(self.open_calls(counters).map(|open| (open.id, open.op)));
        if let Some((_, op)) = ops.find(|(op_id, _)| *op_id == id)
            && let Some(node) = retired(op, answer).first()
        {
            panic!(
                "the explorer can't honor `retiring`: the response to {op:?} retires {node}. \
                 Leave that operation out, or explore the scenario without `retiring`"
            );
        }
    }
}
