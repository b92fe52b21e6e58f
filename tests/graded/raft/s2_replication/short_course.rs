//! Tests that only the short course runs. Its servers already have disks, and their
//! voters can change.

use super::*;
use dist_raft::Change;

#[test]
#[ignore = "only for the short course"]
fn store_returns_the_first_new_index() {
    grade("G-I7 DurableVote", |t| {
        let mut follower = One::boot(S2, Config::of_stage(3, THREE));
        follower.hear(S1, append(1, (0, 0), entries(1, &[1, 1]), 0));
        // We can tell which index `store` returned from what its caller writes to disk.
        let disk_after = |request: Msg| {
            let mut follower = follower.clone();
            follower.hear(S1, request);
            follower.files.0
        };
        let again = disk_after(append(1, (0, 0), entries(1, &[1, 1]), 0));
        let text = "S2 has entries 1 and 2, and gets both again, so `store` should return `None`";
        t.check(again == follower.files.0, text);
        let overlapping = disk_after(append(1, (0, 0), entries(1, &[1, 1, 1]), 0));
        let only_new = disk_after(append(1, (2, 1), entries(3, &[1]), 0));
        let text = "S2 has entries 1 and 2, and gets entries 1 to 3, so `store` should return 3";
        t.check(overlapping == only_new, text);
    });
}

#[test]
#[ignore = "only for the short course"]
fn the_commit_index_never_decreases() {
    grade("G-I5 StateMachineSafety", |t| {
        let mut leader = One::boot(S1, Config { pre_vote: false, ..Config::of_stage(6, THREE) });
        leader.fire(ELECTION);
        leader.hear(S2, vote(1, true));
        leader.ask(Op::Propose("x".into()));
        leader.hear(S3, matched(1, 1));
        leader.hear(S2, matched(1, 2));
        leader.ask(Op::Change(Change::AddVoter(S4)));
        leader.hear(S2, matched(1, 3));
        let view = leader.view();
        t.check(view.membership.voters.contains(&S4), "S1 should have added S4 as a voter");
        let text = "S1 committed entry 2, which two of three servers had. Then the cluster grew \
             to four, so a majority only has entry 1. S1's commit index";
        t.same(view.commit_index, Index(2), text);
    });
}

#[test]
#[ignore = "only for the short course"]
fn the_leaders_copy_counts_once_it_is_saved() {
    grade("G-I7 DurableVote", |t| {
        let mut leader = One::boot(S1, Config::of_stage(3, THREE));
        leader.fire(ELECTION);
        leader.hear(S2, vote(1, true));
        leader.slow_disk = true;
        leader.ask(Op::Propose("x".into()));
        leader.hear(S2, matched(1, 1));
        let text = "S2 has entry 1, but S1 is still saving its own copy, which a crash could lose. \
             Use `match_index` for the leader too. S1's commit index";
        t.same(leader.view().commit_index, Index(0), text);
        leader.disk_is_ready();
        t.same(leader.view().commit_index, Index(1), "S1's commit index once its copy is saved");
    });
}
