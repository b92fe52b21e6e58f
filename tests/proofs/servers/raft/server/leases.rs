//! Leases while the leader changes.

use crate::checkers::Safety;
use crate::swarm::{MEMBERS, members};
use node::Addr;
use raft_server::member::EtcdNode;
use raft_server::message::Timer;
use raft_server::request::{Answer, Op, Request, Ret};
use sim::{Script, grade, ms};

const LEASE: i64 = 7;

/// Lets the members of a new cluster hear from each other, which they need before they can vote.
pub fn admit_all(world: &mut Script<EtcdNode>) {
    world.run_for(ms(10));
    for member in MEMBERS {
        world.fire(member, &Timer::Tick);
    }
    world.run_for(ms(10));
}

/// Lets this member time out first, until it leads.
pub fn elect(world: &mut Script<EtcdNode>, candidate: Addr) -> Addr {
    let leads = |world: &Script<EtcdNode>| world.view(candidate).is_some_and(|it| it.raft.leads());
    world.fire(candidate, &Timer::Raft(dist_raft::Timer::Election));
    let elected = world.run_until(ms(20), leads);
    world.expect(elected, "a majority elects the candidate");
    candidate
}

/// Grants the lease, and crashes the leader when the followers have stored the lease's revocation, but do not know that it is
/// committed.
fn crash_while_the_lease_expires(world: &mut Script<EtcdNode>) {
    admit_all(world);
    let old = elect(world, MEMBERS[0]);
    let grant = Request::LeaseGrant { id: LEASE, ttl: 2 };
    world.op(old, Op::Ask(Box::new(grant)));
    world.run_for(ms(1_000));
    let last_index = |world: &Script<EtcdNode>| world.view(old).map(|view| view.raft.last_index());
    let before = last_index(world);
    let revoked = world.run_until(ms(3_000), |world| last_index(world) > before);
    world.expect(revoked, "the leader revokes a lease that has expired");
    for follower in MEMBERS.into_iter().filter(|addr| *addr != old) {
        world.cut_link(follower, old);
    }
    world.run_for(ms(20));
    world.crash(old);
    // The followers support no candidate until they have missed the leader for an election timeout.
    world.run_for(ms(200));
}

#[test]
fn a_new_leader_does_not_renew_a_lease_whose_revocation_it_commits() {
    grade("G-I8", |t| {
        t.script(&members(), Safety::default(), |world| {
            crash_while_the_lease_expires(world);
            let (new, follower) = (elect(world, MEMBERS[1]), MEMBERS[2]);
            world.hold(follower, new);
            let renewal = world.op(new, Op::Ask(Box::new(Request::LeaseKeepAlive(LEASE))));
            world.run_for(ms(20));
            // The answer that confirms the leadership overtakes the answer that commits the revocation.
            while let Some(last) = world.waiting().last().map(|(_, _, msg)| (*msg).clone()) {
                world.deliver(follower, new, |msg| *msg == last);
            }
            world.release_all();
            world.run_for(ms(200));
            let seconds = match world.answer(renewal) {
                Some(Ret::Answer(_, answer)) => Some((**answer).clone()),
                _ => None,
            };
            world.expect_eq(seconds, Some(Answer::KeptAlive(0)), "the lease has expired");
        });
    });
}
