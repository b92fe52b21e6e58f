//! The coordinator. It gets a transaction's work done, collects the votes, and decides.
//!
//! Every transaction is in one map, from its start until nobody needs its commit anymore. The only
//! file is the log, which also holds the epoch.

use crate::{
    CommittedView, CoordinatorConfig, CoordinatorView, DECISION_FILE, Decision, Gid, Job, Msg, Op,
    Outcome, Past, Refused, Reply, Request, Ret, Row, Timer, UndecidedView, Vote,
};
use node::{Addr, Ctx, LocalTime, Node, OpId};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet, VecDeque};

/// How many times `patience` a client may keep a transaction open.
const OPEN_PATIENCE: u32 = 1_000;

/// A client that waits for a decision, and the rows that it gets if that's a commit.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Client {
    id: OpId,
    rows: Vec<(Addr, Row)>,
}

/// How far a transaction has come. An aborted one is simply forgotten.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
enum State {
    /// The client does the work itself.
    Open,
    /// The first of `jobs` is under way. `steps` counts the jobs sent to each participant.
    Working {
        client: Client,
        jobs: VecDeque<Job>,
        steps: BTreeMap<Addr, u32>,
    },
    /// Every participant has been asked, and `None` marks a missing vote.
    Voting {
        client: Client,
        votes: BTreeMap<Addr, Option<Vote>>,
    },
    /// The commit is in the log.
    Committed { unacknowledged: BTreeSet<Addr> },
}

/// An entry in the log.
#[derive(Debug, Serialize, Deserialize)]
enum Record {
    /// Stands in for all earlier records, so it only ever comes first.
    Checkpoint {
        epoch: u32,
        committed: BTreeMap<Gid, BTreeSet<Addr>>,
        past: Past,
    },
    /// The coordinator has started, with this epoch.
    Epoch(u32),
    /// A commit, and the participants that have to hear it.
    Committed(Gid, BTreeSet<Addr>),
    /// All of them have acknowledged it.
    Ended(Gid),
}

/// A coordinator.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Coordinator {
    epoch: u32,
    last_seq: u32,
    transactions: BTreeMap<Gid, State>,
    past: Past,
}

