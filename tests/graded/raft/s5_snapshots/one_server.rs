//! Compaction and the pieces of a snapshot, on one server.

use super::*;

/// S2 follows S1 in term 3. Its log has these terms, and the first `commit` entries are committed.
fn follower(terms: &[u64], commit: u64) -> One {
    let mut one = server(S2);
    one.hear(S1, append(3, (0, 0), entries(1, terms), commit));
    one
}

/// Returns S2 after it has compacted its whole log, whose terms were 1, 2 and 2.
fn all_in_a_snapshot(t: &mut sim::Test) -> One {
    let mut one = follower(&[1, 2, 2], 3);
    compact(&mut one, 3);
    t.same(
        shape(&one),
        (3, 2, vec![]),
        "S2's log when the whole log is in the snapshot (snapshot index, snapshot term, log \
         terms)",
    );
    one
}

#[test]
fn a_snapshot_replaces_a_prefix_of_the_log() {
    grade("G-I12 SnapshotLabel", |t| {
        let mut one = follower(&[1, 1, 2, 2, 3], 4);
        t.same(compact(&mut one, 2), vec![Ret::Compacted], "the reply to Compact");
        let text = "the log for a snapshot up to entry 2 (snapshot index, snapshot term, log \
             terms)";
        t.same(shape(&one), (2, 1, vec![2, 2, 3]), text);
        compact(&mut one, 3);
        t.same(
            shape(&one),
            (3, 2, vec![2, 3]),
            "the log after a snapshot up to entry 3 (snapshot index, snapshot term, log terms)",
        );
        t.same(
            compact(&mut one, 2),
            vec![Ret::Compacted],
            "the reply to a Compact that changes nothing",
        );
        t.same(
            shape(&one),
            (3, 2, vec![2, 3]),
            "the log after an image of entry 2, which is older than the snapshot (snapshot index, \
             snapshot term, log terms)",
        );
        compact(&mut one, 5);
        t.same(
            shape(&one),
            (3, 2, vec![2, 3]),
            "the log after an image of entry 5, which isn't committed (snapshot index, snapshot \
             term, log terms)",
        );
        compact(&mut one, 4);
        t.same(
            shape(&one),
            (4, 2, vec![3]),
            "the log after a snapshot up to entry 4 (snapshot index, snapshot term, log terms)",
        );
        one.hear(S1, append(3, (5, 3), Vec::new(), 5));
        compact(&mut one, 5);
        t.same(
            shape(&one),
            (5, 3, vec![]),
            "the log after a snapshot up to entry 5, the last one (snapshot index, snapshot term, \
             log terms)",
        );
        let commit = one.view().commit_index;
        t.same(commit, Index(5), "the commit index after a snapshot of the whole log");
        let mut one = follower(&[1, 1, 2], 2);
        says(&mut one, piece((7, 2), 0, "abcd", false));
        compact(&mut one, 2);
        let text = "the log when the server has also received the first chunk of a leader's \
             snapshot (snapshot index, snapshot term, log terms)";
        t.same(shape(&one), (2, 1, vec![2]), text);
    });
}

#[test]
fn the_term_of_the_snapshots_last_entry_is_known() {
    grade("G-I3 LogMatching", |t| {
        let next = entries(4, &[3]);
        let seen = matched_to(&mut all_in_a_snapshot(t), append(3, (3, 2), next, 3));
        t.same(
            seen,
            Some(4),
            "the index that is acknowledged for the entry right after the snapshot",
        );
        let seen =
            matched_to(&mut all_in_a_snapshot(t), append(3, (1, 1), entries(2, &[2, 2, 3]), 3));
        t.same(
            seen,
            Some(4),
            "the index that is acknowledged for a request that starts inside the snapshot",
        );
        let mut one = all_in_a_snapshot(t);
        matched_to(&mut one, append(3, (0, 0), entries(1, &[1, 2, 2, 3]), 3));
        t.same(
            shape(&one),
            (3, 2, vec![3]),
            "the log after a request that starts with entry 1 (snapshot index, snapshot term, log \
             terms)",
        );
    });
}

/// Delivers a request from S1, and returns the index that the reply acknowledges.
fn matched_to(one: &mut One, msg: Msg) -> Option<u64> {
    let (_, reply) = one.hear(S1, msg).pop()?;
    acknowledged(&reply).map(|(_, index)| index.0)
}

