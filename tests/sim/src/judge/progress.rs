//! [`Progress`]: operations are answered once the faults have ended.

use super::operation::of_run;
use crate::check::{Checker, Step, Violation};
use crate::time::{SimTime, micros};
use node::Node;
use std::time::Duration;

/// Every operation is answered within a time, counted from its first try or from the end of the faults, whichever is later.
///
/// An operation is excused if it began during the faults and its client does not retry forever, or if its client can ask only a node
/// that is gone. A deadline after the end of the run is not checked, so the run's quiet time must be longer than `within`.
///
/// ```
/// # use sim::{*, example::*, judge::*};
/// let crashing = scenario().with_faults(Faults { crash: 0.2, ..Faults::none() });
/// let progress = Progress { invariant: "Progress", within: ms(1_000) };
/// grade("Progress", |test| {
///     test.judge(&[crashing], progress, 10);
/// });
/// ```
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Progress {
    /// The name of the invariant in reports.
    pub invariant: &'static str,
    /// The time that an operation may take.
    pub within: Duration,
}

impl<N: Node> Checker<N> for Progress {
    fn after(&mut self, _: &Step<'_, N>) -> Result<(), Violation> {
        Ok(())
    }

    fn at_end(&mut self, step: &Step<'_, N>) -> Result<(), Violation> {
        let Some(scenario) = step.scenario() else {
            return Ok(());
        };
        let calm = SimTime(micros(scenario.horizon));
        for operation in of_run(scenario, step.calls()) {
            let deadline = operation.first.asked.max(calm) + self.within;
            if deadline > step.now || operation.answer.is_some_and(|answer| answer.at <= deadline) {
                continue;
            }
            let (node, client) = (operation.last.node, operation.first.client);
            let retries =
                client.and_then(|client| scenario.clients[client as usize].retries.as_ref());
            let abandons = retries.is_none_or(|retries| retries.most < u32::MAX);
            let stays = retries.is_none_or(|retries| retries.next_node(node) == node);
            if (abandons && operation.first.asked < calm) || (stays && step.is_gone(node)) {
                continue;
            }
            let (op, asked, within) = (operation.op(), operation.first.asked, self.within);
            let when = if asked >= calm {
                format!("{within:?} after its first try")
            } else if step.has_had_faults() {
                format!("{within:?} after {calm}, when all faults had ended")
            } else {
                format!("at its deadline, {deadline}")
            };
            let text = format!("{op:?} was first asked at {asked}, and has no answer {when}");
            let violation = Violation::new(self.invariant, text).at([node]);
            return Err(violation.about([operation.id()]).since(deadline));
        }
        Ok(())
    }
}
