//! The passes that adjust the score of a step by its relation to other steps.

use super::shape::{ChangeShape, Edit};
use super::{best_first, is_long};
use crate::focus::Focus;
use crate::format::{Event, Kind};
use crate::run::Run;
use std::collections::{HashMap, HashSet};

/// A change is uncommon if fewer than one in this number of steps makes it.
const UNCOMMON_ONE_IN: usize = 20;
const UNCOMMON_BONUS: i32 = 15;
const ROLLBACK_BONUS: i32 = 70;
/// A removal is a rollback if its collection grows more than this many times as often as it shrinks.
const ADDS_PER_ROLLBACK: usize = 3;

/// The bonus of the step that has sent the last message before an end, of the step before that one, and so on.
const CHAIN_BONUSES: [i32; 6] = [50, 45, 40, 35, 30, 25];

const NEAR_CRASH_BONUS: i32 = 15;
const NEAR_DESTRUCTIVE_CRASH_BONUS: i32 = 45;

/// Of the crashes of one node, and of similar steps, this many keep their score. Each further one loses more than the one before it.
const FREE_REPEATS: i32 = 2;
const CRASH_PENALTY: i32 = 20;
const SIMILAR_PENALTY_IN_LONG_RUN: i32 = 12;
const SIMILAR_PENALTY_IN_SHORT_RUN: i32 = 3;
const MAX_SIMILAR_PENALTY: i32 = 90;
/// For a step that changes nothing, between two that are the same word for word.
const IDENTICAL_PENALTY: i32 = 45;
/// For the first of some similar steps that names an id of the subject.
const FIRST_MENTION_BONUS: i32 = 10;

type StepsByChange = HashMap<ChangeShape, Vec<usize>>;

/// Adds to the first two steps and the last step with each change that is not common.
pub(super) fn reward_uncommon_changes(run: &Run, scores: &mut [i32]) {
    let mut steps_by_change = StepsByChange::new();
    for step in run.all_steps() {
        let changes = run.head(step).changes();
        let shapes: HashSet<ChangeShape> = changes.iter().map(ChangeShape::of).collect();
        for shape in shapes {
            steps_by_change.entry(shape).or_default().push(step);
        }
    }
    let mut bonuses = vec![0; run.length()];
    for (shape, steps) in &steps_by_change {
        if steps.len() * UNCOMMON_ONE_IN >= run.length() {
            continue;
        }
        let bonus = if is_rollback(shape, &steps_by_change) {
            ROLLBACK_BONUS
        } else {
            UNCOMMON_BONUS
        };
        for &step in steps.iter().take(2).chain(steps.last()) {
            bonuses[step] = bonuses[step].max(bonus);
        }
    }
    add(scores, &bonuses);
}

/// A table of requests shrinks as often as it grows. A log that gets shorter is a rollback.
fn is_rollback(shape: &ChangeShape, steps_by_change: &StepsByChange) -> bool {
    let count = |edit| {
        let field = shape.field.clone();
        let steps = steps_by_change.get(&ChangeShape { field, edit });
        steps.map_or(0, Vec::len)
    };
    match shape.edit {
        Edit::Falls => true,
        Edit::Removes => count(Edit::Adds) > ADDS_PER_ROLLBACK * count(Edit::Removes),
        _ => false,
    }
}

/// Adds to the chain of messages that has led to each end.
pub(super) fn reward_causal_chains(run: &Run, ends: &[usize], scores: &mut [i32]) {
    let mut bonuses = vec![0; run.length()];
    for &end in ends {
        let causes = std::iter::successors(run.cause(end), |step| run.cause(*step));
        for (step, bonus) in causes.zip(CHAIN_BONUSES) {
            bonuses[step] = bonuses[step].max(bonus);
        }
    }
    add(scores, &bonuses);
}

fn add(scores: &mut [i32], bonuses: &[i32]) {
    for (score, bonus) in scores.iter_mut().zip(bonuses) {
        *score += bonus;
    }
}

/// If a message changes its receiver, the score of its sending rises halfway to that of its receipt.
pub(super) fn share_with_senders(run: &Run, scores: &mut [i32]) {
    for step in run.all_steps() {
        if let Some(sending) = run.cause(step)
            && run.changes_state(step)
            && scores[sending] < scores[step]
        {
            scores[sending] = scores[sending].midpoint(scores[step]);
        }
    }
}

