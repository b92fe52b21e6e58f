//! Steps for scripted tests with a coordinator.

use super::{A, CLIENT, COORDINATOR, RESOLVE, accounts, add, does, not_there, promises, see_bank};
use dist_commit::{
    Cast, CoordinatorView, Decision, Gid, Msg, Op, Outcome, Reply, Request, Ret, Timer, View, Vote,
};
use node::{Addr, Node, OpId};
use sim::{Script, ms};
use std::collections::BTreeSet;
use std::fmt::Display;
use std::time::Duration;

/// Long enough for a transaction across two banks or databases, if nothing goes wrong.
pub const MOMENT: Duration = ms(50);

/// An upper bound on the effects of a coordinator's handler in these tests. If a handler has fewer,
/// [`super::restarts`] crashes the node after its last one.
pub const EFFECTS: usize = 8;

/// Returns the coordinator's view, with its commits sorted.
pub fn see_coordinator(w: &Script<Cast>) -> CoordinatorView {
    match w.view(COORDINATOR) {
        Some(View::Coordinator(mut view)) => {
            view.committed.sort_by_key(|commit| commit.gid);
            for commit in &mut view.committed {
                commit.unacknowledged.sort();
            }
            view.past.sort();
            view
        }
        _ => not_there(w, COORDINATOR, "coordinator"),
    }
}

/// Returns the commits that the coordinator is still tracking, because a participant may not know
/// of them.
pub fn unfinished(w: &Script<Cast>) -> Vec<Gid> {
    see_coordinator(w).committed.iter().map(|commit| commit.gid).collect()
}

/// Whether the client of `id` was told that its transaction is committed.
pub fn is_committed(w: &Script<Cast>, id: OpId) -> bool {
    matches!(w.answer(id), Some(Ret::Committed { .. }))
}

/// Whether the client of `id` was told that its transaction is aborted.
pub fn is_aborted(w: &Script<Cast>, id: OpId) -> bool {
    matches!(w.answer(id), Some(Ret::Aborted { .. }))
}

/// Fails the test if the coordinator hasn't answered `id`. `context` says why it should have.
#[track_caller]
pub fn answered(w: &mut Script<Cast>, id: OpId, context: impl Display) {
    let text =
        format!("the coordinator didn't tell the client how its transaction ended: {context}");
    w.expect_of(RESOLVE, w.answer(id).is_some(), text);
}

#[track_caller]
pub fn expect_commit(w: &mut Script<Cast>, id: OpId, message: impl Display) {
    answered(w, id, &message);
    w.expect(is_committed(w, id), message);
}

#[track_caller]
pub fn expect_abort(w: &mut Script<Cast>, id: OpId, message: impl Display) {
    answered(w, id, &message);
    w.expect(is_aborted(w, id), message);
}

/// Returns true if the bank has no uncommitted writes.
pub fn is_free(w: &Script<impl Node<View = View>>, bank: Addr) -> bool {
    see_bank(w, bank).branches.iter().all(|branch| branch.writes.is_empty())
}

/// The committed balance of the first account of each bank.
pub fn money(w: &Script<impl Node<View = View>>, banks: &[Addr]) -> Vec<i64> {
    let first = |bank: &Addr| {
        let account = accounts(*bank)[0].clone();
        let rows = see_bank(w, *bank).accounts;
        rows.iter().find(|row| row.account == account).and_then(|row| row.balance).unwrap_or(0)
    };
    banks.iter().map(first).collect()
}

/// Expects the [`money`] at `banks` to be `wanted`. A bank that's still in doubt is only stuck.
#[track_caller]
pub fn expect_money(w: &mut Script<Cast>, banks: &[Addr], wanted: &[i64], message: impl Display) {
    let seen = money(w, banks);
    for ((bank, seen), wanted) in banks.iter().zip(&seen).zip(wanted) {
        if let Some(gid) = promises(w, *bank).first() {
            let text = format!("{bank} voted yes on {gid}, and is still waiting for the decision");
            w.expect_of(RESOLVE, seen == wanted, text);
        }
    }
    w.expect_eq(seen.as_slice(), wanted, message);
}

