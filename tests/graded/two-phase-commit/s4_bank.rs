//! Stage 4: isolation. Tests locking, waiting and deadlocks, and that an audit sees the right total
//! while transfers are running.

mod conflicts;
mod first_steps;
mod model;
mod waiting;

use crate::support::*;
use dist_commit::{Action, Cast, Job, Msg, Op, Refused, Reply, Request, Ret, Vote, audit};
use node::{Addr, OpId};
use sim::explore::Scope;
use sim::{Ask, Faults, Scenario, Script, ms};

/// The sum of all balances at two banks.
const TOTAL: i64 = 4 * START;

/// Returns the checker of the total balance in a [`locking`] scenario.
fn sums() -> Conservation {
    Conservation { accounts: 4, total: TOTAL }
}

/// Returns the bank and balance of each row in the result of `id`, or `None` if the client hasn't
/// been told that it committed.
fn committed_balances(w: &Script<Cast>, id: OpId) -> Option<Vec<(Addr, Option<i64>)>> {
    match w.answer(id) {
        Some(Ret::Committed { rows, .. }) => {
            Some(rows.iter().map(|(bank, row)| (*bank, row.balance)).collect())
        }
        _ => None,
    }
}

/// Runs a transaction, which must commit within 1 s, and returns the sum of its balances.
#[track_caller]
fn sum_of(w: &mut Script<Cast>, jobs: Vec<Job>, what: &str) -> i64 {
    let id = w.op(COORDINATOR, Op::Run(jobs));
    w.run_until(ms(1_000), |w| w.answer(id).is_some());
    answered(w, id, format!("{what} should be committed within 1 s"));
    let rows = committed_balances(w, id);
    w.expect(
        rows.is_some(),
        format!("{what} should be committed, but the result was {:?}", w.answer(id)),
    );
    rows.into_iter().flatten().filter_map(|(_, balance)| balance).sum()
}

/// Returns jobs that read and lock every account at `banks`.
fn share(banks: &[Addr]) -> Vec<Job> {
    banks.iter().flat_map(|bank| [0, 1].map(|which| on(*bank, which, Action::Share))).collect()
}

/// Runs a transfer of 10 from A to B until both banks are prepared and waiting for the decision.
fn prepares_a_transfer(w: &mut Script<Cast>) -> OpId {
    let id = w.op(COORDINATOR, transfer(A, B, 10));
    let ready = |w: &Script<Cast>| [A, B].iter().all(|bank| promises(w, *bank).len() == 1);
    let both = w.run_until(ms(50), ready);
    w.expect_of(RESOLVE, both, "both banks should have voted yes on the transfer");
    id
}

fn is_work(msg: &Msg) -> bool {
    matches!(msg, Msg::Request(_, Request::Work { .. }))
}

#[test]
fn an_audit_reads_every_account_once() {
    grade("F-I8 Conservation", |t| {
        t.script(&locking(), sums(), |w| {
            sum_of(w, vec![add(A, -10), add(B, 10)], "a transfer");
            w.run_for(ms(20));

            let all = all_accounts(&[A, B]);
            let id = w.op(COORDINATOR, Op::Run(audit(&all)));
            w.run_for(ms(50));
            answered(w, id, "nothing is in the audit's way");
            let answer = w.answer(id).cloned();
            let Some(Ret::Committed { rows, .. }) = &answer else {
                w.expect(
                    false,
                    format!("the audit should be committed, but the result was {answer:?}"),
                );
                return;
            };

            let mut actual: Vec<_> =
                rows.iter().map(|(bank, row)| (*bank, row.account.clone(), row.balance)).collect();
            actual.sort();
            let balances = [90, 100, 110, 100].map(Some);
            let expected =
                all.into_iter().zip(balances).map(|((bank, name), balance)| (bank, name, balance));
            w.expect_eq(actual, expected.collect(), "bank, account and balance of each row");
        });
    });
}

#[test]
fn two_readers_can_run_at_the_same_time() {
    grade("F-I6 HoldLocks", |t| {
        t.script(&locking(), (), |w| {
            let read = [on(A, 0, Action::Share), on(A, 1, Action::Share)];
            for n in [1, 2, 3] {
                let balances = does(w, tx(n), 1, &read);
                w.expect_eq(balances, vec![Some(100), Some(100)], "what a reader sees");
            }
            for n in [3, 1, 2] {
                votes(w, A, tx(n), Vote::ReadOnly);
            }

            does(w, tx(4), 1, &[add(A, -10)]);
            votes(w, A, tx(4), Vote::Yes);
            commits(w, A, tx(4));
        });
    });
}

