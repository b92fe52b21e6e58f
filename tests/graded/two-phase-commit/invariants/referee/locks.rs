//! Which locks a transaction takes, and when its work waits for one.

use super::bank::{Bank, Call, Caller, End, branch};
use super::call::AnyCall;
use super::text::{self, id};
use super::work::{STARTS_BRANCH, Work};
use super::{Judgment, Rule, broke, rule};
use dist_commit::{Account, Action, BranchView, Gid, ParticipantView, Statement};
use node::OpId;

const WRITE_LOCKS: Rule =
    rule("1.2 1.a", "every action that writes locks its account, even Add(0)");
const READS_FREELY: Rule =
    rule("1.2 1.a", "`Read` takes no lock, and neither does `Share` without `serializable`");
pub const NO_CONFLICT: Rule =
    rule("1.2 1.a", "only a write gets `Locked`, and only from another transaction's lock");
const SHARE_LOCKS: Rule =
    rule("4.3 4.a", "`Share` takes a shared lock, which is listed in `reads`");
const SHARED: Rule = rule("4.2 4.a", "any number of transactions can share a lock");
pub const CONFLICT: Rule =
    rule("4.2 4.b", "a statement waits for the transactions that hold a conflicting lock");
const LISTS_WAITING: Rule = rule("4.3 4.b", "`waiting` lists exactly the unanswered work");
const ONLY_IF_BLOCKED: Rule =
    rule("4.2 4.b", "work only waits for a conflicting lock, or behind work that wants one");
const HOLDER_SKIPS: Rule =
    rule("4.2 4.b", "a transaction that holds a lock on the account skips the queue");
const WAKES: Rule = rule("4.6 4.b", "waiting work continues as soon as it can");
const QUEUES: Rule =
    rule("4.2 4.b", "work waits behind earlier work that wants a conflicting lock");
const IN_ORDER: Rule = rule("4.6 4.b", "waiting work continues in the order it arrived");
const CANCELS: Rule = rule("4.b", "canceling waiting work aborts its transaction");

fn has_lock(branch: &BranchView, account: &Account) -> bool {
    branch.writes.contains(account) || branch.reads.contains(account)
}

/// A shared lock may turn into an exclusive one.
pub fn keeps_all(old: &BranchView, new: &BranchView) -> bool {
    old.writes.iter().all(|account| new.writes.contains(account))
        && old.reads.iter().all(|account| has_lock(new, account))
}

/// Returns true if `branch` has whatever lock `statement` needs.
fn may_run(branch: &BranchView, Statement { account, action }: &Statement) -> bool {
    match action {
        Action::Read => true,
        Action::Share => has_lock(branch, account),
        _ => branch.writes.contains(account),
    }
}

/// Returns the other transactions whose locks conflict with `statement`.
pub fn holders<'v>(
    call: &Call,
    view: &'v ParticipantView,
    gid: Gid,
    Statement { account, action }: &'v Statement,
) -> impl Iterator<Item = Gid> + use<'v> {
    let is_serializable = call.cfg.serializable;
    let conflicts = move |other: &&BranchView| match action {
        Action::Read => false,
        Action::Share => is_serializable && other.writes.contains(account),
        _ => has_lock(other, account),
    };
    view.branches.iter().filter(conflicts).map(|other| other.gid).filter(move |other| *other != gid)
}

/// Returns the statement at which `work` waits, which is the first one whose lock it doesn't have.
pub fn stuck_at<'w>(view: &ParticipantView, work: &'w Work) -> Option<&'w Statement> {
    let branch = branch(view, work.gid).filter(|_| view.waiting.contains(&work.gid))?;
    work.statements.iter().find(|statement| !may_run(branch, statement))
}

fn compete(a: &Statement, b: &Statement) -> bool {
    a.account == b.account && (a.action.writes() || b.action.writes())
}

fn is_holder(view: &ParticipantView, gid: Gid, account: &Account) -> bool {
    branch(view, gid).is_some_and(|branch| has_lock(branch, account))
}

/// Returns the transactions that the work at `index` has to wait for after the call.
pub fn blockers(call: &Call, queue: &[Work], index: usize) -> Vec<Gid> {
    let (view, gid) = (&call.after, queue[index].gid);
    let Some(wanted) = stuck_at(view, &queue[index]) else { return Vec::new() };
    let is_ahead = |earlier: &&Work| {
        !is_holder(view, gid, &wanted.account)
            && stuck_at(view, earlier).is_some_and(|theirs| compete(theirs, wanted))
    };
    let ahead = queue[..index].iter().filter(is_ahead).map(|earlier| earlier.gid);
    holders(call, view, gid, wanted).chain(ahead).collect()
}

