//! Transactions across ideal groups.

mod resends;

use crate::support::budget::{judge_costs, judge_growth, repeat_while_the_state_grows};
use crate::support::client::{ask_everywhere, attempt, crash, expect, expect_independent};
use crate::support::client::{expect_to_wait, overdraw_each, play, restart};
use crate::support::client::{serve_crowd, use_large_numbers};
use crate::support::faults::crowd::judge_crowd;
use crate::support::faults::outage::judge_outages;
use crate::support::faults::single_reads::judge_single_reads;
use crate::support::faults::{hurried, judge_overtaking, judge_random_runs, search, tell};
use crate::support::load::{BOTH, Load, TRANSFERS};
use crate::support::{ACCOUNTS, OnIdeal, add, all_servers, balances, id, read, servers, shift};
use node::Addr;
use shards::given::Group::{A, B, C};
use shards::given::Ret::{Balances, Moved, Refused};
use shards::given::{Account, GROUPS, Group, OPENING, REPEAT, Ret, SHARDS, ShardId, first_owner};
use sim::{Script, Test, grade, ms};

type Run = Script<OnIdeal>;

/// Returns the expected response to a read of the first `count` accounts. Those that aren't in
/// `changed` have their opening balance.
fn audit(count: Account, changed: &[(Account, i64)]) -> Ret {
    Balances((0..count).map(|it| (it, OPENING)).chain(changed.iter().copied()).collect())
}

/// Runs `steps`, and then checks that money really moves between shards. A bank from stage 1 would
/// keep all of an operation's accounts in one shard, so it could pass a script that only reads them
/// together.
#[track_caller]
fn script(t: &mut Test, steps: impl FnOnce(&mut Run)) {
    play(t, |run: &mut Run| {
        steps(run);
        let transfer = add(id(3, 1), &[(8, -1), (9, 1)]);
        expect(run, "a last transfer", transfer, balances(&[(8, 99), (9, 101)]));
        expect(
            run,
            "a read of only the receiving account",
            read(id(3, 2), [9]),
            balances(&[(9, 101)]),
        );
    });
}

fn server(group: Group) -> Addr {
    servers::<OnIdeal>(group)[0]
}

fn links() -> Vec<(Addr, Addr)> {
    let all = all_servers::<OnIdeal>();
    all.iter().flat_map(|from| all.iter().map(|to| (*from, *to))).collect()
}

#[test]
pub fn a_transfer_works_across_groups() {
    grade("StrictlySerializable", |t| {
        script(t, |run| {
            let transfer = add(id(0, 1), &[(0, -30), (1, 30)]);
            expect(run, "a transfer from A to B", transfer.clone(), balances(&[(0, 70), (1, 130)]));
            expect(run, "its retry", transfer, balances(&[(0, 70), (1, 130)]));
            let (within, after) = (add(id(0, 2), &[(3, -10), (4, 10)]), [(3, 90), (4, 110)]);
            expect(run, "a transfer between two shards in group A", within, balances(&after));
            let all = audit(ACCOUNTS, &[(0, 70), (1, 130), (3, 90), (4, 110)]);
            expect(run, "an audit", read(id(0, 3), 0..ACCOUNTS), all);
        });
        script(t, |run| use_large_numbers(run, [0, 1], |_| ()));
    });
}

#[test]
pub fn one_negative_balance_rejects_the_whole_transaction() {
    grade("StrictlySerializable", |t| {
        script(t, |run| {
            for (number, payer) in (1..).zip(0..3) {
                let amounts = [0, 1, 2].map(|it| (it, if it == payer { -120 } else { 60 }));
                expect(run, "an overdraft", add(id(0, number), &amounts), Refused);
                expect(run, "a read after the overdraft", read(id(1, number), 0..3), audit(3, &[]));
            }
        });
        // Two of the accounts share a shard, which is the transaction's lowest or its highest.
        for accounts in [[0, 1, 4], [0, 1, 5]] {
            script(t, |run| overdraw_each(run, accounts));
        }
    });
}

