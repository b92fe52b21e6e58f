//! The participant's handlers. They route each message to the right task, and send the replies.
//! Provided.

use super::{Caller, Participant, ParticipantConfig};
use crate::account::{Refused, Row, Statement};
use crate::locks::Waiting;
use crate::message::{Msg, Reply, Request, Timer};
use crate::names::{Account, Decision, Gid};
use crate::view::{BranchView, ParticipantView};
use crate::write_ahead_log::LOG_FILE;
use node::{Addr, Ctx, LocalTime, Node, OpId};
use std::collections::BTreeSet;

impl Participant {
    /// Carries out a request. Replies right away, or later if the request has to wait for a lock.
    pub fn serve(&mut self, cx: &mut Ctx<'_, Self>, caller: Caller, gid: Gid, request: Request) {
        let is_work = matches!(request, Request::Work { .. });
        if !is_work && self.waiting.iter().any(|work| work.gid == gid) {
            // Its work is only partly done, so it must get neither a yes nor a commit.
            self.finish(cx, gid, Decision::Abort);
        }
        match request {
            Request::Work { step, statements } => {
                self.begin_work(cx, caller, gid, step, statements);
            }
            Request::Prepare { participants } => {
                self.accounts.begun.note_past_work(gid);
                if let Some(branch) = self.branches.get_mut(&gid) {
                    branch.participants = participants;
                }
                let vote = if cx.cfg().read_only_votes {
                    self.vote(cx, gid)
                } else {
                    self.prepare(cx, gid)
                };
                self.answer(cx, caller, gid, Reply::Vote(vote));
            }
            Request::Finish(decision) => {
                let end = match cx.cfg().recovers {
                    true => self.true_end(cx, gid, decision),
                    false => decision,
                };
                self.finish(cx, gid, decision);
                if decision == Decision::Commit || matches!(caller, Caller::Client(_)) {
                    self.answer(cx, caller, gid, Reply::Finished(end));
                }
            }
        }
        self.settle(cx, gid);
        self.restart_silence(cx, gid);
    }

    /// Stores some text with the transaction. If the transaction is prepared, the text survives a
    /// crash.
    pub fn label(&mut self, gid: Gid, text: &str) {
        self.branches.entry(gid).or_default().label = text.into();
    }

    /// Whether the account exists, as this transaction sees it. Used by the server.
    pub fn sees(&self, gid: Gid, account: &Account) -> bool {
        let own = self.branches.get(&gid);
        match own.and_then(|branch| branch.writes.get(account)) {
            Some(balance) => balance.is_some(),
            None => self.accounts.balance(account).is_some(),
        }
    }

    /// The accounts that exist as this transaction sees them, sorted by name. The server uses this
    /// to read all accounts.
    pub fn visible(&self, gid: Gid) -> BTreeSet<Account> {
        let mut names: BTreeSet<Account> = self.accounts.rows().map(|row| row.account).collect();
        let own = self.branches.get(&gid).map(|branch| &branch.writes);
        for (account, balance) in own.into_iter().flatten() {
            match balance {
                Some(_) => names.insert(account.clone()),
                None => names.remove(account),
            };
        }
        names
    }

    fn begin_work(
        &mut self,
        cx: &mut Ctx<'_, Self>,
        caller: Caller,
        gid: Gid,
        step: u32,
        statements: Vec<Statement>,
    ) {
        if cx.cfg().recovers && !self.admits_work(cx, gid, step, &statements) {
            return self.answer(cx, caller, gid, Reply::Refused(Refused::Lost));
        }
        let branch = self.branches.entry(gid).or_default();
        if branch.prepared {
            return self.answer(cx, caller, gid, Reply::Refused(Refused::InUse));
        }
        if step <= branch.step {
            return;
        }
        let lacks_one = step > branch.step + 1;
        branch.step = step;
        let work = Waiting {
            caller,
            gid,
            step,
            left: statements.into(),
            rows: Vec::new(),
            timed: false,
        };
        if lacks_one {
            self.refuse(cx, &work, Refused::Lost);
        } else if cx.cfg().serializable {
            self.go_on(cx, work);
        } else {
            self.work_at_once(cx, work);
        }
    }

    /// In stages 1 to 3: does the work right away, or rejects it.
    fn work_at_once(&mut self, cx: &mut Ctx<'_, Self>, mut work: Waiting) {
        while !work.left.is_empty() {
            if let Err(why) = self.next_statement(&mut work) {
                return self.refuse(cx, &work, why);
            }
        }
        self.done(cx, work);
    }

    /// Executes the next statement of `work`, and stores the result in `work`.
    pub(crate) fn next_statement(&mut self, work: &mut Waiting) -> Result<(), Refused> {
        if let Some(statement) = work.left.pop_front() {
            let writer = self.accounts.writer(&statement.account);
            let balance = self.execute(work.gid, &statement)?;
            let account = statement.account;
            work.rows.push(Row {
                account,
                balance,
                writer,
            });
        }
        Ok(())
    }

    /// Sends the reply for `work`, which has no statements left.
    pub(crate) fn done(&self, cx: &mut Ctx<'_, Self>, work: Waiting) {
        let Waiting {
            caller,
            gid,
            step,
            rows,
            ..
        } = work;
        self.answer(cx, caller, gid, Reply::Rows { step, rows });
    }

