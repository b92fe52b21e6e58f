//! Stage 1: sends a bank long mixes of requests and crashes, and compares it with a model of the
//! rules after each one.

use super::{EFFECTS, configured};
use crate::support::*;
use dist_commit::{
    Account, Accounts, Action, CHECKPOINT_FILE, Cast, Decision, Gid, LOG_FILE, Msg, Op, Refused,
    Reply, Request, Row, Statement, Vote,
};
use sim::internal::Map;
use sim::{Kept, Script, Test, ms};

const MAX_PREPARED: usize = 2;
const REQUESTS_PER_RUN: usize = 30;

/// Checks every reply, and what the bank's view shows afterward.
pub fn every_request_follows_the_rules(t: &mut Test) {
    runs(t, 1 << 20, Run::sends);
}

/// Like [`every_request_follows_the_rules`], for a bank that can't vote or finish yet.
pub fn all_work_follows_the_rules(t: &mut Test) {
    runs(t, 1 << 20, |run, w, gid, request| {
        if matches!(request, Request::Work { .. }) {
            run.sends(w, gid, request);
        }
    });
}

/// Checks how many syncs each request costs.
pub fn no_request_syncs_too_often(t: &mut Test) {
    runs(t, 1 << 20, Run::counts_syncs);
}

/// Crashes the bank again and again, so that it also has to recover what it wrote after a recovery.
pub fn every_restart_finds_the_same(t: &mut Test, log_limit: u64) {
    runs(t, log_limit, Run::may_crash);
}

fn runs(t: &mut Test, log_limit: u64, send: fn(&mut Run, &mut Script<Cast>, Gid, Request)) {
    let scene = configured(|cfg| (cfg.log_limit, cfg.max_prepared) = (log_limit, MAX_PREPARED));
    for seed in 0..30 {
        t.script(&scene.clone().success(has_rows), (), |w| {
            let accounts = Accounts::new(&bank_config(1, A).accounts);
            let model = Model { accounts, branches: Map::new(), aborted: Map::new() };
            let mut run = Run { dice: Dice::new(seed + log_limit), model, started: 0 };
            let first = run.new_gid();
            run.sends(w, first, work(1, &[add(A, 1)]));
            for _ in 0..REQUESTS_PER_RUN {
                let (gid, request) = run.next_request();
                send(&mut run, w, gid, request);
            }
        });
    }
}

#[derive(Clone, Default)]
struct Branch {
    step: u32,
    writes: Map<Account, Option<i64>>,
    prepared: bool,
}

/// What the rules say that the bank has.
#[derive(Clone)]
struct Model {
    accounts: Accounts,
    branches: Map<Gid, Branch>,
    /// The aborted transactions that a crash may bring back as prepared.
    aborted: Map<Gid, Branch>,
}

impl Model {
    /// Carries out a request. Returns the reply, and the rule that calls for it.
    fn handle(&mut self, gid: Gid, request: &Request) -> (Option<Reply>, &'static str) {
        match request {
            Request::Work { step, statements } => self.work(gid, *step, statements),
            Request::Prepare { .. } => {
                let (vote, rule) = self.vote(gid);
                (Some(Reply::Vote(vote)), rule)
            }
            Request::Finish(Decision::Commit) => {
                let branch = self.branches.remove(&gid).unwrap_or_default();
                self.confirm_aborts(&branch);
                for (account, balance) in branch.writes {
                    self.accounts.commit(&account, balance, gid);
                }
                let rule = "a commit applies the transaction's changes and frees its locks";
                (Some(Reply::Finished(Decision::Commit)), rule)
            }
            Request::Finish(Decision::Abort) => {
                if let Some(branch) = self.branches.remove(&gid).filter(|branch| branch.prepared) {
                    self.aborted.insert(gid, branch);
                }
                (None, "an abort ends the transaction, and gets no reply")
            }
        }
    }

