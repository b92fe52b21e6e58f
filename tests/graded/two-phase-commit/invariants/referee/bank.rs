//! What the rules know about a bank beyond its view, and what a call has to leave alone.

use super::call::{AnyCall, Timers};
use super::text::{self, id};
use super::{BankRules, Judgment, Line, Rule, broke, broke_at, rule};
use super::{endings, in_doubt, locks, votes, work};
use dist_commit::{
    Account, BranchView, Decision, Gid, Msg, ParticipantView, Reply, Request, Row, Timer,
};
use node::driver::{Effect, Input};
use node::{Addr, OpId};
use std::collections::{BTreeMap, BTreeSet};

/// With this many transactions, a `Recent` may have dropped some.
const MAX_REMEMBERED: usize = 1_000;

const FIRST_ACCOUNTS: Rule = rule("1.6 1.a", "a new bank has the accounts from its configuration");
const ONLY_REQUESTS: Rule = rule("1.a", "without `recovers`, a bank only reacts to requests");
const PRIVATE: Rule = rule("1.2 1.a", "only the commit of an open transaction changes a balance");
const KEEPS_OTHERS: Rule =
    rule("1.4 1.a", "a transaction keeps its branch and its locks until it ends");
const RESPONDS: Rule = rule("1.e", "`on_op` replies with `cx.ret`, even to an abort");

pub type Call<'a> = super::Call<'a, BankRules>;

/// Who waits for a reply.
#[derive(Clone, Copy, PartialEq)]
pub enum Caller {
    Peer(Addr),
    Client(OpId),
}

/// The part of a branch that the view doesn't show. We don't know it for one that was recovered.
#[derive(Clone, Default)]
pub struct Hidden {
    pub step: u32,
    /// The balances that it has written.
    pub changes: BTreeMap<Account, Option<i64>>,
    pub participants: BTreeSet<Addr>,
}

/// How a transaction has ended at a bank.
#[derive(Clone, Copy, PartialEq)]
pub enum End {
    Committed,
    /// It was told to abort or voted no, so no commit can follow.
    Aborted,
    /// It aborted on its own, so a one-phase commit may be on its way.
    GaveUp,
    ReadOnly,
    /// It never had a branch, but it told another bank to abort.
    Denied,
}

#[derive(Clone, Default)]
pub struct Bank {
    pub hidden: BTreeMap<Gid, Hidden>,
    /// Unanswered work, in the order it arrived.
    pub queue: Vec<work::Work>,
    pub ends: BTreeMap<Gid, End>,
    /// The transactions that earlier inputs were about.
    heard: BTreeSet<Gid>,
    /// The transactions that the boot has found.
    pub recovered: Vec<Gid>,
    has_restarted: bool,
}

impl Bank {
    pub fn judge(&mut self, call: &Call, timers: &Timers) -> Judgment {
        let Some(input) = call.input() else {
            return self.judge_boot(call);
        };

        if let Some((caller, gid, request)) = call.request() {
            match request {
                Request::Work { step, statements } => {
                    work::judge_arrival(call, self, (caller, gid), *step, statements)?;
                }
                Request::Prepare { participants } => {
                    votes::judge(call, self, (caller, gid), participants)?;
                }
                Request::Finish(Decision::Commit) => {
                    endings::judge_commit(call, self, caller, gid)?
                }
                Request::Finish(Decision::Abort) => endings::judge_abort(call, self, caller, gid)?,
            }
        }
        match input {
            Input::Message(from, Msg::Inquiry(gid)) if call.cfg.recovers => {
                in_doubt::judge_inquiry(call, self, *from, *gid)?;
            }
            Input::Message(_, Msg::Inquiry(_) | Msg::Reply(..)) if !call.cfg.recovers => {
                if call.before != call.after || call.sent().next().is_some() {
                    return broke(ONLY_REQUESTS, format!("reacted to {}", call.cause()));
                }
            }
            Input::Timer(Timer::Silence(gid)) => in_doubt::judge_silence(call, self, *gid)?,
            Input::Cancel(op) => locks::judge_cancel(call, self, *op)?,
            _ => {}
        }

        judge_balances(call)?;
        work::judge_queue(call, self, timers)?;
        self.judge_branches(call)?;
        self.heard.extend(call.request().map(|(_, gid, _)| gid));
        self.heard.extend(call.inquiry().map(|(_, gid)| gid));
        Ok(())
    }

    fn judge_boot(&mut self, call: &Call) -> Judgment {
        self.has_restarted = call.booted_from().is_some_and(|files| !files.0.is_empty());
        self.recovered = call.after.branches.iter().map(|branch| branch.gid).collect();
        let configured = call.cfg.accounts.iter().cloned();
        let configured: Vec<Row> = configured
            .map(|(account, balance)| Row { account, balance: Some(balance), writer: None })
            .collect();
        match difference(&call.after.accounts, &configured) {
            Some((seen, wanted)) if !self.has_restarted => {
                broke(FIRST_ACCOUNTS, format!("started with {seen} instead of {wanted}"))
            }
            _ => Ok(()),
        }
    }

