//! A bank. It does a transaction's work, promises to commit it, and carries out the decision.
//!
//! There is no lock table: an account is locked because some branch mentions it. The only file is
//! the log, which a checkpoint replaces with a single record.

use crate::{
    Account, Accounts, Action, BranchView, Decision, Gid, LOG_FILE, Msg, ParticipantConfig,
    ParticipantView, Recent, Refused, Reply, Request, Row, Statement, Timer, Vote,
};
use node::{Addr, Ctx, LocalTime, Node, OpId};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet, VecDeque};

/// New balances. `None` closes the account.
type Writes = BTreeMap<Account, Option<i64>>;

/// How far a transaction has come at this bank.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
enum State {
    /// It has received this many steps of work, and the bank may still drop it.
    Working { steps: u32 },
    /// The bank has voted yes.
    Prepared { participants: BTreeSet<Addr> },
}

/// This bank's part of a transaction.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
struct Branch {
    state: State,
    writes: Writes,
    /// The accounts on which it holds a shared lock.
    reads: BTreeSet<Account>,
    label: String,
}

impl Branch {
    fn new() -> Self {
        Branch {
            state: State::Working { steps: 0 },
            writes: Writes::new(),
            reads: BTreeSet::new(),
            label: String::new(),
        }
    }

    fn is_prepared(&self) -> bool {
        matches!(self.state, State::Prepared { .. })
    }

    /// The strongest lock that this branch has on the account.
    fn lock_on(&self, account: &Account) -> Option<Lock> {
        if self.writes.contains_key(account) {
            Some(Lock::Exclusive)
        } else {
            self.reads.contains(account).then_some(Lock::Shared)
        }
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Lock {
    Shared,
    Exclusive,
}

impl Lock {
    fn needed_for(cfg: &ParticipantConfig, action: Action) -> Option<Lock> {
        match action {
            Action::Share if cfg.serializable => Some(Lock::Shared),
            Action::Share | Action::Read => None,
            _ => Some(Lock::Exclusive),
        }
    }

    fn conflicts_with(self, other: Lock) -> bool {
        self == Lock::Exclusive || other == Lock::Exclusive
    }
}

/// An entry in the log.
#[derive(Debug, Serialize, Deserialize)]
enum Record {
    /// Stands in for all earlier records, so it only ever comes first.
    Checkpoint {
        accounts: Accounts,
        prepared: BTreeMap<Gid, Branch>,
        committed: Recent,
    },
    Prepared(Gid, Branch),
    /// Carries the balances, so a one-phase commit needs no other record.
    Committed(Gid, Writes),
    Aborted(Gid),
}

/// Who gets the reply to a request.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Caller {
    Peer(Addr),
    Session(OpId),
}

impl Caller {
    fn reply(self, cx: &mut Ctx<'_, Participant>, gid: Gid, reply: Reply) {
        match self {
            Caller::Peer(to) => cx.send(to, Msg::Reply(gid, reply)),
            Caller::Session(id) => cx.ret(id, reply),
        }
    }
}

/// A work request that hasn't been answered yet.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Work {
    gid: Gid,
    caller: Caller,
    step: u32,
    remaining: VecDeque<Statement>,
    rows: Vec<Row>,
}

impl Work {
    /// The lock that the next statement needs.
    fn wants(&self, cfg: &ParticipantConfig) -> Option<(&Account, Lock)> {
        let next = self.remaining.front()?;
        Some((&next.account, Lock::needed_for(cfg, next.action)?))
    }
}

