//! Stage 1: tests that a bank recovers, whichever of its unsynced writes survive a crash.

use super::configured;
use crate::support::*;
use dist_commit::{Action, CHECKPOINT_FILE, Cast, Decision, Job, LOG_FILE, Request, Vote};
use sim::{Kept, Script, Test};

/// Checks that an abort leaves the balances unchanged, and that a crash can't undo it once another
/// transaction has committed on the same account.
pub fn an_abort_stays_an_abort(t: &mut Test) {
    for log_limit in [1 << 20, 0] {
        t.script(&configured(|cfg| cfg.log_limit = log_limit), (), |w| {
            does(w, tx(1), 1, &[add(A, -10), on(A, 1, Action::Add(10))]);
            votes(w, A, tx(1), Vote::Yes);
            aborts(w, A, tx(1));
            holds(w, A, [100, 100], "after a prepared transaction was aborted");
            does(w, tx(2), 1, &[on(A, 1, Action::Add(3))]);
            aborts(w, A, tx(2));
            does(w, tx(3), 1, &[add(A, -20)]);
            commits(w, A, tx(3));
            restarts(w, A);
            let when = "after two aborts, a commit on the same account, and a crash";
            let text = format!("{when}, the abort must survive. Prepared transactions");
            w.expect_eq(promises(w, A), vec![], text);
            holds(w, A, [80, 100], when);
        });
    }
}

/// Checks that a checkpoint doesn't keep a promise whose abort triggered that checkpoint. The limit
/// at which that happens depends on the size of the records, so this tries many.
pub fn a_checkpoint_keeps_no_aborted_promise(t: &mut Test) {
    for log_limit in (0..400).step_by(5) {
        t.script(&configured(|cfg| cfg.log_limit = log_limit), (), |w| {
            does(w, tx(1), 1, &[add(A, -10)]);
            votes(w, A, tx(1), Vote::Yes);
            aborts(w, A, tx(1));
            does(w, tx(2), 1, &[add(A, -20)]);
            votes(w, A, tx(2), Vote::Yes);
            restarts(w, A);
            let text = format!(
                "`log_limit` is {log_limit}. After an abort, a yes on the same account, and a \
                 crash, the abort must survive. Prepared transactions"
            );
            w.expect_eq(promises(w, A), vec![tx(2)], text);
        });
    }
}

/// Commits a transaction that wasn't prepared, with a crash that only keeps some of the writes.
pub fn a_part_of_a_commit_is_kept(t: &mut Test) {
    for whole in 0..4 {
        t.script(&by_hand(&[A]), (), |w| {
            does(w, tx(1), 1, &[add(A, -10), on(A, 1, Action::Add(10))]);
            w.slow_sync(A);
            ask(w, A, tx(1), Request::Finish(Decision::Commit));
            w.crash_keeping(A, |_| Kept { whole, torn: 0 });
            w.restart(A);
            let seen = state(w);
            let right = ["a1 100, a2 100", "a1 90, a2 110"].contains(&seen.as_str());
            let text = "the bank should have all of the commit or none of it, and nothing prepared";
            w.expect(right, format!("a crash kept {whole} writes; {text}, but it has {seen}"));
        });
    }
}

/// Describes the balances, and each prepared transaction with the accounts that it has locked.
fn state(w: &Script<Cast>) -> String {
    let bank = see_bank(w, A);
    let rows = bank.accounts.iter();
    let rows = rows.map(|row| format!("{} {}", row.account, row.balance.unwrap_or(0)));
    let open = bank.branches.iter().map(|b| format!("{} holds {:?}", b.gid.seq, b.writes));
    rows.chain(open).collect::<Vec<_>>().join(", ")
}

