//! A leader that can't commit for a while, as if the disks were slow. Retries must not add work.

use crate::checkers::Safety;
use crate::leases::{admit_all, elect};
use crate::swarm::{MEMBERS, members_with};
use node::{Addr, OpId};
use raft_server::api::{KeyRange, Put, Range};
use raft_server::config::Limits;
use raft_server::member::EtcdNode;
use raft_server::message::Msg;
use raft_server::request::{Answer, Op, Request, Ret};
use sim::{Script, grade, ms};

const LEADER: Addr = MEMBERS[0];
const FOLLOWER: Addr = MEMBERS[1];

type World = Script<EtcdNode>;

/// Runs a script on members that never start an election by themselves. Only the leader has `limits`.
fn with_leader(limits: Limits, script: impl Fn(&mut World)) {
    let scene = members_with(|me, config| {
        config.raft.election_timeout = ms(60_000)..ms(61_000);
        config.raft.heartbeat = ms(500);
        config.limits = if me == LEADER {
            limits.clone()
        } else {
            Limits::default()
        };
    });
    grade("G-I8", |t| {
        t.script(&scene, Safety::default(), |world| {
            admit_all(world);
            elect(world, LEADER);
            script(world);
        });
    });
}

/// Waits until the cluster is idle. From then on, the followers don't hear from the leader.
fn stall(world: &mut World) {
    world.run_for(ms(200));
    for follower in &MEMBERS[1..] {
        world.hold(LEADER, *follower);
    }
}

fn recover(world: &mut World) {
    world.release_all();
    world.run_for(ms(200));
}

fn ask(world: &mut World, member: Addr, request: Request) -> OpId {
    let op = world.independent_op(member, Op::Ask(Box::new(request)));
    world.run_for(ms(20));
    op
}

fn put(world: &mut World, member: Addr) -> OpId {
    let put = Put {
        key: b"k".to_vec(),
        value: vec![0; 500],
        ..Put::default()
    };
    ask(world, member, Request::Put(put))
}

fn answer(world: &World, op: OpId) -> Option<Answer> {
    match world.answer(op)? {
        Ret::Answer(_, answer) => Some((**answer).clone()),
        _ => None,
    }
}

fn entries(world: &World) -> u64 {
    world
        .view(LEADER)
        .map_or(0, |view| view.raft.last_index().0)
}

fn puts_applied(world: &World) -> i64 {
    world.view(LEADER).map_or(0, |view| view.revision - 1)
}

#[test]
fn a_forwarded_write_is_logged_once_however_often_it_is_repeated() {
    for is_applied in [false, true] {
        with_leader(Limits::default(), |world| {
            stall(world);
            if is_applied {
                world.release(LEADER, MEMBERS[2]);
            }
            let sent = |world: &World| {
                world.count_sent(FOLLOWER, LEADER, |msg| matches!(msg, Msg::Propose(_)))
            };
            let before = (entries(world), sent(world));
            let op = put(world, FOLLOWER);
            world.run_for(ms(6_000));
            world.expect_eq(sent(world) - before.1, 3, "the follower backs off");
            world.expect_eq(entries(world) - before.0, 1, "the copies aren't logged");
            recover(world);
            world.expect(answer(world, op).is_some(), "the write succeeds");
        });
    }
}

#[test]
fn the_leader_drops_writes_whose_clients_have_given_up() {
    let limits = Limits {
        max_entries: 1,
        ..Limits::default()
    };
    with_leader(limits, |world| {
        stall(world);
        for _ in 0..10 {
            put(world, FOLLOWER);
        }
        world.run_for(ms(8_000));
        recover(world);
        world.expect_eq(puts_applied(world), 1, "only one was in the log");
    });
}

#[test]
fn the_leader_queues_a_limited_number_of_bytes() {
    let limits = Limits {
        max_entries: 1,
        max_bytes: 1_000,
        ..Limits::default()
    };
    with_leader(limits, |world| {
        stall(world);
        for _ in 0..10 {
            put(world, FOLLOWER);
        }
        recover(world);
        world.expect_eq(
            puts_applied(world),
            3,
            "one was in the log, and two in the queue",
        );
        world.run_for(ms(2_000));
        world.expect(puts_applied(world) > 3, "the follower repeats the others");
    });
}

#[test]
fn a_repeated_question_is_answered_once() {
    with_leader(Limits::default(), |world| {
        stall(world);
        let range = Range {
            keys: KeyRange::one("k"),
            ..Range::default()
        };
        let op = ask(world, FOLLOWER, Request::Range(range));
        world.run_for(ms(3_000));
        recover(world);
        let told = world.count_sent(LEADER, FOLLOWER, |msg| matches!(msg, Msg::Told { .. }));
        world.expect_eq(told, 1, "the copies share one response");
        world.expect(answer(world, op).is_some(), "the read succeeds");
    });
}

#[test]
fn an_expired_lease_is_revoked_once() {
    with_leader(Limits::default(), |world| {
        ask(world, LEADER, Request::LeaseGrant { id: 7, ttl: 2 });
        stall(world);
        let before = entries(world);
        world.run_for(ms(8_000));
        world.expect_eq(entries(world) - before, 1, "one revocation is logged");
    });
}

#[test]
fn a_lease_survives_while_its_renewals_wait() {
    let limits = Limits {
        max_pending: 12,
        ..Limits::default()
    };
    with_leader(limits, |world| {
        ask(world, LEADER, Request::LeaseGrant { id: 7, ttl: 2 });
        stall(world);
        // Writes fill the queue.
        for _ in 0..12 {
            put(world, LEADER);
        }
        let mut renewals = Vec::new();
        for _ in 0..10 {
            renewals.push(ask(world, LEADER, Request::LeaseKeepAlive(7)));
            world.run_for(ms(500));
        }
        recover(world);
        for op in renewals {
            world.expect_eq(answer(world, op), Some(Answer::KeptAlive(2)), "it's alive");
        }
    });
}

#[test]
fn nothing_follows_the_clusters_number_until_it_is_committed() {
    with_leader(Limits::default(), |world| {
        for follower in &MEMBERS[1..] {
            world.hold(*follower, LEADER);
        }
        let op = put(world, LEADER);
        world.expect_eq(entries(world), 2, "an empty entry, and the number");
        recover(world);
        world.expect(answer(world, op).is_some(), "the write succeeds");
    });
}
