//! Stage 2: the coordinator. It collects the votes, decides, and sends out the decision.
//!
//! We provide the handlers in `coordinator/given.rs`. They get the transaction's work done and call
//! your functions. That file also has [`Coordinator::answer`], which you can call.

mod given;

use crate::account::{Refused, Row};
use crate::decision_log::{DECISION_FILE, DecisionRecord};
use crate::message::{Job, Msg, Request, Timer};
use crate::names::{Decision, Gid, Outcome, Past, Vote};
use node::{Addr, Ctx, OpId, append_record, load, save};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
#[allow(unused_imports, reason = "your code may name the type of a timeout")]
use std::time::Duration;

pub(crate) use crate::config::CoordinatorConfig;

/// The file where `Coordinator::begin_epoch` keeps whatever it needs to know at the next start.
pub const EPOCH_FILE: &str = "epoch";

/// A transaction that hasn't been decided yet.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Undecided {
    /// Every participant that was asked to do some of the transaction's work.
    pub participants: BTreeSet<Addr>,
    /// The votes that have arrived.
    pub votes: BTreeMap<Addr, Vote>,
    client: Option<OpId>,
    left: VecDeque<Job>,
    /// The participant that is working right now, and which step of its work this is.
    working: Option<(Addr, u32)>,
    /// How many jobs each participant was asked to do.
    jobs: BTreeMap<Addr, u32>,
    rows: Vec<(Addr, Row)>,
    why: Option<Refused>,
    /// When the transaction started, if it came from [`crate::Op::Begin`].
    begun_at: Option<node::LocalTime>,
}

/// A coordinator.
///
/// Invariant: a transaction is never in both `undecided` and `committed`. If it's in neither, then
/// it was aborted or it has ended everywhere ("presumed abort").
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Coordinator {
    /// The epoch: a number that identifies this start of the coordinator.
    pub(crate) epoch: u32,
    /// The number of the latest transaction in this epoch.
    pub(crate) seq: u32,
    /// The transactions that haven't been decided yet. Each one has a timeout, but it's up to the
    /// clients to limit how many they start.
    pub(crate) undecided: BTreeMap<Gid, Undecided>,
    /// The committed transactions, each with the participants that may not know about the commit
    /// yet.
    pub(crate) committed: BTreeMap<Gid, BTreeSet<Addr>>,
    /// Commits that all their participants know about, kept for clients that ask late (stage 3).
    pub(crate) past: Past,
}

impl Coordinator {
    /// **Task 2.1** (a new epoch): returns the epoch, a number that identifies this start of the
    /// coordinator. It's greater than the epoch of every earlier start that sent a message.
    ///
    /// The epoch is part of each [`Gid`], and no transaction ID is ever used twice. That matters
    /// because a participant may still hold a transaction from before the crash, and a message
    /// about that transaction may still arrive.
    ///
    /// [`EPOCH_FILE`] is yours to use.
    fn begin_epoch(cx: &mut Ctx<'_, Self>) -> u32 {
        let last: Option<u32> = load(&cx.disk(), EPOCH_FILE);
        let epoch = last.unwrap_or(0) + 1;
        save(&mut cx.disk(), EPOCH_FILE, &epoch);
        // If a crash lost this number, the next start would reuse our identifiers, and a bank would
        // apply a new decision to an old transaction.
        cx.disk().sync(EPOCH_FILE);
        epoch
    }

    /// **Task 2.2** (ask for votes): asks every participant of `gid` for its vote, and tells it who
    /// the other participants are. At this point, `gid` has done its work and its client wants to
    /// commit.
    ///
    /// If the votes don't arrive within [`CoordinatorConfig::patience`], counted from now, the
    /// transaction is aborted. [`Timer::Undecided`] aborts it when it fires.
    fn ask_for_votes(&mut self, cx: &mut Ctx<'_, Self>, gid: Gid) {
        let Some(transaction) = self.undecided.get(&gid) else {
            return;
        };
        let participants = transaction.participants.clone();
        let prepare = Msg::Request(gid, Request::Prepare { participants });
        cx.send_all(&transaction.participants, prepare);
        // The timer has been running since the work began. Without a fresh one, slow work would
        // leave no time for the votes.
        cx.set_timer(Timer::Undecided(gid), cx.cfg().patience);
    }

