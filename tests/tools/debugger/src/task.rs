//! [`Task`]: what async code does for one request, or in the background.
//!
//! Such code has no fields to show, so its calls and their results are all that explains a decision. The lab names the task at
//! the end of each call's label: `get plan/hall (for ann-1)`.

use crate::format::{Event, Kind};
use crate::run::Run;
use crate::words::is_ident_char;
use std::collections::HashSet;

/// The calls of one task up to a step.
pub(crate) struct Task<'r> {
    /// Such as `for ann-1`.
    pub(crate) name: &'r str,
    /// Whether a request has started it.
    pub(crate) is_request: bool,
    /// In order, and never empty. Several tasks share the background, so it has only the calls that the verdict is about.
    pub(crate) calls: Vec<ServiceCall<'r>>,
}

/// One call of a service.
pub(crate) struct ServiceCall<'r> {
    /// Without the task's name.
    pub(crate) label: &'r str,
    pub(crate) sent_in: usize,
    /// The service's step.
    pub(crate) served_in: Option<usize>,
    /// The label of the reply; `None` if the run ends before it.
    pub(crate) result: Option<&'r str>,
    /// Whether the call before it is left out.
    pub(crate) follows_gap: bool,
}

impl<'r> Task<'r> {
    /// The task that acts in a step; `None` unless the step runs async code that has called a service.
    pub(crate) fn at(run: &'r Run, step: usize) -> Option<Task<'r>> {
        if run.has_fields(step) || !run.has_chosen_steps() {
            return None;
        }
        let name_in = |step| {
            run.events_of_kind(step, Kind::Send)
                .find_map(|it| Some(split(it)?.1))
        };
        let name =
            name_in(step).or_else(|| Some(split(run.source(run.head(run.cause(step)?)))?.1))?;
        let (mut calls, mut is_request) = (Vec::new(), false);
        for earlier in std::iter::once(step).chain(run.earlier_steps(step)) {
            let sends = run.events_of_kind(earlier, Kind::Send);
            let own = Vec::from_iter(sends.filter_map(|it| ServiceCall::new(run, it, name, step)));
            is_request = run.head(earlier).kind() == Kind::Op && !own.is_empty();
            calls.extend(own.into_iter().rev());
            if is_request || run.head(earlier).kind() == Kind::Up {
                break;
            }
        }
        calls.reverse();
        if !is_request {
            let words = violation_words(run);
            if !calls.last()?.names_any(&words) {
                return None;
            }
            for next in 1..calls.len() {
                calls[next].follows_gap = !calls[next - 1].names_any(&words);
            }
            calls.retain(|call| call.names_any(&words));
        }
        Some(Task {
            name,
            is_request,
            calls,
        })
    }
}

impl<'r> ServiceCall<'r> {
    /// `None` for a call of another task.
    fn new(run: &'r Run, send: &'r Event, task: &str, until: usize) -> Option<Self> {
        let (label, _) = split(send).filter(|(_, name)| *name == task)?;
        let message = run.message(send)?;
        let reply = message
            .received_in
            .and_then(|step| run.events_of_kind(step, Kind::Send).next());
        let is_lost = message.is_lost()
            || reply
                .and_then(|it| run.message(it))
                .is_some_and(|it| it.is_lost());
        let arrival = reply.and_then(|it| run.message(it)?.received_in);
        let is_pending = message.sent_in < until && arrival.is_none_or(|step| step > until);
        Some(ServiceCall {
            label,
            sent_in: message.sent_in,
            served_in: message.received_in,
            follows_gap: false,
            result: if is_lost {
                Some("no reply")
            } else if is_pending {
                Some("no reply yet")
            } else {
                reply.map(Event::label)
            },
        })
    }

    /// Whether one of the words ends a key, as in `plan/hall`, or is an id with a hyphen in the value.
    fn names_any(&self, words: &HashSet<&str>) -> bool {
        let tokens = self.label.split([' ', ',', ':', '{', '}']).enumerate();
        let mut names = tokens.filter(|(nth, token)| *nth == 1 || token.contains(['/', '-']));
        names.any(|(_, name)| name.rsplit('/').next().is_some_and(|it| words.contains(it)))
    }
}

/// The words of the verdict and of its requests.
fn violation_words(run: &Run) -> HashSet<&str> {
    let Some(violation) = run.violation() else {
        return HashSet::new();
    };
    let requests = violation
        .calls
        .iter()
        .filter_map(|id| run.request(Some(*id)));
    let texts = requests
        .map(Event::label)
        .chain([violation.message.as_str()]);
    let words = texts.flat_map(|text| text.split(|it| !is_ident_char(it) && it != '-'));
    words.filter(|word| !word.is_empty()).collect()
}

/// A call's own label, and the name of its task.
fn split(send: &Event) -> Option<(&str, &str)> {
    send.label().strip_suffix(')')?.rsplit_once(" (")
}
