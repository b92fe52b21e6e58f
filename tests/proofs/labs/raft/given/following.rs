//! `progress.rs`: what a leader sends to whom, and when.

use crate::support::*;
use dist_raft::{
    AppendResult, Appended, Config, Conflict, Index, InstallSnapshot, Membership, Msg, Op, Raft,
    Ret, Role, SnapshotResult, SnapshotTaken, Term,
};
use node::Addr;

type Sent = Vec<(Addr, Msg)>;

/// S1 leads term 1, and all others have told that their logs end where its own does.
fn leads(cfg: Config) -> Alone<Raft> {
    let others: Vec<Addr> = cfg.initial.voters.iter().copied().skip(1).collect();
    let cfg = Config { durable: false, ..cfg };
    let mut one: Alone<Raft> = Alone::boot(S1, cfg);
    one.fire(ELECTION);
    for other in &others {
        one.hear(*other, vote(1, true));
    }
    for other in others {
        one.hear(other, matched(1, 0));
    }
    one
}

fn propose(one: &mut Alone<Raft>, text: &str) -> Sent {
    one.ask(Op::Propose(text.into())).1
}

/// Of the requests to `to`: the index before the entries, their number, the commit index.
fn requests(sent: &Sent, to: Addr) -> Vec<(u64, usize, u64)> {
    let appends = sent.iter().filter_map(|(addr, msg)| match msg {
        Msg::AppendEntries(m) if *addr == to => Some(m),
        _ => None,
    });
    appends.map(|m| (m.prev_log_index.0, m.entries.len(), m.leader_commit.0)).collect()
}

fn of_stage_2(servers: &[Addr]) -> Config {
    Config::of_stage(2, servers.iter().copied())
}

#[test]
fn no_more_is_under_way_than_the_window_holds() {
    for (max_entries, max_inflight) in [(2, 2), (0, 0)] {
        let (batch, window) = (max_entries.max(1), max_inflight.max(1));
        let mut one = leads(Config { max_entries, max_inflight, ..of_stage_2(&FIVE) });
        let mut under_way = 0;
        for n in 0..5 {
            let sent = requests(&propose(&mut one, "x"), S2);
            let wanted = if n < window { vec![(n as u64, 1, 0)] } else { vec![] };
            assert_eq!(sent, wanted, "entry {} of a window of {window}", n + 1);
            under_way += sent.len();
        }
        assert_eq!(under_way, window);
        // One is answered: one more leaves, with as many entries as fit.
        let sent = requests(&one.hear(S2, matched(1, 1)), S2);
        assert_eq!(sent, [(window as u64, batch, 0)]);
        let again = requests(&one.hear(S2, matched(1, 1)), S2);
        assert_eq!(again, [], "a copy of the answer frees nothing");
    }
}

#[test]
fn one_whose_log_is_not_known_is_asked_once_at_a_time() {
    let cfg = of_stage_2(&THREE);
    let mut one: Alone<Raft> = Alone::boot(S1, cfg);
    one.fire(ELECTION);
    one.hear(S2, vote(1, true));
    assert_eq!(requests(&propose(&mut one, "a"), S2), [(0, 1, 0)]);
    assert_eq!(requests(&propose(&mut one, "b"), S2), []);
    assert_eq!(requests(&one.fire(HEARTBEAT), S2), [(0, 0, 0)]);
    let sent = requests(&one.hear(S2, matched(1, 1)), S2);
    assert_eq!(sent, [(1, 1, 1)], "the rest, and what is committed");
}

#[test]
fn a_batch_has_as_many_bytes_as_it_may() {
    let lengths = |max_bytes, commands: &[&str]| {
        let mut one = leads(Config { max_bytes, max_inflight: 1, ..of_stage_2(&THREE) });
        propose(&mut one, "first");
        for command in commands {
            propose(&mut one, command);
        }
        let mut lengths = Vec::new();
        let mut last = 1;
        while let [(_, n, _)] = requests(&one.hear(S2, matched(1, last)), S2)[..] {
            if n == 0 {
                break; // The commit index alone.
            }
            lengths.push(n);
            last += n as u64;
        }
        lengths
    };
    // An entry takes 16 bytes and its command's.
    let ten = ["0123456789"; 5];
    assert_eq!(lengths(52, &ten), [2, 2, 1], "two fit just so");
    assert_eq!(lengths(51, &ten), [1; 5], "a byte too few");
    let large = "x".repeat(100);
    assert_eq!(lengths(52, &[&large, &large]), [1, 1], "one at least");
}

