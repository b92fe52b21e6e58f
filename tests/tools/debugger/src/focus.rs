//! Works out what a failure is about: which client operations, and which values.
//!
//! For example, if a violation names a call to `Book { trip: 2082 }`, the focus has every try of
//! that operation, and its [`Subject`] has the ID 2082. The rules use this to tell relevant steps
//! from unrelated traffic.

use crate::format::Event;
use crate::run::{Call, Run};
use crate::subject::{Content, Subject};
use std::collections::BTreeMap;

/// A longer response mentions too many values for them to be part of the subject.
const MAX_RESPONSE_BYTES: usize = 60;

pub(crate) struct Focus {
    /// The values in the violation's message and in its operations.
    pub(crate) subject: Subject,
    /// The call IDs of every try of those operations, in ascending order.
    call_ids: Vec<u64>,
    /// What each step mentions, indexed by step. The entries are empty if the failure is a wrong
    /// claim about a node or the lab picked the steps itself, until [`Focus::follow`] fills them.
    pub(crate) contents: Vec<Content>,
}

/// A client's operation, given by the first and the last try that a node handled. `first` can also
/// be a retry, as [`Focus::operations`] explains.
pub(crate) struct Operation<'r> {
    pub(crate) first: &'r Call,
    pub(crate) last: &'r Call,
}

impl<'r> Operation<'r> {
    /// Returns the step that answered the last try or, if none did, the step that received it.
    pub(crate) fn last_step(&self) -> usize {
        self.last.answered_in.unwrap_or(self.last.asked_in)
    }

    /// Counts the tries, including those that are still waiting at a paused node.
    pub(crate) fn tries(&self, run: &Run) -> usize {
        let handled = run.calls.values().map(|call| call.first_try);
        let unhandled = run.unhandled_calls().map(|call| call.first_try);
        handled
            .chain(unhandled)
            .filter(|&id| id == self.first.first_try)
            .count()
    }

    /// Returns the response to the final try, if it reached the client.
    pub(crate) fn response(&self, run: &'r Run) -> Option<&'r Event> {
        let response = run.event(*self.last.responses.last()?);
        let reached_client = response.remark().is_none();
        (reached_client && self.last.try_number == self.tries(run)).then_some(response)
    }

    /// Returns true if the client is still waiting: it has no response, or only the same response
    /// that made it retry before.
    pub(crate) fn is_open(&self, run: &'r Run) -> bool {
        let Some(response) = self.response(run) else {
            return true;
        };
        run.calls
            .values()
            .filter(|call| call.first_try == self.last.first_try)
            .filter(|call| call.try_number < self.last.try_number)
            .flat_map(|call| &call.responses)
            .map(|&index| run.event(index))
            .any(|earlier| earlier.remark().is_none() && earlier.label() == response.label())
    }
}

impl Focus {
    /// Finds the violation's operations and subject. If `run` passed, uses the violation of the
    /// `earlier` run that it's being compared with.
    pub(crate) fn new(run: &Run, earlier: Option<&Run>) -> Focus {
        let earlier = earlier.filter(|_| run.violation().is_none());
        let call_ids = match earlier {
            Some(failed) => matching_calls(failed, run),
            None => {
                let operations = violation_operations(run);
                calls_where(run, |call| operations.contains(&call.first_try))
            }
        };

        let mut subject = violation_subject(earlier.unwrap_or(run));
        for call in call_ids.iter().map(|id| &run.calls[id]) {
            subject.add_operation(run.head(call.asked_in).full_text());
            for index in &call.responses {
                let response = run.event(*index).full_text();
                if response.len() <= MAX_RESPONSE_BYTES {
                    subject.add_value(response);
                }
            }
        }

        // Gossip and the contents of services are large, and the rules that are meant for those
        // runs don't ask what a step mentions.
        let contents = if run.is_about_wrong_claim() || run.has_steps_chosen_by_lab() {
            run.all_steps().map(|_| Content::default()).collect()
        } else {
            contents_of(run)
        };
        subject.learn_words(&contents);

        Focus {
            subject,
            call_ids,
            contents,
        }
    }

