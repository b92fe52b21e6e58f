//! Pre-vote and the rules of a handover, on one server.

use super::*;

/// The pre-votes in `sent`: receiver, term, last index and last term.
fn asked(sent: &[(Addr, Msg)]) -> Vec<(Addr, Term, Index, Term)> {
    let asks = sent.iter().filter_map(|(to, msg)| match msg {
        Msg::PreVote(m) => Some((*to, m.term, m.last_log_index, m.last_log_term)),
        _ => None,
    });
    let mut asks = asks.collect::<Vec<_>>();
    asks.sort_by_key(|(to, ..)| *to);
    asks
}

#[test]
fn a_server_asks_before_it_starts_an_election() {
    grade("G-I10 StableLeader", |t| {
        let cfg = Config {
            durable: false,
            initial_log: entries(1, &[1, 2]),
            ..Config::of_stage(6, FIVE)
        };
        let mut followed: Alone<Raft> = Alone::boot(S2, cfg.clone());
        followed.hear(S1, append(2, (2, 2), Vec::new(), 0));
        t.same(followed.view().leader_id, Some(S1), "S2's leader after a heartbeat");
        let mut followed = leaderless(followed);
        followed.fire(ELECTION);
        t.same(followed.view().leader_id, None, "S2's leader after its election timer has fired");
        let one: Alone<Raft> = Alone::boot(S2, cfg);
        t.same(one.view().current_term, Term(2), "its term");
        // A server may act after its boot as if a leader had just sent a heartbeat.
        let mut one = leaderless(one);
        let sent = one.fire(ELECTION);
        let wanted: Vec<_> = [S1, S3, S4, S5].map(|to| (to, Term(3), Index(2), Term(2))).into();
        // The order of the requests doesn't matter.
        t.same(
            asked(&sent),
            wanted,
            "S2's pre-vote requests: receivers, term, last index and last term",
        );
        let view = one.view();
        t.same(
            (view.current_term, view.role),
            (Term(2), Role::PreCandidate),
            "S2's state while it asks for pre-votes (term, role)",
        );
        t.same(
            one.waits_for(ELECTION),
            true,
            "whether S2's election timer is running while it asks for pre-votes",
        );
        let stands = |sent: &[(Addr, Msg)]| sent.iter().any(|(_, msg)| is_request_vote(msg));
        t.same(
            stands(&one.hear(S1, pre_voted(3, true))),
            false,
            "whether S2 starts an election with two of five pre-votes, including its own",
        );
        t.same(
            stands(&one.hear(S1, pre_voted(3, true))),
            false,
            "whether S2 starts an election after a duplicate of a granted pre-vote",
        );
        t.same(
            stands(&one.hear(S3, pre_voted(2, false))),
            false,
            "whether S2 starts an election after a rejected pre-vote",
        );
        t.same(
            stands(&one.hear(S4, pre_voted(2, true))),
            false,
            "whether S2 starts an election after a pre-vote that was granted for an earlier \
             election",
        );
        let sent = one.hear(S5, pre_voted(3, true));
        t.same(stands(&sent), true, "whether S2 starts an election with three of five pre-votes");
        let wished = |sent: &[(Addr, Msg)]| {
            sent.iter().any(|(_, msg)| matches!(msg, Msg::RequestVote(m) if m.transfer))
        };
        t.same(
            wished(&sent),
            false,
            "whether the vote request has `transfer` set, even though no leader asked for the \
             election",
        );
        t.same(one.view().current_term, Term(3), "S2's term in its election");
        t.same(
            one.view().role,
            Role::Candidate,
            "S2's role in its election, when only it has voted",
        );
        // Two of five votes, S1's and its own, aren't enough for S2 to win, so it starts a pre-vote
        // for the next term.
        one.hear(S1, vote(3, true));
        let mut one = leaderless(one);
        one.fire(ELECTION);
        t.same(one.view().role, Role::PreCandidate, "S2's role after an election without a winner");
        // S3's vote from term 3 only arrives now.
        let late = one.hear(S3, vote(3, true));
        t.same(
            stands(&[late, one.hear(S4, pre_voted(4, true))].concat()),
            false,
            "whether S2 starts an election in term 4 with one granted pre-vote and a late vote \
             from term 3",
        );
        let sent = one.hear(S5, pre_voted(4, true));
        t.same(
            stands(&sent),
            true,
            "whether S2 starts an election in term 4 with three of five pre-votes",
        );
        t.same(wished(&sent), false, "whether the next vote request has `transfer` set");
        a_server_asks_those_of_its_log(t);
        the_latest_voters_consent(t);
    });
}

