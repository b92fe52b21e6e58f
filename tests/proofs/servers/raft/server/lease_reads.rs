//! `--lease-reads` in a cluster whose members have different settings.

use crate::checkers::Safety;
use crate::leases::{admit_all, elect};
use crate::swarm::{MEMBERS, members_with};
use raft_server::api::{KeyRange, Range};
use raft_server::member::EtcdNode;
use raft_server::message::Timer;
use raft_server::request::{Op, Request, Ret};
use sim::{Scenario, Script, grade, ms};

/// Member 1 has lease reads, and `times` the election timeout of the others.
fn first_has_lease(times: u32) -> Scenario<EtcdNode> {
    members_with(|addr, config| {
        if addr == MEMBERS[0] {
            let timeout = &mut config.raft.election_timeout;
            *timeout = timeout.start * times..timeout.end * times;
            config.raft.lease = true;
        }
    })
}

/// Cuts member 1 off, and returns true if it still answers a linearizable read.
fn reads_alone(world: &mut Script<EtcdNode>) -> bool {
    world.isolate(MEMBERS[0]);
    let range = Range {
        keys: KeyRange::one(b"color".to_vec()),
        ..Range::default()
    };
    let read = world.op(MEMBERS[0], Op::Ask(Box::new(Request::Range(range))));
    world.run_for(ms(10));
    matches!(world.answer(read), Some(Ret::Answer(..)))
}

#[test]
fn members_with_the_same_timeout_grant_a_lease() {
    grade("G-I10", |t| {
        t.script(&first_has_lease(1), Safety::default(), |world| {
            admit_all(world);
            elect(world, MEMBERS[0]);
            world.run_for(ms(100));

            let is_answered = reads_alone(world);
            world.expect(is_answered, "the leader reads from its lease");
        });
    });
}

#[test]
fn members_with_a_shorter_timeout_grant_no_lease() {
    grade("G-I10", |t| {
        t.script(&first_has_lease(5), Safety::default(), |world| {
            admit_all(world);
            world.fire(MEMBERS[0], &Timer::Raft(dist_raft::Timer::Election));
            world.run_for(ms(100));

            let is_answered = reads_alone(world);
            world.expect(!is_answered, "the lease would outlast the promises");
            elect(world, MEMBERS[1]);
        });
    });
}
