//! First Come with a fast path. A claim first goes to all registrars at once, and wins in one round trip if it is the first one at
//! *all* of them. Otherwise its registrar falls back to numbered ballots and majorities (Fast Paxos).
//!
//! A proposal outlives its client, so that a retry finds the owner. Acceptors append their
//! state to one log.

use crate::given::checked;
use crate::given::first_come::{Config, Name, Op, Ret, User};
use node::{Addr, Ctx, LocalTime, Node, OpId};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

const LOG: &str = "votes";
const BOOTS: &str = "boots";
const FAST_PATH: Duration = Duration::from_millis(11);
/// Doubles with each lost ballot, which ends duels.
const RETRY: Range<Duration> = Duration::from_millis(25)..Duration::from_millis(100);
const MOST_DOUBLINGS: u32 = 10;

/// Round 0 is the fast path, which needs no promise. The other fields make each ballot unique.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Ballot {
    round: u64,
    proposer: Addr,
    boot: u64,
    number: u64,
}

/// Ordered by the ballot.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Vote {
    ballot: Ballot,
    user: User,
}

/// What a registrar has last promised and voted for one name.
#[derive(
    Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize,
)]
pub struct Acceptor {
    promise: Option<Ballot>,
    vote: Option<Vote>,
}

/// What registrars send each other.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Msg {
    /// Both requests of Paxos: *prepare* if the user is `None`, and otherwise *accept*.
    /// In round 0, a *prepare* only reads.
    Ask(Name, Ballot, Option<User>),
    /// The answer to the request of this ballot, with this user: the acceptor's promise and vote after it.
    State(Ballot, Option<User>, Acceptor),
}

/// The present ballot of an operation has taken too long.
pub type Timer = Ballot;

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Proposal {
    id: OpId,
    name: Name,
    wanted: Option<User>,
    /// The user of the request that is under way; `None` in phase 1.
    proposed: Option<User>,
    /// The acceptors that have agreed to this request, with their votes.
    agreed: BTreeMap<Addr, Option<Vote>>,
    /// The highest promise of any acceptor.
    highest: Option<Ballot>,
    losses: u32,
}

/// One registrar.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Registrar {
    acceptors: BTreeMap<Name, Acceptor>,
    proposals: BTreeMap<Ballot, Proposal>,
    waiting: BTreeMap<OpId, Name>,
    owners: BTreeMap<Name, User>,
    boot: u64,
    ballots: u64,
}

impl Node for Registrar {
    type Config = Config;
    type Msg = Msg;
    type Timer = Timer;
    type Op = Op;
    type Ret = Ret;
    type View = ();

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        let log = node::read_records(&cx.disk(), LOG);
        assert!(!log.damaged, "broken disk: file {LOG:?} is damaged");
        cx.disk().truncate(LOG, log.good_len);
        cx.disk().sync(LOG);
        let boot = checked::load(&cx.disk(), BOOTS).unwrap_or(0_u64) + 1;
        checked::save(&mut cx.disk(), BOOTS, &boot);
        cx.disk().sync(BOOTS);
        Registrar {
            acceptors: log.records.into_iter().collect(),
            proposals: BTreeMap::new(),
            waiting: BTreeMap::new(),
            owners: BTreeMap::new(),
            boot,
            ballots: 0,
        }
    }

    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, op: Op) {
        let (name, wanted) = match op {
            Op::Claim { name, user } => (name, Some(user)),
            Op::Lookup { name } => (name, None),
        };
        if let Some(owner) = self.owners.get(&name) {
            return cx.ret(id, Ret::Owner(*owner));
        }
        self.waiting.insert(id, name);
        let is_claimed = self.proposals.values().any(|it| it.name == name && it.wanted.is_some());
        if wanted.is_some() && is_claimed {
            return;
        }
        let proposal = Proposal {
            id,
            name,
            wanted,
            proposed: None,
            agreed: BTreeMap::new(),
            highest: None,
            losses: 0,
        };
        let is_fast = wanted.is_none() || !self.acceptors.contains_key(&name);
        self.begin(cx, proposal, is_fast);
    }

    fn on_cancel(&mut self, _cx: &mut Ctx<'_, Self>, id: OpId) {
        self.waiting.remove(&id);
        self.proposals.retain(|ballot, it| it.id != id || !is_read(*ballot, it.proposed));
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, msg: Msg) {
        match msg {
            Msg::Ask(name, ballot, user) => {
                let acceptor = self.answer(cx, name, ballot, user);
                cx.send(from, Msg::State(ballot, user, acceptor));
            }
            Msg::State(ballot, user, Acceptor { promise, vote }) => {
                let Some(proposal) =
                    self.proposals.get_mut(&ballot).filter(|proposal| proposal.proposed == user)
                else {
                    return;
                };
                proposal.highest = proposal.highest.max(promise);
                if is_read(ballot, user) && vote.is_some() {
                    self.fall_back(cx, ballot);
                } else if is_read(ballot, user) || promise == Some(ballot) {
                    proposal.agreed.insert(from, vote);
                    self.advance(cx, ballot);
                }
            }
        }
    }

    /// Only a rival ends a numbered ballot. If a timeout did, none would finish on slow disks.
    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, ballot: Timer) {
        let Some(proposal) = self.proposals.get_mut(&ballot) else {
            return;
        };
        if is_read(ballot, proposal.proposed) {
            proposal.ask(cx, ballot);
        } else if ballot.round == 0 {
            self.fall_back(cx, ballot);
        } else if proposal.highest > Some(ballot) {
            proposal.losses += 1;
            self.fall_back(cx, ballot);
        } else {
            proposal.ask(cx, ballot);
        }
    }

    fn view(&self, _now: LocalTime) {}
}

