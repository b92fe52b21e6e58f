//! Stage 3: requests that reach a bank after their transaction has ended there.

use super::silence;
use crate::support::*;
use dist_commit::{Action, Cast, CastConfig, Decision, LOG_FILE, Refused, Reply, Request, Vote};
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