pub fn a_boot_finds_the_snapshot(t: &mut sim::Test) {
    // The log file must be shortened too, or it would grow forever.
    let cfg = Config::of_stage(5, THREE);
    let mut one = One::boot(S2, cfg.clone());
    one.ask(Op::Watch);
    one.hear(S1, append(3, (0, 0), entries(1, &[1, 1, 2, 2, 3]), 4));
    compact(&mut one, 2);
    let is_kept = one.files.0.values().any(|bytes| bytes.windows(4).any(|w| w == b"e1.1"));
    let text = "entry 1 is in the snapshot, but its command is still in a file, so the disk \
             would fill up";
    t.check(!is_kept, text);
    let mut again = One::boot_from(S2, cfg, one.files.clone());
    t.same(
        shape(&again),
        (2, 1, vec![2, 2, 3]),
        "the log after a restart (snapshot index, snapshot term, log terms)",
    );
    let text = "whether the entries in the snapshot count as committed after a restart";
    t.same(again.view().commit_index.0 >= 2, true, text);
    let wanted = Ret::Install { index: Index(2), term: Term(1), image: "image 2".into() };
    let (told, _) = again.ask(Op::Watch);
    let first = told.into_iter().find(|ret| !matches!(ret, Ret::Role { .. }));
    t.same(first, Some(wanted), "the first report to a new Watch, which is behind the snapshot");
    let text = "the term after a compaction and a restart";
    t.same(again.view().current_term, Term(3), text);

    // Acknowledged entries must be on disk, no matter where the request started.
    let cfg = Config::of_stage(5, THREE);
    for (behind, terms) in [((3, 2), &[3][..]), ((1, 1), &[2, 2, 3])] {
        let mut one = One::boot(S2, cfg.clone());
        one.ask(Op::Watch);
        one.hear(S1, append(3, (0, 0), entries(1, &[1, 2, 2]), 3));
        compact(&mut one, 3);
        let news = entries(behind.0 + 1, terms);
        let seen = matched_to(&mut one, append(3, behind, news, 3));
        let case = format!(
            "a snapshot up to entry 3, and a request with entries after index {}",
            behind.0
        );
        t.same(seen, Some(4), format!("{case}: the index that is acknowledged"));
        let again = One::boot_from(S2, cfg.clone(), one.files.clone());
        t.same(
            shape(&again),
            (3, 2, vec![3]),
            format!("{case}: the log after a restart (snapshot index, snapshot term, log terms)"),
        );
    }
}

/// S3 has entries of term 1. The other servers have later entries at these indexes, and they are in
/// the leader's snapshot.
pub fn a_conflict_reaches_back_into_the_snapshot(t: &mut sim::Test) {
    let mut leader = server(S1);
    leader.hear(S2, append(3, (0, 0), entries(1, &[1, 1, 2, 2, 3]), 4));
    compact(&mut leader, 4);
    leader.fire(ELECTION);
    let mut sent = leader.hear(S2, vote(4, true));
    let mut follower = server(S3);
    follower.hear(S2, append(1, (0, 0), entries(1, &[1; 5]), 2));
    let mut has_started = false;
    for _ in 0..100 {
        if sent.is_empty() {
            let is_sending = has_started && follower.view().snapshot_index.0 == 0;
            let text = "S3 replied Received, and S1 waited for a heartbeat instead of \
                 sending the next chunk";
            t.check_of(PROGRESS, !is_sending, text);
            sent = leader.fire(HEARTBEAT);
            continue;
        }
        let (to, msg) = sent.remove(0);
        if to == S3 {
            has_started |= is_snapshot(&msg);
            for (_, back) in follower.hear(S1, msg) {
                let confirmed = acknowledged(&back);
                sent.extend(leader.hear(S3, back));
                let shown = leader.view().match_index.into_iter().find(|(server, _)| *server == S3);
                let text = "Installed counts as a Match, but it didn't raise S3's match index";
                t.check(
                    confirmed
                        .is_none_or(|(_, index)| shown.is_some_and(|(_, has)| has.0 >= index.0)),
                    text,
                );
            }
        }
    }
    let text = "S3's final log, when its entries differed from the leader's snapshot (snapshot \
         index, snapshot term, log terms)";
    t.same(shape(&follower), (4, 2, vec![3, 4]), text);
}

