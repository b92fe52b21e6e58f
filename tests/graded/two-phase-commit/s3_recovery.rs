//! Stage 3: recovery. Tests what the participants and the coordinator do when they lose contact,
//! and when the coordinator may forget a transaction.

mod first_steps;
mod forgetting;
mod inquiries;
mod late_requests;

use crate::support::*;
use dist_commit::{
    Cast, CastConfig, DECISION_FILE, Gid, Msg, Op, Outcome, Refused, Reply, Ret, Timer, View,
};
use node::Addr;
use sim::explore::{Budget, Scope};
use sim::{Faults, Kept, Scenario, Script, Strike, ms};
use std::time::Duration;

/// Returns the checkers for the invariants that must hold in every run.
fn always() -> (Agreement, Validity, ClientTruth, Promise, SafeForget) {
    Default::default()
}

/// Like [`always`], for a test that isn't about when the coordinator forgets a commit.
fn before_forgetting() -> (Agreement, Validity, ClientTruth, Promise) {
    Default::default()
}

/// Returns how long a bank waits for a message about a transaction before it acts on its own.
fn silence() -> Duration {
    bank_config(3, A).silence
}

/// Returns enough time for every bank in doubt to ask all the other nodes several times.
fn questions() -> Duration {
    silence() * 5
}

/// Crashes and restarts the coordinator, keeping all of its writes, even the unsynced ones.
#[track_caller]
fn restarts_with_all(w: &mut Script<Cast>) {
    w.crash_keeping(COORDINATOR, |_| Kept::ALL);
    w.restart(COORDINATOR);
}

#[test]
fn a_commit_is_forgotten_once_all_participants_know_about_it() {
    grade("F-I9 SafeForget", |t| {
        t.script(&coordinated(3, &[A, B]), Agreement::default(), |w| {
            succeeds(w, transfer(A, B, 10), "both banks can commit");
            expect_money(w, &[A, B], &[90, 110], "balances after a transfer of 10 from A to B");
            has_forgotten(w, "both banks acknowledged the commit");

            let before = count(w, &[A, B], is_decision);
            w.run_for(ms(1_000));
            let after = count(w, &[A, B], is_decision);
            w.expect_eq(after, before, "nobody needs the decision again. Decisions sent");
        });
    });
}

#[test]
fn a_bank_in_doubt_waits_for_the_decision() {
    grade("F-I1 Agreement", |t| {
        t.script(&coordinated(3, &[A, B]), always(), |w| {
            let (id, gid) = all_vote_yes(w, transfer(A, B, 10), &[A, B]);
            w.cut_link(COORDINATOR, B);
            w.cut_link(A, B);
            w.run_for(MOMENT);
            expect_commit(w, id, "both banks voted yes, so the transfer should be committed");

            w.run_for(questions());
            let still_prepared = promises(w, B).contains(&gid);
            w.expect(
                still_prepared,
                "B voted yes and can't learn the decision, so it should stay prepared",
            );

            w.heal();
            w.run_for(questions());
            expect_money(
                w,
                &[A, B],
                &[90, 110],
                "B is reachable again, so it should learn of the commit. Balances",
            );
        });
    });
}

#[test]
fn a_transaction_without_a_vote_is_aborted_after_a_timeout() {
    grade("F-I7 Resolve", |t| {
        t.script(&coordinated(3, &[A, B]), always(), |w| {
            succeeds(w, transfer(A, B, 10), "both banks can commit");

            all_work(w, transfer(A, B, 10), B);
            w.crash(COORDINATOR);
            w.run_for(silence() * 2);
            for bank in [A, B] {
                w.expect_of(
                    RESOLVE,
                    is_free(w, bank),
                    format!(
                        "{bank} hasn't voted and the coordinator is down, so the bank should \
                         unlock its account"
                    ),
                );
            }
            expect_money(
                w,
                &[A, B],
                &[90, 110],
                "only the first transfer should be committed. Balances",
            );
        });

        inquiries::what_was_given_up_gets_a_no(t);
        late_requests::ended_work_does_not_start_again(t);
        late_requests::a_commit_is_only_confirmed_if_it_happened(t);
        late_requests::every_end_is_remembered(t);
        late_requests::what_was_dropped_proves_nothing(t);
    });
}