/// A bank.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Participant {
    accounts: Accounts,
    branches: BTreeMap<Gid, Branch>,
    /// Work in order of arrival. Every handler ends with `run_queue`, which leaves only work that
    /// has to wait.
    queue: Vec<Work>,
    /// The transactions that committed here. Survives a crash. Empty unless the bank `recovers`.
    committed: Recent,
    /// The transactions that have ended here since the start. Empty unless the bank `recovers`.
    ended: Recent,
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
            queue: Vec::new(),
            committed: Recent::default(),
            ended: Recent::default(),
        };
        let log = node::read_records(&cx.disk(), LOG_FILE);
        assert!(!log.damaged, "broken disk: `{LOG_FILE}` is damaged");
        if log.bad_len > 0 {
            cx.disk().truncate(LOG_FILE, log.good_len);
            cx.disk().sync(LOG_FILE);
        }
        for record in log.records {
            bank.apply(cx.cfg(), record);
        }
        for gid in bank.branches.keys() {
            bank.restart_silence(cx, *gid);
        }
        bank
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, msg: Msg) {
        match msg {
            Msg::Request(gid, request) => self.handle(cx, Caller::Peer(from), gid, request),
            Msg::Inquiry(gid) if cx.cfg().recovers => self.on_inquiry(cx, from, gid),
            _ => {}
        }
        self.run_queue(cx);
    }

    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, timer: Timer) {
        match timer {
            Timer::Silence(gid) => self.on_silence(cx, gid),
            Timer::LockWait(gid) => self.on_lock_wait(cx, gid),
            _ => {}
        }
        self.run_queue(cx);
    }

    /// Handles a request from the server that wraps this bank. It works like a [`Msg::Request`],
    /// but the reply goes to `cx.ret`, and an abort gets a reply too.
    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, (gid, request): (Gid, Request)) {
        self.handle(cx, Caller::Session(id), gid, request);
        self.run_queue(cx);
    }

    fn on_cancel(&mut self, cx: &mut Ctx<'_, Self>, id: OpId) {
        if let Some(work) = self.queue.iter().find(|w| w.caller == Caller::Session(id)) {
            self.abort(cx, work.gid);
        }
        self.run_queue(cx);
    }

    fn view(&self, _now: LocalTime) -> ParticipantView {
        let branches = self.branches.iter().map(|(gid, branch)| BranchView {
            gid: *gid,
            prepared: branch.is_prepared(),
            writes: branch.writes.keys().cloned().collect(),
            reads: branch.reads.iter().cloned().collect(),
            label: branch.label.clone(),
        });
        ParticipantView {
            accounts: self.accounts.rows().collect(),
            branches: branches.collect(),
            waiting: self.queue.iter().map(|work| work.gid).collect(),
        }
    }
}