#[test]
fn the_snapshots_last_entry_counts_in_elections() {
    grade("G-I4 LeaderCompleteness", |t| {
        let mut whole = all_in_a_snapshot(t);
        let granted = |index, term| {
            let sent = whole.clone().hear(S3, request_vote(4, index, term));
            sent.iter().any(|(_, msg)| is_granted(msg))
        };
        t.same(
            granted(9, 1),
            false,
            "whether a server whose log is in its snapshot votes for a candidate with an earlier \
             last term",
        );
        t.same(
            granted(2, 2),
            false,
            "whether a server whose log is in its snapshot votes for a candidate with a shorter \
             log",
        );
        t.same(
            granted(3, 2),
            true,
            "whether a server whose log is in its snapshot votes for a candidate with an equal log",
        );
        // The same applies when the server is the candidate.
        let sent = whole.fire(ELECTION);
        let asks = sent.iter().find_map(|(_, msg)| match msg {
            Msg::RequestVote(m) => Some((m.last_log_index, m.last_log_term)),
            _ => None,
        });
        let wanted = Some((Index(3), Term(2)));
        t.same(
            asks,
            wanted,
            "the end of the log in a vote request, when the candidate's log is in its snapshot \
             (index, term)",
        );
    });
}

fn taken(sent: Vec<(Addr, Msg)>) -> Option<SnapshotTaken> {
    sent.into_iter().find_map(|(_, msg)| match msg {
        Msg::SnapshotTaken(m) => Some(m),
        _ => None,
    })
}

/// Delivers a chunk from S1, and returns the result in the reply.
fn says(one: &mut One, msg: Msg) -> Option<SnapshotResult> {
    taken(one.hear(S1, msg)).map(|m| m.result)
}

#[test]
fn chunks_arrive_in_any_order() {
    grade("G-I12 SnapshotLabel", |t| {
        let received = |n| Some(SnapshotResult::Received(n));
        let mut one = follower(&[1], 0);
        t.same(
            says(&mut one, piece((7, 2), 0, "abcd", false)),
            received(4),
            "the reply to the first chunk",
        );
        t.same(
            says(&mut one, piece((7, 2), 0, "abcd", false)),
            received(4),
            "the reply to a duplicate of the last chunk",
        );
        t.same(
            says(&mut one, piece((7, 2), 8, "ij", true)),
            received(4),
            "the reply to a chunk that arrives too early",
        );
        t.same(
            shape(&one),
            (0, 0, vec![1]),
            "the log before all chunks have arrived (snapshot index, snapshot term, log terms)",
        );
        t.same(
            says(&mut one, piece((7, 2), 4, "efgh", false)),
            received(8),
            "the reply to the second chunk",
        );
        t.same(
            says(&mut one, piece((7, 2), 4, "efgh", false)),
            received(8),
            "the reply to a duplicate of the last chunk",
        );
        let first = says(&mut one, piece((7, 2), 0, "abcd", false));
        t.same(
            first,
            received(8),
            "the reply to a late duplicate of the first chunk, after the second",
        );
        let last = says(&mut one, piece((7, 2), 8, "ij", true));
        t.same(last, Some(SnapshotResult::Installed), "the reply to the last chunk");
        t.same(
            shape(&one),
            (7, 2, vec![]),
            "the log after all chunks (snapshot index, snapshot term, log terms)",
        );
        let view = one.view();
        t.same(
            (view.commit_index, view.last_applied),
            (Index(7), Index(7)),
            "the state after all chunks (commit index, applied index)",
        );
        let again = says(&mut one, piece((7, 2), 8, "ij", true));
        t.same(
            again,
            Some(SnapshotResult::Installed),
            "the reply to a duplicate of the last chunk",
        );
        t.same(
            shape(&one),
            (7, 2, vec![]),
            "the log after this duplicate (snapshot index, snapshot term, log terms)",
        );
        a_chunk_is_a_request_from_the_leader(t);
    });
}

