//! What has to be on a coordinator's disk, and when.

use super::call::AnyCall;
use super::coordinator::{Call, Ledger, shows_commit, unacknowledged};
use super::disk::{Disk, bad_tail, is_damaged};
use super::text::{self, id};
use super::{Judgment, Line, Rule, broke, broke_at, outcomes, rule};
use dist_commit::{CoordinatorView, DECISION_FILE, Decision, Gid, Msg, Op, Outcome, Request, Ret};
use node::driver::{Effect, Files};
use std::collections::BTreeSet;

const NEW_EPOCH: Rule =
    rule("2.1 2.d", "each start needs a higher epoch than any earlier one that sent a message");
const COMMIT_POINT: Rule =
    rule("2.4 2.d", "a commit has to be synced before any bank or client hears of it");
const RESTORES: Rule = rule(
    "2.5 2.d",
    "each commit has to be both saved and read back by `boot`, with its participants",
);
const TRUNCATES: Rule = rule("2.5 2.d", "a torn last record has to be truncated before you append");
const STOPS: Rule = rule("2.5 2.d", "a coordinator whose log is `damaged` has to panic");
const LOGS_END: Rule =
    rule("3.4 3.d", "the end of a commit has to be both logged and read back by `boot`");
const SHORTENS: Rule = rule("3.6 3.d", "a log that's beyond `log_limit` after an end is shortened");
const SHORTENS_SAFELY: Rule =
    rule("3.6 3.d", "a shorter log has to give the same commits, the same `Past` and a new epoch");

#[derive(Clone, Default)]
pub struct DecisionLog {
    disk: Disk,
    /// Whether this start has sent a message. A design may store its epoch as late as that.
    pub has_spoken: bool,
}

impl DecisionLog {
    pub fn judge(&mut self, call: &Call, ledger: &Ledger) -> Judgment {
        let Call { before, after, .. } = call;
        if let Some(files) = call.booted_from() {
            self.disk = Disk::new(files);
            if is_damaged(self.disk.bytes(DECISION_FILE)) {
                return broke(STOPS, "started with a damaged record in its log".into());
            }
        }
        if self.disk.is_too_large {
            return Ok(());
        }

        // If a boot can't even find what was written, it can't tell us what was synced.
        let disk = self.disk.after(&call.effects);
        if !disk.is_too_large {
            if call.has_written() || before.committed.len() != after.committed.len() {
                self.judge_written(call, ledger, &disk)?;
            }
            self.judge_effects(call, ledger)?;
            judge_length(call, &disk)?;
        }
        self.disk = disk;
        Ok(())
    }

    /// Checks that a boot from everything that was written gives the state that the node is in.
    fn judge_written(&self, call: &Call, ledger: &Ledger, disk: &Disk) -> Judgment {
        let old_log = self.disk.bytes(DECISION_FILE);
        let has_appended = disk.bytes(DECISION_FILE).len() > old_log.len();
        if has_appended && !call.has_rewritten(DECISION_FILE) && !bad_tail(old_log).is_empty() {
            return broke(TRUNCATES, "appended to a log that ends in a torn record".into());
        }

        let Some((rule, flaw)) = find_flaw(call, ledger, &disk.written) else { return Ok(()) };
        let rule = if has_shortened(call) {
            SHORTENS_SAFELY
        } else if !call.has_written() && !ledger.just_decided.is_empty() {
            COMMIT_POINT
        } else {
            rule
        };
        let wrote = if call.has_written() { "wrote to its disk" } else { "wrote nothing" };
        broke(rule, format!("{wrote} on {}, and a boot would then {flaw}", call.cause()))
    }

