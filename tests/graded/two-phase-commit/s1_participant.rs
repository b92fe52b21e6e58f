//! Stage 1: a bank as a participant. The client plays the coordinator.

mod crashes;
mod first_steps;
mod model;
mod server;
mod short_course;
mod statements;

use crate::support::*;
use dist_commit::{
    Action, CHECKPOINT_FILE, Cast, CastConfig, Decision, Gid, LOG_FILE, Msg, Op, ParticipantConfig,
    Refused, Reply, Request, Ret, Vote,
};
use node::Node;
use sim::explore::{Budget, Scope};
use sim::{Ask, FaultKind, Faults, Kept, Scenario, Script, Test, Turn, ms};

/// An upper bound on the effects of a bank's handler, including a checkpoint. If a handler has
/// fewer, the crash comes after its last one.
const EFFECTS: usize = 10;

/// Returns a scenario with one bank, whose configuration is adjusted by `change`.
fn configured(change: impl Fn(&mut ParticipantConfig)) -> Scenario<Cast> {
    by_hand(&[A]).configured(move |_, cfg| {
        if let CastConfig::Participant(cfg) = cfg {
            change(cfg);
        }
    })
}

#[test]
fn a_transaction_is_committed() {
    grade("F-I8 Isolation", |t| {
        t.script(&by_hand(&[A]), Promise::default(), |w| {
            let left = does(w, tx(1), 1, &[add(A, -10), on(A, 1, Action::Add(10))]);
            w.expect_eq(left, vec![Some(90), Some(110)], "the balance after each statement");
            votes(w, A, tx(1), Vote::Yes);
            commits(w, A, tx(1));
            holds(w, A, [90, 110], "after the commit");
            commits(w, A, tx(1));
            let seen = does(w, tx(2), 1, &[on(A, 0, Action::Read), on(A, 1, Action::Read)]);
            w.expect_eq(seen, vec![Some(90), Some(110)], "what the next transaction reads");
        });
    });
}

#[test]
fn a_transaction_sees_its_own_changes() {
    grade("F-I8 Isolation", |t| {
        t.script(&by_hand(&[A]), Promise::default(), |w| {
            let read = [on(A, 0, Action::Read)];
            does(w, tx(1), 1, &[add(A, -10)]);
            let own = does(w, tx(1), 2, &read);
            w.expect_eq(own, vec![Some(90)], "a transaction should read its own change");
            let other = does(w, tx(2), 1, &read);
            w.expect_eq(
                other,
                vec![Some(100)],
                "another transaction should read the committed balance",
            );
            aborts(w, A, tx(1));
            holds(w, A, [100, 100], "after the abort");
            let left = does(w, tx(3), 1, &[add(A, 5)]);
            w.expect_eq(left, vec![Some(105)], "the balance after an abort and a deposit of 5");
            votes(w, A, tx(3), Vote::Yes);
            commits(w, A, tx(3));
            holds(w, A, [105, 100], "after the commit");
        });
    });
}

#[test]
fn an_account_has_one_writer() {
    grade("F-I6 HoldLocks", |t| {
        statements::every_change_locks(t);
        statements::accounts_are_opened_and_closed(t);
        model::other_messages_are_ignored(t);
        model::all_work_follows_the_rules(t);
    });
}

#[test]
fn a_rejected_statement_doesnt_change_anything() {
    grade("F-I7 Resolve", |t| {
        let cases = [
            (Action::Add(-101), Refused::Overdrawn),
            (Action::Add(i64::MAX), Refused::OutOfRange),
            (Action::Open(5), Refused::Exists),
        ];
        for (action, why) in cases {
            t.script(&by_hand(&[A]), Promise::default(), |w| {
                does(w, tx(1), 1, &[add(A, -10)]);
                refuses(w, tx(1), 2, &[on(A, 1, action)], why);
                votes(w, A, tx(1), Vote::No);
                holds(w, A, [100, 100], "after a rejected statement");
                does(w, tx(2), 1, &[add(A, -1), on(A, 1, Action::Add(1))]);
                votes(w, A, tx(2), Vote::Yes);
                commits(w, A, tx(2));
                holds(w, A, [99, 101], "after the next transaction");
            });
        }
        statements::a_lock_lasts_until_the_commit(t);
        statements::each_step_runs_once(t);
        statements::a_row_names_the_last_writer(t);
    });
}

