//! A leader that works stays, and one that does not is replaced.

use super::*;

#[test]
fn only_voters_count_toward_a_majority() {
    grade("G-I8 Linearizable, G-I10 StableLeader", |t| {
        let mut one = leader_with_learners();
        one.wait(AFTER_LEASE);
        let sent = one.fire(HEARTBEAT);
        for learner in [S4, S5] {
            one.hear(learner, answer_to(&sent, 1, 3));
        }
        let text = "whether S1 has a lease, when only two learners have answered its last round";
        t.same(has_lease(&mut one), false, text);
        // S1 removes itself. It keeps leading until that's committed, but only S2, S3 and S4 are
        // voters.
        let leaving = || {
            let mut one = leader(&FOUR);
            for follower in [S2, S3] {
                one.ack(follower, 1);
            }
            one.wait(AFTER_LEASE);
            asks(&mut one, Change::Remove(S1));
            one
        };
        let mut one = leaving();
        let (read, sent) = one.ask(Op::Read);
        let sent = [sent, one.fire(HEARTBEAT)].concat();
        for (follower, done) in [(S2, false), (S3, true)] {
            one.hear(follower, answer_to(&sent, 1, 1));
            let text = format!(
                "S1 removes itself: whether a read is answered after {follower} has replied to \
                 its round"
            );
            t.same(one.answer(read).is_some(), done, text);
            let text = format!(
                "S1 removes itself: whether it has a lease for a new read after the reply from \
                 {follower}"
            );
            t.same(has_lease(&mut one), done, text);
        }
        for (heard, stays) in [(&[S2][..], false), (&[S2, S3], true)] {
            let mut one = leaving();
            one.run(A_WHILE, heard, 1);
            let text = format!(
                "S1 is removing itself, so only S2, S3 and S4 count in its quorum check. Whether \
                 it still leads when it only hears from {heard:?}"
            );
            t.same(one.view().leads(), stays, text);
        }
        half_the_voters_are_no_quorum(t);
        a_leader_looks_for_the_latest_voters(t);
    });
}

/// The voters in the latest entry count, committed or not, because this entry cannot be committed
/// without them.
fn a_leader_looks_for_the_latest_voters(t: &mut sim::Test) {
    for (before, change, stays) in
        [(&THREE[..], Change::AddVoter(S4), false), (&FOUR, Change::Remove(S4), true)]
    {
        let mut one = leader(before);
        for follower in [S2, S3] {
            one.ack(follower, 1);
        }
        t.same(asks(&mut one, change), None, format!("the first reply to {change:?}"));
        one.run(A_WHILE, &[S2], 1);
        let text = format!(
            "whether S1 still leads, when only S2 answers; the cluster had {} voters, and \
             {change:?} is not committed",
            before.len()
        );
        t.same(one.view().leads(), stays, text);
    }
}

/// S1 leads four servers. Together with one other server that's half, which isn't a majority.
fn half_the_voters_are_no_quorum(t: &mut sim::Test) {
    for (heard, quorum) in [(&[S2][..], false), (&[S2, S3], true)] {
        let mut one = leader(&FOUR);
        for follower in [S2, S3] {
            one.ack(follower, 1);
        }
        one.wait(AFTER_LEASE);
        let sent = one.fire(HEARTBEAT);
        for follower in heard {
            one.hear(*follower, answer_to(&sent, 1, 1));
        }
        let case =
            format!("S1 leads a cluster of four servers, and only {heard:?} have answered it");
        t.same(has_lease(&mut one), quorum, format!("{case}: whether S1 has a lease for a read"));
        one.run(A_WHILE, heard, 1);
        t.same(one.view().leads(), quorum, format!("{case}: whether S1 still leads"));
    }
}

/// Servers with the usual timeouts. S1 becomes the first leader.
fn alive(servers: &[Addr]) -> Scenario<Raft> {
    let timeouts: Vec<(Addr, u64)> = servers.iter().map(|s| (*s, 140 + 10 * s.0 as u64)).collect();
    staggered(6, &timeouts)
}

/// Runs until `server` leads.
#[track_caller]
fn wait_for(w: &mut Play, server: Addr) -> Term {
    let led = w.run_until(ms(3_000), |w| see(w, server).leads());
    w.expect_of(STABLE_LEADER, led, format!("S{} didn't become the leader within 3 s", server.0));
    see(w, server).current_term
}

