//! Closing Time with *helping*: no transfer is ever undone. A teller that meets a lock finishes that lock's transfer.
//!
//! A transfer has four writes: it locks the lower row, locks the higher row, commits the lower row, and commits the higher row.
//! The two rows show which write is next, so any number of tellers can try it, and the revision lets one of them succeed.

use crate::given::closing_time::{Account, Change, Find, Lock, Row, Timestamp, Transfer, Version};
use crate::given::closing_time::{Config, Msg, Op, Ret, Tag, Tags};
use node::{Addr, Ctx, LocalTime, Node, OpId};
use std::collections::BTreeMap;
use std::time::Duration;

const RETRY: Duration = Duration::from_millis(40);

/// What a request is for.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Step {
    ReadingLower(Transfer),
    /// With the lower row, which the transfer has locked or committed.
    ReadingHigher(Transfer, Row),
    TakingCommitTime(Transfer, Row),
    Writing(Transfer),
    StartingAudit,
    Auditing,
}

/// An operation, or an audit's work on one row.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
struct Job {
    id: OpId,
    goal: Goal,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Goal {
    Pay(Transfer),
    Audit,
    Balance(Account, Timestamp),
}

/// One teller. It finishes each job, even if the client has left.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Teller {
    tags: Tags,
    open: BTreeMap<Tag, (Job, Step, Msg)>,
    audits: BTreeMap<OpId, BTreeMap<Account, i64>>,
}

type Cx<'a> = Ctx<'a, Teller>;

impl Node for Teller {
    type Config = Config;
    type Msg = Msg;
    /// Repeats this request.
    type Timer = Tag;
    type Op = Op;
    type Ret = Ret;
    type View = ();

    fn boot(cx: &mut Cx<'_>) -> Self {
        Teller { tags: Tags::boot(cx), open: BTreeMap::new(), audits: BTreeMap::new() }
    }

    fn on_op(&mut self, cx: &mut Cx<'_>, id: OpId, op: Op) {
        let goal = match op {
            Op::Pay(transfer) => Goal::Pay(transfer),
            Op::Audit(_) => Goal::Audit,
        };
        self.pursue(cx, Job { id, goal });
    }

    fn on_message(&mut self, cx: &mut Cx<'_>, _from: Addr, msg: Msg) {
        let Some(&(job, step, _)) = self.open.get(&msg.tag()) else {
            return;
        };
        if let (Step::Auditing, Msg::Row(_, row)) = (step, msg)
            && row.lock.is_some()
            && !row.expired
        {
            return; // The timer reads the row again.
        }
        self.open.remove(&msg.tag());
        cx.cancel_timer(msg.tag());
        match (step, msg) {
            (Step::ReadingLower(transfer), Msg::Row(_, lower)) => {
                if lower.found.is_some() || is_locked_by(lower, transfer) {
                    let step = Step::ReadingHigher(transfer, lower);
                    let account = transfer.from.max(transfer.to);
                    self.send(cx, job, step, read(account, Find::Of(transfer.id)));
                } else {
                    self.lock(cx, job, transfer, lower);
                }
            }
            (Step::ReadingHigher(transfer, lower), Msg::Row(_, higher)) => {
                self.decide(cx, job, transfer, [lower, higher]);
            }
            (Step::TakingCommitTime(transfer, lower), Msg::Time(_, at)) => {
                self.send(cx, job, Step::Writing(transfer), commit(lower, transfer, at));
            }
            (Step::Writing(transfer), _) => self.drive(cx, job, transfer),
            (Step::StartingAudit, Msg::Time(_, at)) => {
                for account in 0..cx.cfg().accounts {
                    let goal = Goal::Balance(account, at);
                    self.pursue(cx, Job { goal, ..job });
                }
            }
            (Step::Auditing, Msg::Row(_, row)) => match row.lock {
                Some(lock) => self.drive(cx, job, lock.transfer),
                None => self.note_balance(cx, job.id, row),
            },
            _ => unreachable!("{msg:?} is no reply in {step:?}"),
        }
    }

    fn on_timer(&mut self, cx: &mut Cx<'_>, tag: Tag) {
        let (_, _, request) = self.open[&tag];
        cx.send(cx.cfg().receiver(&request), request);
        cx.set_timer(tag, RETRY);
    }

    fn view(&self, _now: LocalTime) {}
}

impl Teller {
    fn send(&mut self, cx: &mut Cx<'_>, job: Job, step: Step, request: impl Fn(Tag) -> Msg) {
        let tag = self.tags.fresh();
        self.open.insert(tag, (job, step, request(tag)));
        self.on_timer(cx, tag);
    }

    /// Begins a job, or returns to it after helping.
    fn pursue(&mut self, cx: &mut Cx<'_>, job: Job) {
        match job.goal {
            Goal::Pay(transfer) => self.drive(cx, job, transfer),
            Goal::Audit => self.send(cx, job, Step::StartingAudit, Msg::Now),
            Goal::Balance(account, at) => {
                self.send(cx, job, Step::Auditing, read(account, Find::At(at)));
            }
        }
    }

    /// Looks for the next write of a transfer, which need not be the job's own.
    fn drive(&mut self, cx: &mut Cx<'_>, job: Job, transfer: Transfer) {
        let request = read(transfer.from.min(transfer.to), Find::Of(transfer.id));
        self.send(cx, job, Step::ReadingLower(transfer), request);
    }

    fn decide(&mut self, cx: &mut Cx<'_>, job: Job, transfer: Transfer, [lower, higher]: [Row; 2]) {
        match (lower.found, higher.found) {
            (_, Some(_)) if job.goal == Goal::Pay(transfer) => cx.ret(job.id, Ret::Paid),
            (_, Some(_)) => self.pursue(cx, job),
            (Some(version), None) => {
                let request = commit(higher, transfer, version.at);
                self.send(cx, job, Step::Writing(transfer), request);
            }
            (None, None) if is_locked_by(higher, transfer) => {
                self.send(cx, job, Step::TakingCommitTime(transfer, lower), Msg::Now);
            }
            (None, None) => self.lock(cx, job, transfer, higher),
        }
    }

    fn lock(&mut self, cx: &mut Cx<'_>, job: Job, transfer: Transfer, row: Row) {
        if let Some(other) = row.lock {
            return self.drive(cx, job, other.transfer);
        }
        let change = Change::Lock(Lock { transfer, start: 0 });
        self.send(cx, job, Step::Writing(transfer), write(row, change));
    }

    fn note_balance(&mut self, cx: &mut Cx<'_>, id: OpId, row: Row) {
        let balances = self.audits.entry(id).or_default();
        balances.extend(row.found.map(|version| (row.account, version.balance)));
        if balances.len() == cx.cfg().accounts as usize {
            cx.ret(id, Ret::Balances(balances.values().copied().collect()));
            self.audits.remove(&id);
        }
    }
}

fn is_locked_by(row: Row, transfer: Transfer) -> bool {
    row.lock.is_some_and(|lock| lock.transfer == transfer)
}

fn read(account: Account, find: Find) -> impl Fn(Tag) -> Msg {
    move |tag| Msg::Read { tag, account, find }
}

fn commit(row: Row, transfer: Transfer, at: Timestamp) -> impl Fn(Tag) -> Msg {
    let version = Version {
        at,
        balance: row.balance + transfer.change_of(row.account),
        transfer: transfer.id,
    };
    write(row, Change::Commit(version))
}

fn write(row: Row, change: Change) -> impl Fn(Tag) -> Msg {
    move |tag| Msg::Write { tag, account: row.account, if_revision: row.revision, change }
}
