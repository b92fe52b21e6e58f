//! Stage 6: consumer groups. Tests that each partition has one owner, and that only finished work
//! is committed.
//!
//! In these tests, messages arrive in order and the coordinator never restarts. The provided
//! coordinator covers both cases. It saves the generation, because a number that was used again
//! would make an old commit look current. It also drops a member's request if a later one has
//! arrived, because two commits from one owner can carry the same generation.

mod generations;

use crate::support::members::*;
use crate::support::*;
use dist_message_log::{
    Beat, Bytes, Caller, Cast, CastConfig, Generation, Group, GroupError, GroupMember, GroupReply,
    MemberId, Offset, Op, Phase, Position, Ret, Step, TopicPartition, Work, assign,
};
use node::{Addr, LocalTime, OpId};
use sim::explore::Scope;
use sim::{Ask, FaultKind, Faults, Scenario, Test, grade, ms};
use std::collections::BTreeMap;

fn at(millis: u64) -> LocalTime {
    LocalTime::from_micros(millis * 1_000)
}
fn orders(partition: u32) -> TopicPartition {
    TopicPartition::new("orders", partition)
}
fn ids(names: &[&str]) -> Vec<MemberId> {
    names.iter().map(|name| MemberId::from(*name)).collect()
}

#[test]
fn every_partition_has_one_owner() {
    grade("E-I6 GroupFence", |t| {
        for members in 1..=5 {
            for partitions in 0..=7 {
                shares_are_fair(t, members, partitions);
            }
        }
        generations::several_topics_are_shared(t);
    });
}

fn shares_are_fair(t: &mut Test, members: usize, partitions: u32) {
    let mut members = ids(&["a", "b", "c", "d", "e"][..members]);
    let mut partitions: Vec<_> = (0..partitions).map(orders).collect();
    let given = format!("{members:?} share {partitions:?}");
    let shares = assign(&members, &partitions);
    let mut owned: Vec<_> = shares.values().flatten().cloned().collect();
    owned.sort();
    t.check_eq(owned, partitions.clone(), format!("{given}: each partition should have one owner"));
    let all: Vec<_> = shares.keys().cloned().collect();
    t.check_eq(all, members.clone(), format!("{given}: each member should have an entry"));
    let counts = || shares.values().map(Vec::len);
    let fair = counts().max().unwrap_or(0) - counts().min().unwrap_or(0) <= 1;
    t.check(fair, format!("{given}: one member has at least two more than another: {shares:?}"));
    members.reverse();
    partitions.reverse();
    let sorted = |shares: BTreeMap<MemberId, Vec<TopicPartition>>| -> Vec<_> {
        let sort = |(id, mut owned): (MemberId, Vec<_>)| {
            owned.sort();
            (id, owned)
        };
        shares.into_iter().map(sort).collect()
    };
    let again = sorted(assign(&members, &partitions));
    t.check_eq(
        again,
        sorted(shares),
        format!("{given}: the result should not depend on the order"),
    );
}

/// Returns a member. `joining` is the ID of its request to join, if it has sent one.
fn member(session: u64, joining: Option<u64>) -> GroupMember {
    let mut member = GroupMember::new(at(0), ms(session), ms(2_000));
    member.protocols = vec![("even".into(), Bytes::from("orders"))];
    member.joining = joining.map(|id| Caller::Client(OpId::external(id)));
    member
}

/// A group in its third generation, led by `leader`.
fn joining(leader: &str, members: Vec<(&str, GroupMember)>) -> Group {
    let members = members.into_iter().map(|(id, member)| (MemberId::from(id), member));
    Group {
        phase: Phase::Joining,
        generation: Generation(3),
        members: members.collect(),
        leader: Some(MemberId::from(leader)),
        join_until: at(2_000),
        ..Group::default()
    }
}