#[test]
fn a_commit_is_remembered_until_the_last_acknowledgment() {
    grade("F-I9 SafeForget", |t| {
        for restart_coordinator in [false, true] {
            t.script(&coordinated(3, &[A, B]), always(), |w| {
                let (id, _) = all_vote_yes(w, transfer(A, B, 10), &[A, B]);
                w.cut_link(COORDINATOR, B);
                w.run_for(MOMENT);
                expect_commit(w, id, "both banks voted yes, so the transfer should be committed");

                w.crash(B);
                if restart_coordinator {
                    restarts_with_all(w);
                }
                w.run_for(ms(10_000));

                w.heal();
                w.cut_link(A, B);
                w.restart(B);
                w.run_for(questions());
                expect_money(
                    w,
                    &[A, B],
                    &[90, 110],
                    "A acknowledged the commit, and B should learn of it after being down for 10 \
                     s. Balances",
                );
            });
        }
        forgetting::a_commit_is_repeated_until_it_is_acknowledged(t);
        forgetting::a_busy_coordinator_repeats_every_commit(t);
    });
}

#[test]
fn an_inquiry_doesnt_decide_anything() {
    grade("F-I1 Agreement", |t| {
        t.script(&manual(coordinated(3, &[A, B])), before_forgetting(), |w| {
            let (id, gid) = all_work(w, transfer(A, B, 10), B);
            w.hold(B, COORDINATOR);
            w.run_for(MOMENT);

            w.fire(A, &Timer::Silence(gid));
            w.run_for(MOMENT);
            let still_prepared = [A, B].iter().all(|bank| promises(w, *bank).contains(&gid));
            w.expect(
                still_prepared,
                "B's vote is still on its way, so there's no decision yet and both banks should \
                 stay prepared",
            );

            w.release(B, COORDINATOR);
            w.run_for(MOMENT);
            expect_commit(w, id, "both votes arrived, so the transfer should be committed");
            expect_money(w, &[A, B], &[90, 110], "balances after a transfer of 10 from A to B");
        });
    });
}

#[test]
fn a_crashed_coordinator_presumes_abort() {
    grade("F-I3 Validity", |t| {
        t.script(&coordinated(3, &[A, B, C]), Validity::default(), |w| {
            succeeds(w, transfer(A, B, 10), "both banks can commit");

            let jobs = vec![add(A, -20), add(B, 10), add(C, 10)];
            let (_, gid) = all_work(w, Op::Run(jobs), C);
            w.hold(COORDINATOR, C);
            let both_prepared =
                |w: &Script<Cast>| [A, B].iter().all(|bank| promises(w, *bank).contains(&gid));
            let ready = w.run_until(MOMENT, both_prepared);
            w.expect_of(RESOLVE, ready, "A and B should be asked to prepare, and vote yes");

            w.crash(COORDINATOR);
            w.crash(C);
            w.restart(C);
            w.restart(COORDINATOR);
            w.run_for(questions());
            let free = [A, B, C].iter().all(|bank| is_free(w, *bank));
            w.expect_of(
                RESOLVE,
                free,
                "the coordinator is back, so A and B should learn how the transaction ended",
            );
            expect_money(
                w,
                &[A, B, C],
                &[90, 110, 100],
                "bank C lost its work, so the second transaction should be aborted everywhere. \
                 Balances",
            );

            w.release(COORDINATOR, C);
            w.run_for(MOMENT);
        });
        inquiries::inquiries_do_not_keep_a_bank_from_asking(t);
        inquiries::a_lost_abort_is_asked_for(t);
        inquiries::a_commit_is_never_called_aborted(t, inquiries::committed_for_the_client);
    });
}

#[test]
fn banks_tell_each_other_the_decision() {
    grade("F-I7 Resolve", |t| {
        t.script(&coordinated(3, &[A, B]), always(), |w| {
            let (id, _) = all_vote_yes(w, transfer(A, B, 10), &[A, B]);
            w.cut_link(COORDINATOR, B);
            w.run_for(MOMENT);
            expect_commit(w, id, "both banks voted yes, so the transfer should be committed");

            w.crash(COORDINATOR);
            w.run_for(questions());
            expect_money(
                w,
                &[A, B],
                &[90, 110],
                "the coordinator is down, but B can ask A, which has committed. Balances",
            );
        });

        t.script(&manual(coordinated(3, &[A, B])), always(), |w| {
            succeeds(w, transfer(A, B, 10), "both banks can commit");
            let (id, gid) = all_work(w, transfer(A, B, 10), B);
            w.hold(COORDINATOR, B);
            w.run_for(MOMENT);

            w.fire(A, &Timer::Silence(gid));
            w.run_for(MOMENT);
            w.expect_of(
                RESOLVE,
                is_free(w, A) && is_free(w, B),
                "A is in doubt and asks B, which hasn't voted and can still force an abort, so \
                 both should unlock",
            );

            w.release(COORDINATOR, B);
            w.run_for(MOMENT);
            expect_abort(
                w,
                id,
                "B was asked to prepare and has to vote no, so the transfer should be aborted",
            );
            expect_money(
                w,
                &[A, B],
                &[90, 110],
                "only the first transfer should be committed. Balances",
            );
        });

        inquiries::a_restarted_bank_asks_every_other(t);
    });
}