impl Node for Coordinator {
    type Config = CoordinatorConfig;
    type Msg = Msg;
    type Timer = Timer;
    type Op = Op;
    type Ret = Ret;
    type View = CoordinatorView;

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        let mut coordinator = Coordinator {
            epoch: 0,
            last_seq: 0,
            transactions: BTreeMap::new(),
            past: Past::default(),
        };
        let log = node::read_records(&cx.disk(), DECISION_FILE);
        assert!(!log.damaged, "broken disk: `{DECISION_FILE}` is damaged");
        if log.bad_len > 0 {
            cx.disk().truncate(DECISION_FILE, log.good_len);
        }
        for record in log.records {
            coordinator.apply(cx.cfg(), record);
        }
        coordinator.force(cx, Record::Epoch(coordinator.epoch + 1));
        if cx.cfg().recovers {
            for gid in coordinator.transactions.keys() {
                coordinator.announce(cx, *gid);
            }
        }
        coordinator
    }

    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, op: Op) {
        let client = Client {
            id,
            rows: Vec::new(),
        };
        match op {
            Op::Run(jobs) => {
                let gid = self.next_gid(cx);
                let working = State::Working {
                    client,
                    jobs: jobs.into(),
                    steps: BTreeMap::new(),
                };
                self.transactions.insert(gid, working);
                cx.set_timer(Timer::Undecided(gid), cx.cfg().patience);
                self.next_job(cx, gid);
            }
            Op::Begin => {
                let gid = self.next_gid(cx);
                self.transactions.insert(gid, State::Open);
                if cx.cfg().recovers {
                    cx.set_timer(Timer::Undecided(gid), cx.cfg().patience * OPEN_PATIENCE);
                }
                cx.ret(id, Ret::Begun(gid));
            }
            Op::Commit(gid, participants) if self.transactions.get(&gid) == Some(&State::Open) => {
                self.ask_for_votes(cx, gid, client, participants);
            }
            Op::Abort(gid) if self.outcome(cx, gid) == Outcome::InProgress => {
                self.abort(cx, gid, None);
                cx.ret(id, Ret::Aborted { gid, why: None });
            }
            Op::Commit(gid, _) | Op::Abort(gid) | Op::Outcome(gid) => {
                cx.ret(id, Ret::Outcome(self.outcome(cx, gid)));
            }
            Op::Ask(..) | Op::Say(..) => cx.ret(id, Ret::NotHere),
        }
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, msg: Msg) {
        match msg {
            Msg::Reply(gid, Reply::Rows { step, rows }) => self.on_rows(cx, from, gid, step, rows),
            Msg::Reply(gid, Reply::Refused(why)) => self.on_refusal(cx, from, gid, why),
            Msg::Reply(gid, Reply::Vote(vote)) => self.on_vote(cx, from, gid, vote),
            Msg::Reply(gid, Reply::Finished(_)) if cx.cfg().recovers => {
                self.on_acknowledgment(cx, from, gid);
            }
            Msg::Inquiry(gid) if cx.cfg().recovers => self.on_inquiry(cx, from, gid),
            _ => {}
        }
    }

    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, timer: Timer) {
        match timer {
            Timer::Undecided(gid) if self.outcome(cx, gid) == Outcome::InProgress => {
                self.abort(cx, gid, None);
            }
            Timer::Silence(gid) => self.announce(cx, gid),
            _ => {}
        }
    }

    fn view(&self, _now: LocalTime) -> CoordinatorView {
        let mut view = CoordinatorView {
            epoch: self.epoch,
            undecided: Vec::new(),
            committed: Vec::new(),
            past: self.past.committed.iter().copied().collect(),
        };
        for (&gid, state) in &self.transactions {
            let (participants, votes) = match state {
                State::Open => (Vec::new(), Vec::new()),
                State::Working { steps, .. } => (steps.keys().copied().collect(), Vec::new()),
                State::Voting { votes, .. } => (
                    votes.keys().copied().collect(),
                    votes
                        .iter()
                        .filter_map(|(p, v)| Some((*p, (*v)?)))
                        .collect(),
                ),
                State::Committed { unacknowledged } => {
                    view.committed.push(CommittedView {
                        gid,
                        unacknowledged: unacknowledged.iter().copied().collect(),
                    });
                    continue;
                }
            };
            view.undecided.push(UndecidedView {
                gid,
                participants,
                votes,
            });
        }
        view
    }
}

// The way to a decision.
impl Coordinator {
    fn next_gid(&mut self, cx: &Ctx<'_, Self>) -> Gid {
        self.last_seq += 1;
        Gid {
            epoch: self.epoch,
            seq: self.last_seq,
            coordinator: cx.me(),
        }
    }

    /// Sends the first remaining job, or starts the vote if there's none.
    fn next_job(&mut self, cx: &mut Ctx<'_, Self>, gid: Gid) {
        let Some(State::Working {
            client,
            jobs,
            steps,
        }) = self.transactions.get_mut(&gid)
        else {
            return;
        };
        if let Some(job) = jobs.front() {
            let step = steps.entry(job.participant).or_default();
            *step += 1;
            let work = Request::Work {
                step: *step,
                statements: job.statements.clone(),
            };
            cx.send(job.participant, Msg::Request(gid, work));
        } else {
            let (client, participants) = (client.clone(), steps.keys().copied().collect());
            self.ask_for_votes(cx, gid, client, participants);
        }
    }