#[test]
fn a_commit_is_told_at_once_and_once() {
    let mut one = leads(of_stage_2(&FIVE));
    propose(&mut one, "a");
    let sent = one.hear(S2, matched(1, 1));
    assert!(sent.is_empty(), "two of five: {sent:?}");
    let sent = one.hear(S3, matched(1, 1));
    for told in [S2, S3] {
        assert_eq!(requests(&sent, told), [(1, 0, 1)], "{told} has answered");
    }
    for waits in [S4, S5] {
        assert_eq!(requests(&sent, waits), [], "{waits} hears of it later");
    }
    assert!(one.hear(S3, matched(1, 1)).is_empty(), "it is no news");
    let sent = one.hear(S4, matched(1, 1));
    assert_eq!(requests(&sent, S4), [(1, 0, 1)], "now S4 has answered");
    assert_eq!(sent.len(), 1, "nobody else is told: {sent:?}");
    // Of two under way the first is answered: the answer to the second will do.
    propose(&mut one, "b");
    propose(&mut one, "c");
    one.hear(S2, matched(1, 2));
    let sent = one.hear(S3, matched(1, 2));
    assert!(sent.is_empty(), "all have yet to answer: {sent:?}");
    assert_eq!(one.view().commit_index, Index(2));
}

#[test]
fn who_leaves_is_told_that_it_has_left() {
    let cfg =
        Config { pre_vote: false, check_quorum: false, lease: false, ..Config::of_stage(6, THREE) };
    let mut one = leads(cfg);
    one.hear(S2, matched(1, 1));
    let (_, sent) = one.ask(Op::Change(dist_raft::Change::Remove(S3)));
    assert_eq!(requests(&sent, S2), [(1, 1, 1)]);
    let sent = one.hear(S2, matched(1, 2));
    let told = requests(&sent, S3);
    assert_eq!(told.last().map(|(_, _, commit)| *commit), Some(2));
    let sent = one.fire(HEARTBEAT);
    assert_eq!(requests(&sent, S3), [], "and never hears of S1 again");
}

/// A snapshot up to index 3; S1 has two entries more.
fn compacted() -> Alone<Raft> {
    let cfg = Config { no_op: false, chunk_bytes: 2, ..Config::of_stage(5, THREE) };
    let mut one = leads(cfg);
    one.ask(Op::Watch);
    for n in 1..=5 {
        propose(&mut one, "x");
        one.hear(S2, matched(1, n));
    }
    let image = "abcd".into();
    one.ask(Op::Compact { index: Index(3), image });
    assert_eq!(one.view().snapshot_index, Index(3));
    one
}

fn chunks(sent: &Sent, to: Addr) -> Vec<u64> {
    let chunks = sent.iter().filter_map(|(addr, msg)| match msg {
        Msg::InstallSnapshot(m) if *addr == to => Some(m.offset),
        _ => None,
    });
    chunks.collect()
}

fn conflict(prev: u64, first_index: u64) -> Msg {
    let conflict =
        Conflict { prev_log_index: Index(prev), term: None, first_index: Index(first_index) };
    Msg::Appended(Appended { term: Term(1), round: 1, result: AppendResult::Conflict(conflict) })
}

#[test]
fn what_the_snapshot_holds_is_sent_as_a_snapshot() {
    for (first_index, behind) in [(4, Some((3, 2, 5))), (3, None), (2, None), (1, None)] {
        let mut one = compacted();
        let sent = one.hear(S3, conflict(5, first_index));
        assert_eq!(
            requests(&sent, S3),
            behind.map_or_else(Vec::new, |request| vec![request]),
            "S3 has all before {first_index}"
        );
        let first: &[u64] = if behind.is_some() { &[] } else { &[0] };
        assert_eq!(chunks(&sent, S3), first, "S3 has all before {first_index}");
    }
}