/// Checks that one of `among` becomes the leader within three seconds, and commits a command.
#[track_caller]
fn works(w: &mut Play, among: &[Addr], why: &str) {
    let mut done = false;
    for _ in 0..60 {
        w.run_for(ms(50));
        let leading = leaders(w, among).into_iter().max_by_key(|(_, term)| term.0);
        let Some((leader, _)) = leading else { continue };
        let id = w.op(leader, Op::Propose("works".into()));
        let Some(Ret::Accepted { index, term }) = w.answer(id).cloned() else {
            continue;
        };
        w.run_for(ms(60));
        let view = see(w, leader);
        done |= view.commit_index.0 >= index.0 && same(&view.term_at(index), &Some(term));
        if done {
            return;
        }
    }
    w.expect_of(
        STABLE_LEADER,
        done,
        format!(
            "{why}. The {} servers that can all reach each other didn't get a leader and commit a \
             command within 3 s",
            among.len()
        ),
    );
}

#[test]
fn a_leader_that_works_stays_the_leader() {
    grade("G-I10 StableLeader", |t| {
        t.script(&alive(&FIVE), all(), |w| {
            let term = wait_for(w, S1);
            for n in 0..20 {
                w.run_for(ms(150));
                propose(w, S1, &format!("{n}"));
            }
            w.run_for(ms(100));
            w.same_leaders(
                leaders(w, &FIVE),
                vec![(S1, term)],
                "the leaders after 3 s without faults",
            );
            commits(w, S5, Index(21), "S5's commit index");
        });
    });
}

#[test]
fn a_server_that_returns_does_not_depose_the_leader() {
    grade("G-I10 StableLeader", |t| {
        for away in 0..3 {
            t.script(&alive(&THREE), all(), |w| {
                let term = wait_for(w, S1);
                w.run_for(ms(200));
                match away {
                    // S3 is cut off, or receives nothing, or receives only messages from S2.
                    0 => w.isolate(S3),
                    1 => {
                        w.cut_link(S1, S3);
                        w.cut_link(S2, S3);
                    }
                    _ => w.cut_link(S1, S3),
                }
                for n in 0..20 {
                    w.run_for(ms(150));
                    let leads = leaders(w, &[S1]);
                    w.same_leaders(
                        leads,
                        vec![(S1, term)],
                        "S1 can still reach S2, so it should keep leading. The leader",
                    );
                    propose(w, S1, &format!("{n}"));
                }
                w.heal();
                w.run_for(ms(1_500));
                w.same_leaders(
                    leaders(w, &THREE),
                    vec![(S1, term)],
                    "the leaders after S3 has returned",
                );
                commits(w, S3, Index(21), "S3's commit index after it has returned");
            });
        }
    });
}

#[test]
fn a_removed_server_does_not_depose_the_leader() {
    grade("G-I10 StableLeader", |t| {
        t.script(&alive(&FOUR), all(), |w| {
            let term = wait_for(w, S1);
            w.run_for(ms(200));
            w.isolate(S4);
            let id = w.op(S1, Op::Change(Change::Remove(S4)));
            w.run_for(ms(200));
            w.expect(
                matches!(w.answer(id), Some(Ret::Changed { .. })),
                "the removal of S4, which is cut off, was not answered with Changed",
            );
            w.heal();
            for _ in 0..10 {
                w.run_for(ms(200));
                w.same_leaders(
                    leaders(w, &FOUR),
                    vec![(S1, term)],
                    "the leaders after S4, which was removed, has returned",
                );
            }
        });
    });
}

#[test]
fn a_server_that_lags_behind_learns_the_later_term() {
    grade("G-I10 StableLeader", |t| {
        t.script(&alive(&THREE), all(), |w| {
            wait_for(w, S1);
            w.run_for(ms(200));
            // S3 gets pre-votes but no real votes, so it starts one election after another.
            w.isolate(S1);
            hold_between(w, S2, S3);
            let in_vain = |msg: &Msg| !is_request_vote(msg) && !matches!(msg, Msg::PreVote(_));
            for _ in 0..3_000 {
                w.run_for(ms(1));
                if see(w, S3).current_term.0 >= 5 {
                    break;
                }
                let asks = |w: &Play, from: Addr, to: Addr| {
                    let mut waiting = w.waiting().into_iter();
                    waiting.any(|(a, b, m)| (a, b) == (from, to) && matches!(m, Msg::PreVote(_)))
                };
                if asks(w, S3, S2) {
                    w.deliver(S3, S2, |m| matches!(m, Msg::PreVote(_)));
                    w.run_for(ms(1));
                }
                pass(w, S2, S3, in_vain);
            }
            let far = see(w, S3).current_term;
            w.expect(far.0 >= 5, format!("S3 kept starting elections, but it only got to {far:?}"));
            // S1 and S2 continue without it.
            cut_between(w, S2, S3);
            w.release_all();
            heal_between(w, S1, S2);
            works(w, &[S1, S2], "S3 is cut off");
            let term = see(w, S2).current_term;
            w.expect(
                term.0 < far.0,
                format!("S1 and S2 should be in an earlier term than S3, but they are in {term:?}"),
            );
            // S1 is gone. S2 has the longer log, S3 the later term.
            w.crash(S1);
            w.heal();
            works(w, &[S2, S3], "S1 is down");
        });
    });
}

