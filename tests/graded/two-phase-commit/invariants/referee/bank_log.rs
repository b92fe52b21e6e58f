//! What has to be on a bank's disk, and when.

use super::bank::{Bank, BankCall, Call, End, branch, difference, has_writer, is_prepared};
use super::call::{AnyCall, is_rewrite};
use super::disk::{Disk, bad_tail, is_damaged};
use super::text::id;
use super::{Judgment, Rule, broke, broke_at, endings, in_doubt, locks, rule};
use dist_commit::{
    BranchView, CHECKPOINT_FILE, Decision, Gid, LOG_FILE, Msg, ParticipantView, Reply, Request,
    Vote,
};
use node::driver::{Effect, Files, Input};

const SAVES_PROMISE: Rule = rule("1.3 1.c", "a yes has to be synced before the vote is sent");
const SAVES_COMMIT: Rule = rule("1.4 1.c", "a commit has to be synced before it's acknowledged");
const RESTORES: Rule =
    rule("1.6 1.c", "each commit and each promise has to be both saved and read back by `boot`");
const ABORT_STAYS: Rule =
    rule("1.4 1.c", "an abort has to last once its account is prepared or committed again");
const ALL_OR_NOTHING: Rule =
    rule("1.4 1.c", "a crash leaves all of a vote or a commit, or none of it");
const TRUNCATES: Rule = rule("1.6 1.c", "a torn record hides whatever you append, so truncate it");
const STOPS: Rule = rule("1.6 1.c", "a bank whose log is `damaged` has to panic");
const CHECKPOINTS: Rule =
    rule("1.5 1.d", "a checkpoint has to give `boot` the balances and the promises, and no more");
const CHECKPOINTS_SAFELY: Rule =
    rule("1.5 1.d", "a crash at any point of a checkpoint mustn't lose or repeat anything");
const SHORTENS: Rule = rule("1.5 1.d", "a log that grows beyond `log_limit` is shortened");
const SYNCS_SHORT_LOG: Rule = rule("1.5 1.d", "the shortened log has to be synced too");
pub const KEEPS_SHARED_LOCKS: Rule =
    rule("4.a", "a prepared transaction keeps its shared locks through a crash");

#[derive(Clone, Default)]
pub struct BankLog {
    disk: Disk,
    /// The aborted transactions that a crash may bring back as prepared.
    may_return: Vec<BranchView>,
    /// The length of the log after the boot or the last checkpoint.
    base_len: usize,
    /// The first commit since the boot that left a balance behind.
    first_commit: Option<Gid>,
}

pub fn has_checkpointed(call: &Call) -> bool {
    call.has_rewritten(LOG_FILE) || call.has_rewritten(CHECKPOINT_FILE)
}

fn promises(view: &ParticipantView) -> impl Iterator<Item = &BranchView> {
    view.branches.iter().filter(|branch| branch.prepared)
}

impl BankLog {
    pub fn judge(&mut self, call: &Call, bank: &Bank) -> Judgment {
        let Call { before, after, .. } = call;
        if let Some(files) = call.booted_from() {
            return self.judge_boot(call, files);
        }
        let has_changed =
            before.accounts != after.accounts || !promises(before).eq(promises(after));
        if self.disk.is_too_large || (call.effects.is_empty() && !has_changed) {
            return Ok(());
        }

        let aborted = promises(before).filter(|old| {
            branch(after, old.gid).is_none() && bank.ends.get(&old.gid) != Some(&End::Committed)
        });
        self.may_return.extend(aborted.cloned());
        let mut may_return = self.may_return.clone();
        let durable = promises(after).chain(call.committed());
        for account in durable.flat_map(|branch| &branch.writes) {
            may_return.retain(|aborted| !aborted.writes.contains(account));
        }

        // If a boot can't even find what was written, it can't tell us what was synced.
        let disk = self.disk.after(&call.effects);
        if !disk.is_too_large && (has_changed || call.has_written()) {
            let saved = call.view_after_boot(&disk.written);
            // A panic alone proves nothing, since it may be the `todo!` of a later task.
            if saved.is_some() || !bad_tail(self.disk.bytes(LOG_FILE)).is_empty() {
                self.judge_written(call, bank, saved.as_ref(), &may_return)?;
                self.judge_effects(call, &may_return)?;
                self.judge_hidden(call, bank, &disk.written)?;
            }
            self.judge_length(call, &disk)?;
        }
        (self.disk, self.may_return) = (disk, may_return);
        Ok(())
    }