#[test]
fn a_yes_vote_survives_a_crash_at_any_point() {
    grade("F-I5 WAL rule", |t| {
        for k in 0..=EFFECTS {
            t.script(&by_hand(&[A]), Promise::default(), |w| {
                does(w, tx(1), 1, &[add(A, -10)]);
                w.crash_at_effect(A, k);
                let vote = ask(w, A, tx(1), prepare());
                restarts(w, A);
                if vote == Some(Reply::Vote(Vote::Yes)) {
                    let known = promises(w, A) == [tx(1)];
                    w.expect(
                        known,
                        "the bank voted yes, but after a crash the transaction isn't prepared",
                    );
                    commits(w, A, tx(1));
                    holds(w, A, [90, 100], "after a vote, a crash and the commit");
                } else {
                    aborts(w, A, tx(1));
                    holds(w, A, [100, 100], "after a crash without a vote, and an abort");
                }
                does(w, tx(2), 1, &[add(A, -1)]);
            });
        }
        for whole in [0, 1] {
            t.script(&by_hand(&[A]), Promise::default(), |w| {
                does(w, tx(1), 1, &[add(A, -10)]);
                w.slow_sync(A);
                asks(w, A, tx(1), prepare());
                w.run_for(ms(5));
                w.crash_keeping(A, |_| Kept { whole, torn: 0 });
                w.restart(A);
                aborts(w, A, tx(1));
                does(w, tx(2), 1, &[add(A, -1)]);
                holds(w, A, [100, 100], "after a crash before the vote was sent, and an abort");
            });
        }
    });
}

#[test]
fn a_prepared_transaction_keeps_its_locks() {
    grade("F-I6 HoldLocks", |t| {
        t.script(&by_hand(&[A]), Promise::default(), |w| {
            does(w, tx(1), 1, &[add(A, -10)]);
            votes(w, A, tx(1), Vote::Yes);
            for n in 2..4 {
                restarts(w, A);
                refuses(w, tx(n), 1, &[add(A, -20)], Refused::Locked);
                votes(w, A, tx(1), Vote::Yes);
            }
            commits(w, A, tx(1));
            let left = does(w, tx(4), 1, &[add(A, -20)]);
            w.expect_eq(left, vec![Some(70)], "the account should be unlocked after the commit");
        });
        t.script(&by_hand(&[A]), Promise::default(), |w| {
            does(w, tx(1), 1, &[add(A, -10)]);
            votes(w, A, tx(1), Vote::Yes);
            aborts(w, A, tx(1));
            does(w, tx(2), 1, &[add(A, -20)]);
            votes(w, A, tx(2), Vote::Yes);
            restarts(w, A);
            let held = promises(w, A);
            w.expect_eq(
                held,
                vec![tx(2)],
                "the bank aborted a transaction, prepared another on the same account, \
                 and crashed. The abort must survive now. Prepared transactions",
            );
            commits(w, A, tx(2));
            holds(w, A, [80, 100], "after the commit");
        });
        server::every_operation_gets_its_reply(t);
        for log_limit in [1 << 20, 0] {
            a_label_survives(t, log_limit);
        }
        crashes::an_abort_stays_an_abort(t);
        server::a_transaction_sees_its_accounts(t);
        server::a_label_changes_nothing_else(t);
    });
}

/// Checks that the label that a server stored with a transaction survives a restart, whether it's
/// in the log or in a checkpoint.
fn a_label_survives(t: &mut Test, log_limit: u64) {
    let mut served = Served::boot(ParticipantConfig { log_limit, ..bank_config(1, A) });
    served.op(1, tx(1), work(1, &[add(A, -10)]));
    served.bank.label(tx(1), "payroll 2026-12");
    served.op(2, tx(1), prepare());
    served.restart();
    let branches = served.bank.view(moment(A).now).branches;
    let labels: Vec<&str> = branches.iter().map(|branch| branch.label.as_str()).collect();
    t.check_eq(
        labels,
        vec!["payroll 2026-12"],
        "the label of a prepared transaction after a restart",
    );
}