// Requests.
impl Participant {
    fn handle(&mut self, cx: &mut Ctx<'_, Self>, caller: Caller, gid: Gid, request: Request) {
        if !matches!(request, Request::Work { .. }) {
            self.reject_waiting(cx, gid);
        }
        match request {
            Request::Work { step, statements } => self.work(cx, caller, gid, step, statements),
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

    fn work(
        &mut self,
        cx: &mut Ctx<'_, Self>,
        caller: Caller,
        gid: Gid,
        step: u32,
        statements: Vec<Statement>,
    ) {
        if !self.branches.contains_key(&gid) && self.ended.covers(gid) {
            return caller.reply(cx, gid, Reply::Refused(Refused::Lost));
        }
        let is_waiting = self.is_waiting(gid);
        let branch = self.branches.entry(gid).or_insert_with(Branch::new);
        let State::Working { steps } = &mut branch.state else {
            return caller.reply(cx, gid, Reply::Refused(Refused::InUse));
        };
        if step <= *steps {
            return;
        }
        // A step can only follow one that is complete.
        if step != *steps + 1 || is_waiting {
            return self.refuse(cx, caller, gid, Refused::Lost);
        }
        *steps = step;
        self.queue.push(Work {
            gid,
            caller,
            step,
            remaining: statements.into(),
            rows: Vec::new(),
        });
        self.run_queue(cx);
        if self.is_waiting(gid) {
            if cx.cfg().serializable {
                cx.set_timer(Timer::LockWait(gid), cx.cfg().lock_patience);
            } else {
                self.refuse(cx, caller, gid, Refused::Locked);
            }
        }
    }

    /// Runs a statement whose lock is available.
    fn execute(
        &mut self,
        cfg: &ParticipantConfig,
        gid: Gid,
        statement: Statement,
    ) -> Result<Row, Refused> {
        let Statement { account, action } = statement;
        let balance = action.apply(self.balance(gid, &account))?;
        let branch = self.branches.get_mut(&gid).expect("work has a branch");
        match Lock::needed_for(cfg, action) {
            Some(Lock::Exclusive) => {
                branch.writes.insert(account.clone(), balance);
            }
            Some(Lock::Shared) => {
                branch.reads.insert(account.clone());
            }
            None => {}
        }
        Ok(Row {
            writer: self.accounts.writer(&account),
            account,
            balance,
        })
    }

    /// The balance as `gid` sees it.
    fn balance(&self, gid: Gid, account: &Account) -> Option<i64> {
        match self.branches.get(&gid).and_then(|b| b.writes.get(account)) {
            Some(own) => *own,
            None => self.accounts.balance(account),
        }
    }

    /// Answers the waiting work of a transaction that's about to end.
    fn reject_waiting(&self, cx: &mut Ctx<'_, Self>, gid: Gid) {
        if let Some(place) = self.place_of(gid) {
            let caller = self.queue[place].caller;
            caller.reply(cx, gid, Reply::Refused(Refused::Lost));
        }
    }

    fn refuse(&mut self, cx: &mut Ctx<'_, Self>, caller: Caller, gid: Gid, why: Refused) {
        self.abort(cx, gid);
        caller.reply(cx, gid, Reply::Refused(why));
    }

    fn vote(&mut self, cx: &mut Ctx<'_, Self>, gid: Gid, participants: BTreeSet<Addr>) -> Vote {
        let Some(branch) = self.branches.get(&gid) else {
            // The work may still arrive, and must not turn this no into a yes.
            self.end(cx, gid);
            return Vote::No;
        };
        if branch.is_prepared() {
            return Vote::Yes;
        }
        if self.is_waiting(gid) {
            self.abort(cx, gid);
            return Vote::No;
        }
        if cx.cfg().read_only_votes && branch.writes.is_empty() {
            self.end(cx, gid);
            return Vote::ReadOnly;
        }
        if self.prepared().count() >= cx.cfg().max_prepared {
            self.abort(cx, gid);
            return Vote::No;
        }
        let promise = Branch {
            state: State::Prepared { participants },
            ..branch.clone()
        };
        self.force(cx, Record::Prepared(gid, promise));
        Vote::Yes
    }

    /// Commits the branch, and returns how the transaction has ended here.
    fn commit(&mut self, cx: &mut Ctx<'_, Self>, gid: Gid) -> Decision {
        let decision = match self.branches.get(&gid) {
            Some(_) if self.is_waiting(gid) => Decision::Abort,
            Some(branch) => {
                self.force(cx, Record::Committed(gid, branch.writes.clone()));
                Decision::Commit
            }
            None if !cx.cfg().recovers || self.committed.covers(gid) => Decision::Commit,
            None => Decision::Abort,
        };
        self.end(cx, gid);
        decision
    }

    fn abort(&mut self, cx: &mut Ctx<'_, Self>, gid: Gid) {
        if self.branches.get(&gid).is_some_and(Branch::is_prepared) {
            // No sync: whoever takes over the locks syncs this record along with its own.
            node::append_record(&mut cx.disk(), LOG_FILE, &Record::Aborted(gid));
        }
        self.end(cx, gid);
    }

    /// Drops what's left of a transaction, and keeps it from starting again.
    fn end(&mut self, cx: &mut Ctx<'_, Self>, gid: Gid) {
        self.branches.remove(&gid);
        if let Some(place) = self.place_of(gid) {
            self.dequeue(cx, place);
        }
        if cx.cfg().recovers {
            self.ended.insert(gid);
            cx.cancel_timer(Timer::Silence(gid));
        }
    }

    fn prepared(&self) -> impl Iterator<Item = (&Gid, &Branch)> {
        self.branches.iter().filter(|(_, b)| b.is_prepared())
    }
}

// Waiting for locks.
impl Participant {
    fn place_of(&self, gid: Gid) -> Option<usize> {
        self.queue.iter().position(|work| work.gid == gid)
    }

    fn is_waiting(&self, gid: Gid) -> bool {
        self.place_of(gid).is_some()
    }

    fn dequeue(&mut self, cx: &mut Ctx<'_, Self>, place: usize) -> Work {
        let work = self.queue.remove(place);
        cx.cancel_timer(Timer::LockWait(work.gid));
        work
    }

    /// The transactions that keep the work at this place from running its next statement.
    fn blockers(&self, cfg: &ParticipantConfig, place: usize) -> Vec<Gid> {
        let work = &self.queue[place];
        let Some((account, lock)) = work.wants(cfg) else {
            return Vec::new();
        };
        let mut blockers = Vec::new();
        for (gid, branch) in &self.branches {
            let held = branch.lock_on(account);
            if *gid != work.gid && held.is_some_and(|held| held.conflicts_with(lock)) {
                blockers.push(*gid);
            }
        }
        // A holder skips the queue, which may be waiting for that very holder.
        if self.branches[&work.gid].lock_on(account).is_none() {
            for earlier in &self.queue[..place] {
                let wanted = earlier.wants(cfg);
                if wanted.is_some_and(|(a, l)| a == account && l.conflicts_with(lock)) {
                    blockers.push(earlier.gid);
                }
            }
        }
        blockers
    }

    /// Advances the earliest work that isn't blocked, again and again, until there is none.
    fn run_queue(&mut self, cx: &mut Ctx<'_, Self>) {
        let cfg = cx.cfg();
        while let Some(place) = (0..self.queue.len()).find(|p| self.blockers(cfg, *p).is_empty()) {
            let Work { gid, caller, .. } = self.queue[place];
            match self.queue[place].remaining.pop_front() {
                Some(statement) => match self.execute(cfg, gid, statement) {
                    Ok(row) => self.queue[place].rows.push(row),
                    Err(why) => self.refuse(cx, caller, gid, why),
                },
                None => {
                    let Work { step, rows, .. } = self.dequeue(cx, place);
                    caller.reply(cx, gid, Reply::Rows { step, rows });
                }
            }
        }
    }

    /// Gives up only behind an older transaction that hasn't voted. A prepared one wants no more
    /// locks, so it's on no cycle, and the youngest member of any cycle still gives up.
    fn on_lock_wait(&mut self, cx: &mut Ctx<'_, Self>, gid: Gid) {
        let Some(place) = self.place_of(gid) else {
            return;
        };
        let outranks = |other: &Gid| *other < gid && !self.branches[other].is_prepared();
        if self.blockers(cx.cfg(), place).iter().any(outranks) {
            self.refuse(cx, self.queue[place].caller, gid, Refused::Deadlock);
        } else {
            cx.set_timer(Timer::LockWait(gid), cx.cfg().lock_patience);
        }
    }
}

// Lost messages.
impl Participant {
    fn restart_silence(&self, cx: &mut Ctx<'_, Self>, gid: Gid) {
        if cx.cfg().recovers && self.branches.contains_key(&gid) {
            cx.set_timer(Timer::Silence(gid), cx.cfg().silence);
        }
    }

    fn on_silence(&mut self, cx: &mut Ctx<'_, Self>, gid: Gid) {
        self.reject_waiting(cx, gid);
        match self.branches.get(&gid).map(|branch| &branch.state) {
            Some(State::Prepared { participants }) => {
                cx.send(gid.coordinator, Msg::Inquiry(gid));
                cx.send_all(participants, Msg::Inquiry(gid));
                self.restart_silence(cx, gid);
            }
            Some(_) => self.abort(cx, gid),
            None => {}
        }
    }

    fn on_inquiry(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, gid: Gid) {
        self.reject_waiting(cx, gid);
        let decision = match self.branches.get(&gid) {
            Some(branch) if branch.is_prepared() => return,
            Some(_) => {
                self.abort(cx, gid);
                Decision::Abort
            }
            None if self.committed.contains(gid) => Decision::Commit,
            None => return,
        };
        cx.send(from, Msg::Request(gid, Request::Finish(decision)));
    }
}

// The log.
impl Participant {
    /// Carries out a record and makes it durable, with one sync even if a checkpoint is due.
    fn force(&mut self, cx: &mut Ctx<'_, Self>, record: Record) {
        node::append_record(&mut cx.disk(), LOG_FILE, &record);
        self.apply(cx.cfg(), record);
        if cx.disk().len(LOG_FILE).unwrap_or(0) > cx.cfg().log_limit {
            let checkpoint = node::record(&self.checkpoint());
            cx.disk().replace(LOG_FILE, checkpoint);
        }
        cx.disk().sync(LOG_FILE);
    }

    fn checkpoint(&self) -> Record {
        Record::Checkpoint {
            accounts: self.accounts.clone(),
            prepared: self.prepared().map(|(gid, b)| (*gid, b.clone())).collect(),
            committed: self.committed.clone(),
        }
    }

    /// Changes the memory as a record says, both when it's written and when it's replayed.
    fn apply(&mut self, cfg: &ParticipantConfig, record: Record) {
        match record {
            Record::Checkpoint {
                accounts,
                prepared,
                committed,
            } => {
                self.accounts = accounts;
                self.branches = prepared;
                self.committed = committed;
            }
            Record::Prepared(gid, branch) => {
                self.branches.insert(gid, branch);
            }
            Record::Committed(gid, writes) => {
                for (account, balance) in writes {
                    self.accounts.commit(&account, balance, gid);
                }
                if cfg.recovers {
                    self.committed.insert(gid);
                }
                self.branches.remove(&gid);
            }
            Record::Aborted(gid) => {
                self.branches.remove(&gid);
            }
        }
    }
}

// `bank-server` needs these to run SQL on the bank.
impl Participant {
    /// Stores `text` with the transaction, as its [`BranchView::label`]. If the transaction hasn't
    /// done any work here, this starts it. Once it's prepared, the text survives a crash.
    pub fn label(&mut self, gid: Gid, text: &str) {
        self.branches.entry(gid).or_insert_with(Branch::new).label = text.to_owned();
    }

    /// Whether the account exists, as this transaction sees it. The bank may not know `gid` yet.
    pub fn sees(&self, gid: Gid, account: &Account) -> bool {
        self.balance(gid, account).is_some()
    }

    /// All the accounts that this transaction [sees](Participant::sees).
    pub fn visible(&self, gid: Gid) -> BTreeSet<Account> {
        let committed = self.accounts.rows().map(|row| row.account);
        let own = self.branches.get(&gid).into_iter();
        committed
            .chain(own.flat_map(|branch| branch.writes.keys().cloned()))
            .filter(|account| self.sees(gid, account))
            .collect()
    }
}
