//! Stage 3: requests that reach a bank after their transaction has ended there.

use super::silence;
use crate::support::*;
use dist_commit::{
    Action, Cast, CastConfig, Decision, LOG_FILE, Msg, Refused, Reply, Request, Timer, Vote,
};
use sim::{Script, Test, ms};

/// Sends a late copy of a transaction's work, after a commit and after the bank gave up.
pub fn ended_work_does_not_start_again(t: &mut Test) {
    t.script(&coordinated(3, &[A]), (), |w| {
        let jobs = [add(A, -10)];
        does(w, tx(1), 1, &jobs);
        votes(w, A, tx(1), Vote::Yes);
        commits(w, A, tx(1));
        ask(w, A, tx(1), work(1, &jobs));
        commits(w, A, tx(1));
        holds(w, A, [90, 100], "a withdrawal of 10 committed, and its work and commit came again");

        does(w, tx(2), 1, &jobs);
        w.run_for(silence() + ms(5));
        let reply = ask(w, A, tx(2), work(1, &jobs));
        let text = "the reply to a late copy of work that the bank has given up";
        w.expect_eq(reply, Some(Reply::Refused(Refused::Lost)), text);
        votes(w, A, tx(2), Vote::No);
    });
}

#[track_caller]
fn is_not_confirmed(w: &mut Script<Cast>, n: u32, why: &str) {
    let reply = ask(w, A, tx(n), Request::Finish(Decision::Commit));
    let text = format!("{why}. The reply to a commit without a prepare");
    w.expect_eq(reply, Some(Reply::Finished(Decision::Abort)), text);
}

/// Checks that a bank tells a one-phase commit of work that's gone from a repeated commit.
pub fn a_commit_is_only_confirmed_if_it_happened(t: &mut Test) {
    t.script(&coordinated(3, &[A]), (), |w| {
        does(w, tx(1), 1, &[add(A, -10)]);
        w.run_for(silence() + ms(5));
        is_not_confirmed(w, 1, "the bank gave up on the work");

        does(w, tx(2), 1, &[on(A, 1, Action::Add(1))]);
        votes(w, A, tx(2), Vote::Yes);
        does(w, tx(3), 1, &[add(A, -10)]);
        restarts(w, A);
        // Without a log, the guided route's handlers can't see which commits a restart restores.
        if w.file(A, LOG_FILE).is_some() {
            is_not_confirmed(w, 3, "a crash lost the work");
        }
    });

    for log_limit in [1 << 20, 0] {
        let scene = coordinated(3, &[A]).configured(|_, cfg| {
            if let CastConfig::Participant(cfg) = cfg {
                cfg.log_limit = log_limit;
            }
        });
        t.script(&scene, (), |w| {
            for n in [1, 2] {
                does(w, tx(n), 1, &[add(A, -10)]);
                commits(w, A, tx(n));
            }
            for when in ["before", "after"] {
                let reply = ask(w, A, tx(1), Request::Finish(Decision::Commit));
                let text = format!(
                    "a commit is repeated {when} a restart, and a later transaction has changed \
                     its account. The reply"
                );
                w.expect_eq(reply, Some(Reply::Finished(Decision::Commit)), text);
                restarts(w, A);
            }
        });
    }
}

/// A way in which a transaction ends at a bank.
#[derive(Clone, Copy, PartialEq, Debug)]
enum End {
    CommitAfterYes,
    OnePhaseCommit,
    AbortAfterYes,
    AbortBeforeVote,
    NoVote,
    RejectedFirstStep,
    RejectedSecondStep,
    MissingStep,
    Silence,
    Inquiry,
    CommitBeforeWork,
}

impl End {
    const ALL: [End; 11] = [
        End::CommitAfterYes,
        End::OnePhaseCommit,
        End::AbortAfterYes,
        End::AbortBeforeVote,
        End::NoVote,
        End::RejectedFirstStep,
        End::RejectedSecondStep,
        End::MissingStep,
        End::Silence,
        End::Inquiry,
        End::CommitBeforeWork,
    ];

    /// Starts transaction 1 and ends it.
    fn happens(self, w: &mut Script<Cast>) {
        if !matches!(self, End::RejectedFirstStep | End::CommitBeforeWork) {
            does(w, tx(1), 1, &[add(A, -10)]);
        }
        if matches!(self, End::CommitAfterYes | End::AbortAfterYes) {
            votes(w, A, tx(1), Vote::Yes);
        }
        match self {
            End::CommitAfterYes | End::OnePhaseCommit => commits(w, A, tx(1)),
            End::AbortAfterYes | End::AbortBeforeVote => aborts(w, A, tx(1)),
            End::NoVote => {
                does(w, tx(9), 1, &[on(A, 1, Action::Read)]);
                votes(w, A, tx(9), Vote::Yes);
                votes(w, A, tx(1), Vote::No);
                commits(w, A, tx(9));
            }
            End::RejectedFirstStep => refuses(w, tx(1), 1, &[add(A, -500)], Refused::Overdrawn),
            End::RejectedSecondStep => refuses(w, tx(1), 2, &[add(A, -500)], Refused::Overdrawn),
            End::MissingStep => refuses(w, tx(1), 3, &[add(A, 1)], Refused::Lost),
            End::Silence => w.fire(A, &Timer::Silence(tx(1))),
            End::Inquiry => {
                inquires(w, A, tx(1));
            }
            End::CommitBeforeWork => is_not_confirmed(w, 1, "the commit overtook its work"),
        }
    }

