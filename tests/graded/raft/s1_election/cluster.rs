//! Elections among several servers.

use super::*;

/// Three servers whose timeouts are so different that S1 always starts the first election.
fn three_calm() -> Scenario<dist_raft::Raft> {
    staggered(1, &[(S1, 150), (S2, 250), (S3, 350)])
}

#[test]
fn three_servers_elect_one() {
    grade("G-I10 StableLeader", |t| {
        t.script(&three_calm(), (ElectionSafety::default(), Monotonic::default()), |w| {
            w.run_for(ms(140));
            w.same_leaders(
                leaders(w, &THREE),
                vec![],
                "the leaders before the first election timeout",
            );
            w.run_for(ms(60));
            w.same_leaders(
                leaders(w, &THREE),
                vec![(S1, Term(1))],
                "the leaders after the first election",
            );
            for server in THREE {
                let view = see(w, server);
                let seen = (view.current_term, view.leader_id);
                w.same(seen, (Term(1), Some(S1)), format!("the state of {server} (term, leader)"));
            }
            w.run_for(ms(3_500));
            w.same_leaders(
                leaders(w, &THREE),
                vec![(S1, Term(1))],
                "the leaders after 3.5 s without faults",
            );
        });
    });
}

#[test]
fn a_leader_that_is_cut_off_is_replaced() {
    grade("G-I10 StableLeader", |t| {
        let scene = staggered(1, &[(S1, 150), (S2, 250), (S3, 350), (S4, 400), (S5, 450)]);
        t.script(&scene, (ElectionSafety::default(), Monotonic::default()), |w| {
            w.run_for(ms(200));
            w.same_leaders(
                leaders(w, &FIVE),
                vec![(S1, Term(1))],
                "the leaders after the first election",
            );
            w.isolate(S1);
            w.run_for(ms(400));
            let all = leaders(w, &FIVE);
            let takes_over = all.iter().any(|one| same(one, &(S2, Term(2))));
            w.expect(
                takes_over,
                format!(
                    "S1 was cut off for 400 ms, but S2 doesn't lead term 2. The leaders: {:?}",
                    Leaders(&all)
                ),
            );
            w.heal();
            w.run_for(ms(100));
            w.same_leaders(
                leaders(w, &FIVE),
                vec![(S2, Term(2))],
                "the leaders 100 ms after S1 was reconnected",
            );
            w.partition(&[&[S1, S2], &[S3, S4, S5]]);
            w.run_for(ms(600));
            let all = leaders(w, &[S3, S4, S5]);
            w.same_leaders(
                all,
                vec![(S3, Term(3))],
                "the leaders among S3, S4 and S5, which are a majority",
            );
            w.same_leaders(
                leaders(w, &[S1]),
                vec![],
                "S1 can only reach S2, so it shouldn't win. The leader",
            );
            w.heal();
            w.run_for(ms(1_000));
            let all = leaders(w, &FIVE);
            w.same(all.len(), 1, format!("the number of leaders at the end ({:?})", Leaders(&all)));
            let now = all.clone();
            w.run_for(ms(3_500));
            w.same_leaders(leaders(w, &FIVE), now, "the leaders 3.5 s later");
        });
    });
}

#[test]
fn a_late_vote_does_not_count() {
    grade("G-I1 ElectionSafety", |t| {
        t.script(&manual(1, &THREE), ElectionSafety::default(), |w| {
            w.hold_all();
            w.run_for(ms(150));
            w.fire(S1, &ELECTION);
            w.run_for(ms(1));
            w.deliver(S1, S2, is_request_vote);
            // S2's vote from term 1 is delayed for a long time.
            w.run_for(ms(9));
            w.fire(S3, &ELECTION);
            w.run_for(ms(170));
            w.fire(S1, &ELECTION);
            w.same(see(w, S1).current_term, Term(2), "S1's term after its second election");
            w.run_for(ms(10));
            w.fire(S3, &ELECTION);
            w.run_for(ms(1));
            w.deliver(S3, S2, |m| m.term().0 == 2);
            w.run_for(ms(1));
            w.deliver(S2, S3, is_granted);
            w.same_leaders(
                leaders(w, &THREE),
                vec![(S3, Term(2))],
                "the leaders after S2 has voted for S3",
            );
            w.run_for(ms(30));
            w.deliver(S2, S1, is_granted);
            w.same_leaders(
                leaders(w, &THREE),
                vec![(S3, Term(2))],
                "the leaders after S2's vote from term 1 has reached S1",
            );
        });
    });
}