#[test]
fn an_audit_waits_for_a_transfer() {
    grade("F-I6 HoldLocks", |t| {
        t.script(&locking(), (), |w| {
            prepares_a_transfer(w);
            w.hold(COORDINATOR, B);
            w.run_for(ms(10));
            holds(w, A, [90, 100], "the commit has reached A");
            holds(w, B, [100, 100], "the commit has not reached B");

            let id = w.op(COORDINATOR, Op::Run(share(&[A, B])));
            w.run_for(ms(10));
            w.deliver(COORDINATOR, B, is_work);
            w.run_for(ms(20));
            let early = w.answer(id).cloned();
            w.expect_eq(
                early,
                None,
                "the reader should wait until the commit reaches B. Its result",
            );

            w.release(COORDINATOR, B);
            w.run_for(ms(30));
            answered(w, id, "the commit has reached B, so the reader can go on");
            let rows = committed_balances(w, id).unwrap_or_default();
            let sum: i64 = rows.iter().filter_map(|(_, balance)| *balance).sum();
            w.expect_eq(sum, TOTAL, "the total that the reader saw after the commit");
        });
    });
}

#[test]
fn an_audit_during_the_second_phase() {
    grade("F-I8 Conservation", |t| {
        t.script(&locking(), sums(), |w| {
            prepares_a_transfer(w);
            w.cut_link(COORDINATOR, B);
            w.run_for(ms(10));
            holds(w, A, [90, 100], "the commit has reached A");
            holds(w, B, [100, 100], "the commit to B was lost");

            w.heal();
            // This audit may abort. If it commits, the checker verifies its total.
            w.op(COORDINATOR, Op::Run(audit(&all_accounts(&[A, B]))));
            w.run_for(ms(1_000));

            let sum = sum_of(w, audit(&all_accounts(&[A, B])), "an audit after a second");
            w.expect_eq(sum, TOTAL, "the total after a second");
        });
    });
}

#[test]
fn an_account_that_was_read_doesnt_change_until_the_reader_ends() {
    grade("F-I6 HoldLocks", |t| {
        t.script(&locking(), (), |w| {
            does(w, tx(1), 1, &[on(A, 0, Action::Share)]);
            let write = asks(w, A, tx(2), work(1, &[add(A, -10)]));
            w.run_for(ms(5));
            w.expect_eq(
                heard(w, write),
                None,
                "a write should wait while another transaction has a read lock. Its reply",
            );

            does(w, tx(1), 1, &[on(B, 0, Action::Share)]);
            w.expect_eq(
                heard(w, write),
                None,
                "a write should wait until the reader has ended. Its reply",
            );

            votes(w, A, tx(1), Vote::ReadOnly);
            let balances = left_by(w, tx(2), heard(w, write));
            w.expect_eq(balances, vec![Some(90)], "the write's result after the reader voted");
            votes(w, A, tx(2), Vote::Yes);
            commits(w, A, tx(2));
        });

        for (first, again, balance) in
            [(add(A, -10), add(A, -5), 85), (share(&[A])[0].clone(), add(A, -5), 95)]
        {
            t.script(&locking(), (), |w| {
                does(w, tx(1), 1, &[first]);
                asks(w, A, tx(2), work(1, &[add(A, -20)]));
                w.run_for(ms(5));
                let balances = does(w, tx(1), 2, &[again]);
                w.expect_eq(
                    balances,
                    vec![Some(balance)],
                    "a transaction that already holds the lock should go ahead of one that's \
                     waiting for it",
                );
            });
        }

        conflicts::every_action_meets_every_lock(t);
        conflicts::a_holder_does_not_queue(t);
    });
}

#[test]
fn a_reader_that_also_writes_needs_the_decision() {
    grade("F-I6 HoldLocks", |t| {
        t.script(&locking(), Promise::default(), |w| {
            does(w, tx(1), 1, &[on(A, 1, Action::Share), add(A, -10)]);
            does(w, tx(1), 1, &[add(B, 10)]);
            votes(w, A, tx(1), Vote::Yes);
            votes(w, B, tx(1), Vote::Yes);

            let next = asks(w, A, tx(2), work(1, &[add(A, -20)]));
            w.run_for(ms(5));
            w.expect_eq(
                heard(w, next),
                None,
                "the next transaction should wait for the decision. Its reply",
            );

            commits(w, A, tx(1));
            commits(w, B, tx(1));
            let balances = left_by(w, tx(2), heard(w, next));
            w.expect_eq(
                balances,
                vec![Some(70)],
                "the next transaction should see the first one's commit",
            );
            holds(w, A, [90, 100], "after the commit");
            holds(w, B, [110, 100], "after the commit");
        });
    });
}

