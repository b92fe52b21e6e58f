//! Who can lead: after a start from an old data folder, and after `etcdctl move-leader`.

use crate::checkers::Safety;
use crate::leases::elect;
use crate::swarm::{MEMBERS, members};
use dist_raft::{Membership, Snapshot};
use raft_server::api::Put;
use raft_server::error::EtcdError;
use raft_server::member::EtcdNode;
use raft_server::request::{Op, Request, Ret};
use sim::{Script, grade, ms};

/// A member of an earlier release may have stored such a snapshot.
#[test]
fn members_whose_snapshots_name_no_voters_elect_a_leader_and_keep_their_keys() {
    grade("G-I10", |t| {
        t.script(&members(), Safety::default(), |world| {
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
    *file = postcard::to_stdvec(&erased).expect("a snapshot has an encoding");
}

#[test]
fn a_move_of_the_leadership_fails_if_the_target_does_not_win() {
    grade("G-I10", |t| {
        t.script(&members(), Safety::default(), |world| {
            let [old, target, third] = MEMBERS;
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
