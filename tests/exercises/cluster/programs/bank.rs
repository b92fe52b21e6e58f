//! The sharded bank: two customers, an auditor and the operator.

#[allow(dead_code)] // the simulated clients and faults
#[rustfmt::skip]
#[path = "../../../graded/shards/support"]
mod support {
    mod common;
    pub mod promises;
    use super::support;
    pub use common::*;
}

use cluster::{Card, Challenge, Order, Promise};
use shards::bank::Msg;
use shards::given::{Account, GROUPS, Group, OPENING, Op, Ret, SHARDS, ShardId, first_owner};
use shards::raft;
use shards::replica::Wire;
use sim::{Checker, Draw, Event, Scenario, Step, Violation, ms};
use std::cell::Cell;
use std::num::NonZeroU32;
use std::time::Duration;
use support::promises::StrictlySerializable;
use support::{OnRaft, add, all_servers, groups, id, read, shift};

const ACCOUNTS: Account = 300;
const AUDITOR: usize = 2;
const OPERATOR: usize = 3;
/// Under load, the auditor and the operator use one of this many turns.
const SELDOM: u64 = 8;

/// What the operator knows about the shards.
pub struct Shards {
    /// The owner of each shard, once the last move has its answer.
    owners: [Group; SHARDS as usize],
    /// The shard whose move has no answer yet, and the group that it's leaving.
    moving: Cell<Option<(ShardId, Group)>>,
}

impl Default for Shards {
    fn default() -> Self {
        Shards {
            owners: std::array::from_fn(|shard| first_owner(shard as ShardId)),
            moving: Cell::new(None),
        }
    }
}

impl Shards {
    fn next_move(&mut self, order: &Order, number: u64) -> Result<Op, String> {
        let wanted = format!("a shard from 0 to {}", SHARDS - 1);
        let shard: ShardId = order.field(0, &wanted)?;
        let owner = self.owners.get_mut(shard as usize);
        let owner = owner.ok_or(format!("Type {wanted}."))?;
        let name: String = order.field(1, "A, B or C")?;
        let is_named = |group: &Group| name.eq_ignore_ascii_case(&format!("{group:?}"));
        let to = GROUPS.into_iter().find(is_named).ok_or("Type A, B or C.")?;
        if to == *owner {
            return Err(format!("Shard {shard} is already at {to:?}."));
        }

        let from = std::mem::replace(owner, to);
        self.moving.set(Some((shard, from)));
        Ok(shift(number, shard, from, to))
    }
}

impl Challenge for Shards {
    type Node = OnRaft;

    const TRY: &str = "Turn on the load, and kill the leaders while shards move. Do the audits still add up to 30,000?";
    const PROMISES: &[Promise] = &[
        Promise::After("Conserved", "each audit finds all the money", |ret| {
            let balances = ret["Balances"].as_object();
            balances.is_some_and(|all| all.len() == ACCOUNTS as usize)
        }),
        Promise::Always(
            "StrictlySerializable",
            "a single machine could have given the same answers",
        ),
        Promise::NotChecked("SameState", "this check needs to see inside the servers"),
    ];
    const PROGRESS: Duration = ms(2_500);
    const IS_FROM_LEADER: Option<fn(&Wire<Msg>) -> bool> =
        Some(|msg| matches!(msg, Wire::Raft(raft::Msg::AppendEntries(_))));

    fn nodes() -> Scenario<OnRaft> {
        groups()
    }

    fn always() -> impl Checker<OnRaft> {
        (Conserved, StrictlySerializable(ACCOUNTS))
    }

    fn cards() -> Vec<Card> {
        let all = all_servers::<OnRaft>();
        let payment = &[("From", "0"), ("To", "1"), ("Amount", "30")];
        vec![
            Card::new("customer 1", &all, payment, &["Pay"]),
            Card::new("customer 2", &all, payment, &["Pay"]),
            Card {
                at_rest: Some("Audit"),
                ..Card::new("auditor", &all, &[], &["Audit"])
            },
            Card::new("operator", &all, &[("Shard", "0"), ("To", "B")], &["Move"]),
        ]
    }