#[test]
fn when_two_transactions_deadlock_one_gives_up() {
    grade("F-I7 Resolve", |t| {
        let cases = [
            ("at two banks", [add(A, -10), add(B, 10)], [add(B, -10), add(A, 10)]),
            (
                "at one bank",
                [add(A, -10), on(A, 1, Action::Add(10))],
                [on(A, 1, Action::Add(-10)), add(A, 10)],
            ),
            (
                "after reading the same account",
                [on(A, 0, Action::Share), add(A, -10)],
                [on(A, 0, Action::Share), add(A, -10)],
            ),
        ];
        for (situation, first, second) in cases {
            t.script(&locking(), (), |w| {
                let both = [first, second].map(|jobs| w.op(COORDINATOR, Op::Run(jobs.to_vec())));
                w.run_for(ms(1_000));

                let results = both.map(|id| w.answer(id).cloned());
                let done = |result: &&Option<Ret>| matches!(result, Some(Ret::Committed { .. }));
                let gave_up = |result: &&Option<Ret>| {
                    matches!(result, Some(Ret::Aborted { why: Some(Refused::Deadlock), .. }))
                };
                let counts =
                    (results.iter().filter(done).count(), results.iter().filter(gave_up).count());
                w.expect_eq(
                    counts,
                    (1, 1),
                    format!(
                        "two transactions deadlocked {situation}. How many were (committed, \
                         rejected with Deadlock) after 1 s"
                    ),
                );
                sum_of(w, vec![add(A, -1), add(B, 1)], "the next transfer");
            });
        }
    });
}

#[test]
fn the_oldest_transaction_never_gives_up() {
    grade("F-I7 Resolve", |t| {
        t.script(&locking(), (), |w| {
            let accounts = [(A, 0), (A, 1), (B, 0)];
            for (n, (bank, which)) in (2..).zip(accounts) {
                does(w, tx(n), 1, &[on(bank, which, Action::Add(1))]);
            }

            for ((n, step), (bank, which)) in [(2, 1), (3, 2), (4, 1)].into_iter().zip(accounts) {
                let oldest = asks(w, bank, tx(1), work(step, &[on(bank, which, Action::Add(-10))]));
                // This is ten times as long as a transaction waits before it considers giving up.
                w.run_for(ms(1_000));
                w.expect_eq(
                    heard(w, oldest),
                    None,
                    format!(
                        "the oldest transaction should keep waiting while {} holds the lock. Its \
                         reply",
                        tx(n)
                    ),
                );

                commits(w, bank, tx(n));
                let balances = left_by(w, tx(1), heard(w, oldest));
                w.expect_eq(
                    balances,
                    vec![Some(91)],
                    "the oldest transaction's result once the lock is free",
                );
            }

            for bank in [A, B] {
                votes(w, bank, tx(1), Vote::Yes);
                commits(w, bank, tx(1));
            }
            holds(w, A, [91, 91], "after all commits");
        });

        waiting::a_busy_bank_breaks_a_deadlock(t);
        waiting::a_deadlock_can_form_during_a_wait(t);
        waiting::a_late_timer_ends_nothing(t);
        waiting::every_circle_is_broken(t);
        waiting::each_step_has_its_own_patience(t);
        model::no_cycle_remains(t);
    });
}

#[test]
fn new_arrivals_cant_starve_a_waiting_transaction() {
    grade("F-I7 Resolve", |t| {
        t.script(&locking(), (), |w| {
            let read = work(1, &[on(A, 0, Action::Share)]);
            does(w, tx(2), 1, &[on(A, 0, Action::Share)]);
            let write = asks(w, A, tx(1), work(1, &[add(A, -10)]));
            w.run_for(ms(1));
            let readers: Vec<OpId> = (3..13).map(|n| asks(w, A, tx(n), read.clone())).collect();
            w.run_for(ms(5));
            w.expect_eq(
                heard(w, write),
                None,
                "a write should wait while a reader holds the lock. Its reply",
            );

            votes(w, A, tx(2), Vote::ReadOnly);
            let balances = left_by(w, tx(1), heard(w, write));
            w.expect_eq(
                balances,
                vec![Some(90)],
                "the first reader has ended, so the write should go next",
            );

            votes(w, A, tx(1), Vote::Yes);
            commits(w, A, tx(1));
            for (n, reader) in (3..).zip(readers) {
                let balances = left_by(w, tx(n), heard(w, reader));
                w.expect_eq(
                    balances,
                    vec![Some(90)],
                    "a reader that came later should see the write",
                );
            }
        });

        t.script(&locking(), (), a_refusal_wakes_others);
        waiting::work_goes_on_in_its_order(t);
        waiting::ended_work_is_dropped(t);
        waiting::refusals_follow_each_other(t);
        waiting::half_done_work_is_not_committed(t);
        waiting::abandoned_work_frees_its_locks(t);
        waiting::an_operation_wakes_the_others(t);
        model::work_waits_exactly_as_long_as_it_must(t);
    });
}

