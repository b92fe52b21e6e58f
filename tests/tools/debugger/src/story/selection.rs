//! [`Selection`]: the steps that a reader has asked for.

use crate::choose::choose;
use crate::describe::Describer;
use crate::focus::Focus;
use crate::format::Event;
use crate::look::Finding;
use crate::run::Run;
use crate::words::has_phrase;
use serde::Deserialize;
use std::collections::BTreeSet;
use std::ops::Range;

/// After a reader takes over a run, we show up to this many of their latest steps, plus the step
/// before those.
const MAX_TAKEOVER_STEPS: usize = 20;
/// A filter with more words than this is only matched as text, not as a value like `voucher 4`.
const MAX_VALUE_WORDS: usize = 2;

/// Which steps a reader wants. By default, those that explain the verdict.
#[derive(Clone, Default, Deserialize)]
#[serde(default)]
pub struct Selection {
    /// Every step.
    pub whole: bool,
    /// Unless it is empty, only the steps that name this: `2082`, `voucher 4`.
    pub only: String,
    /// Also the steps from one number up to and including another.
    pub unfolded: Vec<(usize, usize)>,
    /// If set, at most this number of steps: the last ones.
    pub most: Option<usize>,
}

impl Selection {
    pub(super) fn filter(&self) -> Option<&str> {
        let only = self.only.trim();
        (!only.is_empty()).then_some(only)
    }

    /// `parting` is the first step that differs from the run that this one is compared with.
    pub(super) fn steps(
        &self,
        describer: Describer<'_>,
        focus: &Focus,
        findings: &[Finding],
        parting: Option<usize>,
    ) -> BTreeSet<usize> {
        let run = describer.run;
        let mut shown: BTreeSet<usize> = match self.filter() {
            Some(filter) => run
                .all_steps()
                .filter(|step| matches_filter(run, focus, *step, filter))
                .collect(),
            None if self.whole => run.all_steps().collect(),
            None => &choose(describer, focus, findings) | &what_if_steps(run, parting),
        };

        for &(from, to) in &self.unfolded {
            shown.extend(step_range(run, from, to));
        }
        while self.most.is_some_and(|max| shown.len() > max) {
            shown.pop_first();
        }
        shown
    }
}

/// Where the run leaves the earlier one, and what the reader has chosen since.
fn what_if_steps(run: &Run, parting: Option<usize>) -> BTreeSet<usize> {
    let mut shown = BTreeSet::new();
    if let Some(step) = parting
        && step < run.length()
    {
        shown.insert(step);
    }

    if let Some(replay) = &run.trace().replay
        && let Some(taken_over) = replay.from
    {
        let from = taken_over.max(run.length().saturating_sub(MAX_TAKEOVER_STEPS));
        shown.extend(step_range(run, from, run.length()));
    }
    shown
}

/// Converts an inclusive range of step numbers to indices, clamped to the run.
fn step_range(run: &Run, from: usize, to: usize) -> Range<usize> {
    from.saturating_sub(1)..to.min(run.length())
}

/// Whether a step has these words, names this value as a verdict would, or involves the node or client of this name.
fn matches_filter(run: &Run, focus: &Focus, step: usize, filter: &str) -> bool {
    let content = &focus.contents[step];
    let is_value = filter.split_whitespace().count() <= MAX_VALUE_WORDS;
    let has_label = |event: &Event| has_phrase(run.source(event).label(), filter);
    content.has_phrase(filter)
        || run.events(step).any(has_label)
        || (is_value && focus.subject.is_in(content))
        || participants(run, step).any(|name| name.eq_ignore_ascii_case(filter))
}

/// The names of a step's node, of the senders and receivers of its messages, and of its client.
fn participants(run: &Run, step: usize) -> impl Iterator<Item = &str> {
    run.events(step)
        .flat_map(|event| [Some(event.node()), event.to, Some(run.source(event).node())])
        .flatten()
        .map(|node| run.name(node))
        .chain(run.head(step).client())
}
