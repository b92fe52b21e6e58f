//! Votes and entries survive a crash.

use super::*;

#[test]
fn three_servers_with_disks_agree() {
    grade("G-I13 Progress", |t| {
        let scene = staggered(3, &[(S1, 150), (S2, 250), (S3, 350)]);
        t.script(&scene, (Safety::default(), Told::default()), |w| {
            let watches = THREE.map(|s| w.op(s, Op::Watch));
            w.run_for(ms(200));
            for text in ["a", "b", "c"] {
                propose(w, S1, text);
                w.run_for(ms(80));
            }
            let wanted = ["a", "b", "c"].map(String::from).to_vec();
            for (server, watch) in THREE.into_iter().zip(watches) {
                let seen = told(w, watch);
                w.same(
                    seen,
                    wanted.clone(),
                    format!("the committed commands that {server} has reported"),
                );
            }
            w.expect(w.count_syncs(S2) > 0, "S2 acknowledged entries without syncing them");
        });
    });
}

#[test]
fn a_restart_loses_nothing() {
    grade("G-I7 DurableVote", |t| {
        t.script(&manual(3, &THREE), (Safety::default(), Told::default()), |w| {
            elect(w, S1);
            for text in ["a", "b", "c"] {
                propose(w, S1, text);
            }
            beat(w, S1);
            for round in 0..3 {
                let before = THREE.map(|s| see(w, s));
                w.run_for(ms(100));
                for server in THREE {
                    w.crash(server);
                }
                for (server, before) in THREE.into_iter().zip(before) {
                    w.restart(server);
                    let after = see(w, server);
                    w.same(
                        after.current_term,
                        before.current_term,
                        format!("{server}: its term after a restart"),
                    );
                    w.same(
                        after.voted_for,
                        before.voted_for,
                        format!("{server}: its vote after a restart"),
                    );
                    w.same(
                        commands(&after),
                        commands(&before),
                        format!("{server}: its log after a restart"),
                    );
                    w.same(
                        after.role,
                        Role::Follower,
                        format!("{server}: its role after a restart"),
                    );
                    let text = format!("the commit index of {server} rose during its restart");
                    w.expect(after.commit_index.0 <= before.commit_index.0, text);
                }
                let watches = THREE.map(|s| w.op(s, Op::Watch));
                let leader = [S2, S3, S1][round];
                elect(w, leader);
                propose(w, leader, &format!("{round}"));
                beat(w, leader);
                for (server, watch) in THREE.into_iter().zip(watches) {
                    let seen = told(w, watch);
                    let wanted = commands(&see(w, leader));
                    w.same(
                        seen,
                        wanted,
                        format!(
                            "the committed commands that {server} has reported since its restart"
                        ),
                    );
                }
            }
        });
        a_boot_finds_what_was_saved(t);
    });
}

fn a_boot_finds_what_was_saved(t: &mut sim::Test) {
    let cfg = Config { initial_log: entries(1, &[1, 1]), ..Config::of_stage(3, THREE) };
    let mut server = One::boot(S2, cfg.clone());
    server.hear(S1, append(2, (2, 1), entries(3, &[2]), 0));
    server.files.0.insert("etcd".into(), b"not Raft's".to_vec().into());

    let again = One::boot_from(S2, cfg, server.files.clone());
    let text = "the log after a restart, when the server started with [1, 1] and got a third entry";
    t.same(terms(&again.view()), vec![1, 1, 2], text);
    let text = "the commit index after a restart, when none of the saved entries is committed";
    t.same(again.view().commit_index, Index(0), text);
    let text = "the server didn't sync its files when it booted, although what it has read may \
         only be in the page cache";
    t.check(again.syncs > 0, text);
    let is_kept = again.files.0.get("etcd") == server.files.0.get("etcd");
    t.check(is_kept, "the server changed a file that isn't its own when it booted");
}

#[test]
fn a_vote_survives_a_crash_at_any_moment() {
    grade("G-I7 DurableVote", |t| {
        for older in [false, true] {
            for k in 0..EFFECTS {
                let invariants =
                    (DurableVote::default(), ElectionSafety::default(), Monotonic::default());
                t.script(&manual(3, &THREE), invariants, |w| {
                    if older {
                        // Hold an election first, so that there's a vote from an older term to
                        // confuse with the new one.
                        elect(w, S3);
                        w.run_for(MOMENT);
                    }
                    w.isolate(S3);
                    w.crash_at_effect(S2, k);
                    w.fire(S1, &ELECTION);
                    w.run_for(MOMENT);
                    reboot(w, S2);
                    w.heal();
                    // S3 does not know this, and starts an election in the same term.
                    w.cut_link(S1, S3);
                    w.cut_link(S3, S1);
                    lead_or_lose(w, S3, see(w, S1).current_term);
                    w.heal();
                    lead_on(w, S2);
                });
            }
        }
    });
}