#[test]
pub fn two_transfers_do_not_deadlock() {
    grade("Progress", |t| {
        script(t, |run| {
            let there = add(id(0, 1), &[(0, -10), (1, 5), (2, 5)]);
            let back = add(id(1, 1), &[(1, -5), (2, -5), (4, 10)]);
            // The first transfer reaches C first, and the second one B.
            let [a, b, c] = [A, B, C].map(server);
            run.drop_next(a, b, 1);
            ask_everywhere(run, &there);
            run.drop_next(a, c, 1);
            ask_everywhere(run, &back);
            for op in [there, back] {
                let answered = attempt(run, &op, ms(2_500)).is_some();
                run.expect(
                    answered,
                    format!("{op:?} got no response while another transfer was running"),
                );
            }
            expect(run, "an audit", read(id(2, 1), 0..5), audit(5, &[(0, 90), (4, 110)]));
        });
    });
}

#[test]
pub fn a_late_message_doesnt_lock_anything() {
    grade("Progress", |t| {
        script(t, |run| {
            links().into_iter().for_each(|(from, to)| run.duplicate_next(from, to, ms(500)));
            let transfer = add(id(0, 1), &[(0, -30), (1, 30)]);
            expect(run, "a transfer", transfer, balances(&[(0, 70), (1, 130)]));
            run.run_for(ms(700));
            let what = "a read after late duplicates of the transfer's messages";
            expect(run, what, read(id(1, 1), [0, 1]), balances(&[(0, 70), (1, 130)]));
        });
        // The small crowd comes first, because its replay is shorter.
        for count in [20, 260] {
            script(t, |run| repeat_after_crowd(run, count));
        }
    });
}

/// Many other clients use the shards of two transfers, before the transfers' retries and duplicates
/// arrive.
fn repeat_after_crowd(run: &mut Run, count: u32) {
    let late = ms(20) * count;
    // The client numbers are below and above the crowd's, because a bank could forget either the
    // lowest or the highest.
    let transfers = [(0, 70), (9_000, 40)].map(|(client, left)| {
        (add(id(client, 1), &[(0, -30), (1, 30)]), balances(&[(0, left), (1, 200 - left)]))
    });
    for (transfer, after) in transfers.clone() {
        links().into_iter().for_each(|(from, to)| run.duplicate_next(from, to, late));
        expect(run, "a transfer", transfer, after);
        run.run_for(ms(20));
    }
    let arrival = run.now() + late;
    serve_crowd(run, count, &[4, 5]);
    for (transfer, after) in transfers {
        expect(
            run,
            &format!("a retry after {count} other clients used its shards"),
            transfer,
            after,
        );
    }
    run.run_until(late, |run| run.now() > arrival);
    let what = format!("a read after {count} other clients and late duplicates");
    expect(run, &what, read(id(1, 1), [0, 1]), balances(&[(0, 40), (1, 160)]));
}

#[test]
pub fn a_transaction_ends_even_if_its_client_disappears() {
    grade("Progress", |t| {
        // The network fails at each point of the transaction in turn.
        for moment in 0..6 {
            script(t, |run| {
                ask_everywhere(run, &add(id(0, 1), &[(0, -20), (1, 10), (2, 10)]));
                run.run_for(ms(moment));
                links().into_iter().for_each(|(from, to)| run.cut_link(from, to));
                run.run_for(ms(200));
                run.heal();
                let seen = attempt(run, &read(id(1, 1), 0..3), ms(2_500));
                run.expect(seen.is_some(), "a read got no response after a client disappeared");
                let whole = [audit(3, &[]), audit(3, &[(0, 80), (1, 110), (2, 110)])];
                let text = format!("a read saw only part of the transfer: {seen:?}");
                run.expect_of("StrictlySerializable", whole.map(Some).contains(&seen), text);
            });
        }
    });
}

#[test]
pub fn once_a_client_has_seen_a_transfer_no_later_operation_misses_it() {
    grade("StrictlySerializable", |t| {
        // The groups lose touch at each point of the transfer in turn.
        for moment in 0..8 {
            for order in [[0, 1], [1, 0]] {
                script(t, |run| use_accounts_alone(run, moment, order));
            }
        }
    });
}

