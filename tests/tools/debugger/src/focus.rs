//! [`Focus`]: the operations and the values that a story is about.

use crate::format::Event;
use crate::look::Claim;
use crate::run::{Call, Run};
use crate::subject::{Content, Subject};
use std::collections::BTreeMap;

/// An answer with more bytes names too much to be a subject.
const MAX_ANSWER_BYTES: usize = 60;

/// What a story is about.
pub(crate) struct Focus {
    /// The values that the verdict and its operations name.
    pub(crate) subject: Subject,
    /// The ids of all tries of these operations, in ascending order.
    call_ids: Vec<u64>,
    /// For each step, the values that it names.
    pub(crate) contents: Vec<Content>,
}

/// The first and the last try of an operation that a node has handled.
pub(crate) struct Operation<'r> {
    pub(crate) first: &'r Call,
    pub(crate) last: &'r Call,
}

impl<'r> Operation<'r> {
    /// The step of its last answer, or else of its last try.
    pub(crate) fn last_step(&self) -> usize {
        self.last.answered_in.unwrap_or(self.last.asked_in)
    }

    /// With those that still wait at a paused node.
    pub(crate) fn tries(&self, run: &Run) -> usize {
        let handled = run.calls.values().map(|call| call.first_try);
        let all = handled.chain(run.unhandled_calls().map(|call| call.first_try));
        all.filter(|first| *first == self.first.first_try).count()
    }

    /// The answer to its last try, if that has reached the client.
    pub(crate) fn answer(&self, run: &'r Run) -> Option<&'r Event> {
        let answer = run.event(*self.last.responses.last()?);
        (answer.remark().is_none() && self.last.nth == self.tries(run)).then_some(answer)
    }

    /// Whether it has no answer, or only one after which its client has retried before.
    pub(crate) fn is_open(&self, run: &'r Run) -> bool {
        let is_earlier =
            |call: &&Call| call.first_try == self.last.first_try && call.nth < self.last.nth;
        let earlier = run.calls.values().filter(is_earlier);
        let mut retried = earlier
            .flat_map(|call| &call.responses)
            .map(|it| run.event(*it));
        self.answer(run).is_none_or(|last| {
            retried.any(|it| it.remark().is_none() && it.label() == last.label())
        })
    }
}

impl Focus {
    /// Finds the verdict's operations and subject. If `run` has passed, the verdict is that of the `earlier` run.
    pub(crate) fn new(run: &Run, earlier: Option<&Run>) -> Focus {
        let earlier = earlier.filter(|_| run.violation().is_none());
        let call_ids = match earlier {
            Some(failed) => calls_like_those_of(failed, run),
            None => {
                let operations = violation_operations(run);
                calls_where(run, |call| operations.contains(&call.first_try))
            }
        };
        let mut subject = violation_subject(earlier.unwrap_or(run));
        for call in call_ids.iter().map(|id| &run.calls[id]) {
            subject.add_operation(run.head(call.asked_in).full_text());
            for index in &call.responses {
                let answer = run.event(*index).full_text();
                if answer.len() <= MAX_ANSWER_BYTES {
                    subject.add_value(answer);
                }
            }
        }
        // Gossip and the contents of services are long, and their rules do not ask what a step names.
        let contents = if run.is_about_news() || run.has_chosen_steps() {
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

    /// Makes the values in a reader's filter the subject.
    pub(crate) fn follow(&mut self, run: &Run, filter: &str) {
        self.contents = contents_of(run);
        self.subject = Subject::default();
        self.subject.add_sentence(run, filter);
        self.subject.learn_words(&self.contents);
    }

    /// The verdict's operations, in the order of their first tries.
    pub(crate) fn operations<'r>(&self, run: &'r Run) -> Vec<Operation<'r>> {
        let named = run.violation().map_or(&[][..], |it| &it.calls);
        let mut operations = BTreeMap::new();
        for id in &self.call_ids {
            let call = &run.calls[id];
            let only = Operation {
                first: call,
                last: call,
            };
            let operation = operations.entry(call.first_try).or_insert(only);
            operation.last = call;
            // A checker that names only a retry takes it for an operation of its own.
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

/// The numbers in a verdict on load are measurements, so they are no subject.
pub(crate) fn violation_subject(failed: &Run) -> Subject {
    let mut subject = Subject::default();
    if let Some(violation) = failed.violation()
        && !violation.is_about_load
    {
        subject.add_sentence(failed, &violation.message);
    }
    if let Some(claim) = Claim::new(failed) {
        subject.add_node(failed, claim.about);
    }
    subject
}

/// The first try of each operation that the verdict names. A verdict on load that names none is about the slowest.
fn violation_operations(failed: &Run) -> Vec<u64> {
    let Some(violation) = failed.violation() else {
        return Vec::new();
    };
    let first_try = |id: &u64| {
        let handled = failed.calls.get(id).map(|call| call.first_try);
        handled.or_else(|| {
            Some(
                failed
                    .unhandled_calls()
                    .find(|call| call.id == *id)?
                    .first_try,
            )
        })
    };
    let first_tries: Vec<u64> = violation.calls.iter().filter_map(first_try).collect();
    if first_tries.is_empty() && violation.is_about_load {
        return Vec::from_iter(slowest_operation(failed));
    }
    first_tries
}

/// The first try of the operation that has waited longest for an answer.
fn slowest_operation(run: &Run) -> Option<u64> {
    let latencies = run.calls.values().filter_map(|call| {
        let asked_at = run.request(Some(call.first_try))?.time();
        let answered_at = run.head(call.answered_in?).time();
        Some((answered_at.saturating_sub(asked_at), call.first_try))
    });
    latencies.max().map(|(_, first_try)| first_try)
}

/// The calls of `run` that repeat an operation of the verdict of `failed`. Ids differ between runs, so clients and texts are compared.
fn calls_like_those_of(failed: &Run, run: &Run) -> Vec<u64> {
    fn client_and_text(run: &Run, call: u64) -> Option<(Option<&str>, &str)> {
        let request = run.request(Some(call))?;
        Some((request.client(), request.full_text()))
    }
    let operations = violation_operations(failed).into_iter();
    let wanted: Vec<_> = operations.map(|id| client_and_text(failed, id)).collect();
    calls_where(run, |call| {
        wanted.contains(&client_and_text(run, call.first_try))
    })
}

/// Their ids, in ascending order.
fn calls_where(run: &Run, holds: impl Fn(&Call) -> bool) -> Vec<u64> {
    let calls = run.calls.iter().filter(|(_, call)| holds(call));
    let mut ids: Vec<u64> = calls.map(|(id, _)| *id).collect();
    ids.sort_unstable();
    ids
}
