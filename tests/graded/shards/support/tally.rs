//! [`Tally`] is a tiny state machine for stage 3's scripts. If one of them fails, the mistake isn't
//! in the learner's bank.

use serde::{Deserialize, Serialize};
use shards::given::{Account, Group, Id, Input, Machine, Op, Out, Ret, ShardId};
use std::collections::{BTreeMap, BTreeSet};

/// A single counter. `Add` adds to it, without detecting retries. `Move` keeps sending `Ping` to
/// the group `to` until it replies with `Pong`.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Tally {
    sum: i64,
    /// Reads count too, because a machine may remember them.
    requests: u64,
    unconfirmed: BTreeMap<Id, Group>,
    received: BTreeSet<Id>,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Msg {
    Ping(Id),
    Pong(Id),
}

impl Machine for Tally {
    type Msg = Msg;

    fn new(_me: Group) -> Self {
        Tally::default()
    }

    fn apply(&mut self, out: &mut dyn Out<Msg>, input: Input<Msg>) {
        match input {
            Input::Op(Op::Add { id, amounts }) => {
                self.requests += 1;
                self.sum += amounts.values().sum::<i64>();
                out.answer(id, Ret::Balances([(0, self.sum)].into()));
            }
            Input::Op(Op::Move { id, to, .. }) => {
                self.unconfirmed.insert(id, to);
                out.send(to, Msg::Ping(id));
            }
            Input::Message(from, Msg::Ping(id)) => {
                self.received.insert(id);
                out.send(from, Msg::Pong(id));
            }
            Input::Message(_, Msg::Pong(id)) => {
                self.unconfirmed.remove(&id);
                out.answer(id, Ret::Moved);
            }
        }
    }

    fn repeat(&self, out: &mut dyn Out<Msg>) {
        for (id, to) in &self.unconfirmed {
            out.send(*to, Msg::Ping(*id));
        }
    }

    fn shards(&self) -> BTreeSet<ShardId> {
        BTreeSet::new()
    }

    fn locks(&self) -> BTreeMap<Account, Id> {
        BTreeMap::new()
    }
}