#[test]
fn a_bank_doesnt_guess_the_decision() {
    grade("F-I1 Agreement", |t| {
        t.script(&coordinated(3, &[A, B]), always(), |w| {
            let (_, gid) = all_vote_yes(w, transfer(A, B, 10), &[A, B]);
            w.cut_link(COORDINATOR, B);
            w.run_for(MOMENT);

            succeeds(
                w,
                Op::Run(vec![add(A, 5)]),
                "A committed the transfer and unlocked its account",
            );
            w.run_for(questions());
            // A bank that keeps a list of its commits can still tell B.
            w.expect(
                promises(w, B).contains(&gid) || money(w, &[B]) == [110],
                "B shouldn't abort: A committed the transfer, even though it's no longer any \
                 account's last writer",
            );

            w.heal();
            w.run_for(questions());
            expect_money(w, &[A, B], &[95, 110], "B should have learned of the commit. Balances");
        });

        inquiries::a_bank_is_asked_twice(t);
    });
}

#[test]
fn without_the_coordinator_prepared_transactions_are_blocked() {
    grade("F-I6 HoldLocks", |t| {
        t.script(&coordinated(3, &[A, B]), before_forgetting(), |w| {
            let (_, gid) = all_vote_yes(w, transfer(A, B, 10), &[A, B]);
            w.crash(COORDINATOR);
            w.run_for(questions());

            for bank in [A, B] {
                let still_prepared = promises(w, bank).contains(&gid);
                w.expect(
                    still_prepared,
                    format!(
                        "{bank} voted yes and nobody knows the decision, so it should stay \
                         prepared"
                    ),
                );
                let reply = ask(w, bank, tx(1), work(1, &[add(bank, 1)]));
                let refused = Some(Reply::Refused(Refused::Locked));
                w.expect_eq(
                    reply,
                    refused,
                    "the reply to another transaction that wants the same account",
                );
            }

            w.restart(COORDINATOR);
            w.run_for(questions());
            w.expect_of(
                RESOLVE,
                is_free(w, A) && is_free(w, B),
                "the coordinator is back, so both banks should end the transaction",
            );
            let money = money(w, &[A, B]);
            w.expect(
                money == [90, 110] || money == [100, 100],
                format!("both banks should have moved 10, or neither, but they have {money:?}"),
            );
            succeeds(w, transfer(A, B, 1), "both accounts should be unlocked");
        });
    });
}

/// Runs four transfers, of which only the third aborts. Returns their IDs and outcomes.
#[track_caller]
fn four_transfers(w: &mut Script<Cast>) -> Vec<(Gid, Outcome)> {
    let mut transfers = Vec::new();
    for n in 1..=3 {
        if n == 3 {
            let (id, gid) = starts(w, transfer(A, B, 1_000));
            w.run_for(MOMENT);
            expect_abort(w, id, "A has less than 1000, so the transfer should be aborted");
            transfers.push((gid, Outcome::Aborted));
        }
        transfers
            .push((succeeds(w, transfer(A, B, n), "both banks can commit"), Outcome::Committed));
    }
    transfers
}

#[test]
fn a_late_client_is_told_the_truth() {
    grade("F-I4 ClientTruth", |t| {
        for remember in [0, 1, 100] {
            let scene = coordinated(3, &[A, B]).configured(|_, cfg| {
                if let CastConfig::Coordinator(cfg) = cfg {
                    cfg.remember = remember;
                }
            });
            t.script(&scene, always(), |w| {
                let transfers = four_transfers(w);
                let commits =
                    transfers.iter().filter(|(_, expected)| *expected == Outcome::Committed);
                let dropped = commits.rev().nth(remember).map(|(gid, _)| *gid);

                for time in ["before", "after"] {
                    for (gid, expected) in &transfers {
                        let id = w.op(COORDINATOR, Op::Outcome(*gid));
                        let response = w.answer(id).cloned();
                        let unknown = response == Some(Ret::Outcome(Outcome::Unknown))
                            && Some(*gid) <= dropped;
                        w.expect(
                            unknown || response == Some(Ret::Outcome(*expected)),
                            format!(
                                "`remember` is {remember}, and transaction {gid} was \
                                 {expected:?}, but a client that asked {time} a restart got \
                                 {response:?}"
                            ),
                        );
                    }

                    restarts_with_all(w);
                    w.expect_eq(
                        unfinished(w),
                        Vec::new(),
                        "all banks acknowledged all commits. `committed` after a restart",
                    );
                }
            });
        }

        forgetting::only_what_was_dropped_is_unknown(t);
        inquiries::a_commit_is_never_called_aborted(t, committed_without_the_client);
        forgetting::an_abandoned_transaction_is_aborted(t);
    });
}

