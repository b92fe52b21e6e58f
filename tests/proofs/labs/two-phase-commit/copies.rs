//! A request arrives when its transaction has ended at the bank, or a crash has lost its work.

use crate::support::*;
use dist_commit::{
    Action, BankRecord, Branch, Cast, CastConfig, Decision, Gid, LOG_FILE, Msg, Op, Refused, Reply,
    Request, Timer, Vote,
};
use sim::{Scenario, Script, grade, ms};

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

#[test]
fn a_copy_of_the_first_step_after_a_restart_commits_no_half() {
    let is_second = |m: &Msg| matches!(m, Msg::Request(_, Request::Work { step: 2, .. }));
    grade("F-I8 Conservation", |t| {
        for has_log in [true, false] {
            t.script(&manual(reordering(1 << 20)), (), |w| {
                if has_log {
                    succeeds(w, transfer(A, B, 0), "both banks can commit");
                }
                // 10 from one account of A to the other. Step 1 passes, and its copy is held.
                w.hold(COORDINATOR, A);
                w.duplicate_next(COORDINATOR, A, ms(0));
                let id = w.op(COORDINATOR, Op::Run(vec![add(A, -10), on(A, 1, Action::Add(10))]));
                w.run_for(ms(5));
                w.deliver(COORDINATOR, A, is_second);
                w.run_for(ms(5));
                let syncs = w.count_syncs(A);
                restarts(w, A);
                let rewrites = w.count_syncs(A) - syncs;
                // The copy arrives, and then the request for the vote.
                w.release(COORDINATOR, A);
                w.run_for(MOMENT);
                holds(w, A, [100, 100], "the crash has lost the deposit");
                w.expect(is_aborted(w, id), "A must not vote yes on half of the work");
                w.expect_eq(rewrites, 0, "the files that a crash during the start could have lost");
                succeeds(w, transfer(A, B, 1), "both accounts are free");
            });
        }
    });
}

#[track_caller]
fn is_not_committed(w: &mut Script<Cast>, gid: Gid) {
    let reply = ask(w, A, gid, Request::Finish(Decision::Commit));
    let aborted = Some(Reply::Finished(Decision::Abort));
    w.expect_eq(reply, aborted, format!("the reply to the commit of transaction {gid}"));
}

#[test]
fn a_one_phase_commit_of_lost_work_is_not_confirmed() {
    grade("F-I4 ClientTruth", |t| {
        // With a limit of 0, the other commits store a checkpoint while the work is open.
        for log_limit in [1 << 20, 0] {
            t.script(&reordering(log_limit), (), |w| {
                does(w, tx(1), 1, &[add(A, -10)]);
                does(w, tx(2), 1, &[on(A, 1, Action::Add(1))]);
                commits(w, A, tx(2));
                restarts(w, A);
                is_not_committed(w, tx(1));
                // The bank stores transaction 3 while it's open, and 4 overwrites its balance.
                does(w, tx(3), 1, &[on(A, 1, Action::Add(1))]);
                does(w, tx(3), 2, &[on(A, 1, Action::Add(1))]);
                commits(w, A, tx(3));
                does(w, tx(4), 1, &[on(A, 1, Action::Add(1))]);
                commits(w, A, tx(4));
                restarts(w, A);
                let syncs = w.count_syncs(A);
                refuses(w, tx(1), 1, &[add(A, -10)], Refused::Lost);
                is_not_committed(w, tx(1));
                for n in 2..=4 {
                    commits(w, A, tx(n));
                }
                w.expect_eq(
                    w.count_syncs(A),
                    syncs,
                    "the syncs after requests that are all copies",
                );
                holds(w, A, [100, 104], "only the first transaction is lost");
            });
        }
    });
}

#[test]
fn a_one_phase_commit_that_only_read_is_confirmed_again_after_a_restart() {
    grade("F-I4 ClientTruth", |t| {
        for log_limit in [1 << 20, 0] {
            t.script(&reordering(log_limit), (), |w| {
                does(w, tx(1), 1, &[on(A, 1, Action::Read)]);
                commits(w, A, tx(1));
                restarts(w, A);
                commits(w, A, tx(1));
            });
        }
    });
}

/// A learner's bank may write a checkpoint whenever it likes, and the provided code then doesn't
/// hear about the commits in it. We get the same disk by putting an old `begun` file back.
#[test]
fn a_bank_that_restores_commits_without_replaying_them_denies_none() {
    grade("F-I4 ClientTruth", |t| {
        for is_overwritten_in_log in [false, true] {
            t.script(&reordering(0), (), |w| {
                does(w, tx(1), 1, &[add(A, 1)]);
                does(w, tx(1), 2, &[add(A, 1)]);
                let old = w.file(A, "begun").expect("a second step stores it");
                commits(w, A, tx(1));
                for n in 2..=3 {
                    does(w, tx(n), 1, &[add(A, 1)]);
                    commits(w, A, tx(n));
                }
                w.crash(A);
                w.damage(A, "begun", |file| *file = old);
                if is_overwritten_in_log {
                    let ([account, _], mut branch) = (accounts(A), Branch::default());
                    branch.writes.insert(account, Some(0));
                    let record = node::record(&BankRecord::Committed(tx(4), branch));
                    w.damage(A, LOG_FILE, |log| log.extend(record));
                }
                // The second restart finds a file that has all the accounts' writers.
                for next in 5..=6 {
                    restarts(w, A);
                    for n in 1..=3 {
                        commits(w, A, tx(n));
                    }
                    does(w, tx(next), 1, &[add(A, 1)]);
                    commits(w, A, tx(next));
                }
            });
        }
    });
}