fn a_chunk_is_a_request_from_the_leader(t: &mut sim::Test) {
    let cfg = Config::of_stage(5, THREE);
    let mut one = One::boot(S2, cfg.clone());
    one.ask(Op::Watch);
    let reply = taken(one.hear(S1, piece((7, 2), 0, "abcd", false)));
    let seen = reply.map(|reply| (reply.round, reply.last_included_index));
    t.same(seen, Some((1, Index(7))), "what the reply to a chunk repeats (round, last index)");
    t.same(one.view().leader_id, Some(S1), "S2's leader after a chunk from S1");
    let text =
        "a chunk didn't restart the election timer, so a long transfer would start an election";
    t.check(one.timer_reset, text);

    let syncs = one.syncs;
    says(&mut one, piece((7, 2), 4, "ef", true));
    let install = one.told().into_iter().find(|ret| matches!(ret, Ret::Install { .. }));
    let wanted = Ret::Install { index: Index(7), term: Term(2), image: "abcdef".into() };
    t.same(install, Some(wanted), "the report to the state machine after the last chunk");
    t.check(one.syncs > syncs, "S2 replied Installed without syncing the snapshot");
    let again = One::boot_from(S2, cfg, one.files.clone());
    let text = "the log after a leader's snapshot and a restart (snapshot index, snapshot \
         term, log terms)";
    t.same(shape(&again), (7, 2, vec![]), text);
}

#[test]
fn chunks_of_two_snapshots_are_not_mixed() {
    grade("G-I12 SnapshotLabel", |t| {
        let received = |n| Some(SnapshotResult::Received(n));
        let mut one = follower(&[1], 0);
        says(&mut one, piece((7, 2), 0, "abcd", false));
        let other = says(&mut one, piece((9, 2), 0, "ABCD", false));
        t.same(other, received(4), "the reply to the first chunk of a newer snapshot");
        let mixed = says(&mut one, piece((9, 2), 4, "EF", true));
        t.same(
            mixed,
            Some(SnapshotResult::Installed),
            "the reply to the last chunk of the newer snapshot",
        );
        t.same(
            shape(&one),
            (9, 2, vec![]),
            "the log after the newer snapshot (snapshot index, snapshot term, log terms)",
        );
        let mut one = follower(&[1], 0);
        says(&mut one, piece((7, 2), 0, "abcd", false));
        let mixed = says(&mut one, piece((9, 2), 4, "EF", true));
        t.same(
            mixed,
            received(0),
            "the reply to chunk 2 of one snapshot, after chunk 1 of a different snapshot",
        );
        t.same(
            shape(&one),
            (0, 0, vec![1]),
            "the log after chunks of two snapshots (snapshot index, snapshot term, log terms)",
        );
        // The next term's leader sends a snapshot up to the same entry, but its bytes may be
        // different.
        let mut one = follower(&[1], 0);
        says(&mut one, piece((7, 2), 0, "abcd", false));
        let Msg::InstallSnapshot(mut next) = piece((7, 2), 4, "ef", true) else {
            unreachable!("the helper builds this kind of message");
        };
        next.term = Term(4);
        let mixed = taken(one.hear(S3, Msg::InstallSnapshot(next))).map(|m| m.result);
        t.same(
            mixed,
            received(0),
            "the reply to chunk 2 from one leader, after chunk 1 from a different leader",
        );
    });
}

#[test]
fn a_snapshot_without_new_entries_changes_nothing() {
    grade("G-I12 SnapshotLabel", |t| {
        let mut one = follower(&[1, 2, 2, 3], 3);
        for index in [2, 3] {
            let before = one.view();
            let said = says(&mut one, piece((index, 2), 0, "old", true));
            t.same(
                said,
                Some(SnapshotResult::Installed),
                "the reply to a snapshot whose entries are all in the log",
            );
            t.same(
                one.view(),
                before,
                "the state of the server after a snapshot that is out of date",
            );
        }
        compact(&mut one, 3);
        t.same(
            shape(&one),
            (3, 2, vec![3]),
            "the server's own log (snapshot index, snapshot term, log terms)",
        );
        let before = one.view();
        let said = says(&mut one, piece((2, 2), 0, "old", true));
        t.same(
            said,
            Some(SnapshotResult::Installed),
            "the reply to a snapshot that is older than the server's own",
        );
        t.same(one.view(), before, "the state of the server after a snapshot that is out of date");
        let Msg::InstallSnapshot(mut old) = piece((9, 2), 0, "old", true) else {
            unreachable!("the helper builds this kind of message");
        };
        old.term = Term(2);
        let before = one.view();
        let said = taken(one.hear(S3, Msg::InstallSnapshot(old))).map(|m| m.result);
        t.same(
            said,
            Some(SnapshotResult::OldTerm),
            "the reply to a snapshot from a leader that was replaced",
        );
        t.same(one.view(), before, "the state of the server after a snapshot that is out of date");
        // An answer from an earlier term of the same leader changes nothing either.
        let mut one = server(S1);
        one.fire(ELECTION);
        one.fire(ELECTION);
        one.hear(S2, vote(2, true));
        t.same(one.view().leads(), true, "whether S1 leads term 2");
        let answer = SnapshotTaken {
            term: Term(1),
            round: 9,
            last_included_index: Index(1),
            result: SnapshotResult::Installed,
        };
        let before = one.view();
        one.hear(S2, Msg::SnapshotTaken(answer));
        t.same(
            one.view(),
            before,
            "the state of S1, the leader of term 2, after S2's reply to a snapshot from term 1",
        );
    });
}

