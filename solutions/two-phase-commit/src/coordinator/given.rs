//! The coordinator's handlers. They get a transaction's work done, and route each message to the
//! right task. Provided.

use super::{Coordinator, CoordinatorConfig, Undecided};
use crate::account::{Refused, Row};
use crate::decision_log::DECISION_FILE;
use crate::message::{Job, Msg, Op, Reply, Request, Ret, Timer};
use crate::names::{Decision, Gid, Outcome, Past};
use crate::view::{CommittedView, CoordinatorView, UndecidedView};
use node::{Addr, Ctx, LocalTime, Node, OpId};
use std::collections::BTreeMap;

/// A transaction from [`Op::Begin`] counts as abandoned after this many times
/// [`CoordinatorConfig::patience`]. Its client may take a long time, but it may also have crashed.
const ABANDONED_AFTER: u32 = 1_000;

impl Coordinator {
    /// Tells a transaction's client what was decided.
    pub(crate) fn answer(
        &self,
        cx: &mut Ctx<'_, Self>,
        gid: Gid,
        transaction: Undecided,
        decision: Decision,
    ) {
        let Undecided {
            client, rows, why, ..
        } = transaction;
        let ret = match decision {
            Decision::Commit => Ret::Committed { gid, rows },
            Decision::Abort => Ret::Aborted { gid, why },
        };
        if let Some(id) = client {
            cx.ret(id, ret);
        }
    }

    fn begin(&mut self, cx: &Ctx<'_, Self>, client: Option<OpId>) -> Gid {
        self.seq += 1;
        let gid = Gid {
            epoch: self.epoch,
            seq: self.seq,
            coordinator: cx.me(),
        };
        let transaction = Undecided {
            client,
            begun_at: client.is_none().then(|| cx.now()),
            ..Undecided::default()
        };
        self.undecided.insert(gid, transaction);
        gid
    }

    fn run(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, jobs: Vec<Job>) {
        let gid = self.begin(cx, Some(id));
        if let Some(transaction) = self.undecided.get_mut(&gid) {
            transaction.left = jobs.into();
        }
        cx.set_timer(Timer::Undecided(gid), cx.cfg().patience);
        self.next_job(cx, gid);
    }

    /// Sends the next job to its participant. If no jobs are left, asks all the participants to
    /// vote.
    fn next_job(&mut self, cx: &mut Ctx<'_, Self>, gid: Gid) {
        let Some(transaction) = self.undecided.get_mut(&gid) else {
            return;
        };
        let Some(Job {
            participant,
            statements,
        }) = transaction.left.pop_front()
        else {
            return self.commit(cx, gid);
        };
        let jobs = transaction.jobs.entry(participant).or_default();
        *jobs += 1;
        let step = *jobs;
        transaction.working = Some((participant, step));
        transaction.participants.insert(participant);
        let work = Request::Work { step, statements };
        cx.send(participant, Msg::Request(gid, work));
    }

    /// Starts to commit a transaction that has done its work.
    fn commit(&mut self, cx: &mut Ctx<'_, Self>, gid: Gid) {
        let transaction = self.undecided.get(&gid);
        match transaction.is_some_and(|t| t.participants.is_empty()) {
            true => self.decide(cx, gid, Decision::Commit),
            false => self.ask_for_votes(cx, gid),
        }
    }

    fn on_rows(
        &mut self,
        cx: &mut Ctx<'_, Self>,
        from: Addr,
        gid: Gid,
        (step, rows): (u32, Vec<Row>),
    ) {
        let Some(transaction) = self.undecided.get_mut(&gid) else {
            return;
        };
        // A copy of an answer comes when another job is being done, or none.
        if transaction.working == Some((from, step)) {
            transaction.working = None;
            transaction
                .rows
                .extend(rows.into_iter().map(|row| (from, row)));
            self.next_job(cx, gid);
        }
    }

    /// Resends each commit to the participants that may not know about it. This runs at startup,
    /// and then periodically. Participants also ask on their own, so this is for those that have
    /// just restarted.
    fn repeat_commits(&self, cx: &mut Ctx<'_, Self>) {
        for (gid, waiting) in &self.committed {
            let commit = Msg::Request(*gid, Request::Finish(Decision::Commit));
            cx.send_all(waiting, commit);
        }
    }

    /// Aborts the transactions that a client has started and never ended.
    fn abort_abandoned(&mut self, cx: &mut Ctx<'_, Self>) {
        let limit = cx.cfg().patience.saturating_mul(ABANDONED_AFTER);
        let is_old = |it: &Undecided| it.begun_at.is_some_and(|at| cx.now() - at >= limit);
        let old = self.undecided.iter().filter(|(_, it)| is_old(it));
        let abandoned: Vec<Gid> = old.map(|(gid, _)| *gid).collect();
        for gid in abandoned {
            self.decide(cx, gid, Decision::Abort);
        }
    }

    fn on_refused(&mut self, cx: &mut Ctx<'_, Self>, gid: Gid, why: Refused) {
        if let Some(transaction) = self.undecided.get_mut(&gid) {
            transaction.why = Some(why);
            self.decide(cx, gid, Decision::Abort);
        }
    }

