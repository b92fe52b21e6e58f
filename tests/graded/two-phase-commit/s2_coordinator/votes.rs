//! Stage 2: tests when the coordinator has enough votes to decide, and how it handles late ones.

use super::{always, commits_with_client};
use crate::support::*;
use dist_commit::{
    Cast, CommittedView, CoordinatorConfig, Decision, Gid, Msg, Op, Outcome, Request, Vote,
};
use sim::{Script, Test, ms};
use std::collections::BTreeSet;

/// Checks that the `patience` timeout restarts when the coordinator requests the votes, and that
/// each transaction has its own timeout.
pub fn the_votes_have_their_own_time(t: &mut Test) {
    let patience = CoordinatorConfig::of_stage(2).patience;
    t.script(&coordinated(2, &[A, B]), always(), |w| {
        w.delay(B, COORDINATOR, patience * 2 / 3);
        let id = w.op(COORDINATOR, transfer(A, B, 10));
        w.run_for(patience * 2);
        let context = "the work took two thirds of `patience`, and so did the votes";
        expect_commit(w, id, format!("{context}: the transfer should be committed"));
    });

    t.script(&coordinated(2, &[A, B]), always(), |w| {
        let (id, _) = commits_with_client(w);
        let other = w.op(COORDINATOR, Op::Run(vec![add(B, 1)]));
        w.run_for(patience - ms(2));
        expect_commit(w, other, "another transaction, which only involves B, should be committed");
        w.expect(
            w.answer(id).is_none(),
            "one vote is missing but can still arrive in time, so there should be no decision yet",
        );

        w.run_for(ms(4));
        expect_abort(
            w,
            id,
            "one vote didn't arrive within `patience`, so the transaction should be aborted",
        );
    });
}

/// Checks that a single no vote aborts immediately. Every participant must be told who the others
/// are, and the prepared ones must learn of the abort.
pub fn a_no_waits_for_no_other_vote(t: &mut Test) {
    t.script(&coordinated(2, &[A, B]), (), |w| {
        let gid = begins(w);
        for bank in [A, B] {
            does(w, gid, 1, &[add(bank, 1)]);
        }

        w.hold(B, COORDINATOR);
        let all = BTreeSet::from([A, B, CLIENT]);
        let id = w.op(COORDINATOR, Op::Commit(gid, all.clone()));
        w.run_for(ms(5));
        let request = Msg::Request(gid, Request::Prepare { participants: all.clone() });
        for participant in all {
            let asked = w.count_sent(COORDINATOR, participant, |msg| *msg == request) > 0;
            w.expect_of(
                RESOLVE,
                asked,
                format!(
                    "{participant} should be asked to prepare, with a list of all three \
                     participants"
                ),
            );
        }

        client_votes(w, gid, Vote::No);
        expect_abort(w, id, "one participant voted no, so the abort shouldn't wait for B's vote");
        w.expect_of(
            RESOLVE,
            is_free(w, A) && is_free(w, B),
            "A and B are prepared, so they should be told the decision",
        );
        w.expect_eq(unfinished(w), vec![], "`committed` after an abort");
    });
}

/// Checks when a commit is decided, who gets it, and that nothing that follows changes that.
pub fn only_a_yes_needs_the_commit(t: &mut Test) {
    for (vote, waiting) in [(Vote::Yes, vec![A, CLIENT]), (Vote::ReadOnly, vec![A])] {
        t.script(&coordinated(2, &[A]), (), |w| {
            w.hold(COORDINATOR, A);
            let (id, gid) = commits_with_client(w);
            for _ in 0..2 {
                client_votes(w, gid, vote);
            }
            let when = format!("the client voted {vote:?} twice");
            let text = "while A's vote was missing, so there should be no decision yet";
            w.expect(w.answer(id).is_none(), format!("{when} {text}"));

            w.release(COORDINATOR, A);
            w.run_for(ms(5));
            let when = format!("{when}, and A voted yes");
            expect_commit(w, id, format!("{when}, so the transaction should be committed"));
            w.op(CLIENT, Op::Say(COORDINATOR, Msg::Inquiry(gid)));
            w.run_for(MOMENT);
            let sent = count_decisions(w, gid, Decision::Commit);
            let text = "Each yes gets the commit once, even after an inquiry. Commits sent";
            w.expect_eq(sent, waiting.len(), format!("{when}. {text}"));
            let wanted = vec![CommittedView { gid, unacknowledged: waiting }];
            let text = "Acknowledgments don't count in this stage. `committed`";
            w.expect_eq(see_coordinator(w).committed, wanted.clone(), format!("{when}. {text}"));

            let reader = begins(w);
            w.op(COORDINATOR, Op::Commit(reader, BTreeSet::from([CLIENT])));
            client_votes(w, reader, Vote::ReadOnly);
            let text = "nobody needs to hear a later commit that only has a reader. `committed`";
            w.expect_eq(see_coordinator(w).committed, wanted, text);
        });
    }
}

/// Checks that a participant that votes twice doesn't make up for the other one's missing vote.
pub fn the_last_vote_decides(t: &mut Test) {
    for vote in [Vote::Yes, Vote::ReadOnly] {
        t.script(&coordinated(2, &[A]), (), |w| {
            w.hold(COORDINATOR, A);
            let (id, gid) = commits_with_client(w);
            for _ in 0..2 {
                client_votes(w, gid, vote);
            }
            let context =
                format!("one participant voted {vote:?} twice while A's vote was missing");
            let actual = outcome(w, gid);
            w.expect_eq(actual, Outcome::InProgress, &context);

            w.release(COORDINATOR, A);
            w.run_for(ms(5));
            expect_commit(
                w,
                id,
                format!("{context}. Then A voted yes, so the transaction should be committed"),
            );
        });
    }
}

fn count_decisions(w: &Script<Cast>, gid: Gid, decision: Decision) -> usize {
    let is_match = |msg: &Msg| *msg == Msg::Request(gid, Request::Finish(decision));
    w.count_sent(COORDINATOR, A, is_match) + w.count_sent(COORDINATOR, CLIENT, is_match)
}

/// Checks that votes have no effect once there's a decision, even after a restart.
pub fn a_late_vote_changes_nothing(t: &mut Test) {
    let cases = [
        (Vote::Yes, Outcome::Committed, Decision::Abort),
        (Vote::No, Outcome::Aborted, Decision::Commit),
    ];
    for (first_vote, expected, opposite) in cases {
        t.script(&coordinated(2, &[A]), (), |w| {
            let (_, gid) = commits_with_client(w);
            client_votes(w, gid, first_vote);

            for when in ["after the decision", "after a restart"] {
                for late_vote in [Vote::Yes, Vote::ReadOnly, Vote::No] {
                    client_votes(w, gid, late_vote);
                    let context = format!("the vote {late_vote:?} arrived {when}");
                    let actual = outcome(w, gid);
                    w.expect_eq(actual, expected, format!("{context}: the outcome"));
                    let sent = count_decisions(w, gid, opposite);
                    w.expect_eq(sent, 0, format!("{context}: messages that say {opposite:?}"));
                }
                restarts(w, COORDINATOR);
            }
        });
    }
}
