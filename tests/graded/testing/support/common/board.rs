//! The correct job board. The server that a client asks sends a query to all three servers, and
//! responds once two of them have replied. Any two majorities overlap, so a later call always
//! hears from a server that knows about every confirmed write.

use super::server::Cx;
use dist_testing::{Job, Op};
use node::{Addr, LocalTime, OpId};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use sim::ms;
use std::collections::{BTreeMap, BTreeSet};

pub const SERVERS: [Addr; 3] = [Addr(0), Addr(1), Addr(2)];
const MAJORITY: usize = 2;
pub const CAPACITY: usize = 12;

/// The files on a server's disk. Each one is a log of records.
pub const ADDED: &str = "added";
pub const FINISHED: &str = "finished";
pub const VOTES: &str = "votes";

/// The three correct boards. They keep the same promises, but produce different histories.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Design {
    /// A write that only reached one server shows up in some lists and not in others.
    Plain,
    /// A `List` stores what it found on a majority before it responds.
    WriteBack,
    /// A server keeps working on a call after its client has timed out.
    Persistent,
}

pub const DESIGNS: [Design; 3] = [Design::Plain, Design::WriteBack, Design::Persistent];

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Response {
    Done,
    Rejected,
    Listed(Vec<Job>),
}

/// The server's boot count, and the round's number since that boot.
pub type RoundId = (u32, u32);

#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Jobs {
    pub open: Vec<Job>,
    pub finished: Vec<Job>,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Query {
    Store(Jobs),
    Read,
    Vote { job: Job, worker: u32 },
}

#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Reply {
    /// What the server knows. It's empty in the reply to a `Store`.
    pub jobs: Jobs,
    /// Whether the server has voted for another worker.
    pub is_taken: bool,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Msg {
    Query(RoundId, Query),
    Reply(RoundId, Reply),
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Resend(pub RoundId);

/// A query that's waiting for a majority.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Round {
    pub call: OpId,
    pub query: Query,
    pub started: LocalTime,
    pub replied: Vec<Addr>,
    /// All the replies so far, merged.
    pub heard: Reply,
    /// What the client gets once a `Store` is on a majority.
    response: Response,
}

#[derive(Clone, Default, PartialEq, Eq, Hash, Debug)]
pub struct Replica {
    pub open: BTreeSet<Job>,
    pub finished: BTreeSet<Job>,
    /// For each job, the first worker that asked this server for it.
    pub votes: BTreeMap<Job, u32>,
    pub last_round: RoundId,
    pub rounds: BTreeMap<RoundId, Round>,
}

impl Replica {
    pub fn boot(cx: &mut Cx<'_>) -> Self {
        let boot = node::load(&cx.disk(), "boot").unwrap_or(0_u32) + 1;
        node::save(&mut cx.disk(), "boot", &boot);
        cx.disk().sync("boot");
        let finished = BTreeSet::<Job>::from_iter(recover(cx, FINISHED));
        Replica {
            open: &BTreeSet::from_iter(recover(cx, ADDED)) - &finished,
            finished,
            votes: BTreeMap::from_iter(recover(cx, VOTES)),
            last_round: (boot, 0),
            rounds: BTreeMap::new(),
        }
    }

    pub fn is_full(&self) -> bool {
        self.open.len() >= CAPACITY
    }

    pub fn on_op(&mut self, cx: &mut Cx<'_>, call: OpId, worker: u32, op: Op) {
        let query = match op {
            Op::Add(_) if self.is_full() => return cx.ret(call, Response::Rejected),
            Op::Add(job) => Query::Store(Jobs { open: vec![job], finished: vec![] }),
            Op::Finish(job) => Query::Store(Jobs { open: vec![], finished: vec![job] }),
            Op::List => Query::Read,
            Op::Claim(job) => Query::Vote { job, worker },
        };
        self.start_round(cx, call, query, Response::Done);
    }

    fn start_round(&mut self, cx: &mut Cx<'_>, call: OpId, query: Query, response: Response) {
        self.last_round.1 += 1;
        let (started, replied, heard) = (cx.now(), Vec::new(), Reply::default());
        let round = Round { call, query, started, replied, heard, response };
        self.rounds.insert(self.last_round, round);
        self.send_query(cx, self.last_round);
    }