/// A pre-vote goes to the voters in the latest membership entry, committed or not, and needs a
/// majority of them.
fn the_latest_voters_consent(t: &mut sim::Test) {
    for (before, now) in CHANGES {
        let voters = Membership::of(now.iter().copied());
        let cfg = Config { durable: false, ..with_entry(6, before, voters) };
        let mut one: Alone<Raft> = leaderless(Alone::boot(S1, cfg));
        let case = format!(
            "the cluster had {} voters, and the entry in S1's log lists {}",
            before.len(),
            now.len()
        );
        let asked: Vec<Addr> = asked(&one.fire(ELECTION)).iter().map(|(to, ..)| *to).collect();
        t.same(asked, now[1..].to_vec(), format!("{case}: the servers that S1 asks"));
        for (consents, voter) in (2..).zip([S2, S3]) {
            one.hear(voter, pre_voted(2, true));
            let stands = matches!(one.view().role, Role::Candidate);
            let text = format!("{case}: whether it starts an election with {consents} pre-votes");
            t.same(stands, consents * 2 > now.len(), text);
        }
    }
}

/// S2 started with S1 and S3. They have been replaced since, and the entry that says so is in S2's
/// snapshot.
fn a_server_asks_those_of_its_log(t: &mut sim::Test) {
    let cfg = Config { durable: false, ..Config::of_stage(6, THREE) };
    let mut one: Alone<Raft> = Alone::boot(S2, cfg);
    one.ask(Op::Watch);
    let payload = Payload::Config(Membership::of([S2, S4, S5]));
    one.hear(S4, append(3, (0, 0), vec![Entry { term: Term(3), payload }], 1));
    let (index, image) = (Index(1), "image".into());
    one.ask(Op::Compact { index, image });
    let sent = leaderless(one).fire(ELECTION);
    let wanted: Vec<_> = [S4, S5].map(|to| (to, Term(4), Index(1), Term(3))).into();
    let text = "S2's pre-vote requests when its log is in a snapshot: receivers, term, last index \
         and last term";
    t.same(asked(&sent), wanted, text);
}