#[test]
fn votes_of_two_elections_do_not_add_up() {
    grade("G-I1 ElectionSafety", |t| {
        t.script(&manual(1, &FIVE), ElectionSafety::default(), |w| {
            w.hold_all();
            w.fire(S1, &ELECTION);
            w.deliver(S1, S2, is_request_vote);
            w.deliver(S2, S1, is_granted);
            // That's one of the two votes that S1 needs. It gets another one in term 2.
            w.fire(S1, &ELECTION);
            w.deliver(S1, S3, |m| m.term().0 == 2);
            w.deliver(S3, S1, is_granted);
            w.fire(S4, &ELECTION);
            w.fire(S4, &ELECTION);
            for voter in [S2, S5] {
                w.deliver(S4, voter, |m| m.term().0 == 2);
                w.deliver(voter, S4, is_granted);
            }
            let all = leaders(w, &FIVE);
            w.same_leaders(
                all,
                vec![(S4, Term(2))],
                "the leaders when S2 and S5 have voted for S4 in term 2, and S3 for S1",
            );
        });
    });
}

#[test]
fn a_duplicate_vote_counts_once() {
    grade("G-I1 ElectionSafety", |t| {
        t.script(&manual(1, &FIVE), ElectionSafety::default(), |w| {
            w.duplicate_next(S2, S1, ms(3));
            for other in [S3, S4, S5] {
                w.cut_link(S1, other);
            }
            w.fire(S1, &ELECTION);
            w.run_for(MOMENT);
            w.same_leaders(
                leaders(w, &FIVE),
                vec![],
                "the leaders when S1 has its own vote and two copies of S2's",
            );
            w.cut_link(S3, S1);
            w.fire(S3, &ELECTION);
            w.run_for(MOMENT);
            w.same_leaders(
                leaders(w, &FIVE),
                vec![(S3, Term(1))],
                "the leaders when S3 has three of five votes",
            );
        });
    });
}

#[test]
fn a_rejected_candidate_does_not_delay_the_election() {
    grade("G-I10 StableLeader", |t| {
        // S1 has the shortest timeout and a log with which it cannot win.
        let mut scene = staggered(1, &[(S1, 150), (S2, 250), (S3, 350)]);
        for (place, log) in scene.places.iter_mut().zip([&[1][..], &[1, 1], &[1, 1]]) {
            let cfg = Config { initial_log: entries(1, log), ..(*place.cfg).clone() };
            place.cfg = cfg.into();
        }
        t.script(&scene, ElectionSafety::default(), |w| {
            let soon = w.run_until(ms(3_000), |w| !leaders(w, &THREE).is_empty());
            w.expect(soon, "there was no leader for 3 s, even though a majority would vote for S2");
            w.same_leaders(
                leaders(w, &[S1]),
                vec![],
                "whether S1 leads even though its log is missing an entry",
            );
            let now = leaders(w, &THREE);
            w.run_for(ms(3_500));
            w.same_leaders(leaders(w, &THREE), now, "the leaders 3.5 s later");
        });
    });
}

#[test]
fn a_voter_gives_its_candidate_time_to_win() {
    grade("G-I10 StableLeader", |t| {
        let mut scene = staggered(1, &[(S1, 150), (S2, 160), (S3, 350)]);
        scene.delay = ms(6)..ms(7);
        t.script(&scene, ElectionSafety::default(), |w| {
            // S2 votes for S1 at 156 ms. Its own timeout would have passed at 160 ms.
            w.run_for(ms(200));
            w.same_leaders(
                leaders(w, &THREE),
                vec![(S1, Term(1))],
                "the leaders at 200 ms; S2 voted for S1 at 156 ms, and its own timeout would have \
                 ended at 160 ms",
            );
        });
    });
}

