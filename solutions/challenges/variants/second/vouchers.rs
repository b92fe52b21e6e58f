//! Vouchers by majority: Paxos decides the customer of voucher 0, then that of voucher 1, and so on.
//!
//! An office proposes a customer for a voucher only when it knows the customers of all lower vouchers. So no customer gets two.

use crate::given::checked;
use crate::given::vouchers::{Config, Op, Ret};
use node::{Addr, Ctx, LocalTime, Node, OpId};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::time::Duration;

const FILE: &str = "state";
const RETRY: Range<Duration> = Duration::from_millis(25)..Duration::from_millis(70);
const MOST_DOUBLINGS: u32 = 10;

/// A round, and the office that has begun it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Ballot {
    round: u64,
    proposer: Addr,
}

/// Ordered by the ballot.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Vote {
    ballot: Ballot,
    customer: u64,
}

#[derive(
    Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize,
)]
struct Acceptor {
    promise: Option<Ballot>,
    vote: Option<Vote>,
}

/// What offices send each other. The first field is the voucher.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Msg {
    /// Phase 1.
    Prepare(usize, Ballot),
    /// The sender accepts no lower ballot, and has voted so.
    Promise(usize, Ballot, Option<Vote>),
    /// Phase 2.
    Accept(usize, Ballot, u64),
    /// The sender has voted for the ballot.
    Accepted(usize, Ballot),
    /// The sender has promised this higher round.
    Rejected(usize, u64),
    /// The customers of this voucher and of the following ones are decided.
    Decided(usize, Vec<u64>),
}

/// An office's timers.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Timer {
    /// The ballot has not succeeded.
    Retry,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
struct Durable {
    /// The customer of each voucher, as far as this office knows them.
    decided: Vec<u64>,
    /// The last round that this office has begun or seen rejected.
    round: u64,
    /// For each undecided voucher, the promise and the vote of this office.
    acceptor: BTreeMap<usize, Acceptor>,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Attempt {
    voucher: usize,
    ballot: Ballot,
    promises: BTreeMap<Addr, Option<Vote>>,
    /// The customer that this ballot proposes, or `None` during phase 1.
    proposed: Option<u64>,
    accepted: BTreeSet<Addr>,
    is_beaten: bool,
}

/// One office.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Office {
    durable: Durable,
    waiting: Vec<(OpId, u64)>,
    attempt: Option<Attempt>,
    /// The ballots lost since the last decision. Each doubles the timeout, which ends duels.
    losses: u32,
}

impl Node for Office {
    type Config = Config;
    type Msg = Msg;
    type Timer = Timer;
    type Op = Op;
    type Ret = Ret;
    type View = ();

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        let durable = checked::load(&cx.disk(), FILE).unwrap_or_default();
        Office { durable, waiting: Vec::new(), attempt: None, losses: 0 }
    }

    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, Op::Take { customer }: Op) {
        self.waiting.push((id, customer));
        self.serve(cx);
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, msg: Msg) {
        match msg {
            Msg::Prepare(voucher, ballot) => self.vote(cx, from, voucher, ballot, None),
            Msg::Accept(voucher, ballot, customer) => {
                self.vote(cx, from, voucher, ballot, Some(customer))
            }
            Msg::Promise(voucher, ballot, vote) => self.promised(cx, from, voucher, ballot, vote),
            Msg::Accepted(voucher, ballot) => self.accepted(cx, from, voucher, ballot),
            Msg::Rejected(voucher, round) => {
                self.durable.round = self.durable.round.max(round);
                if let Some(attempt) = &mut self.attempt {
                    attempt.is_beaten |=
                        attempt.voucher == voucher && attempt.ballot.round <= round;
                }
            }
            Msg::Decided(first, customers) => self.learn(cx, first, &customers),
        }
    }

    /// Only a rival ends a ballot. If a timeout did, no ballot would ever finish on slow disks.
    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, Timer::Retry: Timer) {
        if self.attempt.take_if(|attempt| attempt.is_beaten).is_some() {
            self.losses += 1;
            self.serve(cx);
        } else {
            self.ask(cx);
        }
    }

    fn view(&self, _now: LocalTime) {}
}

impl Office {
    fn store(&self, cx: &mut Ctx<'_, Self>) {
        checked::save(&mut cx.disk(), FILE, &self.durable);
        cx.disk().sync(FILE);
    }

