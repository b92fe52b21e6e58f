//! A participant loses the connection to its database, or to the coordinator.

use crate::support::*;
use dist_commit::{Action, CastConfig, Decision, Op, Refused, Reply, Request, View, Vote};
use sim::{grade, ms};

#[test]
fn a_database_that_has_lost_work_prepares_nothing() {
    grade("F-I8 Conservation", |t| {
        let servers = [SERVER_A, SERVER_B];
        let scene = patient(over_databases(servers), ms(2_000));
        for restart in [true, false] {
            t.script(&scene, (), |w| {
                // 10 from a1: 9 go to b1, and a fee of 1 to a2.
                let jobs = vec![add(A, -10), add(B, 9), on(A, 1, Action::Add(1))];
                w.hold(COORDINATOR, B);
                let id = w.op(COORDINATOR, Op::Run(jobs));
                w.run_for(MOMENT);
                if restart {
                    restarts(w, SERVER_A);
                } else {
                    // The database closes the idle connection.
                    w.run_for(ms(600));
                }
                w.release(COORDINATOR, B);
                w.run_for(ms(3_000));
                w.expect(is_aborted(w, id), "A's database has lost the withdrawal");
                w.expect_eq(money_behind(w, servers), [100, 100], "the transfer is aborted");
                succeeds(w, transfer(A, B, 1), "all locks are free");
            });
        }
    });
}

#[test]
fn inquiries_do_not_keep_a_bank_from_asking() {
    grade("F-I7 Resolve", |t| {
        // B asks a little more often than A, as it does if its clock is fast.
        let scene = coordinated(3, &[A, B]).configured(|bank, cfg| {
            if let (B, CastConfig::Participant(cfg)) = (bank, cfg) {
                cfg.silence -= ms(2);
            }
        });
        t.script(&scene, Agreement::default(), |w| {
            succeeds(w, transfer(A, B, 10), "both banks can commit");
            all_vote_yes(w, transfer(A, B, 10), &[A, B]);
            w.cut_link(B, COORDINATOR);
            w.crash(COORDINATOR);
            w.run_for(MOMENT);
            w.restart(COORDINATOR);
            w.run_for(ms(10_000));
            w.expect(is_free(w, A), "A can reach the coordinator, which knows of the abort");
        });
    });
}

#[test]
fn an_abandoned_transaction_does_not_wait_forever() {
    grade("F-I7 Resolve", |t| {
        t.script(&coordinated(4, &[A]), Promise::default(), |w| {
            // The client plays the coordinator, and sends nothing after this.
            does(w, tx(2), 1, &[add(A, -10)]);
            votes(w, A, tx(2), Vote::Yes);
            let waits = asks(w, A, tx(1), work(1, &[on(A, 1, Action::Add(1)), add(A, -1)]));
            w.run_for(ms(1_000));
            let refusal = Some(Reply::Refused(Refused::Lost));
            w.expect_eq(heard(w, waits), refusal, "the answer to the work that has waited");
            let deposit = Op::Run(vec![on(A, 1, Action::Add(5))]);
            succeeds(
                w,
                deposit,
                "the transaction that had locked a2 has not voted, and is given up",
            );
        });
    });
}

#[test]
fn a_bank_that_has_given_up_confirms_no_commit() {
    grade("F-I4 ClientTruth", |t| {
        t.script(&coordinated(3, &[A]), (), |w| {
            does(w, tx(1), 1, &[add(A, -10)]);
            does(w, tx(2), 1, &[on(A, 1, Action::Add(5))]);
            commits(w, A, tx(2));
            w.run_for(ms(1_000));
            // The second answer comes after more transactions than the bank remembers.
            for newer in [0, 1_000] {
                for n in 3..3 + newer {
                    does(w, tx(n), 1, &[on(A, 1, Action::Read)]);
                    aborts(w, A, tx(n));
                }
                let reply = ask(w, A, tx(1), Request::Finish(Decision::Commit));
                let aborted = Some(Reply::Finished(Decision::Abort));
                w.expect_eq(reply, aborted, format!("a late commit, after {newer} transactions"));
                commits(w, A, tx(2));
            }
            holds(w, A, [100, 105], "only the second transaction is committed");
        });
    });
}

#[test]
fn a_driver_keeps_a_limited_number_of_abandoned_transactions() {
    const MOST: u32 = 1_000;
    grade("F-I7 Resolve", |t| {
        t.script(&over_databases([SERVER_A, SERVER_B]), (), |w| {
            // The client plays the coordinator, and none of its aborts arrives.
            for n in 1..=MOST + 10 {
                does(w, tx(n), 1, &[on(A, 0, Action::Read)]);
            }
            succeeds(w, transfer(A, B, 10), "no account is locked");
            let Some(View::Driver(driver)) = w.view(A) else { not_there(w, A, "driver") };
            w.expect_eq(driver.transactions.len(), MOST as usize, "the driver's transactions");
            refuses(w, tx(10), 2, &[add(A, 1)], Refused::Lost);
            votes(w, A, tx(10), Vote::No);
            votes(w, A, tx(MOST + 10), Vote::Yes);
        });
    });
}
