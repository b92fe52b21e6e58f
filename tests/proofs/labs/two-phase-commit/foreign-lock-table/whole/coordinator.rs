//! The coordinator. It gets a transaction's work done, collects the votes, and decides.

use super::files;
use crate::{
    CommittedView, CoordinatorConfig, CoordinatorView, DECISION_FILE, Decision, EPOCH_FILE, Gid,
    Job, Msg, Op, Outcome, Past, Refused, Reply, Request, Ret, Row, Timer, UndecidedView, Vote,
};
use node::{Addr, Ctx, LocalTime, Node, OpId};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet, VecDeque};

/// An undecided transaction.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct Transaction {
    /// Who waits for the decision. That's nobody between `Op::Begin` and `Op::Commit`.
    client: Option<OpId>,
    /// The jobs without rows yet. The first one has been sent.
    jobs: VecDeque<Job>,
    /// The last step that each participant was sent.
    steps: BTreeMap<Addr, u32>,
    rows: Vec<(Addr, Row)>,
    participants: BTreeSet<Addr>,
    voting: bool,
    votes: BTreeMap<Addr, Vote>,
}

impl Transaction {
    /// The participants that voted yes, or still might.
    fn audience(&self) -> BTreeSet<Addr> {
        let all = self.participants.iter().copied();
        all.filter(|p| matches!(self.votes.get(p), None | Some(Vote::Yes)))
            .collect()
    }
}

/// An entry in the decision log.
#[derive(Serialize, Deserialize)]
enum Record {
    /// A commit, and the participants that have to hear it.
    Committed(Gid, BTreeSet<Addr>),
    /// All of them have acknowledged it.
    Ended(Gid),
    /// Starts a shortened log, in place of the commits that had ended.
    Past(Past),
}

/// A coordinator.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Coordinator {
    epoch: u32,
    last_seq: u32,
    undecided: BTreeMap<Gid, Transaction>,
    /// Each commit, with the participants that haven't acknowledged it.
    committed: BTreeMap<Gid, BTreeSet<Addr>>,
    past: Past,
}

impl Coordinator {
    fn begin(&mut self, cx: &Ctx<'_, Self>, transaction: Transaction) -> Gid {
        self.last_seq += 1;
        let gid = Gid {
            epoch: self.epoch,
            seq: self.last_seq,
            coordinator: cx.me(),
        };
        self.undecided.insert(gid, transaction);
        gid
    }

    /// Sends the next job, or asks for the votes if there's none left.
    fn advance(&mut self, cx: &mut Ctx<'_, Self>, gid: Gid) {
        let tx = self.undecided.get_mut(&gid).expect("it's undecided");
        if let Some(job) = tx.jobs.front() {
            tx.participants.insert(job.participant);
            let step = tx.steps.entry(job.participant).or_default();
            *step += 1;
            let work = Request::Work {
                step: *step,
                statements: job.statements.clone(),
            };
            cx.send(job.participant, Msg::Request(gid, work));
        } else if tx.participants.is_empty() {
            self.commit(cx, gid);
        } else {
            tx.voting = true;
            let participants = tx.participants.clone();
            let prepare = Msg::Request(gid, Request::Prepare { participants });
            cx.send_all(&tx.participants, prepare);
            cx.set_timer(Timer::Undecided(gid), cx.cfg().patience);
        }
    }

    fn on_reply(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, gid: Gid, reply: Reply) {
        let Some(tx) = self.undecided.get_mut(&gid) else {
            return;
        };
        if !tx.participants.contains(&from) {
            return;
        }
        match reply {
            Reply::Rows { step, rows } => {
                let its_turn = tx.jobs.front().is_some_and(|job| job.participant == from);
                if its_turn && tx.steps.get(&from) == Some(&step) {
                    tx.jobs.pop_front();
                    tx.rows.extend(rows.into_iter().map(|row| (from, row)));
                    self.advance(cx, gid);
                }
            }
            // Once the vote has begun, a rejection can only be about a duplicate.
            Reply::Refused(why) if !tx.voting => self.abort(cx, gid, Some(why)),
            Reply::Vote(vote) if tx.voting && !tx.votes.contains_key(&from) => {
                tx.votes.insert(from, vote);
                if vote == Vote::No {
                    self.abort(cx, gid, None);
                } else if tx.votes.len() == tx.participants.len() {
                    self.commit(cx, gid);
                }
            }
            _ => {}
        }
    }

