//! Scripts in which some operations wait for a group that's down, and a transfer between other
//! accounts, the *bystander*, loses a message.
//!
//! The waiting operations need a resend for as long as the group is down. A bank that picks only
//! some of its messages to resend may therefore never get to the bystander's.

use super::*;
use crate::support::describe;
use shards::given::{Id, Op, shard_of};
use std::ops::Range;

/// The milliseconds after a transfer's start at which a fault can hit it. That's enough for three
/// round trips.
const MOMENTS: Range<u64> = 0..6;
/// The clients of the waiting operations are numbered from here on.
const FIRST_WAITING: u32 = 10;

struct Outage {
    /// A move that finishes before anything else starts.
    first_move: Option<Op>,
    down: Group,
    waiting: Vec<Op>,
    /// The bystander's shards, which are at the two other groups.
    shards: [ShardId; 2],
}

/// Where the bystander is among the waiting operations, whether a bank sorts them by arrival, by ID
/// or by account.
#[derive(Clone, Copy)]
enum Position {
    First,
    Last,
}

pub fn check_resends(t: &mut Test) {
    // A transaction's coordinator may be its lowest shard or its highest, so we try both. Eleven
    // waiting transfers catch a bank that only resends a fixed number of messages.
    for count in [1, 11] {
        for pair in [[1, 3], [0, 2]] {
            lose_each_message(t, &outage_of_a(&vec![pair; count]), 0);
        }
    }

    // The group goes down at each point of the waiting transfers in turn, so what's stuck can also
    // be a vote, a decision or a confirmation.
    let outage = outage_with_queues();
    for crash_at in MOMENTS {
        lose_each_message(t, &outage, crash_at);
    }
}

/// The cases that need a move, and therefore task 2.3.
pub fn check_resends_with_moves(t: &mut Test) {
    // B has shards 0 and 1. One of them waits for C, and the bystander uses the other.
    for (pair, shards) in [([0, 2], [1, 3]), ([1, 2], [0, 3])] {
        let first_move = Some(shift(1, 0, A, B));
        let outage = Outage { first_move, down: C, waiting: waiting_transfers(&[pair]), shards };
        lose_each_message(t, &outage, 0);
    }

    // A's move waits for the new owner or for the old one, and A has the bystander's lowest shard
    // or its highest.
    for (shift, down, shards) in [
        (shift(1, 3, A, C), C, [0, 1]),
        (shift(1, 2, C, A), C, [0, 1]),
        (shift(1, 0, A, B), B, [2, 3]),
        (shift(1, 1, B, A), B, [2, 3]),
    ] {
        lose_each_message(t, &Outage { first_move: None, down, waiting: vec![shift], shards }, 0);
    }
}

/// Returns an account in `shard` that only the operation `id` uses.
fn own_account(id: Id, shard: ShardId) -> Account {
    (2 * id.client + id.number as u32) * SHARDS + shard
}

/// Returns a transfer between two of its own accounts, and the response that it should get.
fn transfer(id: Id, shards: [ShardId; 2]) -> (Op, Ret) {
    let [from, to] = shards.map(|shard| own_account(id, shard));
    (add(id, &[(from, -5), (to, 5)]), balances(&[(from, 95), (to, 105)]))
}

fn waiting_transfers(pairs: &[[ShardId; 2]]) -> Vec<Op> {
    (FIRST_WAITING..).zip(pairs).map(|(client, pair)| transfer(id(client, 1), *pair).0).collect()
}

fn outage_of_a(pairs: &[[ShardId; 2]]) -> Outage {
    Outage { first_move: None, down: A, waiting: waiting_transfers(pairs), shards: [1, 2] }
}

/// Each of the bystander's shards is in a transfer with a lower shard and in one with a higher
/// shard. Two reads, which don't need A themselves, wait for those transfers' locks.
fn outage_with_queues() -> Outage {
    let pairs = [[1, 3], [2, 3], [1, 0], [2, 0]];
    let mut outage = outage_of_a(&pairs);
    let locked =
        (FIRST_WAITING..).zip(pairs).map(|(client, [up, _])| own_account(id(client, 1), up));

    for (reader, [free, busy]) in [(id(20, 1), [1, 2]), (id(21, 1), [2, 1])] {
        let accounts = locked.clone().filter(|account| shard_of(*account) == busy);
        outage.waiting.push(read(reader, accounts.chain([own_account(reader, free)])));
    }
    outage
}

