//! How a bank carries out a decision, even one that comes late or twice.

use super::bank::{Bank, BankCall, Call, Caller, End, Hidden, branch, difference, has_writer};
use super::call::AnyCall;
use super::text::id;
use super::{Judgment, Line, Rule, broke, rule};
use dist_commit::{Decision, Gid, Reply, Row};

const COMMITS: Rule =
    rule("1.4 1.b", "a commit applies all of the transaction's changes, with or without a vote");
const ACKNOWLEDGES: Rule =
    rule("1.b", "a commit gets `Finished(Commit)`, even if it's a repeated one");
const DECISION_ENDS: Rule = rule("1.4 1.b", "a decision ends the transaction, and frees its locks");
const ABORTS: Rule = rule("1.4 1.b", "an abort leaves the balances as they were");
const SILENT_ABORT: Rule = rule("1.b", "a bank never replies to a message that says abort");
const NO_FALSE_COMMIT: Rule =
    rule("3.e", "the commit of a transaction that never committed here gets `Finished(Abort)`");
pub const REMEMBERS_COMMITS: Rule =
    rule("3.e", "a bank remembers its commits, even through a restart and a checkpoint");
pub const HALF_DONE: Rule =
    rule("4.b", "waiting work is only half done, so it gets neither a yes nor a commit");

fn reply_to<'c>(call: &'c Call, caller: Caller, gid: Gid) -> Option<(&'c Reply, Line)> {
    call.replies(caller, gid).find(|(reply, _)| matches!(reply, Reply::Finished(_)))
}

/// Returns `accounts` as they are after the commit of `gid`.
pub fn after_commit(accounts: &[Row], gid: Gid, hidden: &Hidden) -> Vec<Row> {
    let kept = accounts.iter().filter(|row| !hidden.changes.contains_key(&row.account));
    let changed = hidden.changes.iter().filter(|(_, balance)| balance.is_some());
    let changed = changed.map(|(account, balance)| Row {
        account: account.clone(),
        balance: *balance,
        writer: Some(gid),
    });
    kept.cloned().chain(changed).collect()
}

pub fn judge_commit(call: &Call, bank: &mut Bank, caller: Caller, gid: Gid) -> Judgment {
    let Call { before, after, cfg, .. } = call;
    let reply = reply_to(call, caller, gid);
    let is_confirmed = matches!(reply, Some((Reply::Finished(Decision::Commit), _)));

    if bank.is_waiting(gid) {
        if has_writer(after, gid) || (is_confirmed && cfg.recovers) {
            return broke(HALF_DONE, format!("committed {} while its work waited", id(gid)));
        }
        return bank.ends(call, gid, End::Aborted, HALF_DONE, &call.cause());
    }

    if branch(before, gid).is_some() {
        if let Some(hidden) = bank.hidden.get(&gid)
            && let Some((seen, wanted)) =
                difference(&after.accounts, &after_commit(&before.accounts, gid, hidden))
        {
            let deed = format!("has {seen} instead of {wanted} after the commit of {}", id(gid));
            return broke(COMMITS, deed);
        }
        if !is_confirmed {
            return call.misreplied(ACKNOWLEDGES, reply, "");
        }
        return bank.ends(call, gid, End::Committed, DECISION_ENDS, "its commit");
    }

    let end = bank.ends.get(&gid).copied();
    let has_committed = end == Some(End::Committed) || has_writer(before, gid);
    if reply.is_none() {
        return call.misreplied(ACKNOWLEDGES, None, ", which has no branch here");
    }
    if has_committed && !is_confirmed {
        let rule = if cfg.recovers { REMEMBERS_COMMITS } else { ACKNOWLEDGES };
        return call.misreplied(rule, reply, ", which it had committed");
    }
    if cfg.recovers && is_confirmed {
        if end == Some(End::GaveUp) && bank.remembers_all() {
            return call.misreplied(NO_FALSE_COMMIT, reply, ", which it had aborted");
        }
        if bank.is_new(gid) {
            return call.misreplied(NO_FALSE_COMMIT, reply, ", whose work it never had");
        }
    } else if cfg.recovers {
        bank.ends.entry(gid).or_insert(End::GaveUp);
    }
    Ok(())
}

pub fn judge_abort(call: &Call, bank: &mut Bank, caller: Caller, gid: Gid) -> Judgment {
    if let Some((new, old)) = difference(&call.after.accounts, &call.before.accounts) {
        return broke(ABORTS, format!("went from {old} to {new} on the abort of {}", id(gid)));
    }
    let reply = reply_to(call, caller, gid);
    if reply.is_some() == matches!(caller, Caller::Peer(_)) {
        return call.misreplied(SILENT_ABORT, reply, "");
    }

    if branch(&call.before, gid).is_some() {
        return bank.ends(call, gid, End::Aborted, DECISION_ENDS, "its abort");
    }
    bank.rules_out_commit(gid);
    Ok(())
}