#[test]
fn a_new_generation() {
    grade("E-I6 GroupFence", |t| {
        for (leader, wanted) in [("b", Some("b")), ("c", None), ("gone", None)] {
            let members = vec![
                ("a", member(300, Some(7))),
                ("b", member(500, Some(9))),
                ("c", member(300, None)),
            ];
            let mut group = joining(leader, members);
            let answers = group.finish_join(at(1_000));
            let who: Vec<_> = group.members.keys().cloned().collect();
            t.check_eq(who, ids(&["a", "b"]), "a and b have asked to join, and c has not");
            t.check_eq(group.generation, Generation(4), "the generation after 3");
            t.check_eq(group.phase, Phase::Syncing, "the leader has to send the assignments");
            let deadlines: Vec<_> = group.members.values().map(|m| m.deadline).collect();
            let text = "each deadline should be the member's own session timeout from now";
            t.check_eq(deadlines, vec![at(1_300), at(1_500)], text);
            let open = group.members.values().any(|m| m.joining.is_some());
            t.check(!open, "the join requests were answered, so none should be pending");
            let chosen = group.leader.clone().unwrap_or_else(|| MemberId::from("nobody"));
            t.check(
                ids(&["a", "b"]).contains(&chosen),
                format!("the leader should be a or b, but is {chosen}"),
            );
            if let Some(wanted) = wanted {
                t.check_eq(
                    chosen.clone(),
                    MemberId::from(wanted),
                    "the old leader is still a member",
                );
            }
            all_are_told(t, &answers, &chosen);
        }
        let mut group = joining("c", vec![("c", member(300, None))]);
        let answers = group.finish_join(at(2_000));
        t.check(
            answers.is_empty(),
            format!("nobody asked to join, but there are responses: {answers:?}"),
        );
        t.check(group.members.is_empty(), "c did not ask to join in time, so it should be removed");
        let state = (group.phase, group.leader);
        t.check_eq(state, (Phase::Empty, None), "a group without members (phase, leader)");
        generations::a_generation_keeps_the_offsets(t);
    });
}

/// Checks the responses to members a and b, whose requests had the IDs 7 and 9.
fn all_are_told(t: &mut Test, answers: &[(Caller, GroupReply)], chosen: &MemberId) {
    for (id, request) in [("a", 7), ("b", 9)] {
        let caller = Caller::Client(OpId::external(request));
        let to_it: Vec<_> = answers.iter().filter(|(to, _)| *to == caller).collect();
        t.check_eq(to_it.len(), 1, format!("{id} asked once, so it should get one response"));
        let GroupReply::Joined { member, generation, leader, members, .. } = &to_it[0].1 else {
            t.check(false, format!("{id} should be answered with Joined, not {:?}", to_it[0].1));
            continue;
        };
        let told = (member.clone(), *generation, leader.clone());
        let wanted = (MemberId::from(id), Generation(4), chosen.clone());
        t.check_eq(told, wanted, format!("what {id} receives: (member ID, generation, leader)"));
        let named: Vec<_> = members.iter().map(|(id, _)| id.clone()).collect();
        let wanted = if member == chosen { ids(&["a", "b"]) } else { Vec::new() };
        t.check_eq(named, wanted, format!("{id}: only the leader should get the member list"));
    }
    t.check_eq(answers.len(), 2, "only a and b asked, so only they should get a response");
}

#[test]
fn whose_commit_counts() {
    grade("E-I6 GroupFence", |t| {
        let (a, new) = (MemberId::from("a"), vec![(orders(0), Offset(5))]);
        for phase in [Phase::Joining, Phase::Syncing, Phase::Stable] {
            let mut group = joining("a", vec![("a", member(300, None))]);
            group.phase = phase;
            group.offsets = BTreeMap::from([(orders(0), Offset(3)), (orders(1), Offset(4))]);
            let before = group.offsets.clone();
            let refusals = [
                ("z", 3, Some(GroupError::UnknownMember), "z is not a member"),
                ("z", 2, None, "z is not a member, and its generation has ended"),
                ("a", 2, Some(GroupError::IllegalGeneration), "generation 2 has ended"),
                ("a", 4, Some(GroupError::IllegalGeneration), "there is no generation 4 yet"),
            ];
            for (id, generation, wanted, why) in refusals {
                let said = group.commit(&MemberId::from(id), Generation(generation), new.clone());
                t.check(said.is_err(), format!("{phase:?}: {why}, but the commit was accepted"));
                if let Some(wanted) = wanted {
                    t.check_eq(said, Err(wanted), format!("{phase:?}: {why}"));
                }
                t.check_eq(
                    &group.offsets,
                    &before,
                    format!("{phase:?}: a rejected commit should not change anything"),
                );
            }
            let said = group.commit(&a, Generation(3), new.clone());
            if phase == Phase::Syncing {
                let text = "member a has no partitions in the new generation yet, so its commit should fail";
                t.check(said.is_err(), text);
                t.check_eq(&group.offsets, &before, "a rejected commit should not change anything");
            } else {
                t.check_eq(said, Ok(()), format!("{phase:?}: member a still owns its partitions"));
                let wanted = BTreeMap::from([(orders(0), Offset(5)), (orders(1), Offset(4))]);
                t.check_eq(&group.offsets, &wanted, "member a committed 5 for the first partition");
            }
        }
        generations::a_commit_in_every_phase(t);
    });
}

