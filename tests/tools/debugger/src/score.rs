//! Gives each step a score for how much it helps to explain the verdict.
//!
//! | a step gains if | because |
//! |---|---|
//! | it names the subject, or follows from an operation of the verdict | the mistake is usually in the handling of that value |
//! | it changes or writes something | the others only repeat or ignore |
//! | its kind is rare, such as a log that gets shorter | a mistake that was common would have failed earlier |
//! | its message is late or a copy, or it is next to a crash | shrinking has kept that fault for a reason |
//!
//! It loses if it serves another operation, and if the story has others of its kind already.
//!
//! `base.rs` scores each step by itself, and `context.rs` then compares it with other steps. The points are heuristic, and have a
//! meaning only beside each other and beside the threshold in `choose.rs`.

mod base;
mod context;
mod origin;
mod shape;

use crate::choose::Anchors;
use crate::focus::Focus;
use crate::run::Run;
use base::BaseScorer;
use std::cmp::Reverse;

/// In a run with fewer steps than this, everything is rare, so rarity says nothing.
const LONG_RUN: usize = 150;

/// The score of each step.
pub(crate) fn scores(run: &Run, focus: &Focus, anchors: &Anchors) -> Vec<i32> {
    let groups = shape::similar_steps(run);
    let scorer = BaseScorer::new(run, focus, anchors);
    let mut scores = vec![0; run.length()];
    for group in &groups {
        for &step in group {
            scores[step] = scorer.score(step, group.len());
        }
    }
    if is_long(run) {
        context::reward_uncommon_changes(run, &mut scores);
    }
    context::reward_causal_chains(run, &anchors.ends, &mut scores);
    context::share_with_senders(run, &mut scores);
    context::weigh_crashes(run, &mut scores);
    for group in &groups {
        context::thin_out(run, focus, group, &mut scores);
    }
    scores
}

/// Of two steps with the same score, the later is the better.
pub(crate) fn best_first(mut steps: Vec<usize>, scores: &[i32]) -> Vec<usize> {
    steps.sort_by_key(|&step| Reverse((scores[step], step)));
    steps
}

fn is_long(run: &Run) -> bool {
    run.length() >= LONG_RUN
}
