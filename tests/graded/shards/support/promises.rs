//! The invariants of `invariants.md`.

#![allow(dead_code)] // each stage uses a part of this file

// This needs an explicit path, because other programs include this file by its path.
#[path = "promises/serializable.rs"]
mod serializable;

pub use serializable::StrictlySerializable;

use super::support::{ACCOUNTS, Server, group_of};
use node::Addr;
use shards::given::{Account, Amounts, Group, Id, OPENING, Op, Ret, SHARDS, ShardId, shard_of};
use sim::internal::Map;
use sim::judge::{Progress, Service};
use sim::linear::Model;
use sim::{Checker, SimTime, Step, Violation, ms};

/// In bytes.
pub const LARGEST_STATE: usize = 4_000;
/// In entries.
const LONGEST_LOG: u64 = 50;

/// What every random run checks.
pub fn promises() -> (OneOwner, SameState, StrictlySerializable, Unstuck) {
    promises_for(ACCOUNTS)
}

/// Like [`promises`], but for a run with this many accounts.
pub fn promises_for(accounts: Account) -> (OneOwner, SameState, StrictlySerializable, Unstuck) {
    (OneOwner, SameState::default(), StrictlySerializable(accounts), Unstuck::default())
}

/// The specification: how a single machine with this many accounts would respond. All accounts form
/// one object, so linearizability amounts to strict serializability.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Ledger(pub Account);

impl Model for Ledger {
    type Op = Op;
    type Ret = Ret;
    /// Whether the operation is a move.
    type Key = bool;
    type State = Vec<i64>;

    fn key(&self, op: &Op) -> bool {
        matches!(op, Op::Move { .. })
    }

    fn start(&self, _: &bool) -> Vec<i64> {
        vec![OPENING; self.0 as usize]
    }

    fn apply(&self, before: &Vec<i64>, op: &Op, ret: Option<&Ret>) -> Option<Vec<i64>> {
        let Op::Add { amounts, .. } = op else {
            return ret.is_none_or(|ret| *ret == Ret::Moved).then(|| before.clone());
        };
        let add =
            |(account, amount): (&Account, &i64)| (*account, before[*account as usize] + amount);
        let balances: Amounts = amounts.iter().map(add).collect();
        if balances.values().any(|balance| *balance < 0) {
            return ret.is_none_or(|ret| *ret == Ret::Refused).then(|| before.clone());
        }
        let mut after = before.clone();
        for (account, balance) in &balances {
            after[*account as usize] = *balance;
        }
        ret.is_none_or(|ret| *ret == Ret::Balances(balances)).then_some(after)
    }

    fn only_reads(&self, op: &Op, ret: &Ret) -> bool {
        match op {
            Op::Add { amounts, .. } => *ret == Ret::Refused || amounts.values().all(|it| *it == 0),
            Op::Move { .. } => true,
        }
    }
}

impl Service for Ledger {
    const INVARIANT: &'static str = "StrictlySerializable";

    fn is_try_again(ret: &Ret) -> bool {
        *ret == Ret::TryAgain
    }
}

/// Checks that no two groups serve the same shard. It only checks ideal groups, because a lagging
/// Raft server still shows a shard that its group has given away.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct OneOwner;

impl<N: Server> Checker<N> for OneOwner {
    fn after(&mut self, step: &Step<'_, N>) -> Result<(), Violation> {
        let Some(view) = (N::PER_GROUP == 1).then(|| step.stepped()).flatten() else {
            return Ok(());
        };
        let (node, now) = (step.node, step.now);
        for (other, theirs) in step.views().filter(|(other, _)| *other != node) {
            if let Some(shard) = view.shards.intersection(&theirs.shards).next() {
                let text =
                    format!("shard {shard} is served by {node} at {now}, and also by {other}");
                return Err(Violation::new("OneOwner", text).at([node, other]));
            }
        }
        Ok(())
    }
}

/// Checks that a group's servers agree on the state at each index. Remembers the first state that
/// it saw for each group and index.
#[derive(Clone, PartialEq, Eq, Hash, Default)]
pub struct SameState([Vec<Option<(u64, Addr, SimTime)>>; 3]);

impl<N: Server> Checker<N> for SameState {
    fn after(&mut self, step: &Step<'_, N>) -> Result<(), Violation> {
        let Some(view) = (N::PER_GROUP > 1).then(|| step.stepped()).flatten() else {
            return Ok(());
        };
        let (node, now, index) = (step.node, step.now, view.applied as usize);
        let states = &mut self.0[group_of::<N>(node) as usize];
        states.resize(states.len().max(index + 1), None);
        let (digest, other, then) = *states[index].get_or_insert((view.digest, node, now));
        if digest == view.digest {
            return Ok(());
        }
        let text = match other == node {
            true => format!(
                "the state machine of {node} at {now} differs from the one it had \
                 earlier at the same index, {index}"
            ),
            false => format!(
                "after entry {index}, the state machine of {node} at {now} differs from \
                 the one on {other} at {then}"
            ),
        };
        Err(Violation::new("SameState", text).at([node, other]))
    }
}