fn lose_each_message(t: &mut Test, outage: &Outage, crash_at: u64) {
    for position in [Position::Last, Position::First] {
        for cut_at in MOMENTS {
            play(t, |run| pass_an_outage(run, outage, position, crash_at, cut_at));
        }
    }
}

fn pass_an_outage(run: &mut Run, outage: &Outage, position: Position, crash_at: u64, cut_at: u64) {
    if let Some(shift) = &outage.first_move {
        expect(run, "a move", shift.clone(), Moved);
    }

    let mut bystanders = Vec::new();
    match position {
        Position::First => {
            bystanders.push(id(0, 1));
            start_and_cut(run, outage, &bystanders, cut_at);
            start_and_crash(run, outage, crash_at);
        }
        Position::Last => {
            start_and_crash(run, outage, crash_at);
            bystanders.push(id(30, 1));
            // A client that got its response moves on, even if its decision is still being resent.
            let answered = outage.waiting.iter().filter(|op| has_balances(run, op));
            bystanders.extend(answered.map(|op| id(op.id().client, 2)));
            start_and_cut(run, outage, &bystanders, cut_at);
        }
    }
    run.heal();

    for bystander in bystanders {
        let (transfer, after) = transfer(bystander, outage.shards);
        expect_past(run, outage.down, "a transfer that lost a message", transfer, &after);

        // The response may have come before the lost message, which then has a lock to release.
        let accounts = outage.shards.map(|shard| own_account(bystander, shard));
        let read = read(id(bystander.client, bystander.number + 1), accounts);
        let what = format!("a read after the transfer {bystander:?} lost a message");
        expect_past(run, outage.down, &what, read, &after);
    }
}

/// Starts the waiting operations, and crashes the group `crash_at` milliseconds later.
fn start_and_crash(run: &mut Run, outage: &Outage, crash_at: u64) {
    for op in &outage.waiting {
        ask_everywhere(run, op);
    }
    run.run_for(ms(crash_at));
    crash(run, outage.down);
    run.run_for(ms(10));
}

/// Starts the bystanders' transfers. From `cut_at` milliseconds on, the messages between their
/// groups are lost.
fn start_and_cut(run: &mut Run, outage: &Outage, bystanders: &[Id], cut_at: u64) {
    let start = |run: &mut Run| {
        for bystander in bystanders {
            ask_everywhere(run, &transfer(*bystander, outage.shards).0);
        }
    };
    let cut = |run: &mut Run| {
        let up: Vec<_> =
            GROUPS.into_iter().filter(|group| *group != outage.down).map(server).collect();
        run.cut_link(up[0], up[1]);
        run.cut_link(up[1], up[0]);
    };

    if cut_at == 0 {
        cut(run);
        start(run);
    } else {
        start(run);
        run.run_for(ms(cut_at - 1));
        cut(run);
    }
    run.run_for(ms(10));
}

fn has_balances(run: &Run, op: &Op) -> bool {
    run.history().iter().any(|call| call.op == *op && matches!(call.answer(), Some(Balances(_))))
}

/// Checks that `op` gets the response `wanted`. Unlike [`expect_independent`], it doesn't blame a
/// missing response on a lock, because the waiting operations are right to hold theirs.
#[track_caller]
fn expect_past(run: &mut Run, down: Group, what: &str, op: Op, wanted: &Ret) {
    let patience = ms(2_500);
    let ret = attempt(run, &op, patience);
    let what = format!("{what}, {}", describe(&op));

    let text = format!(
        "{what}, got no response within {patience:?}, but it doesn't need {down:?}, which is down. \
         Is every lost message resent, even while other operations wait for {down:?}?"
    );
    run.expect_of("Independence", ret.is_some(), text);
    if let Some(ret) = ret {
        let text = format!("{what}, returned {ret:?} instead of {wanted:?}");
        run.expect_of("StrictlySerializable", ret == *wanted, text);
    }
}
