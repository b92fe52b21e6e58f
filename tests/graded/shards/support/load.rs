//! The clients and the operator of random runs. They work on ideal groups and on Raft.

#![allow(dead_code)] // each stage uses a part of this file

use super::support::{ACCOUNTS, FAULTS_END, OPERATOR, Server, add, all_servers, group_of, groups};
use super::support::{id, read, servers, shift};
use shards::given::{Account, GROUPS, Id, Op, Ret, SHARDS, ShardId, first_owner, shard_of};
use sim::{Ask, Retries, Scenario, SimTime, Turn, ms};

/// The number of patient clients, which always wait for their responses. They come first in a
/// scenario.
pub const CLIENTS: u32 = 4;
/// The operator's index among a scenario's clients.
pub const OPERATORS_PLACE: u32 = CLIENTS;

/// The workload of a random run.
#[derive(Clone, Copy)]
pub struct Load {
    /// Whether an operation can name accounts of several shards.
    pub transfers: bool,
    pub moves: bool,
    /// Whether the operator switches off one group, when it has no shard left.
    pub retires: bool,
    /// Whether all operations are transfers among four accounts, so that most of them meet a lock.
    pub contended: bool,
    /// The longest that a client waits between operations, in milliseconds.
    pub think: u64,
}

pub const MOVES: Load =
    Load { transfers: false, moves: true, retires: false, contended: false, think: 150 };
pub const TRANSFERS: Load = Load { transfers: true, moves: false, ..MOVES };
pub const BOTH: Load = Load { transfers: true, ..MOVES };

impl Load {
    pub fn retiring(self) -> Load {
        Load { retires: true, ..self }
    }

    pub fn contended(self) -> Load {
        Load { contended: true, think: 20, ..self }
    }

    /// The groups with the patient clients and the operator.
    pub fn scenario<N: Server>(self) -> Scenario<N> {
        self.with_ids(own_id)
    }

    /// Like [`Load::scenario`], but each operation comes from a new client, so a run has hundreds
    /// of them.
    pub fn with_strangers<N: Server>(self) -> Scenario<N> {
        self.with_ids(|turn| id(100 + CLIENTS * turn.nth as u32 + turn.client, 1))
    }

    fn with_ids<N: Server>(self, id_of: fn(&Turn<'_, N>) -> Id) -> Scenario<N> {
        let mut scenario = groups::<N>();
        for client in 0..CLIENTS {
            scenario = scenario.client(format!("client {client}"), move |turn| {
                Some(ask(turn, self.think, self.operation(turn, id_of(turn))))
            });
        }
        let operator = move |turn: &Turn<'_, N>| {
            self.moves.then(|| ask(turn, self.think.max(50), self.next_move(turn)))
        };
        scenario.client("operator", operator).retrying(retries()).retiring(|op, ret| match op {
            Op::Move { id, from, .. } if is_last(*id) && *ret == Ret::Moved => servers::<N>(*from),
            _ => Vec::new(),
        })
    }