impl Proposal {
    /// Sends the request of the present phase, for the first time or again.
    fn ask(&self, cx: &mut Ctx<'_, Registrar>, ballot: Ballot) {
        to_all(cx, Msg::Ask(self.name, ballot, self.proposed));
        if ballot.round == 0 && self.wanted.is_some() {
            cx.set_timer(ballot, FAST_PATH);
        } else {
            let factor = 1 << self.losses.min(MOST_DOUBLINGS);
            cx.set_timer_within(ballot, RETRY.start * factor..RETRY.end * factor);
        }
    }
}

impl Registrar {
    /// Moves a proposal to a higher ballot. A lookup keeps reading while another proposal for its
    /// name has a numbered ballot, because the two would only interrupt each other.
    fn fall_back(&mut self, cx: &mut Ctx<'_, Self>, ballot: Ballot) {
        let Proposal { name, proposed, .. } = self.proposals[&ballot];
        let is_busy = self.proposals.iter().any(|(other, it)| other.round > 0 && it.name == name);
        if !(is_read(ballot, proposed) && is_busy)
            && let Some(proposal) = self.proposals.remove(&ballot)
        {
            self.begin(cx, proposal, false);
        }
    }

    fn begin(&mut self, cx: &mut Ctx<'_, Self>, mut proposal: Proposal, is_fast: bool) {
        let own = self.acceptors.get(&proposal.name).and_then(|it| it.promise);
        let highest_round = proposal.highest.max(own).map_or(0, |it| it.round);
        let round = if is_fast { 0 } else { highest_round + 1 };
        self.ballots += 1;
        let ballot = Ballot { round, proposer: cx.me(), boot: self.boot, number: self.ballots };
        proposal.proposed = proposal.wanted.filter(|_| is_fast);
        proposal.agreed.clear();
        proposal.ask(cx, ballot);
        self.proposals.insert(ballot, proposal);
    }

    /// The acceptor. On the fast path, it votes only for the first claim that it sees.
    fn answer(
        &mut self,
        cx: &mut Ctx<'_, Self>,
        name: Name,
        ballot: Ballot,
        user: Option<User>,
    ) -> Acceptor {
        if is_read(ballot, user) {
            return self.acceptors.get(&name).copied().unwrap_or_default();
        }
        let state = self.acceptors.entry(name).or_default();
        let before = *state;
        if state.promise.is_none_or(|promise| ballot.round > 0 && ballot >= promise) {
            assert!(
                state.vote.is_none_or(|it| it.ballot <= ballot),
                "no vote is above the promise"
            );
            state.promise = Some(ballot);
            state.vote = user.map(|user| Vote { ballot, user }).or(state.vote);
        }
        // A slow disk would never catch up if each repeated request cost a sync.
        if *state != before {
            node::append_record(&mut cx.disk(), LOG, &(name, *state));
            cx.disk().sync(LOG);
        }
        *state
    }

    fn advance(&mut self, cx: &mut Ctx<'_, Self>, ballot: Ballot) {
        let all = cx.cfg().registrars.len();
        let needed = |it: &Proposal| match ballot.round == 0 && it.wanted.is_some() {
            true => all,
            false => all / 2 + 1,
        };
        let Some(proposal) =
            self.proposals.get_mut(&ballot).filter(|it| it.agreed.len() == needed(it))
        else {
            return;
        };
        if let Some(owner) = proposal.proposed {
            let name = proposal.name;
            self.owners.insert(name, owner);
            self.proposals.retain(|_, it| it.name != name);
            for (id, _) in self.waiting.iter().filter(|(_, wanted)| **wanted == name) {
                cx.ret(*id, Ret::Owner(owner));
            }
            self.waiting.retain(|_, wanted| *wanted != name);
            return;
        }
        // A vote of the fast path can have won only if every acceptor has cast it.
        let highest = proposal.agreed.values().flatten().max().copied();
        let may_have_won = |vote: &Vote| {
            vote.ballot.round > 0 || proposal.agreed.values().all(|it| *it == Some(*vote))
        };
        proposal.proposed = highest.filter(may_have_won).map(|vote| vote.user).or(proposal.wanted);
        proposal.agreed.clear();
        if proposal.proposed.is_some() {
            to_all(cx, Msg::Ask(proposal.name, ballot, proposal.proposed));
        } else {
            cx.ret(proposal.id, Ret::Free);
            self.waiting.remove(&proposal.id);
            self.proposals.remove(&ballot);
        }
    }
}

/// Whether this request is a lookup's first one. If a majority has no vote, the name is free.
fn is_read(ballot: Ballot, user: Option<User>) -> bool {
    ballot.round == 0 && user.is_none()
}

/// Sends to every node, this one included.
fn to_all(cx: &mut Ctx<'_, Registrar>, msg: Msg) {
    cx.send(cx.me(), msg.clone());
    cx.send_all(&cx.cfg().registrars, msg);
}