    fn on_rows(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, gid: Gid, step: u32, rows: Vec<Row>) {
        let Some(State::Working {
            client,
            jobs,
            steps,
        }) = self.transactions.get_mut(&gid)
        else {
            return;
        };
        let is_due = jobs.front().is_some_and(|job| job.participant == from);
        if is_due && steps.get(&from) == Some(&step) {
            client.rows.extend(rows.into_iter().map(|row| (from, row)));
            jobs.pop_front();
            self.next_job(cx, gid);
        }
    }

    /// Once the vote has begun, a refusal can only be about a duplicate, so the votes decide.
    fn on_refusal(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, gid: Gid, why: Refused) {
        if let Some(State::Working { steps, .. }) = self.transactions.get(&gid)
            && steps.contains_key(&from)
        {
            self.abort(cx, gid, Some(why));
        }
    }

    fn ask_for_votes(
        &mut self,
        cx: &mut Ctx<'_, Self>,
        gid: Gid,
        client: Client,
        participants: BTreeSet<Addr>,
    ) {
        let votes = participants.iter().map(|p| (*p, None)).collect();
        self.transactions
            .insert(gid, State::Voting { client, votes });
        cx.set_timer(Timer::Undecided(gid), cx.cfg().patience);
        let prepare = Request::Prepare {
            participants: participants.clone(),
        };
        cx.send_all(&participants, Msg::Request(gid, prepare));
        self.commit_if_agreed(cx, gid);
    }

    fn on_vote(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, gid: Gid, vote: Vote) {
        let Some(State::Voting { votes, .. }) = self.transactions.get_mut(&gid) else {
            return;
        };
        // Only a participant's first vote counts.
        let Some(slot @ None) = votes.get_mut(&from) else {
            return;
        };
        *slot = Some(vote);
        match vote {
            Vote::No => self.abort(cx, gid, None),
            Vote::Yes | Vote::ReadOnly => self.commit_if_agreed(cx, gid),
        }
    }

    fn commit_if_agreed(&mut self, cx: &mut Ctx<'_, Self>, gid: Gid) {
        let Some(State::Voting { client, votes }) = self.transactions.get(&gid) else {
            return;
        };
        if votes.values().any(Option::is_none) {
            return;
        }
        let (Client { id, rows }, prepared) = (client.clone(), maybe_prepared(votes));
        cx.cancel_timer(Timer::Undecided(gid));
        self.transactions.remove(&gid);
        if !prepared.is_empty() {
            self.force(cx, Record::Committed(gid, prepared));
            self.announce(cx, gid);
        }
        cx.ret(id, Ret::Committed { gid, rows });
    }

    /// Sends a commit to the participants that haven't acknowledged it.
    fn announce(&self, cx: &mut Ctx<'_, Self>, gid: Gid) {
        if let Some(State::Committed { unacknowledged }) = self.transactions.get(&gid) {
            cx.send_all(unacknowledged, finish(gid, Decision::Commit));
            if cx.cfg().recovers {
                cx.set_timer(resend_timer(gid), cx.cfg().repeat_every);
            }
        }
    }

    /// Aborts a transaction, which must be undecided.
    fn abort(&mut self, cx: &mut Ctx<'_, Self>, gid: Gid, why: Option<Refused>) {
        cx.cancel_timer(Timer::Undecided(gid));
        let (client, involved) = match self.transactions.remove(&gid) {
            Some(State::Open) => return,
            Some(State::Working { client, steps, .. }) => (client, steps.into_keys().collect()),
            Some(State::Voting { client, votes }) => (client, maybe_prepared(&votes)),
            Some(State::Committed { .. }) | None => unreachable!("{gid} is already decided"),
        };
        cx.send_all(&involved, finish(gid, Decision::Abort));
        cx.ret(client.id, Ret::Aborted { gid, why });
    }