/// Uses a stalled transfer's accounts one at a time. Any of these operations may wait, but once a
/// client has seen the transfer, no later operation may miss it.
fn use_accounts_alone(run: &mut Run, moment: u64, order: [Account; 2]) {
    let (transfer, after) = (add(id(0, 1), &[(0, -30), (1, 30)]), [(0, 70), (1, 130)]);
    ask_everywhere(run, &transfer);
    run.run_for(ms(moment));
    let between_groups = links().into_iter().filter(|(from, to)| from != to);
    between_groups.for_each(|(from, to)| run.cut_link(from, to));
    run.run_for(ms(10));
    let is_answered = run.history().iter().any(|call| call.answer() == Some(&balances(&after)));
    let mut evidence = is_answered.then(|| "the transfer had its response".to_string());
    for (client, account) in [10, 11].into_iter().zip(order) {
        let Some(ret) = attempt(run, &read(id(client, 1), [account]), ms(700)) else { continue };
        let is_new = ret == balances(&[after[account as usize]]);
        let text = format!("a read of account {account} returned {ret:?}");
        match &evidence {
            Some(earlier) => run.expect(is_new, format!("{text}, but it started after {earlier}")),
            None if is_new => evidence = Some(text),
            None => run.expect(ret == balances(&[(account, OPENING)]), text),
        }
    }
    // A rejection reveals a balance too.
    let withdrawal = add(id(12, 1), &[(1, -130)]);
    if let Some(earlier) = &evidence {
        let text = format!(
            "a withdrawal of 130 from account 1 was refused, but it started after {earlier}"
        );
        let ret = attempt(run, &withdrawal, ms(700));
        run.expect(ret != Some(Refused), text);
    }
    run.heal();
    expect(run, "the transfer", transfer, balances(&after));
    expect(run, "a withdrawal after the transfer", withdrawal, balances(&[(1, 0)]));
}

#[test]
pub fn a_later_operation_can_overtake_a_decision() {
    grade("StrictlySerializable", |t| {
        // The link from A to B fails at each point of the first transfer in turn.
        for moment in 0..4 {
            script(t, |run| {
                let [a, b, c] = [A, B, C].map(server);
                let (first, after) = (add(id(0, 7), &[(0, -30), (1, 30)]), [(0, 70), (1, 130)]);
                ask_everywhere(run, &first);
                run.run_for(ms(moment));
                run.cut_link(a, b);
                if attempt(run, &first, ms(400)).is_none() {
                    run.heal();
                }
                expect(run, "a transfer", first, balances(&after));
                let (next, then) = (add(id(0, 8), &[(5, -1), (6, 1)]), [(5, 99), (6, 101)]);
                for (from, to) in [(b, b), (b, c), (c, b)] {
                    run.duplicate_next(from, to, ms(600));
                }
                expect(run, "the client's next transfer", next.clone(), balances(&then));
                run.heal();
                run.run_for(ms(700));
                expect(run, "its retry", next, balances(&then));
                let all = audit(7, &[after, then].concat());
                expect(run, "an audit", read(id(1, 1), 0..7), all);
            });
        }
        for moment in 0..8 {
            for (from, to) in [(A, B), (B, A)] {
                script(t, |run| overtake_at_the_sender(run, moment, from, to));
            }
        }
    });
}

/// A transfer's messages from one group are lost. If its client gets a response anyway, it uses
/// that group's shard again.
fn overtake_at_the_sender(run: &mut Run, moment: u64, from: Group, to: Group) {
    let (first, after) = (add(id(0, 7), &[(0, -30), (1, 30)]), [(0, 70), (1, 130)]);
    ask_everywhere(run, &first);
    run.run_for(ms(moment));
    run.cut_link(server(from), server(to));
    if attempt(run, &first, ms(400)).is_none() {
        run.heal();
    }
    expect(run, "a transfer", first, balances(&after));
    let account = if from == A { 4 } else { 5 };
    let (next, then) = (add(id(0, 8), &[(account, -1), (6, 1)]), [(account, 99), (6, 101)]);
    // It may need the link that's cut, so it doesn't have to finish yet.
    attempt(run, &next, ms(400));
    run.heal();
    expect(run, "the client's next transfer", next, balances(&then));
    expect(run, "an audit", read(id(1, 1), 0..7), audit(7, &[after, then].concat()));
}