/// Has `server` start elections until it reaches `term`. It doesn't have to win.
#[track_caller]
fn lead_or_lose(w: &mut Play, server: Addr, term: Term) {
    if see(w, server).leads() {
        // It still leads an earlier term and hasn't heard of the later one, so restart it.
        w.crash(server);
        w.restart(server);
    }
    while see(w, server).current_term.0 < term.0 {
        w.fire(server, &ELECTION);
    }
    w.run_for(MOMENT);
}

#[test]
fn a_candidate_that_crashes_has_voted_for_itself() {
    grade("G-I7 DurableVote", |t| {
        for k in 0..EFFECTS {
            let invariants =
                (DurableVote::default(), ElectionSafety::default(), Monotonic::default());
            t.script(&manual(3, &THREE), invariants, |w| {
                w.crash_at_effect(S1, k);
                w.fire(S1, &ELECTION);
                w.run_for(MOMENT);
                reboot(w, S1);
                // S2 starts an election in the same term, if it does not know this term yet.
                w.fire(S2, &ELECTION);
                w.run_for(MOMENT);
                lead_on(w, S3);
            });
        }
    });
}

#[test]
fn acknowledged_entries_survive_a_crash_at_any_moment() {
    grade("G-I4 LeaderCompleteness", |t| {
        for k in 0..EFFECTS {
            for texts in [1, 3] {
                let invariants = (
                    LeaderCompleteness::default(),
                    StateMachineSafety::default(),
                    LogMatching::default(),
                );
                t.script(&manual(3, &THREE), invariants, |w| {
                    elect(w, S1);
                    w.isolate(S3);
                    propose(w, S1, "a");
                    beat(w, S1);
                    w.crash_at_effect(S2, k);
                    for n in 0..texts {
                        propose(w, S1, &format!("{n}"));
                    }
                    w.run_for(MOMENT);
                    reboot(w, S2);
                    // S2 and S3 have to keep what S1 committed, even without S1.
                    w.crash(S1);
                    w.heal();
                    lead_on(w, S2);
                    w.restart(S1);
                    propose(w, S2, "last");
                    beat(w, S2);
                    all_agree(w, S2, &THREE);
                });
            }
        }
    });
}

#[test]
fn a_reply_waits_for_the_disk() {
    grade("G-I7 DurableVote", |t| {
        t.script(&manual(3, &THREE), Safety::default(), |w| {
            elect(w, S1);
            w.isolate(S3);
            w.slow_sync(S2);
            propose(w, S1, "a");
            w.run_for(MOMENT);
            w.same(
                see(w, S1).commit_index,
                Index(0),
                "S1's commit index while S2's disk is still busy",
            );
            w.same(
                w.count_sent(S2, S1, is_match),
                w.count_sent(S2, S1, |m| acknowledged(m).is_some_and(|a| a.1.0 == 0)),
                "the number of acknowledgments from S2 while its disk is busy (only empty ones \
                 may go out)",
            );
            w.finish_sync(S2);
            beat(w, S1);
            commits(w, S1, Index(1), "S1's commit index after S2's disk is ready");
        });
        // The leader's own copy doesn't count until it's on disk either, no matter what another
        // server acknowledges in the meantime.
        for (servers, cluster) in [(&THREE[..], "three"), (&[S1], "one")] {
            let mut leader = One::boot(S1, Config::of_stage(3, servers.iter().copied()));
            leader.fire(ELECTION);
            let other = servers.get(1);
            if let Some(other) = other {
                leader.hear(*other, vote(1, true));
            }
            leader.slow_disk = true;
            for text in ["a", "b"] {
                leader.ask(Op::Propose(text.into()));
            }
            if let Some(other) = other {
                leader.hear(*other, matched(1, 2));
            }
            let text =
                format!("a cluster of {cluster}: the commit index of a leader whose disk has");
            let entries = ["neither of two entries", "the first of two entries", "both"];
            for (commit, which) in (0..).zip(entries) {
                let seen = leader.view().commit_index;
                t.same(seen, Index(commit), format!("{text} {which}"));
                leader.disk_is_ready();
            }
        }
    });
}

