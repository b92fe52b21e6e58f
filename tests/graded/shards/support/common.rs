//! The three groups, and short ways to write an operation.

#![allow(dead_code)] // each stage uses a part of this file

use node::{Addr, Node};
use shards::bank::Bank;
use shards::given::{Account, Config, GROUPS, Group, Id, Ideal, Machine, Op, Ret, ShardId, View};
use shards::replica::{Replica, Timer, Wire};
use sim::internal::trace::Class;
use sim::{Label, Scenario, Show, ms};
use std::fmt::Debug;
use std::time::Duration;

/// The accounts of a graded run: three in each shard.
pub const ACCOUNTS: Account = 12;
/// The operator's client number in an [`Id`].
pub const OPERATOR: u32 = 9;
pub const FAULTS_END: Duration = ms(2_000);

/// The learner's bank on ideal groups, and on Raft.
pub type OnIdeal = Ideal<Bank>;
pub type OnRaft = Replica<Bank>;

/// A node that runs a machine.
pub trait Server: Node<Config = Config, Op = Op, Ret = Ret, View = View> + Debug {
    /// The number of such nodes in a group.
    const PER_GROUP: u32;

    /// How a replay shows its messages and timers.
    fn show() -> Show<Self> {
        Show::neutral()
    }
}

impl<M: Machine> Server for Ideal<M> {
    const PER_GROUP: u32 = 1;
}

impl<M: Machine> Server for Replica<M> {
    const PER_GROUP: u32 = 3;

    /// Leaves out the wrapper enums, because a report that's short of space only keeps the
    /// outermost name.
    fn show() -> Show<Self> {
        let msg = |wire: &Wire<M::Msg>| {
            let text = match wire {
                Wire::Raft(msg) => format!("{msg:?}"),
                Wire::Group(msg) => format!("{msg:?}"),
            };
            Label { text, class: Class::Gossip }
        };
        let timer = |timer: &Timer| match timer {
            Timer::Raft(timer) => format!("{timer:?}"),
            other => format!("{other:?}"),
        };
        Show { msg, timer, ..Show::neutral() }
    }
}

pub fn servers<N: Server>(group: Group) -> Vec<Addr> {
    (1..=N::PER_GROUP).map(|nth| Addr(group as u32 * N::PER_GROUP + nth)).collect()
}

pub fn all_servers<N: Server>() -> Vec<Addr> {
    GROUPS.map(servers::<N>).concat()
}

pub fn group_of<N: Server>(server: Addr) -> Group {
    GROUPS[((server.0 - 1) / N::PER_GROUP) as usize]
}

/// The servers, without clients. Faults happen for 2 s. Clients begin operations for 0.5 s more,
/// and the run ends 2.5 s later.
pub fn groups<N: Server>() -> Scenario<N> {
    let mut scenario = Scenario::new("shards")
        .titled("A sharded bank")
        .shown(N::show())
        .showing_fields()
        .success(|ret| *ret != Ret::TryAgain)
        .lasting(FAULTS_END, ms(3_000))
        .asking_after_faults(ms(500))
        .over_the_wire();
    for group in GROUPS {
        for (server, nth) in servers::<N>(group).into_iter().zip(1..) {
            let name = match N::PER_GROUP {
                1 => format!("group {group:?}"),
                _ => format!("{group:?}{nth}"),
            };
            let config = Config::new(group, GROUPS.map(servers::<N>));
            scenario = scenario.node(server, name, "server", config);
        }
    }
    scenario
}

pub fn id(client: u32, number: u64) -> Id {
    Id { client, number }
}

pub fn add(id: Id, amounts: &[(Account, i64)]) -> Op {
    Op::Add { id, amounts: amounts.iter().copied().collect() }
}

pub fn read(id: Id, accounts: impl IntoIterator<Item = Account>) -> Op {
    Op::Add { id, amounts: accounts.into_iter().map(|account| (account, 0)).collect() }
}

/// The operator's move with this number.
pub fn shift(number: u64, shard: ShardId, from: Group, to: Group) -> Op {
    Op::Move { id: id(OPERATOR, number), shard, from, to }
}

pub fn balances(balances: &[(Account, i64)]) -> Ret {
    Ret::Balances(balances.iter().copied().collect())
}

/// Describes an operation for a failure message. Leaves out an audit's long list of zeros.
pub fn describe(op: &Op) -> String {
    match op {
        Op::Add { id, amounts } if amounts.len() > 4 && amounts.values().all(|it| *it == 0) => {
            format!("{id:?} (a read of {} accounts)", amounts.len())
        }
        _ => format!("{op:?}"),
    }
}
