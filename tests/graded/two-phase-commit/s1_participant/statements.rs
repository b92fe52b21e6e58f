//! Stage 1: every kind of statement, and requests that arrive twice or late.

use super::configured;
use crate::support::*;
use dist_commit::{Action, Decision, LOG_FILE, Refused, Reply, Request, Vote};
use sim::Test;

/// Every action that writes takes the lock, and no action that reads does.
pub fn every_change_locks(t: &mut Test) {
    let changes = [Action::Add(0), Action::Add(5), Action::Set(START), Action::Close];
    for (first, second) in changes.into_iter().flat_map(|a| changes.map(|b| (a, b))) {
        t.script(&by_hand(&[A]).success(has_rows), (), |w| {
            let reads = [on(A, 0, Action::Read), on(A, 0, Action::Share)];
            does(w, tx(1), 1, &reads);
            does(w, tx(3), 1, &[on(A, 0, first)]);
            // An older transaction and a younger one.
            refuses(w, tx(2), 1, &[on(A, 0, second)], Refused::Locked);
            refuses(w, tx(4), 1, &[on(A, 0, second)], Refused::Locked);
            let seen = does(w, tx(5), 1, &reads);
            let text = format!("what another transaction reads while {first:?} is uncommitted");
            w.expect_eq(seen, vec![Some(START); 2], text);
        });
    }
}

/// Checks that a lock outlasts the vote, and that rejected transactions leave nothing behind.
pub fn a_lock_lasts_until_the_commit(t: &mut Test) {
    t.script(&by_hand(&[A]), Promise::default(), |w| {
        does(w, tx(1), 1, &[add(A, -10)]);
        does(w, tx(2), 1, &[on(A, 1, Action::Add(7))]);
        refuses(w, tx(2), 2, &[add(A, -20)], Refused::Locked);
        votes(w, A, tx(1), Vote::Yes);
        refuses(w, tx(3), 1, &[add(A, -20)], Refused::Locked);
        commits(w, A, tx(1));
        let left = does(w, tx(4), 1, &[add(A, -20), on(A, 1, Action::Add(20))]);
        let text =
            "the first transaction committed, and the rejected ones should have left no trace";
        w.expect_eq(left, vec![Some(70), Some(120)], text);
    });
}

/// A transaction sees that it has closed or opened an account, and others do not.
pub fn accounts_are_opened_and_closed(t: &mut Test) {
    t.script(&by_hand(&[A]).success(has_rows), (), |w| {
        let left = does(w, tx(1), 1, &[add(A, -10), add(A, -10), on(A, 0, Action::Close)]);
        w.expect_eq(
            left,
            vec![Some(90), Some(80), None],
            "balances after withdrawing twice and closing the account",
        );
        refuses(w, tx(1), 2, &[on(A, 0, Action::Read)], Refused::NoAccount);
        let new = |action| named(A, "a3", action);
        let left = does(w, tx(2), 1, &[new(Action::Open(5)), new(Action::Add(1))]);
        w.expect_eq(
            left,
            vec![Some(5), Some(6)],
            "balances after opening an account and making a deposit",
        );
        refuses(w, tx(3), 1, &[new(Action::Read)], Refused::NoAccount);
        refuses(w, tx(4), 1, &[new(Action::Open(7))], Refused::Locked);
        let left = does(w, tx(2), 2, &[on(A, 0, Action::Close), on(A, 0, Action::Open(1))]);
        w.expect_eq(
            left,
            vec![None, Some(1)],
            "balances after closing an account and reopening it",
        );
        holds(w, A, [100, 100], "before any transaction has committed");
    });
}

