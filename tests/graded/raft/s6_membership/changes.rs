//! Membership changes in a cluster.

use super::*;

#[test]
fn a_server_is_added_and_another_leaves() {
    grade("G-I11 UsableConfigs", |t| {
        t.script(&members(&THREE, &[S4]), all(), |w| {
            elect(w, S1);
            propose(w, S1, "a");
            beat(w, S1);
            change(w, S1, Change::AddLearner(S4));
            beat(w, S1);
            commits(w, S4, Index(3), "the commit index of the learner S4");
            change(w, S1, Change::Promote(S4));
            change(w, S1, Change::Remove(S2));
            propose(w, S1, "b");
            beat(w, S1);
            for server in [S1, S3, S4] {
                let seen = (voters(w, server), see(w, server).commit_index);
                catches_up(
                    w,
                    seen,
                    (vec![S1, S3, S4], Index(6)),
                    format!("the state of {server} (voters, commit index)"),
                );
            }
        });
    });
}

#[test]
fn a_learner_does_not_count_toward_a_commit() {
    grade("G-I4 LeaderCompleteness", |t| {
        t.script(&members(&THREE, &[S4, S5]), all(), |w| {
            elect(w, S1);
            beat(w, S1);
            change(w, S1, Change::AddLearner(S4));
            change(w, S1, Change::AddLearner(S5));
            let before = see(w, S1).commit_index;
            cut_between(w, S1, S2);
            cut_between(w, S1, S3);
            propose(w, S1, "a");
            beat(w, S1);
            w.same(
                see(w, S1).commit_index,
                before,
                "the commit index, when only S1 and two learners have the entry",
            );
            w.heal();
            beat(w, S1);
            commits(w, S1, before.next(), "the commit index, when the voters have the entry");
        });
        latest::a_learner_commits_nothing(t);
        latest::a_learner_confirms_no_read(t);
        latest::a_reply_from_outside_changes_nothing(t);
    });
}

/// S1 leads term 1 of four servers and removes S4, but no other server receives this entry. S1
/// restarts. S3 leads term 2 with the votes of S2 and S4. The messages that S3 sends as a leader
/// are held back.
fn a_change_that_nobody_has_heard_of(w: &mut Play) {
    elect(w, S1);
    propose(w, S1, "a");
    beat(w, S1);
    w.isolate(S1);
    w.op(S1, Op::Change(Change::Remove(S4)));
    w.run_for(MOMENT);
    w.same(voters(w, S1), vec![S1, S2, S3], "the voters according to S1's log");
    w.crash(S1);
    w.restart(S1);
    w.heal();
    for other in [S1, S2, S4] {
        hold_between(w, S3, other);
    }
    w.fire(S3, &ELECTION);
    for other in [S1, S2, S4] {
        w.deliver(S3, other, is_request_vote);
        w.run_for(ms(2));
    }
    for other in [S2, S4] {
        w.deliver(other, S3, is_granted);
    }
    w.run_for(ms(2));
    w.expect_of(
        STABLE_LEADER,
        see(w, S3).leads(),
        "S3 has votes from S2 and S4, but isn't the leader",
    );
}

#[test]
fn a_change_waits_for_an_entry_from_the_leaders_own_term() {
    grade("G-I11 UsableConfigs", |t| {
        t.script(&members(&FOUR, &[]), all(), |w| {
            a_change_that_nobody_has_heard_of(w);
            let id = w.op(S3, Op::Change(Change::Remove(S1)));
            // Now the messages from S3 arrive only at S4.
            cut_between(w, S3, S1);
            cut_between(w, S3, S2);
            for (from, to) in [(S1, S3), (S3, S1), (S3, S2)] {
                while w.waiting().iter().any(|(a, b, _)| (*a, *b) == (from, to)) {
                    w.lose(from, to, any);
                }
            }
            w.release_all();
            beat(w, S3);
            // S1 starts an election with the members in its own log.
            cut_between(w, S1, S3);
            cut_between(w, S1, S4);
            cut_between(w, S2, S4);
            lead_or_not(w, S1);
            propose_if_leading(w, S1, "b");
            propose_if_leading(w, S3, "c");
            w.heal();
            for _ in 0..3 {
                beat(w, S1);
                beat(w, S3);
            }
            let answer = w.answer(id).cloned();
            w.expect(
                !matches!(answer, Some(Ret::Changed { .. })),
                format!(
                    "S3 hasn't committed an entry from its own term, but it answered a change \
                     with {answer}",
                    answer = shown(&answer)
                ),
            );
        });
    });
}

/// `server` starts up to three elections, until it leads.
#[track_caller]
fn lead_or_not(w: &mut Play, server: Addr) {
    for _ in 0..3 {
        if !see(w, server).leads() {
            stand(w, server);
        }
    }
}

