//! A bank. It does a transaction's work, promises to commit it, and carries out the decision.

use super::files;
use super::locks::{Claim, LockTable, Mode};
use crate::{
    Account, Accounts, Action, BranchView, CHECKPOINT_FILE, Decision, Gid, LOG_FILE, Msg,
    ParticipantConfig, ParticipantView, Recent, Refused, Reply, Request, Row, Statement, Timer,
    Vote,
};
use node::{Addr, Ctx, LocalTime, Node, OpId};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// Where a reply goes.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Caller {
    Node(Addr),
    Session(OpId),
}

impl Caller {
    fn reply(self, cx: &mut Ctx<'_, Participant>, gid: Gid, reply: Reply) {
        match self {
            Caller::Node(addr) => cx.send(addr, Msg::Reply(gid, reply)),
            Caller::Session(id) => cx.ret(id, reply),
        }
    }
}

/// A step of work that isn't done yet.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Work {
    caller: Caller,
    ticket: u64,
    step: u32,
    statements: Vec<Statement>,
    /// One row for each statement that has run.
    rows: Vec<Row>,
}

/// The part of one transaction that lives at this bank.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct Branch {
    /// The last step of work that arrived.
    step: u32,
    /// The statements that changed something, in order.
    changes: Vec<Statement>,
    /// The work that's waiting for a lock.
    waiting: Option<Work>,
    prepared: bool,
    /// Whom to ask when in doubt. It's empty until the vote.
    participants: BTreeSet<Addr>,
    label: String,
}

/// What it takes to bring a prepared branch back.
#[derive(Serialize, Deserialize)]
struct Promise {
    gid: Gid,
    changes: Vec<Statement>,
    reads: Vec<Account>,
    participants: BTreeSet<Addr>,
    label: String,
}

/// Records hold statements, so replaying one twice would move the money twice. That's why the log
/// stores each record with a number, and the checkpoint says which numbers it includes.
#[derive(Serialize, Deserialize)]
enum Record {
    Prepared(Promise),
    /// Carries the changes itself, so a one-phase commit is a single record.
    Committed(Gid, Vec<Statement>),
    Aborted(Gid),
}

/// The effect of all records up to `last_record`.
#[derive(Serialize, Deserialize)]
struct Checkpoint {
    last_record: u64,
    accounts: Accounts,
    promises: Vec<Promise>,
    committed: Recent,
}

/// A bank.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Participant {
    accounts: Accounts,
    branches: BTreeMap<Gid, Branch>,
    locks: LockTable,
    /// Transactions that ended here since the last start, so that late work can't reopen them.
    ended: Recent,
    /// Transactions that committed here. This survives a crash.
    committed: Recent,
    /// The number of the newest log record.
    last_record: u64,
}

// Requests, votes and decisions.
impl Participant {
    fn handle(&mut self, cx: &mut Ctx<'_, Self>, caller: Caller, gid: Gid, request: Request) {
        if !matches!(request, Request::Work { .. }) {
            self.reject_waiting(cx, gid);
        }
        match request {
            Request::Work { step, statements } => {
                let work = Work {
                    caller,
                    ticket: self.locks.next_ticket(),
                    step,
                    statements,
                    rows: Vec::new(),
                };
                self.admit(cx, gid, work);
            }
            Request::Prepare { participants } => {
                let vote = self.vote(cx, gid, participants);
                caller.reply(cx, gid, Reply::Vote(vote));
            }
            Request::Finish(Decision::Commit) => {
                let decision = self.commit(cx, gid);
                caller.reply(cx, gid, Reply::Finished(decision));
            }
            Request::Finish(Decision::Abort) => {
                self.abort(cx, gid);
                if let Caller::Session(id) = caller {
                    cx.ret(id, Reply::Finished(Decision::Abort));
                }
            }
        }
        self.restart_silence(cx, gid);
    }

    fn vote(&mut self, cx: &mut Ctx<'_, Self>, gid: Gid, participants: BTreeSet<Addr>) -> Vote {
        let promised = self.branches.values().filter(|b| b.prepared).count();
        let Some(branch) = self.branches.get_mut(&gid) else {
            self.end(cx, gid);
            return Vote::No;
        };
        if branch.prepared {
            return Vote::Yes;
        }
        if branch.waiting.is_some() {
            self.end(cx, gid);
            return Vote::No;
        }
        if cx.cfg().read_only_votes && branch.changes.is_empty() {
            self.end(cx, gid);
            return Vote::ReadOnly;
        }
        if promised >= cx.cfg().max_prepared {
            self.end(cx, gid);
            return Vote::No;
        }
        branch.prepared = true;
        branch.participants = participants;
        self.log(cx, Record::Prepared(self.promise(gid)));
        Vote::Yes
    }

