//! Stage 4: sends a bank mixes of conflicting work, ends transactions in every way, and compares
//! who holds and who waits with a model of the rules after each event.

use crate::support::*;
use dist_commit::{
    Action, Cast, CastConfig, Decision, Gid, Job, Msg, Op, Refused, Reply, Request, Timer,
};
use node::OpId;
use sim::internal::{Map, Set};
use sim::{Kept, Script, Test, ms};
use std::time::Duration;

const MAX_PREPARED: usize = 2;
/// Long enough that no work gives up while a run is still sending requests.
const LOCK_PATIENCE: Duration = ms(10_000);

/// Checks the locks and the queue after every event.
pub fn work_waits_exactly_as_long_as_it_must(t: &mut Test) {
    runs(t, 30, |_, _| {});
}

/// Leaves the bank alone after a short run, and checks who gives up.
pub fn no_cycle_remains(t: &mut Test) {
    runs(t, 14, |w, model| {
        w.run_for(LOCK_PATIENCE * 3 / 2);
        let gave_up = |work: &&Work| heard(w, work.id) == Some(Reply::Refused(Refused::Deadlock));
        let victims: Vec<Gid> = model.queue.iter().filter(gave_up).map(|work| work.gid).collect();
        if let Some(oldest) = model.branches.keys().next() {
            w.expect(!victims.contains(oldest), format!("{oldest} is the oldest, but it gave up"));
        }

        // Work that doesn't wait for anything in `stuck` isn't on a cycle.
        let mut stuck: Map<Gid, Vec<Gid>> =
            (0..model.queue.len()).map(|at| (model.queue[at].gid, model.blockers(at))).collect();
        stuck.retain(|gid, _| !victims.contains(gid));
        for _ in 0..model.queue.len() {
            let waiting: Vec<Gid> = stuck.keys().copied().collect();
            stuck.retain(|_, blockers| blockers.iter().any(|other| waiting.contains(other)));
        }
        let text = "some transactions have waited for each other for longer than `lock_patience`, \
                    and none of them gave up. Who waits for whom";
        w.expect(stuck.is_empty(), format!("{text}: {stuck:?}"));
    });
}

fn runs(t: &mut Test, events: usize, at_end: fn(&mut Script<Cast>, &Model)) {
    for seed in 0..80 {
        let scene = wide(manual(locking())).success(has_rows).configured(|_, cfg| {
            if let CastConfig::Participant(cfg) = cfg {
                cfg.max_prepared = MAX_PREPARED;
                cfg.lock_patience = LOCK_PATIENCE;
                cfg.log_limit = if seed % 2 == 0 { 1 << 20 } else { 0 };
            }
        });
        t.script(&scene, (), |w| {
            let (mut dice, mut model) = (Dice::new(seed), Model::default());
            for _ in 0..events {
                let event = model.next_event(w, &mut dice);
                w.run_for(ms(3));
                model.compare(w, &event);
            }
            at_end(w, &model);
        });
    }
}

#[derive(Default)]
struct Branch {
    step: u32,
    /// The accounts that it has locked, each with whether the lock is exclusive.
    locks: Map<String, bool>,
    prepared: bool,
}

struct Work {
    gid: Gid,
    id: OpId,
    statements: usize,
    /// The locks that it still needs, in order.
    wants: Vec<(String, bool)>,
}

/// What the rules say that the bank has.
#[derive(Default)]
struct Model {
    branches: Map<Gid, Branch>,
    /// Unanswered work, in the order it arrived.
    queue: Vec<Work>,
    /// The transactions that have started, whether or not they're still open.
    used: Set<Gid>,
    /// The transactions that have ended since the bank's last start.
    ended: Vec<Gid>,
}

fn says(w: &mut Script<Cast>, gid: Gid, request: Request) {
    w.op(CLIENT, Op::Say(A, Msg::Request(gid, request)));
}