    /// Answers the waiting customers whose outcome is decided, and begins a ballot for the others.
    fn serve(&mut self, cx: &mut Ctx<'_, Self>) {
        let decided = &self.durable.decided;
        self.waiting.retain(|(id, customer)| {
            match decided.iter().position(|other| other == customer) {
                Some(voucher) => cx.ret(*id, Ret::Voucher(voucher as u32)),
                None if decided.len() == cx.cfg().vouchers as usize => cx.ret(*id, Ret::NoneLeft),
                None => return true,
            }
            false
        });
        let voucher = decided.len();
        self.attempt.take_if(|attempt| attempt.voucher < voucher);
        if self.attempt.is_some() || self.waiting.is_empty() {
            return;
        }
        self.durable.round += 1;
        self.store(cx);
        let ballot = Ballot { round: self.durable.round, proposer: cx.me() };
        let (promises, accepted) = Default::default();
        self.attempt =
            Some(Attempt { voucher, ballot, promises, proposed: None, accepted, is_beaten: false });
        self.ask(cx);
    }

    /// Sends the request of the present phase, for the first time or again.
    fn ask(&self, cx: &mut Ctx<'_, Self>) {
        let Some(Attempt { voucher, ballot, proposed, .. }) = self.attempt else {
            return;
        };
        match proposed {
            None => to_all(cx, Msg::Prepare(voucher, ballot)),
            Some(customer) => to_all(cx, Msg::Accept(voucher, ballot, customer)),
        }
        let factor = 1 << self.losses.min(MOST_DOUBLINGS);
        cx.set_timer_within(Timer::Retry, RETRY.start * factor..RETRY.end * factor);
    }

    /// The acceptor's side of both phases.
    fn vote(
        &mut self,
        cx: &mut Ctx<'_, Self>,
        from: Addr,
        voucher: usize,
        ballot: Ballot,
        customer: Option<u64>,
    ) {
        if voucher < self.durable.decided.len() {
            return cx.send(from, Msg::Decided(voucher, self.durable.decided[voucher..].to_vec()));
        }
        let Acceptor { promise, vote } = self.durable.acceptor.entry(voucher).or_default();
        if let Some(Ballot { round, .. }) = promise.filter(|promise| *promise > ballot) {
            return cx.send(from, Msg::Rejected(voucher, round));
        }
        let before = (*promise, *vote);
        *promise = Some(ballot);
        let answer = match customer {
            None => Msg::Promise(voucher, ballot, *vote),
            Some(customer) => {
                *vote = Some(Vote { ballot, customer });
                Msg::Accepted(voucher, ballot)
            }
        };
        // A slow disk would never catch up if each repeated request cost a sync.
        if (*promise, *vote) != before {
            self.store(cx);
        }
        cx.send(from, answer);
    }

    fn promised(
        &mut self,
        cx: &mut Ctx<'_, Self>,
        from: Addr,
        voucher: usize,
        ballot: Ballot,
        vote: Option<Vote>,
    ) {
        let is_open = |it: &&mut Attempt| {
            it.voucher == voucher && it.ballot == ballot && it.proposed.is_none()
        };
        let (Some(attempt), Some((_, own))) =
            (self.attempt.as_mut().filter(is_open), self.waiting.first())
        else {
            return;
        };
        attempt.promises.insert(from, vote);
        if attempt.promises.len() > cx.cfg().offices.len() / 2 {
            let highest = attempt.promises.values().flatten().max();
            let customer = highest.map_or(*own, |vote| vote.customer);
            attempt.proposed = Some(customer);
            to_all(cx, Msg::Accept(voucher, ballot, customer));
        }
    }

    fn accepted(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, voucher: usize, ballot: Ballot) {
        let Some(attempt) =
            self.attempt.as_mut().filter(|it| it.voucher == voucher && it.ballot == ballot)
        else {
            return;
        };
        attempt.accepted.insert(from);
        if let Some(customer) =
            attempt.proposed.filter(|_| attempt.accepted.len() > cx.cfg().offices.len() / 2)
        {
            cx.send_all(&cx.cfg().offices, Msg::Decided(voucher, vec![customer]));
            self.learn(cx, voucher, &[customer]);
        }
    }

    /// Records the decided customers from voucher `first` on. The next `store` replaces the votes by these decisions in one step.
    fn learn(&mut self, cx: &mut Ctx<'_, Self>, first: usize, customers: &[u64]) {
        let Durable { decided, acceptor, .. } = &mut self.durable;
        if let Some(known) = decided.len().checked_sub(first) {
            assert!(
                decided[first..].iter().zip(customers).all(|(a, b)| a == b),
                "a decision is final"
            );
            if customers.len() > known {
                self.losses = 0;
            }
            decided.extend(customers.iter().skip(known));
            *acceptor = acceptor.split_off(&decided.len());
            self.serve(cx);
        }
    }
}

/// Sends to every node, this one included.
fn to_all(cx: &mut Ctx<'_, Office>, msg: Msg) {
    cx.send(cx.me(), msg.clone());
    cx.send_all(&cx.cfg().offices, msg);
}