#[track_caller]
fn propose_if_leading(w: &mut Play, server: Addr, text: &str) {
    if see(w, server).leads() {
        w.op(server, Op::Propose(text.into()));
        beat(w, server);
    }
}

#[test]
fn every_order_of_events_around_a_change() {
    grade("G-I11 UsableConfigs", |t| {
        let scope = Scope::new()
            .budget(Budget { fires: 1, ..Budget::default() })
            .only_timers(|server, timer| server == S1 && same(timer, &ELECTION))
            .client([(S3, Op::Change(Change::Remove(S1)))]);
        let invariants =
            (UsableConfigs::default(), ElectionSafety::default(), StateMachineSafety::default());
        t.script(&members(&FOUR, &[]), invariants, |w| {
            a_change_that_nobody_has_heard_of(w);
            w.hold_all();
            w.lose(S1, S3, is_vote);
            w.lose(S3, S1, is_append);
            cut_between(w, S3, S1);
            cut_between(w, S1, S4);
            w.cut_link(S2, S3);
            w.explore(&scope);
        });
    });
}

#[test]
fn one_change_at_a_time() {
    grade("G-I11 UsableConfigs", |t| {
        t.script(&members(&FIVE, &[]), all(), |w| {
            elect(w, S1);
            beat(w, S1);
            for other in [S3, S4, S5] {
                cut_between(w, S1, other);
                cut_between(w, S2, other);
            }
            w.op(S1, Op::Change(Change::Remove(S5)));
            w.run_for(MOMENT);
            w.same(
                voters(w, S1),
                FOUR.to_vec(),
                "the voters according to S1's log, after a change has started",
            );
            let second = w.op(S1, Op::Change(Change::Remove(S4)));
            beat(w, S1);
            let answer = w.answer(second);
            let said = refused(answer);
            w.expect(
                said,
                format!(
                    "the first change at S1 is not committed, but the second was answered with \
                     {:?}",
                    w.answer(second)
                ),
            );
            stand(w, S3);
            propose_if_leading(w, S3, "a");
            propose_if_leading(w, S1, "b");
            w.heal();
            beat(w, S3);
        });
    });
}

#[test]
fn after_a_restart_the_members_are_those_in_the_log() {
    grade("G-I11 UsableConfigs", |t| {
        t.script(&members(&THREE, &[S4, S5]), all(), |w| {
            elect(w, S1);
            beat(w, S1);
            change(w, S1, Change::AddVoter(S4));
            change(w, S1, Change::AddVoter(S5));
            beat(w, S1);
            for a in [S2, S3] {
                for b in [S1, S4, S5] {
                    cut_between(w, a, b);
                }
                w.crash(a);
            }
            for a in [S2, S3] {
                w.restart(a);
            }
            lead_or_not(w, S2);
            w.same_leaders(
                leaders(w, &[S2]),
                vec![],
                "whether S2 leads when it can only reach one of the four other voters",
            );
            propose_if_leading(w, S1, "a");
            w.heal();
            let leader = if see(w, S1).leads() { S1 } else { S4 };
            lead_or_not(w, leader);
            beat(w, leader);
        });
        latest::a_candidate_asks_those_of_its_log(t);
        latest::the_latest_voters_elect(t);
        latest::the_latest_voters_commit(t);
        latest::a_membership_goes_with_its_entry(t);
    });
}

#[test]
fn a_leader_that_leaves_does_not_count_itself() {
    grade("G-I4 LeaderCompleteness", |t| {
        t.script(&members(&FOUR, &[]), all(), |w| {
            elect(w, S1);
            propose(w, S1, "a");
            beat(w, S1);
            for other in [S2, S3, S4] {
                w.hold(other, S1);
            }
            w.op(S1, Op::Change(Change::Remove(S1)));
            w.run_for(MOMENT);
            // All servers have the change. Later entries arrive only at S2.
            w.cut_link(S1, S3);
            w.cut_link(S1, S4);
            w.op(S1, Op::Propose("b".into()));
            w.run_for(MOMENT);
            // Keep only S2's last reply, which acknowledges both entries.
            let answers = |w: &Play| {
                let waiting = w.waiting();
                let of_s2 =
                    waiting.iter().filter(|(from, to, m)| (*from, *to) == (S2, S1) && is_match(m));
                of_s2.count()
            };
            while answers(w) > 1 {
                w.lose(S2, S1, is_match);
            }
            w.release(S2, S1);
            w.run_for(MOMENT);
            w.isolate(S1);
            w.isolate(S2);
            for other in [S3, S4] {
                heal_between(w, S3, other);
            }
            lead_or_not(w, S3);
            w.expect_of(
                STABLE_LEADER,
                see(w, S3).leads(),
                "S3 and S4 are a majority of the three voters, but S3 does not lead",
            );
            propose(w, S3, "c");
            beat(w, S3);
            w.release_all();
            w.heal();
            for _ in 0..2 {
                beat(w, S3);
            }
        });
        latest::a_voter_that_leaves_may_stand(t);
        latest::a_learner_does_not_stand(t);
        latest::a_leader_commits_nothing_alone(t);
    });
}

