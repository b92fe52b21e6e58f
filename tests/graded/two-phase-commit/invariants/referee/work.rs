//! Doing a transaction's work: which steps run, and what their statements return.

use super::bank::{Bank, BankCall, Call, Caller, End, branch, is_prepared};
use super::bank_log::KEEPS_SHARED_LOCKS;
use super::call::Timers;
use super::text::{self, id};
use super::{Judgment, Line, Rule, broke, broke_at, deadlocks, locks, rule};
use dist_commit::{Action, Gid, Refused, Reply, Row, Statement};
use node::LocalTime;

const ANSWERS: Rule = rule("1.a", "each new step gets its `Rows`, or is rejected");
const STEP_ONCE: Rule = rule("1.a", "a step that the bank has already seen is ignored");
const MISSING_STEP: Rule = rule("1.a", "work that follows a missing step gets `Refused::Lost`");
pub const STARTS_BRANCH: Rule = rule("1.2 1.a", "any work starts a branch, which the view lists");
const ROWS: Rule =
    rule("1.2 1.a", "a transaction sees its own changes, and otherwise the committed balances");
const ROW_FOR_EACH: Rule =
    rule("1.a", "`Rows` has the request's step, and a row for each statement");
const ROW_WRITER: Rule = rule("1.a", "a row's `writer` comes from `Accounts::writer`");
const REJECTS: Rule =
    rule("1.2 1.a", "a statement that can run is rejected exactly as `Action::apply` says");
const ONE_WRITER: Rule =
    rule("1.2 1.a", "a write to a locked account gets `Locked`, whatever else is wrong with it");
const REJECTION_ENDS: Rule = rule("1.4 1.a", "a rejection ends the whole transaction at this bank");
const IN_USE: Rule =
    rule("1.b", "work for a prepared transaction gets `InUse`, and leaves it as it is");
const LATE_WORK: Rule = rule("3.e", "once a transaction has ended, its work gets `Refused::Lost`");

/// A step that the bank has to answer.
#[derive(Clone)]
pub struct Work {
    pub caller: Caller,
    pub gid: Gid,
    pub step: u32,
    pub statements: Vec<Statement>,
    pub arrived: LocalTime,
    pub has_waited: bool,
    /// Whether it has survived a check for deadlocks since the bank last changed.
    pub is_checked: bool,
}

impl Work {
    /// Names it, as in "step 2 of 1.1".
    pub fn name(&self) -> String {
        format!("step {} of {}", self.step, id(self.gid))
    }
}

fn reply_to<'c>(call: &'c Call, caller: Caller, gid: Gid) -> Option<(&'c Reply, Line)> {
    let mut replies = call.replies(caller, gid);
    replies.find(|(reply, _)| matches!(reply, Reply::Rows { .. } | Reply::Refused(_)))
}

/// Checks whether a step runs at all, and queues it if it has to.
pub fn judge_arrival(
    call: &Call,
    bank: &mut Bank,
    (caller, gid): (Caller, Gid),
    step: u32,
    statements: &[Statement],
) -> Judgment {
    let reply = reply_to(call, caller, gid);
    let is_refused = |why| reply.is_some_and(|(reply, _)| *reply == Reply::Refused(why));
    let (old, new) = (branch(&call.before, gid), branch(&call.after, gid));
    let seen = bank.hidden.get(&gid).map(|hidden| hidden.step);

    if is_prepared(&call.before, gid) {
        let is_ignored_copy = reply.is_none() && seen.is_none_or(|seen| step <= seen);
        if !is_refused(Refused::InUse) && !is_ignored_copy {
            return call.misreplied(IN_USE, reply, ", which is prepared");
        }
        if old != new {
            return broke(IN_USE, format!("changed or dropped {} on step {step}", id(gid)));
        }
        return Ok(());
    }

    if old.is_none() {
        if is_refused(Refused::Lost) && step == 1 && new.is_none() && !bank.is_new(gid) {
            return Ok(());
        }
        let has_ended = bank.ends.get(&gid).is_some_and(|end| *end != End::Denied);
        // No copy of a request outlives a restart.
        if call.cfg.recovers && has_ended && !bank.recovered.contains(&gid) {
            if !is_refused(Refused::Lost) {
                return call.misreplied(LATE_WORK, reply, ", which had ended here");
            }
            return bank.ends(call, gid, bank.ends[&gid], LATE_WORK, "a late copy of its work");
        }
        if has_ended {
            bank.ends.remove(&gid);
        }
    }

    let seen = seen.unwrap_or(0);
    if step <= seen {
        if reply.is_some() {
            return call.misreplied(STEP_ONCE, reply, ", which it had seen before");
        }
        if old != new {
            return broke(STEP_ONCE, format!("changed or dropped {} on a copy", id(gid)));
        }
    } else if step > seen + 1 {
        if !is_refused(Refused::Lost) {
            return call.misreplied(MISSING_STEP, reply, &format!(" without step {}", seen + 1));
        }
        if old.is_some() || new.is_some() {
            bank.ends(call, gid, End::GaveUp, REJECTION_ENDS, "it replied Refused(Lost)")?;
        }
    } else {
        bank.hidden.entry(gid).or_default().step = step;
        bank.queue.push(Work {
            caller,
            gid,
            step,
            statements: statements.to_vec(),
            arrived: call.now,
            has_waited: false,
            is_checked: false,
        });
    }
    Ok(())
}

