//! A liveness checker: once the faults have ended, clients have to get their responses.

use super::NO_CALLS;
use super::operation::{Operation, operations, scenario_operations};
use crate::check::{Checker, Step, Violation};
use crate::scenario::{Client, Scenario};
use crate::time::{SimTime, micros};
use node::Node;
use std::time::Duration;

/// Checks that every operation is answered in time. The clock starts at its first try or at the end
/// of the faults, whichever is later.
///
/// An operation is excused if it started during the faults and its client doesn't retry forever, or
/// if the only node that its client can ask is down for good. A deadline after the end of the run
/// isn't checked, so the scenario's quiet time has to be longer than `within`. If it's shorter, a
/// missing response makes the result unknown.
///
/// A script doesn't retry automatically. There, a try only needs a response if it starts after the
/// last fault and isn't canceled, and any response will do. The explorer rejects this checker.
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
    /// How long an operation may take.
    pub within: Duration,
}

impl<N: Node> Checker<N> for Progress {
    fn after(&mut self, step: &Step<'_, N>) -> Result<(), Violation> {
        step.require_history();
        Ok(())
    }

    fn blind_spot(&self, scenario: &Scenario<N>, has_calls: bool) -> Option<&'static str> {
        if !has_calls {
            return Some(NO_CALLS);
        }

        let retries_forever = |client: &Client<N>| {
            client
                .retries
                .as_ref()
                .is_some_and(|retries| retries.most == u32::MAX)
        };
        let needs_answers = scenario.must_answer
            || !scenario.asks_after_faults.is_zero()
            || scenario.clients.iter().any(retries_forever);
        (!needs_answers).then_some(
            "`Progress` excuses every operation: no client retries forever, and none asks after \
             the faults. Call `retrying` after you add the clients, or use `asking_after_faults`",
        )
    }

    fn at_end(&mut self, step: &Step<'_, N>) -> Result<(), Violation> {
        let Some(scenario) = step.scenario() else {
            return self.check_script(step);
        };

        let faults_end = SimTime(micros(scenario.horizon));
        let is_too_short = scenario.quiet < self.within;
        for operation in scenario_operations(scenario, step.calls()) {
            let deadline = operation.first.asked.max(faults_end) + self.within;
            let has_time_left = deadline > step.now && !is_too_short;
            if has_time_left || operation.answer.is_some_and(|answer| answer.at <= deadline) {
                continue;
            }

            if is_excused(&operation, scenario, step) {
                continue;
            }

            let op = operation.op();
            let asked = operation.first.asked;
            let within = self.within;
            if is_too_short {
                let message = format!(
                    "unknown (not a pass): {op:?} has no answer, but the run is too short for a \
                     deadline of {within:?}. Write `scenario.lasting(ms({}), ms({}))`",
                    scenario.horizon.as_millis(),
                    2 * within.as_millis()
                );
                return Err(Violation::unknown(self.invariant, message));
            }

            let when = if asked >= faults_end {
                format!("{within:?} after its first try")
            } else if step.has_had_faults() {
                format!("{within:?} after {faults_end}, when all faults had ended")
            } else {
                format!("at its deadline, {deadline}")
            };
            let message = format!("{op:?} was asked at {asked}, and has no answer {when}");
            let violation = Violation::new(self.invariant, message).at([operation.last.node]);
            return Err(violation.about([operation.id()]).since(deadline));
        }
        Ok(())
    }
}

/// Returns true if the client may have given up because of a fault, or has no node left to ask.
fn is_excused<N: Node>(
    operation: &Operation<'_, N::Op, N::Ret>,
    scenario: &Scenario<N>,
    step: &Step<'_, N>,
) -> bool {
    let retries = operation
        .first
        .client
        .and_then(|client| scenario.clients[client as usize].retries.as_ref());

    let may_give_up = retries.is_none_or(|retries| retries.most < u32::MAX);
    let started_during_faults = operation.first.asked < SimTime(micros(scenario.horizon));
    if may_give_up && started_during_faults {
        return true;
    }

    let node = operation.last.node;
    let cannot_fail_over = retries.is_none_or(|retries| retries.next_node(node) == node);
    cannot_fail_over && step.is_gone(node)
}

impl Progress {
    fn check_script<N: Node>(&self, step: &Step<'_, N>) -> Result<(), Violation> {
        for operation in operations(step.calls(), |_| false) {
            let call = operation.last;
            let deadline = call.asked + self.within;
            let is_disturbed = call.gone || (call.id.number() as usize) < step.disturbed_calls();
            let is_answered = operation.answer.is_some_and(|answer| answer.at <= deadline);
            if is_disturbed || is_answered || deadline > step.now {
                continue;
            }

            let message = format!(
                "{:?} was asked at {}, and has no answer after {:?} without a fault. If the node \
                 may drop a request, retry it or write `run.cancel(id)`",
                call.op, call.asked, self.within
            );
            let violation = Violation::new(self.invariant, message).at([call.node]);
            return Err(violation.about([call.id]).since(deadline));
        }
        Ok(())
    }
}