#[test]
fn a_shorter_log_contains_the_same_decisions() {
    grade("F-I9 SafeForget", |t| {
        let scene = coordinated(3, &[A, B]).configured(|_, cfg| {
            if let CastConfig::Coordinator(cfg) = cfg {
                cfg.log_limit = 0;
                cfg.remember = 100;
            }
        });
        for effect in 0..EFFECTS {
            t.script(&scene, always(), |w| {
                let (id, gid) = all_vote_yes(w, transfer(A, B, 10), &[A, B]);
                w.cut_link(COORDINATOR, B);
                w.run_for(MOMENT);
                expect_commit(w, id, "both banks voted yes, so the transfer should be committed");

                w.crash(B);
                restarts(w, COORDINATOR);
                let (deposit, deposit_gid) = starts(w, Op::Run(vec![add(A, 5)]));
                w.run_until(MOMENT, |w| w.answer(deposit).is_some());
                expect_commit(
                    w,
                    deposit,
                    "A is the only participant and can commit, so the deposit should be committed",
                );

                // A's acknowledgment of the deposit makes the coordinator compact its log.
                w.crash_at_effect(COORDINATOR, effect);
                w.run_for(MOMENT);
                restarts(w, COORDINATOR);
                w.expect(
                    unfinished(w).contains(&gid),
                    "B hasn't acknowledged the transfer, so it should be in `committed` after a \
                     restart",
                );

                w.heal();
                w.cut_link(A, B);
                w.restart(B);
                w.run_for(questions());
                expect_money(
                    w,
                    &[A, B],
                    &[95, 110],
                    "B should learn of the commit from the coordinator. Balances",
                );
                let past = see_coordinator(w).past;
                w.expect_eq(
                    past,
                    vec![gid, deposit_gid],
                    "all banks know about both commits. `past`",
                );
            });
        }

        let scene = scene.configured(|_, cfg| {
            if let CastConfig::Coordinator(cfg) = cfg {
                cfg.remember = 1;
            }
        });
        t.script(&scene, always(), |w| {
            let mut log_len_after_transfer = || {
                succeeds(w, transfer(A, B, 1), "both banks can commit");
                w.file(COORDINATOR, DECISION_FILE).map_or(0, |bytes| bytes.len())
            };
            let first_len = log_len_after_transfer();
            let last_len = (0..20).map(|_| log_len_after_transfer()).last().unwrap_or_default();
            w.expect(
                last_len < first_len + 200,
                format!(
                    "all banks know about all commits, so the log should stay short, but it has \
                     {last_len} bytes and had {first_len} after the first transfer"
                ),
            );
        });
        forgetting::a_shorter_log_keeps_the_epoch(t);
        forgetting::every_restart_finds_the_same_past(t);
    });
}

#[test]
fn presumed_abort_costs_few_messages_and_writes() {
    grade("F-I5 WAL rule", |t| {
        for n in 1..=8 {
            let banks = many_banks(n);
            let deposit_everywhere = || Op::Run(banks.iter().map(|bank| add(*bank, 1)).collect());
            t.script(&coordinated(3, &banks), always(), |w| {
                let before = forced_writes(w, &banks);
                succeeds(w, deposit_everywhere(), "all banks can commit");
                let writes = forced_writes(w, &banks) - before;
                let n = banks.len();
                w.expect(
                    writes <= 2 * n + 1,
                    format!("{writes} forced writes are too many for a commit at {n} banks"),
                );

                let messages = count(w, &banks, is_of_commit);
                w.expect(
                    messages <= 4 * n,
                    format!("{messages} messages are too many for a commit at {n} banks"),
                );
            });

            // This time, the last bank votes no.
            let no_voter = banks[banks.len() - 1];
            let scene = coordinated(3, &banks).configured(|bank, cfg| match cfg {
                CastConfig::Participant(cfg) if bank == no_voter => cfg.max_prepared = 0,
                _ => {}
            });
            t.script(&scene, always(), |w| {
                let before = forced_writes(w, &banks);
                let (id, _) = starts(w, deposit_everywhere());
                w.run_for(MOMENT);
                expect_abort(
                    w,
                    id,
                    format!("{no_voter} voted no, so the transaction should be aborted"),
                );

                let writes = forced_writes(w, &banks) - before;
                let yes_votes = banks.len() - 1;
                w.expect(
                    writes <= yes_votes,
                    format!(
                        "{writes} forced writes are too many for an abort after {yes_votes} yes \
                         votes"
                    ),
                );

                let messages = count(w, &banks, is_of_commit);
                let max_messages = 4 * banks.len();
                w.expect(
                    messages <= max_messages,
                    format!(
                        "an abort at {n} banks took {messages} messages, more than the \
                         {max_messages} of a commit"
                    ),
                );

                let acks = count(w, &banks, |msg| matches!(msg, Msg::Reply(_, Reply::Finished(_))));
                w.expect_eq(
                    acks,
                    0,
                    "nobody needs to know that a bank aborted. Acknowledgments sent",
                );
            });
        }
    });
}

