//! Chooses the steps that explain a verdict.
//!
//! In a replicated system, nearly every step has some causal path to the wrong answer. So each step gets a score, and the best are
//! shown. The operations of the verdict are always shown, and faults have room of their own, so that they crowd nothing out.

use crate::focus::Focus;
use crate::news::last_news;
use crate::run::Run;
use crate::score::{best_first, scores};
use std::collections::BTreeSet;

/// A story aims at this number of handlers.
const HANDLERS: usize = 40;
/// The number for a verdict on load, whose chart says more.
const HANDLERS_BESIDE_CHART: usize = 20;
/// The number of further handlers, if [`last_news`] explains the verdict.
const HANDLERS_BESIDE_NEWS: usize = 3;
/// The most faults of machines and links in a story.
const MAX_FAULTS: usize = 16;
/// The score that a handler needs.
const MIN_SCORE: i32 = 30;
/// While a story has fewer steps than this, half of that score is enough.
const SHORT_STORY: usize = 20;
/// Of an operation with many tries, this number of the first and of the last are always shown.
const OUTER_TRIES: usize = 2;

/// The steps that every story shows.
#[derive(Default)]
pub(crate) struct Anchors {
    /// Those in which the verdict's operations are asked.
    pub(crate) requests: Vec<usize>,
    /// Those in which they are answered, and that in which the invariant breaks.
    pub(crate) ends: Vec<usize>,
}

impl Anchors {
    fn of(run: &Run, focus: &Focus) -> Anchors {
        let mut anchors = Anchors::default();
        for call in focus.calls(run) {
            let tries = focus
                .calls(run)
                .filter(|other| other.first_try == call.first_try)
                .count();
            if call.nth <= OUTER_TRIES || call.nth + OUTER_TRIES > tries {
                anchors.requests.push(call.asked_in);
                anchors.ends.extend(call.answered_in);
            }
        }
        // A checker that looks after each event has seen the violation in the last step.
        if let Some(violation) = run.violation()
            && !violation.is_about_load
            && let Some(last) = run.all_steps().last()
            && run.head(last).time() == violation.t
        {
            anchors.ends.push(last);
        }
        anchors
    }
}

pub(crate) fn choose(run: &Run, focus: &Focus) -> BTreeSet<usize> {
    let by_the_lab: BTreeSet<usize> = run
        .all_steps()
        .filter(|step| run.is_chosen_by_lab(*step))
        .collect();
    if by_the_lab.is_empty() {
        choose_by_score(run, focus)
    } else {
        by_the_lab
    }
}

fn choose_by_score(run: &Run, focus: &Focus) -> BTreeSet<usize> {
    let anchors = Anchors::of(run, focus);
    let scores = scores(run, focus, &anchors);
    let mut chosen = BTreeSet::from_iter(anchors.requests);
    chosen.extend(anchors.ends);
    let others = run.all_steps().filter(|step| !chosen.contains(step));
    let (faults, handlers): (Vec<usize>, Vec<usize>) = others.partition(|step| run.is_fault(*step));

    let aim = if run.is_about_load() {
        HANDLERS_BESIDE_CHART
    } else {
        HANDLERS
    };
    // A request and its answer count as one handler.
    let mut room = aim.saturating_sub(chosen.len() / 2);
    if let Some(news) = last_news(run) {
        chosen.extend(news);
        room = HANDLERS_BESIDE_NEWS;
    }
    for step in best_first(handlers, &scores).into_iter().take(room) {
        let is_short = chosen.len() < SHORT_STORY;
        let needed = if is_short { MIN_SCORE / 2 } else { MIN_SCORE };
        if scores[step] >= needed {
            chosen.insert(step);
        }
    }
    for step in best_first(faults, &scores).into_iter().take(MAX_FAULTS) {
        if scores[step] > 0 {
            chosen.insert(step);
        }
    }
    chosen
}