    fn work(
        &mut self,
        gid: Gid,
        step: u32,
        statements: &[Statement],
    ) -> (Option<Reply>, &'static str) {
        let refused = |why| Some(Reply::Refused(why));
        let mut branch = self.branches.get(&gid).cloned().unwrap_or_default();
        if branch.prepared {
            return (
                refused(Refused::InUse),
                "further work leaves a prepared transaction as it is",
            );
        }
        if step <= branch.step {
            return (None, "a step that the bank has already seen is ignored");
        }

        self.branches.remove(&gid);
        if step > branch.step + 1 {
            return (refused(Refused::Lost), "a missing step ends the transaction");
        }

        let mut rows = Vec::new();
        for Statement { account, action } in statements {
            let is_locked = self.branches.values().any(|other| other.writes.contains_key(account));
            if action.writes() && is_locked {
                let rule = "a write to a locked account gets `Locked`, whatever else is wrong with \
                            it, and that ends the transaction";
                return (refused(Refused::Locked), rule);
            }
            let own = branch.writes.get(account).copied();
            let balance = match action.apply(own.unwrap_or(self.accounts.balance(account))) {
                Ok(balance) => balance,
                Err(why) => return (refused(why), "a rejected statement ends the transaction"),
            };
            if action.writes() {
                branch.writes.insert(account.clone(), balance);
            }
            let writer = self.accounts.writer(account);
            rows.push(Row { account: account.clone(), balance, writer });
        }
        self.branches.insert(gid, Branch { step, ..branch });
        let rule = "any work starts a branch, which only sees committed changes and its own, and \
                    locks what it writes";
        (Some(Reply::Rows { step, rows }), rule)
    }

    fn vote(&mut self, gid: Gid) -> (Vote, &'static str) {
        let Some(mut branch) = self.branches.remove(&gid) else {
            return (Vote::No, "a transaction that the bank doesn't know gets a no");
        };
        if self.branches.values().filter(|other| other.prepared).count() >= MAX_PREPARED {
            return (
                Vote::No,
                "a bank with `max_prepared` others votes no, and ends the transaction",
            );
        }
        branch.prepared = true;
        self.confirm_aborts(&branch);
        self.branches.insert(gid, branch);
        (
            Vote::Yes,
            "a bank with fewer than `max_prepared` others votes yes, as often as it's asked",
        )
    }

    /// No crash may undo an abort on the accounts of `durable` anymore.
    fn confirm_aborts(&mut self, durable: &Branch) {
        let is_taken = |account: &Account| durable.writes.contains_key(account);
        self.aborted.retain(|_, aborted| !aborted.writes.keys().any(is_taken));
    }

    fn describe(&self) -> String {
        let branches = self.branches.iter();
        let branches =
            branches.map(|(gid, b)| (*gid, b.prepared, b.writes.keys().cloned().collect()));
        describe(self.accounts.rows().collect(), branches.collect())
    }
}

/// Describes the committed balances, and each branch with whether it's prepared and its locks.
fn describe(rows: Vec<Row>, branches: Vec<(Gid, bool, Vec<Account>)>) -> String {
    let mut parts = Vec::new();
    for Row { account, balance, writer } in rows {
        let writer = writer.map(|gid| format!(" (written by {gid})")).unwrap_or_default();
        parts.push(format!("{account} {}{writer}", balance.unwrap_or(0)));
    }
    for (gid, prepared, writes) in branches {
        let state = if prepared { "prepared" } else { "open" };
        parts.push(format!("{gid} is {state} and holds {writes:?}"));
    }
    parts.join(", ")
}

fn describe_bank(w: &Script<Cast>) -> String {
    let bank = see_bank(w, A);
    let branches = bank.branches.into_iter().map(|b| (b.gid, b.prepared, b.writes));
    describe(bank.accounts, branches.collect())
}

struct Run {
    dice: Dice,
    model: Model,
    started: u32,
}

impl Run {
    /// Neighbors share their number, so that only the complete ID tells them apart. Replies go to
    /// the client, which sends the requests, whichever coordinator the ID names.
    fn new_gid(&mut self) -> Gid {
        self.started += 1;
        let coordinator = if self.started % 4 < 2 { CLIENT } else { COORDINATOR };
        Gid { epoch: 1 + self.started % 2, seq: 1 + self.started / 4, coordinator }
    }

    fn next_request(&mut self) -> (Gid, Request) {
        let open: Vec<Gid> = self.model.branches.keys().copied().collect();
        if self.dice.below(4) >= open.len() {
            return (self.new_gid(), self.work(1));
        }

        let gid = self.dice.pick(&open);
        let Branch { step, prepared, .. } = self.model.branches[&gid];
        let request = match self.dice.below(12) {
            0..=3 => prepare(),
            4..=6 => Request::Finish(Decision::Commit),
            7 => Request::Finish(Decision::Abort),
            8 if !prepared => work(self.dice.pick(&[1, step]), &[add(A, 1)]),
            9 => self.work(step + 2),
            _ => self.work(step + 1),
        };
        (gid, request)
    }

