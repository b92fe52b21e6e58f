//! Stage 2: how the coordinator runs a client's jobs, and what it does with the other operations.

use super::{always, commits_with_client};
use crate::support::*;
use dist_commit::{Action, Cast, CoordinatorConfig, Msg, Op, Outcome, Request, Ret, Vote};
use sim::{Script, Test, ms};
use std::collections::BTreeSet;

/// Runs several jobs at the same bank while a reply arrives twice, and then no jobs at all.
pub fn each_job_runs_once(t: &mut Test) {
    for later in [0, 1, 2, 4] {
        t.script(&coordinated(2, &[A, B]), always(), |w| {
            w.duplicate_next(A, COORDINATOR, ms(later));
            let jobs = vec![add(A, -10), add(A, -20), add(B, 25), on(A, 1, Action::Add(5))];
            let id = w.op(COORDINATOR, Op::Run(jobs));
            w.run_for(MOMENT);
            answered(w, id, "all of its jobs can run");
            let balances = match w.answer(id) {
                Some(Ret::Committed { rows, .. }) => {
                    rows.iter().filter_map(|(_, row)| row.balance).collect()
                }
                _ => Vec::new(),
            };
            let text = "four jobs ran at A, A, B and A, and A's first reply arrived twice. The \
                        balances in `Committed`";
            w.expect_eq(balances, vec![90, 70, 125, 105], text);

            let id = w.op(COORDINATOR, Op::Run(Vec::new()));
            w.run_for(ms(5));
            expect_commit(w, id, "a transaction without participants should be committed");
        });
    }
}

/// Checks that the timeout covers the work as well as the votes.
pub fn lost_work_times_out(t: &mut Test) {
    t.script(&coordinated(2, &[A, B]), always(), |w| {
        succeeds(w, transfer(A, B, 10), "both banks can commit");
        w.cut_link(B, COORDINATOR);
        let id = w.op(COORDINATOR, transfer(A, B, 10));
        w.run_for(CoordinatorConfig::of_stage(2).patience + ms(20));
        let text = "B's reply to its work didn't arrive within `patience`";
        expect_abort(w, id, format!("{text}, so the transfer should be aborted"));
        w.expect_of(
            RESOLVE,
            is_free(w, A) && is_free(w, B),
            format!("{text}, so both banks should abort"),
        );
    });
}

/// `tx-server` cancels its commit and asks for an abort when it loses a database, and tells its own
/// client whatever it hears.
pub fn an_abort_only_ends_what_is_undecided(t: &mut Test) {
    t.script(&coordinated(2, &[A]), (), |w| {
        let (_, gid) = commits_with_client(w);
        client_votes(w, gid, Vote::Yes);
        for op in [Op::Abort(gid), Op::Commit(gid, BTreeSet::from([A, CLIENT]))] {
            let id = w.op(COORDINATOR, op.clone());
            let answer = w.answer(id).cloned();
            let is_true =
                matches!(answer, Some(Ret::Outcome(Outcome::Committed) | Ret::Committed { .. }));
            let text = format!("{op:?} came after the commit, so its result should say so");
            w.expect(is_true, format!("{text}, but it was {answer:?}"));
        }

        let (commit, gid) = commits_with_client(w);
        w.run_for(ms(5));
        w.cancel(commit);
        let abort = w.op(COORDINATOR, Op::Abort(gid));
        client_votes(w, gid, Vote::Yes);
        let text = "the client canceled its commit and sent `Op::Abort` before the last vote";
        expect_abort(w, abort, format!("{text}, so the result should be `Aborted`"));
        w.expect_of(RESOLVE, is_free(w, A), format!("{text}, so A should be told"));
        expect_money(w, &[A], &[90], format!("{text}. A's balance"));
    });
}

/// Checks that `Op::Commit` can't cut short a transaction that `Op::Run` started.
pub fn half_of_a_run_is_not_committed(t: &mut Test) {
    t.script(&coordinated(2, &[A, B]), (), |w| {
        succeeds(w, transfer(A, B, 10), "both banks can commit");
        w.cut_link(COORDINATOR, B);
        let (id, gid) = starts(w, transfer(A, B, 10));
        w.run_for(ms(5));
        w.cancel(id);
        w.op(COORDINATOR, Op::Commit(gid, BTreeSet::from([A])));
        w.run_for(ms(1_000));
        let text = "`Op::Commit` named a transaction from `Op::Run` that had only done half of its \
                    work, so it shouldn't be committed. Balances";
        expect_money(w, &[A, B], &[90, 110], text);
    });
}

/// Checks that a transaction that counts as aborted since a restart stays aborted.
pub fn a_lost_transaction_is_not_committed(t: &mut Test) {
    t.script(&coordinated(2, &[A]).success(has_rows), (), |w| {
        let gid = begins(w);
        does(w, gid, 1, &[add(A, -10)]);
        restarts(w, COORDINATOR);
        let id = w.op(COORDINATOR, Op::Commit(gid, BTreeSet::from([A])));
        w.run_for(MOMENT);
        let answer = w.answer(id).cloned();
        let is_true = matches!(answer, Some(Ret::Outcome(Outcome::Aborted) | Ret::Aborted { .. }));
        let text = "a transaction that began before a restart counts as aborted, but `Op::Commit`";
        w.expect(is_true, format!("{text} returned {answer:?}"));
    });
}

/// Duplicates each reply of a transaction in turn, so that the copy arrives during each later job
/// and during the vote.
pub fn no_copy_passes_for_another_reply(t: &mut Test) {
    let banks = [A, B, B, A, C];
    for (job, later) in (0..banks.len()).flat_map(|job| [1, 3, 5, 7].map(|later| (job, later))) {
        t.script(&coordinated(2, &[A, B, C]), (), |w| {
            let id = w.op(COORDINATOR, Op::Run(banks.map(|bank| add(bank, 1)).to_vec()));
            let is_work = |msg: &Msg| matches!(msg, Msg::Request(_, Request::Work { .. }));
            let is_sent = |w: &Script<Cast>| count(w, &[A, B, C], is_work) > job;
            w.run_until(MOMENT, is_sent);
            let text = "the coordinator should send one job at a time. Jobs sent so far";
            w.expect_eq(count(w, &[A, B, C], is_work), job + 1, text);
            w.duplicate_next(banks[job], COORDINATOR, ms(later));
            w.run_for(MOMENT);

            answered(w, id, format!("the reply to job {} arrived twice", job + 1));
            let rows = match w.answer(id) {
                Some(Ret::Committed { rows, .. }) => {
                    rows.iter().map(|(bank, row)| (letter(*bank), row.balance)).collect()
                }
                _ => Vec::new(),
            };
            let wanted = banks.iter().zip([101, 101, 102, 102, 101]);
            let wanted: Vec<_> = wanted.map(|(bank, sum)| (letter(*bank), Some(sum))).collect();
            let when = format!("the reply to job {} arrived twice", job + 1);
            let text = "`Rows` only count if they're from the bank and the step whose turn it is";
            let text = format!("{when}, and {text}. The rows in `Committed` (bank, balance)");
            w.expect_eq(rows, wanted, text);
            w.expect_eq(
                count(w, &[A, B, C], is_prepare),
                3,
                format!("{when}. Requests to prepare"),
            );
        });
    }
}
