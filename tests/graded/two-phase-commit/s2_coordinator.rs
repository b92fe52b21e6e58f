//! Stage 2: the coordinator. Tests how it counts votes, when a commit becomes durable, and that it
//! never reuses a transaction ID.
//!
//! The coordinator always asks for votes, because a one-phase commit has a risk. If a crash wipes
//! out the work, the commit looks like a repeated one, and a bank from stage 1 replies "committed".
//! From stage 3 on, a bank tells the two apart. `bank-server` only allows a one-phase commit on the
//! connection that did the work, which a crash breaks.

mod clients;
mod crashes;
mod first_steps;
mod short_course;
mod states;
mod votes;

use crate::support::*;
use dist_commit::{
    Cast, CastConfig, CoordinatorConfig, Gid, Job, Msg, Op, Refused, Reply, Request, Ret, Timer,
    Vote,
};
use node::{Addr, OpId};
use sim::explore::{Budget, Scope};
use sim::{FaultKind, Faults, Script, ms};
use std::collections::BTreeSet;

/// Returns the checkers for the invariants that must hold in every run.
fn always() -> (Agreement, Validity, ClientTruth) {
    Default::default()
}

#[test]
fn a_transfer_is_committed_at_both_banks() {
    grade("F-I1 Agreement", |t| {
        t.script(&coordinated(2, &[A, B]), Agreement::default(), |w| {
            let id = w.op(COORDINATOR, transfer(A, B, 10));
            w.run_for(MOMENT);

            answered(w, id, "both banks can commit");
            let rows = match w.answer(id) {
                Some(Ret::Committed { rows, .. }) => rows.clone(),
                _ => Vec::new(),
            };
            let rows: Vec<_> = rows.into_iter().map(|(bank, row)| (bank, row.balance)).collect();
            w.expect_eq(
                rows,
                vec![(A, Some(90)), (B, Some(110))],
                "the client should be told `Committed`, with a row for each statement (bank, \
                 balance)",
            );
            expect_money(w, &[A, B], &[90, 110], "balances after a transfer of 10 from A to B");
        });
    });
}

#[test]
fn a_rejected_statement_aborts_the_transaction_at_all_banks() {
    grade("F-I1 Agreement", |t| {
        t.script(&coordinated(2, &[A, B]), Agreement::default(), |w| {
            let refused = w.op(COORDINATOR, Op::Run(vec![add(A, 200), add(B, -200)]));
            w.run_for(MOMENT);
            answered(w, refused, "B has to reject its work");
            let reason = match w.answer(refused) {
                Some(Ret::Aborted { why, .. }) => why.clone(),
                _ => None,
            };
            w.expect_eq(
                reason,
                Some(Refused::Overdrawn),
                "B has 100 and can't give 200 to A. The reason for the abort",
            );
            expect_money(w, &[A, B], &[100, 100], "balances after the abort");
            w.expect_of(
                RESOLVE,
                is_free(w, A),
                "A did its work, so it should be told about the abort",
            );

            succeeds(w, transfer(A, B, 10), "no other transaction is running");
            expect_money(w, &[A, B], &[90, 110], "balances after a transfer of 10 from A to B");
        });
    });
}

#[test]
fn one_no_vote_aborts_the_transaction() {
    grade("F-I3 Validity", |t| {
        let scene = coordinated(2, &[A, B]).configured(|bank, cfg| {
            if let (B, CastConfig::Participant(cfg)) = (bank, cfg) {
                cfg.max_prepared = 0;
            }
        });

        t.script(&scene, always(), |w| {
            succeeds(w, Op::Run(vec![add(A, 5)]), "A can commit, and is the only participant");

            w.delay(B, COORDINATOR, ms(3));
            let id = w.op(COORDINATOR, transfer(A, B, 10));
            w.run_for(MOMENT);
            expect_abort(
                w,
                id,
                "A voted yes and then B voted no, so the client should be told `Aborted`",
            );
            expect_money(w, &[A, B], &[105, 100], "balances after the aborted transfer");
            w.expect_of(RESOLVE, is_free(w, A), "A voted yes, so it should be told the decision");

            let both_banks = BTreeSet::from([A, B]);
            let lists_both = |msg: &Msg| match msg {
                Msg::Request(_, Request::Prepare { participants }) => *participants == both_banks,
                _ => false,
            };
            let was_sent = w.count_sent(COORDINATOR, A, lists_both) > 0;
            w.expect(
                was_sent,
                "the request to prepare should tell A who the participants are: A and B",
            );
        });

        votes::a_no_waits_for_no_other_vote(t);
    });
}