#[test]
fn an_acknowledged_commit_survives() {
    grade("F-I5 WAL rule", |t| {
        for k in 0..=EFFECTS {
            t.script(&by_hand(&[A]), (), |w| {
                does(w, tx(1), 1, &[add(A, -10)]);
                votes(w, A, tx(1), Vote::Yes);
                w.crash_at_effect(A, k);
                let told = ask(w, A, tx(1), Request::Finish(Decision::Commit));
                restarts(w, A);
                if told.is_some() || promises(w, A).is_empty() {
                    holds(w, A, [90, 100], "a crash after the commit");
                }
                if told.is_some() {
                    let open = promises(w, A);
                    w.expect_eq(
                        open,
                        vec![],
                        "transactions still prepared after an acknowledged commit and a crash",
                    );
                }
                commits(w, A, tx(1));
                holds(w, A, [90, 100], "after the commit was repeated");
                does(w, tx(2), 1, &[add(A, -1)]);
            });
        }
        statements::a_late_decision_changes_nothing(t);
        a_damaged_record_stops_the_bank(t, true);
        model::every_restart_finds_the_same(t, 1 << 20);
    });
}

#[test]
fn a_commit_without_a_prepare_is_all_or_nothing() {
    grade("F-I5 WAL rule", |t| {
        for k in 0..=EFFECTS {
            t.script(&by_hand(&[A]), (), |w| {
                does(w, tx(1), 1, &[add(A, -10), on(A, 1, Action::Add(10))]);
                w.crash_at_effect(A, k);
                let told = ask(w, A, tx(1), Request::Finish(Decision::Commit));
                restarts(w, A);
                let open = promises(w, A);
                w.expect_eq(
                    open,
                    vec![],
                    "nobody asked the bank to prepare anything. Prepared transactions",
                );
                let first = see_bank(w, A).accounts.first().and_then(|row| row.balance);
                if told.is_some() || first != Some(100) {
                    holds(w, A, [90, 110], "a crash after the commit");
                } else {
                    holds(w, A, [100, 100], "a crash before the commit");
                }
                does(w, tx(2), 1, &[add(A, -1), on(A, 1, Action::Add(1))]);
                commits(w, A, tx(2));
            });
        }
        crashes::a_part_of_a_commit_is_kept(t);
    });
}

/// Sends a commit. If the bank doesn't acknowledge it, restarts the bank and sends it again.
fn insists(w: &mut Script<Cast>, gid: Gid) {
    if ask(w, A, gid, Request::Finish(Decision::Commit)).is_none() {
        restarts(w, A);
        commits(w, A, gid);
    }
}

