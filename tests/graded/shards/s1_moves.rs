//! Shards move between ideal groups. Each operation stays within one shard.

use crate::support::budget::{judge_costs, judge_growth, repeat_while_the_state_grows};
use crate::support::client::{ask_everywhere, crash, expect, expect_independent, expect_to_wait};
use crate::support::client::{overdraw_each, play, restart, serve_crowd, use_large_numbers};
use crate::support::faults::crowd::judge_crowd;
use crate::support::faults::outage::judge_outages;
use crate::support::faults::{hurried, judge_random_runs, search, tell};
use crate::support::load::MOVES;
use crate::support::{OnIdeal, add, balances, id, read, servers, shift};
use shards::given::Group::{A, B, C};
use shards::given::Ret::{Moved, Refused};
use shards::given::{Group, ShardId};
use sim::{Script, grade, ms};

type Run = Script<OnIdeal>;

#[test]
pub fn each_group_serves_its_shards() {
    grade("StrictlySerializable", |t| {
        play(t, |run: &mut Run| {
            expect(run, "a deposit", add(id(0, 1), &[(2, 5)]), balances(&[(2, 105)]));
            let transfer = add(id(0, 2), &[(1, -30), (5, 30)]);
            expect(run, "a transfer", transfer, balances(&[(1, 70), (5, 130)]));
            expect(run, "an overdraft", add(id(0, 3), &[(1, 131), (5, -131)]), Refused);
            expect(run, "a read", read(id(0, 4), [1, 5]), balances(&[(1, 70), (5, 130)]));
            expect(run, "a withdrawal", add(id(0, 5), &[(4_000, -100)]), balances(&[(4_000, 0)]));
        });
        play(t, |run: &mut Run| overdraw_each(run, [0, 4, 8]));
        play(t, |run: &mut Run| use_large_numbers(run, [0, 4], |_| ()));
    });
}

#[test]
pub fn a_retry_gets_the_same_response_as_the_first_attempt() {
    grade("StrictlySerializable", |t| {
        play(t, |run: &mut Run| {
            let (deposit, overdraft) = (add(id(0, 1), &[(0, 5)]), add(id(0, 2), &[(0, -200)]));
            expect(run, "a deposit", deposit.clone(), balances(&[(0, 105)]));
            expect(
                run,
                "another client's deposit",
                add(id(1, 1), &[(0, 5)]),
                balances(&[(0, 110)]),
            );
            expect(run, "the retry of the first deposit", deposit.clone(), balances(&[(0, 105)]));
            expect(run, "an overdraft", overdraft.clone(), Refused);
            expect(run, "a large deposit", add(id(1, 2), &[(0, 500)]), balances(&[(0, 610)]));
            expect(run, "the retry of the overdraft", overdraft, Refused);
            ask_everywhere(run, &deposit);
            run.run_for(ms(200));
            let what = "a read after a late retry of the first deposit";
            expect(run, what, read(id(1, 3), [0]), balances(&[(0, 610)]));
        });
        // The small crowd comes first, because its replay is shorter.
        for count in [20, 600] {
            play(t, |run: &mut Run| retry_after_crowd(run, count, |_| ()));
        }
    });
}

/// Two clients deposit, many others use the same shard, `meanwhile` happens, and the first two
/// retry.
#[track_caller]
fn retry_after_crowd(run: &mut Run, count: u32, meanwhile: fn(&mut Run)) {
    // Their client numbers are below and above the crowd's, because a bank could forget either the
    // lowest or the highest.
    let deposits = [(0, 105), (9_000, 110)]
        .map(|(client, after)| (add(id(client, 1), &[(0, 5)]), balances(&[(0, after)])));
    for (deposit, after) in deposits.clone() {
        expect(run, "a deposit", deposit, after);
    }
    serve_crowd(run, count, &[4]);
    meanwhile(run);
    for (deposit, after) in deposits {
        expect(run, &format!("a retry after {count} other clients used the shard"), deposit, after);
    }
}

#[track_caller]
fn move_shard(run: &mut Run, number: u64, shard: ShardId, from: Group, to: Group) {
    expect(run, "the move", shift(number, shard, from, to), Moved);
    let serves = run.view(servers::<OnIdeal>(to)[0]).is_some_and(|it| it.shards.contains(&shard));
    let text = format!(
        "the move got its response, but `shards()` of group {to:?} doesn't include shard {shard}"
    );
    run.expect_of("OneOwner", serves, text);
}

#[test]
pub fn a_shard_moves_with_its_balances() {
    grade("StrictlySerializable", |t| {
        play(t, |run: &mut Run| {
            expect(run, "a deposit", add(id(0, 1), &[(4, 5)]), balances(&[(4, 105)]));
            move_shard(run, 1, 0, A, B);
            expect(
                run,
                "a deposit after the move",
                add(id(0, 2), &[(4, 5)]),
                balances(&[(4, 110)]),
            );
            move_shard(run, 2, 0, B, A);
            expect(
                run,
                "a read after the shard moved back",
                read(id(0, 3), [4]),
                balances(&[(4, 110)]),
            );
        });
        play(t, |run: &mut Run| {
            use_large_numbers(run, [0, 4], |run| {
                move_shard(run, 1, 0, A, B);
                move_shard(run, 1 << 40, 0, B, C);
            });
        });
    });
}

