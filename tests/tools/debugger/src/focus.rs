//! [`Focus`]: the operations and the values that a story is about.

use crate::news::Claim;
use crate::run::{Call, Run};
use crate::subject::{Content, Subject};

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

impl Focus {
    /// Finds the verdict's operations and subject. If `run` has passed, the verdict is that of the `earlier` run.
    pub(crate) fn of(run: &Run, earlier: Option<&Run>) -> Focus {
        let earlier = earlier.filter(|_| run.violation().is_none());
        let call_ids = match earlier {
            Some(failed) => calls_like_those_of(failed, run),
            None => {
                let operations = verdict_operations(run);
                calls_where(run, |call| operations.contains(&call.first_try))
            }
        };
        let mut subject = verdict_subject(earlier.unwrap_or(run));
        for call in call_ids.iter().map(|id| &run.calls[id]) {
            subject.add_value(run.head(call.asked_in).full_text());
            for index in &call.answers {
                let answer = run.event(*index).full_text();
                if answer.len() <= MAX_ANSWER_BYTES {
                    subject.add_value(answer);
                }
            }
        }
        let contents: Vec<Content> = run.all_steps().map(|step| Content::of(run, step)).collect();
        subject.learn_words(&contents);
        Focus {
            subject,
            call_ids,
            contents,
        }
    }

    /// Makes the values in a reader's filter the subject.
    pub(crate) fn follow(&mut self, run: &Run, filter: &str) {
        self.subject = Subject::default();
        self.subject.add_sentence(run, filter);
        self.subject.learn_words(&self.contents);
    }

    /// All tries of the verdict's operations, in order.
    pub(crate) fn calls<'r>(&self, run: &'r Run) -> impl Iterator<Item = &'r Call> {
        self.call_ids.iter().map(|id| &run.calls[id])
    }

    pub(crate) fn has_call(&self, id: u64) -> bool {
        self.call_ids.binary_search(&id).is_ok()
    }
}

/// The numbers in a verdict on load are measurements, so they are no subject.
fn verdict_subject(failed: &Run) -> Subject {
    let mut subject = Subject::default();
    if let Some(violation) = failed.violation()
        && !violation.is_about_load
    {
        subject.add_sentence(failed, &violation.message);
    }
    if let Some(claim) = Claim::of(failed) {
        subject.add_node(failed, claim.about);
    }
    subject
}

/// The first try of each operation that the verdict names. A verdict on load that names none is about the slowest.
fn verdict_operations(failed: &Run) -> Vec<u64> {
    let Some(violation) = failed.violation() else {
        return Vec::new();
    };
    let named = violation.calls.iter().filter_map(|id| failed.calls.get(id));
    let first_tries: Vec<u64> = named.map(|call| call.first_try).collect();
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
        Some((answered_at - asked_at, call.first_try))
    });
    latencies.max().map(|(_, first_try)| first_try)
}

/// The calls of `run` that repeat an operation of the verdict of `failed`. Ids differ between runs, so clients and texts are compared.
fn calls_like_those_of(failed: &Run, run: &Run) -> Vec<u64> {
    fn client_and_text(run: &Run, call: u64) -> Option<(Option<&str>, &str)> {
        let request = run.request(Some(call))?;
        Some((request.client(), request.full_text()))
    }
    let operations = verdict_operations(failed).into_iter();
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