#[test]
pub fn a_waiting_transaction_only_blocks_its_own_accounts() {
    grade("Independence", |t| {
        for (down, up) in [(C, 0), (A, 2)] {
            script(t, |run| {
                crash(run, down);
                let waiting = add(id(0, 1), &[(0, -20), (1, 10), (2, 10)]);
                expect_to_wait(run, "a transfer", &waiting, "it needs a group that's down");
                let what = format!("a transfer between other accounts, while {down:?} is down");
                let transfer = add(id(1, 1), &[(up + 4, -5), (5, 5)]);
                expect_independent(run, &what, transfer, balances(&[(up + 4, 95), (5, 105)]));
                restart(run, down);
                expect(
                    run,
                    "the first transfer",
                    waiting,
                    balances(&[(0, 80), (1, 110), (2, 110)]),
                );
            });
        }
        for down in GROUPS {
            script(t, |run| pass_a_queue(run, down));
        }
        resends::check_resends(t);
    });
}

/// A transfer waits for a group that's down, and reads wait for that transfer. Operations on other
/// accounts must get past them all.
fn pass_a_queue(run: &mut Run, down: Group) {
    crash(run, down);
    let waiting = add(id(0, 1), &[(0, -30), (1, 10), (2, 10), (3, 10)]);
    expect_to_wait(run, "a transfer", &waiting, "it needs a group that's down");
    let up = Vec::from_iter((0..SHARDS).filter(|shard| first_owner(*shard) != down));
    for account in &up {
        ask_everywhere(run, &read(id(10 + account, 1), [*account]));
    }
    ask_everywhere(run, &read(id(20, 1), up.clone()));
    run.run_for(ms(100));
    let others = Vec::from_iter(up.iter().map(|shard| shard + SHARDS));
    let what = format!("an operation on other accounts, while several others wait for {down:?}");
    for (number, account) in (1..).zip(&others) {
        let deposit = add(id(1, number), &[(*account, 5)]);
        expect_independent(run, &what, deposit, balances(&[(*account, 105)]));
    }
    let all = Balances(others.iter().map(|it| (*it, 105)).collect());
    expect_independent(run, &what, read(id(2, 1), others), all);
    restart(run, down);
    expect(run, "the first transfer", waiting, balances(&[(0, 70), (1, 110), (2, 110), (3, 110)]));
}

fn judge_under_faults(t: &mut Test, load: Load, effort: u64) {
    judge_random_runs::<OnIdeal>(t, load, effort);
    judge_overtaking::<OnIdeal>(t, load.contended(), effort / 2);
    search::<OnIdeal>(t, load, 500 * effort);
    tell::<OnIdeal>(t, load, &[hurried], 1_500 * effort);
}

#[test]
pub fn transactions_work_under_faults() {
    grade("StrictlySerializable", |t| {
        judge_under_faults(t, TRANSFERS, 80);
        judge_single_reads(t, TRANSFERS, 10_000);
        judge_outages(t, TRANSFERS, 15_000);
    });
}

#[test]
pub fn a_move_during_a_transaction_doesnt_lose_anything() {
    grade("StrictlySerializable", |t| {
        // Move each of the transfer's shards at each point of the transfer, and then switch off its
        // old owner.
        for (shard, from, to) in [(1, B, C), (2, C, B)] {
            for moment in 0..5 {
                script(t, |run| {
                    let transfer = add(id(0, 1), &[(1, -30), (2, 30)]);
                    ask_everywhere(run, &transfer);
                    run.run_for(ms(moment));
                    ask_everywhere(run, &shift(1, shard, from, A));
                    expect(run, "the move", shift(1, shard, from, A), Moved);
                    crash(run, from);
                    let after = balances(&[(1, 70), (2, 130)]);
                    expect(run, "the retry of the transfer", transfer, after.clone());
                    expect(run, "the next move", shift(2, shard, A, to), Moved);
                    expect(run, "a read", read(id(1, 1), [1, 2]), after);
                });
            }
        }
        for (shard, from, other) in [(1, B, C), (2, C, B)] {
            for moment in 0..8 {
                script(t, |run| move_with_lost_messages(run, moment, shard, (from, other)));
            }
        }
        resends::check_resends_with_moves(t);
    });
}