#[test]
fn a_removed_leader_steps_down() {
    grade("G-I10 StableLeader", |t| {
        t.script(&members(&THREE, &[]), all(), |w| {
            elect(w, S1);
            propose(w, S1, "a");
            beat(w, S1);
            let id = w.op(S1, Op::Change(Change::Remove(S1)));
            beat(w, S1);
            let answer = reply(w, S1, id, "its own removal");
            let done = matches!(answer, Ret::Changed { .. });
            w.expect(
                done,
                format!(
                    "S1 leads, but it answered its own removal with {answer}",
                    answer = shown(&answer)
                ),
            );
            w.same_leaders(
                leaders(w, &[S1]),
                vec![],
                "S1 should step down after its removal. The leader",
            );
            let more = w.op(S1, Op::Propose("b".into()));
            let answer = w.answer(more).cloned();
            let gone = matches!(answer, Some(Ret::NotLeader { .. }));
            w.expect(
                gone,
                format!(
                    "S1 was removed, but it answered a command with {answer}",
                    answer = shown(&answer)
                ),
            );
            for server in [S2, S3] {
                w.same(voters(w, server), vec![S2, S3], "the voters after the removal of S1");
            }
            lead_or_not(w, S2);
            propose(w, S2, "c");
            beat(w, S2);
            let seen = [S2, S3].map(|s| see(w, s).commit_index);
            w.same(
                seen,
                [Index(5); 2],
                "the commit indexes of S2 and S3, which continue without S1",
            );
        });
    });
}

#[test]
fn a_removed_server_that_lost_its_disk_does_not_return() {
    grade("G-I7 DurableVote", |t| {
        t.script(
            &members(&THREE, &[]),
            (ElectionSafety::default(), StateMachineSafety::default()),
            |w| {
                elect(w, S1);
                propose(w, S1, "a");
                beat(w, S1);
                change(w, S1, Change::Remove(S2));
                w.crash(S2);
                w.restart_with_amnesia(S2);
                for again in [Change::AddVoter(S2), Change::AddLearner(S2)] {
                    let id = w.op(S1, Op::Change(again));
                    beat(w, S1);
                    let answer = w.answer(id);
                    let said = refused(answer);
                    w.expect(
                        said,
                        format!(
                            "S2 was removed and has lost its disk, but {again:?} was answered \
                             with {}",
                            shown(&w.answer(id))
                        ),
                    );
                }
            },
        );
    });
}

#[test]
fn a_new_server_gets_the_members_with_the_snapshot() {
    grade("G-I12 SnapshotLabel", |t| {
        t.script(&members(&THREE, &[S4]), all(), |w| {
            let watch = w.op(S1, Op::Watch);
            elect(w, S1);
            beat(w, S1);
            change(w, S1, Change::AddLearner(S4));
            w.isolate(S4);
            change(w, S1, Change::Promote(S4));
            change(w, S1, Change::Remove(S3));
            propose(w, S1, "a");
            beat(w, S1);
            w.expect_of(
                PROGRESS,
                !w.answers(watch).is_empty(),
                "S1 hasn't reported anything to its state machine",
            );
            let (index, image) = (see(w, S1).last_applied, "image".into());
            w.op(S1, Op::Compact { index, image });
            w.run_for(MOMENT);
            w.heal();
            w.isolate(S2);
            for _ in 0..4 {
                beat(w, S1);
            }
            catches_up(
                w,
                voters(w, S4),
                vec![S1, S2, S4],
                "the voters according to S4's log, after it got a snapshot",
            );
            w.same(see(w, S4).snapshot_index, index, "the last index in S4's snapshot");
            w.crash(S1);
            w.crash(S4);
            w.restart(S1);
            w.restart(S4);
            for server in [S1, S4] {
                w.same(voters(w, server), vec![S1, S2, S4], "the voters after a restart");
            }
            lead_or_not(w, S4);
            propose(w, S4, "b");
            beat(w, S4);
            commits(
                w,
                S1,
                see(w, S4).last_index(),
                "S1's commit index when S1 and S4, out of three voters, have all entries",
            );
        });
        snapshots::labels_follow_the_changes(t);
        change_rules::a_change_waits_for_the_entries_before_it(t);
    });
}
