//! The coordinator. It gets a transaction's work done, collects the votes, and decides.

// lab: starter use crate::{
// lab: starter     CommittedView, CoordinatorConfig, CoordinatorView, Decision, Gid, Job, Msg, Op, Outcome, Reply,
// lab: starter     Request, Ret, Timer, UndecidedView, Vote,
// lab: starter };
// lab: starter use node::{Addr, Ctx, LocalTime, Node, OpId};
// lab: starter use std::collections::{BTreeMap, BTreeSet};
// lab: yours begin
mod disk;
mod recovery;

use crate::{
    CommittedView, CoordinatorConfig, CoordinatorView, Decision, Gid, Job, Msg, Op, Outcome, Past,
    Refused, Reply, Request, Ret, Row, Timer, UndecidedView, Vote,
};
use disk::Record;
use node::{Addr, Ctx, LocalTime, Node, OpId};
use std::collections::{BTreeMap, BTreeSet, VecDeque};

/// A transaction from [`Op::Begin`] counts as abandoned after this many times `patience`.
const ABANDONED_AFTER: u32 = 1_000;

/// What an undecided transaction is waiting for.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
enum Awaits {
    /// Its client's request to commit or abort.
    #[default]
    Client,
    /// This participant's reply to this step.
    Rows(Addr, u32),
    Votes,
}

/// A transaction that hasn't been decided yet. It only exists in memory, so a crash aborts it.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct Transaction {
    awaits: Awaits,
    client: Option<OpId>,
    /// The jobs that we haven't sent yet.
    jobs: VecDeque<Job>,
    /// The participants, and how many jobs we've sent to each.
    steps: BTreeMap<Addr, u32>,
    rows: Vec<(Addr, Row)>,
    refusal: Option<Refused>,
    votes: BTreeMap<Addr, Vote>,
}
// lab: yours end

/// A coordinator.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Coordinator {
    // lab: starter // Add your state.
    // lab: yours begin
    epoch: u32,
    /// The number of the latest transaction in this epoch.
    seq: u32,
    undecided: BTreeMap<Gid, Transaction>,
    /// The commits, each with the participants that haven't acknowledged it.
    committed: BTreeMap<Gid, BTreeSet<Addr>>,
    /// The latest commits that only a client could still ask about (stage 3).
    past: Past,
    // lab: yours end
}

impl Node for Coordinator {
    type Config = CoordinatorConfig;
    type Msg = Msg;
    type Timer = Timer;
    type Op = Op;
    type Ret = Ret;
    type View = CoordinatorView;

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        // lab: starter todo!("task 2.a")
        // lab: yours begin
        let mut coordinator = Coordinator::recover(cx);
        // A bank may still hold 1.1 from before the crash. If we used that ID again, it would apply
        // the new decision to the old transaction.
        coordinator.write(cx, Record::Epoch(coordinator.epoch + 1));
        if cx.cfg().recovers {
            coordinator.repeat_commits(cx);
        }
        coordinator
        // lab: yours end
    }

    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, op: Op) {
        // lab: starter todo!("task 2.a")
        // lab: yours begin
        match op {
            Op::Run(jobs) => {
                let transaction = Transaction {
                    client: Some(id),
                    jobs: jobs.into(),
                    ..Transaction::default()
                };
                let gid = self.begin(cx, transaction);
                cx.set_timer(Timer::Undecided(gid), cx.cfg().patience);
                self.advance(cx, gid);
            }
            Op::Begin => {
                let gid = self.begin(cx, Transaction::default());
                if cx.cfg().recovers {
                    let limit = cx.cfg().patience.saturating_mul(ABANDONED_AFTER);
                    cx.set_timer(Timer::Undecided(gid), limit);
                }
                cx.ret(id, Ret::Begun(gid));
            }
            Op::Commit(gid, participants) => match self.undecided.get_mut(&gid) {
                Some(transaction) if transaction.awaits == Awaits::Client => {
                    transaction.client = Some(id);
                    transaction.steps = participants.into_iter().map(|addr| (addr, 0)).collect();
                    self.advance(cx, gid);
                }
                // If a crash has lost the transaction, we may have told a bank to abort it already.
                _ => cx.ret(id, Ret::Outcome(self.outcome(cx, gid))),
            },
            Op::Abort(gid) if self.undecided.contains_key(&gid) => {
                self.decide(cx, gid, Decision::Abort);
                cx.ret(id, Ret::Aborted { gid, why: None });
            }
            Op::Abort(gid) | Op::Outcome(gid) => cx.ret(id, Ret::Outcome(self.outcome(cx, gid))),
            Op::Ask(..) | Op::Say(..) => cx.ret(id, Ret::NotHere),
        }
        // lab: yours end
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, msg: Msg) {
        // lab: starter todo!("task 2.b")
        // lab: yours begin
        let recovers = cx.cfg().recovers;
        match msg {
            Msg::Reply(gid, Reply::Finished(_)) if recovers => self.on_acknowledged(cx, from, gid),
            Msg::Reply(gid, reply) => self.on_reply(cx, from, gid, reply),
            Msg::Inquiry(gid) if recovers => self.on_inquiry(cx, from, gid),
            _ => {}
        }
        // lab: yours end
    }

    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, timer: Timer) {
        // lab: starter todo!("task 2.c")
        // lab: yours begin
        match timer {
            Timer::Undecided(gid) => self.decide(cx, gid, Decision::Abort),
            Timer::Repeat => self.repeat_commits(cx),
            _ => {}
        }
        // lab: yours end
    }

    fn view(&self, _now: LocalTime) -> CoordinatorView {
        // lab: starter todo!("task 2.a")
        // lab: yours begin
        let undecided = self.undecided.iter();
        let undecided = undecided.map(|(gid, transaction)| UndecidedView {
            gid: *gid,
            participants: transaction.steps.keys().copied().collect(),
            votes: transaction.votes.clone().into_iter().collect(),
        });
        let committed = self.committed.iter().map(|(gid, waiting)| CommittedView {
            gid: *gid,
            unacknowledged: waiting.iter().copied().collect(),
        });
        CoordinatorView {
            epoch: self.epoch,
            undecided: undecided.collect(),
            committed: committed.collect(),
            past: self.past.committed.iter().copied().collect(),
        }
        // lab: yours end
    }
}
// lab: yours begin

