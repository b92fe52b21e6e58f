//! The two settings of a scenario that concern answers: `must_answer` and `retiring`.

use super::state::{Counters, Setup, State};
use crate::call::EVERY_OPERATION_ANSWERED;
use crate::check::Violation;
use node::{Addr, Node, OpId};

/// An operation for which a client of the scope waits.
struct OpenCall<'g, N: Node> {
    /// Counts the operations of the exploration, from 0.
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

    /// Finds an operation that can never get an answer. `end` is a state without a next step. A pending timer that the scope
    /// does not let fire could still bring the answer, so a state with a timer proves nothing.
    pub(super) fn find_unanswered<C>(&self, end: &State<N, C>) -> Option<Violation> {
        if !self.must_answer || end.hosts.iter().any(|host| !host.timers.is_empty()) {
            return None;
        }

        let has_no_answer =
            |open: &OpenCall<'_, N>| end.counters.partly_answered & 1 << open.number == 0;
        let OpenCall { id, node, op, .. } = self.open_calls(&end.counters).find(has_no_answer)?;
        let message = format!("{node} was asked {op:?} and never answered");
        let violation = Violation::new(EVERY_OPERATION_ANSWERED, message);
        Some(violation.at([node]).about([id]))
    }

    /// The explorer cannot switch a node off forever.
    ///
    /// # Panics
    /// If this last answer retires a node. `counters` is from before the answer.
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