    fn on_reply(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, gid: Gid, reply: Reply) {
        let was_committed = self.committed.contains_key(&gid);
        match reply {
            Reply::Rows { step, rows } => self.on_rows(cx, from, gid, (step, rows)),
            Reply::Refused(why) => self.on_refused(cx, gid, why),
            Reply::Vote(vote) => self.on_vote(cx, from, gid, vote),
            Reply::Finished(_) if cx.cfg().recovers => {
                self.on_acknowledged(cx, from, gid);
                if cx.disk().len(DECISION_FILE).unwrap_or(0) > cx.cfg().log_limit {
                    self.shorten_log(cx);
                }
            }
            Reply::Finished(_) => {}
        }
        let both = self.undecided.contains_key(&gid) && self.committed.contains_key(&gid);
        assert!(
            was_committed || !both,
            "transaction {gid} is committed, but it's still in `undecided`: look at task 2.4"
        );
    }

    /// Whether `gid` came from an [`Op::Run`]. Even if its client canceled it, no other client may
    /// commit it, because it may have done only half of its work.
    fn has_jobs(&self, gid: Gid) -> bool {
        let transaction = self.undecided.get(&gid);
        transaction.is_some_and(|transaction| !transaction.jobs.is_empty())
    }

    /// Records that the client `id` is ending a transaction that [`Op::Begin`] started, and is
    /// waiting for the outcome. Returns false if there's no such transaction, or if another client
    /// is already waiting for it.
    fn is_ended_by(&mut self, gid: Gid, id: OpId) -> bool {
        match self.undecided.get_mut(&gid) {
            Some(transaction) if transaction.client.is_none() => {
                transaction.client = Some(id);
                true
            }
            _ => false,
        }
    }
}

impl Node for Coordinator {
    type Config = CoordinatorConfig;
    type Msg = Msg;
    type Timer = Timer;
    type Op = Op;
    type Ret = Ret;
    type View = CoordinatorView;

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        let is_restart = !cx.disk().list().is_empty();
        let mut coordinator = Coordinator {
            epoch: Coordinator::begin_epoch(cx),
            seq: 0,
            undecided: BTreeMap::new(),
            committed: BTreeMap::new(),
            past: Past::default(),
        };
        if is_restart {
            coordinator.recover(cx);
        }
        if cx.cfg().recovers {
            coordinator.repeat_commits(cx);
            cx.set_timer(Timer::Repeat, cx.cfg().repeat_every);
        }
        coordinator
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, msg: Msg) {
        match msg {
            Msg::Reply(gid, reply) => self.on_reply(cx, from, gid, reply),
            Msg::Inquiry(gid) if cx.cfg().recovers => self.on_inquiry(cx, from, gid),
            _ => {}
        }
    }

    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, timer: Timer) {
        match timer {
            Timer::Undecided(gid) => self.decide(cx, gid, Decision::Abort),
            Timer::Repeat => {
                self.repeat_commits(cx);
                self.abort_abandoned(cx);
                cx.set_timer(Timer::Repeat, cx.cfg().repeat_every);
            }
            _ => {}
        }
    }

    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, op: Op) {
        match op {
            Op::Run(jobs) => self.run(cx, id, jobs),
            Op::Begin => {
                let gid = self.begin(cx, None);
                cx.ret(id, Ret::Begun(gid));
            }
            Op::Commit(gid, participants) if !self.has_jobs(gid) && self.is_ended_by(gid, id) => {
                if let Some(transaction) = self.undecided.get_mut(&gid) {
                    transaction.participants = participants;
                }
                self.commit(cx, gid);
            }
            Op::Abort(gid) if self.is_ended_by(gid, id) => self.decide(cx, gid, Decision::Abort),
            Op::Commit(gid, _) | Op::Abort(gid) | Op::Outcome(gid) => {
                let outcome = match cx.cfg().recovers {
                    // Our log says nothing about the commits of another coordinator.
                    true if gid.coordinator != cx.me() => Outcome::Unknown,
                    true => self.outcome_for_client(gid),
                    false => self.outcome(gid),
                };
                cx.ret(id, Ret::Outcome(outcome));
            }
            Op::Ask(..) | Op::Say(..) => cx.ret(id, Ret::NotHere),
        }
    }

    fn on_cancel(&mut self, _cx: &mut Ctx<'_, Self>, id: OpId) {
        // The transaction goes on: its client can ask for the outcome later.
        for transaction in self.undecided.values_mut() {
            transaction.client = transaction.client.filter(|client| *client != id);
        }
    }

    fn view(&self, _now: LocalTime) -> CoordinatorView {
        let undecided = self.undecided.iter();
        let committed = self.committed.iter();
        CoordinatorView {
            epoch: self.epoch,
            undecided: undecided
                .map(|(gid, transaction)| UndecidedView {
                    gid: *gid,
                    participants: transaction.participants.iter().copied().collect(),
                    votes: transaction.votes.iter().map(|(p, v)| (*p, *v)).collect(),
                })
                .collect(),
            committed: committed
                .map(|(gid, waiting)| CommittedView {
                    gid: *gid,
                    unacknowledged: waiting.iter().copied().collect(),
                })
                .collect(),
            past: self.past.committed.iter().copied().collect(),
        }
    }
}
