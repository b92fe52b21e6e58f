//! Who gives up when transactions may be waiting for each other, and when.

use super::bank::{Call, is_prepared};
use super::call::{AnyCall, Timers};
use super::locks::{blockers, stuck_at};
use super::text::{self, id};
use super::work::Work;
use super::{Judgment, Line, Rule, broke, broke_at, rule};
use dist_commit::{Gid, Timer};

const PATIENT: Rule = rule("4.3 4.c", "each step waits for `lock_patience` before it may give up");
const OLDEST_STAYS: Rule = rule("4.4 4.c", "the oldest transaction never gives up");
const CHECKS: Rule = rule("4.3 4.c", "waiting work checks for a deadlock after `lock_patience`");
const CHECKS_AGAIN: Rule = rule("4.4 4.c", "the check is repeated after each `lock_patience`");
const NOT_POSTPONED: Rule = rule("4.3 4.c", "other requests mustn't postpone the check");
const ANY_BLOCKER: Rule =
    rule("4.4 4.c", "a cycle can run through any of the blockers, at a bank that you can't see");
const BREAKS_CYCLE: Rule = rule("4.4 4.c", "in every cycle, at least one transaction gives up");

/// Checks work that was rejected with `Deadlock`.
pub fn judge_victim(call: &Call, work: &Work, timers: &Timers, line: Line) -> Judgment {
    let deed = format!("rejected {} with Deadlock", work.name());
    let now = timers.fired.map_or(call.now, |due| due.max(call.now));
    if now < work.arrived + call.cfg.lock_patience {
        return broke_at(PATIENT, line, format!("{deed} after {:?}", now - work.arrived));
    }
    if call.before.branches.iter().all(|other| other.gid >= work.gid) {
        return broke_at(OLDEST_STAYS, line, format!("{deed}, and has no older transaction"));
    }
    Ok(())
}

/// Checks the work that's still waiting after the call.
pub fn judge(call: &Call, queue: &mut [Work], timers: &Timers) -> Judgment {
    let Call { before, after, cfg, .. } = call;
    let is_ours = |timer: &Timer| matches!(timer, Timer::Silence(_) | Timer::LockWait(_));
    let has_own_timer = !timers.running.keys().all(is_ours);

    for index in 0..queue.len() {
        let work = &queue[index];
        let timer = Timer::LockWait(work.gid);
        let change = call.timer_change(timer);
        if !timers.running.contains_key(&timer) && !has_own_timer {
            let rule = if call.fired(timer) { CHECKS_AGAIN } else { CHECKS };
            let deed = format!("has no LockWait timer for {}, which waits", id(work.gid));
            return broke(rule, format!("{deed}, after {}", call.cause()));
        }

        // A shorter timer is the rest of a wait, in a design that keeps its own deadlines.
        let full_wait = change.filter(|(after, _)| *after >= Some(cfg.lock_patience));
        if let Some((_, line)) = full_wait
            && !call.fired(timer)
            && stuck_at(before, work) == stuck_at(after, work)
        {
            let deed = format!("restarted {} on {}", text::timer(&timer), call.cause());
            return broke_at(NOT_POSTPONED, line, deed);
        }

        let has_survived = call.fired(timer) && full_wait.is_some();
        queue[index].is_checked = before == after && (has_survived || queue[index].is_checked);
        if has_survived && before == after {
            judge_survivor(call, queue, index)?;
        }
    }
    judge_cycle(call, queue)
}

/// If an older transaction is waiting for this one at another bank, only this one can give up.
fn judge_survivor(call: &Call, queue: &[Work], index: usize) -> Judgment {
    let gid = queue[index].gid;
    let may_wait_elsewhere =
        |other: &Gid| !is_prepared(&call.after, *other) && !call.after.waiting.contains(other);
    match blockers(call, queue, index).into_iter().filter(may_wait_elsewhere).min() {
        Some(older) if older < gid => {
            let deed = format!("checked {}, and let it keep waiting for the older", id(gid));
            broke(ANY_BLOCKER, format!("{deed} {}", id(older)))
        }
        _ => Ok(()),
    }
}

fn judge_cycle(call: &Call, queue: &[Work]) -> Judgment {
    // Work that doesn't wait for anything in `stuck` isn't on a cycle.
    let mut stuck: Vec<usize> = (0..queue.len()).filter(|index| queue[*index].is_checked).collect();
    for _ in 0..stuck.len() {
        let gids: Vec<Gid> = stuck.iter().map(|index| queue[*index].gid).collect();
        stuck.retain(|index| blockers(call, queue, *index).iter().any(|gid| gids.contains(gid)));
    }
    if stuck.is_empty() {
        return Ok(());
    }
    let gids = text::ids(stuck.into_iter().map(|index| queue[index].gid));
    broke(BREAKS_CYCLE, format!("has checked each of {gids}, and they still wait for each other"))
}