/// Runs a transaction that's expected to commit, and waits until all participants know that it did.
#[track_caller]
pub fn succeeds(w: &mut Script<Cast>, op: Op, why: impl Display) -> Gid {
    let id = w.op(COORDINATOR, op);
    w.run_until(MOMENT * 2, |w| w.answer(id).is_some());
    answered(w, id, &why);
    let answer = w.answer(id).cloned();
    let Some(Ret::Committed { gid, .. }) = answer else {
        w.expect(
            false,
            format!("{why}, so the transaction should be committed, but the result was {answer:?}"),
        );
        unreachable!("the check above ends the script");
    };
    w.run_for(MOMENT);
    gid
}

/// Starts a transaction, and returns before any of its work is done.
#[track_caller]
pub fn starts(w: &mut Script<Cast>, op: Op) -> (OpId, Gid) {
    let id = w.op(COORDINATOR, op);
    let undecided = see_coordinator(w).undecided;
    let newest = undecided.iter().map(|transaction| transaction.gid).max();
    let text = "the coordinator's view should show the transaction that it just started";
    w.expect(newest.is_some(), text);
    (id, newest.expect("the check above ends the script"))
}

/// Runs a transaction until `banks` have voted yes. Their votes are still in flight.
#[track_caller]
pub fn all_vote_yes(w: &mut Script<Cast>, op: Op, banks: &[Addr]) -> (OpId, Gid) {
    let (id, gid) = starts(w, op);
    let ready = w.run_until(MOMENT, |w| banks.iter().all(|b| promises(w, *b).contains(&gid)));
    w.expect_of(
        RESOLVE,
        ready,
        "the work is done, so all banks should be asked to prepare, and vote yes",
    );
    (id, gid)
}

/// Runs a transaction until the bank `last` has done its work. Its reply is still in flight.
#[track_caller]
pub fn all_work(w: &mut Script<Cast>, op: Op, last: Addr) -> (OpId, Gid) {
    let (id, gid) = starts(w, op);
    let worked = w.run_until(MOMENT, |w| !is_free(w, last));
    w.expect_of(RESOLVE, worked, format!("{last} should be asked to do its work"));
    (id, gid)
}

/// Acts as an operator: asks the coordinator how `gid` ended, and tells the banks that still hold
/// it. Before stage 3, nothing else would.
#[track_caller]
pub fn operator_ends(w: &mut Script<Cast>, gid: Gid, banks: &[Addr]) {
    let id = w.op(COORDINATOR, Op::Outcome(gid));
    let outcome = w.answer(id).cloned();
    let decision = match outcome {
        Some(Ret::Outcome(Outcome::Committed)) => Decision::Commit,
        Some(Ret::Outcome(Outcome::Aborted)) => Decision::Abort,
        _ => {
            w.expect(
                false,
                format!(
                    "transaction {gid} should be decided, but the coordinator says {outcome:?}"
                ),
            );
            return;
        }
    };
    for bank in banks {
        if see_bank(w, *bank).branches.iter().any(|branch| branch.gid == gid) {
            w.op(CLIENT, Op::Say(*bank, Msg::Request(gid, Request::Finish(decision))));
        }
    }
    w.run_for(ms(5));
}

/// Begins a transaction whose work is done elsewhere.
#[track_caller]
pub fn begins(w: &mut Script<Cast>) -> Gid {
    let id = w.op(COORDINATOR, Op::Begin);
    match w.answer(id) {
        Some(Ret::Begun(gid)) => *gid,
        other => {
            panic!("`Op::Begin` should return `Begun` right away, but the result was {other:?}")
        }
    }
}

/// Has the client vote as a participant.
#[track_caller]
pub fn client_votes(w: &mut Script<Cast>, gid: Gid, vote: Vote) {
    w.op(CLIENT, Op::Say(COORDINATOR, Msg::Reply(gid, Reply::Vote(vote))));
    w.run_for(ms(5));
}

/// Commits a deposit at A in which the client is a participant too. A acknowledges the commit, and
/// the client does not.
#[track_caller]
pub fn committed_without_the_client(w: &mut Script<Cast>) -> Gid {
    let gid = begins(w);
    does(w, gid, 1, &[add(A, 1)]);
    let id = w.op(COORDINATOR, Op::Commit(gid, BTreeSet::from([A, CLIENT])));
    client_votes(w, gid, Vote::Yes);
    expect_commit(w, id, "A and the client voted yes, so the transaction should be committed");
    gid
}