#[test]
fn a_checkpoint_doesnt_lose_or_repeat_anything() {
    grade("F-I5 WAL rule", |t| {
        let scene = configured(|cfg| cfg.log_limit = 0);
        for (at, k) in (0..3).flat_map(|at| (0..=EFFECTS).map(move |k| (at, k))) {
            t.script(&scene, (), |w| {
                does(w, tx(1), 1, &[add(A, -10)]);
                votes(w, A, tx(1), Vote::Yes);
                if at == 0 {
                    w.crash_at_effect(A, k);
                }
                insists(w, tx(1));
                restarts(w, A);
                holds(w, A, [90, 100], "after the first commit and a restart");
                does(w, tx(2), 1, &[on(A, 1, Action::Add(10))]);
                if at == 1 {
                    w.crash_at_effect(A, k);
                }
                if ask(w, A, tx(2), prepare()).is_none() {
                    // The transaction may have been lost along with the vote, so redo the work.
                    restarts(w, A);
                    aborts(w, A, tx(2));
                    does(w, tx(3), 1, &[on(A, 1, Action::Add(10))]);
                    votes(w, A, tx(3), Vote::Yes);
                }
                restarts(w, A);
                let second = promises(w, A);
                w.expect_eq(
                    second.len(),
                    1,
                    "how many transactions the bank has promised to commit",
                );
                if at == 2 {
                    w.crash_at_effect(A, k);
                }
                insists(w, second[0]);
                restarts(w, A);
                holds(w, A, [90, 110], "after both commits and a restart");
                let open = promises(w, A);
                w.expect_eq(
                    open,
                    vec![],
                    "transactions still prepared after both commits and a restart",
                );
                does(w, tx(4), 1, &[add(A, -1), on(A, 1, Action::Add(1))]);
            });
        }
        t.script(&scene, (), |w| {
            does(w, tx(1), 1, &[add(A, -10)]);
            does(w, tx(2), 1, &[on(A, 1, Action::Add(10))]);
            commits(w, A, tx(1));
            restarts(w, A);
            // It was not prepared at the checkpoint, so it is gone.
            votes(w, A, tx(2), Vote::No);
            does(w, tx(3), 1, &[on(A, 1, Action::Add(1))]);
            holds(w, A, [90, 100], "after one commit and a restart");
        });
        t.script(&scene, (), |w| {
            let moves = |w: &mut Script<Cast>, n| {
                does(w, tx(n), 1, &[add(A, 1)]);
                votes(w, A, tx(n), Vote::Yes);
                commits(w, A, tx(n));
                w.file(A, LOG_FILE).map_or(0, |bytes| bytes.len())
            };
            let first = moves(w, 1);
            let last = (2..=20).map(|n| moves(w, n)).last().unwrap_or_default();
            let text = format!(
                "a checkpoint follows every step, so the log should stay short, but it \
                 has {last} bytes after 20 transactions and had {first} after one"
            );
            w.expect(last < first + 400, text);
        });
        crashes::every_crash_of_a_history(t);
        crashes::a_short_log_stays_short(t);
        crashes::every_kind_of_record_counts(t);
        crashes::a_checkpoint_keeps_no_aborted_promise(t);
        crashes::a_damaged_checkpoint_in_the_log_stops_the_bank(t);
        for log_limit in [0, 100, 200] {
            model::every_restart_finds_the_same(t, log_limit);
        }
    });
}

#[test]
fn a_full_bank_repeats_an_earlier_yes_and_a_no_frees_its_locks() {
    grade("F-I7 Resolve", |t| {
        t.script(&configured(|cfg| cfg.max_prepared = 1), Promise::default(), |w| {
            does(w, tx(1), 1, &[add(A, -10)]);
            does(w, tx(2), 1, &[on(A, 1, Action::Add(7))]);
            votes(w, A, tx(1), Vote::Yes);
            votes(w, A, tx(2), Vote::No);
            votes(w, A, tx(1), Vote::Yes);
            // A coordinator sends nothing to a participant that has voted no.
            commits(w, A, tx(1));
            let left = does(w, tx(3), 1, &[on(A, 1, Action::Add(1))]);
            w.expect_eq(
                left,
                vec![Some(101)],
                "a deposit of 1, after a no vote on a transaction that changed the account",
            );
            votes(w, A, tx(3), Vote::Yes);
            votes(w, A, tx(4), Vote::No);
            commits(w, A, tx(3));
            holds(w, A, [90, 101], "after two commits");
        });
        model::every_request_follows_the_rules(t);
    });
}

#[test]
fn a_torn_record_is_removed_and_a_damaged_one_stops_the_bank() {
    grade("F-I5 WAL rule", |t| {
        for torn in [0, 1, 5, 9, 20, 40] {
            t.script(&by_hand(&[A]), (), |w| {
                does(w, tx(1), 1, &[add(A, -10)]);
                commits(w, A, tx(1));
                does(w, tx(2), 1, &[add(A, -20)]);
                w.slow_sync(A);
                asks(w, A, tx(2), prepare());
                w.run_for(ms(5));
                w.crash_keeping(A, |_| Kept { whole: 0, torn });
                w.restart(A);
                let when = format!("a crash left {torn} bytes of the second record");
                holds(w, A, [90, 100], &when);
                does(w, tx(3), 1, &[on(A, 1, Action::Add(3))]);
                commits(w, A, tx(3));
                restarts(w, A);
                holds(
                    w,
                    A,
                    [90, 103],
                    &format!("{when}, and another record was written after them"),
                );
            });
        }
        a_damaged_record_stops_the_bank(t, false);
    });
}