    /// Returns how the transaction ended here.
    fn commit(&mut self, cx: &mut Ctx<'_, Self>, gid: Gid) -> Decision {
        let Some(branch) = self.branches.get(&gid) else {
            self.end(cx, gid);
            let is_lost = cx.cfg().recovers && !self.committed.covers(gid);
            return if is_lost {
                Decision::Abort
            } else {
                Decision::Commit
            };
        };
        if branch.waiting.is_some() {
            self.abort(cx, gid);
            return Decision::Abort;
        }
        let changes = branch.changes.clone();
        self.apply(cx, gid, &changes);
        self.log(cx, Record::Committed(gid, changes));
        Decision::Commit
    }

    fn abort(&mut self, cx: &mut Ctx<'_, Self>, gid: Gid) {
        let was_prepared = self.branches.get(&gid).is_some_and(|b| b.prepared);
        self.end(cx, gid);
        if was_prepared {
            self.log(cx, Record::Aborted(gid));
        }
    }

    /// Makes the changes part of the committed balances, and ends the transaction.
    fn apply(&mut self, cx: &mut Ctx<'_, Self>, gid: Gid, changes: &[Statement]) {
        for change in changes {
            let balance = redo(self.accounts.balance(&change.account), change);
            self.accounts.commit(&change.account, balance, gid);
        }
        if cx.cfg().recovers {
            self.committed.insert(gid);
        }
        self.end(cx, gid);
    }

    /// Drops the branch, if there is one, and frees its locks.
    fn end(&mut self, cx: &mut Ctx<'_, Self>, gid: Gid) {
        if self
            .branches
            .remove(&gid)
            .is_some_and(|b| b.waiting.is_some())
        {
            cx.cancel_timer(Timer::LockWait(gid));
        }
        self.locks.release(gid);
        if cx.cfg().recovers {
            self.ended.insert(gid);
            cx.cancel_timer(Timer::Silence(gid));
        }
    }
}

// Work and waiting.
impl Participant {
    /// Runs the work if it's the transaction's next step.
    fn admit(&mut self, cx: &mut Ctx<'_, Self>, gid: Gid, work: Work) {
        if !self.branches.contains_key(&gid) && self.ended.covers(gid) {
            return self.refuse(cx, gid, work.caller, Refused::Lost);
        }
        let branch = self.branches.entry(gid).or_default();
        if branch.prepared {
            return work.caller.reply(cx, gid, Reply::Refused(Refused::InUse));
        }
        if work.step <= branch.step {
            return;
        }
        if work.step != branch.step + 1 || branch.waiting.is_some() {
            return self.refuse(cx, gid, work.caller, Refused::Lost);
        }
        branch.step = work.step;
        self.run(cx, gid, work);
    }

    /// Runs the remaining statements, until one is rejected or has to wait.
    fn run(&mut self, cx: &mut Ctx<'_, Self>, gid: Gid, mut work: Work) {
        let serializable = cx.cfg().serializable;
        while let Some(statement) = work.statements.get(work.rows.len()) {
            let mode = match statement.action {
                Action::Share if serializable => Some(Mode::Shared),
                action => action.writes().then_some(Mode::Exclusive),
            };
            let ticket = work.ticket;
            if let Some(mode) = mode
                && !self
                    .locks
                    .acquire(&statement.account, Claim { gid, mode, ticket })
            {
                if !serializable {
                    return self.refuse(cx, gid, work.caller, Refused::Locked);
                }
                self.branch(gid).waiting = Some(work);
                cx.set_timer(Timer::LockWait(gid), cx.cfg().lock_patience);
                return;
            }
            match self.execute(gid, statement) {
                Ok(row) => work.rows.push(row),
                Err(why) => return self.refuse(cx, gid, work.caller, why),
            }
        }
        let (step, rows) = (work.step, work.rows);
        work.caller.reply(cx, gid, Reply::Rows { step, rows });
    }

    /// Runs a statement that has its lock.
    fn execute(&mut self, gid: Gid, statement: &Statement) -> Result<Row, Refused> {
        let account = statement.account.clone();
        let balance = statement.action.apply(self.balance(gid, &account))?;
        if statement.action.writes() {
            self.branch(gid).changes.push(statement.clone());
        }
        let writer = self.accounts.writer(&account);
        Ok(Row {
            account,
            balance,
            writer,
        })
    }

    /// Answers the waiting work of a transaction that's about to end.
    fn reject_waiting(&self, cx: &mut Ctx<'_, Self>, gid: Gid) {
        if let Some(work) = self.branches.get(&gid).and_then(|b| b.waiting.as_ref()) {
            work.caller.reply(cx, gid, Reply::Refused(Refused::Lost));
        }
    }

    fn refuse(&mut self, cx: &mut Ctx<'_, Self>, gid: Gid, caller: Caller, why: Refused) {
        self.end(cx, gid);
        caller.reply(cx, gid, Reply::Refused(why));
    }