#[test]
fn a_snapshot_under_way_is_not_begun_anew() {
    let mut one = compacted();
    let sent = one.hear(S3, conflict(5, 1));
    let short = |(_, msg): &(Addr, Msg)| matches!(msg, Msg::InstallSnapshot(m) if m.data == b"ab" && !m.done);
    assert!(sent.iter().any(short), "two bytes of it: {sent:?}");
    let taken = |bytes| {
        Msg::SnapshotTaken(SnapshotTaken {
            term: Term(1),
            round: 1,
            last_included_index: Index(3),
            result: SnapshotResult::Received(bytes),
        })
    };
    assert_eq!(chunks(&one.hear(S3, taken(2)), S3), [2]);
    assert!(chunks(&one.hear(S3, taken(2)), S3).is_empty(), "an answer doubled");
    // Late answers to what was asked before the snapshot.
    let sent = one.hear(S3, matched(1, 0));
    assert!(sent.is_empty(), "the next answer is waited for: {sent:?}");
    let sent = one.hear(S3, conflict(5, 1));
    assert!(sent.is_empty(), "the next answer is waited for: {sent:?}");
    // Piece and answer may have been lost.
    let sent = one.fire(HEARTBEAT);
    assert_eq!(chunks(&sent, S3), [2]);
    assert_eq!(requests(&sent, S3), [(0, 0, 5)], "a place that S3 has");
    let mut other = compacted();
    other.hear(S3, conflict(5, 1));
    let sent = one.hear(S3, matched(1, 3));
    assert_eq!(requests(&sent, S3), [(3, 2, 5)], "S3 has it: entries again");
    let Msg::SnapshotTaken(mut done) = taken(0) else { unreachable!("that is what it makes") };
    done.result = SnapshotResult::Installed;
    let sent = other.hear(S3, Msg::SnapshotTaken(done));
    assert_eq!(requests(&sent, S3), [(3, 2, 5)], "S3 says so itself");
    assert!(other.view().match_index.contains(&(S3, Index(3))));
}

#[test]
fn a_piece_of_a_snapshot_is_a_leaders_word() {
    let cfg = Config { durable: false, ..Config::of_stage(5, THREE) };
    let mut one: Alone<Raft> = Alone::boot(S3, cfg);
    one.fire(ELECTION);
    assert_eq!(one.view().role, Role::Candidate);
    let piece = InstallSnapshot {
        term: Term(1),
        last_included_index: Index(3),
        last_included_term: Term(1),
        membership: Membership::of(THREE),
        offset: 0,
        data: b"ab".to_vec(),
        done: false,
        round: 1,
    };
    one.hear(S1, Msg::InstallSnapshot(piece));
    assert_eq!((one.view().role, one.view().leader_id), (Role::Follower, Some(S1)));
    assert!(one.timer_reset);
}

#[test]
fn a_cluster_of_one_waits_for_nobody() {
    for no_op in [true, false] {
        let cfg = Config { durable: false, no_op, ..Config::of_stage(4, [S1]) };
        let mut one: Alone<Raft> = Alone::boot(S1, cfg);
        one.fire(ELECTION);
        if !no_op {
            propose(&mut one, "x");
        }
        assert_eq!(one.view().commit_index, Index(1));
        let (read, _) = one.ask(Op::Read);
        let index = Index(1);
        assert_eq!(one.answer(read), Some(Ret::ReadAt { index }));
    }
}

#[test]
fn a_read_of_a_cluster_of_one_waits_for_its_disk_only() {
    let scene = manual(4, &[S1]);
    let played = sim::Script::play(&scene, (), "the disk is waited for", |w| {
        w.slow_sync(S1);
        w.fire(S1, &ELECTION);
        let read = w.op(S1, Op::Read);
        w.run_for(MOMENT);
        w.expect_eq(w.answer(read).cloned(), None, "nothing of its term is committed");
        w.finish_sync(S1);
        w.run_for(MOMENT);
        let index = Index(1);
        w.expect_eq(w.answer(read).cloned(), Some(Ret::ReadAt { index }), "now it is");
    });
    assert!(played.failure.is_none(), "{:?}", played.failure);
}
