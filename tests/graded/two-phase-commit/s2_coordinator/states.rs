//! Stage 2: what the coordinator does with each operation, and with time, in each state of a
//! transaction.

use super::commits_with_client;
use crate::support::*;
use dist_commit::{
    Cast, CoordinatorConfig, DECISION_FILE, Decision, Gid, Msg, Op, Outcome, Refused, Reply,
    Request, Ret, Timer, Vote,
};
use node::OpId;
use sim::{Scenario, Script, Test, ms};
use std::collections::BTreeSet;

/// How far an undecided transaction has come. It has withdrawn 10 from A.
#[derive(Clone, Copy, PartialEq, Debug)]
enum State {
    /// It comes from `Op::Run`, and its second job is with the client.
    Working,
    /// A has voted yes, and the client hasn't voted.
    Voting,
}

fn scene() -> Scenario<Cast> {
    let is_success = |ret: &Ret| matches!(ret, Ret::Begun(_) | Ret::Aborted { .. });
    coordinated(2, &[A]).success(is_success)
}

fn reaches(w: &mut Script<Cast>, state: State) -> (OpId, Gid) {
    let started = match state {
        State::Working => starts(w, Op::Run(vec![add(A, -10), add(CLIENT, 10)])),
        State::Voting => commits_with_client(w),
    };
    w.run_for(ms(5));
    started
}

fn client_replies(w: &mut Script<Cast>, gid: Gid, reply: Reply) {
    w.op(CLIENT, Op::Say(COORDINATOR, Msg::Reply(gid, reply)));
    w.run_for(ms(5));
}

/// Checks the IDs of new transactions, and that the view lists them.
pub fn a_transaction_is_listed_from_its_start(t: &mut Test) {
    t.script(&scene(), (), |w| {
        let gids = [begins(w), reaches(w, State::Working).1, begins(w)];
        let view = see_coordinator(w);
        let wanted = [1, 2, 3].map(|seq| Gid { epoch: view.epoch, seq, coordinator: COORDINATOR });
        w.expect_eq(
            gids,
            wanted,
            "IDs have the view's epoch, and count up from 1. The first three",
        );
        let mut listed: Vec<Gid> = view.undecided.iter().map(|tx| tx.gid).collect();
        listed.sort();
        w.expect_eq(listed, gids.to_vec(), "`undecided` after `Op::Begin`, `Op::Run`, `Op::Begin`");

        let syncs = w.count_syncs(COORDINATOR);
        let said = result_of(w, Op::Commit(gids[0], BTreeSet::new()));
        w.expect_eq(said, Some(Outcome::Committed), "the result of a commit without participants");
        let text = "nobody needs to hear a commit without participants. The coordinator \
             (committed, syncs)";
        w.expect_eq((unfinished(w), w.count_syncs(COORDINATOR) - syncs), (vec![], 0), text);

        for op in [Op::Ask(A, Msg::Inquiry(gids[0])), Op::Say(A, Msg::Inquiry(gids[0]))] {
            let id = w.op(COORDINATOR, op);
            let text = "the coordinator's result for `Op::Ask` and `Op::Say`";
            w.expect_eq(w.answer(id).cloned(), Some(Ret::NotHere), text);
        }
    });
}

/// Checks that `patience` covers all the work together, and all the votes together, but not the
/// time before an `Op::Commit`.
pub fn replies_do_not_extend_the_time(t: &mut Test) {
    let patience = CoordinatorConfig::of_stage(2).patience;
    for state in [State::Working, State::Voting] {
        t.script(&scene(), (), |w| {
            let open = begins(w);
            w.delay(A, COORDINATOR, patience / 2);
            let (id, gid) = reaches(w, state);
            let is_set = w.timers(COORDINATOR).contains(&&Timer::Undecided(gid));
            w.expect(is_set, format!("{gid} is {state:?}, so `Timer::Undecided` should be set"));
            w.run_for(patience - ms(10));
            w.expect(w.answer(id).is_none(), format!("{gid} should get all of its `patience`"));
            w.run_for(ms(10));
            let text = "one reply came after half of `patience` and the other never came, so the \
                        transaction should be aborted after `patience` in all";
            expect_abort(w, id, text);

            w.run_for(patience * 1_010);
            let text =
                "in this stage, a transaction from `Op::Begin` has no time limit. Its outcome";
            let said = outcome(w, open);
            w.expect_eq(said, Outcome::InProgress, text);
        });
    }
}

/// Checks that neither `Op::Outcome` nor a misplaced `Op::Commit` disturbs a transaction.
pub fn only_an_open_transaction_is_committed(t: &mut Test) {
    for state in [State::Working, State::Voting] {
        t.script(&scene(), (), |w| {
            begins(w);
            let (id, gid) = reaches(w, state);
            for op in [Op::Outcome(gid), Op::Commit(gid, BTreeSet::from([A]))] {
                let text = format!("{gid} is already {state:?}. The result of {op:?}");
                let said = result_of(w, op);
                w.expect_eq(said, Some(Outcome::InProgress), text);
            }
            if state == State::Working {
                client_replies(w, gid, Reply::Rows { step: 1, rows: Vec::new() });
            }
            let text = "the transaction should still be waiting for the client's vote";
            w.expect(w.answer(id).is_none(), text);
            client_votes(w, gid, Vote::Yes);
            expect_commit(w, id, "both voted yes, so the first client should be told");
            stays(w, gid, Decision::Commit);
        });
    }
}

