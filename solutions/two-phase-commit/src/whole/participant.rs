//! A bank. It does a transaction's work, promises to commit it, and carries out the decision.

// lab: starter use crate::{
// lab: starter     Account, Accounts, BranchView, Decision, Gid, Msg, ParticipantConfig, ParticipantView, Refused,
// lab: starter     Reply, Request, Row, Statement, Timer, Vote,
// lab: starter };
// lab: starter use node::{Addr, Ctx, LocalTime, Node, OpId};
// lab: starter use std::collections::{BTreeMap, BTreeSet};
// lab: yours begin
mod disk;
mod in_doubt;
mod locks;

use crate::{
    Account, Accounts, Action, BranchView, Decision, Gid, Msg, ParticipantConfig, ParticipantView,
    Recent, Refused, Reply, Request, Row, Statement, Timer, Vote,
};
use disk::Record;
use node::{Addr, Ctx, LocalTime, Node, OpId};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet, VecDeque};

/// The new balance of each account that a transaction changed, or `None` if it closed the account.
type Writes = BTreeMap<Account, Option<i64>>;

/// What a transaction has done at this bank. Its `writes` and `reads` are also its locks, so the
/// locks end with the branch, and come back with it after a crash.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
struct Branch {
    /// The latest step of work that has arrived.
    step: u32,
    writes: Writes,
    reads: BTreeSet<Account>,
    prepared: bool,
    /// The nodes that we can ask for the decision, once we've voted yes.
    participants: BTreeSet<Addr>,
    label: String,
}

/// A step of work that hasn't been answered yet.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Work {
    caller: Caller,
    gid: Gid,
    step: u32,
    left: VecDeque<Statement>,
    rows: Vec<Row>,
}

/// Who gets the reply to a request.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Caller {
    Peer(Addr),
    Client(OpId),
}

impl Caller {
    fn reply(self, cx: &mut Ctx<'_, Participant>, gid: Gid, reply: Reply) {
        match self {
            Caller::Peer(addr) => cx.send(addr, Msg::Reply(gid, reply)),
            Caller::Client(id) => cx.ret(id, reply),
        }
    }
}
// lab: yours end

/// A bank.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Participant {
    // lab: starter // Add your state.
    // lab: yours begin
    /// The committed balances.
    accounts: Accounts,
    /// The transactions that have started here and haven't ended here yet.
    branches: BTreeMap<Gid, Branch>,
    /// Unfinished work, in the order it arrived. Between handlers, all of it is waiting for a lock.
    queue: Vec<Work>,
    /// The transactions that must not start here again (stage 3).
    started: Recent,
    /// The transactions that have committed here (stage 3).
    committed: Recent,
    /// The length of the log after the latest checkpoint since we booted.
    checkpoint_len: u64,
    // lab: yours end
}

impl Node for Participant {
    type Config = ParticipantConfig;
    type Msg = Msg;
    type Timer = Timer;
    type Op = (Gid, Request);
    type Ret = Reply;
    type View = ParticipantView;

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        // lab: starter todo!("task 1.a")
        // lab: yours begin
        let bank = Participant::recover(cx);
        for gid in bank.branches.keys() {
            bank.restart_silence(cx, *gid);
        }
        bank
        // lab: yours end
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, msg: Msg) {
        // lab: starter todo!("task 1.a")
        // lab: yours begin
        match msg {
            Msg::Request(gid, request) => self.serve(cx, Caller::Peer(from), gid, request),
            Msg::Inquiry(gid) if cx.cfg().recovers => self.on_inquiry(cx, from, gid),
            _ => {}
        }
        self.run_queue(cx);
        // lab: yours end
    }

    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, timer: Timer) {
        // lab: starter todo!("task 3.a")
        // lab: yours begin
        match timer {
            Timer::Silence(gid) => self.on_silence(cx, gid),
            Timer::LockWait(gid) => self.on_lock_wait(cx, gid),
            _ => {}
        }
        self.run_queue(cx);
        // lab: yours end
    }

    /// Handles a request from the server that wraps this bank. It works like a [`Msg::Request`],
    /// but the reply goes to `cx.ret`, and an abort gets a reply too.
    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, (gid, request): (Gid, Request)) {
        // lab: starter todo!("task 1.e")
        // lab: yours begin
        self.serve(cx, Caller::Client(id), gid, request);
        self.run_queue(cx);
        // lab: yours end
    }

    fn on_cancel(&mut self, cx: &mut Ctx<'_, Self>, id: OpId) {
        // lab: starter // There's nothing to cancel until work can wait, in stage 4.
        // lab: yours begin
        let caller = Caller::Client(id);
        if let Some(work) = self.queue.iter().find(|work| work.caller == caller) {
            self.abort(cx, work.gid, Refused::Lost);
            self.run_queue(cx);
        }
        // lab: yours end
    }

    fn view(&self, _now: LocalTime) -> ParticipantView {
        // lab: starter todo!("task 1.a")
        // lab: yours begin
        let branches = self.branches.iter().map(|(gid, branch)| BranchView {
            gid: *gid,
            prepared: branch.prepared,
            writes: branch.writes.keys().cloned().collect(),
            reads: branch.reads.iter().cloned().collect(),
            label: branch.label.clone(),
        });
        ParticipantView {
            accounts: self.accounts.rows().collect(),
            branches: branches.collect(),
            waiting: self.queue.iter().map(|work| work.gid).collect(),
        }
        // lab: yours end
    }
}