    fn work(&mut self, step: u32) -> Request {
        use Action::{Add, Close, Open, Read, Set, Share};
        let mut jobs = Vec::new();
        for _ in 0..self.dice.pick(&[0, 1, 1, 1, 2, 2]) {
            let account = self.dice.pick(&["a1", "a2", "a3"]);
            let actions: &[Action] = match self.model.accounts.balance(&Account::from(account)) {
                Some(_) => {
                    &[Add(7), Add(3), Add(-10), Add(0), Add(-500), Set(50), Close, Read, Share]
                }
                None => &[Open(20), Open(20), Open(20), Add(1)],
            };
            jobs.push(named(A, account, self.dice.pick(actions)));
        }
        work(step, &jobs)
    }

    fn sends(&mut self, w: &mut Script<Cast>, gid: Gid, request: Request) {
        let (wanted, rule) = self.model.handle(gid, &request);
        let reply = ask(w, A, gid, request);
        if wanted.is_some() {
            replied(w, reply.is_some(), &format!("the last request for {gid}"));
        }
        w.expect_eq(reply, wanted, format!("{rule}. The reply to the last request for {gid}"));
        let text = format!("{rule}. The bank after the last request for {gid}");
        w.expect_eq(describe_bank(w), self.model.describe(), text);
    }

    fn counts_syncs(&mut self, w: &mut Script<Cast>, gid: Gid, request: Request) {
        let was_prepared = self.model.branches.get(&gid).is_some_and(|branch| branch.prepared);
        let before = w.count_syncs(A);
        let limit = match self.model.handle(gid, &request).0 {
            Some(Reply::Vote(Vote::Yes)) if !was_prepared => 1,
            Some(Reply::Finished(_)) => 1,
            _ => 0,
        };
        ask(w, A, gid, request);
        let syncs = w.count_syncs(A) - before;
        let text = "only a first yes and a commit cost a sync, and only one";
        w.expect(syncs <= limit, format!("{text}, but the last request for {gid} cost {syncs}"));
    }

    /// Sends the request, and sometimes crashes the bank during or after its handler.
    fn may_crash(&mut self, w: &mut Script<Cast>, gid: Gid, request: Request) {
        if matches!(request, Request::Work { .. }) || self.dice.below(2) == 0 {
            return self.sends(w, gid, request);
        }

        let mut before = self.model.clone();
        self.model.handle(gid, &request);
        w.pause_at_effect(A, self.dice.pick(&[1, 2, 3, 4, 5, 6, EFFECTS, EFFECTS]));
        let is_answered = ask(w, A, gid, request).is_some();
        let torn = Kept { whole: 0, torn: 5 };
        let kept_file = self.dice.pick(&[LOG_FILE, CHECKPOINT_FILE]);
        let kept = self.dice.pick(&[Kept::SYNCED, Kept::ALL, torn]);
        w.crash_keeping(A, |file| if file == kept_file { kept } else { Kept::SYNCED });
        w.restart(A);

        // Without a reply, the request may not have taken effect.
        let may_return = if is_answered { &self.model.aborted } else { &before.aborted };
        let mut undone = promises(w, A);
        undone.retain(|gid| may_return.contains_key(gid) || self.model.aborted.contains_key(gid));
        for gid in undone {
            aborts(w, A, gid);
        }
        for model in [&mut before, &mut self.model] {
            model.branches.retain(|_, branch| branch.prepared);
        }
        if !is_answered && describe_bank(w) == before.describe() {
            self.model = before;
        }
        let text = "a restart should find each commit exactly once, each prepared transaction with \
                    its locks, no unprepared work, and no aborted transaction whose accounts \
                    another one has prepared or committed since. The bank";
        w.expect_eq(describe_bank(w), self.model.describe(), text);
    }
}

/// Checks that a bank of this stage only reacts to requests.
pub fn other_messages_are_ignored(t: &mut Test) {
    t.script(&by_hand(&[A]).success(has_rows), (), |w| {
        does(w, tx(1), 1, &[add(A, -10)]);
        for msg in [Msg::Inquiry(tx(1)), Msg::Reply(tx(1), Reply::Finished(Decision::Commit))] {
            w.op(CLIENT, Op::Say(A, msg));
        }
        w.run_for(ms(5));
        let text = "in this stage, the bank should only reply to requests. It got one request and \
                    two other messages. The number of messages that it sent";
        w.expect_eq(w.count_sent(A, CLIENT, |_| true), 1, text);
        does(w, tx(1), 2, &[add(A, -10)]);
    });
}