/// A shard moves while its messages to the transfer's other shard are lost, so someone still has to
/// resend them afterward.
fn move_with_lost_messages(
    run: &mut Run,
    moment: u64,
    shard: ShardId,
    (from, other): (Group, Group),
) {
    let transfer = add(id(0, 1), &[(1, -30), (2, 30)]);
    ask_everywhere(run, &transfer);
    run.run_for(ms(moment));
    run.cut_link(server(from), server(other));
    run.run_for(ms(10));
    // The move may wait for the transfer.
    let shift = shift(1, shard, from, A);
    if attempt(run, &shift, ms(700)).is_none() {
        run.heal();
        expect(run, "the move", shift, Moved);
    }
    crash(run, from);
    let after = balances(&[(1, 70), (2, 130)]);
    expect(run, "the retry of the transfer", transfer, after.clone());
    expect(run, "a read", read(id(1, 1), [1, 2]), after);
}

#[test]
pub fn transactions_work_while_shards_move() {
    grade("StrictlySerializable", |t| {
        judge_under_faults(t, BOTH, 96);
        judge_random_runs::<OnIdeal>(t, BOTH.retiring(), 48);
        tell::<OnIdeal>(t, BOTH.retiring(), &[hurried], 100_000);
        judge_outages(t, BOTH, 15_000);
        judge_crowd(t, BOTH);
    });
}

#[test]
pub fn transactions_stay_within_the_budget() {
    grade("Budget", |t| {
        script(t, |run| {
            expect(run, "a large audit", read(id(0, 1), 0..300), audit(300, &[]));
            run.run_for(ms(500));
            let sent = links().into_iter().map(|(from, to)| run.count_sent(from, to, |_| true));
            let sent: usize = sent.sum();
            let text =
                format!("an audit of 300 accounts took {sent} messages, but the budget is 100");
            run.expect(sent <= 100, text);
        });
        judge_costs::<OnIdeal>(t, BOTH, 30.0);
        judge_growth::<OnIdeal>(t, BOTH);
        for shard in 0..SHARDS {
            for moment in 0..10 {
                play(t, |run| move_while_the_state_grows(run, shard, moment));
            }
        }
    });
}

/// A message can miss a moving shard even without faults, and that mustn't leave anything behind.
fn move_while_the_state_grows(run: &mut Run, shard: ShardId, moment: u64) {
    let from = first_owner(shard);
    let to = if from == A { B } else { A };
    let advice = format!(
        "Shard {shard} moved during each one, and each left something behind. If a confirmation \
         misses a moving shard, is it sent again?"
    );
    repeat_while_the_state_grows(run, "transactions", &advice, |run, round| {
        let start = run.now();
        let each = |amount| Vec::from_iter((0..ACCOUNTS).map(|account| (account, amount)));
        let deposit = add(id(0, round), &each(1));
        let away = shift(2 * round - 1, shard, from, to);
        ask_everywhere(run, &deposit);
        run.run_for(ms(moment));
        ask_everywhere(run, &away);
        expect(run, "the move", away, Moved);
        expect(run, "a deposit", deposit, balances(&each(OPENING + round as i64)));
        expect(run, "the move back", shift(2 * round, shard, to, from), Moved);
        // Leave time to resend, and start each round at the same offset from a `repeat`.
        let mut end = start;
        while end < run.now() + REPEAT {
            end = end + REPEAT;
        }
        run.run_for(end - run.now());
    });
}
