//! Finds the step at which two runs part.

use crate::describe::{Describer, Description};
use crate::format::{Event, Kind};
use crate::run::Run;
use serde::Serialize;

/// The first step in which two runs differ in what a node receives, sends, answers, writes or waits for.
#[derive(Serialize)]
pub struct Parting {
    /// Its number.
    pub number: usize,
    /// That step of the other run; `None` if the other run has ended before.
    pub other: Option<Description>,
}

impl Parting {
    /// Compares the describer's run with `other`; `None` if they do not part.
    pub(super) fn find(describer: Describer<'_>, other: &Run) -> Option<Parting> {
        let step = first_difference(describer.run, other)?;
        let describer = Describer {
            run: other,
            ..describer
        };
        Some(Parting {
            number: step + 1,
            other: (step < other.length()).then(|| describer.step(step)),
        })
    }
}

fn first_difference(run: &Run, other: &Run) -> Option<usize> {
    let common = run.length().min(other.length());
    if let Some(step) = (0..common).find(|&step| behavior(run, step).ne(behavior(other, step))) {
        return Some(step);
    }

    // One run is a prefix of the other. That's only a difference if this run really ended, and
    // isn't waiting for the reader's next choice.
    let has_ended = run.trace().offers.is_empty();
    (has_ended && run.length() != other.length()).then_some(common)
}

/// What is compared of an event. Ids and lines of code are not, because they shift with any change.
#[derive(PartialEq)]
struct Observed<'r> {
    kind: Kind,
    time: u64,
    node: u32,
    /// The other end of a message or a link.
    to: Option<u32>,
    /// Its whole text. Of a write, only the file.
    text: &'r str,
    /// Whether it sends a message that is lost at once.
    is_lost: bool,
}

/// Returns the step's events in comparable form, without the purely informational ones.
fn behavior(run: &Run, step: usize) -> impl Iterator<Item = Observed<'_>> {
    use Kind::{Found, Loss, Note, Print};
    run.events(step)
        .filter(|event| !matches!(event.kind(), Print | Note | Loss | Found))
        .map(|event| observe(run, event))
}

fn observe<'r>(run: &'r Run, event: &'r Event) -> Observed<'r> {
    let drop_event = run.message(event).and_then(|message| message.drop_event);
    Observed {
        kind: event.kind(),
        time: event.time(),
        node: event.node(),
        to: event.to,
        text: match event.kind() {
            Kind::Write => event.file().unwrap_or_default(),
            // The traces of earlier releases have only the label of a timer.
            Kind::Timer | Kind::Set | Kind::Unset => event.label(),
            _ => run.source(event).full_text(),
        },
        is_lost: drop_event.is_some_and(|drop_event| run.event(drop_event).time() == event.time()),
    }
}
