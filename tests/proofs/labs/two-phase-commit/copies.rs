//! A copy of `Work` arrives when its transaction has ended at the bank.

use crate::support::*;
use dist_commit::{Action, Cast, CastConfig, Gid, Refused, Timer, Vote};
use sim::{Scenario, grade, ms};

/// How many transactions of each coordinator a bank remembers.
const REMEMBERED: u32 = 1_000;

fn reordering(log_limit: u64) -> Scenario<Cast> {
    let scene = coordinated(3, &[A, B]).configured(|_, cfg| {
        if let CastConfig::Participant(cfg) = cfg {
            cfg.log_limit = log_limit;
        }
    });
    Scenario { fifo: false, ..scene }
}

#[test]
fn a_late_copy_of_work_moves_no_money() {
    grade("F-I8 Conservation", |t| {
        // A restart finds the commit in the log, or after a checkpoint has emptied the log.
        for (restart, log_limit) in [(false, 1 << 20), (true, 1 << 20), (true, 0)] {
            t.script(&reordering(log_limit), (), |w| {
                w.duplicate_next(COORDINATOR, A, ms(50));
                let (id, _) = all_vote_yes(w, transfer(A, B, 10), &[A, B]);
                // A's acknowledgement is lost, so the coordinator repeats the commit.
                w.drop_next(A, COORDINATOR, 1);
                w.run_for(ms(10));
                if restart {
                    restarts(w, A);
                }
                w.run_for(ms(1_000));
                w.expect(is_committed(w, id), "both banks have voted yes");
                w.expect_eq(money(w, &[A, B]), vec![90, 110], "10 from A to B");
            });
        }
    });
}

#[test]
fn a_copy_of_work_does_not_undo_the_answer_to_an_inquiry() {
    grade("F-I1 Agreement", |t| {
        for crashes in 0..=2 {
            t.script(&manual(coordinated(3, &[A, B])), (), |w| {
                // The original passes, and the copy is held back with all that follows it.
                w.hold(COORDINATOR, A);
                w.duplicate_next(COORDINATOR, A, ms(0));
                let (id, gid) = all_vote_yes(w, transfer(A, B, 10), &[B]);
                w.fire(B, &Timer::Silence(gid));
                w.run_for(ms(5));
                w.expect(is_free(w, B), "A has not voted, so it tells B to abort");
                for _ in 0..crashes {
                    restarts(w, A);
                }
                // A receives the copy, and then the request for its vote.
                w.release(COORDINATOR, A);
                w.run_for(MOMENT);
                w.expect(is_aborted(w, id), "B has aborted, so A must not vote yes");
                w.expect_eq(money(w, &[A, B]), vec![100, 100], "the transfer is aborted");
                succeeds(w, transfer(A, B, 1), "both accounts are free");
            });
        }
    });
}

#[test]
fn a_copy_of_work_that_waits_for_a_lock_gets_a_no() {
    grade("F-I8 Conservation", |t| {
        t.script(&locking(), (), |w| {
            let jobs = [add(A, -10), on(A, 1, Action::Add(10))];
            does(w, tx(1), 1, &jobs);
            restarts(w, A);
            does(w, tx(2), 1, &[on(A, 1, Action::Add(1))]);
            asks(w, A, tx(1), work(1, &jobs));
            votes(w, A, tx(1), Vote::No);
            votes(w, A, tx(2), Vote::Yes);
        });
    });
}

#[test]
fn a_bank_forgets_old_transactions_and_still_refuses_them() {
    grade("F-I8 Conservation", |t| {
        t.script(&manual(reordering(0)), (), |w| {
            let mut moves = |numbers: std::ops::Range<u32>| {
                for n in numbers {
                    does(w, tx(n), 1, &[add(A, 1)]);
                    commits(w, A, tx(n));
                }
                w.file(A, "begun").expect("each checkpoint stores it").len()
            };
            // All these numbers have the same length in the file.
            let full = moves(200..200 + REMEMBERED);
            let later = moves(200 + REMEMBERED..300 + REMEMBERED);
            w.expect_eq(later, full, "the size of the bank's memory of transactions");
            restarts(w, A);
            for n in [200, 299, 300, 299 + REMEMBERED] {
                refuses(w, tx(n), 1, &[add(A, 1)], Refused::Lost);
            }
            let of_another = Gid { coordinator: COORDINATOR, ..tx(1) };
            does(w, of_another, 1, &[on(A, 1, Action::Add(1))]);
            votes(w, A, of_another, Vote::Yes);
        });
    });
}