#[test]
fn after_a_split_vote_the_next_elections_start_at_different_times() {
    grade("G-I10 StableLeader", |t| {
        t.script(&cluster(1, &THREE), ElectionSafety::default(), |w| {
            for (server, draw) in [(S1, 170), (S2, 230), (S3, 290)] {
                w.next_within(server, &[ms(draw); 40]);
            }
            // All three time out at 150 ms, and each votes for itself.
            w.run_for(ms(155));
            w.same_leaders(
                leaders(w, &THREE),
                vec![],
                "the leaders after each server has voted for itself",
            );
            let soon = w.run_until(ms(3_000), |w| !leaders(w, &THREE).is_empty());
            w.expect(
                soon,
                "each server voted for itself at 150 ms, and then there was no leader for 3 s",
            );
        });
    });
}

#[test]
fn a_stale_leader_does_not_prevent_an_election() {
    grade("G-I10 StableLeader", |t| {
        let scene = staggered(1, &[(S1, 150), (S2, 250), (S3, 350)]);
        t.script(&scene, ElectionSafety::default(), |w| {
            w.run_for(ms(200));
            w.same_leaders(
                leaders(w, &THREE),
                vec![(S1, Term(1))],
                "the leaders after the first election",
            );
            // S1 can still send, but no longer receives anything.
            w.cut_link(S2, S1);
            w.cut_link(S3, S1);
            w.fire(S2, &ELECTION);
            w.run_for(MOMENT);
            let leading = leaders(w, &[S2]);
            w.same_leaders(
                leading,
                vec![(S2, Term(2))],
                "the leader after S2 has started an election",
            );
            w.crash(S2);
            // S3 receives only heartbeats from term 1. If they restarted its timer, there would
            // never be a leader.
            w.heal_link(S3, S1);
            w.run_for(ms(800));
            let leading = leaders(w, &[S1, S3]);
            let newest = leading.iter().map(|(_, term)| term.0).max();
            w.expect(
                newest > Some(2),
                format!(
                    "the leader of term 2 crashed, and 800 ms later nobody leads a later term. The \
                     leaders: {:?}",
                    Leaders(&leading)
                ),
            );
        });
    });
}

/// All servers draw 299 ms again and again, so no election has a winner.
fn the_longest_timeout_is_drawn_too(t: &mut sim::Test) {
    t.script(&cluster(1, &THREE), ElectionSafety::default(), |w| {
        for server in THREE {
            w.next_within(server, &[ms(299); 80]);
        }
        w.run_for(ms(155));
        for term in 1..=5 {
            for server in THREE {
                let seen = see(w, server).current_term;
                w.same(
                    seen,
                    Term(term),
                    format!("{server}: its term 5 ms after it started an election"),
                );
            }
            w.run_for(ms(289));
            for server in THREE {
                let seen = see(w, server).current_term;
                let case = format!(
                    "{server}: its term 294 ms after it started an election with a timeout of 299 \
                     ms"
                );
                w.same(seen, Term(term), case);
            }
            w.run_for(ms(10));
        }
    });
}

/// Some elections have no winner. Then `first` draws a short timeout, and the others long ones.
fn whoever_draws_the_least_leads(t: &mut sim::Test, first: Addr) {
    t.script(&cluster(1, &THREE), ElectionSafety::default(), |w| {
        for server in THREE {
            w.next_within(server, &[ms(200); 4]);
            let own = if server == first { ms(160) } else { ms(240 + 10 * u64::from(server.0)) };
            w.next_within(server, &[own; 40]);
        }
        w.run_until(ms(3_000), |w| !leaders(w, &THREE).is_empty());
        let seen: Vec<Addr> = leaders(w, &THREE).into_iter().map(|(server, _)| server).collect();
        let case = format!("the leader when {first} has the shortest timeout after split votes");
        w.same(seen, vec![first], case);
    });
}

#[test]
fn each_timeout_is_drawn_from_the_whole_range() {
    grade("G-I10 StableLeader", |t| {
        the_longest_timeout_is_drawn_too(t);
        for first in THREE {
            whoever_draws_the_least_leads(t, first);
        }

        let mut server = one(&THREE, &[]);
        server.fire(ELECTION);
        server.hear(S2, vote(1, true));
        server.hear(S3, vote(2, false));
        expect_random_timeout(t, &server, "when it stepped down");
    });
}