#[test]
fn a_leader_that_cannot_reach_a_majority_steps_down() {
    grade("G-I10 StableLeader", |t| {
        t.script(
            &staggered(6, &[(S4, 140), (S1, 170), (S2, 180), (S3, 190), (S5, 200)]),
            all(),
            |w| {
                wait_for(w, S4);
                w.run_for(ms(200));
                // S4 reaches S2 only; S1, S2 and S3 reach each other.
                w.isolate(S5);
                for other in [S1, S3] {
                    cut_between(w, S4, other);
                }
                works(w, &[S1, S2, S3], "S4 reaches only S2");
            },
        );
        // Learners don't count toward the leader's quorum, and don't make the quorum larger.
        let heard_by = |heard: &[Addr]| {
            let mut one = leader_with_learners();
            one.run(A_WHILE, heard, 3);
            one.view()
        };
        let view = heard_by(&[S2]);
        t.same(view.membership.learners.len(), 2, "the number of learners");
        t.same(view.leads(), true, "whether S1 still leads, when S2 has answered");
        t.same(
            heard_by(&[S4, S5]).leads(),
            false,
            "whether S1 still leads, when only two learners have answered",
        );

        let mut one = leader(&THREE);
        one.run(ms(140), &[], 0);
        let text =
            "whether S1 still leads after 140 ms without an answer, when the voters have 150 ms";
        t.same(one.view().leads(), true, text);
        for _ in 0..50 {
            if one.view().leads() {
                one.run(ms(10), &[], 0);
            }
        }
        let view = one.view();
        t.same(
            (view.leads(), view.current_term, view.voted_for, view.leader_id),
            (false, Term(1), Some(S1), None),
            "S1's state when nobody has answered it (leads, term, vote, leader)",
        );
    });
}

#[test]
fn a_leader_that_gets_no_replies_steps_down_in_time() {
    grade("G-I10 StableLeader", |t| {
        t.script(&cluster(6, &THREE), all(), |w| {
            draws(w, ms(299), ms(299));
            wait_for(w, S1);
            // The time between a leader's quorum checks is the minimum election timeout, no matter
            // which timeouts it draws for elections.
            w.next_within(S1, &[ms(299); 40]);
            w.run_for(ms(220));
            w.isolate(S1);
            // S1 still got answers in the present interval. In the next one, no server answers.
            w.run_for(ms(310));
            let text = "S1 should step down after 310 ms without a reply, because the minimum \
                 election timeout is 150 ms. The leader";
            w.same_leaders(leaders(w, &[S1]), vec![], text);
        });
    });
}

#[test]
fn a_leader_that_steps_down_answers_its_waiting_clients() {
    let lease = false;
    grade("G-I10 StableLeader", |t| answers_when_it_steps_down(t, lease));
}

pub fn answers_when_it_steps_down(t: &mut sim::Test, lease: bool) {
    for op in [Op::Read, Op::Change(Change::AddLearner(S4)), Op::Transfer(S3)] {
        let mut one = leader_with(Config { lease, ..Config::of_stage(6, THREE) }, &THREE);
        one.ack(S2, 1);
        one.wait(AFTER_LEASE);
        let (number, _) = one.ask(op.clone());
        one.run(A_WHILE, &[], 0);
        let text = "whether S1 leads, when no server has answered it for four election timeouts";
        t.same(one.view().leads(), false, text);
        let told = one.answer(number);
        let is_sent_on = match &told {
            Some(Ret::NotLeader { hint }) => *hint != Some(S1),
            Some(Ret::Refused(Refusal::TransferTimedOut)) => matches!(op, Op::Transfer(_)),
            _ => false,
        };
        let text =
            format!("S1 stepped down, and answered the waiting {op:?} with {}", shown(&told));
        t.check(is_sent_on, text);

        // Its old requests must not block it when it leads again.
        one.fire(ELECTION);
        one.hear(S2, pre_voted(2, true));
        one.hear(S2, vote(2, true));
        let (number, _) = one.ask(Op::Propose("a".into()));
        let told = one.answer(number);
        let text =
            format!("S1 leads again in term 2, but it answered a command with {}", shown(&told));
        t.check(matches!(told, Some(Ret::Accepted { .. })), text);
    }
}

/// Cuts links in a network of five servers.
type Cuts = fn(&mut Play);