/// Checks the locks of `new`, the branch that has finished `work`.
pub fn judge_taken(call: &Call, work: &Work, new: &BranchView) -> Judgment {
    let needs_lock = |statement: &&Statement| statement.action.writes() || call.cfg.serializable;
    let locking = work.statements.iter().filter(needs_lock);
    if let Some(statement) = locking.clone().find(|statement| !may_run(new, statement)) {
        let rule = if statement.action.writes() { WRITE_LOCKS } else { SHARE_LOCKS };
        let deed = format!("ran {} for {}", text::statement(statement), id(work.gid));
        return broke(rule, format!("{deed}, and its view shows no lock for that"));
    }

    let old = branch(&call.before, work.gid);
    for statement in &work.statements {
        let account = &statement.account;
        let actions = locking.clone().filter(|other| other.account == *account);
        let may_write = actions.clone().any(|other| other.action.writes())
            || old.is_some_and(|old| old.writes.contains(account));
        let may_share = actions.clone().any(|other| other.action != Action::Read)
            || old.is_some_and(|old| has_lock(old, account));
        let deed = || format!("ran {} for {}", text::statement(statement), id(work.gid));
        if has_lock(new, account) && !may_share {
            return broke(READS_FREELY, format!("{}, and locked the account", deed()));
        }
        if new.writes.contains(account) && !may_write {
            return broke(SHARE_LOCKS, format!("{}, and listed it in `writes`", deed()));
        }
    }
    Ok(())
}

/// Checks that the work that's still unanswered has a reason to wait.
pub fn judge_waiting(call: &Call, queue: &[Work]) -> Judgment {
    let after = &call.after;
    let unanswered: Vec<Gid> = queue.iter().map(|work| work.gid).collect();
    if after.waiting.len() != unanswered.len()
        || !unanswered.iter().all(|gid| after.waiting.contains(gid))
    {
        let lists = format!("{} in `waiting`", text::ids(after.waiting.clone()));
        return broke(
            LISTS_WAITING,
            format!("has {lists}, and owes {} a reply", text::ids(unanswered)),
        );
    }

    if let Some(work) = queue.iter().find(|work| branch(after, work.gid).is_none()) {
        return broke(STARTS_BRANCH, format!("has no branch while {} waits", work.name()));
    }

    match (0..queue.len()).find(|index| blockers(call, queue, *index).is_empty()) {
        Some(index) => judge_unblocked(call, &queue[index], &queue[..index]),
        None => Ok(()),
    }
}

/// Finds the likeliest rule for `work`, which waits although nothing is in its way.
fn judge_unblocked(call: &Call, work: &Work, earlier: &[Work]) -> Judgment {
    let Call { before, after, .. } = call;
    let wanted = stuck_at(after, work);
    let waits = match wanted {
        Some(statement) => format!("lets {} wait at {}", id(work.gid), text::statement(statement)),
        None => format!("lets {} wait", work.name()),
    };
    if before.waiting.contains(&work.gid) {
        return broke(
            WAKES,
            format!("still {waits} after {}, with nothing in its way", call.cause()),
        );
    }

    let held = work.statements.iter().filter(|statement| {
        statement.action != Action::Read && is_holder(after, work.gid, &statement.account)
    });
    for statement in held.filter(|statement| wanted.is_none_or(|wanted| wanted == *statement)) {
        let is_rival =
            |other: &&Work| stuck_at(after, other).is_some_and(|theirs| compete(theirs, statement));
        if let Some(rival) = earlier.iter().find(is_rival) {
            let deed = format!("{waits}, when only {} is ahead of it", id(rival.gid));
            return broke(HOLDER_SKIPS, format!("{deed} for {}", statement.account));
        }
    }

    if let Some(Statement { account, action: Action::Share }) = wanted
        && after.branches.iter().any(|other| other.reads.contains(account))
    {
        return broke(SHARED, format!("{waits}, which only readers have locked"));
    }
    broke(ONLY_IF_BLOCKED, format!("{waits} with nothing in its way"))
}

/// Checks that no work has taken a lock that earlier work is waiting for. `queue` also has the work
/// that the call has answered.
pub fn judge_order(call: &Call, queue: &[Work], has_rejected: bool) -> Judgment {
    let Call { before, after, .. } = call;
    for (index, earlier) in queue.iter().enumerate() {
        let Some(wanted) = stuck_at(after, earlier) else { continue };
        // After a rejection, a design may finish its round through the queue before it starts over.
        let has_moved_on = stuck_at(before, earlier) != Some(wanted);
        if has_moved_on && has_rejected {
            continue;
        }

        for later in &queue[index + 1..] {
            if holders(call, after, earlier.gid, wanted).any(|holder| holder == later.gid)
                && !is_holder(before, later.gid, &wanted.account)
            {
                let rule = if later.has_waited { IN_ORDER } else { QUEUES };
                let deed = format!("let {} lock {}", id(later.gid), wanted.account);
                return broke(
                    rule,
                    format!("{deed} ahead of {}, which came first", id(earlier.gid)),
                );
            }
        }
    }
    Ok(())
}

pub fn judge_cancel(call: &Call, bank: &mut Bank, op: OpId) -> Judgment {
    match bank.queue.iter().find(|work| work.caller == Caller::Client(op)) {
        Some(work) => bank.ends(call, work.gid, End::GaveUp, CANCELS, &call.cause()),
        None => Ok(()),
    }
}