/// Checks that a transaction that's rejected after a wait unblocks the one waiting for it.
fn a_refusal_wakes_others(w: &mut Script<Cast>) {
    does(w, tx(1), 1, &[on(A, 0, Action::Add(1))]);
    does(w, tx(3), 1, &[on(A, 1, Action::Add(1))]);
    let blocked = asks(w, A, tx(2), work(1, &[on(A, 1, Action::Add(7))]));
    let overdraft = asks(w, A, tx(3), work(2, &[on(A, 0, Action::Add(-200))]));
    w.run_for(ms(5));
    w.expect_eq(heard(w, blocked), None, "the work should wait for the locked account. Its reply");

    commits(w, A, tx(1));
    let reply = heard(w, overdraft);
    w.expect_eq(
        reply,
        Some(Reply::Refused(Refused::Overdrawn)),
        "the reply to withdrawing 200 from 101",
    );
    let balances = left_by(w, tx(2), heard(w, blocked));
    w.expect_eq(
        balances,
        vec![Some(107)],
        "the rejected transaction should have unlocked the account",
    );
}

#[test]
fn a_read_only_transaction_doesnt_need_a_sync() {
    grade("F-I5 WAL rule", |t| {
        for banks in [&[A][..], &[A, B]] {
            t.script(&locking(), (), |w| {
                let nodes = [COORDINATOR, A, B];
                let before = nodes.map(|node| w.count_syncs(node));
                sum_of(w, share(banks), "a transaction that only reads");
                w.run_for(ms(50));
                let after = nodes.map(|node| w.count_syncs(node));
                w.expect_eq(after, before, "forced writes at the coordinator, A and B");

                let is_after_work =
                    |msg: &Msg| !is_work(msg) && !matches!(msg, Msg::Reply(_, Reply::Rows { .. }));
                let sent: usize = banks
                    .iter()
                    .map(|bank| {
                        w.count_sent(COORDINATOR, *bank, is_after_work)
                            + w.count_sent(*bank, COORDINATOR, is_after_work)
                    })
                    .sum();
                let limit = 2 * banks.len();
                w.expect(
                    sent <= limit,
                    format!(
                        "{sent} messages were sent after the work was done, but the limit is \
                         {limit}"
                    ),
                );
            });
        }

        conflicts::only_a_known_reader_votes_read_only(t);
        conflicts::a_reader_can_be_prepared(t);
    });
}

/// Adds a client that moves money between three banks, and sometimes audits all accounts.
fn add_client(scene: Scenario<Cast>, name: &'static str) -> Scenario<Cast> {
    scene.client(name, |turn| {
        let all = [A, B, C];
        let after = ms(turn.draw.below(40));
        let from = turn.draw.again(2).below(3) as usize;
        let to = turn.draw.again(3).below(3) as usize;
        let which = turn.draw.again(4).below(2) as usize;
        let jobs = match turn.draw.again(1).below(3) {
            0 => audit(&all_accounts(&all)),
            _ => {
                vec![on(all[from], which, Action::Add(-1)), on(all[to], 1 - which, Action::Add(1))]
            }
        };
        Some(Ask { node: COORDINATOR, op: Op::Run(jobs), after })
    })
}

#[test]
fn random_runs_of_transfers_and_audits() {
    grade("F-I8 Conservation", |t| {
        let scene = ["first", "second", "third", "fourth"]
            .into_iter()
            .fold(coordinated(4, &[A, B, C]), add_client)
            .with_faults(Faults::all())
            .patience(ms(400))
            .may_stay_unanswered()
            .lasting(ms(1_500), ms(3_000));
        let sums = Conservation { accounts: 6, total: 6 * START };
        t.swarm(&scene, (sums, Serializable::default(), Agreement::default(), Resolve));
    });
}

#[test]
fn every_order_of_events_in_a_transfer_and_an_audit() {
    grade("F-I8 Conservation", |t| {
        let reader = Op::Run(audit(&all_accounts(&[A, B])));
        let scope = Scope::new().client([(COORDINATOR, reader)]);
        t.script(&manual(locking()), sums(), |w| {
            w.op(COORDINATOR, transfer(A, B, 10));
            let asked = w.run_until(ms(50), |w| w.count_sent(COORDINATOR, B, is_prepare) > 0);
            w.expect_of(RESOLVE, asked, "the coordinator should ask both banks for their votes");
            w.explore(&scope);
        });

        conflicts::an_audit_locks_every_account(t);
    });
}