    /// Like [`Load::scenario`], plus up to three clients that give up after a moment and never come
    /// back.
    pub fn with_visitors<N: Server>(self) -> Scenario<N> {
        let visitor = move |turn: &Turn<'_, N>| {
            let op = self.operation(turn, id(100 + turn.nth as u32, 1));
            let has_time = turn.now < SimTime::default() + (FAULTS_END - ms(600));
            (turn.nth < 3 && has_time).then(|| ask(turn, 500, op))
        };
        let hasty = Retries { timeout: ms(3), most: 3 * N::PER_GROUP, ..retries() };
        self.scenario().client("visitor", visitor).retrying(hasty)
    }

    /// Like [`Load::with_visitors`], plus a final read of each shard, which finds anything that the
    /// faults left wrong or locked.
    pub fn with_last_reads<N: Server>(self) -> Scenario<N> {
        let mut scenario = self.with_visitors();
        for shard in 0..SHARDS {
            scenario = scenario.client(format!("auditor {shard}"), move |turn: &Turn<'_, N>| {
                let op = read_shard(id(10 + shard, 1), shard);
                (turn.nth == 0).then(|| Ask { after: FAULTS_END + ms(450), ..ask(turn, 1, op) })
            });
        }
        scenario.retrying(retries())
    }

    fn operation<N: Server>(self, turn: &Turn<'_, N>, id: Id) -> Op {
        let below = |which, end: u32| turn.draw.again(which).below(end.into()) as u32;
        if self.contended {
            let (one, step) = (below(1, SHARDS), 1 + below(2, SHARDS - 1));
            let amount = 1 + i64::from(below(3, 60));
            return add(id, &[(one, -amount), ((one + step) % SHARDS, amount)]);
        }
        // Half of the operations go to the same shard as the last one, so that they run into its
        // locks and messages.
        let one = match last_account(turn, 1).filter(|_| below(2, 2) == 0) {
            Some(account) => (account + SHARDS * below(3, 2)) % ACCOUNTS,
            None => below(3, ACCOUNTS),
        };
        let stride = if self.transfers { 1 + below(4, 5) } else { SHARDS };
        let [two, three] = [1, 2].map(|nth| (one + nth * stride) % ACCOUNTS);
        let amount = 1 + i64::from(below(5, 90));
        match below(6, 10) {
            0 => read(id, [one]),
            1 if self.transfers => read(id, 0..ACCOUNTS),
            1 | 2 => read(id, [one, two]),
            3 | 4 => add(id, &[(one, 1 + amount % 9)]),
            5 | 6 => add(id, &[(one, -2 * amount), (two, amount), (three, amount)]),
            _ => add(id, &[(one, -amount), (two, amount)]),
        }
    }

    /// Picks the next move. It's based on the operator's past calls, because shrinking removes some
    /// of its turns.
    fn next_move<N: Server>(self, turn: &Turn<'_, N>) -> Op {
        let moves = || {
            turn.past().filter_map(|call| match call.op {
                Op::Move { id, shard, from, to } => Some((id, shard, from, to)),
                Op::Add { .. } => None,
            })
        };
        let owner = |shard| moves().find(|it| it.1 == shard).map_or(first_owner(shard), |it| it.3);
        // Pick the shard that just moved, a shard that's in use, or any shard.
        let likely = match turn.draw.again(1).below(5) {
            0 | 1 => moves().next().map(|it| it.1),
            2 | 3 => last_account(turn, 2).map(shard_of),
            _ => None,
        };
        let shard = likely.unwrap_or(turn.draw.again(3).below(SHARDS.into()) as ShardId);
        let (from, off) = (owner(shard), moves().find(|it| is_last(it.0)).map(|it| it.2));
        let others =
            Vec::from_iter(GROUPS.into_iter().filter(|it| *it != from && Some(*it) != off));
        let empties = (0..SHARDS).all(|other| other == shard || owner(other) != from);
        let retires = self.retires && off.is_none() && empties && turn.draw.again(4).chance(0.4);
        shift(2 * (turn.nth + 1) + u64::from(retires), shard, from, *turn.one_of(5, &others))
    }
}

/// An odd number marks the move after which the old owner is switched off.
fn is_last(id: Id) -> bool {
    id.client == OPERATOR && id.number % 2 == 1
}

pub fn retries<N: Server>() -> Retries<N> {
    Retries::new(|ret| *ret == Ret::TryAgain).among(&all_servers::<N>())
}

/// Picks a delay and a random group for `op`. Half of the first attempts go to the server that last
/// responded for that group, as they would if the client cached the leader.
fn ask<N: Server>(turn: &Turn<'_, N>, think: u64, op: Op) -> Ask<N> {
    let any = *turn.one_of(10, &all_servers::<N>());
    let mut answered = turn.calls().iter().rev().filter(|call| is_success(call.answer()));
    let leader = answered.find(|call| group_of::<N>(call.node) == group_of::<N>(any));
    let node = leader.filter(|_| turn.draw.again(11).chance(0.5)).map_or(any, |call| call.node);
    Ask { node, op, after: ms(1 + turn.draw.below(think)) }
}

pub fn is_success(answer: Option<&Ret>) -> bool {
    answer.is_some_and(|ret| *ret != Ret::TryAgain)
}

pub fn own_id<N: Server>(turn: &Turn<'_, N>) -> Id {
    id(turn.client, turn.nth + 1)
}

pub fn read_shard(id: Id, shard: ShardId) -> Op {
    read(id, (0..ACCOUNTS).filter(|account| shard_of(*account) == shard))
}

/// Picks one of the accounts in the latest `Add` from any client. `which` selects the random draw.
pub fn last_account<N: Server>(turn: &Turn<'_, N>, which: u64) -> Option<Account> {
    let accounts = turn.calls().iter().rev().find_map(|call| match &call.op {
        Op::Add { amounts, .. } => Some(Vec::from_iter(amounts.keys().copied())),
        Op::Move { .. } => None,
    })?;
    Some(*turn.one_of(which, &accounts))
}