#[test]
fn a_leader_that_crashes_at_any_moment_loses_nothing() {
    grade("G-I4 LeaderCompleteness", |t| {
        for k in 0..EFFECTS {
            let invariants = (
                LeaderCompleteness::default(),
                StateMachineSafety::default(),
                LogMatching::default(),
            );
            t.script(&manual(3, &THREE), invariants, |w| {
                elect(w, S1);
                w.isolate(S3);
                propose(w, S1, "a");
                beat(w, S1);
                w.crash_at_effect(S1, k);
                w.op(S1, Op::Propose("b".into()));
                w.run_for(MOMENT);
                reboot(w, S1);
                w.run_for(MOMENT);
                w.crash(S2);
                w.heal();
                // S2 may have b, and S1 may have lost it. S1 and S3 may continue without it.
                lead_on(w, S1);
                propose(w, S1, "c");
                beat(w, S1);
                w.restart(S2);
                beat(w, S1);
                all_agree(w, S1, &THREE);
            });
        }
    });
}

#[test]
fn overwritten_entries_do_not_come_back() {
    grade("G-I3 LogMatching", |t| {
        for k in 0..EFFECTS {
            t.script(&manual(3, &FIVE), Safety::default(), |w| {
                elect(w, S1);
                propose(w, S1, "a");
                beat(w, S1);
                // S1 and S2 get entries that the next leader, S3, doesn't have.
                w.partition(&[&[S1, S2], &[S3, S4, S5]]);
                for text in ["b", "c", "d"] {
                    propose(w, S1, text);
                }
                beat(w, S1);
                w.same(see(w, S2).log.len(), 4, "the length of S2's log");
                elect(w, S3);
                propose(w, S3, "new");
                beat(w, S3);
                w.crash_at_effect(S2, k);
                w.heal_link(S3, S2);
                w.heal_link(S2, S3);
                beat(w, S3);
                reboot(w, S2);
                beat(w, S3);
                w.crash(S2);
                w.restart(S2);
                beat(w, S3);
                w.same(commands(&see(w, S2)), commands(&see(w, S3)), "S2's log after two restarts");
                w.heal();
                w.crash(S3);
                lead_on(w, S2);
                w.restart(S3);
                propose(w, S2, "last");
                beat(w, S2);
                all_agree(w, S2, &FIVE);
            });
        }
    });
}

#[test]
fn figure_8_with_crashes() {
    grade("G-I5 StateMachineSafety", |t| {
        let invariants = (StateMachineSafety::default(), LogMatching::default());
        t.script(&manual(3, &THREE), invariants, |w| {
            // Recreate Figure 8 with three servers, using crashes and cut links.
            lead(w, S2, 1);
            lead(w, S1, 2);
            w.isolate(S1);
            propose(w, S1, "e2");
            w.run_for(MOMENT);
            w.crash(S1);
            lead(w, S3, 3);
            w.isolate(S3);
            propose(w, S3, "e3");
            w.run_for(MOMENT);
            w.restart(S1);
            w.heal_link(S1, S2);
            w.heal_link(S2, S1);
            lead(w, S1, 4);
            beat(w, S1);
            catches_up(
                w,
                commands(&see(w, S2)),
                vec!["e2".to_string()],
                "S2's log after S1 has sent e2",
            );
            w.crash(S1);
            w.heal();
            lead(w, S3, 5);
            propose(w, S3, "e5");
            beat(w, S3);
            w.restart(S1);
            beat(w, S3);
            let wanted = ["e3", "e5"].map(String::from).to_vec();
            catches_up(w, commands(&see(w, S3)), wanted, "S3's log at the end");
            all_agree(w, S3, &THREE);
        });
    });
}

#[test]
fn committed_entries_survive_when_a_majority_crashes() {
    grade("G-I4 LeaderCompleteness", |t| {
        let invariants = (LeaderCompleteness::default(), StateMachineSafety::default());
        t.script(&manual(3, &FIVE), invariants, |w| {
            elect(w, S1);
            for n in 0..5 {
                propose(w, S1, &format!("{n}"));
            }
            beat(w, S1);
            w.isolate(S5);
            propose(w, S1, "last");
            w.run_for(MOMENT);
            commits(
                w,
                S1,
                Index(6),
                "S1's commit index, when four of five servers have all six entries",
            );
            for server in [S1, S2, S3, S4] {
                w.crash(server);
            }
            w.heal();
            for server in [S2, S3] {
                w.restart(server);
            }
            stand(w, S5);
            stand(w, S5);
            w.same_leaders(
                leaders(w, &[S5]),
                vec![],
                "whether S5 leads even though it's missing a committed entry",
            );
            lead_on(w, S2);
            w.restart(S1);
            w.restart(S4);
            propose(w, S2, "more");
            beat(w, S2);
            for server in FIVE {
                let seen = (see(w, server).commit_index, see(w, server).log.len());
                catches_up(
                    w,
                    seen,
                    (Index(7), 7),
                    format!("the state of {server} (commit index, log length)"),
                );
            }
        });
    });
}