#[test]
fn entries_after_a_matching_snapshot_stay() {
    grade("G-I4 LeaderCompleteness", |t| {
        let mut one = follower(&[1, 2, 2, 3], 1);
        let said = says(&mut one, piece((3, 2), 0, "three", true));
        t.same(
            said,
            Some(SnapshotResult::Installed),
            "the reply to a snapshot whose entries are all in the log",
        );
        let view = one.view();
        t.same(
            view.last_index(),
            Index(4),
            "the last index after a snapshot up to entry 3; entry 4 was acknowledged",
        );
        t.same(view.term_at(Index(4)), Some(Term(3)), "the term of entry 4");
        t.same(
            view.commit_index.0 >= 3,
            true,
            "whether the entries in the snapshot count as committed",
        );
        // If the log has a different term at the snapshot's last index, the whole log is discarded.
        let mut one = follower(&[1, 1, 1, 1, 1], 1);
        says(&mut one, piece((3, 2), 0, "three", true));
        t.same(
            shape(&one),
            (3, 2, vec![]),
            "the log when entry 3's term differed from the snapshot's (snapshot index, snapshot \
             term, log terms)",
        );
        let mut one = follower(&[1, 2], 1);
        says(&mut one, piece((3, 2), 0, "three", true));
        t.same(
            shape(&one),
            (3, 2, vec![]),
            "the log when the log ended before entry 3 (snapshot index, snapshot term, log terms)",
        );
        // A follower may be missing entries when the first chunk arrives, but have them all by the
        // last one.
        let mut one = follower(&[1], 1);
        says(&mut one, piece((3, 2), 0, "th", false));
        one.hear(S1, append(3, (1, 1), entries(2, &[2, 2, 3]), 1));
        let said = says(&mut one, piece((3, 2), 2, "ree", true));
        t.same(
            said,
            Some(SnapshotResult::Installed),
            "the reply to the last chunk, when the entries have arrived between the chunks",
        );
        let text = "the last index, when entry 4 was acknowledged between the chunks";
        t.same(one.view().last_index(), Index(4), text);
    });
}

#[test]
fn the_image_contains_everything_that_a_server_needs() {
    grade("G-I9 ExactlyOnce", |t| {
        let mut state = State::default();
        state.apply(write(1, 1, add("x", "a ")));
        state.apply(write(2, 1, put("y", "b")));
        state.applied = Index(5);
        let image = state.image();
        let mut other = State::default();
        other.apply(write(3, 1, put("z", "gone")));
        other.restore(&image);
        t.same(other.applied, Index(5), "the last applied index in the restored state");
        t.same(other.store.clone(), state.store.clone(), "the values in the restored state");
        let again = other.apply(write(1, 1, add("x", "a ")));
        t.same(again, KvRet::Done(None), "the reply to a repeated write that was in the image");
        let again = other.apply(write(3, 1, put("z", "new")));
        t.same(again, KvRet::Done(None), "the reply to a write that was not in the image");
        let mut other = State::default();
        other.restore(&crowd().image());
        let again = (0..CROWD).find(|client| !knows(&mut other, *client));
        let text = format!(
            "the image contains writes from {CROWD} clients: the first client that got a \
             different reply when it repeated its write"
        );
        t.same(again, None, text);
    });
}

#[test]
fn a_snapshots_label_contains_the_members() {
    grade("G-I12 SnapshotLabel", |t| {
        // Only stage 6 requires a Raft to take its members from the log, and it repeats these
        // checks.
        let changed = One::boot(S1, with_entry(2, &THREE, Membership::of(FIVE)));
        if changed.view().membership.has(S5) {
            labels_follow_the_changes(t);
        }
        let text = "the label of the snapshot that S3 gets (last index, number of voters)";
        let leader = all_in_a_snapshot(t);
        t.same(sent_by(leader, S3), Some((3, 3)), text);
    });
}