/// Returns true for a coordinator that has an undecided transaction.
fn is_deciding(view: &View) -> bool {
    matches!(view, View::Coordinator(coordinator) if !coordinator.undecided.is_empty())
}

/// Returns faults that mustn't stop any transaction from ending, because every machine comes back
/// with the data that it synced.
fn recoverable_faults() -> Faults<Cast> {
    let faults: Faults<Cast> = Faults { bad_sync: 0.0, full_disk: 0.0, ..Faults::all() };
    faults.aim("crash the coordinator", is_deciding, Strike::CrashInHandler, 0.05).aim(
        "isolate the coordinator",
        is_deciding,
        Strike::Isolate,
        0.02,
    )
}

#[test]
fn random_runs_in_which_any_node_can_crash() {
    const BANKS: &[Addr] = &[A, B, C];
    grade("F-I7 Resolve", |t| {
        let scene = wide(coordinated(3, BANKS));
        let scene =
            ["Ann", "Ben", "Cem"].iter().fold(scene, |scene, name| mover(scene, name, BANKS, WIDE));
        let accounts = BANKS.len() * WIDE as usize;
        let sums = Conservation { accounts, total: accounts as i64 * START };
        let scene: Scenario<Cast> =
            scene.with_faults(recoverable_faults()).lasting(ms(2_000), ms(3_000));
        t.swarm(&scene, (always(), Resolve, sums));
    });
}

/// Allows one crash, at any effect of a handler, and one timeout.
const ONE_CRASH: Budget = Budget { crashes_in_handler: 1, fires: 1, ..Budget::NONE };

#[test]
fn every_order_of_events_around_a_crash() {
    grade("F-I1 Agreement", |t| {
        t.script(&manual(coordinated(3, &[A, B])), always(), |w| {
            succeeds(w, transfer(A, B, 1), "both banks can commit");
            let before = w.count_sent(COORDINATOR, B, is_prepare);
            starts(w, transfer(A, B, 10));
            let asked = w.run_until(MOMENT, |w| w.count_sent(COORDINATOR, B, is_prepare) > before);
            w.expect_of(RESOLVE, asked, "all work is done, so B should be asked for its vote");

            let two_timeouts = Budget { fires: 2, ..Budget::NONE };
            for budget in [ONE_CRASH, two_timeouts] {
                w.explore(&Scope::new().budget(budget).only_timers(is_about_silence));
            }
        });

        // With a limit of 0, the coordinator compacts its log after every acknowledgment.
        let scene = manual(coordinated(3, &[A, B])).configured(|_, cfg| {
            if let CastConfig::Coordinator(cfg) = cfg {
                cfg.log_limit = 0;
            }
        });
        t.script(&scene, always(), |w| {
            let (id, _) = all_vote_yes(w, transfer(A, B, 10), &[A, B]);
            w.cut_link(COORDINATOR, B);
            w.run_for(MOMENT);
            expect_commit(w, id, "both banks voted yes, so the transfer should be committed");

            restarts(w, COORDINATOR);
            w.run_for(MOMENT);
            w.heal();
            let ops = [(COORDINATOR, Op::Run(vec![add(A, 5)]))];
            w.explore(&Scope::new().client(ops).budget(ONE_CRASH).only_timers(is_about_silence));
        });

        forgetting::an_acknowledgement_counts_once(t);
        forgetting::a_crash_keeps_a_part_of_the_shorter_log(t);
    });
}
