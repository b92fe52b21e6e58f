//! Reconstructs what async code did for one request, or in the background.
//!
//! Async code has no fields that we can show, so its service calls and their results are all we
//! have to explain a decision. The lab puts the task's name at the end of each call's label, as in
//! `get plan/hall (for ann-1)`.

use crate::format::{Event, Kind};
use crate::run::Run;
use crate::words::hyphenated_words;
use std::collections::HashSet;

/// The calls that one task made up to some step.
pub(crate) struct Task<'r> {
    /// For example, `for ann-1` or `in the background`.
    pub(crate) name: &'r str,
    /// A client's request started this task.
    pub(crate) is_request: bool,
    /// Oldest first, and never empty. All background tasks share one name, so for them, this only
    /// has the calls that relate to the violation.
    pub(crate) calls: Vec<ServiceCall<'r>>,
}

pub(crate) struct ServiceCall<'r> {
    /// The call's label, without the task's name.
    pub(crate) label: &'r str,
    pub(crate) sent_in: usize,
    /// The step in which the service handled the call.
    pub(crate) served_in: Option<usize>,
    /// The reply's label, `no reply` if either message was lost, or `no reply yet`. `None` if the
    /// call was just made and the run has no reply to it.
    pub(crate) result: Option<&'r str>,
    /// The previous call was left out of [`Task::calls`].
    pub(crate) follows_gap: bool,
}

impl<'r> Task<'r> {
    /// Returns the task that runs in `step`. Returns `None` if that isn't async code that has
    /// called a service, or if it's background work whose last call is unrelated to the violation.
    pub(crate) fn at(run: &'r Run, step: usize) -> Option<Task<'r>> {
        if run.has_fields(step) || !run.has_steps_chosen_by_lab() {
            return None;
        }
        let name = task_name(run, step)?;

        // Walk back to the request that started the task, or to the node's start.
        let mut calls = Vec::new();
        let mut is_request = false;
        for earlier in std::iter::once(step).chain(run.earlier_steps(step)) {
            let step_calls: Vec<_> = run
                .sends(earlier)
                .filter_map(|send| ServiceCall::new(run, send, name, step))
                .collect();
            is_request = run.kind(earlier) == Kind::Op && !step_calls.is_empty();
            calls.extend(step_calls.into_iter().rev());
            if is_request || run.kind(earlier) == Kind::Up {
                break;
            }
        }
        calls.reverse();

        if !is_request {
            calls = related_calls(run, calls)?;
        }
        Some(Task {
            name,
            is_request,
            calls,
        })
    }
}

impl<'r> ServiceCall<'r> {
    /// Describes the call as of step `now`, or returns `None` if `send` doesn't belong to `task`.
    fn new(run: &'r Run, send: &'r Event, task: &str, now: usize) -> Option<Self> {
        let (label, _) = split_label(send.label()).filter(|&(_, name)| name == task)?;
        let request = run.message(send)?;
        let reply = request.received_in.and_then(|step| run.sends(step).next());
        let reply_received_in = reply.and_then(|reply| run.message(reply)?.received_in);

        let result = if request.is_lost() || reply.is_some_and(|reply| run.is_lost(reply)) {
            Some("no reply")
        } else if request.sent_in < now && reply_received_in.is_none_or(|step| step > now) {
            Some("no reply yet")
        } else {
            reply.map(Event::label)
        };
        Some(ServiceCall {
            label,
            sent_in: request.sent_in,
            served_in: request.received_in,
            result,
            follows_gap: false,
        })
    }

    /// Returns true if one of `words` is the end of a key or a hyphenated ID in this call. For
    /// example, `swap plan/hall: ann-1` mentions `hall` and `ann-1`.
    fn mentions_any(&self, words: &HashSet<&str>) -> bool {
        self.label
            .split([' ', ',', ':', '{', '}'])
            .enumerate()
            // The token after the verb is the key, even if it has no slash.
            .filter(|&(index, token)| index == 1 || token.contains(['/', '-']))
            .filter_map(|(_, token)| token.rsplit('/').next())
            .any(|name| words.contains(name))
    }
}

/// Keeps the calls that share a key or an ID with the violation, and marks the gaps between them.
/// Returns `None` unless the last call is one of those.
fn related_calls<'r>(run: &Run, mut calls: Vec<ServiceCall<'r>>) -> Option<Vec<ServiceCall<'r>>> {
    let words = violation_words(run);
    if !calls.last()?.mentions_any(&words) {
        return None;
    }

    for i in 1..calls.len() {
        calls[i].follows_gap = !calls[i - 1].mentions_any(&words);
    }
    calls.retain(|call| call.mentions_any(&words));
    Some(calls)
}

/// Reads the task's name from a call that `step` makes, or else from the call it gets a reply to.
fn task_name(run: &Run, step: usize) -> Option<&str> {
    let (_, name) = run
        .sends(step)
        .find_map(|send| split_label(send.label()))
        .or_else(|| split_label(run.input(run.cause(step)?).label))?;
    Some(name)
}

/// Returns the words in the violation's message and in the requests that it names.
fn violation_words(run: &Run) -> HashSet<&str> {
    run.violation_calls()
        .iter()
        .filter_map(|&id| run.request(Some(id)))
        .map(Event::label)
        .chain([run.violation_message()])
        .flat_map(hyphenated_words)
        .collect()
}

/// Splits `get plan/hall (for ann-1)` into `get plan/hall` and `for ann-1`.
fn split_label(label: &str) -> Option<(&str, &str)> {
    label.strip_suffix(')')?.rsplit_once(" (")
}