#[test]
fn a_commit_needs_every_participants_vote() {
    grade("F-I3 Validity", |t| {
        t.script(&coordinated(2, &[A, B]), always(), |w| {
            succeeds(w, transfer(A, B, 10), "both banks can commit");

            let (id, _) = all_work(w, transfer(A, B, 10), B);
            w.crash(B);
            w.restart(B);
            w.run_for(MOMENT);
            expect_abort(w, id, "B lost its work in a crash, so the transfer should be aborted");
            expect_money(
                w,
                &[A, B],
                &[90, 110],
                "only the first transfer should be committed. Balances",
            );
        });
        votes::only_a_yes_needs_the_commit(t);
        clients::each_job_runs_once(t);
        clients::no_copy_passes_for_another_reply(t);
    });
}

#[test]
fn a_vote_counts_once() {
    grade("F-I3 Validity", |t| {
        t.script(&coordinated(2, &[A, B, C]), always(), |w| {
            let jobs = vec![add(A, -20), add(B, 10), add(C, 10)];
            let (id, _) = all_work(w, Op::Run(jobs), C);
            w.duplicate_next(A, COORDINATOR, ms(1));
            w.hold(C, COORDINATOR);
            w.run_for(MOMENT);
            let answered_early = w.answer(id).is_some();
            w.expect(
                !answered_early,
                "the client got a result before C voted (three votes arrived, but two were from A)",
            );

            w.release(C, COORDINATOR);
            w.run_for(MOMENT);
            expect_commit(
                w,
                id,
                "all three banks voted yes, so the transaction should be committed",
            );
            expect_money(
                w,
                &[A, B, C],
                &[80, 110, 110],
                "balances after moving 20 from A to the other two",
            );
        });

        votes::the_last_vote_decides(t);
        votes::a_late_vote_changes_nothing(t);
    });
}

/// Has the client withdraw 10 from A in a new transaction, and then request the commit. The client
/// is a participant too, so the test decides when and how it votes.
#[track_caller]
fn commits_with_client(w: &mut Script<Cast>) -> (OpId, Gid) {
    let gid = begins(w);
    let Job { statements, .. } = add(A, -10);
    let work = Msg::Request(gid, Request::Work { step: 1, statements });
    w.op(CLIENT, Op::Ask(A, work));
    w.run_for(ms(5));
    (w.op(COORDINATOR, Op::Commit(gid, BTreeSet::from([A, CLIENT]))), gid)
}

#[test]
fn a_missing_vote_counts_as_a_no() {
    grade("F-I4 ClientTruth", |t| {
        t.script(&coordinated(2, &[A]), always(), |w| {
            let patience = CoordinatorConfig::of_stage(2).patience;
            let (first, gid) = commits_with_client(w);
            w.run_for(patience - ms(10));
            client_votes(w, gid, Vote::Yes);
            expect_commit(
                w,
                first,
                "the last vote arrived within `patience`, so the transaction should be committed",
            );

            let (second, gid) = commits_with_client(w);
            w.run_for(patience + ms(20));
            expect_abort(
                w,
                second,
                "one vote didn't arrive within `patience`, so the transaction should be aborted",
            );
            w.expect_of(RESOLVE, is_free(w, A), "A voted yes, so it should be told the decision");

            client_votes(w, gid, Vote::Yes);
            expect_money(w, &[A], &[90], "a vote after the decision shouldn't change A's balance");
            operator_ends(w, gid, &[A]);
        });

        votes::the_votes_have_their_own_time(t);
        clients::lost_work_times_out(t);
        states::replies_do_not_extend_the_time(t);
    });
}