    fn commit(&mut self, cx: &mut Ctx<'_, Self>, gid: Gid) {
        let tx = self.undecided.remove(&gid).expect("it's undecided");
        cx.cancel_timer(Timer::Undecided(gid));
        let audience = tx.audience();
        if !audience.is_empty() {
            let record = Record::Committed(gid, audience.clone());
            node::append_record(&mut cx.disk(), DECISION_FILE, &record);
            cx.disk().sync(DECISION_FILE);
            cx.send_all(&audience, finish(gid, Decision::Commit));
            // One timer serves all commits. Restarting it would put off the older ones' resends.
            if cx.cfg().recovers && self.committed.is_empty() {
                cx.set_timer(Timer::Repeat, cx.cfg().repeat_every);
            }
            self.committed.insert(gid, audience);
        }
        if let Some(client) = tx.client {
            cx.ret(client, Ret::Committed { gid, rows: tx.rows });
        }
    }

    /// Does nothing if the transaction is already decided.
    fn abort(&mut self, cx: &mut Ctx<'_, Self>, gid: Gid, why: Option<Refused>) {
        let Some(tx) = self.undecided.remove(&gid) else {
            return;
        };
        cx.cancel_timer(Timer::Undecided(gid));
        cx.send_all(&tx.audience(), finish(gid, Decision::Abort));
        if let Some(client) = tx.client {
            cx.ret(client, Ret::Aborted { gid, why });
        }
    }

    fn outcome(&self, cx: &Ctx<'_, Self>, gid: Gid) -> Outcome {
        if gid.coordinator != cx.me() {
            Outcome::Unknown
        } else if self.undecided.contains_key(&gid) {
            Outcome::InProgress
        } else if self.committed.contains_key(&gid) || self.past.committed.contains(&gid) {
            Outcome::Committed
        } else if Some(gid) <= self.past.dropped {
            Outcome::Unknown
        } else {
            Outcome::Aborted
        }
    }

    fn on_inquiry(&self, cx: &mut Ctx<'_, Self>, from: Addr, gid: Gid) {
        let decision = match self.outcome(cx, gid) {
            Outcome::Committed => Decision::Commit,
            // The bank gets the decision along with everyone else.
            Outcome::InProgress => return,
            Outcome::Unknown if gid.coordinator != cx.me() => return,
            // No bank is in doubt about a dropped commit, since all have acknowledged it.
            Outcome::Aborted | Outcome::Unknown => Decision::Abort,
        };
        cx.send(from, finish(gid, decision));
    }

    /// Resends every commit that someone hasn't acknowledged.
    fn repeat(&self, cx: &mut Ctx<'_, Self>) {
        for (&gid, audience) in &self.committed {
            cx.send_all(audience, finish(gid, Decision::Commit));
        }
        if !self.committed.is_empty() {
            cx.set_timer(Timer::Repeat, cx.cfg().repeat_every);
        }
    }

    fn on_acknowledgment(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, gid: Gid) {
        let Some(audience) = self.committed.get_mut(&gid) else {
            return;
        };
        audience.remove(&from);
        if audience.is_empty() {
            self.retire(cx, gid);
            node::append_record(&mut cx.disk(), DECISION_FILE, &Record::Ended(gid));
        }
        if cx.disk().len(DECISION_FILE).unwrap_or(0) > cx.cfg().log_limit {
            self.shorten_log(cx);
        }
    }

