//! Decides which steps a story shows, based on the reader's options. Those come from flags such as
//! `--whole` and `--only`, or as JSON from the replay page.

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

/// The steps that a reader wants to see. The default is the steps that explain the failure.
#[derive(Clone, Default, Deserialize)]
#[serde(default)]
pub struct Selection {
    /// Show every step, with full values.
    pub whole: bool,
    /// If not empty, only show the steps that mention this text, such as `2082` or `voucher 4`.
    pub only: String,
    /// Inclusive ranges of step numbers to show in addition.
    pub unfolded: Vec<(usize, usize)>,
    /// The maximum number of steps to show. If there are more, the earliest are dropped.
    pub most: Option<usize>,
}

impl Selection {
    pub(super) fn filter(&self) -> Option<&str> {
        let only = self.only.trim();
        (!only.is_empty()).then_some(only)
    }

    /// Returns the indices of the steps to show. `parting` is the step at which this run diverges
    /// from the one that it's compared with.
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

/// Returns the step at which the run diverges from the earlier one, and the latest steps since the
/// reader took over.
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

/// Returns true if the step contains the filter's words, mentions its value, or involves a node or
/// a client with that name. `focus` must already [follow](Focus::follow) the filter.
fn matches_filter(run: &Run, focus: &Focus, step: usize, filter: &str) -> bool {
    let content = &focus.contents[step];
    let is_value = filter.split_whitespace().count() <= MAX_VALUE_WORDS;
    let has_label = |event: &Event| has_phrase(run.source(event).label(), filter);
    content.has_phrase(filter)
        || run.events(step).any(has_label)
        || (is_value && focus.subject.is_in(content))
        || participants(run, step).any(|name| name.eq_ignore_ascii_case(filter))
}

/// Returns the names of the step's node, its client, and its messages' senders and receivers.
fn participants(run: &Run, step: usize) -> impl Iterator<Item = &str> {
    run.events(step)
        .flat_map(|event| [Some(event.node()), event.to, Some(run.source(event).node())])
        .flatten()
        .map(|node| run.name(node))
        .chain(run.head(step).client())
}