/// Aborts a transaction in every way, and checks that all of them have the same consequences. That
/// includes leaving the disk alone, if the test `watches_disk`.
pub fn every_abort_is_complete(t: &mut Test, watches_disk: bool) {
    #[derive(Clone, Copy, Debug)]
    enum Cause {
        Timeout,
        Participant,
        Abort,
        CancelAndAbort,
    }
    let causes = [Cause::Timeout, Cause::Participant, Cause::Abort, Cause::CancelAndAbort];
    for (state, cause) in causes.into_iter().flat_map(|c| [(State::Working, c), (State::Voting, c)])
    {
        t.script(&scene(), (), |w| {
            begins(w);
            let (id, gid) = reaches(w, state);
            let disk =
                |w: &Script<Cast>| (w.file(COORDINATOR, DECISION_FILE), w.count_syncs(COORDINATOR));
            let before = disk(w);
            match (cause, state) {
                (Cause::Timeout, _) => w.run_for(CoordinatorConfig::of_stage(2).patience),
                (Cause::Participant, State::Working) => {
                    client_replies(w, gid, Reply::Refused(Refused::Locked));
                }
                (Cause::Participant, State::Voting) => client_votes(w, gid, Vote::No),
                // The guided route's handlers leave a transaction to the client that waits for it.
                (Cause::Abort, _) => {
                    if result_of(w, Op::Abort(gid)) == Some(Outcome::InProgress) {
                        return;
                    }
                }
                (Cause::CancelAndAbort, _) => {
                    w.cancel(id);
                    let said = result_of(w, Op::Abort(gid));
                    let text = format!("{gid} is {state:?}. The result of `Op::Abort`");
                    w.expect_eq(said, Some(Outcome::Aborted), text);
                }
            }

            let when = format!("{gid} was {state:?}, and is aborted (cause: {cause:?})");
            let is_told = is_aborted(w, id) || matches!(cause, Cause::CancelAndAbort);
            w.expect_of(
                RESOLVE,
                is_told,
                format!("{when}, so the client that waits for it should be told"),
            );
            w.expect_of(RESOLVE, is_free(w, A), format!("{when}, so A should be told"));
            if !matches!(cause, Cause::Participant) {
                let is_told = w.count_sent(COORDINATOR, CLIENT, is_decision) > 0;
                w.expect(
                    is_told,
                    format!("{when}, so the participant that's silent should be told"),
                );
            }
            if watches_disk {
                w.expect(
                    disk(w) == before,
                    format!("{when}, which shouldn't write or sync anything"),
                );
            }
            stays(w, gid, Decision::Abort);
        });
    }
}

/// Checks that no late reply, operation or timer changes a decision.
fn stays(w: &mut Script<Cast>, gid: Gid, decision: Decision) {
    let (wanted, opposite) = match decision {
        Decision::Commit => (Outcome::Committed, Decision::Abort),
        Decision::Abort => (Outcome::Aborted, Decision::Commit),
    };
    client_replies(w, gid, Reply::Rows { step: 1, rows: Vec::new() });
    client_replies(w, gid, Reply::Refused(Refused::InUse));
    w.run_for(CoordinatorConfig::of_stage(2).patience * 2);
    for op in [Op::Commit(gid, BTreeSet::from([A])), Op::Abort(gid), Op::Outcome(gid)] {
        let text = format!("a decision is final, whatever comes later. The result of {op:?}");
        let said = result_of(w, op);
        w.expect_eq(said, Some(wanted), text);
    }

    let is_opposite = |msg: &Msg| *msg == Msg::Request(gid, Request::Finish(opposite));
    let text = format!("the decision on {gid} was {decision:?}. Messages that say {opposite:?}");
    w.expect_eq(count(w, &[A, CLIENT], is_opposite), 0, text);
    let is_listed = see_coordinator(w).undecided.iter().any(|tx| tx.gid == gid);
    w.expect(!is_listed, format!("{gid} is decided, so it shouldn't be in `undecided`"));
}

/// Checks that the coordinator neither resends a commit nor answers an inquiry yet.
pub fn each_request_is_sent_once(t: &mut Test) {
    t.script(&coordinated(2, &[A]), (), |w| {
        let gid = committed_without_the_client(w);
        for when in ["before", "after"] {
            w.op(CLIENT, Op::Say(COORDINATOR, Msg::Inquiry(gid)));
            w.run_for(ms(1_000));
            let text = format!(
                "in this stage, the coordinator should only send a decision once, even if someone \
                 asks for it again. Decisions sent to the client, {when} a restart"
            );
            w.expect_eq(w.count_sent(COORDINATOR, CLIENT, is_decision), 1, text);
            restarts(w, COORDINATOR);
        }
    });
}