/// Damages the first of several records, or the last one, which is complete rather than torn.
fn a_damaged_record_stops_the_bank(t: &mut Test, in_last: bool) {
    t.script(&by_hand(&[A]), (), |w| {
        for n in 1..4 {
            does(w, tx(n), 1, &[add(A, -10)]);
            votes(w, A, tx(n), Vote::Yes);
            commits(w, A, tx(n));
        }
        w.crash(A);
        let file = damages(w, in_last);
        w.restart(A);
        let said = w.stopped(A).unwrap_or_else(|| "nothing, and starts".into());
        let right = said.starts_with("broken disk:") && said.contains(file);
        let text = "should stop with a message that starts with `broken disk:` and names the file";
        w.expect(right, format!("{file} is damaged, so the bank {text}; it says: {said}"));
    });
}

/// Damages the first or the last record of the bank's log, or its checkpoint if it keeps no log.
/// Returns the file.
fn damages(w: &mut Script<Cast>, in_last: bool) -> &'static str {
    if w.file(A, LOG_FILE).is_some_and(|bytes| bytes.len() > 10) {
        w.damage(A, LOG_FILE, |bytes| {
            let at = if in_last { bytes.len() - 1 } else { 10 };
            bytes[at] ^= 0x10;
        });
        return LOG_FILE;
    }
    let text = "the bank should keep its commits in `LOG_FILE` or `CHECKPOINT_FILE`";
    w.expect(w.file(A, CHECKPOINT_FILE).is_some(), text);
    w.damage(A, CHECKPOINT_FILE, |bytes| bytes.truncate(bytes.len() / 2));
    CHECKPOINT_FILE
}

/// Expects the bank to handle `request` with no more than `most` forced writes.
fn forces(w: &mut Script<Cast>, gid: Gid, request: Request, most: usize, what: &str) {
    let before = w.count_syncs(A);
    ask(w, A, gid, request);
    let forced = w.count_syncs(A) - before;
    w.expect(
        forced <= most,
        format!("{what} cost {forced} forced writes, but the limit is {most}"),
    );
}

#[test]
fn a_participant_doesnt_sync_more_than_it_has_to() {
    grade("F-I5 WAL rule", |t| {
        t.script(&configured(|cfg| cfg.max_prepared = 1), (), |w| {
            let [commit, abort] = [Decision::Commit, Decision::Abort].map(Request::Finish);
            does(w, tx(1), 1, &[add(A, -10)]);
            does(w, tx(2), 1, &[on(A, 1, Action::Add(1))]);
            forces(w, tx(1), prepare(), 1, "a yes vote");
            forces(w, tx(2), prepare(), 0, "a no vote");
            forces(w, tx(1), commit.clone(), 1, "a commit");
            does(w, tx(3), 1, &[add(A, -10)]);
            forces(w, tx(3), commit, 1, "a commit without a prepare");
            does(w, tx(4), 1, &[add(A, -10)]);
            forces(w, tx(4), prepare(), 1, "a yes vote");
            forces(w, tx(4), abort, 0, "an abort");
            holds(w, A, [80, 100], "after two commits, a no vote and an abort");
        });
        statements::a_second_vote_is_the_first(t);
        model::no_request_syncs_too_often(t);
    });
}

/// Adds a client that runs one transaction at a time, each at a single bank, and aborts those whose
/// `seq` is a multiple of 4. It retries a commit until it's acknowledged, and an abort until the
/// bank no longer knows the transaction.
fn program(scene: Scenario<Cast>, name: &'static str, begin: Begin) -> Scenario<Cast> {
    scene.client(name, move |turn| {
        Some(Ask { node: CLIENT, op: next(turn, begin), after: ms(turn.draw.below(8)) })
    })
}