    /// Replaces the subject with the values in a reader's filter.
    pub(crate) fn follow(&mut self, run: &Run, filter: &str) {
        self.contents = contents_of(run);
        self.subject = Subject::default();
        self.subject.add_sentence(run, filter);
        self.subject.learn_words(&self.contents);
    }

    /// Returns the violation's operations, ordered by their first tries.
    pub(crate) fn operations<'r>(&self, run: &'r Run) -> Vec<Operation<'r>> {
        let named = run.violation_calls();
        let mut operations = BTreeMap::new();
        for id in &self.call_ids {
            let call = &run.calls[id];
            let operation = operations.entry(call.first_try).or_insert(Operation {
                first: call,
                last: call,
            });
            operation.last = call;
            // A checker that only names a retry treats it as a separate operation.
            if named.contains(id) && !named.contains(&call.first_try) {
                operation.first = call;
            }
        }

        for operation in operations.values_mut() {
            // A paused node can handle the first try after another node has answered the last.
            if operation.first.asked_in > operation.last_step() {
                operation.first = operation.last;
            }
        }
        operations.into_values().collect()
    }

    pub(crate) fn has_call(&self, id: u64) -> bool {
        self.call_ids.binary_search(&id).is_ok()
    }
}

fn contents_of(run: &Run) -> Vec<Content> {
    run.all_steps()
        .map(|step| Content::new(run, step))
        .collect()
}

/// Returns the values in the violation's message, and the node that a wrong claim is about.
pub(crate) fn violation_subject(failed: &Run) -> Subject {
    let mut subject = Subject::default();
    // The numbers in a violation about load are measurements, not IDs.
    if let Some(violation) = failed.violation()
        && !violation.is_about_load
    {
        subject.add_sentence(failed, &violation.message);
    }
    if let Some(claim) = failed.claim() {
        subject.add_node(failed, claim.target);
    }
    subject
}

/// Returns the first call ID of each operation that the violation names. If a violation about load
/// doesn't name any, it's about the slowest one.
fn violation_operations(failed: &Run) -> Vec<u64> {
    let first_try = |id: &u64| match failed.calls.get(id) {
        Some(call) => Some(call.first_try),
        None => failed
            .unhandled_calls()
            .find(|call| call.id == *id)
            .map(|call| call.first_try),
    };

    let mut ids: Vec<u64> = failed
        .violation_calls()
        .iter()
        .filter_map(first_try)
        .collect();
    if ids.is_empty() && failed.is_about_load() {
        ids.extend(slowest_operation(failed));
    }
    ids
}

/// Returns the first call ID of the operation that took longest to be answered.
fn slowest_operation(run: &Run) -> Option<u64> {
    let latencies = run.calls.values().filter_map(|call| {
        let asked_at = run.request(Some(call.first_try))?.time();
        let answered_at = run.time(call.answered_in?);
        Some((answered_at.saturating_sub(asked_at), call.first_try))
    });
    latencies.max().map(|(_, first_try)| first_try)
}

/// Returns the calls in `run` that correspond to the violation's operations in `failed`. Call IDs
/// differ between runs, so this compares the client and the request instead.
fn matching_calls(failed: &Run, run: &Run) -> Vec<u64> {
    fn client_and_text(run: &Run, call: u64) -> Option<(Option<&str>, &str)> {
        let request = run.request(Some(call))?;
        Some((request.client(), request.full_text()))
    }

    let wanted: Vec<_> = violation_operations(failed)
        .into_iter()
        .map(|id| client_and_text(failed, id))
        .collect();
    calls_where(run, |call| {
        wanted.contains(&client_and_text(run, call.first_try))
    })
}

/// Returns the IDs of the matching calls, in ascending order.
fn calls_where(run: &Run, predicate: impl Fn(&Call) -> bool) -> Vec<u64> {
    let mut ids: Vec<u64> = run
        .calls
        .iter()
        .filter(|(_, call)| predicate(call))
        .map(|(id, _)| *id)
        .collect();
    ids.sort_unstable();
    ids
}
