//! Finds the first step at which two runs diverge.
//!
//! After a learner edits their code or switches off a fault, the replay compares the new run with
//! the one that failed, to show where the change first made a difference. A diagnosis compares
//! the failed run with one that uses our version of the faulty function.

use crate::describe::{Describer, Description};
use crate::format::{Change, Event, Kind};
use crate::run::Run;
use serde::Serialize;
use std::collections::HashSet;

/// The first step in which two runs differ in what a node receives, sends, answers, writes or waits
/// for, or in how its fields change.
#[derive(Serialize)]
pub struct Parting {
    /// The step's number, counting from 1.
    pub number: usize,
    /// What the other run did in that step, or `None` if it had already ended.
    pub other: Option<Description>,
}

impl Parting {
    /// Compares the describer's run with `other`, and returns `None` if they don't diverge.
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

impl Run {
    /// Returns true if the runs never [diverge](Parting), and end in the same way.
    pub fn is_same_as(&self, other: &Run) -> bool {
        self.length() == other.length()
            && self.trace().violation == other.trace().violation
            && first_difference(self, other).is_none()
    }

    /// Returns the step in which a [suspect](crate::outline::Function::is_suspect) first does
    /// something wrong. `fixed` is the same run with a correct version of the suspects.
    pub fn first_wrong_step(&self, fixed: &Run) -> Option<usize> {
        // Two correct versions may order their effects differently, or save something twice.
        let differs = |&step: &usize| {
            step >= fixed.length()
                || outcome(self, step) != outcome(fixed, step)
                || self.head(step).changes() != fixed.head(step).changes()
        };
        let first = self.all_steps().find(differs)?;

        if self.runs_suspect(first) {
            return Some(first);
        }

        // A wrong order only matters once there's a crash.
        let has_other_order = |step| behavior(self, step).ne(behavior(fixed, step));
        (0..first).rfind(|&step| self.runs_suspect(step) && has_other_order(step))
    }
}

/// Returns the kinds of events in a step, along with where they go and what they say.
fn outcome(run: &Run, step: usize) -> HashSet<(Kind, u32, Option<u32>, &str)> {
    behavior(run, step)
        .map(|event| (event.kind, event.node, event.to, event.text))
        .collect()
}

fn first_difference(run: &Run, other: &Run) -> Option<usize> {
    let common = run.length().min(other.length());
    let differs = |&step: &usize| {
        behavior(run, step).ne(behavior(other, step))
            || run.changes(step) != other.changes(step)
            || effect_values(run, step).ne(effect_values(other, step))
    };
    if let Some(step) = (0..common).find(differs) {
        return Some(step);
    }

    // The runs agree as far as both go. Different lengths only count if this run really ended, and
    // isn't waiting for the reader's next choice.
    let has_ended = run.trace().offers.is_empty();
    (has_ended && run.length() != other.length()).then_some(common)
}

/// Returns what [`behavior`] leaves out of a step's writes and timers: their text, the changes to a
/// saved value, and a timer's duration.
fn effect_values(run: &Run, step: usize) -> impl Iterator<Item = (&str, &[Change], Option<u64>)> {
    run.events(step)
        .filter(|event| matches!(event.kind(), Kind::Write | Kind::Set))
        .map(|event| (event.label(), event.changes(), event.timer_duration()))
}

/// The parts of an event that we compare. IDs and source lines are left out, because they shift
/// after almost any edit.
#[derive(PartialEq)]
struct Observed<'r> {
    kind: Kind,
    time: u64,
    node: u32,
    /// The other end of a message or a link.
    to: Option<u32>,
    /// The full text, except that a write only has its file, and a timer only its label.
    text: &'r str,
    /// The event sends a message that's dropped immediately.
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
            _ => run.source(event).full_text(),
        },
        is_lost: drop_event.is_some_and(|drop_event| run.event(drop_event).time() == event.time()),
    }
}
