//! Who can lead: after a start from an old data folder, and after `etcdctl move-leader`.

use crate::checkers::Safety;
use crate::leases::{admit_all, elect};
use crate::swarm::{MEMBERS, members, members_with};
use dist_raft::{Membership, Snapshot};
use node::Addr;
use raft_server::api::Put;
use raft_server::error::EtcdError;
use raft_server::member::EtcdNode;
use raft_server::message::{Msg, Timer};
use raft_server::request::{Op, Request, Ret};
use sim::{Script, grade, ms};

/// A member of an earlier release may have stored such a snapshot.
#[test]
fn members_whose_snapshots_name_no_voters_elect_a_leader_and_keep_their_keys() {
    grade("G-I10", |t| {
        t.script(&members(), Safety::default(), |world| {
            admit_all(world);
            elect(world, MEMBERS[0]);
            let put = Put {
                key: b"colour".to_vec(),
                value: b"blue".to_vec(),
                ..Put::default()
            };
            world.op(MEMBERS[0], Op::Ask(Box::new(Request::Put(put))));
            world.run_for(ms(100));
            let revision = |world: &Script<EtcdNode>| world.view(MEMBERS[1]).map(|it| it.revision);
            world.expect_eq(revision(world), Some(2), "the key is stored");
            for member in MEMBERS {
                world.op(member, Op::Ask(Box::new(Request::Defragment)));
                world.run_for(ms(10));
                world.crash(member);
                world.damage(member, "raft/snapshot", erase_the_members);
            }
            world.restart(MEMBERS[1]);
            // With equal timeouts, a script would split every vote.
            world.run_for(ms(50));
            world.restart(MEMBERS[2]);
            world.expect_eq(revision(world), Some(2), "the key is still there");
            let leads = |world: &Script<EtcdNode>| {
                let mut views = MEMBERS.iter().filter_map(|member| world.view(*member));
                views.any(|view| view.raft.leads())
            };
            let is_elected = world.run_until(ms(1_000), leads);
            world.expect(is_elected, "two of three members elect a leader");
        });
    });
}

fn erase_the_members(file: &mut Vec<u8>) {
    let stored: Option<Snapshot> = postcard::from_bytes(file).expect("it is a snapshot");
    let membership = Membership::default();
    let erased = stored.map(|stored| Snapshot {
        membership,
        ..stored
    });
    *file = postcard::to_vec(&erased).expect("a snapshot has an encoding");
}

#[test]
fn a_move_of_the_leadership_fails_if_the_target_does_not_win() {
    grade("G-I10", |t| {
        t.script(&members(), Safety::default(), |world| {
            let [old, target, third] = MEMBERS;
            admit_all(world);
            elect(world, old);
            world.run_for(ms(100));
            world.cut_link(target, third);
            world.cut_link(third, target);
            let request = Request::MoveLeader(target.0.into());
            let moved = world.op(old, Op::Ask(Box::new(request)));
            // The target crashes when its request for a vote has deposed the leader.
            world.run_until(ms(20), |world| {
                world.view(old).is_some_and(|it| !it.raft.leads())
            });
            world.crash(target);
            world.run_for(ms(2_000));
            let answer = world.answer(moved).cloned();
            let has_failed = matches!(answer, Some(Ret::Failed(_, EtcdError::Timeout)));
            world.expect(
                has_failed,
                format!("the target never led, but got {answer:?}"),
            );
        });
    });
}

/// Delivers the next held message of Raft that belongs to `term`.
fn pass_on(world: &mut Script<EtcdNode>, from: Addr, to: Addr, term: u64) {
    world.run_for(ms(10));
    let is_it = |msg: &Msg| matches!(msg, Msg::Raft(msg) if msg.term().0 == term);
    world.deliver(from, to, is_it);
}

/// Elects `candidate` while all messages are held, so that nobody gets its entries.
fn elect_by(world: &mut Script<EtcdNode>, candidate: Addr, voter: Addr, term: u64) {
    world.fire(candidate, &Timer::Raft(dist_raft::Timer::Election));
    pass_on(world, candidate, voter, term);
    pass_on(world, voter, candidate, term);
}

#[test]
fn a_cluster_gets_its_number_after_a_failed_move_of_the_leadership() {
    let scene = members_with(|_, config| {
        (config.raft.pre_vote, config.raft.check_quorum) = (false, false);
        config.raft.election_timeout = ms(1_000)..ms(1_001);
        config.limits.request_timeout = ms(7_000);
    });
    grade("G-I10", |t| {
        t.script(&scene, Safety::default(), |world| {
            let [a, b, c] = MEMBERS;
            admit_all(world);
            for (from, to) in [(a, b), (a, c), (b, a), (b, c), (c, a), (c, b)] {
                world.hold(from, to);
            }
            elect_by(world, a, b, 1);
            world.op(a, Op::Ask(Box::new(Request::MoveLeader(c.0.into()))));
            // B's request for a vote deposes A, and B's empty entry overwrites A's number.
            elect_by(world, b, c, 2);
            pass_on(world, b, a, 2);
            pass_on(world, b, a, 2);
            // The move is still open, so A starts a transfer as soon as it leads again.
            elect_by(world, a, c, 3);
            let entries = world.view(a).map(|it| it.raft.log.len());
            world.expect_eq(entries, Some(2), "the log only has two empty entries");
            world.crash(c);
            world.release_all();
            let put = Put {
                key: b"k".to_vec(),
                ..Put::default()
            };
            let put = world.independent_op(a, Op::Ask(Box::new(Request::Put(put))));
            world.run_for(ms(2_000));
            let is_written = matches!(world.answer(put), Some(Ret::Answer(..)));
            world.expect(is_written, "the write succeeds");
            let term = world.view(a).map(|it| it.raft.current_term.0);
            world.expect_eq(term, Some(3), "there was no other election");
        });
    });
}
