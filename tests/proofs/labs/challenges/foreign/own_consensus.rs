//! Your Own Consensus. The chapter is `book/src/challenges/7-own-consensus.md`.
//!
//! Raft. Reads go through the log, and a follower answers `TryAgain`. Positions in the log are lengths: `commit` is the
//! number of final entries. After a restart, the values and the sessions are built again from the log.

use crate::given::own_consensus::{Config, Id, Key, Op, Ret};
use node::{Addr, Ctx, LocalTime, Node, OpId};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::time::Duration;

const FILE: &str = "raft";
const HEARTBEAT: Duration = Duration::from_millis(40);
const ELECTION: Range<Duration> = Duration::from_millis(140)..Duration::from_millis(280);
/// The most entries in one message.
const BATCH: usize = 32;

/// One slot of the log. A leader's first entry has no operation.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Entry {
    term: u64,
    op: Option<Op>,
}

/// The entries that follow the first `start` entries of the leader's log.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Batch {
    start: usize,
    term_before: u64,
    entries: Vec<Entry>,
    commit: usize,
}

/// What servers send each other: the sender's term, and what it says.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Msg(u64, Body);

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
enum Body {
    /// Asks for a vote, with the last term and the length of the candidate's log.
    Canvass(u64, usize),
    Vote,
    Append(Batch),
    /// The sender has this many of the leader's entries on its disk.
    Stored(usize),
    /// The batch did not fit. The leader should try from this position.
    Mismatch(usize),
    /// Only carries the term to a leader that has been replaced.
    Outdated,
}

/// A server's timers.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Timer {
    /// No leader has been heard for too long.
    Election,
    /// The leader writes to all followers.
    Heartbeat,
}

/// What survives a crash.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
struct Durable {
    term: u64,
    voted_for: Option<Addr>,
    log: Vec<Entry>,
}

/// What the leader knows of a follower's log.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
struct Progress {
    next: usize,
    stored: usize,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
enum Role {
    #[default]
    Follower,
    Candidate(BTreeSet<Addr>),
    Leader(BTreeMap<Addr, Progress>),
}

/// The state machine.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct Store {
    values: BTreeMap<Key, String>,
    /// The number and the answer of each client's latest operation.
    sessions: BTreeMap<u32, (u64, String)>,
}

impl Store {
    fn apply(&mut self, op: Op) -> Ret {
        let (Op::Get { id, key } | Op::Append { id, key, .. }) = op;
        let Id(client, number) = id;
        let value = self.values.entry(key).or_default();
        match self.sessions.get(&client) {
            Some((last, answer)) if number == *last => return Ret::Value(answer.clone()),
            Some((last, _)) if number < *last => return Ret::TryAgain,
            _ => {}
        }
        if let Op::Append { letter, .. } = op {
            value.push(letter);
        }
        self.sessions.insert(client, (number, value.clone()));
        Ret::Value(value.clone())
    }
}

/// One server.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Server {
    state: Durable,
    role: Role,
    /// This many entries are final and applied.
    commit: usize,
    store: Store,
    /// The clients that wait at this leader, by the slot of their operation.
    waiting: BTreeMap<usize, OpId>,
}

impl Server {
    fn persist(&self, cx: &mut Ctx<'_, Self>) {
        node::save(&mut cx.disk(), FILE, &self.state);
        cx.disk().sync(FILE);
    }

    fn send(&self, cx: &mut Ctx<'_, Self>, to: Addr, body: Body) {
        cx.send(to, Msg(self.state.term, body));
    }

    /// The term of the last of the first `len` entries.
    fn term_at(&self, len: usize) -> u64 {
        let last = len.checked_sub(1).and_then(|i| self.state.log.get(i));
        last.map_or(0, |entry| entry.term)
    }

    fn adopt_term(&mut self, cx: &mut Ctx<'_, Self>, term: u64) {
        self.state.term = term;
        self.state.voted_for = None;
        self.persist(cx);
        if let Role::Leader(_) = self.role {
            cx.cancel_timer(Timer::Heartbeat);
            cx.set_timer_within(Timer::Election, ELECTION);
        }
        self.role = Role::Follower;
        // The next leader may put other operations into these slots.
        for id in std::mem::take(&mut self.waiting).into_values() {
            cx.ret(id, Ret::TryAgain);
        }
    }

    fn campaign(&mut self, cx: &mut Ctx<'_, Self>) {
        self.state.term += 1;
        self.state.voted_for = Some(cx.me());
        self.persist(cx);
        self.role = Role::Candidate(BTreeSet::from([cx.me()]));
        let len = self.state.log.len();
        let canvass = Body::Canvass(self.term_at(len), len);
        cx.send_all(&cx.cfg().servers, Msg(self.state.term, canvass));
        cx.set_timer_within(Timer::Election, ELECTION);
    }

    fn on_canvass(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, last_term: u64, len: usize) {
        let own_len = self.state.log.len();
        let up_to_date = (last_term, len) >= (self.term_at(own_len), own_len);
        if up_to_date && self.state.voted_for.is_none_or(|voted| voted == from) {
            self.state.voted_for = Some(from);
            self.persist(cx);
            self.send(cx, from, Body::Vote);
            cx.set_timer_within(Timer::Election, ELECTION);
        }
    }