    /// Ends a transaction here because its `work` can't be done, and tells the caller why.
    pub(crate) fn refuse(&mut self, cx: &mut Ctx<'_, Self>, work: &Waiting, why: Refused) {
        self.finish(cx, work.gid, Decision::Abort);
        self.answer(cx, work.caller, work.gid, Reply::Refused(why));
    }

    fn answer(&self, cx: &mut Ctx<'_, Self>, caller: Caller, gid: Gid, reply: Reply) {
        match caller {
            Caller::Peer(addr) => cx.send(addr, Msg::Reply(gid, reply)),
            Caller::Client(id) => cx.ret(id, reply),
        }
    }

    /// Checks the bank's invariant: no other transaction has changed an account that `gid` has
    /// changed.
    fn check_locks(&self, gid: Gid) {
        let Some(branch) = self.branches.get(&gid) else {
            return;
        };
        for (other, held) in self.branches.iter().filter(|(other, _)| **other != gid) {
            let both = |account: &&Account| held.writes.contains_key(*account);
            if let Some(account) = branch.writes.keys().find(both) {
                // Work is checked before it can be prepared, so only a restart finds two prepared ones.
                let cause = match branch.prepared && held.prepared {
                    true => "a crash undid the abort of one of them; look at tasks 1.4 and 1.6",
                    false => "one ignored a lock; look at tasks 1.1 and 1.2, later also at 4.2",
                };
                panic!("transactions {gid} and {other} have both changed {account}: {cause}");
            }
        }
    }

    /// Runs after each step that involved `gid`.
    fn settle(&mut self, cx: &mut Ctx<'_, Self>, gid: Gid) {
        self.check_locks(gid);
        if cx.cfg().serializable && !self.waiting.is_empty() {
            self.wake(cx);
        }
        if cx.cfg().recovers && !self.branches.contains_key(&gid) {
            cx.cancel_timer(Timer::Silence(gid));
        }
        if cx.disk().len(LOG_FILE).unwrap_or(0) > cx.cfg().log_limit {
            if cx.cfg().recovers {
                // A restart finds the latest commits in the log, which is about to be emptied.
                self.store_begun(cx);
            }
            self.checkpoint(cx);
        }
    }

    fn serve_inquiry(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, gid: Gid) {
        if self.branches.get(&gid).is_some_and(|b| !b.prepared) {
            // `from` may be told to abort now. Then no copy of the work may lead to a yes here, not
            // even after a crash.
            self.never_start_again(cx, gid);
        }
        self.on_question(cx, from, gid);
        self.settle(cx, gid);
    }

    fn serve_silence(&mut self, cx: &mut Ctx<'_, Self>, gid: Gid) {
        if let Some(at) = self.waiting.iter().position(|work| work.gid == gid) {
            // Its caller may still be there, and would otherwise wait for the answer forever.
            let work = self.waiting.remove(at);
            return self.refuse(cx, &work, Refused::Lost);
        }
        self.on_silence(cx, gid);
        self.restart_silence(cx, gid);
    }

    /// Only a request and the timer itself restart [`Timer::Silence`]. If inquiries did, another
    /// bank could keep us from ever asking. If [`Timer::LockWait`] did, an abandoned transaction
    /// would keep its locks for as long as it waits.
    fn restart_silence(&self, cx: &mut Ctx<'_, Self>, gid: Gid) {
        if cx.cfg().recovers && self.branches.contains_key(&gid) {
            cx.set_timer(Timer::Silence(gid), cx.cfg().silence);
        }
    }
}

impl Node for Participant {
    type Config = ParticipantConfig;
    type Msg = Msg;
    type Timer = Timer;
    type Op = (Gid, Request);
    type Ret = Reply;
    type View = ParticipantView;

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        let bank = Participant::recover_with_begun(cx);
        if cx.cfg().recovers {
            for gid in bank.branches.keys() {
                cx.set_timer(Timer::Silence(*gid), cx.cfg().silence);
            }
        }
        bank
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, msg: Msg) {
        match msg {
            Msg::Request(gid, request) => self.serve(cx, Caller::Peer(from), gid, request),
            Msg::Inquiry(gid) if cx.cfg().recovers => self.serve_inquiry(cx, from, gid),
            _ => {}
        }
    }

    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, timer: Timer) {
        let (Timer::Silence(gid) | Timer::LockWait(gid)) = timer else {
            return;
        };
        match timer {
            Timer::Silence(_) => self.serve_silence(cx, gid),
            _ => self.on_lock_wait(cx, gid),
        }
        self.settle(cx, gid);
    }

    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, (gid, request): (Gid, Request)) {
        self.serve(cx, Caller::Client(id), gid, request);
    }

    fn on_cancel(&mut self, cx: &mut Ctx<'_, Self>, id: OpId) {
        let caller = Caller::Client(id);
        let Some(at) = self.waiting.iter().position(|work| work.caller == caller) else {
            return;
        };
        let gid = self.waiting.remove(at).gid;
        self.finish(cx, gid, Decision::Abort);
        self.settle(cx, gid);
    }

    fn view(&self, _now: LocalTime) -> ParticipantView {
        let branches = self.branches.iter();
        ParticipantView {
            accounts: self.accounts.rows().collect(),
            branches: branches
                .map(|(gid, branch)| BranchView {
                    gid: *gid,
                    prepared: branch.prepared,
                    writes: branch.writes.keys().cloned().collect(),
                    reads: branch.reads.iter().cloned().collect(),
                    label: branch.label.clone(),
                })
                .collect(),
            waiting: self.waiting.iter().map(|work| work.gid).collect(),
        }
    }
}