    fn judge_boot(&mut self, call: &Call, files: &Files) -> Judgment {
        let found = Disk::new(files);
        self.disk = found.after(&call.effects);
        self.base_len = self.disk.bytes(LOG_FILE).len();
        if is_damaged(found.bytes(LOG_FILE)) {
            return broke(STOPS, "started with a damaged record in its log".into());
        }
        Ok(())
    }

    /// Checks that a boot from everything that the bank has written gives the state that it's in.
    /// `saved` is the view after that boot.
    fn judge_written(
        &self,
        call: &Call,
        bank: &Bank,
        saved: Option<&ParticipantView>,
        may_return: &[BranchView],
    ) -> Judgment {
        let Some(flaw) = find_flaw(saved, &call.after, may_return) else {
            return Ok(());
        };

        let torn = bad_tail(self.disk.bytes(LOG_FILE)).len();
        let rule = match flaw {
            Flaw::SharedLocks(_) => KEEPS_SHARED_LOCKS,
            _ if has_checkpointed(call) => CHECKPOINTS,
            _ if torn > 0 && call.has_written() => {
                return broke(
                    TRUNCATES,
                    format!("appended to a log that ends in {torn} torn bytes"),
                );
            }
            Flaw::Extra(gid) if bank.ends.get(&gid) == Some(&End::Aborted) => {
                let deed =
                    format!("has aborted {}, which a boot would still find prepared", id(gid));
                return broke(ABORT_STAYS, deed);
            }
            _ if call.has_written() => RESTORES,
            _ if call.committed().is_some() => SAVES_COMMIT,
            _ => SAVES_PROMISE,
        };
        let wrote = match (has_checkpointed(call), call.has_written()) {
            (true, _) => "wrote a checkpoint",
            (false, true) => "wrote to its disk",
            (false, false) => "wrote nothing",
        };
        broke(rule, format!("{wrote} on {}, and a boot would then {flaw}", call.cause()))
    }

    /// Goes through the effects in order, and asks at each what a crash would leave.
    fn judge_effects(&self, call: &Call, may_return: &[BranchView]) -> Judgment {
        let mut disk = self.disk.clone();
        let mut rule = ALL_OR_NOTHING;
        for (effect, line) in &call.effects {
            if is_rewrite(effect, LOG_FILE) || is_rewrite(effect, CHECKPOINT_FILE) {
                rule = CHECKPOINTS_SAFELY;
            }
            if let Some(files) = disk.apply(effect) {
                let left = call.view_after_boot(&files);
                if find_flaw(left.as_ref(), &call.before, &self.may_return).is_some()
                    && let Some(flaw) = find_flaw(left.as_ref(), &call.after, &self.may_return)
                {
                    let deed = format!("could crash halfway through {}", call.cause());
                    return broke_at(rule, *line, format!("{deed}, and a boot would then {flaw}"));
                }
            }

            let (Effect::Send { msg: Msg::Reply(_, reply), .. } | Effect::Ret { ret: reply, .. }) =
                effect
            else {
                continue;
            };
            let rule = match reply {
                Reply::Vote(Vote::Yes) => SAVES_PROMISE,
                Reply::Finished(Decision::Commit) => SAVES_COMMIT,
                _ => continue,
            };
            let safe = call.view_after_boot(&disk.synced);
            if let Some(flaw) = find_flaw(safe.as_ref(), &call.after, may_return) {
                let deed = format!("replied {reply:?} when a boot after a crash would {flaw}");
                return broke_at(rule, *line, deed);
            }
        }
        Ok(())
    }