/// Checks what has become of each step that hadn't been answered.
pub fn judge_queue(call: &Call, bank: &mut Bank, timers: &Timers) -> Judgment {
    let queue = std::mem::take(&mut bank.queue);
    let mut has_rejected = false;
    for work in &queue {
        match reply_to(call, work.caller, work.gid) {
            Some((Reply::Refused(why), line)) => {
                if *why == Refused::Deadlock && call.cfg.serializable {
                    deadlocks::judge_victim(call, work, timers, line)?;
                } else {
                    judge_rejection(call, bank, work, why, line)?;
                }
                let deed = format!("it replied Refused({why:?})");
                bank.ends(call, work.gid, End::GaveUp, REJECTION_ENDS, &deed)?;
                has_rejected = true;
            }
            Some((Reply::Rows { step, rows }, line)) => {
                judge_rows(call, bank, work, (*step, rows), line)?;
            }
            _ if call.cfg.serializable => {
                bank.queue.push(Work { has_waited: true, ..work.clone() })
            }
            _ => return call.misreplied(ANSWERS, None, ""),
        }
    }
    locks::judge_waiting(call, &bank.queue)?;
    locks::judge_order(call, &queue, has_rejected)
}

/// Returns what a statement gives if no lock is in its way, after the `earlier` rows of its step.
fn evaluate(
    call: &Call,
    bank: &Bank,
    gid: Gid,
    earlier: &[Row],
    Statement { account, action }: &Statement,
) -> Result<Row, Refused> {
    let committed = call.after.accounts.iter().find(|row| row.account == *account);
    let in_this_step = earlier.iter().rfind(|row| row.account == *account).map(|row| row.balance);
    let own = in_this_step.or(bank.hidden[&gid].changes.get(account).copied());
    let balance = action.apply(own.unwrap_or(committed.and_then(|row| row.balance)))?;
    Ok(Row { account: account.clone(), balance, writer: committed.and_then(|row| row.writer) })
}

/// A plain read may have run before the wait, and seen a balance that has changed since.
fn may_be_outdated(work: &Work, statement: &Statement) -> bool {
    work.has_waited && statement.action == Action::Read
}

fn judge_rows(
    call: &Call,
    bank: &mut Bank,
    work: &Work,
    (step, rows): (u32, &[Row]),
    line: Line,
) -> Judgment {
    let gid = work.gid;
    if (step, rows.len()) != (work.step, work.statements.len()) {
        let asked = format!("{} (statements: {})", work.name(), work.statements.len());
        let deed = format!("answered {asked} with step {step} (rows: {})", rows.len());
        return broke_at(ROW_FOR_EACH, line, deed);
    }

    let mut written = Vec::new();
    for (statement, row) in work.statements.iter().zip(rows) {
        let deed = || format!("ran {} for {}", text::statement(statement), id(gid));
        if let Some(holder) = locks::holders(call, &call.after, gid, statement).next() {
            let is_recovered = bank.recovered.contains(&holder);
            let is_shared = branch(&call.after, holder)
                .is_some_and(|branch| !branch.writes.contains(&statement.account));
            let rule = if is_recovered && is_shared {
                KEEPS_SHARED_LOCKS
            } else if call.cfg.serializable {
                locks::CONFLICT
            } else {
                ONE_WRITER
            };
            let since = if is_recovered { " from before a restart" } else { "" };
            let deed = format!("{} while {} held the lock{since}", deed(), id(holder));
            return broke_at(rule, line, deed);
        }
        match evaluate(call, bank, gid, &written, statement) {
            _ if may_be_outdated(work, statement) => {}
            Err(why) => {
                let is_own = bank.hidden[&gid].changes.contains_key(&statement.account)
                    || written.iter().any(|row| row.account == statement.account);
                let rule = if is_own { ROWS } else { REJECTS };
                return broke_at(rule, line, format!("{} instead of replying {why:?}", deed()));
            }
            Ok(wanted) if wanted != *row => {
                let rule = if wanted.balance == row.balance { ROW_WRITER } else { ROWS };
                let rows = format!("{} instead of {}", text::row(row), text::row(&wanted));
                return broke_at(rule, line, format!("{} and got {rows}", deed()));
            }
            Ok(_) if statement.action.writes() => written.push(row.clone()),
            Ok(_) => {}
        }
    }
    let changes = written.into_iter().map(|row| (row.account, row.balance));
    bank.hidden.entry(gid).or_default().changes.extend(changes);

    match branch(&call.after, gid) {
        Some(new) => locks::judge_taken(call, work, new),
        None => broke(STARTS_BRANCH, format!("has no branch after {}", work.name())),
    }
}

fn judge_rejection(call: &Call, bank: &Bank, work: &Work, why: &Refused, line: Line) -> Judgment {
    let deed = format!("rejected {} with {why:?}", work.name());
    let mut written = Vec::new();
    for statement in &work.statements {
        // Other locks may have been released before this statement ran, or taken after it.
        let held = |view| locks::holders(call, view, work.gid, statement);
        if let Some(holder) =
            held(&call.before).find(|old| held(&call.after).any(|new| new == *old))
        {
            let deed = format!("{deed} while {} held {}", id(holder), statement.account);
            return match why {
                _ if call.cfg.serializable => broke_at(locks::CONFLICT, line, deed),
                Refused::Locked => Ok(()),
                _ => broke_at(ONE_WRITER, line, deed),
            };
        }
        match evaluate(call, bank, work.gid, &written, statement) {
            Err(wanted) if wanted == *why => return Ok(()),
            _ if may_be_outdated(work, statement) => {}
            Err(wanted) => return broke_at(REJECTS, line, format!("{deed} instead of {wanted:?}")),
            Ok(row) if statement.action.writes() => written.push(row),
            Ok(_) => {}
        }
    }
    let rule = if *why == Refused::Locked { locks::NO_CONFLICT } else { REJECTS };
    broke_at(rule, line, format!("{deed} when all of its statements could run"))
}