impl Model {
    /// Causes an event at the bank and in the model, and returns its description.
    fn next_event(&mut self, w: &mut Script<Cast>, dice: &mut Dice) -> String {
        let open: Vec<Gid> = self.branches.keys().copied().collect();
        if dice.below(6) >= open.len() {
            // The order of arrival says nothing about a transaction's age.
            let unused: Vec<Gid> =
                (1..=40).map(tx).filter(|gid| !self.used.contains(gid)).collect();
            return self.sends_work(w, dice, &unused);
        }

        let is_idle = |gid: &Gid| !self.is_waiting(*gid) && !self.branches[gid].prepared;
        let idle: Vec<Gid> = open.iter().copied().filter(is_idle).collect();
        match dice.below(20) {
            0..=7 if !idle.is_empty() => self.sends_work(w, dice, &idle),
            8 if !self.ended.is_empty() => {
                let gid = dice.pick(&self.ended);
                says(w, gid, work(1, &[add(A, 1)]));
                format!("a late copy of the work of {gid}, which has ended")
            }
            9 => self.restarts(w),
            _ => {
                let gid = dice.pick(&open);
                self.tries_to_end(w, dice, gid)
            }
        }
    }

    fn sends_work(&mut self, w: &mut Script<Cast>, dice: &mut Dice, gids: &[Gid]) -> String {
        let gid = dice.pick(gids);
        let (mut jobs, mut wants) = (Vec::<Job>::new(), Vec::new());
        for _ in 0..=dice.below(2) {
            let account = dice.pick(&["a0", "a1", "a2"]);
            let action = dice.pick(&[Action::Share, Action::Add(1)]);
            jobs.push(named(A, account, action));
            wants.push((account.to_owned(), action.writes()));
        }
        if dice.below(4) == 0 {
            jobs.insert(dice.below(jobs.len()), named(A, "a0", Action::Read));
        }

        self.used.insert(gid);
        let branch = self.branches.entry(gid).or_default();
        branch.step += 1;
        let id = asks(w, A, gid, work(branch.step, &jobs));
        self.queue.push(Work { gid, id, statements: jobs.len(), wants });
        format!("new work for {gid}")
    }

    fn tries_to_end(&mut self, w: &mut Script<Cast>, dice: &mut Dice, gid: Gid) -> String {
        let promised = self.branches.values().filter(|branch| branch.prepared).count();
        let is_waiting = self.is_waiting(gid);
        let branch = self.branches.entry(gid).or_default();
        let is_idle = !is_waiting && !branch.prepared;
        let (event, ends) = match dice.below(9) {
            0 => {
                says(w, gid, Request::Finish(Decision::Abort));
                ("an abort", true)
            }
            1 => {
                says(w, gid, Request::Finish(Decision::Commit));
                ("a commit", true)
            }
            2 => {
                w.op(CLIENT, Op::Say(A, Msg::Inquiry(gid)));
                ("an inquiry", !branch.prepared)
            }
            3 => {
                w.fire(A, &Timer::Silence(gid));
                ("`Timer::Silence`", !branch.prepared)
            }
            4 if is_idle => {
                says(w, gid, work(branch.step + 1, &[named(A, "nobody", Action::Read)]));
                ("a rejected statement", true)
            }
            5 if is_idle => {
                says(w, gid, work(branch.step + 2, &[]));
                ("a missing step", true)
            }
            4 | 5 => {
                says(w, gid, work(branch.step, &[add(A, 1)]));
                ("a repeated step", false)
            }
            _ => {
                says(w, gid, prepare());
                let has_written = branch.locks.values().any(|is_exclusive| *is_exclusive);
                branch.prepared |= is_idle && has_written && promised < MAX_PREPARED;
                ("a request to prepare", !branch.prepared)
            }
        };
        if ends {
            self.branches.remove(&gid);
            self.queue.retain(|work| work.gid != gid);
            self.ended.push(gid);
        }
        let effect = if ends { "ends" } else { "doesn't end" };
        format!("{event}, which {effect} {gid}")
    }