#[test]
fn answering_a_pre_vote_changes_nothing() {
    grade("G-I10 StableLeader", |t| {
        let cfg = |me| {
            let cfg = Config { durable: false, ..Config::of_stage(6, THREE) };
            Alone::<Raft>::boot(me, cfg)
        };
        // S2 has a log up to (2, term 2), and is in term 3. The last heartbeat arrived long ago.
        let fresh = || {
            let mut one = cfg(S2);
            one.hear(S1, append(3, (0, 0), entries(1, &[1, 2]), 0));
            leaderless(one)
        };
        let mut one = fresh();
        let before = one.view();
        let answer = said(one.hear(S3, pre_vote(4, (2, 2))));
        t.same(
            answer,
            Some((true, 4)),
            "the reply to a pre-vote with an equal log, when there is no leader (granted, term)",
        );
        t.same(one.timer_reset, false, "whether the election timer restarts after a pre-vote");
        t.same(one.view(), before.clone(), "the state of the server after a pre-vote");
        t.same(
            said(one.hear(S1, pre_vote(4, (5, 2)))),
            Some((true, 4)),
            "the reply to a second server's pre-vote (granted, term)",
        );
        let answer = said(one.hear(S3, pre_vote(9, (2, 2))));
        t.same(
            answer,
            Some((true, 9)),
            "the reply to a pre-vote for a much later term (granted, term)",
        );
        t.same(one.view(), before, "the state of the server after this pre-vote");
        let answer = said(one.hear(S4, pre_vote(4, (2, 2))));
        let text = "S2's reply to a pre-vote from S4, which has joined even though S2's log \
             doesn't say so yet (granted, term)";
        t.same(answer, Some((true, 4)), text);
        let answer = said(leaderless(learner()).hear(S2, pre_vote(2, (1, 1))));
        let text = "S4's reply to a pre-vote, when S4 has become a voter even though its log \
             doesn't say so yet (granted, term)";
        t.same(answer, Some((true, 2)), text);
        let cases = [
            ((4, (1, 2)), "a shorter log"),
            ((4, (7, 1)), "an earlier last term"),
            ((2, (2, 2)), "an earlier term"),
        ];
        for ((term, last), what) in cases {
            let mut one = fresh();
            let answer = said(one.hear(S3, pre_vote(term, last)));
            t.same(
                answer,
                Some((false, 3)),
                format!("the reply to a pre-vote with {what}, in term 3 (granted, term)"),
            );
        }
        // S2 has already voted in term 3.
        let mut one = fresh();
        one.hear(S1, request_vote(3, 2, 2));
        let answer = said(one.hear(S3, pre_vote(3, (2, 2))));
        t.same(
            answer,
            Some((false, 3)),
            "the reply to S3's pre-vote for a term in which the server has voted for S1 (granted, \
             term)",
        );
        for (case, membership) in without(S2, S3) {
            let cfg = Config { durable: false, ..with_entry(6, &THREE, membership) };
            let answer = said(leaderless(Alone::boot(S2, cfg)).hear(S3, pre_vote(3, (1, 2))));
            let text = format!(
                "according to entry 1 of S2's log, {case}; S3 has a later entry at this index: \
                 S2's reply to a pre-vote from S3 (granted, term)"
            );
            t.same(answer, Some((true, 3)), text);
        }
        let mut one = fresh();
        one.hear(S1, append(3, (2, 2), Vec::new(), 0));
        let answer = said(one.hear(S3, pre_vote(4, (2, 2))));
        t.same(
            answer,
            Some((false, 3)),
            "the reply to a pre-vote right after a heartbeat (granted, term)",
        );
        let mut one = leaderless(leader(&THREE));
        let answer = said(one.hear(S3, pre_vote(2, (1, 1))));
        t.same(answer, Some((false, 1)), "a leader's reply to a pre-vote (granted, term)");
    });
}

#[test]
fn a_server_with_a_working_leader_does_not_vote_for_anyone_else() {
    grade("G-I10 StableLeader", |t| {
        let cfg = Config { durable: false, ..Config::of_stage(6, THREE) };
        let mut one: Alone<Raft> = Alone::boot(S2, cfg);
        one.hear(S1, append(3, (0, 0), Vec::new(), 0));
        let sent = one.hear(S3, request_vote(4, 9, 3));
        t.same(
            sent.iter().any(|(_, msg)| is_granted(msg)),
            false,
            "whether S2 votes for S3 right after a heartbeat from S1",
        );
        t.same(one.view().current_term, Term(3), "S2's term after this request");
        let Msg::RequestVote(mut m) = request_vote(4, 9, 3) else {
            unreachable!("the helper builds this kind of message");
        };
        m.transfer = true;
        let sent = one.hear(S3, Msg::RequestVote(m));
        t.same(
            sent.iter().any(|(_, msg)| is_granted(msg)),
            true,
            "whether S2 votes for S3 right after a heartbeat from S1, when S1 asked for the \
             election",
        );
        let mut one = leaderless(one);
        let sent = one.hear(S1, request_vote(5, 9, 3));
        t.same(
            sent.iter().any(|(_, msg)| is_granted(msg)),
            true,
            "whether S2 votes when it hasn't heard from a leader for 1 s",
        );
        // A lease may rely on the last heartbeat, whatever term the server has learned since.
        let cfg = Config { durable: false, ..Config::of_stage(6, THREE) };
        let mut one: Alone<Raft> = Alone::boot(S2, cfg.clone());
        one.hear(S1, append(3, (0, 0), Vec::new(), 0));
        one.hear(S3, pre_voted(5, false));
        let seen = (one.view().current_term, one.view().leader_id);
        t.same(
            seen,
            (Term(5), None),
            "S2's state after a rejection from S3 in term 5 (term, leader)",
        );
        let answer = said(one.hear(S3, pre_vote(6, (9, 5))));
        let text = "the reply to a pre-vote right after a heartbeat from S1, which leads an \
             earlier term (granted, term)";
        t.same(answer, Some((false, 5)), text);
        // A pre-candidate that receives a heartbeat gives up its election.
        let initial_log = entries(1, &[2]);
        let mut one = leaderless(Alone::boot(S2, Config { initial_log, ..cfg }));
        one.fire(ELECTION);
        t.same(
            one.view().role,
            Role::PreCandidate,
            "S2's role when it hasn't heard from a leader for 1 s",
        );
        one.hear(S1, append(2, (1, 2), Vec::new(), 0));
        let sent = one.hear(S3, pre_voted(3, true));
        let stands = sent.iter().any(|(_, msg)| is_request_vote(msg));
        t.same(
            stands,
            false,
            "whether S2 starts an election when a granted pre-vote arrives after a heartbeat",
        );
        t.same(one.view().role, Role::Follower, "S2's role after a heartbeat from S1");
        a_leaders_wish_is_no_vote(t);
        only_a_restart_counts_as_hearing_a_leader(t);
    });
}