/// Builds a member's position from how far it has fetched, handed records to the application,
/// handed them over before the last poll, and committed.
fn position([fetched, handed, handed_before, committed]: [u64; 4]) -> Position {
    let mut position = Position::at(Offset(fetched));
    position.handed = Offset(handed);
    position.handed_before = Offset(handed_before);
    position.committed = Offset(committed);
    position
}
fn work(positions: &[[u64; 4]]) -> Work {
    let positions = positions.iter().zip(0..).map(|(p, n)| (orders(n), position(*p)));
    Work { positions: positions.collect(), ..Work::default() }
}

/// A member's positions, the (partition, offset) pairs that it should commit, and the reason.
type Case = (&'static [[u64; 4]], &'static [(u32, u64)], &'static str);

#[test]
fn what_may_be_committed() {
    grade("E-I7 ProcessedBeforeCommit", |t| {
        let cases: [Case; 6] = [
            (&[[9, 6, 3, 0]], &[(0, 3)], "the application is still working on records 3 to 5"),
            (&[[9, 6, 6, 0]], &[(0, 6)], "the application has processed records 0 to 5"),
            (&[[9, 6, 6, 6]], &[], "everything that was processed is already committed"),
            (&[[9, 6, 3, 3]], &[], "nothing new was processed since the last commit"),
            (&[[5, 0, 0, 0]], &[], "the application has received nothing"),
            (
                &[[9, 9, 8, 7], [4, 4, 4, 4], [6, 5, 5, 0]],
                &[(0, 8), (2, 5)],
                "partitions 0 and 2 have something new to commit",
            ),
        ];
        for (positions, wanted, why) in cases {
            let mut seen = work(positions).to_commit();
            seen.sort();
            let wanted: Vec<_> = wanted.iter().map(|(p, o)| (orders(*p), Offset(*o))).collect();
            t.check_eq(seen, wanted, why);
        }
    });
}

#[test]
fn a_member_finishes_its_work_before_it_rejoins() {
    grade("E-I13 NoNeedlessRepeat", |t| {
        let next = |positions: &[[u64; 4]]| work(positions).before_join();
        let busy = "the application is still working on records that the next owner would repeat";
        t.check_eq(next(&[[9, 6, 3, 3]]), Step::Wait, busy);
        t.check_eq(next(&[[9, 6, 3, 3], [4, 4, 4, 4]]), Step::Wait, busy);
        t.check_eq(next(&[[4, 4, 4, 4], [9, 6, 3, 3]]), Step::Wait, busy);
        // Committing the finished records would be harmless, so only rule out joining.
        t.check(next(&[[9, 6, 3, 0]]) != Step::Join, busy);
        t.check(next(&[[9, 6, 3, 3], [4, 4, 4, 0]]) != Step::Join, busy);
        let done = "the application has finished, but the next owner does not know it yet";
        t.check_eq(next(&[[9, 6, 6, 3]]), Step::Commit, done);
        t.check_eq(next(&[[9, 6, 6, 6], [4, 4, 4, 0]]), Step::Commit, done);
        let certain = "all finished work is committed, and the other members are waiting";
        t.check_eq(next(&[[9, 6, 6, 6], [4, 4, 4, 4]]), Step::Join, certain);
        t.check_eq(next(&[]), Step::Join, "a member without partitions has nothing to finish");
    });
}

#[test]
fn a_busy_application_isnt_stuck() {
    grade("E-I12 Progress", |t| {
        let max_poll = ms(60_000);
        let beat = |positions: [u64; 4], since: u64| {
            let mut work = work(&[positions]);
            work.polled_at = at(1_000);
            work.beat(at(1_000 + since), max_poll)
        };
        let (busy, idle) = ([9, 6, 3, 3], [9, 6, 6, 3]);
        for since in [1, 30_000, 59_999] {
            let text =
                format!("the application has worked for {since} ms of the 60,000 ms allowed");
            t.check_eq(beat(busy, since), Beat::Send, text);
        }
        for since in [60_001, 3_600_000] {
            let text =
                format!("the application has held its records for {since} ms, so it is stuck");
            t.check_eq(beat(busy, since), Beat::Leave, text);
        }
        let text = "the application has no records, so it is idle, not stuck";
        t.check_eq(beat(idle, 3_600_000), Beat::Send, text);
        let late = |positions: &[[u64; 4]]| work(positions).beat(at(3_600_000), max_poll);
        t.check_eq(late(&[]), Beat::Send, "a member without partitions is not stuck");
        for positions in [[idle, busy], [busy, idle]] {
            let text =
                "the application has held records from one of its two partitions for an hour";
            t.check_eq(late(&positions), Beat::Leave, text);
        }
    });
}

/// Returns the checkers for the invariants that must hold in every run.
fn always() -> (OneOwner, ProcessedFirst) {
    Default::default()
}

#[test]
fn two_members_share_a_topic() {
    grade("E-I6 GroupFence", |t| {
        let all = (always(), NoRepeat::default());
        t.script(&consuming(&[A, B], 2), all, |w| {
            fill(w, S1, 2);
            fill(w, S2, 2);
            let got = consume(w, &[A], 4);
            let wanted = vec![(0, 0), (0, 1), (1, 0), (1, 1)];
            w.expect_eq(
                records(&got),
                wanted,
                "A is the only member, so it should get all records (partition, offset)",
            );
            w.op(A, Op::Poll);
            w.run_for(ms(150));
            w.op(B, Op::Poll);
            let shared = w.run_until(SESSION * 3, |w| {
                [A, B].iter().all(|member| owned(w, *member).len() == 1)
            });
            w.expect(shared, "A is idle and B has joined: each should own one partition");
            w.run_for(ms(150));
            fill(w, S1, 1);
            fill(w, S2, 1);
            let got = consume(w, &[A, B], 2);
            w.expect_eq(
                records(&got),
                vec![(0, 2), (1, 2)],
                "one new record in each partition (partition, offset)",
            );
            w.expect(got[0].0 != got[1].0, "each member should get the record from its partition");
        });
    });
}

/// Turns off automatic commits, and keeps members from treating their application as stuck.
fn by_hand(scene: Scenario<Cast>) -> Scenario<Cast> {
    scene.configured(|_, cfg| {
        if let CastConfig::Member(cfg) = cfg {
            (cfg.auto_commit, cfg.max_poll) = (None, ms(3_600_000));
        }
    })
}

#[test]
fn a_member_that_was_replaced_cannot_commit() {
    grade("E-I6 GroupFence", |t| {
        t.script(&by_hand(consuming(&[A, B], 1)), always(), |w| {
            fill(w, S1, 10);
            consume(w, &[A], 5);
            w.pause(A);
            let got = consume(w, &[B], 10);
            w.expect_eq(got.len(), 10, "A's session expired, so B should get all records");
            let id = w.op(B, Op::Commit);
            w.run_for(ms(20));
            let answer = w.answer(id).cloned();
            w.expect_eq(answer, Some(Ret::Committed), "B has processed all records");
            w.resume(A);
            let id = w.op(A, Op::Commit);
            w.run_for(ms(20));
            let answer = w.answer(id).cloned();
            w.expect_eq(answer, Some(Ret::NotCommitted), "A no longer owns the partition");
            w.expect_eq(committed(w, 0), 10, "B committed 10, and A's commit of 5 came too late");
        });
    });
}

#[test]
fn a_crash_before_the_work_is_done() {
    grade("E-I7 ProcessedBeforeCommit", |t| {
        t.script(&consuming(&[A, B], 1), always(), |w| {
            fill(w, S1, 3);
            consume(w, &[A], 3);
            // Automatic commits come due during this time.
            w.run_for(ms(500));
            w.crash(A);
            let got = consume(w, &[B], 3);
            let text = "A crashed while working on all three records, so B should get them \
                 (partition, offset)";
            w.expect_eq(records(&got), vec![(0, 0), (0, 1), (0, 2)], text);
        });
    });
}

#[test]
fn finished_work_is_not_repeated() {
    grade("E-I13 NoNeedlessRepeat", |t| {
        let all = (always(), NoRepeat::default());
        t.script(&consuming(&[A, B], 2), all, |w| {
            fill(w, S1, 2);
            fill(w, S2, 2);
            consume(w, &[A], 4);
            w.op(B, Op::Poll);
            // A learns of the rebalance while its application is still working.
            w.run_for(HEARTBEAT * 4);
            fill(w, S1, 1);
            fill(w, S2, 1);
            let got = consume(w, &[A, B], 2);
            let text = "A finished its records, so only the two new ones should be left \
                 (partition, offset)";
            w.expect_eq(records(&got), vec![(0, 2), (1, 2)], text);
        });
    });
}

#[test]
fn a_member_stays_in_the_group_during_a_long_batch() {
    grade("E-I12 Progress", |t| {
        t.script(&consuming(&[A], 1), always(), |w| {
            fill(w, S1, 3);
            consume(w, &[A], 3);
            let before = group(w);
            w.run_for(SESSION * 3);
            let after = group(w);
            let text = "A is busy and nobody else joined, so the group should not change";
            w.expect_eq(after.generation, before.generation, text);
            w.expect_eq(after.members, before.members, text);
            w.op(A, Op::Poll);
            w.run_for(ms(300));
            w.expect_eq(committed(w, 0), 3, "A has finished, and its commit should count");
        });
    });
}

#[test]
fn a_stuck_application_is_replaced() {
    grade("E-I12 Progress", |t| {
        t.script(&consuming(&[A, B], 2), always(), |w| {
            consume(w, &[A, B], 0);
            let shared = w.run_until(SESSION * 3, |w| {
                [A, B].iter().all(|member| owned(w, *member).len() == 1)
            });
            w.expect(shared, "A and B have joined: each should own one partition");
            let lost = owned(w, A)[0];
            fill(w, Addr(lost + 1), 1);
            consume(w, &[A], 1);
            // A's application never polls again.
            let got = consume(w, &[B], 1);
            let text = "A's application is stuck, so B should get the record (member, partition, \
                 offset)";
            w.expect_eq(got, vec![(B, lost, 0)], text);
        });
    });
}

#[test]
fn every_order_of_a_commit_and_a_rebalance() {
    grade("E-I6 GroupFence", |t| {
        let quiet = |_: Addr, cfg: &mut CastConfig| {
            if let CastConfig::Member(cfg) = cfg {
                (cfg.heartbeat, cfg.retry_after) = (ms(3_600_000), ms(3_600_000));
            }
        };
        let scene = by_hand(consuming(&[A, B], 1)).configured(quiet);
        let scope = Scope::new().client([(B, Op::Commit)]).only_timers(|_, _| false);
        t.script(&scene, always(), |w| {
            fill(w, S1, 10);
            consume(w, &[A], 5);
            w.hold(A, COORDINATOR);
            w.op(A, Op::Commit);
            let got = consume(w, &[B], 10);
            w.expect_eq(got.len(), 10, "A's session expired, so B should get all records");
            w.explore(&scope);
        });
    });
}

/// Adds an application that polls, works for a while, and sometimes commits explicitly.
fn program(scene: Scenario<Cast>, member: Addr) -> Scenario<Cast> {
    scene.client(format!("program {}", letter(member)), move |turn| {
        let op = if turn.draw.below(5) == 0 { Op::Commit } else { Op::Poll };
        let after = ms(*turn.one_of(1, &[1, 5, 20, 100, 400]));
        Some(Ask { node: member, op, after })
    })
}

#[test]
fn many_members_come_and_go() {
    grade("E-I7 ProcessedBeforeCommit", |t| {
        let members = [A, B, C];
        let mut faults = Faults::network();
        (faults.crash, faults.pause) = (0.03, 0.03);
        let faults = faults.only(FaultKind::Crash, &members).only(FaultKind::Pause, &members);
        let scene = members
            .into_iter()
            .fold(consuming(&members, 2), program)
            .configured(|_, cfg| {
                if let CastConfig::Replica(cfg) = cfg {
                    cfg.log.initial = log_of(&[0; 60]);
                }
            })
            .with_faults(faults)
            .lasting(ms(3_000), ms(1_500));
        t.swarm(&scene, always());
    });
}