    fn operation(&mut self, order: &Order, number: u64) -> Result<Op, String> {
        let id = id(order.client as u32, number);
        match order.client {
            AUDITOR => return Ok(read(id, 0..ACCOUNTS)),
            OPERATOR => return self.next_move(order, number),
            _ => {}
        }
        let wanted = format!("two different accounts from 0 to {}", ACCOUNTS - 1);
        let (from, to): (Account, Account) = (order.field(0, &wanted)?, order.field(1, &wanted)?);
        if from == to || from.max(to) >= ACCOUNTS {
            return Err(format!("Type {wanted}."));
        }
        let amount: NonZeroU32 = order.field(2, "a whole amount of at least 1")?;
        let amount = i64::from(amount.get());
        Ok(add(id, &[(from, -amount), (to, amount)]))
    }

    fn load(&self, client: usize, turn: u64, draw: Draw) -> Option<(&'static str, Vec<String>)> {
        match client {
            AUDITOR | OPERATOR if !turn.is_multiple_of(SELDOM) => None,
            AUDITOR => Some(("Audit", Vec::new())),
            OPERATOR => {
                let shard = draw.below(SHARDS.into()) as usize;
                let to = self.owners[shard] as usize + 1 + draw.again(1).below(2) as usize;
                let to = GROUPS[to % GROUPS.len()];
                Some(("Move", vec![shard.to_string(), format!("{to:?}")]))
            }
            _ => {
                let count = u64::from(ACCOUNTS);
                let from = draw.below(count);
                let to = (from + 1 + draw.again(1).below(count - 1)) % count;
                let fields = [from, to, 1 + draw.again(2).below(60)];
                Some(("Pay", fields.map(|it| it.to_string()).into()))
            }
        }
    }

    fn caption(&self, client: usize) -> Option<String> {
        if client != OPERATOR {
            return None;
        }

        let locations: Vec<String> = (0..SHARDS)
            .zip(self.owners)
            .map(|(shard, owner)| match self.moving.get() {
                Some((moving, from)) if moving == shard => {
                    format!("{shard} moving from {from:?} to {owner:?}")
                }
                _ => format!("{shard} at {owner:?}"),
            })
            .collect();
        Some(format!("Shards: {}", locations.join(", ")))
    }

    fn describe(op: &Op) -> String {
        support::describe(op)
    }

    fn show(&self, op: &Op, ret: &Ret, lines: &mut Vec<String>) {
        if matches!(op, Op::Move { .. }) {
            self.moving.set(None);
        }

        lines.push(match (op, ret) {
            (Op::Move { shard, to, .. }, Ret::Moved) => format!("shard {shard} is at {to:?}"),
            (_, Ret::Balances(all)) if all.len() > 2 => {
                let sum: i64 = all.values().sum();
                format!("{} accounts, total {sum}", all.len())
            }
            (_, Ret::Balances(both)) => format!("paid, balances now {both:?}"),
            (Op::Add { .. }, Ret::Refused) => "refused: not enough money in the account".into(),
            _ => format!("{ret:?}"),
        });
    }
}

/// The clients only transfer, so the sum never changes.
#[derive(Clone, PartialEq, Eq, Hash)]
struct Conserved;

impl Checker<OnRaft> for Conserved {
    fn after(&mut self, step: &Step<'_, OnRaft>) -> Result<(), Violation> {
        let Event::Ret { id, ret, .. } = step.event else {
            return Ok(());
        };
        match ret {
            Ret::Balances(all) if all.len() == ACCOUNTS as usize => {
                let (sum, right) = (all.values().sum::<i64>(), OPENING * i64::from(ACCOUNTS));
                let text = format!("an audit found {sum} instead of {right}");
                let violation = Violation::new("Conserved", text).about([id]);
                (sum == right).then_some(()).ok_or(violation)
            }
            _ => Ok(()),
        }
    }
}