/// Adds to a node's last write before a crash, and to its first change after the restart. A crash and its restart get one score, so
/// that they are shown together.
pub(super) fn weigh_crashes(run: &Run, scores: &mut [i32]) {
    let mut crashes_of_lane = HashMap::new();
    for crash in run.all_steps().rev() {
        if run.head(crash).kind() != Kind::Crash {
            continue;
        }
        let lane = run.lane(crash);
        let is_on_lane = |step: &usize| run.lane(*step) == lane;
        let mut before = (0..crash).filter(is_on_lane);
        let mut after = (crash + 1..run.length()).filter(is_on_lane);
        let last_write = before.rfind(|step| run.has(*step, Kind::Write));
        let restart = after.next();
        let first_change = after.find(|step| run.changes_state(*step));

        let bonus = if run.has(crash, Kind::Loss) {
            NEAR_DESTRUCTIVE_CRASH_BONUS
        } else {
            NEAR_CRASH_BONUS
        };
        for step in [last_write, first_change].into_iter().flatten() {
            scores[step] += bonus;
        }

        let nth_from_end = crashes_of_lane.entry(lane).or_insert(0);
        *nth_from_end += 1;
        let Some(restart) = restart else { continue };
        let mut score = scores[crash].max(scores[restart]);
        // A node that crashes often must not hide the only crash of another. The score stays positive, in case there is room for all.
        if score > 0 && !run.events(crash).any(Event::is_unsynced_loss) {
            score = (score - repeat_penalty(*nth_from_end, CRASH_PENALTY)).max(1);
        }
        scores[crash] = score;
        scores[restart] = score;
    }
}

/// `nth` is counted from 1.
fn repeat_penalty(nth: i32, penalty: i32) -> i32 {
    penalty * (nth - FREE_REPEATS).max(0)
}

/// Lowers the scores of most steps of one shape, so that a story does not repeat itself.
pub(super) fn thin_out(run: &Run, focus: &Focus, similar: &[usize], scores: &mut [i32]) {
    if run.is_fault(similar[0]) {
        hide_identical_starts(run, similar, scores);
        return;
    }
    penalise_identical(run, similar, scores);
    let names_id = |step: &&usize| focus.subject.has_id_in(&focus.contents[**step]);
    if let Some(&first) = similar.iter().find(names_id) {
        scores[first] += FIRST_MENTION_BONUS;
    }
    let penalty = if is_long(run) {
        SIMILAR_PENALTY_IN_LONG_RUN
    } else {
        SIMILAR_PENALTY_IN_SHORT_RUN
    };
    for (nth, step) in (1..).zip(best_first(similar.to_vec(), scores)) {
        scores[step] -= repeat_penalty(nth, penalty).min(MAX_SIMILAR_PENALTY);
    }
}

/// Nodes that start with the same fields are shown once.
fn hide_identical_starts(run: &Run, similar: &[usize], scores: &mut [i32]) {
    let mut seen = HashSet::new();
    for &step in similar {
        let head = run.head(step);
        // Its vector clock has only its own number.
        let follows_no_other_node = run.steps[step].clock.iter().sum::<usize>() == step + 1;
        if head.kind() == Kind::Up && follows_no_other_node {
            let is_new = seen.insert(head.initial_fields());
            if !is_new {
                scores[step] = 0;
            }
        }
    }
}

fn penalise_identical(run: &Run, similar: &[usize], scores: &mut [i32]) {
    let mut identical: HashMap<(u32, Vec<&str>), Vec<usize>> = HashMap::new();
    for &step in similar.iter().filter(|step| !run.changes_state(**step)) {
        let texts = run.events(step).map(|event| run.source(event).full_text());
        let key = (run.head(step).node(), texts.collect());
        identical.entry(key).or_default().push(step);
    }
    for steps in identical.values() {
        if let [_first, between @ .., _last] = steps.as_slice() {
            for &step in between {
                scores[step] -= IDENTICAL_PENALTY;
            }
        }
    }
}
