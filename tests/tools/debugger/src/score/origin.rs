//! [`Origin`]: the operation that a step works for.

use crate::focus::Focus;
use crate::format::Kind;
use crate::run::Run;
use crate::subject::Content;
use std::collections::HashMap;

/// After this number of tries, a retry seldom does anything new.
const MANY_TRIES: usize = 8;

/// The operation from which a chain of messages and timers has led to a step.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Origin {
    /// None: the chain begins with a start or a periodic timer.
    Background,
    /// One that the verdict names.
    Verdict,
    /// The same, but one of many retries.
    LateRetry,
    /// One that shares a value with the verdict, such as its key.
    Related,
    /// Any other.
    Unrelated,
}

/// The origin of each step. `requests` are the steps that ask the verdict's operations and are always shown.
pub(super) fn origins(run: &Run, focus: &Focus, requests: &[usize]) -> Vec<Origin> {
    let mut origins = vec![Origin::Background; run.length()];
    if requests.is_empty() {
        return origins;
    }
    let mut timers: HashMap<(u32, &str), Origin> = HashMap::new();
    for step in run.all_steps() {
        let head = run.head(step);
        let origin = match head.kind() {
            Kind::Op => Some(origin_of_request(run, focus, requests, step)),
            Kind::Timer => timers.get(&(head.node(), head.label())).copied(),
            _ => run.cause(step).map(|cause| origins[cause]),
        };
        origins[step] = origin.unwrap_or(Origin::Background);
        for timer in run.events_of_kind(step, Kind::Set) {
            // A timer with a number in its name belongs to the operation that has set it. Any other is taken for periodic.
            if timer.label().bytes().any(|byte| byte.is_ascii_digit()) {
                timers.insert((timer.node(), timer.label()), origins[step]);
            }
        }
    }
    origins
}

fn origin_of_request(run: &Run, focus: &Focus, requests: &[usize], step: usize) -> Origin {
    let request = run.head(step);
    match request.id.filter(|id| focus.has_call(*id)) {
        Some(id) if run.calls[&id].nth > MANY_TRIES && !requests.contains(&step) => {
            Origin::LateRetry
        }
        Some(_) => Origin::Verdict,
        None if focus.subject.is_in(&Content::of_text(request.full_text())) => Origin::Related,
        None => Origin::Unrelated,
    }
}
