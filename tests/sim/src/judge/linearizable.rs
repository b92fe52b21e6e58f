//! The checker that applies [`crate::linear`] to a simulated run.
//!
//! It merges retries into operations and checks each key separately. If a key fails, it finds the
//! first response that no order can explain, and the earlier responses that it conflicts with.

use super::NO_CALLS;
use super::operation::{Operation, merge};
use crate::call::{Call, Ret};
use crate::check::{Checker, Event, Step, Violation};
use crate::history::{self, History, Instant, Told};
use crate::linear::{self, Model, Verdict};
use crate::scenario::Scenario;
use crate::small::{Map, Set};
use node::{Node, OpId};
use std::hash::Hash;

/// The budget for each of the extra checks that only make an explanation shorter.
const MAX_EXPLANATION_STEPS: u64 = 100_000;

/// A specification for [`Linearizable`].
pub trait Service: Model + Clone + Eq + Hash + 'static {
    /// The name of the invariant in reports.
    const INVARIANT: &'static str;

    /// Returns true if the response only tells the client to retry.
    fn is_try_again(ret: &Self::Ret) -> bool;
}

/// Checks that each operation takes effect at most once, at some instant between its first try and
/// its response.
///
/// A random run is checked when it ends, and a script after each response. The explorer doesn't
/// keep a history, so it rejects this checker.
///
/// In a script, several tries of one operation can get a final response. The history has to be
/// linearizable whichever one the client uses, so a retried read may return a newer value. See
/// [`Script::op`](crate::Script::op) for what counts as a retry.
///
/// ```
/// # use sim::{*, example::*, judge::*};
/// grade("Linearizable", |test| {
///     test.judge(&[scenario()], Linearizable(Highest), 10);
/// });
/// ```
#[derive(Clone, PartialEq, Eq, Hash, Default, Debug)]
pub struct Linearizable<S>(pub S);

impl<N: Node, S: Service<Op = N::Op, Ret = N::Ret>> Checker<N> for Linearizable<S> {
    fn after(&mut self, step: &Step<'_, N>) -> Result<(), Violation> {
        step.require_history();
        match step.event {
            Event::Ret { .. } if step.scenario().is_none() => self.at_end(step),
            _ => Ok(()),
        }
    }

    fn blind_spot(&self, _: &Scenario<N>, has_calls: bool) -> Option<&'static str> {
        (!has_calls).then_some(NO_CALLS)
    }

    fn so_far(&mut self, step: &Step<'_, N>) -> Result<(), Violation> {
        self.at_end(step)
    }

    fn at_end(&mut self, step: &Step<'_, N>) -> Result<(), Violation> {
        let mut keys: Map<S::Key, Vec<_>> = Map::new();
        let merged = merge(step.calls(), |_, ret| S::is_try_again(ret));
        for operation in merged.operations {
            keys.entry(self.0.key(operation.op()))
                .or_default()
                .push(operation);
        }

        let check_key = |(_, operations)| {
            KeyHistory {
                model: &self.0,
                calls: step.calls(),
                operations,
            }
            .violation_with_any_response(&merged.later_answers, step.is_traced())
        };
        // Report the earliest violation, and prefer a definite one to an unknown result.
        keys.into_iter()
            .filter_map(check_key)
            .min_by_key(|violation| (violation.unknown, violation.broken_at))
            .map_or(Ok(()), Err)
    }
}

/// The operations of one key.
struct KeyHistory<'s, S: Service> {
    model: &'s S,
    calls: &'s [Call<S::Op, S::Ret>],
    operations: Vec<Operation<'s, S::Op, S::Ret>>,
}