impl Coordinator {
    fn begin(&mut self, cx: &Ctx<'_, Self>, transaction: Transaction) -> Gid {
        self.seq += 1;
        let gid = Gid {
            epoch: self.epoch,
            seq: self.seq,
            coordinator: cx.me(),
        };
        self.undecided.insert(gid, transaction);
        gid
    }

    /// Sends the transaction's next job, or asks for the votes if there isn't one.
    fn advance(&mut self, cx: &mut Ctx<'_, Self>, gid: Gid) {
        let Some(transaction) = self.undecided.get_mut(&gid) else {
            return;
        };
        if let Some(job) = transaction.jobs.pop_front() {
            let step = transaction.steps.entry(job.participant).or_default();
            *step += 1;
            transaction.awaits = Awaits::Rows(job.participant, *step);
            let work = Request::Work {
                step: *step,
                statements: job.statements,
            };
            cx.send(job.participant, Msg::Request(gid, work));
        } else if transaction.steps.is_empty() {
            self.decide(cx, gid, Decision::Commit);
        } else {
            transaction.awaits = Awaits::Votes;
            let participants = transaction.steps.keys().copied().collect();
            let prepare = Msg::Request(gid, Request::Prepare { participants });
            cx.send_all(transaction.steps.keys(), prepare);
            // Without a fresh timer, slow work would leave no time for the votes.
            cx.set_timer(Timer::Undecided(gid), cx.cfg().patience);
        }
    }

    fn on_reply(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, gid: Gid, reply: Reply) {
        let Some(transaction) = self.undecided.get_mut(&gid) else {
            return;
        };
        match reply {
            // A copy of an earlier reply must not pass for this one, or we'd skip a job's result.
            Reply::Rows { step, rows } if transaction.awaits == Awaits::Rows(from, step) => {
                let rows = rows.into_iter().map(|row| (from, row));
                transaction.rows.extend(rows);
                self.advance(cx, gid);
            }
            Reply::Refused(reason) => {
                transaction.refusal = Some(reason);
                self.decide(cx, gid, Decision::Abort);
            }
            Reply::Vote(vote) if transaction.awaits == Awaits::Votes => {
                // With a counter, a copy of A's yes would pass for B's vote.
                transaction.votes.insert(from, vote);
                if vote == Vote::No {
                    self.decide(cx, gid, Decision::Abort);
                } else if transaction.votes.keys().eq(transaction.steps.keys()) {
                    self.decide(cx, gid, Decision::Commit);
                }
            }
            _ => {}
        }
    }

    /// Commits or aborts `gid`, unless it's already decided.
    fn decide(&mut self, cx: &mut Ctx<'_, Self>, gid: Gid, decision: Decision) {
        // The removal makes the decision final: a late vote or timeout finds nothing to decide.
        let Some(transaction) = self.undecided.remove(&gid) else {
            return;
        };
        cx.cancel_timer(Timer::Undecided(gid));

        // A missing vote may be a lost yes, whose bank waits with its accounts locked.
        let mut waiting: BTreeSet<Addr> = transaction.steps.into_keys().collect();
        waiting.retain(|addr| matches!(transaction.votes.get(addr), None | Some(Vote::Yes)));
        // The commit point. If a message left before it, a crash could leave A committed, and the
        // next start would tell B to abort.
        if decision == Decision::Commit && !waiting.is_empty() {
            self.write(cx, Record::Committed(gid, waiting.clone()));
        }

        cx.send_all(&waiting, Msg::Request(gid, Request::Finish(decision)));
        let ret = match decision {
            Decision::Commit => Ret::Committed {
                gid,
                rows: transaction.rows,
            },
            Decision::Abort => Ret::Aborted {
                gid,
                why: transaction.refusal,
            },
        };
        if let Some(id) = transaction.client {
            cx.ret(id, ret);
        }
    }

    fn outcome(&self, cx: &Ctx<'_, Self>, gid: Gid) -> Outcome {
        if self.undecided.contains_key(&gid) {
            // Not "aborted": the last yes may still arrive, and a client that retried would pay
            // twice.
            Outcome::InProgress
        } else if self.committed.contains_key(&gid) || self.past.committed.contains(&gid) {
            Outcome::Committed
        } else if gid.coordinator != cx.me() || self.past.dropped >= Some(gid) {
            // It may be a commit that we never knew of, or that we've forgotten.
            Outcome::Unknown
        } else {
            Outcome::Aborted
        }
    }
}
// lab: yours end
