//! [`Operation`]: all tries of one operation, as its client sees them.

use crate::call::{Call, INDEPENDENT, Ret};
use node::OpId;

/// One operation, from its first try to the answer that ends it. Without such an answer, it may take effect at any later time, or
/// never.
#[derive(Debug)]
pub struct Operation<'c, O, R> {
    /// The first try. It has the operation, the client and the time at which the operation began.
    pub first: &'c Call<O, R>,
    /// The last try so far.
    pub last: &'c Call<O, R>,
    /// The number of tries that reached a node.
    pub tries: u32,
    /// The answer, unless there is none or it asks for a retry. If several tries have one, this is the earliest.
    pub answer: Option<&'c Ret<R>>,
}

impl<'c, O, R> Operation<'c, O, R> {
    /// The name by which [`crate::Violation::about`] knows it.
    pub fn id(&self) -> OpId {
        self.first.id
    }

    /// What was asked.
    pub fn op(&self) -> &'c O {
        &self.first.op
    }

    /// The value of the answer.
    pub fn ret(&self) -> Option<&'c R> {
        self.answer.map(|answer| &answer.value)
    }

    /// Whether this operation was answered before `other` began.
    pub fn precedes(&self, other: &Self) -> bool {
        self.answer
            .is_some_and(|answer| answer.order < other.first.asked_order)
    }
}

/// Merges the tries of each operation. The result is in the order in which the operations began.
///
/// In a script, a call is a retry if an equal operation has no answer yet, unless it comes from
/// [`Script::independent_op`](crate::Script::independent_op).
pub fn operations<O: PartialEq, R>(
    calls: &[Call<O, R>],
    try_again: impl Fn(&R) -> bool,
) -> Vec<Operation<'_, O, R>> {
    merge(calls, |_, ret| try_again(ret)).operations
}

/// The calls of a run, as operations.
pub(super) struct Merged<'c, O, R> {
    pub(super) operations: Vec<Operation<'c, O, R>>,
    /// In a script, several tries of an operation can get a final answer. These are all but the earliest, each with the operation's id.
    pub(super) later_answers: Vec<(OpId, &'c Ret<R>)>,
}

/// As [`operations`], but `try_again` also receives the client of the call.
pub(super) fn merge<O: PartialEq, R>(
    calls: &[Call<O, R>],
    try_again: impl Fn(Option<u32>, &R) -> bool,
) -> Merged<'_, O, R> {
    let mut merged: Vec<Operation<'_, O, R>> = Vec::new();
    let mut later_answers = Vec::new();
    for call in calls {
        let answer = call
            .rets
            .last()
            .filter(|ret| call.done && !try_again(call.client, &ret.value));

        let mut earlier = merged.iter_mut().rev();
        let retried = match (call.client, call.retry_of) {
            (Some(_), None) => None,
            (Some(_), Some(first)) => earlier.find(|operation| operation.id() == first),
            (None, _) if call.process & INDEPENDENT != 0 => None,
            (None, _) => earlier.find(|operation| {
                let was_answered = operation
                    .answer
                    .is_some_and(|ret| ret.order < call.asked_order);
                *operation.op() == call.op && !was_answered
            }),
        };

        match retried {
            Some(operation) => {
                operation.last = call;
                operation.tries += 1;
                match (&mut operation.answer, answer) {
                    (Some(earliest), Some(mut other)) if call.client.is_none() => {
                        if other.order < earliest.order {
                            std::mem::swap(earliest, &mut other);
                        }
                        later_answers.push((operation.id(), other));
                    }
                    _ => operation.answer = operation.answer.or(answer),
                }
            }
            None => merged.push(Operation {
                first: call,
                last: call,
                tries: 1,
                answer,
            }),
        }
    }

    Merged {
        operations: merged,
        later_answers,
    }
}

/// The operations of a scenario's run. Each client has its own rule for the answers that ask for a retry.
pub(crate) fn scenario_operations<'c, N: node::Node>(
    scenario: &crate::Scenario<N>,
    calls: &'c [Call<N::Op, N::Ret>],
) -> Vec<Operation<'c, N::Op, N::Ret>> {
    merge(calls, |client, ret| {
        let retries = client.and_then(|client| scenario.clients[client as usize].retries.as_ref());
        retries.is_some_and(|retries| (retries.try_again)(ret))
    })
    .operations
}
