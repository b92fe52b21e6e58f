//! `transfer.rs`, `lease.rs` and the end of a reign: what a learner does not write of them.

use crate::support::*;
use dist_raft::{Config, Index, Lease, Msg, Op, Raft, Refusal, Ret, Term};
use node::LocalTime;

/// S1 leads term 1 of three, whose first entry is committed. S4 is no server.
fn leader() -> Alone<Raft> {
    let cfg = Config {
        durable: false,
        pre_vote: false,
        check_quorum: false,
        lease: false,
        ..Config::of_stage(6, THREE)
    };
    let mut one: Alone<Raft> = Alone::boot(S1, cfg);
    one.fire(ELECTION);
    one.hear(S2, vote(1, true));
    one.hear(S2, matched(1, 1));
    one
}

#[test]
fn a_handover_needs_a_leader_a_voter_and_its_turn() {
    let mut one = leader();
    let mut told = |to| {
        let (number, _) = one.ask(Op::Transfer(to));
        one.answer(number)
    };
    assert_eq!(told(S1), Some(Ret::Refused(Refusal::AlreadyThere)));
    assert_eq!(told(S4), Some(Ret::Refused(Refusal::NotThere)));
    assert_eq!(told(S3), None, "S3 lacks the first entry");
    assert_eq!(told(S2), Some(Ret::Refused(Refusal::ChangePending)));
    let (write, _) = one.ask(Op::Propose("x".into()));
    let hint = Some(S3);
    assert_eq!(one.answer(write), Some(Ret::NotLeader { hint }), "S3 will know");
    let (first, _) = one.ask(Op::Read);
    one.fire(dist_raft::Timer::Transfer);
    let (write, _) = one.ask(Op::Propose("x".into()));
    assert!(matches!(one.answer(write), Some(Ret::Accepted { .. })), "it was given up");
    assert_eq!(one.answer(first), None);

    let mut follower: Alone<Raft> =
        Alone::boot(S2, Config { durable: false, ..Config::of_stage(6, THREE) });
    follower.hear(S1, append(1, (0, 0), Vec::new(), 0));
    let (number, _) = follower.ask(Op::Transfer(S3));
    let hint = Some(S1);
    assert_eq!(follower.answer(number), Some(Ret::NotLeader { hint }));
}

#[test]
fn who_waits_for_a_handover_is_told_what_came_of_it() {
    // The next term has begun.
    let mut one = leader();
    let (waits, _) = one.ask(Op::Transfer(S2));
    one.hear(S2, request_vote(2, 1, 1));
    assert_eq!(one.answer(waits), Some(Ret::Transferred));
    // This leader gave way in its own term.
    let cfg = Config { durable: false, pre_vote: false, ..Config::of_stage(6, THREE) };
    let mut one: Alone<Raft> = Alone::boot(S1, cfg);
    one.fire(ELECTION);
    one.hear(S2, vote(1, true));
    one.hear(S2, matched(1, 0));
    let (waits, _) = one.ask(Op::Transfer(S3));
    one.fire(dist_raft::Timer::Quorum);
    assert!(one.view().leads(), "S2 has answered");
    one.fire(dist_raft::Timer::Quorum);
    assert!(!one.view().leads(), "nobody answers");
    assert_eq!(one.view().current_term, Term(1));
    assert_eq!(one.answer(waits), Some(Ret::NotLeader { hint: None }));
}

#[test]
fn who_leads_no_more_has_no_marks_and_no_timers_of_a_leader() {
    let mut one = leader();
    assert!(one.view().match_index.contains(&(S2, Index(1))));
    let (read, _) = one.ask(Op::Read);
    one.ask(Op::Transfer(S3));
    one.hear(S2, append(2, (1, 1), Vec::new(), 1));
    assert_eq!(one.view().match_index, []);
    assert!(!one.waits_for(HEARTBEAT) && !one.waits_for(dist_raft::Timer::Transfer));
    assert!(matches!(one.answer(read), Some(Ret::NotLeader { .. })));
    let sent = one.fire(HEARTBEAT);
    assert_eq!(sent, [], "a timer that was due already");
    assert!(!one.waits_for(HEARTBEAT), "and it does not go on");
    // What was under way from its reign counts for nothing.
    let commit = one.view().commit_index;
    one.hear(S3, matched(2, 1));
    one.hear(S3, Msg::TimeoutNow { term: Term(2) });
    assert_eq!((one.view().commit_index, one.view().leader_id), (commit, Some(S2)));
}

#[test]
fn a_lease_counts_from_the_last_round_that_was_answered() {
    let at = LocalTime::from_micros;
    let mut lease = Lease::default();
    for round in 1..=3 {
        lease.began(round, at(round * 10));
    }
    assert_eq!(lease.sent_at(0), None);
    assert_eq!(lease.sent_at(2), Some(at(20)));
    assert_eq!(lease.sent_at(2), None, "it was asked before");
    lease.extend(at(120));
    lease.extend(at(110));
    assert_eq!(lease.until(at(119)), Some(at(120)), "it is never made shorter");
    assert_eq!(lease.until(at(120)), None);
    assert_eq!(lease.sent_at(3), Some(at(30)));
    lease.end();
    assert_eq!(lease.until(at(100)), None);
    // Nobody answers for long: what is remembered has a bound.
    let mut lease = Lease::default();
    for round in 1..=300 {
        lease.began(round, at(round));
    }
    assert_eq!(lease.sent_at(44), None, "forgotten");
    assert_eq!(lease.sent_at(45), Some(at(45)));
}

#[test]
fn a_lease_ends_with_the_reign() {
    let cfg = Config { durable: false, pre_vote: false, ..Config::of_stage(6, THREE) };
    let mut one: Alone<Raft> = Alone::boot(S1, cfg);
    one.fire(ELECTION);
    one.hear(S2, vote(1, true));
    one.hear(S2, matched(1, 1));
    assert!(one.view().lease_until.is_some());
    one.hear(S2, append(2, (1, 1), Vec::new(), 1));
    assert_eq!(one.view().lease_until, None);
}

#[test]
fn an_election_timer_that_comes_due_late_starts_anew() {
    for (pre_vote, check_quorum) in [(true, true), (true, false), (false, true)] {
        for server in [S2, S3] {
            let all = Config::of_stage(6, [S1, S2]);
            let cfg = Config { durable: false, lease: false, pre_vote, check_quorum, ..all };
            let mut one: Alone<Raft> = Alone::boot(server, cfg);
            one.hear(S1, append(1, (0, 0), Vec::new(), 0));
            assert_eq!(one.fire(ELECTION), [], "{server} has just heard S1, or does not vote");
            assert!(one.waits_for(ELECTION), "{server}");
        }
    }
    // A leader has none; one that was due already changes nothing.
    let cfg = Config { durable: false, ..Config::of_stage(4, THREE) };
    let mut one: Alone<Raft> = Alone::boot(S1, cfg);
    one.fire(ELECTION);
    one.hear(S2, vote(1, true));
    assert_eq!(one.fire(ELECTION), []);
    assert!(one.view().leads() && one.view().current_term == Term(1));
}

#[test]
fn a_leaders_copy_is_told_of_by_its_own_disk() {
    let mut one = leader();
    let before = one.view();
    let (term, index) = (Term(1), Index(9));
    one.hear(S2, Msg::Persisted { term, index });
    assert_eq!(one.view(), before);
}