fn only_a_restart_counts_as_hearing_a_leader(t: &mut sim::Test) {
    let cfg = Config::of_stage(6, THREE);
    let mut one = One::boot(S2, cfg.clone());
    let text =
        "a brand-new server has never heard a leader. Its reply to a pre-vote (granted, term)";
    t.same(said(one.hear(S3, pre_vote(1, (0, 0)))), Some((true, 1)), text);

    one.hear(S1, append(3, (0, 0), Vec::new(), 0));
    let mut again = One::boot_from(S2, cfg, one.files);
    let text = "a server that has just restarted may have heard a leader right before. Its reply \
         to a pre-vote (granted, term)";
    t.same(said(again.hear(S3, pre_vote(4, (0, 0)))), Some((false, 3)), text);
}

/// If a leader asked for the election, a voter ignores its recent heartbeat, but all the other
/// rules still apply. The request may be late, and the leader may have moved on in the meantime.
fn a_leaders_wish_is_no_vote(t: &mut sim::Test) {
    let cfg = Config { durable: false, ..Config::of_stage(6, THREE) };
    let mut one: Alone<Raft> = Alone::boot(S2, cfg);
    one.hear(S1, append(3, (0, 0), entries(1, &[3, 3]), 2));
    let cases = [
        (S3, 4, 1, false, "S3, which is missing a committed entry"),
        (S3, 5, 2, true, "S3, which has all entries"),
        (S1, 5, 2, false, "S1, after S2 has voted for S3 in the same term"),
    ];
    for (from, term, last, votes, whom) in cases {
        let Msg::RequestVote(mut m) = request_vote(term, last, 3) else {
            unreachable!("the helper builds this kind of message");
        };
        m.transfer = true;
        let sent = one.hear(from, Msg::RequestVote(m));
        let voted = sent.iter().any(|(_, msg)| is_granted(msg));
        let text = format!("in an election that a leader asked for, whether S2 votes for {whom}");
        t.same(voted, votes, text);
    }
}

