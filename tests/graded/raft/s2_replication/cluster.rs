//! Replication among several servers.

use super::*;

#[test]
fn three_servers_agree_on_a_log() {
    grade("G-I13 Progress", |t| {
        let scene = staggered(2, &[(S1, 150), (S2, 250), (S3, 350)]);
        t.script(&scene, (Safety::default(), Told::default()), |w| {
            let watches = THREE.map(|s| w.op(s, Op::Watch));
            w.run_for(ms(200));
            for text in ["a", "b", "c"] {
                propose(w, S1, text);
                w.run_for(ms(80));
            }
            for (server, watch) in THREE.into_iter().zip(watches) {
                let seen = told(w, watch);
                w.same(
                    seen,
                    vec!["a".into(), "b".into(), "c".into()],
                    format!("the committed commands that {server} has reported"),
                );
                let is_role = |ret: &&Ret| matches!(ret, Ret::Role { .. });
                let role = w.answers(watch).into_iter().rfind(is_role).cloned();
                let wanted = Ret::Role { leader: Some(S1), term: Term(1), mine: server == S1 };
                w.same(role, Some(wanted), format!("the last role that {server} has reported"));
            }
            let id = w.op(S2, Op::Propose("d".into()));
            let seen = w.answer(id).cloned();
            w.same(
                seen,
                Some(Ret::NotLeader { hint: Some(S1) }),
                "the reply from S2, which follows S1, to a command",
            );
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
fn a_second_leader_continues_the_log() {
    grade("G-I13 Progress", |t| {
        t.script(&manual(2, &THREE), (Safety::default(), Told::default()), |w| {
            let watches = THREE.map(|s| w.op(s, Op::Watch));
            elect(w, S1);
            for n in 0..40 {
                // Propose in batches, so that one reply commits many entries.
                propose(w, S1, &format!("{n}"));
                if n % 13 == 12 {
                    beat(w, S1);
                }
            }
            beat(w, S1);
            elect(w, S2);
            propose(w, S2, "more");
            beat(w, S2);
            let wanted: Vec<String> =
                (0..40).map(|n| format!("{n}")).chain(["more".into()]).collect();
            for (server, watch) in THREE.into_iter().zip(watches) {
                let seen = told(w, watch);
                w.same(
                    seen,
                    wanted.clone(),
                    format!("the committed commands that {server} has reported"),
                );
            }
        });
        reports::each_entry_is_reported_before_the_role(t);
    });
}

/// S1 is cut off, and S3 is connected again.
fn s3_comes_back(w: &mut Play) {
    w.isolate(S1);
    w.heal_link(S2, S3);
    w.heal_link(S3, S2);
}

#[test]
fn copies_alone_do_not_commit_an_entry_from_an_earlier_term_figure_8() {
    grade("G-I5 StateMachineSafety", |t| {
        let invariants = (StateMachineSafety::default(), LogMatching::default());
        t.script(&manual(2, &THREE), invariants, |w| {
            up_to_figure_8(w);
            // Figure 8: S3 still can, and does, overwrite e2.
            s3_comes_back(w);
            lead(w, S3, 5);
            propose(w, S3, "e4");
            beat(w, S3);
            catches_up(
                w,
                commands(&see(w, S2)),
                vec!["e3".to_string(), "e4".to_string()],
                "S2's log at the end",
            );
            commits(
                w,
                S3,
                Index(2),
                "S3's commit index after a majority has an entry from its own term",
            );
        });
    });
}

#[test]
fn an_entry_from_an_earlier_term_is_committed_along_with_a_new_one() {
    grade("G-I4 LeaderCompleteness", |t| {
        let invariants = (LeaderCompleteness::default(), StateMachineSafety::default());
        t.script(&manual(2, &THREE), invariants, |w| {
            up_to_figure_8(w);
            propose(w, S1, "e4");
            beat(w, S1);
            commits(
                w,
                S1,
                Index(2),
                "S1's commit index after a majority has e4, an entry from S1's term",
            );
            s3_comes_back(w);
            beat(w, S3);
            stand(w, S3);
            w.same_leaders(
                leaders(w, &[S3]),
                vec![],
                "whether S3 leads even though it's missing the committed entry e4",
            );
            lead(w, S2, 6);
            beat(w, S2);
            let wanted = vec!["e2".to_string(), "e4".to_string()];
            catches_up(w, commands(&see(w, S3)), wanted, "S3's log at the end");
        });
    });
}

/// Sets up diverging logs. S1 has entries a, b and c from term 1, but was cut off after it
/// replicated a. S2 leads term 2 with a, d and e, which S2 and S3 have committed.
fn a_divergent_log(w: &mut Play) {
    elect(w, S1);
    propose(w, S1, "a");
    beat(w, S1);
    w.isolate(S1);
    propose(w, S1, "b");
    propose(w, S1, "c");
    elect(w, S2);
    propose(w, S2, "d");
    propose(w, S2, "e");
    beat(w, S2);
    commits(w, S2, Index(3), "S2's commit index after S3 has acknowledged d and e");
}

#[test]
fn a_heartbeat_commits_no_more_than_it_proves() {
    grade("G-I5 StateMachineSafety", |t| {
        t.script(&manual(2, &THREE), StateMachineSafety::default(), |w| {
            a_divergent_log(w);
            w.hold(S2, S1);
            w.heal();
            w.fire(S2, &HEARTBEAT);
            w.deliver(S2, S1, is_append);
            // A heartbeat may also bring the entries that S1 is missing.
            if commands(&see(w, S1)).get(1).is_some_and(|second| second == "b") {
                w.same(
                    see(w, S1).commit_index.0.min(2),
                    1,
                    "S1's commit index, which may be at most 1 because its second entry differs \
                     from the leader's",
                );
            }
            w.release(S2, S1);
            beat(w, S2);
            let wanted = ["a", "d", "e"].map(String::from).to_vec();
            catches_up(w, commands(&see(w, S1)), wanted, "S1's log at the end");
            commits(w, S1, Index(3), "S1's commit index at the end");
        });
    });
}

#[test]
fn a_rejected_request_does_not_commit_anything() {
    grade("G-I5 StateMachineSafety", |t| {
        t.script(&manual(2, &THREE), StateMachineSafety::default(), |w| {
            a_divergent_log(w);
            w.heal_link(S2, S3);
            // Elect a leader whose first request doesn't match S1's log.
            elect(w, S3);
            propose(w, S3, "f");
            beat(w, S3);
            commits(w, S3, Index(4), "S3's commit index after S2 has acknowledged f");
            w.hold(S3, S1);
            w.heal();
            w.fire(S3, &HEARTBEAT);
            w.deliver(S3, S1, is_append);
            w.run_for(MOMENT);
            w.release(S3, S1);
            beat(w, S3);
            let wanted = ["a", "d", "e", "f"].map(String::from).to_vec();
            catches_up(w, commands(&see(w, S1)), wanted, "S1's log at the end");
        });
    });
}

#[test]
fn a_late_request_does_not_shorten_the_log() {
    grade("G-I4 LeaderCompleteness", |t| {
        let invariants = (LeaderCompleteness::default(), StateMachineSafety::default());
        t.script(&manual(2, &THREE), invariants, |w| {
            elect(w, S1);
            w.isolate(S3);
            // S2 gets the request with x twice, and the duplicate is late.
            w.duplicate_next(S1, S2, ms(150));
            propose(w, S1, "x");
            w.fire(S1, &HEARTBEAT);
            w.run_for(MOMENT);
            w.hold(S2, S1);
            propose(w, S1, "y");
            w.fire(S1, &HEARTBEAT);
            w.run_for(MOMENT);
            // S1 commits both, but S2 doesn't find out.
            w.cut_link(S1, S2);
            w.release(S2, S1);
            w.run_for(MOMENT);
            commits(w, S1, Index(2), "S1's commit index after S2 has acknowledged both entries");
            w.run_for(ms(200));
            w.isolate(S1);
            w.heal_link(S2, S3);
            w.heal_link(S3, S2);
            elect(w, S2);
            propose(w, S2, "z");
            beat(w, S2);
            let wanted = ["x", "y", "z"].map(String::from).to_vec();
            catches_up(w, commands(&see(w, S3)), wanted, "S3's log, now that S2 is the leader");
        });
    });
}

/// A leader that was replaced continues to send. If this prevented elections, there might never be
/// a leader again.
fn an_old_leader_keeps_nobody_from_standing(t: &mut sim::Test) {
    for stands in [false, true] {
        let mut server = one(S2, &FIVE, &[1, 1]);
        server.hear(S3, append(4, (2, 1), Vec::new(), 0));
        if stands {
            server.fire(ELECTION);
        }
        let before = server.view();
        for (term, news) in [(1, 0), (3, 0), (3, 1)] {
            server.hear(S1, append(term, (2, 1), entries(3, &[3][..news]), 2));
            let case = format!(
                "a {:?} in term {:?} receives a request from the leader of term {term}",
                before.role, before.current_term
            );
            t.same(server.view(), before.clone(), format!("{case}: its state"));
            t.same(
                server.timer_reset,
                false,
                format!("{case}: whether its election timer restarts"),
            );
        }
    }
}

#[test]
fn a_late_request_from_an_old_leader_is_rejected() {
    grade("G-I3 LogMatching", |t| {
        an_old_leader_keeps_nobody_from_standing(t);
        t.script(&manual(2, &THREE), Safety::default(), |w| {
            elect(w, S1);
            propose(w, S1, "a");
            beat(w, S1);
            w.hold(S1, S2);
            w.hold(S1, S3);
            propose(w, S1, "b");
            w.run_for(MOMENT);
            elect(w, S2);
            propose(w, S2, "c");
            beat(w, S2);
            let before = see(w, S3);
            w.release(S1, S3);
            w.release(S1, S2);
            w.run_for(MOMENT);
            w.same(see(w, S3), before, "S3's state in term 2, after a request from term 1");
            beat(w, S2);
            let wanted = ["a", "c"].map(String::from).to_vec();
            catches_up(w, commands(&see(w, S2)), wanted, "S2's log at the end");
            all_agree(w, S2, &THREE);
        });
    });
}

#[test]
fn a_reply_from_an_earlier_term_does_not_count() {
    grade("G-I6 Monotonic", |t| {
        t.script(&manual(2, &FIVE), (MatchIndex::default(), LeaderCompleteness::default()), |w| {
            elect(w, S1);
            // S2's reply to x1 and x2 is delayed for a long time.
            for other in [S3, S4, S5] {
                w.cut_link(S1, other);
            }
            w.hold(S2, S1);
            propose(w, S1, "x1");
            w.run_for(MOMENT);
            w.deliver(S2, S1, is_match);
            propose(w, S1, "x2");
            w.run_for(MOMENT);
            w.heal();
            // S3 leads term 2 and puts z in place of x1, at S1 and S2.
            w.cut_link(S3, S2);
            w.cut_link(S3, S1);
            elect(w, S3);
            for other in [S4, S5] {
                w.cut_link(S3, other);
            }
            w.heal_link(S3, S2);
            w.heal_link(S3, S1);
            propose(w, S3, "z");
            beat(w, S3);
            let z = vec!["z".to_string()];
            catches_up(w, commands(&see(w, S2)), z.clone(), "S2's log at the end");
            catches_up(w, commands(&see(w, S1)), z, "S1's log");
            w.isolate(S3);
            // S1 leads again. The old answer says that S2 has two entries.
            w.cut_link(S2, S1);
            elect(w, S1);
            w.heal_link(S2, S1);
            w.cut_link(S1, S2);
            propose(w, S1, "y");
            w.release(S2, S1);
            w.run_for(MOMENT);
            let of_s2 = |w: &Play| {
                let view = see(w, S1);
                view.match_index.iter().find(|(s, _)| *s == S2).map_or(0, |(_, i)| i.0)
            };
            w.expect(
                of_s2(w) < 2,
                "S1 leads term 3, but it counted an acknowledgment that S2 sent in term 1",
            );
            w.heal_link(S1, S2);
            beat(w, S1);
            w.same(of_s2(w), 2, "the match index of S2 after it has answered in this term");
        });
    });
}

#[test]
fn an_old_leaders_uncommitted_entries_are_replaced() {
    grade("G-I3 LogMatching", |t| {
        t.script(&manual(2, &FIVE), (Safety::default(), Told::default()), |w| {
            // Each of three leaders leaves entries that no other server has.
            for (leader, texts) in [(S1, ["a", "b"]), (S2, ["c", "d"]), (S3, ["e", "f"])] {
                elect(w, leader);
                w.isolate(leader);
                for text in texts {
                    propose(w, leader, text);
                }
                beat(w, leader);
            }
            w.heal();
            beat(w, S1);
            beat(w, S2);
            beat(w, S3);
            w.same_leaders(
                leaders(w, &FIVE),
                vec![(S3, Term(3))],
                "the leaders after S3's election for term 3",
            );
            let wanted = ["e", "f"].map(String::from).to_vec();
            for server in FIVE {
                catches_up(
                    w,
                    commands(&see(w, server)),
                    wanted.clone(),
                    format!("{server}: its log"),
                );
                commits(w, server, Index(2), format!("{server}: its commit index"));
            }
        });
    });
}
