//! First Come. The chapter is `book/src/challenges/6-first-come.md`.
//!
//! One Paxos for each name. A lookup first peeks at a majority, which disturbs no claim. If it sees no vote, the name is
//! free. Otherwise it waits a moment for news of the owner, and then runs a ballot itself.

use crate::given::first_come::{Config, Name, Op, Ret, User};
use node::{Addr, Ctx, LocalTime, Node, OpId};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

const FILE: &str = "records";
const TIMEOUT: Range<Duration> = Duration::from_millis(50)..Duration::from_millis(100);
const BACK_OFF: Range<Duration> = Duration::from_millis(15)..Duration::from_millis(60);

/// A round, and the registrar that runs it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Ballot(u64, Addr);

/// A vote. Votes are ordered by their ballots.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Vote {
    ballot: Ballot,
    user: User,
}

/// What registrars send each other.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Msg {
    /// Asks for the last vote, without a promise. The ballot only identifies the question.
    Peek(Name, Ballot),
    /// Asks for a promise and the last vote.
    Prepare(Name, Ballot),
    /// Answers `Peek` or `Prepare` with the last vote.
    Report(Name, Ballot, Option<Vote>),
    /// Asks for this vote.
    Accept(Name, Vote),
    /// The sender has voted in this ballot.
    Accepted(Name, Ballot),
    /// The sender refuses the first ballot, because it has promised the second.
    Refuse(Name, Ballot, Ballot),
    /// The name has this owner.
    Chosen(Name, User),
}

/// A registrar's timers.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Timer {
    /// Begin a new ballot for this name.
    Retry(Name),
}

/// What a registrar keeps on its disk for a name.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
struct Record {
    /// The highest round that this registrar has used, or has lost to.
    round: u64,
    promised: Option<Ballot>,
    vote: Option<Vote>,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Phase {
    Peeking,
    Preparing,
    Accepting(User),
    Resting,
}

/// The ballot that this registrar runs for a name.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Attempt {
    ballot: Ballot,
    phase: Phase,
    /// Who has answered in this phase.
    heard: Vec<Addr>,
    highest: Option<Vote>,
}

impl Attempt {
    /// Counts an answer, and tells whether a majority has answered.
    fn count(&mut self, from: Addr, cfg: &Config) -> bool {
        if !self.heard.contains(&from) {
            self.heard.push(from);
        }
        self.heard.len() > cfg.registrars.len() / 2
    }
}

/// An operation without an answer.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Waiter {
    id: OpId,
    name: Name,
    /// The user of a claim; `None` for a lookup.
    user: Option<User>,
    /// The name's round when the operation came. Only the reports of a later round are new enough for `Free`.
    since: u64,
}

/// One registrar.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Registrar {
    records: BTreeMap<Name, Record>,
    /// Only a cache: a ballot finds the owner again.
    owners: BTreeMap<Name, User>,
    attempts: BTreeMap<Name, Attempt>,
    waiters: Vec<Waiter>,
}

/// Sends to every registrar, this one included.
fn broadcast(cx: &mut Ctx<'_, Registrar>, msg: Msg) {
    for to in &cx.cfg().registrars {
        cx.send(*to, msg.clone());
    }
}

impl Registrar {
    fn store(&self, cx: &mut Ctx<'_, Self>) {
        node::save(&mut cx.disk(), FILE, &self.records);
        cx.disk().sync(FILE);
    }

    fn claimant(&self, name: Name) -> Option<User> {
        let waiters = self.waiters.iter().filter(|w| w.name == name);
        waiters.filter_map(|w| w.user).next()
    }

    /// Begins a new ballot in the phase `Peeking` or `Preparing`, if a client waits for the name.
    fn begin(&mut self, cx: &mut Ctx<'_, Self>, name: Name, phase: Phase) {
        if !self.waiters.iter().any(|w| w.name == name) {
            self.attempts.remove(&name);
            cx.cancel_timer(Timer::Retry(name));
            return;
        }
        let record = self.records.entry(name).or_default();
        record.round += 1;
        let ballot = Ballot(record.round, cx.me());
        self.store(cx);
        let attempt = Attempt {
            ballot,
            phase,
            heard: Vec::new(),
            highest: None,
        };
        self.attempts.insert(name, attempt);
        match phase {
            Phase::Peeking => broadcast(cx, Msg::Peek(name, ballot)),
            _ => broadcast(cx, Msg::Prepare(name, ballot)),
        }
        cx.set_timer_within(Timer::Retry(name), TIMEOUT);
    }

    fn on_prepare(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, name: Name, ballot: Ballot) {
        let record = self.records.entry(name).or_default();
        if let Some(promised) = record.promised.filter(|p| *p > ballot) {
            return cx.send(from, Msg::Refuse(name, ballot, promised));
        }
        record.promised = Some(ballot);
        let vote = record.vote;
        self.store(cx);
        cx.send(from, Msg::Report(name, ballot, vote));
    }

    fn on_accept(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, name: Name, vote: Vote) {
        let record = self.records.entry(name).or_default();
        if let Some(promised) = record.promised.filter(|p| *p > vote.ballot) {
            return cx.send(from, Msg::Refuse(name, vote.ballot, promised));
        }
        record.promised = Some(vote.ballot);
        record.vote = Some(vote);
        self.store(cx);
        cx.send(from, Msg::Accepted(name, vote.ballot));
    }