impl<'s, S: Service<Op: Clone, Ret: Clone>> KeyHistory<'s, S> {
    /// Checks the history as it is, and then once for each later response, which replaces its
    /// operation's earliest one.
    fn violation_with_any_response(
        mut self,
        later_answers: &[(OpId, &'s Ret<S::Ret>)],
        should_explain: bool,
    ) -> Option<Violation> {
        if let Some(violation) = self.find_violation(should_explain) {
            return Some(violation);
        }
        later_answers.iter().find_map(|(id, later)| {
            let index = self
                .operations
                .iter()
                .position(|operation| operation.id() == *id)?;
            let earliest = self.operations[index].answer.replace(later);
            let violation = self.find_violation(should_explain);
            self.operations[index].answer = earliest;
            violation
        })
    }

    /// Checks the history up to position `end` in the run's order. Operations whose indices are in
    /// `forgotten` count as unanswered.
    fn check(&self, end: u64, forgotten: &Set<usize>, budget: u64) -> Verdict {
        let begun = self
            .operations
            .iter()
            .take_while(|operation| operation.first.asked_order <= end);
        let history = begun.enumerate().map(|(index, operation)| {
            let answer = operation
                .answer
                .filter(|ret| ret.order <= end && !forgotten.contains(&index));
            // `History::from_times` sorts by `at`, so we pass positions, which are never equal.
            let instant = |order| Instant {
                place: order,
                at: order,
            };
            history::Operation {
                id: operation.id().number(),
                client: operation.first.client.unwrap_or_default(),
                op: operation.op().clone(),
                invoked: instant(operation.first.asked_order),
                returned: answer.map(|ret| Told {
                    when: instant(ret.order),
                    ret: ret.value.clone(),
                }),
                more: Vec::new(),
            }
        });
        linear::check(self.model, &History::from_times(history), budget)
    }

    /// Checks the complete history. With `should_explain`, a violation also names the earlier
    /// operations that the wrong response conflicts with.
    fn find_violation(&self, should_explain: bool) -> Option<Violation> {
        match self.check(u64::MAX, &Set::new(), linear::STEPS) {
            Verdict::Linearizable { .. } => None,
            Verdict::NotLinearizable(_) => self.blame_first_wrong_response(should_explain),
            Verdict::Unknown(stuck) => {
                let message = format!(
                    "unknown (not a pass): too many operations on key {} overlap, so the judge \
                     can't try every order. Until an operation gets a response, it overlaps with \
                     all the others: look for one that waits a long time",
                    stuck.key
                );
                Some(Violation::unknown(S::INVARIANT, message))
            }
        }
    }

    /// Reports the first response after which the history isn't linearizable, using binary search.
    fn blame_first_wrong_response(&self, should_explain: bool) -> Option<Violation> {
        let none_forgotten = Set::new();
        let mut answers: Vec<_> = self
            .operations
            .iter()
            .enumerate()
            .filter_map(|(index, operation)| Some((operation.answer?, index)))
            .collect();
        crate::sort::by_key(&mut answers, |(answer, _)| answer.order);
        let is_wrong = |end| {
            matches!(
                self.check(end, &none_forgotten, linear::STEPS),
                Verdict::NotLinearizable(_)
            )
        };
        let first_wrong = answers.partition_point(|(answer, _)| !is_wrong(answer.order));
        let (answer, wrong) = *answers.get(first_wrong).or(answers.last())?;

        let mut needed = vec![wrong];
        if should_explain {
            let earlier = answers[..first_wrong].iter().rev().map(|(_, index)| *index);
            needed.extend(self.find_conflicts(answer.order, earlier));
        }

        let operation = &self.operations[wrong];
        let answered = self
            .calls
            .iter()
            .find(|call| call.rets.iter().any(|ret| ret.order == answer.order));
        let node = answered.unwrap_or(operation.last).node;
        let op = operation.op();
        let ret = &answer.value;
        let message = format!(
            "{node} answers {op:?} with {ret:?}, and no order of the operations so far gives this \
             answer"
        );
        let calls = needed.into_iter().map(|index| self.operations[index].id());
        Some(
            Violation::new(S::INVARIANT, message)
                .at([node])
                .about(calls)
                .since(answer.at),
        )
    }

    /// Returns the `earlier` operations whose responses the contradiction depends on, by forgetting
    /// one response at a time. An operation without a response may still take effect, so any
    /// contradiction that remains is real.
    fn find_conflicts(&self, end: u64, earlier: impl Iterator<Item = usize>) -> Vec<usize> {
        let mut forgotten = Set::new();
        let mut needed = Vec::new();
        for index in earlier {
            forgotten.insert(index);
            match self.check(end, &forgotten, MAX_EXPLANATION_STEPS) {
                Verdict::NotLinearizable(_) => continue,
                Verdict::Linearizable { .. } => needed.push(index),
                // Each forgotten response doubles the search, so we stop here and don't show older
                // ones.
                Verdict::Unknown(_) => break,
            }
            forgotten.remove(&index);
        }
        needed
    }
}
