//! Groups a run's calls into operations. Every retry is a separate [`Call`], but a checker usually
//! wants to treat all the tries of a request as one [`Operation`].

use crate::call::{Call, INDEPENDENT, Ret};
use node::OpId;

/// A request, from its first try to its final response. Without such a response, it may take effect
/// at any later time, or never.
#[derive(Debug)]
pub struct Operation<'c, O, R> {
    /// The first try, which has the request, the client and the start time.
    pub first: &'c Call<O, R>,
    /// The last try so far.
    pub last: &'c Call<O, R>,
    /// The number of tries that reached a node.
    pub tries: u32,
    /// The earliest final response to any of the tries, not counting those that ask for a retry.
    pub answer: Option<&'c Ret<R>>,
}

impl<'c, O, R> Operation<'c, O, R> {
    /// Returns the ID to pass to [`crate::Violation::about`].
    pub fn id(&self) -> OpId {
        self.first.id
    }

    /// Returns the request.
    pub fn op(&self) -> &'c O {
        &self.first.op
    }

    /// Returns the value of the response.
    pub fn ret(&self) -> Option<&'c R> {
        self.answer.map(|answer| &answer.value)
    }

    /// Returns whether this operation was answered before `other` started.
    pub fn precedes(&self, other: &Self) -> bool {
        self.answer
            .is_some_and(|answer| answer.order < other.first.asked_order)
    }
}

/// Groups calls into operations, in the order they started. `try_again` recognizes a response that
/// only asks for a retry.
///
/// In a script, a call counts as a retry if an equal operation doesn't have a response yet, unless
/// it was made with [`Script::independent_op`](crate::Script::independent_op).
pub fn operations<O: PartialEq, R>(
    calls: &[Call<O, R>],
    try_again: impl Fn(&R) -> bool,
) -> Vec<Operation<'_, O, R>> {
    merge(calls, |_, ret| try_again(ret)).operations
}

/// The result of [`merge`].
pub(super) struct Merged<'c, O, R> {
    pub(super) operations: Vec<Operation<'c, O, R>>,
    /// In a script, several tries of an operation can get a final response. These are all but the
    /// earliest, each with its operation's ID.
    pub(super) later_answers: Vec<(OpId, &'c Ret<R>)>,
}

/// Like [`operations`], but `try_again` also gets the index of the call's client.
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

        // The scenario's clients label their retries. For a script's call, we have to infer it.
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

/// Groups the calls of a random run, using each client's own rule for which responses ask for a
/// retry.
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
