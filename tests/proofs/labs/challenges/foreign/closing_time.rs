//! Closing Time with wound-wait. The payer's row is locked first, and its commit decides the transfer.
//!
//! Locks have no global order, so an older attempt undoes a younger one that is in its way. An attempt goes on when its client has left.

use crate::given::closing_time::{Account, Change, Find, Lock, Row, Timestamp, Transfer, Version};
use crate::given::closing_time::{Config, Msg, Op, Ret, Tag, Tags};
use node::{Addr, Ctx, LocalTime, Node, OpId};
use std::collections::BTreeMap;
use std::time::Duration;

const RESEND: Duration = Duration::from_millis(25);
const POLL: Duration = Duration::from_millis(8);

type Cx<'a> = Ctx<'a, Teller>;

/// A teller's timers.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Timer {
    /// Sends the request with this tag.
    Send(Tag),
}

/// The reply that a job waits for.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Step {
    Start,
    Read,
    Lock(Row),
    CommitTime,
    CommitPayer(Timestamp),
    CommitPayee,
    /// The payer's row tells what to do with this lock in a payee's row.
    Inspect(Row, Lock),
    Repair,
}

/// One attempt at an operation.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Job {
    client: OpId,
    op: Op,
    start: Timestamp,
    /// The rows that a transfer has locked, the payer's first.
    held: Vec<Row>,
    /// The balances that an audit has read.
    balances: Vec<i64>,
}

/// One teller.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Teller {
    tags: Tags,
    waiting: BTreeMap<Tag, (Job, Step, Msg)>,
}

fn commit(row: Row, transfer: Transfer, at: Timestamp) -> Change {
    Change::Commit(Version {
        at,
        balance: row.balance + transfer.change_of(row.account),
        transfer: transfer.id,
    })
}

impl Teller {
    fn ask(&mut self, cx: &mut Cx, job: Job, step: Step, request: Msg) {
        self.waiting.insert(request.tag(), (job, step, request));
        self.send(cx, request.tag());
    }

    fn send(&self, cx: &mut Cx, tag: Tag) {
        if let Some((_, _, request)) = self.waiting.get(&tag) {
            cx.send(cx.cfg().receiver(request), *request);
            cx.set_timer(Timer::Send(tag), RESEND);
        }
    }

    fn ask_time(&mut self, cx: &mut Cx, job: Job, step: Step) {
        let request = Msg::Now(self.tags.fresh());
        self.ask(cx, job, step, request);
    }

    fn write(&mut self, cx: &mut Cx, job: Job, step: Step, row: Row, change: Change) {
        let request = Msg::Write {
            tag: self.tags.fresh(),
            account: row.account,
            if_revision: row.revision,
            change,
        };
        self.ask(cx, job, step, request);
    }

    fn begin(&mut self, cx: &mut Cx, client: OpId, op: Op) {
        let job = Job { client, op, start: 0, held: Vec::new(), balances: Vec::new() };
        self.ask_time(cx, job, Step::Start);
    }

    fn next_read(&mut self, job: &Job) -> Msg {
        let (account, find) = match job.op {
            Op::Pay(transfer) if job.held.is_empty() => (transfer.from, Find::Of(transfer.id)),
            Op::Pay(transfer) => (transfer.to, Find::Of(transfer.id)),
            Op::Audit(_) => (job.balances.len() as Account, Find::At(job.start)),
        };
        let tag = self.tags.fresh();
        Msg::Read { tag, account, find }
    }

    fn read(&mut self, cx: &mut Cx, job: Job) {
        let request = self.next_read(&job);
        self.ask(cx, job, Step::Read, request);
    }

    fn read_later(&mut self, cx: &mut Cx, job: Job) {
        let request = self.next_read(&job);
        let tag = request.tag();
        self.waiting.insert(tag, (job, Step::Read, request));
        cx.set_timer(Timer::Send(tag), POLL);
    }

    fn audit_row(&mut self, cx: &mut Cx, mut job: Job, row: Row) {
        // An attempt that began after the audit also commits after it.
        match row.lock.filter(|lock| lock.start < job.start) {
            Some(lock) if row.expired => self.resolve(cx, job, row, lock),
            Some(_) => self.read_later(cx, job),
            None => {
                let version = row.found.expect("every time has a version");
                job.balances.push(version.balance);
                if job.balances.len() == cx.cfg().accounts as usize {
                    cx.ret(job.client, Ret::Balances(job.balances));
                } else {
                    self.read(cx, job);
                }
            }
        }
    }