/// A transaction's number, its work, the request that follows, and the bank's [`state`] afterward.
type Step = (u32, Vec<Job>, Request, &'static str);

fn history() -> [Step; 6] {
    let commit = || Request::Finish(Decision::Commit);
    let (a2, a3) = (|action| on(A, 1, action), |action| named(A, "a3", action));
    let (open, close) = (a3(Action::Open(5)), on(A, 0, Action::Close));
    [
        (1, vec![add(A, -10), open], prepare(), "a1 100, a2 100, 1 holds [a1, a3]"),
        (2, vec![a2(Action::Add(7))], commit(), "a1 100, a2 107, 1 holds [a1, a3]"),
        (1, vec![], commit(), "a1 90, a2 107, a3 5"),
        (3, vec![close, a2(Action::Add(1))], prepare(), "a1 90, a2 107, a3 5, 3 holds [a1, a2]"),
        (4, vec![a3(Action::Add(1))], commit(), "a1 90, a2 107, a3 6, 3 holds [a1, a2]"),
        (3, vec![], commit(), "a2 108, a3 6"),
    ]
}

/// Sends the bank a step's work and request, and returns whether it responded. With `pause`, the
/// bank stops after that many effects of the request's handler.
fn takes(w: &mut Script<Cast>, (n, jobs, request, _): &Step, pause: Option<usize>) -> bool {
    if !jobs.is_empty() {
        does(w, tx(*n), 1, jobs);
    }
    if let Some(k) = pause {
        w.pause_at_effect(A, k);
    }
    ask(w, A, tx(*n), request.clone()).is_some()
}

/// Runs overlapping transactions that open and close accounts, and crashes at each effect of each
/// step in turn. One of the bank's two files keeps its unsynced writes.
pub fn every_crash_of_a_history(t: &mut Test) {
    for (log_limit, kept) in [(0, LOG_FILE), (0, CHECKPOINT_FILE), (60, LOG_FILE)] {
        let scene = configured(|cfg| cfg.log_limit = log_limit);
        for at in 0..history().len() {
            for k in 1..=super::EFFECTS {
                if !t.script(&scene, (), |w| crashes_in_history(w, (at, k), kept)) {
                    break;
                }
            }
        }
    }
}

/// Returns whether the handler of step `at` has more than `k` effects.
fn crashes_in_history(w: &mut Script<Cast>, (at, k): (usize, usize), kept: &str) -> bool {
    let history = history();
    for step in &history[..at] {
        takes(w, step, None);
    }
    let before = state(w);
    let answered = takes(w, &history[at], Some(k));
    let inside = w.view(A).is_none();
    w.crash_keeping(A, |file| if file == kept { Kept::ALL } else { Kept::SYNCED });
    w.restart(A);
    let when = format!("a crash after {k} effects kept only the unsynced writes to {kept:?}");
    let undone = !answered && state(w) == before;
    if !undone {
        w.expect_eq(state(w).as_str(), history[at].3, &when);
    }
    for step in &history[at + usize::from(!undone)..] {
        takes(w, step, None);
    }
    restarts(w, A);
    w.expect_eq(
        state(w).as_str(),
        history[5].3,
        format!("{when}, and all transactions have ended since"),
    );
    inside
}

/// Checks that a crash doesn't bring back the records that a checkpoint replaced.
pub fn a_short_log_stays_short(t: &mut Test) {
    t.script(&configured(|cfg| cfg.log_limit = 200), (), |w| {
        let len = |w: &Script<Cast>| w.file(A, LOG_FILE).map_or(0, |bytes| bytes.len());
        for n in 1..=20 {
            let before = len(w);
            does(w, tx(n), 1, &[add(A, 1)]);
            commits(w, A, tx(n));
            let after = len(w);
            if after < before {
                w.crash(A);
                let text = format!(
                    "the log had {after} bytes after a checkpoint, but after a crash it has"
                );
                w.expect(
                    len(w) <= after,
                    format!("{text} {}, so a restart reads old records", len(w)),
                );
                w.restart(A);
            }
        }
        holds(w, A, [120, 100], "after 20 commits");
    });
}

/// Checks that the log gets shortened however the transactions end, and however often the bank
/// restarts.
pub fn every_kind_of_record_counts(t: &mut Test) {
    const LOG_LIMIT: usize = 200;
    let [commit, abort] = [Decision::Commit, Decision::Abort].map(Request::Finish);
    for requests in [vec![commit], vec![prepare(), abort]] {
        for restart in [false, true] {
            t.script(&configured(|cfg| cfg.log_limit = LOG_LIMIT as u64), (), |w| {
                let mut lens = Vec::new();
                for n in 1..=30 {
                    does(w, tx(n), 1, &[add(A, 1)]);
                    for request in &requests {
                        ask(w, A, tx(n), request.clone());
                        lens.push(w.file(A, LOG_FILE).map_or(0, |bytes| bytes.len()));
                    }
                    if restart {
                        w.crash_keeping(A, |_| Kept::ALL);
                        w.restart(A);
                        for undone in promises(w, A) {
                            aborts(w, A, undone);
                        }
                    }
                }
                let last = lens[lens.len() - 1];
                let text = format!(
                    "the log grew to {last} bytes without a checkpoint, but `log_limit` is \
                     {LOG_LIMIT}. Every record counts, including those from before a restart"
                );
                w.expect(last <= LOG_LIMIT || !lens.is_sorted(), text);
            });
        }
    }
}

/// Checks that a checkpoint that's part of the log doesn't pass for a torn record if it's damaged.
pub fn a_damaged_checkpoint_in_the_log_stops_the_bank(t: &mut Test) {
    t.script(&configured(|cfg| cfg.log_limit = 0), (), |w| {
        does(w, tx(1), 1, &[add(A, -10)]);
        commits(w, A, tx(1));
        w.crash(A);
        if w.file(A, LOG_FILE).is_some_and(|bytes| bytes.len() > 10) {
            w.damage(A, LOG_FILE, |bytes| bytes[10] ^= 0x10);
            w.restart(A);
            let has_stopped = w.stopped(A).is_some_and(|said| said.starts_with("broken disk:"));
            let text = "the log's first record was damaged after a checkpoint, so the bank should \
                        stop with `broken disk: …`";
            w.expect(has_stopped, text);
        }
    });
}