    fn outcome(&self, cx: &Ctx<'_, Self>, gid: Gid) -> Outcome {
        match self.transactions.get(&gid) {
            Some(State::Committed { .. }) => Outcome::Committed,
            Some(_) => Outcome::InProgress,
            None if gid.coordinator != cx.me() => Outcome::Unknown,
            None if self.past.committed.contains(&gid) => Outcome::Committed,
            None if Some(gid) <= self.past.dropped => Outcome::Unknown,
            None => Outcome::Aborted,
        }
    }
}

// After the decision.
impl Coordinator {
    fn on_inquiry(&self, cx: &mut Ctx<'_, Self>, from: Addr, gid: Gid) {
        if gid.coordinator != cx.me() {
            return;
        }
        let decision = match self.outcome(cx, gid) {
            // The bank hears the decision when it's made.
            Outcome::InProgress => return,
            Outcome::Committed => Decision::Commit,
            // Nobody is in doubt about a dropped commit, since everyone acknowledged it.
            Outcome::Aborted | Outcome::Unknown => Decision::Abort,
        };
        cx.send(from, finish(gid, decision));
    }

    fn on_acknowledgment(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, gid: Gid) {
        let Some(State::Committed { unacknowledged }) = self.transactions.get_mut(&gid) else {
            return;
        };
        unacknowledged.remove(&from);
        if unacknowledged.is_empty() {
            cx.cancel_timer(resend_timer(gid));
            self.write(cx, Record::Ended(gid));
        }
        if cx.disk().len(DECISION_FILE).unwrap_or(0) > cx.cfg().log_limit {
            self.shorten_log(cx);
        }
    }
}

// The log.
impl Coordinator {
    /// Carries out a record and appends it, without a sync.
    fn write(&mut self, cx: &mut Ctx<'_, Self>, record: Record) {
        node::append_record(&mut cx.disk(), DECISION_FILE, &record);
        self.apply(cx.cfg(), record);
    }

    /// Carries out a record and makes it durable.
    fn force(&mut self, cx: &mut Ctx<'_, Self>, record: Record) {
        self.write(cx, record);
        cx.disk().sync(DECISION_FILE);
    }

    fn shorten_log(&self, cx: &mut Ctx<'_, Self>) {
        let committed = self
            .transactions
            .iter()
            .filter_map(|(gid, state)| match state {
                State::Committed { unacknowledged } => Some((*gid, unacknowledged.clone())),
                _ => None,
            });
        let checkpoint = Record::Checkpoint {
            epoch: self.epoch,
            committed: committed.collect(),
            past: self.past.clone(),
        };
        cx.disk().replace(DECISION_FILE, node::record(&checkpoint));
        cx.disk().sync(DECISION_FILE);
    }

    /// Changes the memory as a record says, both when it's written and when it's replayed.
    fn apply(&mut self, cfg: &CoordinatorConfig, record: Record) {
        match record {
            Record::Checkpoint {
                epoch,
                committed,
                past,
            } => {
                self.epoch = epoch;
                self.past = past;
                for (gid, unacknowledged) in committed {
                    self.apply(cfg, Record::Committed(gid, unacknowledged));
                }
            }
            Record::Epoch(epoch) => self.epoch = epoch,
            Record::Committed(gid, unacknowledged) => {
                self.transactions
                    .insert(gid, State::Committed { unacknowledged });
            }
            Record::Ended(gid) => {
                self.transactions.remove(&gid);
                self.past.add(gid, cfg.remember);
            }
        }
    }
}

/// The participants that voted yes, or whose yes may have been lost.
fn maybe_prepared(votes: &BTreeMap<Addr, Option<Vote>>) -> BTreeSet<Addr> {
    votes
        .iter()
        .filter(|(_, vote)| matches!(vote, None | Some(Vote::Yes)))
        .map(|(participant, _)| *participant)
        .collect()
}

/// The timer that resends one commit. A coordinator has no other use for this variant.
fn resend_timer(gid: Gid) -> Timer {
    Timer::Silence(gid)
}

fn finish(gid: Gid, decision: Decision) -> Msg {
    Msg::Request(gid, Request::Finish(decision))
}