#[test]
fn a_connected_majority_has_a_leader() {
    grade("G-I10 StableLeader", |t| {
        let shapes: [(&str, &[Addr], Cuts); 6] = [
            ("S1 doesn't receive any messages", &[S2, S3, S4, S5], |w| {
                for other in [S2, S3, S4, S5] {
                    w.cut_link(other, S1);
                }
            }),
            ("None of S1's messages arrive", &[S2, S3, S4, S5], |w| {
                for other in [S2, S3, S4, S5] {
                    w.cut_link(S1, other);
                }
            }),
            ("S1 and S2 are cut off from the others", &[S3, S4, S5], |w| {
                w.partition(&[&[S1, S2], &[S3, S4, S5]]);
            }),
            (
                "S1 only receives messages from S2, but its own messages reach everyone",
                &[S2, S3, S4, S5],
                |w| {
                    for other in [S3, S4, S5] {
                        w.cut_link(other, S1);
                    }
                },
            ),
            ("S1 and S5 reach only S3", &[S2, S3, S4], |w| {
                for other in [S2, S4, S5] {
                    cut_between(w, S1, other);
                }
                for other in [S2, S4] {
                    cut_between(w, S5, other);
                }
            }),
            ("S1 and S2 can't reach each other", &[S2, S3, S4, S5], |w| cut_between(w, S1, S2)),
        ];
        for (why, among, cuts) in shapes {
            t.script(&alive(&FIVE), all(), |w| {
                wait_for(w, S1);
                w.run_for(ms(200));
                cuts(w);
                // The previous leader counts too, as long as it can still commit.
                let all_or_some = if why.ends_with("each other") { &FIVE[..] } else { among };
                works(w, all_or_some, why);
                w.heal();
                works(w, &FIVE, "All links work again");
            });
        }
        a_change_that_was_given_up_keeps_nobody_from_voting(t);
        a_server_that_is_not_there_yet_holds_nobody_up(t);
    });
}

/// According to S1's log, S3 was removed. No other server has this entry, and S3 has led a later
/// term since.
fn a_change_that_was_given_up_keeps_nobody_from_voting(t: &mut sim::Test) {
    t.script(&members(&THREE, &[]), all(), |w| {
        elect(w, S1);
        beat(w, S1);
        w.isolate(S1);
        w.op(S1, Op::Change(Change::Remove(S3)));
        w.run_for(MOMENT);
        w.same(voters(w, S1), vec![S1, S2], "the voters according to S1's log");
        elect(w, S3);
        // S2 stays down: S1 and S3 are a quorum, and S3 has the later log.
        w.crash(S2);
        w.crash(S3);
        w.restart(S3);
        w.heal();
        elect(w, S3);
        beat(w, S3);
        w.same(voters(w, S1), THREE.to_vec(), "the voters according to S1's log at the end");
    });
}

/// S1 adds S4, which is down. S1 can only reach S2, and two servers out of four can't commit
/// anything. S2 can also reach S3.
fn a_server_that_is_not_there_yet_holds_nobody_up(t: &mut sim::Test) {
    let scene = alive(&FOUR).configured(|_, cfg| cfg.initial = Membership::of(THREE));
    t.script(&scene, all(), |w| {
        w.crash(S4);
        wait_for(w, S1);
        w.run_for(ms(200));
        cut_between(w, S1, S3);
        w.op(S1, Op::Change(Change::AddVoter(S4)));
        works(
            w,
            &THREE,
            "S1 has added S4, which is down, and can't reach S3. S2 reaches S1 and S3",
        );
    });
}

/// A run from the book in which no correct Raft can elect a leader. Only S5 can reach the others,
/// and its log is out of date.
#[test]
fn no_leader_if_only_a_server_with_an_old_log_reaches_the_others() {
    grade("G-I1 ElectionSafety", |t| {
        let timeouts = [(S1, 150), (S2, 160), (S3, 170), (S4, 180), (S5, 100)];
        let scene = staggered(6, &timeouts).configured(|addr, cfg| {
            let terms: &[u64] = if addr == S5 { &[1] } else { &[1, 1] };
            cfg.initial_log = entries(1, terms);
        });
        t.script(&scene, all(), |w| works(w, &FIVE, "All links work"));
        t.script(&scene, all(), |w| {
            for (i, a) in FOUR.into_iter().enumerate() {
                for b in &FOUR[i + 1..] {
                    cut_between(w, a, *b);
                }
            }
            w.run_for(ms(230));
            w.same_leaders(
                leaders(w, &FIVE),
                Vec::new(),
                "the leaders, when only S5 reaches the others, and its log is too old to win",
            );
        });
    });
}
