//! [`Bank`]: a group's state machine (stages 1 and 2). You design its state and its messages.

use crate::given::{Account, Amounts, Group, Id, Input, Machine, Op, Out, Ret, ShardId};
use crate::given::{OPENING, SHARDS, first_owner, shard_of};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// What groups send each other.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Msg {
    /// Hands this shard to the receiver, as part of the move with this ID.
    Handover(Id, ShardId, Shard),
    /// Confirms that this move's handover is in the sender's log.
    Received(Id, ShardId),
}

/// A shard's whole state, which moves as one piece.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Shard {
    /// An account that is missing here has its opening balance.
    balances: Amounts,
    /// For each client, the number and the response of its latest operation in this shard.
    finished: BTreeMap<u32, (u64, Ret)>,
}

/// A shard that this group has stopped serving, and whose new owner hasn't confirmed it yet.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
struct Leaving {
    id: Id,
    to: Group,
    frozen: Shard,
}

/// The state of one group.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Bank {
    me: Group,
    shards: BTreeMap<ShardId, Shard>,
    leaving: BTreeMap<ShardId, Leaving>,
    /// For each shard, the number of its latest move from or to this group. We keep it after the
    /// shard leaves, because that's when an old handover could be mistaken for a new one.
    epochs: [u64; SHARDS as usize],
}

impl Machine for Bank {
    type Msg = Msg;

    /// This group starts with the shards that have it as their [`first_owner`].
    fn new(me: Group) -> Self {
        let mine = (0..SHARDS).filter(|shard| first_owner(*shard) == me);
        Bank {
            me,
            shards: mine.map(|shard| (shard, Shard::default())).collect(),
            leaving: BTreeMap::new(),
            epochs: Default::default(),
        }
    }

    /// **Task 1.1**: applies the next committed entry from this group's log. All the later tasks in
    /// stages 1 and 2 extend this function.
    ///
    /// Reply to an operation with `out.answer`, either now or when you apply a later entry. Each
    /// operation takes effect once, and a retry gets the same response.
    fn apply(&mut self, out: &mut dyn Out<Msg>, input: Input<Msg>) {
        match input {
            Input::Op(Op::Add { id, amounts }) => {
                let shard = amounts.keys().next().map(|account| shard_of(*account));
                let shard = shard.and_then(|shard| self.shards.get_mut(&shard));
                out.answer(id, shard.map_or(Ret::TryAgain, |it| it.add(id, amounts)));
            }
            Input::Op(Op::Move { id, from, .. }) if from != self.me => {
                out.answer(id, Ret::TryAgain);
            }
            Input::Op(Op::Move { id, shard, to, .. }) => self.on_move(out, id, shard, to),
            Input::Message(sender, Msg::Handover(id, shard, contents)) => {
                if self.enter_epoch(id, shard) {
                    self.shards.insert(shard, contents);
                }
                // Also for a copy, because our first confirmation may have been lost.
                out.send(sender, Msg::Received(id, shard));
            }
            Input::Message(_, Msg::Received(id, shard)) => {
                // The confirmation of an earlier move must not delete the only copy of the shard.
                if self.is_leaving(id, shard) {
                    self.leaving.remove(&shard);
                    out.answer(id, Ret::Moved);
                }
            }
        }
    }

    /// Called every 50 ms. Resends any message that hasn't had a reply yet.
    fn repeat(&self, out: &mut dyn Out<Msg>) {
        for (shard, Leaving { id, to, frozen }) in &self.leaving {
            out.send(*to, Msg::Handover(*id, *shard, frozen.clone()));
        }
    }

    /// The shards that this group is serving right now, which doesn't include frozen shards.
    fn shards(&self) -> BTreeSet<ShardId> {
        self.shards.keys().copied().collect()
    }

    /// The locked accounts in the shards that this group serves, each with the operation that holds
    /// the lock.
    fn locks(&self) -> BTreeMap<Account, Id> {
        BTreeMap::new() // Stage 1 has no locks.
    }
}

impl Bank {
    fn on_move(&mut self, out: &mut dyn Out<Msg>, id: Id, shard: ShardId, to: Group) {
        // "I have the shard" would not do. A late try of an old move would take a shard that has
        // come back, and send it to a group that rejects it.
        if self.enter_epoch(id, shard) {
            let frozen = self.shards.remove(&shard);
            let frozen = frozen.expect("the previous move has been answered");
            out.send(to, Msg::Handover(id, shard, frozen.clone()));
            self.leaving.insert(shard, Leaving { id, to, frozen });
        } else if !self.is_leaving(id, shard) {
            // Any earlier, and the operator could switch off the only group that has the shard.
            out.answer(id, Ret::Moved);
        }
    }

    /// Records a move of this shard. Returns false if we already know this move or a later one.
    fn enter_epoch(&mut self, id: Id, shard: ShardId) -> bool {
        let epoch = &mut self.epochs[shard as usize];
        let is_new = id.number > *epoch;
        *epoch = id.number.max(*epoch);
        is_new
    }

    fn is_leaving(&self, id: Id, shard: ShardId) -> bool {
        let leaving = self.leaving.get(&shard);
        leaving.is_some_and(|leaving| leaving.id == id)
    }
}

impl Shard {
    fn add(&mut self, id: Id, mut amounts: Amounts) -> Ret {
        match self.finished.get(&id.client) {
            Some((number, answer)) if *number == id.number => return answer.clone(),
            // A late try. Its client has the answer already.
            Some((number, _)) if *number > id.number => return Ret::TryAgain,
            _ => {}
        }
        for (account, amount) in &mut amounts {
            // An overflow is refused like an overdraft. A panic would return with each replay.
            let balance = self.balances.get(account).unwrap_or(&OPENING);
            *amount = balance.checked_add(*amount).unwrap_or(-1);
        }
        let answer = if amounts.values().all(|balance| *balance >= 0) {
            self.balances.extend(&amounts);
            Ret::Balances(amounts)
        } else {
            Ret::Refused
        };
        // A refusal too. Otherwise its retry could succeed after a deposit.
        self.finished.insert(id.client, (id.number, answer.clone()));
        answer
    }
}
