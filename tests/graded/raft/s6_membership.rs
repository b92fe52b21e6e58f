//! Stage 6: membership changes, keeping a working leader in place, and reads that don't need a
//! round of heartbeats.

mod change_rules;
mod changes;
mod handover;
mod latest;
mod leases;
mod prevote;
mod runs;
mod stable_leader;

use crate::support::named::grade;
use crate::support::*;
use dist_raft::{
    AppendResult, Change, Config, Conflict, Entry, Index, Kv, KvConfig, KvOp, KvRet, Membership,
    Msg, Op, Payload, Raft, Refusal, Ret, Role, Term, Vote,
};
use node::Addr;
use sim::explore::{Budget, Scope};
use sim::{Ask, Faults, Scenario, Script, Strike, Turn, ms};
use std::time::Duration;

const FOUR: [Addr; 4] = [S1, S2, S3, S4];

/// The invariants of every run.
fn all() -> (Safety, Told, UsableConfigs) {
    Default::default()
}

/// Longer than any lease, but shorter than the minimum election timeout, so that a leader has no
/// reason to step down yet.
const AFTER_LEASE: Duration = ms(148);
/// Long enough for any leader to notice that no majority answers, or to give up on a transfer.
const A_WHILE: Duration = ms(600);

/// An operator asks `leader` for a change, which must be committed.
#[track_caller]
fn change(w: &mut Play, leader: Addr, change: Change) {
    let id = w.op(leader, Op::Change(change));
    beat(w, leader);
    let answer = reply(w, leader, id, format!("{change:?}"));
    let text = format!("{leader} should lead, but it answered {change:?} with {answer:?}");
    w.expect_of(PROGRESS, matches!(answer, Ret::Changed { .. }), text);
}

fn refused(ret: Option<&Ret>) -> bool {
    matches!(ret, Some(Ret::Refused(_)))
}

fn voters(w: &Play, server: Addr) -> Vec<Addr> {
    see(w, server).membership.voters.into_iter().collect()
}

/// S1 leads term 1 of these voters. Its clock only advances when the test says so.
fn leader(voters: &[Addr]) -> Alone<Raft> {
    leader_with(Config::of_stage(6, voters.iter().copied()), voters)
}

fn leader_with(cfg: Config, voters: &[Addr]) -> Alone<Raft> {
    let timeout = cfg.election_timeout.start;
    let mut one: Alone<Raft> = Alone::boot(S1, Config { durable: false, ..cfg });
    one.wait(timeout);
    one.fire(ELECTION);
    for voter in &voters[1..] {
        one.hear(*voter, pre_voted(1, true));
    }
    for voter in &voters[1..] {
        one.hear(*voter, vote(1, true));
    }
    one
}

/// S1 leads S2 and S3. S4 and S5 are learners, and have the whole log of three entries.
fn leader_with_learners() -> Alone<Raft> {
    let mut one = leader(&THREE);
    one.ack(S2, 1);
    for (learner, index) in [(S4, 2), (S5, 3)] {
        asks(&mut one, Change::AddLearner(learner));
        one.ack(S2, index);
    }
    for learner in [S4, S5] {
        one.ack(learner, 3);
    }
    one
}

/// Sends a read, and returns whether it's confirmed without a round.
fn has_lease(one: &mut Alone<Raft>) -> bool {
    let (read, _) = one.ask(Op::Read);
    matches!(one.answer(read), Some(Ret::ReadAt { .. }))
}

fn pre_voted(term: u64, vote_granted: bool) -> Msg {
    let term = Term(term);
    Msg::PreVoted(Vote { term, vote_granted })
}

fn pre_vote(term: u64, last: (u64, u64)) -> Msg {
    let Msg::RequestVote(m) = request_vote(term, last.0, last.1) else {
        unreachable!("the helper builds this kind of message");
    };
    Msg::PreVote(m)
}

/// Requests a change, and returns the immediate response, if there is one.
fn asks(one: &mut Alone<Raft>, change: Change) -> Option<Ret> {
    let (number, _) = one.ask(Op::Change(change));
    one.answer(number)
}

/// S4, a learner, follows S1 in term 1.
fn learner() -> Alone<Raft> {
    let nobody: [Addr; 0] = [];
    let mut one: Alone<Raft> =
        Alone::boot(S4, Config { durable: false, ..Config::of_stage(6, nobody) });
    let learners = [S4].into();
    let membership = Membership { learners, ..Membership::of(THREE) };
    let entry = Entry { term: Term(1), payload: Payload::Config(membership) };
    one.hear(S1, append(1, (0, 0), vec![entry], 1));
    one
}

/// Lets 1 s pass without any message from a leader.
fn leaderless(mut one: Alone<Raft>) -> Alone<Raft> {
    one.wait(ms(1_000));
    one
}

/// Finds the reply to a pre-vote, and returns whether it was granted, and its term.
fn said(sent: Vec<(Addr, Msg)>) -> Option<(bool, u64)> {
    sent.into_iter().find_map(|(_, msg)| match msg {
        Msg::PreVoted(m) => Some((m.vote_granted, m.term.0)),
        _ => None,
    })
}

/// Makes S2 draw `s2` as its election timeout from now on, and S3 draw `s3`.
#[track_caller]
fn draws<N: Server>(w: &mut Script<N>, s2: Duration, s3: Duration) {
    w.next_within(S2, &[s2; 400]);
    w.next_within(S3, &[s3; 400]);
}