    /// Checks what a boot has to restore although no view shows it, by giving the copy an input.
    fn judge_hidden(&mut self, call: &Call, bank: &Bank, files: &Files) -> Judgment {
        let commit = |gid: Gid| {
            let request = Msg::Request(gid, Request::Finish(Decision::Commit));
            call.step_after_boot(files, Input::Message(gid.coordinator, request))
        };

        for gid in promises(&call.after).map(|promise| promise.gid) {
            let is_affected = has_checkpointed(call) || !is_prepared(&call.before, gid);
            let Some(hidden) = bank.hidden.get(&gid).filter(|_| is_affected) else { continue };
            let wanted = endings::after_commit(&call.after.accounts, gid, hidden);
            // If the commit changes nothing at all, it's the commit that's broken.
            if let Some((view, _)) = commit(gid).filter(|(view, _)| has_writer(view, gid))
                && let Some((seen, wanted)) = difference(&view.accounts, &wanted)
            {
                let deed = format!("prepared {}, whose commit after a restart would give", id(gid));
                return broke(RESTORES, format!("{deed} {seen} instead of {wanted}"));
            }
            in_doubt::judge_saved_participants(call, files, gid, hidden)?;
        }

        let committed = call.committed().map(|branch| branch.gid);
        self.first_commit =
            self.first_commit.or(committed.filter(|gid| has_writer(&call.after, *gid)));
        if let Some(gid) = self.first_commit.filter(|_| call.cfg.recovers)
            && let Some((_, effects)) = commit(gid)
            && let denial = Msg::Reply(gid, Reply::Finished(Decision::Abort))
            && effects.contains(&Effect::Send { to: gid.coordinator, msg: denial })
        {
            let deed = format!("committed {}, and after a restart it would say Abort", id(gid));
            return broke(endings::REMEMBERS_COMMITS, deed);
        }
        Ok(())
    }

    fn judge_length(&mut self, call: &Call, disk: &Disk) -> Judgment {
        let (old_len, len) = (self.disk.bytes(LOG_FILE).len(), disk.bytes(LOG_FILE).len());
        if call.has_rewritten(LOG_FILE) {
            self.base_len = len;
            if disk.can_grow_back(LOG_FILE) {
                return broke(SYNCS_SHORT_LOG, "shortened its log without a sync".into());
            }
        } else if len > old_len && (old_len - self.base_len) as u64 > call.cfg.log_limit {
            // A design may wait with its checkpoint until the next record, but no longer.
            let limit = call.cfg.log_limit;
            return broke(SHORTENS, format!("let its log grow to {len} bytes (limit: {limit})"));
        }
        Ok(())
    }
}

/// A difference between what a boot finds and what it should find.
enum Flaw {
    Panic,
    Balance(String, String),
    Missing(Gid),
    Locks(Gid),
    SharedLocks(Gid),
    Extra(Gid),
    Unprepared(Gid),
}

impl std::fmt::Display for Flaw {
    fn fmt(&self, f: &mut std::fmt::Formatter) -> std::fmt::Result {
        match self {
            Flaw::Panic => write!(f, "panic"),
            Flaw::Balance(found, wanted) => write!(f, "find {found} instead of {wanted}"),
            Flaw::Missing(gid) => write!(f, "not find {} prepared", id(*gid)),
            Flaw::Locks(gid) => write!(f, "find {} without its locks", id(*gid)),
            Flaw::SharedLocks(gid) => write!(f, "find {} without its `reads`", id(*gid)),
            Flaw::Extra(gid) => write!(f, "find {} prepared", id(*gid)),
            Flaw::Unprepared(gid) => write!(f, "find unprepared work of {}", id(*gid)),
        }
    }
}

/// Compares the view that a boot has `found`, if it didn't panic, with the durable part of `state`.
fn find_flaw(
    found: Option<&ParticipantView>,
    state: &ParticipantView,
    may_return: &[BranchView],
) -> Option<Flaw> {
    let Some(found) = found else { return Some(Flaw::Panic) };
    for promise in promises(state) {
        let gid = promise.gid;
        match branch(found, gid).filter(|branch| branch.prepared) {
            None => return Some(Flaw::Missing(gid)),
            Some(saved) if !promise.writes.iter().all(|account| saved.writes.contains(account)) => {
                return Some(Flaw::Locks(gid));
            }
            Some(saved) if !locks::keeps_all(promise, saved) => {
                return Some(Flaw::SharedLocks(gid));
            }
            Some(_) => {}
        }
    }

    let is_expected =
        |gid| is_prepared(state, gid) || may_return.iter().any(|branch| branch.gid == gid);
    match found.branches.iter().find(|branch| !branch.prepared || !is_expected(branch.gid)) {
        Some(extra) if extra.prepared => Some(Flaw::Extra(extra.gid)),
        Some(extra) => Some(Flaw::Unprepared(extra.gid)),
        None => difference(&found.accounts, &state.accounts).map(|(a, b)| Flaw::Balance(a, b)),
    }
}