// lab: yours begin
impl Participant {
    fn serve(&mut self, cx: &mut Ctx<'_, Self>, caller: Caller, gid: Gid, request: Request) {
        // Work that is still waiting is only half done, so it must get neither a yes nor a commit.
        let is_work = matches!(request, Request::Work { .. });
        if !is_work && self.queue.iter().any(|work| work.gid == gid) {
            self.abort(cx, gid, Refused::Lost);
        }

        match request {
            Request::Work { step, statements } => {
                let work = Work {
                    caller,
                    gid,
                    step,
                    left: statements.into(),
                    rows: Vec::new(),
                };
                self.accept(cx, work);
            }
            Request::Prepare { participants } => {
                let vote = self.vote(cx, gid, participants);
                caller.reply(cx, gid, Reply::Vote(vote));
            }
            Request::Finish(Decision::Commit) => {
                let end = self.commit(cx, gid);
                caller.reply(cx, gid, Reply::Finished(end));
            }
            Request::Finish(Decision::Abort) => {
                self.abort(cx, gid, Refused::Lost);
                if let Caller::Client(id) = caller {
                    cx.ret(id, Reply::Finished(Decision::Abort));
                }
            }
        }
        self.restart_silence(cx, gid);
    }

    /// Queues `work` if it's its transaction's next step.
    fn accept(&mut self, cx: &mut Ctx<'_, Self>, work: Work) {
        let Work { caller, gid, .. } = work;
        if !self.admits(cx, &work) {
            return caller.reply(cx, gid, Reply::Refused(Refused::Lost));
        }

        let branch = self.branches.entry(gid).or_default();
        if branch.prepared {
            // The log has what we promised, and a crash would lose anything that we added to it.
            caller.reply(cx, gid, Reply::Refused(Refused::InUse));
        } else if work.step > branch.step + 1 {
            // A crash took the earlier steps. If we went on, we'd vote yes on half a transaction.
            self.abort(cx, gid, Refused::Lost);
            caller.reply(cx, gid, Reply::Refused(Refused::Lost));
        } else if work.step > branch.step {
            branch.step = work.step;
            self.queue.push(work);
            self.restart_lock_wait(cx, gid);
        }
    }

    /// Executes statements until all the remaining work has to wait. Every handler ends with this,
    /// since any of them may have added work or released a lock.
    fn run_queue(&mut self, cx: &mut Ctx<'_, Self>) {
        // Each search starts at the front, because a rejection can unblock work that we've passed.
        while let Some(at) = self.first_unblocked(cx.cfg()) {
            let gid = self.queue[at].gid;
            let Some(statement) = self.queue[at].left.pop_front() else {
                let Work {
                    caller, step, rows, ..
                } = self.queue.remove(at);
                cx.cancel_timer(Timer::LockWait(gid));
                caller.reply(cx, gid, Reply::Rows { step, rows });
                continue;
            };
            match self.execute(cx.cfg(), gid, statement) {
                Ok(row) => self.queue[at].rows.push(row),
                Err(reason) => self.abort(cx, gid, reason),
            }
        }
    }