    fn retire(&mut self, cx: &Ctx<'_, Self>, gid: Gid) {
        self.committed.remove(&gid);
        self.past.add(gid, cx.cfg().remember);
    }

    fn shorten_log(&self, cx: &mut Ctx<'_, Self>) {
        let mut bytes = node::record(&Record::Past(self.past.clone()));
        for (&gid, audience) in &self.committed {
            bytes.extend(node::record(&Record::Committed(gid, audience.clone())));
        }
        cx.disk().replace(DECISION_FILE, bytes);
        cx.disk().sync(DECISION_FILE);
    }
}

fn finish(gid: Gid, decision: Decision) -> Msg {
    Msg::Request(gid, Request::Finish(decision))
}

impl Node for Coordinator {
    type Config = CoordinatorConfig;
    type Msg = Msg;
    type Timer = Timer;
    type Op = Op;
    type Ret = Ret;
    type View = CoordinatorView;

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        let epoch = files::read_value::<_, u32>(cx, EPOCH_FILE).unwrap_or(0) + 1;
        files::write_value(cx, EPOCH_FILE, &epoch);
        let mut coordinator = Coordinator {
            epoch,
            last_seq: 0,
            undecided: BTreeMap::new(),
            committed: BTreeMap::new(),
            past: Past::default(),
        };
        for record in files::read_log(cx, DECISION_FILE) {
            match record {
                Record::Committed(gid, audience) => {
                    coordinator.committed.insert(gid, audience);
                }
                Record::Ended(gid) => coordinator.retire(cx, gid),
                Record::Past(past) => coordinator.past = past,
            }
        }
        if cx.cfg().recovers {
            coordinator.repeat(cx);
        }
        coordinator
    }

    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, op: Op) {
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
                    cx.set_timer(Timer::Undecided(gid), cx.cfg().patience * 1_000);
                }
                cx.ret(id, Ret::Begun(gid));
            }
            Op::Commit(gid, participants) => match self.undecided.get_mut(&gid) {
                Some(tx) if tx.client.is_none() => {
                    tx.client = Some(id);
                    tx.participants = participants;
                    self.advance(cx, gid);
                }
                _ => cx.ret(id, Ret::Outcome(self.outcome(cx, gid))),
            },
            Op::Abort(gid) if self.undecided.contains_key(&gid) => {
                self.abort(cx, gid, None);
                cx.ret(id, Ret::Aborted { gid, why: None });
            }
            Op::Abort(gid) | Op::Outcome(gid) => cx.ret(id, Ret::Outcome(self.outcome(cx, gid))),
            Op::Ask(..) | Op::Say(..) => cx.ret(id, Ret::NotHere),
        }
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, msg: Msg) {
        let recovers = cx.cfg().recovers;
        match msg {
            Msg::Inquiry(gid) if recovers => self.on_inquiry(cx, from, gid),
            Msg::Reply(gid, Reply::Finished(_)) if recovers => {
                self.on_acknowledgment(cx, from, gid)
            }
            Msg::Reply(gid, reply) => self.on_reply(cx, from, gid, reply),
            _ => {}
        }
    }

    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, timer: Timer) {
        match timer {
            Timer::Undecided(gid) => self.abort(cx, gid, None),
            Timer::Repeat => self.repeat(cx),
            _ => {}
        }
    }

    fn view(&self, _now: LocalTime) -> CoordinatorView {
        let undecided = self.undecided.iter().map(|(&gid, tx)| UndecidedView {
            gid,
            participants: tx.participants.iter().copied().collect(),
            votes: tx.votes.clone().into_iter().collect(),
        });
        let committed = self.committed.iter().map(|(&gid, audience)| CommittedView {
            gid,
            unacknowledged: audience.iter().copied().collect(),
        });
        CoordinatorView {
            epoch: self.epoch,
            undecided: undecided.collect(),
            committed: committed.collect(),
            past: self.past.committed.iter().copied().collect(),
        }
    }
}