#[test]
fn a_decision_is_durable_before_it_is_sent() {
    grade("F-I1 Agreement", |t| {
        for effect in 0..EFFECTS {
            t.script(&coordinated(2, &[A, B]), Agreement::default(), |w| {
                let (id, gid) = all_vote_yes(w, transfer(A, B, 10), &[A, B]);
                w.crash_at_effect(COORDINATOR, effect);
                w.run_for(MOMENT);
                restarts(w, COORDINATOR);
                operator_ends(w, gid, &[A, B]);

                let money = money(w, &[A, B]);
                w.expect(
                    money == [90, 110] || money == [100, 100],
                    format!("both banks should have moved 10, or neither, but they have {money:?}"),
                );
                w.expect(
                    money == [90, 110] || !is_committed(w, id),
                    "the client was told `Committed`, but the decision was lost in the crash",
                );
                succeeds(w, transfer(A, B, 1), "both accounts should be unlocked again");
            });
        }
    });
}

#[test]
fn no_two_transactions_have_the_same_id() {
    grade("F-I1 Agreement", |t| {
        t.script(&coordinated(2, &[A, B]), Agreement::default(), |w| {
            let (first, gid) = all_vote_yes(w, transfer(A, B, 10), &[A, B]);
            w.drop_next(COORDINATOR, B, 1);
            w.run_for(MOMENT);
            expect_commit(w, first, "both banks voted yes, so the transfer should be committed");

            for _ in 0..3 {
                restarts(w, COORDINATOR);
                let second = w.op(COORDINATOR, transfer(A, B, 10));
                w.run_for(MOMENT);
                expect_abort(
                    w,
                    second,
                    "the first transfer still locks B's account, so the next one should be aborted",
                );
            }

            operator_ends(w, gid, &[A, B]);
            expect_money(
                w,
                &[A, B],
                &[90, 110],
                "only the first transfer should be committed. Balances",
            );
        });
    });
}

#[test]
fn a_decision_is_final() {
    grade("F-I1 Agreement", |t| {
        t.script(&coordinated(2, &[A, B]), always(), |w| {
            let (id, gid) = all_vote_yes(w, transfer(A, B, 10), &[A, B]);
            w.cut_link(COORDINATOR, B);
            w.run_for(MOMENT);
            expect_commit(w, id, "both banks voted yes, so the transfer should be committed");

            w.heal();
            w.run_for(ms(1_000));
            operator_ends(w, gid, &[A, B]);
            expect_money(
                w,
                &[A, B],
                &[90, 110],
                "balances a second after the transfer was committed",
            );
        });
        clients::an_abort_only_ends_what_is_undecided(t);
        clients::half_of_a_run_is_not_committed(t);
        states::only_an_open_transaction_is_committed(t);
        states::every_abort_is_complete(t, false);
    });
}

#[test]
fn a_restart_reads_every_decision() {
    grade("F-I5 WAL rule", |t| {
        crashes::a_torn_record_is_removed(t);
        crashes::a_damaged_record_stops_the_coordinator(t);
        crashes::every_state_has_its_outcome(t);
        crashes::an_empty_log_is_a_first_start(t);
        clients::a_lost_transaction_is_not_committed(t);
        states::a_transaction_is_listed_from_its_start(t);
        states::each_request_is_sent_once(t);
        states::every_abort_is_complete(t, true);
    });
}

#[test]
fn a_participant_that_only_read_doesnt_need_the_decision() {
    grade("F-I3 Validity", |t| {
        t.script(&coordinated(2, &[A]), always(), |w| {
            let (id, gid) = commits_with_client(w);
            client_votes(w, gid, Vote::ReadOnly);
            expect_commit(
                w,
                id,
                "A voted yes and the client voted `ReadOnly`, so the transaction should be \
                 committed",
            );
            let decisions = w.count_sent(COORDINATOR, CLIENT, is_decision);
            w.expect_eq(decisions, 0, "decisions sent to a participant that voted `ReadOnly`");

            let before = w.count_syncs(COORDINATOR);
            let gid = begins(w);
            let id = w.op(COORDINATOR, Op::Commit(gid, BTreeSet::from([CLIENT])));
            w.run_for(ms(5));
            client_votes(w, gid, Vote::ReadOnly);
            expect_commit(
                w,
                id,
                "the only participant voted `ReadOnly`, so the transaction should be committed",
            );
            let writes = w.count_syncs(COORDINATOR) - before;
            w.expect_eq(
                writes,
                0,
                "forced writes for a commit that no participant needs to be told about",
            );
            let text =
                "no participant needs to hear this commit, so it shouldn't be in `committed`";
            w.expect(!unfinished(w).contains(&gid), text);
        });

        crashes::a_commit_of_one_writer_is_durable(t);
    });
}