    fn pay_row(&mut self, cx: &mut Cx, job: Job, transfer: Transfer, row: Row) {
        if row.found.is_some() {
            cx.ret(job.client, Ret::Paid);
            return;
        }
        let start = job.start;
        let mine = Lock { transfer, start };
        let wounds = |lock: Lock| !job.held.is_empty() && start < lock.start;
        match row.lock {
            None => self.write(cx, job, Step::Lock(row), row, Change::Lock(mine)),
            Some(lock) if lock == mine => self.locked(cx, job, row),
            Some(lock) if row.expired || wounds(lock) => self.resolve(cx, job, row, lock),
            Some(_) => self.read_later(cx, job),
        }
    }

    fn locked(&mut self, cx: &mut Cx, mut job: Job, row: Row) {
        job.held.push(row);
        if job.held.len() == 2 {
            self.ask_time(cx, job, Step::CommitTime);
        } else {
            self.read(cx, job);
        }
    }

    /// After a conflict at the commit, frees the payee's row as a rival would, and starts again at the same age.
    fn recover(&mut self, cx: &mut Cx, mut job: Job, transfer: Transfer) {
        let (payee, start) = (job.held[1], job.start);
        job.held.clear();
        self.resolve(cx, job, payee, Lock { transfer, start });
    }

    /// Begins to finish or undo the attempt that holds this lock.
    fn resolve(&mut self, cx: &mut Cx, job: Job, row: Row, lock: Lock) {
        if row.account == lock.transfer.from {
            self.evict(cx, job, row);
        } else {
            let request = Msg::Read {
                tag: self.tags.fresh(),
                account: lock.transfer.from,
                find: Find::Of(lock.transfer.id),
            };
            self.ask(cx, job, Step::Inspect(row, lock), request);
        }
    }

    fn repair(&mut self, cx: &mut Cx, job: Job, payer: Row, payee: Row, lock: Lock) {
        match payer.found {
            Some(version) => {
                let change = commit(payee, lock.transfer, version.at);
                self.write(cx, job, Step::Repair, payee, change);
            }
            None if payer.lock == Some(lock) => self.unlock(cx, job, payer),
            None => self.evict(cx, job, payee),
        }
    }

    /// A transfer takes its second row in the same write, because a younger rival would take an unlocked row first.
    fn evict(&mut self, cx: &mut Cx, job: Job, row: Row) {
        match job.op {
            Op::Pay(transfer) if !job.held.is_empty() => {
                let start = job.start;
                let change = Change::Lock(Lock { transfer, start });
                self.write(cx, job, Step::Lock(row), row, change);
            }
            _ => self.unlock(cx, job, row),
        }
    }

    fn unlock(&mut self, cx: &mut Cx, job: Job, row: Row) {
        self.write(cx, job, Step::Repair, row, Change::Unlock);
    }
}

impl Node for Teller {
    type Config = Config;
    type Msg = Msg;
    type Timer = Timer;
    type Op = Op;
    type Ret = Ret;
    type View = ();

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        Teller { tags: Tags::boot(cx), waiting: BTreeMap::new() }
    }

    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, op: Op) {
        self.begin(cx, id, op);
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, _from: Addr, msg: Msg) {
        let Some((job, step, _)) = self.waiting.remove(&msg.tag()) else {
            return;
        };
        cx.cancel_timer(Timer::Send(msg.tag()));
        match (step, msg, job.op) {
            (Step::Start, Msg::Time(_, start), _) => self.read(cx, Job { start, ..job }),
            (Step::Read, Msg::Row(_, row), Op::Audit(_)) => self.audit_row(cx, job, row),
            (Step::Read, Msg::Row(_, row), Op::Pay(pay)) => self.pay_row(cx, job, pay, row),
            (Step::Lock(row), Msg::Written(_), _) => {
                let revision = row.revision + 1;
                self.locked(cx, job, Row { revision, ..row });
            }
            (Step::Lock(_) | Step::Repair, _, _) => self.read(cx, job),
            (Step::CommitTime, Msg::Time(_, at), Op::Pay(pay)) => {
                let payer = job.held[0];
                let change = commit(payer, pay, at);
                self.write(cx, job, Step::CommitPayer(at), payer, change);
            }
            (Step::CommitPayer(at), Msg::Written(_), Op::Pay(pay)) => {
                cx.ret(job.client, Ret::Paid);
                let payee = job.held[1];
                self.write(cx, job, Step::CommitPayee, payee, commit(payee, pay, at));
            }
            (Step::CommitPayer(_), _, Op::Pay(pay)) => self.recover(cx, job, pay),
            (Step::CommitPayee, _, _) => {}
            (Step::Inspect(payee, lock), Msg::Row(_, payer), _) => {
                self.repair(cx, job, payer, payee, lock);
            }
            _ => unreachable!("{msg:?} does not answer {step:?}"),
        }
    }

    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, Timer::Send(tag): Timer) {
        self.send(cx, tag);
    }

    fn view(&self, _now: LocalTime) {}
}