    /// Goes through the effects in order, and asks at each what a crash would leave.
    fn judge_effects(&mut self, call: &Call, ledger: &Ledger) -> Judgment {
        let mut disk = self.disk.clone();
        for (effect, line) in &call.effects {
            if let Some(files) = disk.apply(effect).filter(|_| has_shortened(call)) {
                judge_crash(call, &files, *line)?;
            }

            if let Effect::Send { to, msg } = effect
                && !std::mem::replace(&mut self.has_spoken, true)
                && let Some(safe) = call.view_after_boot(&disk.synced)
                && safe.epoch <= call.after.epoch
            {
                let deed = format!("sent {to} {} when a crash would lead to", text::msg(msg));
                return broke_at(NEW_EPOCH, *line, format!("{deed} epoch {} again", safe.epoch));
            }

            let (gid, whom) = match effect {
                Effect::Send { to, msg: Msg::Request(gid, Request::Finish(_)) } => {
                    (gid, to.to_string())
                }
                Effect::Ret { ret: Ret::Committed { gid, .. }, .. } => (gid, "its client".into()),
                _ => continue,
            };
            if ledger.just_decided.contains(&(*gid, Decision::Commit))
                && shows_commit(&call.after, *gid)
                && call.view_after_boot(&disk.synced).is_some_and(|safe| !shows_commit(&safe, *gid))
            {
                let deed = format!("told {whom} that {} is committed", id(*gid));
                return broke_at(
                    COMMIT_POINT,
                    *line,
                    format!("{deed} when a crash would undo that"),
                );
            }
        }
        Ok(())
    }
}

fn has_shortened(call: &Call) -> bool {
    call.cfg.recovers && call.input().is_some() && call.has_rewritten(DECISION_FILE)
}

/// Returns a commit that `state` needs, and that `found` doesn't have with all of its participants.
fn missing_commit(found: &CoordinatorView, state: &CoordinatorView) -> Option<Gid> {
    let mut gids = state.committed.iter().map(|commit| commit.gid);
    gids.find(|gid| {
        let [found, wanted] = [found, state].map(|view| unacknowledged(view, *gid));
        found.is_none_or(|found| !found.is_superset(&wanted.unwrap_or_default()))
    })
}

/// Returns how a boot from `files` differs from the coordinator's state, and the rule against that.
fn find_flaw(call: &Call, ledger: &Ledger, files: &Files) -> Option<(Rule, String)> {
    let state = &call.after;
    // A panic proves nothing, since it may be the `todo!` of a later task.
    let found = call.view_after_boot(files)?;
    if let Some(gid) = missing_commit(&found, state) {
        let part = if shows_commit(&found, gid) { "all participants" } else { "the commit" };
        return Some((RESTORES, format!("not find {part} of {}", id(gid))));
    }

    let mut commits = found.committed.iter().map(|commit| commit.gid);
    if let Some(gid) = commits.find(|gid| unacknowledged(state, *gid).is_none()) {
        let rule = if shows_commit(&call.before, gid) { LOGS_END } else { RESTORES };
        return Some((rule, format!("find {} in `committed`", id(gid))));
    }

    // A commit that nobody had to hear doesn't have to be logged.
    let past = |view: &CoordinatorView| -> BTreeSet<Gid> { view.past.iter().copied().collect() };
    if past(&found) != past(state) && ledger.commits.values().all(|is_logged| *is_logged) {
        let [found, wanted] = [&found, state].map(|view| text::ids(past(view)));
        return Some((LOGS_END, format!("find {found} in `past` instead of {wanted}")));
    }

    let dropped = outcomes::last_dropped(call, ledger).filter(|_| has_shortened(call))?;
    let answers = call.responses_after_boot(files, Op::Outcome(dropped))?;
    let flaw = format!("call the dropped commit {} aborted", id(dropped));
    answers.contains(&Ret::Outcome(Outcome::Aborted)).then_some((SHORTENS_SAFELY, flaw))
}

/// Checks what a crash leaves in the middle of shortening the log.
fn judge_crash(call: &Call, files: &Files, line: Line) -> Judgment {
    let flaw = match call.view_after_boot(files) {
        None => "panic".into(),
        Some(left) if left.epoch <= call.after.epoch => format!("use epoch {} again", left.epoch),
        Some(left) => {
            let lost = missing_commit(&left, &call.after);
            let Some(gid) = lost.filter(|gid| shows_commit(&call.before, *gid)) else {
                return Ok(());
            };
            format!("not find the commit of {}", id(gid))
        }
    };
    let deed = format!("could crash while it shortens its log, and a boot would then {flaw}");
    broke_at(SHORTENS_SAFELY, line, deed)
}

fn judge_length(call: &Call, disk: &Disk) -> Judgment {
    let (len, limit) = (disk.bytes(DECISION_FILE).len(), call.cfg.log_limit);
    let has_ended = call.after.committed.len() < call.before.committed.len();
    if call.cfg.recovers && has_ended && !has_shortened(call) && len as u64 > limit {
        return broke(SHORTENS, format!("left its log at {len} bytes (limit: {limit})"));
    }
    Ok(())
}