#[test]
fn a_commit_costs_few_messages_and_writes() {
    grade("F-I5 WAL rule", |t| {
        for n in 1..=8 {
            let banks = many_banks(n);
            t.script(&coordinated(2, &banks), always(), |w| {
                let before = forced_writes(w, &banks);
                let jobs = banks.iter().map(|bank| add(*bank, 1)).collect();
                let id = w.op(COORDINATOR, Op::Run(jobs));
                w.run_until(ms(100), |w| w.answer(id).is_some());
                expect_commit(
                    w,
                    id,
                    "all banks can commit, so the transaction should be committed",
                );

                let writes = forced_writes(w, &banks) - before;
                w.expect(
                    writes <= banks.len() + 1,
                    format!(
                        "{writes} forced writes before the client is told are too many for {n} \
                         participants"
                    ),
                );

                w.run_for(MOMENT);
                let messages = count(w, &banks, |msg| {
                    is_of_commit(msg) && !matches!(msg, Msg::Reply(_, Reply::Finished(_)))
                });
                w.expect(
                    messages <= 3 * banks.len(),
                    format!(
                        "{messages} prepares, votes and decisions are too many for {n} \
                         participants"
                    ),
                );
            });
        }
    });
}

#[test]
fn random_runs_with_a_bad_network() {
    const BANKS: &[Addr] = &[A, B, C];
    grade("F-I1 Agreement", |t| {
        let mut faults = Faults::network();
        faults.crash = 0.03;
        faults.crash_in_handler = 0.01;
        let faults = faults
            .only(FaultKind::Crash, &[COORDINATOR])
            .only(FaultKind::CrashInHandler, &[COORDINATOR]);

        let scene = wide(coordinated(2, BANKS));
        let scene =
            ["Ann", "Ben", "Cem"].iter().fold(scene, |scene, name| mover(scene, name, BANKS, WIDE));
        t.swarm(&scene.with_faults(faults).lasting(ms(1_500), ms(500)), always());
    });
}

/// Commits one transfer, and runs a second one until the coordinator has sent its requests to
/// prepare. Returns the second transfer's ID.
#[track_caller]
fn run_until_prepare_is_sent(w: &mut Script<Cast>) -> Gid {
    succeeds(w, transfer(A, B, 1), "both banks can commit");

    let before = w.count_sent(COORDINATOR, B, is_prepare);
    let (_, gid) = starts(w, transfer(A, B, 10));
    let asked = w.run_until(MOMENT, |w| w.count_sent(COORDINATOR, B, is_prepare) > before);
    w.expect_of(RESOLVE, asked, "all work is done, so B should be asked for its vote");
    gid
}

fn is_patience_timer(_: Addr, timer: &Timer) -> bool {
    matches!(timer, Timer::Undecided(_))
}

#[test]
fn every_order_of_events_around_a_decision() {
    grade("F-I1 Agreement", |t| {
        t.script(&manual(coordinated(2, &[A, B])), always(), |w| {
            let gid = run_until_prepare_is_sent(w);

            let budget = Budget { crashes_in_handler: 1, fires: 1, ..Budget::NONE };
            let ops = [(COORDINATOR, Op::Outcome(gid))];
            w.explore(&Scope::new().client(ops).budget(budget).only_timers(is_patience_timer));
        });
    });
}

#[test]
fn every_order_of_events_around_a_restart() {
    grade("F-I1 Agreement", |t| {
        t.script(&manual(coordinated(2, &[A, B])), always(), |w| {
            let (id, _) = all_vote_yes(w, transfer(A, B, 10), &[A, B]);
            w.hold(COORDINATOR, B);
            w.run_for(MOMENT);
            expect_commit(w, id, "both banks voted yes, so the transfer should be committed");

            w.crash(COORDINATOR);
            let budget = Budget { fires: 1, ..Budget::NONE };
            let ops = [(COORDINATOR, transfer(A, B, 10))];
            w.explore(&Scope::new().client(ops).budget(budget).only_timers(is_patience_timer));
        });

        crashes::every_start_has_a_greater_number(t);
    });
}