fn next(turn: &Turn<'_, Cast>, begin: Begin) -> Op {
    let last = turn.past().next().map(|call| &call.op);
    let Some(Op::Ask(bank, Msg::Request(gid, last)) | Op::Say(bank, Msg::Request(gid, last))) =
        last
    else {
        return begin(turn);
    };
    let heard = match turn.last_answer() {
        Some(Ret::Heard(Msg::Reply(_, reply))) => Some(reply),
        _ => None,
    };
    let aborts = gid.seq.is_multiple_of(4);
    let request = match (last, heard) {
        (Request::Finish(Decision::Commit), Some(Reply::Finished(_)))
        | (Request::Prepare { .. }, Some(Reply::Vote(Vote::No))) => return begin(turn),
        (Request::Finish(Decision::Commit), _) => Request::Finish(Decision::Commit),
        (Request::Prepare { .. }, Some(Reply::Vote(_))) if !aborts => {
            Request::Finish(Decision::Commit)
        }
        (Request::Prepare { .. }, Some(Reply::Vote(_)))
        | (Request::Work { .. }, Some(Reply::Refused(_))) => {
            return Op::Say(*bank, Msg::Request(*gid, Request::Finish(Decision::Abort)));
        }
        _ => prepare(),
    };
    Op::Ask(*bank, Msg::Request(*gid, request))
}

/// Returns the first step of the client's next transaction.
type Begin = fn(&Turn<'_, Cast>) -> Op;

/// Every transaction needs its bank's first account, so many are rejected. An abort after a yes
/// takes four turns, which makes the next `seq` a multiple of 4 again.
fn often_aborting(turn: &Turn<'_, Cast>) -> Op {
    let gid = Gid { epoch: turn.client + 1, ..tx(turn.nth as u32 + 1) };
    let bank = *turn.one_of(1, &[A, B]);
    let which = turn.draw.again(2).below(2) as usize;
    let jobs = [on(bank, which, Action::Add(1)), on(bank, 0, Action::Add(1))];
    Op::Ask(bank, Msg::Request(gid, work(1, &jobs)))
}

/// The client tries to commit three transactions out of four. Each only needs one account, so a
/// bank can commit one while another is prepared.
fn mostly_committing(turn: &Turn<'_, Cast>) -> Op {
    let is_work = |op: &Op| matches!(op, Op::Ask(_, Msg::Request(_, Request::Work { .. })));
    let begun = turn.past().filter(|call| is_work(&call.op)).count();
    let gid = Gid { epoch: turn.client + 1, ..tx(begun as u32 + 1) };
    let bank = *turn.one_of(1, &[A, B]);
    let which = turn.draw.again(2).below(2) as usize;
    Op::Ask(bank, Msg::Request(gid, work(1, &[on(bank, which, Action::Add(1))])))
}

#[test]
fn random_runs_with_crashes() {
    grade("F-I5 WAL rule", |t| {
        let mut faults = Faults::network();
        (faults.crash, faults.crash_in_handler, faults.slow_sync) = (0.05, 0.01, 0.05);
        let banks = [A, B];
        let faults = faults.only(FaultKind::Crash, &banks).only(FaultKind::CrashInHandler, &banks);
        let scene = |begin: Begin| {
            ["first program", "second program"]
                .into_iter()
                .fold(by_hand(&banks), |scene, name| program(scene, name, begin))
                .with_faults(faults.clone())
                .patience(ms(30))
                .may_stay_unanswered()
                .lasting(ms(1_500), ms(500))
        };
        let checkers = (Promise::default(), Agreement::default());
        t.swarm(&scene(often_aborting), checkers.clone());

        let is_commit =
            |ret: &Ret| matches!(ret, Ret::Heard(Msg::Reply(_, Reply::Finished(Decision::Commit))));
        t.swarm(&scene(mostly_committing).must_succeed(0.02, is_commit), checkers);
    });
}

#[test]
fn every_possible_crash_around_a_vote() {
    grade("F-I5 WAL rule", |t| {
        let request = |gid, request| (CLIENT, Op::Ask(A, Msg::Request(gid, request)));
        let budget =
            Budget { crashes: 1, crashes_in_handler: 1, duplicates: 1, ..Budget::default() };
        let commit = Request::Finish(Decision::Commit);
        let scope = Scope::new()
            .client([request(tx(1), prepare()), request(tx(1), commit)])
            .client([request(tx(2), work(1, &[add(A, -20)]))])
            .budget(budget)
            .torn();
        t.script(&by_hand(&[A]), (Promise::default(), Agreement::default()), |w| {
            does(w, tx(1), 1, &[add(A, -10)]);
            w.explore(&scope);
        });
    });
}