    pub fn send_query(&self, cx: &mut Cx<'_>, id: RoundId) {
        let Some(round) = self.rounds.get(&id) else { return };
        for server in SERVERS {
            cx.send(server, Msg::Query(id, round.query.clone()));
        }
        cx.set_timer(Resend(id), ms(60));
    }

    pub fn on_message(&mut self, cx: &mut Cx<'_>, from: Addr, msg: Msg) {
        match msg {
            Msg::Query(id, query) => {
                for file in self.apply(cx, &query) {
                    cx.disk().sync(file);
                }
                cx.send(from, Msg::Reply(id, self.reply_to(&query)));
            }
            Msg::Reply(id, reply) => self.on_reply(cx, from, id, reply),
        }
    }

    /// Changes this server's state, and returns the files that have to be synced.
    pub fn apply(&mut self, cx: &mut Cx<'_>, query: &Query) -> Vec<&'static str> {
        let mut written = Vec::new();
        match *query {
            Query::Store(ref jobs) => {
                for &job in &jobs.finished {
                    if self.finished.insert(job) {
                        self.open.remove(&job);
                        node::append_record(&mut cx.disk(), FINISHED, &job);
                        written.push(FINISHED);
                    }
                }
                for &job in &jobs.open {
                    if !self.finished.contains(&job) && self.open.insert(job) {
                        node::append_record(&mut cx.disk(), ADDED, &job);
                        written.push(ADDED);
                    }
                }
            }
            Query::Vote { job, worker } if !self.votes.contains_key(&job) => {
                self.votes.insert(job, worker);
                node::append_record(&mut cx.disk(), VOTES, &(job, worker));
                written.push(VOTES);
            }
            Query::Vote { .. } | Query::Read => {}
        }
        written.dedup();
        written
    }

    pub fn reply_to(&self, query: &Query) -> Reply {
        match *query {
            Query::Store(_) => Reply::default(),
            Query::Read => {
                let all = |jobs: &BTreeSet<Job>| jobs.iter().copied().collect();
                let jobs = Jobs { open: all(&self.open), finished: all(&self.finished) };
                Reply { jobs, is_taken: false }
            }
            Query::Vote { job, worker } => {
                let only = |jobs: &BTreeSet<Job>| jobs.get(&job).copied().into_iter().collect();
                let jobs = Jobs { open: only(&self.open), finished: only(&self.finished) };
                Reply { jobs, is_taken: self.votes.get(&job) != Some(&worker) }
            }
        }
    }

    fn on_reply(&mut self, cx: &mut Cx<'_>, from: Addr, id: RoundId, reply: Reply) {
        let Some(round) = self.rounds.get_mut(&id) else { return };
        if round.replied.contains(&from) {
            return;
        }
        round.replied.push(from);
        round.heard.jobs.open.extend(reply.jobs.open);
        round.heard.jobs.finished.extend(reply.jobs.finished);
        round.heard.is_taken |= reply.is_taken;
        if round.replied.len() >= MAJORITY
            && let Some(round) = self.rounds.remove(&id)
        {
            cx.cancel_timer(Resend(id));
            self.end_round(cx, round);
        }
    }

    fn end_round(&mut self, cx: &mut Cx<'_>, round: Round) {
        let Reply { jobs, is_taken } = round.heard;
        let mut open = jobs.open.clone();
        open.retain(|job| !jobs.finished.contains(job));
        open.sort_unstable();
        open.dedup();
        match round.query {
            Query::Store(_) => cx.ret(round.call, round.response),
            Query::Read if cx.cfg().design == Design::WriteBack => {
                self.start_round(cx, round.call, Query::Store(jobs), Response::Listed(open));
            }
            Query::Read => cx.ret(round.call, Response::Listed(open)),
            Query::Vote { job, .. } if open.contains(&job) && !is_taken => {
                cx.ret(round.call, Response::Done);
            }
            Query::Vote { .. } => cx.ret(round.call, Response::Rejected),
        }
    }

    pub fn on_cancel(&mut self, cx: &mut Cx<'_>, call: OpId) {
        if cx.cfg().design != Design::Persistent {
            self.rounds.retain(|_, round| round.call != call);
        }
    }
}

/// Reads a log, and cuts off a record that a crash left incomplete.
fn recover<T: DeserializeOwned>(cx: &mut Cx<'_>, file: &str) -> Vec<T> {
    let log = node::read_records(&cx.disk(), file);
    if log.bad_len > 0 {
        cx.disk().truncate(file, log.good_len);
    }
    log.records
}