#[test]
pub fn a_retry_follows_its_shard() {
    grade("StrictlySerializable", |t| {
        play(t, |run: &mut Run| {
            let deposit = add(id(0, 1), &[(4, 5)]);
            expect(run, "a deposit", deposit.clone(), balances(&[(4, 105)]));
            move_shard(run, 1, 0, A, B);
            expect(run, "its retry after the move", deposit, balances(&[(4, 105)]));
            expect(run, "the retry of the move", shift(1, 0, A, B), Moved);
            expect(run, "a read", read(id(0, 2), [4]), balances(&[(4, 105)]));
        });
        play(t, |run: &mut Run| retry_after_crowd(run, 300, |run| move_shard(run, 1, 0, A, B)));
    });
}

#[test]
pub fn late_duplicates_of_a_move_dont_change_anything() {
    grade("StrictlySerializable", |t| {
        for path in [&[B][..], &[B, C], &[B, A], &[B, A, B]] {
            play(t, |run: &mut Run| {
                let [a, b] = [A, B].map(|group| servers::<OnIdeal>(group)[0]);
                run.duplicate_next(a, b, ms(1_000));
                run.duplicate_next(b, a, ms(1_000));
                let (mut from, mut balance) = (A, 100);
                for (number, to) in (1..).zip(path) {
                    move_shard(run, number, 0, from, *to);
                    (from, balance) = (*to, balance + 5);
                    let deposit = add(id(0, number), &[(4, 5)]);
                    expect(run, "a deposit", deposit, balances(&[(4, balance)]));
                }
                ask_everywhere(run, &shift(1, 0, A, B));
                run.run_for(ms(1_200));
                let what = "a read after late duplicates of the first move";
                expect(run, what, read(id(1, 1), [4]), balances(&[(4, balance)]));
            });
        }
    });
}

#[test]
pub fn a_late_confirmation_doesnt_lose_a_shard() {
    grade("Progress", |t| {
        play(t, |run: &mut Run| {
            let [a, b] = [A, B].map(|group| servers::<OnIdeal>(group)[0]);
            run.duplicate_next(b, a, ms(500));
            move_shard(run, 1, 0, A, B);
            move_shard(run, 2, 0, B, A);
            run.isolate(a);
            let why = "B can't have the shard yet, because A is cut off";
            expect_to_wait(run, "move 3", &shift(3, 0, A, B), why);
            run.heal();
            move_shard(run, 3, 0, A, B);
        });
    });
}

#[test]
pub fn a_group_that_is_down_only_blocks_the_operations_that_need_it() {
    grade("Independence", |t| {
        play(t, |run: &mut Run| {
            crash(run, C);
            expect_to_wait(run, "the move", &shift(1, 3, A, C), "the new owner is down");
            let what = "a deposit at A, while C is down";
            expect_independent(run, what, add(id(0, 1), &[(0, 5)]), balances(&[(0, 105)]));
            restart(run, C);
            move_shard(run, 1, 3, A, C);
            crash(run, A);
            let what = "a deposit at C, while the old owner is down";
            expect_independent(run, what, add(id(0, 2), &[(3, 5)]), balances(&[(3, 105)]));
            move_shard(run, 2, 3, C, B);
        });
    });
}

#[test]
pub fn shards_move_under_faults() {
    grade("StrictlySerializable", |t| {
        search::<OnIdeal>(t, MOVES, 150_000);
        judge_random_runs::<OnIdeal>(t, MOVES, 240);
        tell::<OnIdeal>(t, MOVES, &[hurried], 400_000);
        judge_outages(t, MOVES, 10_000);
        judge_crowd(t, MOVES);
    });
}

#[test]
pub fn a_group_without_shards_can_be_switched_off() {
    grade("Progress", |t| {
        judge_random_runs::<OnIdeal>(t, MOVES.retiring(), 80);
        tell::<OnIdeal>(t, MOVES.retiring(), &[hurried], 100_000);
    });
}

#[test]
pub fn moves_stay_within_the_budget() {
    grade("Budget", |t| {
        judge_costs::<OnIdeal>(t, MOVES, 10.0);
        judge_growth::<OnIdeal>(t, MOVES);
        play(t, |run: &mut Run| {
            let advice = "What does a group keep of a move that's finished?";
            repeat_while_the_state_grows(run, "moves there and back", advice, |run, round| {
                move_shard(run, 2 * round - 1, 0, A, B);
                move_shard(run, 2 * round, 0, B, A);
            });
        });
    });
}