    fn on_vote(&mut self, cx: &mut Ctx<'_, Self>, from: Addr) {
        let Role::Candidate(votes) = &mut self.role else {
            return;
        };
        votes.insert(from);
        if votes.len() > cx.cfg().servers.len() / 2 {
            let next = self.state.log.len();
            let others = cx.cfg().servers.iter().filter(|s| **s != cx.me());
            let followers = others.map(|s| (*s, Progress { next, stored: 0 }));
            self.role = Role::Leader(followers.collect());
            cx.cancel_timer(Timer::Election);
            self.propose(cx, None);
        }
    }

    fn propose(&mut self, cx: &mut Ctx<'_, Self>, op: Option<Op>) {
        let term = self.state.term;
        self.state.log.push(Entry { term, op });
        self.persist(cx);
        self.replicate_all(cx);
    }

    fn replicate_all(&self, cx: &mut Ctx<'_, Self>) {
        for to in &cx.cfg().servers {
            self.replicate(cx, *to);
        }
        cx.set_timer(Timer::Heartbeat, HEARTBEAT);
    }

    fn replicate(&self, cx: &mut Ctx<'_, Self>, to: Addr) {
        if let Role::Leader(followers) = &self.role
            && let Some(progress) = followers.get(&to)
        {
            let rest = self.state.log.iter().skip(progress.next);
            let batch = Batch {
                start: progress.next,
                term_before: self.term_at(progress.next),
                entries: rest.take(BATCH).cloned().collect(),
                commit: self.commit,
            };
            self.send(cx, to, Body::Append(batch));
        }
    }

    fn on_append(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, batch: Batch) {
        self.role = Role::Follower;
        cx.set_timer_within(Timer::Election, ELECTION);
        if batch.start > self.state.log.len() {
            return self.send(cx, from, Body::Mismatch(self.state.log.len()));
        }
        let own_term = self.term_at(batch.start);
        if own_term != batch.term_before {
            // Go back over the whole term, and not entry by entry.
            let first = self.state.log.partition_point(|e| e.term < own_term);
            return self.send(cx, from, Body::Mismatch(first));
        }
        let end = batch.start + batch.entries.len();
        let mut changed = false;
        for (slot, entry) in (batch.start..).zip(batch.entries) {
            // Only a conflict removes entries: this batch may be older than what the log has.
            if self.term_at(slot + 1) != entry.term {
                self.state.log.truncate(slot);
                self.state.log.push(entry);
                changed = true;
            }
        }
        if changed {
            self.persist(cx);
        }
        self.send(cx, from, Body::Stored(end));
        self.commit_up_to(cx, batch.commit.min(end));
    }

    fn on_stored(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, len: usize) {
        let Role::Leader(followers) = &mut self.role else {
            return;
        };
        let Some(progress) = followers.get_mut(&from).filter(|p| len > p.stored) else {
            return;
        };
        progress.stored = len;
        progress.next = len;
        let mut lens: Vec<usize> = followers.values().map(|p| p.stored).collect();
        lens.push(self.state.log.len());
        lens.sort_unstable();
        let on_majority = lens[(lens.len() - 1) / 2];
        // An entry of an earlier term can still be replaced, even if a majority has it.
        if self.term_at(on_majority) == self.state.term {
            self.commit_up_to(cx, on_majority);
        }
        if len + BATCH <= self.state.log.len() {
            self.replicate(cx, from);
        }
    }

    fn on_mismatch(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, hint: usize) {
        if let Role::Leader(followers) = &mut self.role
            && let Some(progress) = followers.get_mut(&from)
            && hint.max(progress.stored) < progress.next
        {
            progress.next = hint.max(progress.stored);
            self.replicate(cx, from);
        }
    }

    fn commit_up_to(&mut self, cx: &mut Ctx<'_, Self>, len: usize) {
        while self.commit < len {
            let op = self.state.log[self.commit].op;
            let ret = op.map_or(Ret::TryAgain, |op| self.store.apply(op));
            if let Some(id) = self.waiting.remove(&self.commit) {
                cx.ret(id, ret);
            }
            self.commit += 1;
        }
    }
}

impl Node for Server {
    type Config = Config;
    type Msg = Msg;
    type Timer = Timer;
    type Op = Op;
    type Ret = Ret;
    type View = ();

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        cx.set_timer_within(Timer::Election, ELECTION);
        Server {
            state: node::load(&cx.disk(), FILE).unwrap_or_default(),
            ..Server::default()
        }
    }

    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, op: Op) {
        if !matches!(self.role, Role::Leader(_)) {
            return cx.ret(id, Ret::TryAgain);
        }
        self.waiting.insert(self.state.log.len(), id);
        self.propose(cx, Some(op));
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, msg: Msg) {
        let Msg(term, body) = msg;
        if term > self.state.term {
            self.adopt_term(cx, term);
        }
        let old = term < self.state.term;
        match body {
            Body::Append(_) if old => self.send(cx, from, Body::Outdated),
            _ if old => {}
            Body::Canvass(last_term, len) => self.on_canvass(cx, from, last_term, len),
            Body::Vote => self.on_vote(cx, from),
            Body::Append(batch) => self.on_append(cx, from, batch),
            Body::Stored(len) => self.on_stored(cx, from, len),
            Body::Mismatch(hint) => self.on_mismatch(cx, from, hint),
            Body::Outdated => {}
        }
    }

    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, timer: Timer) {
        match timer {
            Timer::Election => self.campaign(cx),
            Timer::Heartbeat => self.replicate_all(cx),
        }
    }

    fn view(&self, _now: LocalTime) {}
}