    fn decision(self) -> Decision {
        match self {
            End::CommitAfterYes | End::OnePhaseCommit => Decision::Commit,
            _ => Decision::Abort,
        }
    }

    /// Whether a coordinator can still send a commit, because it hasn't heard of an abort.
    fn may_get_a_commit(self) -> bool {
        !matches!(self, End::AbortAfterYes | End::AbortBeforeVote | End::NoVote)
    }
}

/// Ends a transaction in every way. Then sends late requests and inquiries, at first and after each
/// of two rounds in which another transaction uses its account and the bank restarts.
pub fn every_end_is_remembered(t: &mut Test) {
    for (end, log_limit) in End::ALL.into_iter().flat_map(|end| [(end, 1 << 20), (end, 0)]) {
        let scene = manual(coordinated(3, &[A])).configured(|_, cfg| {
            if let CastConfig::Participant(cfg) = cfg {
                (cfg.log_limit, cfg.max_prepared) = (log_limit, 1);
            }
        });
        t.script(&scene, (), |w| {
            end.happens(w);
            for _ in 0..2 {
                let reply = ask(w, A, tx(1), work(1, &[add(A, -10)]));
                let text = format!("a transaction has ended ({end:?}). The reply to its late work");
                w.expect_eq(reply, Some(Reply::Refused(Refused::Lost)), text);
            }

            for round in 0..=2 {
                let when = format!("a transaction ended ({end:?}), {round} restarts ago");
                // Without a log, the guided route's handlers can't see what a restart restores.
                let can_tell = round == 0 || w.file(A, LOG_FILE).is_some();
                if end.may_get_a_commit() && can_tell {
                    let reply = ask(w, A, tx(1), Request::Finish(Decision::Commit));
                    let wanted = Some(Reply::Finished(end.decision()));
                    w.expect_eq(reply, wanted, format!("{when}. The reply to a late commit"));
                }
                let said = inquires(w, A, tx(1));
                let is_last_writer = see_bank(w, A).accounts[0].writer == Some(tx(1));
                let is_true = said == Some(end.decision()) || said.is_none() && !is_last_writer;
                w.expect(is_true, format!("{when}, but the reply to an inquiry was {said:?}"));

                let next = tx(2 + round);
                does(w, next, 1, &[add(A, 1)]);
                votes(w, A, next, Vote::Yes);
                if end.decision() == Decision::Commit && round > 0 {
                    commits(w, A, next);
                }
                restarts(w, A);
                for gid in promises(w, A) {
                    aborts(w, A, gid);
                }
            }
            votes(w, A, tx(1), Vote::No);
        });
    }
}

/// Commits so many transactions that a `Recent` drops the first ones. A bank then has to refuse
/// their work and acknowledge their commits, but it has no proof of how they ended.
pub fn what_was_dropped_proves_nothing(t: &mut Test) {
    let mut served = Served::boot(bank_config(3, A));
    let request = |n, request| Msg::Request(tx(n), request);
    let finish = |n, decision| request(n, Request::Finish(decision));
    let deposit = |n| request(n, work(1, &[add(A, 1)]));
    for msg in [deposit(1), request(1, prepare()), finish(1, Decision::Abort)] {
        served.message(msg);
    }
    for n in 2..=1_010 {
        served.message(deposit(n));
        served.message(finish(n, Decision::Commit));
    }

    let when = "1,000 newer transactions have committed since";
    for n in [1, 2] {
        let wanted = Msg::Reply(tx(n), Reply::Refused(Refused::Lost));
        let text = format!("a transaction ended, and {when}. The reply to its late work");
        t.check_eq(served.message(deposit(n)), Some(wanted), text);
    }
    for _ in 0..2 {
        for (n, truth, lie) in [(1, "aborted", Decision::Commit), (2, "committed", Decision::Abort)]
        {
            let text = format!(
                "a transaction {truth}, and {when}. The bank answered an inquiry with {lie:?}, but \
                 it may only say what it has proof of"
            );
            t.check(served.message(Msg::Inquiry(tx(n))) != Some(finish(n, lie)), text);
        }
        let wanted = Msg::Reply(tx(2), Reply::Finished(Decision::Commit));
        let text = format!("a transaction committed, and {when}. The reply to a repeated commit");
        t.check_eq(served.message(finish(2, Decision::Commit)), Some(wanted), text);
        served.restart();
    }
}
