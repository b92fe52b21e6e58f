//! How a coordinator gets a commit to every participant, and when it may forget it.

use super::call::{AnyCall, Timers};
use super::coordinator::{Call, is_undecided, unacknowledged};
use super::text::{self, id};
use super::{Judgment, Rule, broke, broke_at, jobs, rule};
use dist_commit::{Decision, Gid, Msg, Past, Reply, Timer};
use node::driver::Input;
use node::{Addr, LocalTime};
use std::collections::BTreeMap;

const KEEPS_COMMIT: Rule =
    rule("3.4 3.d", "a commit waits for an acknowledgment from each of its participants");
const COUNTS: Rule =
    rule("3.4 3.d", "any `Finished` is an acknowledgment, and the last one ends the commit");
const NEWEST: Rule = rule("3.4 3.d", "`past` holds the newest `remember` commits that have ended");
const RESENDS: Rule =
    rule("3.d", "a commit is resent every `repeat_every` until it's acknowledged");
const ONLY_MISSING: Rule = rule("3.d", "a resend only goes to those that haven't acknowledged it");

/// Checks how `committed` and `past` change.
pub fn judge(call: &Call) -> Judgment {
    let Call { before, after, cfg, .. } = call;
    let mut past = Past { committed: before.past.iter().copied().collect(), dropped: None };

    for gid in before.committed.iter().map(|commit| commit.gid) {
        let mut wanted = unacknowledged(before, gid).unwrap_or_default();
        if let Some((from, Msg::Reply(about, Reply::Finished(_)))) = call.received()
            && *about == gid
            && cfg.recovers
        {
            wanted.remove(&from);
        }

        let listed = unacknowledged(after, gid);
        let is_awaited = |bank: &&Addr| listed.as_ref().is_some_and(|listed| listed.contains(bank));
        if let Some(bank) = wanted.iter().find(|bank| !is_awaited(bank)) {
            let rule = if cfg.recovers { KEEPS_COMMIT } else { jobs::SENDS_ONCE };
            let deed = format!("stopped waiting for {bank} to acknowledge {}", id(gid));
            return broke(rule, format!("{deed} on {}", call.cause()));
        }
        match listed {
            Some(listed) if cfg.recovers && (listed != wanted || wanted.is_empty()) => {
                let deed =
                    format!("still has {} in `committed`, with {},", id(gid), text::list(listed));
                return broke(COUNTS, format!("{deed} after {}", call.cause()));
            }
            Some(_) => {}
            None => past.add(gid, cfg.remember),
        }
    }

    // A design may also remember a commit that nobody had to hear.
    if matches!(call.received(), Some((_, Msg::Reply(_, Reply::Finished(_)))))
        && past.committed != after.past.iter().copied().collect()
    {
        let [seen, wanted] = [after.past.clone(), Vec::from_iter(past.committed)].map(text::ids);
        return broke(NEWEST, format!("has {seen} in `past` instead of {wanted}"));
    }
    Ok(())
}

/// When each unacknowledged commit was last sent to each participant, or found at the boot.
#[derive(Clone, Default)]
pub struct Resends(BTreeMap<(Gid, Addr), LocalTime>);

impl Resends {
    pub fn judge(&mut self, call: &Call, timers: &Timers) -> Judgment {
        if !call.cfg.recovers {
            return Ok(());
        }
        let earlier = std::mem::take(&mut self.0);
        for commit in &call.after.committed {
            for key in commit.unacknowledged.iter().map(|bank| (commit.gid, *bank)) {
                self.0.insert(key, earlier.get(&key).copied().unwrap_or(call.now));
            }
        }
        for (to, gid, decision, line) in call.sent_decisions() {
            if let Some(sent) = self.0.get_mut(&(gid, to)) {
                *sent = call.now;
            } else if decision == Decision::Commit && matches!(call.input(), Some(Input::Timer(_)))
            {
                return broke_at(
                    ONLY_MISSING,
                    line,
                    format!("resent {to} the commit of {}", id(gid)),
                );
            }
        }

        // Any timer may be the one for resends, and a design may skip a commit for one round.
        let is_timeout =
            |timer| matches!(timer, Timer::Undecided(gid) if is_undecided(&call.after, gid));
        let others = timers.running.iter().filter(|(timer, _)| !is_timeout(**timer));
        let next = others.map(|(_, due)| *due).min();
        let Some(((gid, bank), sent)) = self.0.iter().min_by_key(|(_, sent)| **sent) else {
            return Ok(());
        };
        let waits = format!("waits for {bank} to acknowledge {}", id(*gid));
        match next {
            None => broke(RESENDS, format!("{waits}, and has no timer set after {}", call.cause())),
            Some(due) if due > *sent + call.cfg.repeat_every * 2 => {
                let gap = (due - *sent).as_millis();
                broke(
                    RESENDS,
                    format!("{waits}, and its next timer is {gap} ms after the last try"),
                )
            }
            Some(_) => Ok(()),
        }
    }
}