    /// Continues all the work that can. Every event handler ends with this.
    fn wake(&mut self, cx: &mut Ctx<'_, Self>) {
        while let Some(gid) = self.locks.next_ready() {
            let work = self.branch(gid).waiting.take().expect("it's in a queue");
            cx.cancel_timer(Timer::LockWait(gid));
            self.run(cx, gid, work);
        }
    }

    /// Wait-die: work gives up if it's waiting for an older transaction.
    fn on_lock_wait(&mut self, cx: &mut Ctx<'_, Self>, gid: Gid) {
        let Some(work) = self.branches.get(&gid).and_then(|b| b.waiting.as_ref()) else {
            return;
        };
        if self.locks.waits_for(gid).iter().any(|other| *other < gid) {
            self.refuse(cx, gid, work.caller, Refused::Deadlock);
        } else {
            cx.set_timer(Timer::LockWait(gid), cx.cfg().lock_patience);
        }
    }

    /// Each transaction that's waiting for a lock, with its work.
    fn waiting(&self) -> impl Iterator<Item = (Gid, &Work)> {
        let branches = self.branches.iter();
        branches.filter_map(|(&gid, branch)| Some((gid, branch.waiting.as_ref()?)))
    }

    fn branch(&mut self, gid: Gid) -> &mut Branch {
        self.branches.get_mut(&gid).expect("the branch is open")
    }

    /// The committed balance with the transaction's own changes on top.
    fn balance(&self, gid: Gid, account: &Account) -> Option<i64> {
        let changes = self.branches.get(&gid).into_iter().flat_map(|b| &b.changes);
        changes
            .filter(|change| change.account == *account)
            .fold(self.accounts.balance(account), redo)
    }
}

// Silence and doubt.
impl Participant {
    fn restart_silence(&self, cx: &mut Ctx<'_, Self>, gid: Gid) {
        if cx.cfg().recovers && self.branches.contains_key(&gid) {
            cx.set_timer(Timer::Silence(gid), cx.cfg().silence);
        }
    }

    fn on_silence(&mut self, cx: &mut Ctx<'_, Self>, gid: Gid) {
        self.reject_waiting(cx, gid);
        match self.branches.get(&gid) {
            Some(branch) if branch.prepared => {
                cx.send(gid.coordinator, Msg::Inquiry(gid));
                cx.send_all(&branch.participants, Msg::Inquiry(gid));
                self.restart_silence(cx, gid);
            }
            Some(_) => self.abort(cx, gid),
            None => {}
        }
    }

    /// Tells another bank the decision, if this one has proof of it.
    fn on_inquiry(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, gid: Gid) {
        self.reject_waiting(cx, gid);
        let decision = match self.branches.get(&gid) {
            Some(branch) if !branch.prepared => {
                self.abort(cx, gid);
                Decision::Abort
            }
            None if self.committed.contains(gid) || self.accounts.has_writer(gid) => {
                Decision::Commit
            }
            _ => return,
        };
        cx.send(from, Msg::Request(gid, Request::Finish(decision)));
    }
}

// The disk.
impl Participant {
    /// Logs something that has already happened in memory.
    fn log(&mut self, cx: &mut Ctx<'_, Self>, record: Record) {
        self.last_record += 1;
        node::append_record(&mut cx.disk(), LOG_FILE, &(self.last_record, &record));
        // An abort rides on the next sync, which comes before any new promise of its accounts.
        if !matches!(record, Record::Aborted(_)) {
            cx.disk().sync(LOG_FILE);
        }
        if cx.disk().len(LOG_FILE).unwrap_or(0) > cx.cfg().log_limit {
            self.checkpoint(cx);
        }
    }

    fn checkpoint(&self, cx: &mut Ctx<'_, Self>) {
        let prepared = self.branches.iter().filter(|(_, branch)| branch.prepared);
        let checkpoint = Checkpoint {
            last_record: self.last_record,
            accounts: self.accounts.clone(),
            promises: prepared.map(|(&gid, _)| self.promise(gid)).collect(),
            committed: self.committed.clone(),
        };
        files::write_value(cx, CHECKPOINT_FILE, &checkpoint);
        cx.disk().truncate(LOG_FILE, 0);
        cx.disk().sync(LOG_FILE);
    }

    fn promise(&self, gid: Gid) -> Promise {
        let branch = &self.branches[&gid];
        Promise {
            gid,
            changes: branch.changes.clone(),
            reads: self.locks.held(gid, Mode::Shared),
            participants: branch.participants.clone(),
            label: branch.label.clone(),
        }
    }