/// Checks that only prepared transactions count toward `max_prepared`, even after a restart, and
/// that a vote never changes.
pub fn a_second_vote_is_the_first(t: &mut Test) {
    t.script(&configured(|cfg| cfg.max_prepared = 2), Promise::default(), |w| {
        does(w, tx(1), 1, &[add(A, -10)]);
        does(w, tx(2), 1, &[on(A, 1, Action::Read)]);
        for n in [1, 2] {
            votes(w, A, tx(n), Vote::Yes);
        }
        for n in [3, 4] {
            does(w, tx(n), 1, &[on(A, 1, Action::Add(1))]);
            let syncs = w.count_syncs(A);
            for unable in [n, 9] {
                votes(w, A, tx(unable), Vote::No);
            }
            let log = w.file(A, LOG_FILE);
            votes(w, A, tx(1), Vote::Yes);
            w.expect(w.file(A, LOG_FILE) == log, "a repeated yes vote shouldn't write anything");
            w.expect_eq(
                w.count_syncs(A) - syncs,
                0,
                "forced writes for two no votes and a repeated yes vote",
            );
            let known: Vec<_> = see_bank(w, A).branches.iter().map(|b| b.gid).collect();
            w.expect_eq(known, vec![tx(1), tx(2)], "the transactions that the bank knows");
            restarts(w, A);
        }
        does(w, tx(5), 1, &[on(A, 1, Action::Add(1))]);
        votes(w, A, tx(5), Vote::No);
        aborts(w, A, tx(2));
        votes(w, A, tx(5), Vote::No);
        does(w, tx(6), 1, &[on(A, 1, Action::Add(1))]);
        votes(w, A, tx(6), Vote::Yes);
        does(w, tx(7), 1, &[on(A, 1, Action::Read)]);
        let before = w.count_syncs(A);
        aborts(w, A, tx(7));
        let forced = w.count_syncs(A) - before;
        w.expect_eq(forced, 0, "forced writes for an abort before the vote");
    });
}

/// A decision about a transaction that the bank does not know changes nothing.
pub fn a_late_decision_changes_nothing(t: &mut Test) {
    t.script(&by_hand(&[A]), (), |w| {
        does(w, tx(1), 1, &[add(A, -10)]);
        votes(w, A, tx(1), Vote::Yes);
        commits(w, A, tx(1));
        does(w, tx(2), 1, &[add(A, -20)]);
        commits(w, A, tx(2));
        does(w, tx(3), 1, &[add(A, -1)]);
        votes(w, A, tx(3), Vote::Yes);
        does(w, tx(4), 1, &[on(A, 1, Action::Add(4))]);
        restarts(w, A);
        for when in
            ["after duplicates of old commits", "after duplicates of old commits and a restart"]
        {
            for n in [2, 1] {
                commits(w, A, tx(n));
            }
            // The crash lost this work, so the bank may report either end.
            let reply = ask(w, A, tx(4), Request::Finish(Decision::Commit));
            let text = "a commit of a transaction that the bank doesn't know should get `Finished`";
            w.expect(matches!(reply, Some(Reply::Finished(_))), format!("{text}, not {reply:?}"));
            aborts(w, A, tx(5));
            holds(w, A, [70, 100], when);
            w.expect_eq(promises(w, A), vec![tx(3)], format!("{when}: the prepared transactions"));
            restarts(w, A);
        }
    });
}

/// Checks a step that arrives twice, one that follows a missing step, and one that follows the vote.
pub fn each_step_runs_once(t: &mut Test) {
    t.script(&by_hand(&[A]), Promise::default(), |w| {
        does(w, tx(1), 1, &[add(A, -10)]);
        ask(w, A, tx(1), work(1, &[add(A, -10)]));
        does(w, tx(1), 2, &[add(A, -1)]);
        ask(w, A, tx(1), work(1, &[add(A, -10)]));
        votes(w, A, tx(1), Vote::Yes);
        ask(w, A, tx(1), work(3, &[on(A, 1, Action::Add(5))]));
        commits(w, A, tx(1));
        let when = "steps 1 and 2 withdrew 10 and 1, step 1 arrived three times, and a deposit \
                    arrived after the vote";
        holds(w, A, [89, 100], when);

        let reply = ask(w, A, tx(2), work(2, &[add(A, -10)]));
        let text = "the reply to step 2 of a transaction whose step 1 the bank doesn't have";
        w.expect_eq(reply, Some(Reply::Refused(Refused::Lost)), text);
        votes(w, A, tx(2), Vote::No);
    });
}

/// Checks that replies and the view say which committed transaction changed an account last. The
/// invariants' checkers rely on that.
pub fn a_row_names_the_last_writer(t: &mut Test) {
    t.script(&by_hand(&[A]), (), |w| {
        does(w, tx(1), 1, &[add(A, -10)]);
        commits(w, A, tx(1));
        does(w, tx(2), 1, &[add(A, -10)]);
        let wanted = vec![Some(tx(1)), None];
        let shown: Vec<_> = see_bank(w, A).accounts.iter().map(|row| row.writer).collect();
        w.expect_eq(shown, wanted.clone(), "the `writer` of each account in the view");

        let reply = ask(w, A, tx(2), work(2, &[add(A, -1), on(A, 1, Action::Read)]));
        let replied = match reply {
            Some(Reply::Rows { step, rows }) => {
                Some((step, rows.iter().map(|row| row.writer).collect()))
            }
            _ => None,
        };
        w.expect_eq(replied, Some((2, wanted)), "the reply (step, each row's writer)");
    });
}