    fn execute(
        &mut self,
        cfg: &ParticipantConfig,
        gid: Gid,
        Statement { account, action }: Statement,
    ) -> Result<Row, Refused> {
        // Unprepared branches count too. Otherwise two transfers could both start from 100, and the
        // later commit would overwrite the earlier one.
        let is_locked = self
            .branches
            .iter()
            .any(|(other, branch)| *other != gid && branch.writes.contains_key(&account));
        if action.writes() && is_locked {
            return Err(Refused::Locked);
        }

        let balance = action.apply(self.balance(gid, &account))?;
        let branch = self.branches.entry(gid).or_default();
        if action.writes() {
            branch.writes.insert(account.clone(), balance);
        } else if action == Action::Share && cfg.serializable {
            branch.reads.insert(account.clone());
        }
        Ok(Row {
            writer: self.accounts.writer(&account),
            account,
            balance,
        })
    }

    /// The account's balance as `gid` sees it, or `None` if it sees no such account.
    fn balance(&self, gid: Gid, account: &Account) -> Option<i64> {
        let branch = self.branches.get(&gid);
        let written = branch.and_then(|branch| branch.writes.get(account).copied());
        written.unwrap_or_else(|| self.accounts.balance(account))
    }

    fn vote(&mut self, cx: &mut Ctx<'_, Self>, gid: Gid, participants: BTreeSet<Addr>) -> Vote {
        // Even a reader gets a no: it has lost its locks, so what it read may have changed.
        let Some(branch) = self.branches.get(&gid) else {
            return Vote::No;
        };
        // This comes before the limit. Otherwise a repeated request to a full bank would drop a
        // branch that the coordinator may already have committed.
        if branch.prepared {
            return Vote::Yes;
        }

        // No decision follows either of these votes, so nothing else would free the locks.
        if cx.cfg().read_only_votes && branch.writes.is_empty() {
            self.abort(cx, gid, Refused::Lost);
            return Vote::ReadOnly;
        }
        let prepared = self.branches.values().filter(|other| other.prepared);
        if prepared.count() >= cx.cfg().max_prepared {
            self.abort(cx, gid, Refused::Lost);
            return Vote::No;
        }

        let promise = Branch {
            prepared: true,
            participants,
            ..branch.clone()
        };
        self.write(cx, Record::Prepared(gid, promise));
        Vote::Yes
    }

    /// Commits `gid`, prepared or not, and returns how it has really ended.
    fn commit(&mut self, cx: &mut Ctx<'_, Self>, gid: Gid) -> Decision {
        let Some(branch) = self.branches.get(&gid) else {
            return self.earlier_end(cx, gid);
        };
        self.write(cx, Record::Committed(gid, branch.writes.clone()));
        cx.cancel_timer(Timer::Silence(gid));
        Decision::Commit
    }

    /// Ends `gid` here without its changes. Any unfinished work is rejected with `reason`.
    fn abort(&mut self, cx: &mut Ctx<'_, Self>, gid: Gid, reason: Refused) {
        for work in self.queue.extract_if(.., |work| work.gid == gid) {
            work.caller.reply(cx, gid, Reply::Refused(reason.clone()));
        }
        // Without the record, a restart would find this branch prepared next to a later one that
        // has locked the same account.
        let branch = self.branches.remove(&gid);
        if branch.is_some_and(|branch| branch.prepared) {
            self.write(cx, Record::Aborted(gid));
        }
        cx.cancel_timer(Timer::Silence(gid));
        cx.cancel_timer(Timer::LockWait(gid));
    }
}

// lab: yours end
// `bank-server` needs these to run SQL on the bank.
impl Participant {
    /// Stores `text` with the transaction, as its [`BranchView::label`]. If the transaction hasn't
    /// done any work here, this starts it. Once it's prepared, the text survives a crash.
    pub fn label(&mut self, gid: Gid, text: &str) {
        // lab: starter todo!("task 1.e")
        // lab: yours begin
        self.branches.entry(gid).or_default().label = text.into();
        // lab: yours end
    }

    /// Whether the account exists, as this transaction sees it. The bank may not know `gid` yet.
    pub fn sees(&self, gid: Gid, account: &Account) -> bool {
        // lab: starter todo!("task 1.e")
        // lab: yours begin
        self.balance(gid, account).is_some()
        // lab: yours end
    }

    /// All the accounts that this transaction [sees](Participant::sees).
    pub fn visible(&self, gid: Gid) -> BTreeSet<Account> {
        // lab: starter todo!("task 1.e")
        // lab: yours begin
        let mut names: BTreeSet<Account> = self.accounts.rows().map(|row| row.account).collect();
        if let Some(branch) = self.branches.get(&gid) {
            names.extend(branch.writes.keys().cloned());
        }
        names.retain(|account| self.sees(gid, account));
        names
        // lab: yours end
    }
}