    fn on_report(
        &mut self,
        cx: &mut Ctx<'_, Self>,
        from: Addr,
        name: Name,
        ballot: Ballot,
        vote: Option<Vote>,
    ) {
        let claimant = self.claimant(name);
        let Some(attempt) = self.attempts.get_mut(&name) else {
            return;
        };
        let asking = matches!(attempt.phase, Phase::Peeking | Phase::Preparing);
        if !asking || attempt.ballot != ballot {
            return;
        }
        attempt.highest = attempt.highest.max(vote);
        if !attempt.count(from, cx.cfg()) {
            return;
        }
        let ballot = attempt.ballot;
        match attempt.highest.map(|v| v.user).or(claimant) {
            None => self.answer_free(cx, name, ballot),
            Some(_) if attempt.phase == Phase::Peeking => {
                attempt.phase = Phase::Resting;
                cx.set_timer_within(Timer::Retry(name), BACK_OFF);
            }
            Some(user) => {
                attempt.phase = Phase::Accepting(user);
                attempt.heard.clear();
                broadcast(cx, Msg::Accept(name, Vote { ballot, user }));
            }
        }
    }

    /// A majority has reported no vote in `ballot`, and only lookups wait. Those that came later need a new question.
    fn answer_free(&mut self, cx: &mut Ctx<'_, Self>, name: Name, ballot: Ballot) {
        let covered = |w: &mut Waiter| w.name == name && w.since < ballot.0;
        for waiter in self.waiters.extract_if(.., covered) {
            cx.ret(waiter.id, Ret::Free);
        }
        self.begin(cx, name, Phase::Peeking);
    }

    fn on_accepted(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, name: Name, ballot: Ballot) {
        if let Some(attempt) = self.attempts.get_mut(&name)
            && let Phase::Accepting(user) = attempt.phase
            && attempt.ballot == ballot
            && attempt.count(from, cx.cfg())
        {
            self.learn(cx, name, user);
            cx.send_all(&cx.cfg().registrars, Msg::Chosen(name, user));
        }
    }

    fn on_refuse(&mut self, cx: &mut Ctx<'_, Self>, name: Name, ballot: Ballot, promised: Ballot) {
        let record = self.records.entry(name).or_default();
        record.round = record.round.max(promised.0);
        if let Some(attempt) = self.attempts.get_mut(&name)
            && attempt.ballot == ballot
            && attempt.phase != Phase::Resting
        {
            attempt.phase = Phase::Resting;
            cx.set_timer_within(Timer::Retry(name), BACK_OFF);
        }
    }

    fn learn(&mut self, cx: &mut Ctx<'_, Self>, name: Name, user: User) {
        self.owners.insert(name, user);
        self.attempts.remove(&name);
        cx.cancel_timer(Timer::Retry(name));
        for waiter in self.waiters.extract_if(.., |w| w.name == name) {
            cx.ret(waiter.id, Ret::Owner(user));
        }
    }
}

impl Node for Registrar {
    type Config = Config;
    type Msg = Msg;
    type Timer = Timer;
    type Op = Op;
    type Ret = Ret;
    type View = ();

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        let records = node::load(&cx.disk(), FILE).unwrap_or_default();
        Registrar {
            records,
            ..Registrar::default()
        }
    }

    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, op: Op) {
        let (name, user) = match op {
            Op::Claim { name, user } => (name, Some(user)),
            Op::Lookup { name } => (name, None),
        };
        if let Some(owner) = self.owners.get(&name) {
            return cx.ret(id, Ret::Owner(*owner));
        }
        let since = self.records.get(&name).map_or(0, |r| r.round);
        self.waiters.push(Waiter {
            id,
            name,
            user,
            since,
        });
        match (self.attempts.get(&name).map(|a| a.phase), user) {
            (None, None) => self.begin(cx, name, Phase::Peeking),
            (None | Some(Phase::Peeking), Some(_)) => self.begin(cx, name, Phase::Preparing),
            _ => {}
        }
    }

    fn on_cancel(&mut self, _cx: &mut Ctx<'_, Self>, id: OpId) {
        self.waiters.retain(|w| w.id != id);
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, msg: Msg) {
        match msg {
            Msg::Peek(name, _) | Msg::Prepare(name, _) if self.owners.contains_key(&name) => {
                cx.send(from, Msg::Chosen(name, self.owners[&name]));
            }
            Msg::Peek(name, ballot) => {
                let vote = self.records.get(&name).and_then(|r| r.vote);
                cx.send(from, Msg::Report(name, ballot, vote));
            }
            Msg::Prepare(name, ballot) => self.on_prepare(cx, from, name, ballot),
            Msg::Report(name, ballot, vote) => self.on_report(cx, from, name, ballot, vote),
            Msg::Accept(name, vote) => self.on_accept(cx, from, name, vote),
            Msg::Accepted(name, ballot) => self.on_accepted(cx, from, name, ballot),
            Msg::Refuse(name, ballot, promised) => self.on_refuse(cx, name, ballot, promised),
            Msg::Chosen(name, user) => self.learn(cx, name, user),
        }
    }

    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, timer: Timer) {
        let Timer::Retry(name) = timer;
        self.begin(cx, name, Phase::Preparing);
    }

    fn view(&self, _now: LocalTime) {}
}