    /// Checks that no transaction has lost anything without a reason.
    fn judge_branches(&self, call: &Call) -> Judgment {
        let Call { before, after, .. } = call;
        for old in &before.branches {
            let deed = match branch(after, old.gid) {
                None if self.ends.contains_key(&old.gid) => continue,
                None => "dropped",
                Some(new) if !locks::keeps_all(old, new) => "released a lock of",
                Some(_) => continue,
            };
            return broke(KEEPS_OTHERS, format!("{deed} {} on {}", id(old.gid), call.cause()));
        }
        Ok(())
    }

    /// Notes that `gid` has ended. Breaks `rule` if the view still has it after `deed`.
    pub fn ends(&mut self, call: &Call, gid: Gid, end: End, rule: Rule, deed: &str) -> Judgment {
        if branch(&call.after, gid).is_some() || call.after.waiting.contains(&gid) {
            return broke(rule, format!("still has {} after {deed}", id(gid)));
        }
        self.hidden.remove(&gid);
        self.queue.retain(|work| work.gid != gid);
        self.ends.insert(gid, end);
        Ok(())
    }

    /// Notes that the coordinator of `gid`, which has no branch, knows of its abort.
    pub fn rules_out_commit(&mut self, gid: Gid) {
        if let Some(end @ End::GaveUp) = self.ends.get_mut(&gid) {
            *end = End::Aborted;
        }
    }

    /// Returns true if the bank can't have any earlier memory of `gid`, or mistake it for one.
    pub fn is_new(&self, gid: Gid) -> bool {
        !self.has_restarted && !self.heard.contains(&gid) && self.remembers_all()
    }

    pub fn remembers_all(&self) -> bool {
        self.heard.len() < MAX_REMEMBERED
    }

    pub fn is_waiting(&self, gid: Gid) -> bool {
        self.queue.iter().any(|work| work.gid == gid)
    }
}

fn judge_balances(call: &Call) -> Judgment {
    match difference(&call.before.accounts, &call.after.accounts) {
        Some((old, new)) if call.committed().is_none() => {
            broke(PRIVATE, format!("went from {old} to {new} on {}", call.cause()))
        }
        _ => Ok(()),
    }
}

pub trait BankCall {
    /// Returns the request that the bank handled, whether it was a message or an operation.
    fn request(&self) -> Option<(Caller, Gid, &Request)>;
    /// Returns the branch that the bank was told to commit, if it had one whose work was done.
    fn committed(&self) -> Option<&BranchView>;
    /// Returns the bank's replies to `caller` about `gid`.
    fn replies(&self, caller: Caller, gid: Gid) -> impl Iterator<Item = (&Reply, Line)>;
    /// Breaks `rule` because the reply to this call's request is wrong or missing.
    fn misreplied<T>(&self, rule: Rule, reply: Option<(&Reply, Line)>, when: &str) -> Judgment<T>;
}

impl BankCall for Call<'_> {
    fn request(&self) -> Option<(Caller, Gid, &Request)> {
        match self.input()? {
            Input::Message(from, Msg::Request(gid, request)) => {
                Some((Caller::Peer(*from), *gid, request))
            }
            Input::Op(op, (gid, request)) => Some((Caller::Client(*op), *gid, request)),
            _ => None,
        }
    }

    fn committed(&self) -> Option<&BranchView> {
        let (_, gid, Request::Finish(Decision::Commit)) = self.request()? else { return None };
        branch(&self.before, gid).filter(|_| !self.before.waiting.contains(&gid))
    }

    fn replies(&self, caller: Caller, gid: Gid) -> impl Iterator<Item = (&Reply, Line)> {
        self.effects.iter().filter_map(move |(effect, line)| match effect {
            Effect::Send { to, msg: Msg::Reply(about, reply) } => {
                (caller == Caller::Peer(*to) && *about == gid).then_some((reply, *line))
            }
            Effect::Ret { id, ret, .. } => (caller == Caller::Client(*id)).then_some((ret, *line)),
            _ => None,
        })
    }

    fn misreplied<T>(&self, rule: Rule, reply: Option<(&Reply, Line)>, when: &str) -> Judgment<T> {
        let (caller, gid, request) = self.request().expect("only a request gets a reply");
        let request = format!("{} for {}{when}", text::request(request), id(gid));
        match (reply, caller) {
            (Some((reply, line)), _) => {
                broke_at(rule, line, format!("replied {} to {request}", text::reply(reply)))
            }
            (None, Caller::Peer(from)) => broke(rule, format!("didn't answer {from}'s {request}")),
            (None, Caller::Client(_)) => broke(RESPONDS, format!("didn't respond to {request}")),
        }
    }
}

pub fn branch(view: &ParticipantView, gid: Gid) -> Option<&BranchView> {
    view.branches.iter().find(|branch| branch.gid == gid)
}

pub fn is_prepared(view: &ParticipantView, gid: Gid) -> bool {
    branch(view, gid).is_some_and(|branch| branch.prepared)
}

pub fn has_writer(view: &ParticipantView, gid: Gid) -> bool {
    view.accounts.iter().any(|row| row.writer == Some(gid))
}

/// Describes the first account in which two tables differ, as each of them has it.
pub fn difference(a: &[Row], b: &[Row]) -> Option<(String, String)> {
    let odd = a.iter().chain(b).find(|row| !a.contains(row) || !b.contains(row))?;
    let describe = |rows: &[Row]| {
        let row = rows.iter().find(|row| row.account == odd.account);
        row.map_or(format!("no account {}", odd.account), text::row)
    };
    Some((describe(a), describe(b)))
}