    /// **Task 2.3** (count votes): handles the vote of the participant `from` on `gid`. The
    /// transaction is decided ([`Coordinator::decide`]) as soon as the votes allow it, and no
    /// earlier. It's committed only if every one of its participants can commit.
    ///
    /// Votes can get lost. A vote can also arrive twice, or after the transaction was decided, and
    /// then it doesn't change anything.
    pub(crate) fn on_vote(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, gid: Gid, vote: Vote) {
        let Some(transaction) = self.undecided.get_mut(&gid) else {
            return;
        };
        // Votes are kept by sender. With a counter, a copy of A's yes would pass for B's vote.
        transaction.votes.insert(from, vote);
        let Undecided {
            participants,
            votes,
            ..
        } = transaction;
        let complete = participants.iter().all(|p| votes.contains_key(p));
        // An earlier no would have ended the transaction, so only this vote can be one.
        if vote == Vote::No {
            self.decide(cx, gid, Decision::Abort);
        } else if complete {
            self.decide(cx, gid, Decision::Commit);
        }
    }

    /// **Task 2.4** (decide): commits or aborts `gid`, unless it's already decided. A decision is
    /// final. No participant or client ever learns a different one, even if the coordinator crashes
    /// in the middle of this function.
    ///
    /// - Every participant that needs the decision is told ([`Request::Finish`]). The documentation
    ///   of [`Vote`] says which participants need it. A participant whose vote is missing needs it
    ///   too.
    /// - The client is told ([`Coordinator::answer`]).
    /// - [`Coordinator::committed`] contains every commit that some participant may not know about
    ///   yet.
    ///
    /// After a crash, any transaction that the coordinator doesn't know counts as aborted. That's
    /// why an abort doesn't write anything at all. A commit costs one forced write, or none if no
    /// participant needs the decision.
    pub(crate) fn decide(&mut self, cx: &mut Ctx<'_, Self>, gid: Gid, decision: Decision) {
        // The removal makes the decision final: a late vote or timeout finds nothing to decide.
        let Some(transaction) = self.undecided.remove(&gid) else {
            return;
        };
        cx.cancel_timer(Timer::Undecided(gid));
        // A missing vote may be a lost yes, whose bank waits with its accounts locked.
        let waits = |participant: &&Addr| {
            let vote = transaction.votes.get(*participant);
            !matches!(vote, Some(Vote::No | Vote::ReadOnly))
        };
        let waiting = transaction.participants.iter().filter(waits);
        let waiting: BTreeSet<Addr> = waiting.copied().collect();
        if decision == Decision::Commit && !waiting.is_empty() {
            let record = DecisionRecord::Committed(gid, waiting.clone());
            append_record(&mut cx.disk(), DECISION_FILE, &record);
            // The commit point. If a message left before it, a crash could leave A committed, and
            // the next start would tell B to abort.
            cx.disk().sync(DECISION_FILE);
            self.committed.insert(gid, waiting.clone());
        }
        for participant in &waiting {
            cx.send(*participant, Msg::Request(gid, Request::Finish(decision)));
        }
        self.answer(cx, gid, transaction, decision);
    }

    /// **Task 2.6** (the outcome): says what happened to `gid`, as far as this coordinator can tell
    /// from [`Coordinator::undecided`] and [`Coordinator::committed`].
    ///
    /// A client asks for the outcome when it lost its connection during the commit. The coordinator
    /// may have crashed in between.
    pub(crate) fn outcome(&self, gid: Gid) -> Outcome {
        if self.undecided.contains_key(&gid) {
            debug_assert!(
                !self.committed.contains_key(&gid),
                "a decided transaction is never opened again"
            );
            // Not "aborted": the last yes may still arrive, and a client that retried would pay
            // twice.
            Outcome::InProgress
        } else if self.committed.contains_key(&gid) {
            Outcome::Committed
        } else {
            Outcome::Aborted
        }
    }
}