    fn restarts(&mut self, w: &mut Script<Cast>) -> String {
        w.crash_keeping(A, |_| Kept::ALL);
        w.restart(A);
        self.branches.retain(|_, branch| branch.prepared);
        self.queue.clear();
        self.ended.clear();
        // A crash may undo an abort.
        for gid in promises(w, A) {
            if !self.branches.contains_key(&gid) {
                aborts(w, A, gid);
            }
        }
        "a restart, which prepared transactions survive with all their locks".to_owned()
    }

    fn is_waiting(&self, gid: Gid) -> bool {
        self.queue.iter().any(|work| work.gid == gid)
    }

    /// The transactions that keep the work at this position from its next lock.
    fn blockers(&self, at: usize) -> Vec<Gid> {
        let work = &self.queue[at];
        let Some((account, is_exclusive)) = work.wants.first() else { return Vec::new() };
        let mut blockers = Vec::new();
        for (gid, branch) in self.branches.iter() {
            let conflicts = branch.locks.get(account).is_some_and(|held| *held || *is_exclusive);
            if *gid != work.gid && conflicts {
                blockers.push(*gid);
            }
        }
        if !self.branches[&work.gid].locks.contains_key(account) {
            for earlier in &self.queue[..at] {
                let (wanted, wants_exclusive) = &earlier.wants[0];
                if wanted == account && (*wants_exclusive || *is_exclusive) {
                    blockers.push(earlier.gid);
                }
            }
        }
        blockers
    }

    /// Lets all work take the locks that it can, and returns the work that's done.
    fn run_queue(&mut self) -> Vec<Work> {
        let mut done = Vec::new();
        while let Some(at) = (0..self.queue.len()).find(|at| self.blockers(*at).is_empty()) {
            let work = &mut self.queue[at];
            let (account, is_exclusive) = work.wants.remove(0);
            let locks = &mut self.branches.entry(work.gid).or_default().locks;
            *locks.entry(account).or_default() |= is_exclusive;
            if work.wants.is_empty() {
                done.push(self.queue.remove(at));
            }
        }
        done
    }

    fn compare(&mut self, w: &mut Script<Cast>, event: &str) {
        let done = self.run_queue();
        let bank = see_bank(w, A);
        let open: Vec<Gid> = bank.branches.iter().map(|branch| branch.gid).collect();
        let wanted: Vec<Gid> = self.branches.keys().copied().collect();
        w.expect_eq(open, wanted, format!("the open transactions after {event}"));

        for branch in &bank.branches {
            let gid = branch.gid;
            let shared = branch.reads.iter().map(|account| (account.to_string(), false));
            let mut locks: Map<String, bool> = shared.collect();
            for account in &branch.writes {
                locks.insert(account.to_string(), true);
            }
            let seen = describe(&locks, bank.waiting.contains(&gid));
            let wanted = describe(&self.branches[&gid].locks, self.is_waiting(gid));
            let rule = "work only waits for a conflicting lock, or behind earlier work that wants \
                        one, and continues as soon as it can, in the order it arrived";
            w.expect_eq(seen, wanted, format!("{rule}. After {event}: transaction {gid}"));
        }
        w.expect_eq(
            bank.waiting.len(),
            self.queue.len(),
            format!("`waiting` after {event}: its length"),
        );

        for work in done {
            let rows = left_by(w, work.gid, heard(w, work.id)).len();
            let text = format!("the work of {} gets one row for each statement. Rows", work.gid);
            w.expect_eq(rows, work.statements, text);
        }
    }
}

fn describe(locks: &Map<String, bool>, is_waiting: bool) -> String {
    let mut parts = vec![if is_waiting { "waiting" } else { "not waiting" }.to_owned()];
    for (account, is_exclusive) in locks.iter() {
        parts.push(format!("{} {account}", if *is_exclusive { "has written" } else { "shares" }));
    }
    parts.join(", ")
}