/// Asks the coordinator for the outcome of `gid`, as a client would.
#[track_caller]
pub fn outcome(w: &mut Script<Cast>, gid: Gid) -> Outcome {
    let id = w.op(COORDINATOR, Op::Outcome(gid));
    match w.answer(id) {
        Some(Ret::Outcome(outcome)) => *outcome,
        other => {
            panic!("`Op::Outcome` should return `Outcome` right away, but the result was {other:?}")
        }
    }
}

/// Has the client ask `node` how `gid` ended, and returns the decision, if it gets one.
#[track_caller]
pub fn inquires(w: &mut Script<Cast>, node: Addr, gid: Gid) -> Option<Decision> {
    let id = w.op(CLIENT, Op::Ask(node, Msg::Inquiry(gid)));
    w.run_for(ms(5));
    match w.answer(id) {
        Some(Ret::Heard(Msg::Request(_, Request::Finish(decision)))) => Some(*decision),
        _ => None,
    }
}

/// Like [`inquires`], but expects the answer `wanted`.
#[track_caller]
pub fn learns(w: &mut Script<Cast>, node: Addr, gid: Gid, wanted: Decision, message: &str) {
    let said = inquires(w, node, gid);
    let text =
        format!("{node} didn't answer an inquiry about {gid}, although it knows the decision");
    w.expect_of(RESOLVE, said.is_some(), text);
    w.expect_eq(said, Some(wanted), message);
}

/// Expects the coordinator to have forgotten all of its commits.
#[track_caller]
pub fn has_forgotten(w: &mut Script<Cast>, when: &str) {
    let left = unfinished(w);
    w.expect_of(RESOLVE, left.is_empty(), format!("{when}, but `committed` still has {left:?}"));
}

/// Returns what an operation's result says about its transaction.
#[track_caller]
pub fn result_of(w: &mut Script<Cast>, op: Op) -> Option<Outcome> {
    let text = format!("the coordinator didn't answer {op:?}");
    let id = w.op(COORDINATOR, op);
    w.run_for(ms(5));
    w.expect_of(RESOLVE, w.answer(id).is_some(), text);
    match w.answer(id)? {
        Ret::Outcome(outcome) => Some(*outcome),
        Ret::Committed { .. } => Some(Outcome::Committed),
        Ret::Aborted { .. } => Some(Outcome::Aborted),
        _ => None,
    }
}

/// Returns true for a request to vote.
pub fn is_prepare(msg: &Msg) -> bool {
    matches!(msg, Msg::Request(_, Request::Prepare { .. }))
}
/// Returns true for a request to commit or abort.
pub fn is_decision(msg: &Msg) -> bool {
    matches!(msg, Msg::Request(_, Request::Finish(_)))
}
/// Returns true for a message of the commit protocol, as opposed to the work before it.
pub fn is_of_commit(msg: &Msg) -> bool {
    let answers = matches!(msg, Msg::Reply(_, Reply::Vote(_) | Reply::Finished(_)));
    answers || is_prepare(msg) || is_decision(msg)
}

/// Counts the messages that match `which` between the coordinator and `banks`, in both directions.
pub fn count(w: &Script<Cast>, banks: &[Addr], which: impl Fn(&Msg) -> bool) -> usize {
    let between = |bank: &Addr| {
        w.count_sent(COORDINATOR, *bank, &which) + w.count_sent(*bank, COORDINATOR, &which)
    };
    banks.iter().map(between).sum()
}

/// How many forced writes the coordinator and these banks have made.
pub fn forced_writes(w: &Script<Cast>, banks: &[Addr]) -> usize {
    let of_banks: usize = banks.iter().map(|bank| w.count_syncs(*bank)).sum();
    of_banks + w.count_syncs(COORDINATOR)
}

/// `n` banks, of which the first is [`A`].
pub fn many_banks(n: u32) -> Vec<Addr> {
    (A.0..).map(Addr).filter(|bank| *bank != CLIENT).take(n as usize).collect()
}

/// Returns true for the timers that fire when a bank or the coordinator hasn't heard from the
/// other.
pub fn is_about_silence(_: Addr, timer: &Timer) -> bool {
    matches!(timer, Timer::Silence(_) | Timer::Undecided(_))
}