    fn replay(&mut self, cx: &mut Ctx<'_, Self>, record: Record) {
        match record {
            Record::Prepared(promise) => self.restore(cx, promise),
            Record::Committed(gid, changes) => self.apply(cx, gid, &changes),
            Record::Aborted(gid) => self.end(cx, gid),
        }
    }

    fn restore(&mut self, cx: &mut Ctx<'_, Self>, promise: Promise) {
        for change in &promise.changes {
            self.locks
                .grant(&change.account, promise.gid, Mode::Exclusive);
        }
        for account in &promise.reads {
            self.locks.grant(account, promise.gid, Mode::Shared);
        }
        let branch = Branch {
            changes: promise.changes,
            prepared: true,
            participants: promise.participants,
            label: promise.label,
            ..Branch::default()
        };
        self.branches.insert(promise.gid, branch);
        self.restart_silence(cx, promise.gid);
    }
}

/// Repeats a change that has worked before. Its lock has kept the starting balance the same.
fn redo(balance: Option<i64>, change: &Statement) -> Option<i64> {
    change
        .action
        .apply(balance)
        .expect("a locked balance changed")
}

impl Node for Participant {
    type Config = ParticipantConfig;
    type Msg = Msg;
    type Timer = Timer;
    type Op = (Gid, Request);
    type Ret = Reply;
    type View = ParticipantView;

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        let mut bank = Participant {
            accounts: Accounts::new(&cx.cfg().accounts),
            branches: BTreeMap::new(),
            locks: LockTable::default(),
            ended: Recent::default(),
            committed: Recent::default(),
            last_record: 0,
        };
        if let Some(checkpoint) = files::read_value::<_, Checkpoint>(cx, CHECKPOINT_FILE) {
            bank.last_record = checkpoint.last_record;
            bank.accounts = checkpoint.accounts;
            bank.committed = checkpoint.committed;
            for promise in checkpoint.promises {
                bank.restore(cx, promise);
            }
        }
        for (number, record) in files::read_log::<_, (u64, Record)>(cx, LOG_FILE) {
            if number > bank.last_record {
                bank.last_record = number;
                bank.replay(cx, record);
            }
        }
        bank
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, msg: Msg) {
        match msg {
            Msg::Request(gid, request) => self.handle(cx, Caller::Node(from), gid, request),
            Msg::Inquiry(gid) if cx.cfg().recovers => self.on_inquiry(cx, from, gid),
            _ => {}
        }
        self.wake(cx);
    }

    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, timer: Timer) {
        match timer {
            Timer::Silence(gid) => self.on_silence(cx, gid),
            Timer::LockWait(gid) => self.on_lock_wait(cx, gid),
            _ => {}
        }
        self.wake(cx);
    }

    /// Handles a request from the server that wraps this bank. It works like a [`Msg::Request`],
    /// but the reply goes to `cx.ret`, and an abort gets a reply too.
    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, (gid, request): (Gid, Request)) {
        self.handle(cx, Caller::Session(id), gid, request);
        self.wake(cx);
    }

    fn on_cancel(&mut self, cx: &mut Ctx<'_, Self>, id: OpId) {
        let cancelled = self
            .waiting()
            .find(|(_, work)| work.caller == Caller::Session(id));
        if let Some((gid, _)) = cancelled {
            self.abort(cx, gid);
        }
        self.wake(cx);
    }

    fn view(&self, _now: LocalTime) -> ParticipantView {
        let branches = self.branches.iter().map(|(&gid, branch)| BranchView {
            gid,
            prepared: branch.prepared,
            writes: self.locks.held(gid, Mode::Exclusive),
            reads: self.locks.held(gid, Mode::Shared),
            label: branch.label.clone(),
        });
        ParticipantView {
            accounts: self.accounts.rows().collect(),
            branches: branches.collect(),
            waiting: self.waiting().map(|(gid, _)| gid).collect(),
        }
    }
}

// `bank-server` needs these to run SQL on the bank.
impl Participant {
    /// Stores `text` with the transaction, as its [`BranchView::label`]. If the transaction hasn't
    /// done any work here, this starts it. Once it's prepared, the text survives a crash.
    pub fn label(&mut self, gid: Gid, text: &str) {
        self.branches.entry(gid).or_default().label = text.to_string();
    }

    /// Whether the account exists, as this transaction sees it. The bank may not know `gid` yet.
    pub fn sees(&self, gid: Gid, account: &Account) -> bool {
        self.balance(gid, account).is_some()
    }

    /// All the accounts that this transaction [sees](Participant::sees).
    pub fn visible(&self, gid: Gid) -> BTreeSet<Account> {
        let committed = self.accounts.rows().map(|row| row.account);
        let changes = self.branches.get(&gid).into_iter().flat_map(|b| &b.changes);
        committed
            .chain(changes.map(|change| change.account.clone()))
            .filter(|account| self.sees(gid, account))
            .collect()
    }
}