/// Checks the sizes of the state and the log. The limits assume [`ACCOUNTS`] accounts and four
/// clients, because a group remembers every client and every account that has ever been used.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Bounded;

impl<N: Server> Checker<N> for Bounded {
    fn after(&mut self, step: &Step<'_, N>) -> Result<(), Violation> {
        let (node, now) = (step.node, step.now);
        let text = match step.stepped() {
            Some(view) if view.bytes > LARGEST_STATE => {
                format!(
                    "the encoded state machine of {node} at {now} is larger than {LARGEST_STATE} bytes"
                )
            }
            Some(view) if view.log > LONGEST_LOG => {
                format!("the log of {node} at {now} has more than {LONGEST_LOG} committed entries")
            }
            _ => return Ok(()),
        };
        Err(Violation::new("Bounded", text).at([node]))
    }
}

/// The time and server of the step at which a condition started.
type Since = (SimTime, Addr);

/// Checks Progress. If an account is still locked or a shard has no owner, a failure also names the
/// step at which that started, as long as it was over a second ago.
///
/// Progress limits the load because transactions on the same account take turns, so a long enough
/// line would miss any deadline. If a waiting transaction only tries again every 50 ms, one account
/// may get through as few as 20 of them per second.
#[derive(Clone, PartialEq, Eq, Hash, Default)]
pub struct Unstuck {
    /// The highest index that a server of each group has applied.
    applied: [u64; 3],
    owners: Map<ShardId, Group>,
    ownerless: Map<ShardId, Since>,
    locks: Map<Account, (Id, Since)>,
}

const PROGRESS: Progress = Progress { invariant: "Progress", within: ms(2_500) };

impl Unstuck {
    fn observe<N: Server>(&mut self, step: &Step<'_, N>) {
        let Some(view) = step.stepped() else { return };
        let (group, since) = (group_of::<N>(step.node), (step.now, step.node));
        let applied = &mut self.applied[group as usize];
        if view.applied < *applied {
            return;
        }
        *applied = view.applied;
        for shard in 0..SHARDS {
            if view.shards.contains(&shard) {
                self.owners.insert(shard, group);
                self.ownerless.remove(&shard);
            } else if self.owners.get(&shard) == Some(&group) {
                self.owners.remove(&shard);
                self.ownerless.insert(shard, since);
            }
        }
        for account in (0..ACCOUNTS).filter(|it| view.shards.contains(&shard_of(*it))) {
            let known = self.locks.get(&account).map(|(id, _)| id);
            match view.locks.get(&account) {
                Some(id) if known == Some(id) => {}
                Some(id) => _ = self.locks.insert(account, (*id, since)),
                None => _ = self.locks.remove(&account),
            }
        }
    }

    /// Describes the shard that has had no owner for the longest, or else the oldest lock, because
    /// the others are usually waiting for it. Ignores anything that started in the last second.
    fn cause(&self, end: SimTime) -> Option<String> {
        let shards = self.ownerless.iter().map(|(shard, (time, node))| {
            (
                *time,
                format!("No group serves shard {shard}, which was given up by {node} at {time}"),
            )
        });
        // The locks of a shard without an owner are not to blame.
        let served = self.locks.iter().filter(|(it, _)| self.owners.contains_key(&shard_of(**it)));
        let accounts = served.map(|(account, (id, (time, node)))| {
            (*time, format!("Account {account} is still locked for {id:?}, by {node} at {time}"))
        });
        let is_old = |(time, _): &(SimTime, String)| *time + ms(1_000) < end;
        let oldest = shards.filter(is_old).min().or(accounts.filter(is_old).min());
        oldest.map(|(_, text)| text)
    }
}

impl<N: Server> Checker<N> for Unstuck {
    fn after(&mut self, step: &Step<'_, N>) -> Result<(), Violation> {
        if step.is_traced() {
            self.observe(step);
        }
        PROGRESS.clone().after(step)
    }

    fn at_end(&mut self, step: &Step<'_, N>) -> Result<(), Violation> {
        PROGRESS.clone().at_end(step).map_err(|mut violation| {
            if let Some(cause) = self.cause(step.now) {
                violation.message += &format!(". {cause}");
            }
            violation
        })
    }
}