#[test]
fn a_leader_can_ask_a_server_to_start_an_election() {
    grade("G-I10 StableLeader", |t| {
        let follower = || {
            let cfg = Config { durable: false, ..Config::of_stage(6, THREE) };
            let mut one: Alone<Raft> = Alone::boot(S2, cfg);
            one.hear(S1, append(3, (0, 0), entries(1, &[3]), 0));
            one
        };
        let now = |term| Msg::TimeoutNow { term: Term(term) };
        let stands = |sent: &[(Addr, Msg)]| {
            sent.iter()
                .any(|(_, msg)| matches!(msg, Msg::RequestVote(m) if m.transfer && m.term.0 == 4))
        };
        t.same(
            stands(&follower().hear(S1, now(3))),
            true,
            "whether S2 starts an election with `transfer` set, after TimeoutNow from its \
             leader",
        );
        let mut one = follower();
        one.hear(S3, append(4, (0, 0), Vec::new(), 0));
        let sent = one.hear(S1, now(3));
        t.same(
            sent.is_empty() && matches!(one.view().role, Role::Follower),
            true,
            "whether S2 stays a follower after a late TimeoutNow from an earlier leader",
        );
        let mut one = follower();
        one.hear(S3, append(4, (0, 0), Vec::new(), 0));
        one.hear(S1, append(5, (0, 0), Vec::new(), 0));
        let sent = one.hear(S1, now(3));
        t.same(
            sent.is_empty() && matches!(one.view().role, Role::Follower),
            true,
            "whether S2 stays a follower after a late TimeoutNow from an earlier term",
        );
        let mut one = follower();
        one.hear(S1, now(3));
        let term = one.view().current_term;
        one.hear(S1, now(3));
        t.same(one.view().current_term, term, "S2's term after a duplicate of TimeoutNow");
        let mut one = learner();
        let sent = one.hear(S1, now(1));
        t.same(
            sent.is_empty() && matches!(one.view().role, Role::Follower),
            true,
            "whether S4, a learner, stays a follower after TimeoutNow",
        );
        t.same(one.view().current_term, Term(1), "the term of S4, a learner, after TimeoutNow");
        // The leader sends TimeoutNow when the target has its whole log, and may repeat it.
        let tells = |sent: &[(Addr, Msg)]| {
            let words = sent.iter().filter(|(_, msg)| matches!(msg, Msg::TimeoutNow { .. }));
            words.map(|(to, _)| *to).collect::<Vec<_>>()
        };
        let mut one = leader(&THREE);
        one.ack(S2, 1);
        one.ask(Op::Propose("a".into()));
        let (_, sent) = one.ask(Op::Transfer(S2));
        t.same(
            tells(&sent),
            vec![],
            "the receivers of TimeoutNow when the target, S2, has all committed entries but not \
             the whole log",
        );
        let sent = one.ack(S3, 2);
        t.same(
            tells(&sent),
            vec![],
            "the receivers of TimeoutNow when S3 has the last entry but the target, S2, doesn't",
        );
        let sent = one.ack(S2, 2);
        t.same(
            tells(&sent),
            vec![S2],
            "the receivers of TimeoutNow when the target, S2, has the whole log",
        );
        let sent = [one.ack(S2, 2), one.ack(S3, 2), one.fire(HEARTBEAT)].concat();
        let others = tells(&sent).into_iter().find(|to| *to != S2);
        t.same(others, None, "a receiver of TimeoutNow that is not the target");
        one.run(A_WHILE, &[S2, S3], 2);
        let (_, sent) = one.ask(Op::Transfer(S2));
        t.same(tells(&sent), vec![S2], "the receivers of TimeoutNow in a second transfer");
        a_transfer_turns_other_requests_away(t);
    });
}

fn a_transfer_turns_other_requests_away(t: &mut sim::Test) {
    let mut one = leader_with_learners();
    let targets =
        [(S1, Refusal::AlreadyThere, "the leader itself"), (S4, Refusal::NotThere, "a learner")];
    for (target, reason, who) in targets {
        let (transfer, _) = one.ask(Op::Transfer(target));
        t.same(
            one.answer(transfer),
            Some(Ret::Refused(reason)),
            format!("the reply to a transfer to {who}"),
        );
    }

    let (transfer, _) = one.ask(Op::Transfer(S3));
    let requests =
        [(Op::Propose("a".into()), "a command"), (Op::Change(Change::Remove(S5)), "a change")];
    for (op, what) in requests {
        let (number, _) = one.ask(op);
        let text = format!("the reply to {what} during a transfer to S3");
        t.same(one.answer(number), Some(Ret::NotLeader { hint: Some(S3) }), text);
    }

    let (second, _) = one.ask(Op::Transfer(S2));
    let is_turned_away =
        matches!(one.answer(second), Some(Ret::NotLeader { .. } | Ret::Refused(_)));
    t.check(is_turned_away, "S1 is handing over to S3, but it didn't turn a second transfer away");

    one.run(ms(140), &[S2], 3);
    let text = "the reply to a transfer after 140 ms, when it has 150 ms to finish";
    t.same(one.answer(transfer), None, text);
}
