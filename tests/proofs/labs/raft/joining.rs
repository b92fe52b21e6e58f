//! A server that joins must not cost the cluster its next election.

use crate::support::*;
use dist_raft::{
    Change, Config, Index, InstallSnapshot, Kv, KvConfig, KvOp, Membership, Msg, Term,
};
use sim::{Scenario, grade, ms};

/// Three voters, whose timers fire in their order, and the spare S4.
fn with_spare(pre_vote: bool) -> Scenario<Kv> {
    let spare = KvConfig { compact_every: Some(4), ..kv(6, &[]) };
    stores(6, &THREE).node(S4, "S4", "server", spare).configured(|server, cfg| {
        let least = ms(150 + 40 * u64::from(server.0 - 1));
        let election_timeout = least..least * 2;
        cfg.raft = Config { election_timeout, pre_vote, lease: false, ..cfg.raft.clone() };
    })
}

/// S4 gets the entry that adds it, and no other server does. It has applied the entries before
/// that one, which name no members. It wins an election, reaches S3, and crashes before any of its
/// entries has arrived.
fn a_spare_leads_for_a_moment(w: &mut Shop) {
    w.run_for(ms(200));
    w.isolate(S3);
    (1..=4).for_each(|seq| append_at(w, S1, 1, seq, "a"));
    w.isolate(S2);
    w.op(S1, KvOp::Change(Change::AddVoter(S4)));
    w.run_for(MOMENT);
    w.crash(S1);
    w.run_for(ms(400));
    for server in [S2, S3] {
        heal_between(w, S4, server);
        hold_between(w, S4, server);
    }
    w.fire(S4, &ELECTION);
    for server in [S2, S3, S2, S3, S2] {
        pass(w, S4, server, |msg| !is_full(msg));
    }
    w.fire(S4, &HEARTBEAT);
    pass(w, S4, S3, |msg| !is_full(msg));
    w.crash(S4);
    w.isolate(S4);
}

#[test]
fn an_early_snapshot_of_a_new_server_silences_no_voter() {
    grade("G-I10 StableLeader", |t| {
        t.script(&with_spare(true), Safety::default(), |w| {
            a_spare_leads_for_a_moment(w);
            // The first members elect S2, which overwrites the change.
            heal_between(w, S2, S3);
            w.run_for(ms(1_000));
            w.restart(S1);
            heal_between(w, S1, S2);
            heal_between(w, S1, S3);
            w.run_for(ms(1_000));
            // S2 commits a write with S3 alone, and fails. Now only S3 can win.
            w.cut_link(S2, S1);
            append_at(w, S2, 1, 5, "b");
            w.crash(S2);
            w.run_for(ms(2_000));
            reads(w, S3, Some("aaaab"), "two of three voters are running");
        });
    });
}

#[test]
fn a_new_server_makes_no_snapshot_before_it_knows_the_members() {
    grade("G-I12 SnapshotLabel", |t| {
        t.script(&with_spare(true), Safety::default(), |w| {
            a_spare_leads_for_a_moment(w);
            w.restart(S4);
            w.expect_eq(see(w, S4).snapshot_index, Index(0), "the snapshot of S4");
        });
    });
}

fn snapshot_up_to(index: u64, membership: Membership) -> Msg {
    Msg::InstallSnapshot(InstallSnapshot {
        term: Term(2),
        last_included_index: Index(index),
        last_included_term: Term(1),
        membership,
        offset: 0,
        data: b"image".to_vec(),
        done: true,
        round: 1,
    })
}

/// A peer of an earlier release can send such a snapshot.
#[test]
fn a_snapshot_without_voters_stands_for_the_first_members() {
    let mut one = One::boot(S3, Config::of_stage(6, THREE));
    one.hear(S4, snapshot_up_to(5, Membership::default()));
    assert_eq!(one.view().snapshot_index, Index(5));
    assert_eq!(one.view().membership, Membership::of(THREE));
}

/// The real server accepts other `--peers` as soon as it has a snapshot.
#[test]
fn a_snapshot_without_voters_takes_none_from_a_later_configuration() {
    let mut one = One::boot(S3, Config::of_stage(6, THREE));
    one.hear(S4, snapshot_up_to(2, Membership::of(THREE)));
    let mut one = One::boot_from(S3, Config::of_stage(6, FIVE), one.files);
    one.hear(S4, snapshot_up_to(5, Membership::default()));
    assert_eq!(one.view().snapshot_index, Index(5));
    assert_eq!(one.view().membership, Membership::of(THREE));
}

#[test]
fn an_uncommitted_promotion_blocks_no_election() {
    grade("G-I10 StableLeader", |t| {
        for pre_vote in [true, false] {
            t.script(&with_spare(pre_vote), Safety::default(), |w| {
                w.run_for(ms(200));
                w.op(S1, KvOp::Change(Change::AddLearner(S4)));
                append_at(w, S1, 1, 1, "a");
                // Only the log of S1 has the promotion.
                w.isolate(S1);
                w.op(S1, KvOp::Change(Change::Promote(S4)));
                w.run_for(MOMENT);
                w.crash(S1);
                // Only S4 gets the first entry of the next leader, which then fails forever.
                cut_between(w, S2, S3);
                w.run_for(ms(250));
                heal_between(w, S2, S3);
                hold_between(w, S2, S3);
                w.fire(S2, &ELECTION);
                pass(w, S2, S3, |msg| !is_append(msg));
                w.run_for(MOMENT);
                w.expect(see(w, S2).leads(), "S2 has won");
                w.crash(S2);
                // S1 needs the vote of S4, and S3 needs that of S1. Each asks a better log.
                w.heal();
                w.restart(S1);
                w.run_for(ms(3_000));
                let leader = leaders(w, &[S1, S3]).first().map(|(leader, _)| *leader);
                w.expect(leader.is_some(), "three of four servers are running, but none leads");
                append_at(w, leader.unwrap_or(S1), 1, 2, "b");
            });
        }
    });
}
