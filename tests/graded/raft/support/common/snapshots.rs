//! Snapshots on a single server, and the checks of the members in their labels, which stages 5 and
//! 6 share.

use super::*;
use dist_raft::InstallSnapshot;

/// A server without a disk, configured for stage 5.
pub fn server(me: Addr) -> One {
    let cfg = Config { durable: false, chunk_bytes: 4, ..Config::of_stage(5, THREE) };
    let mut one = One::boot(me, cfg);
    one.ask(Op::Watch);
    one
}

pub fn compact(one: &mut One, index: u64) -> Vec<Ret> {
    let image = Command::from(format!("image {index}").as_str());
    let index = Index(index);
    one.ask(Op::Compact { index, image }).0
}

/// Index and term of the snapshot, and the terms of the entries after it.
pub fn shape(one: &One) -> (u64, u64, Vec<u64>) {
    let view = one.view();
    (view.snapshot_index.0, view.snapshot_term.0, terms(&view))
}

/// A chunk of S1's snapshot up to (index, term).
pub fn piece(label: (u64, u64), offset: u64, data: &str, done: bool) -> Msg {
    Msg::InstallSnapshot(InstallSnapshot {
        term: Term(3),
        last_included_index: Index(label.0),
        last_included_term: Term(label.1),
        membership: Membership::of(THREE),
        offset,
        data: data.as_bytes().to_vec(),
        done,
        round: 1,
    })
}

fn config(voters: &[Addr], term: u64) -> Entry {
    Entry { term: Term(term), payload: Payload::Config(Membership::of(voters.iter().copied())) }
}

/// The number of voters.
fn voters(one: &One) -> usize {
    one.view().membership.voters.len()
}

/// Checks snapshots of a log whose entries change the members.
pub fn labels_follow_the_changes(t: &mut sim::Test) {
    let cfg = Config::of_stage(5, THREE);
    let mut one = One::boot(S2, cfg.clone());
    one.ask(Op::Watch);
    let mut log = entries(1, &[1]);
    log.push(config(&[S1, S2, S3, S4], 1));
    log.extend(entries(3, &[1]));
    log.push(config(&FIVE, 1));
    one.hear(S1, append(3, (0, 0), log, 3));
    compact(&mut one, 3);
    t.same(
        voters(&one),
        5,
        "the number of voters, when the latest membership is in the log after the snapshot",
    );
    let index = one.view().membership_index;
    t.same(index, Index(4), "the index of the latest membership");
    let mut again = One::boot_from(S2, cfg, one.files.clone());
    again.ask(Op::Watch);
    t.same(voters(&again), 5, "the number of voters after a restart");
    // A later leader overwrites entry 4, so the snapshot's membership applies again.
    for mut one in [one, again] {
        one.hear(S3, append(4, (3, 1), entries(4, &[4]), 3));
        let text = "the number of voters, after another leader has deleted the latest membership";
        t.same(voters(&one), 4, text);
    }
    // The membership in a leader's snapshot applies, no matter what was in the follower's log.
    let mut one = server(S2);
    let mut log = entries(1, &[1]);
    log.push(config(&[S1, S2, S3, S4], 1));
    one.hear(S1, append(3, (0, 0), log, 1));
    t.same(voters(&one), 4, "the number of voters according to an entry that isn't committed");
    let Msg::InstallSnapshot(mut m) = piece((7, 2), 0, "seven", true) else {
        unreachable!("the helper builds this kind of message");
    };
    m.membership = Membership::of(FIVE);
    one.hear(S1, Msg::InstallSnapshot(m));
    t.same(
        shape(&one),
        (7, 2, vec![]),
        "the log after the snapshot (snapshot index, snapshot term, log terms)",
    );
    t.same(voters(&one), 5, "the number of voters after a snapshot that lists five");
    a_membership_goes_with_the_log(t);
    a_snapshot_is_sent_with_its_own_membership(t);
    a_snapshot_replaces_the_members(t);
    // When a membership entry is overwritten, the previous one applies, whether it's still in
    // the log or is the snapshot's last entry.
    for cut in [0, 2] {
        let mut one = One::boot(S2, Config::of_stage(5, THREE));
        one.ask(Op::Watch);
        let mut log = entries(1, &[1]);
        log.push(config(&[S1, S2, S3, S4], 1));
        log.push(config(&FIVE, 1));
        one.hear(S1, append(3, (0, 0), log, 2));
        compact(&mut one, cut);
        let mut one = One::boot_from(S2, Config::of_stage(5, THREE), one.files.clone());
        one.ask(Op::Watch);
        one.hear(S3, append(4, (2, 1), entries(3, &[4]), 2));
        t.same(
            voters(&one),
            4,
            format!(
                "a snapshot goes up to entry {cut}, and entry 3 was replaced after a restart: \
                     the number of voters (entry 2 lists four)"
            ),
        );
    }
    // A snapshot's membership includes the learners and the removed servers.
    let whole =
        Membership { learners: [S4].into(), removed: [S3].into(), ..Membership::of([S1, S2]) };
    let mut one = One::boot(S2, Config::of_stage(5, THREE));
    one.ask(Op::Watch);
    let entry = Entry { term: Term(1), payload: Payload::Config(whole) };
    one.hear(S1, append(3, (0, 0), vec![entry], 1));
    compact(&mut one, 1);
    let now = One::boot_from(S2, Config::of_stage(5, THREE), one.files.clone()).view().membership;
    t.same(now.learners, [S4].into(), "the learners after a restart from the snapshot");
    t.same(
        now.removed,
        [S3].into(),
        "the servers that have left, after a restart from the snapshot",
    );
}

/// According to S2's log, there are four voters from entry 2 on, and five from entry 4 on. All of
/// this is committed, and the snapshot ends at entry 3.
fn a_snapshot_is_sent_with_its_own_membership(t: &mut sim::Test) {
    let mut leader = server(S2);
    let mut log = entries(1, &[1]);
    log.push(config(&[S1, S2, S3, S4], 1));
    log.extend(entries(3, &[1]));
    log.push(config(&FIVE, 1));
    leader.hear(S1, append(3, (0, 0), log, 4));
    compact(&mut leader, 3);
    let text = "the label of the snapshot that S5 gets (last index, number of voters)";
    t.same(sent_by(leader, S5), Some((3, 4)), text);
    // S2 started with three voters. A leader sends it a snapshot up to entry 7, which lists five.
    let mut leader = server(S2);
    let Msg::InstallSnapshot(mut m) = piece((7, 2), 0, "seven", true) else {
        unreachable!("the helper builds this kind of message");
    };
    m.membership = Membership::of(FIVE);
    leader.hear(S1, Msg::InstallSnapshot(m));
    let text = "the label, when S2 sends a snapshot that it got from S1 (last index, number of \
         voters)";
    t.same(sent_by(leader, S5), Some((7, 5)), text);
}

/// S2 leads term 4, and `empty` has no entries. Returns the last index and the number of voters in
/// the label of the snapshot that `empty` gets.
pub fn sent_by(mut leader: One, empty: Addr) -> Option<(u64, usize)> {
    leader.fire(ELECTION);
    leader.hear(S1, vote(4, true));
    let mut sent = leader.hear(S3, vote(4, true));
    let mut follower = server(empty);
    for _ in 0..100 {
        if sent.is_empty() {
            sent = leader.fire(HEARTBEAT);
            continue;
        }
        let (to, msg) = sent.remove(0);
        if let Msg::InstallSnapshot(m) = msg {
            return Some((m.last_included_index.0, m.membership.voters.len()));
        }
        if to == empty {
            for (_, back) in follower.hear(S2, msg) {
                sent.extend(leader.hear(empty, back));
            }
        }
    }
    None
}

/// Entry 4 of S2's log lists four members. That log is replaced by a snapshot up to entry 3, which
/// lists five.
fn a_membership_goes_with_the_log(t: &mut sim::Test) {
    let mut one = server(S2);
    let mut log = entries(1, &[1, 1, 1]);
    log.push(config(&[S1, S2, S3, S4], 1));
    one.hear(S1, append(3, (0, 0), log, 1));
    let Msg::InstallSnapshot(mut m) = piece((3, 2), 0, "three", true) else {
        unreachable!("the helper builds this kind of message");
    };
    m.membership = Membership::of(FIVE);
    one.hear(S1, Msg::InstallSnapshot(m));
    for (leader, term) in [(S1, 3), (S3, 4)] {
        one.hear(leader, append(term, (3, 2), entries(4, &[term]), 3));
        let text = format!(
            "entry 4 listed four voters. Then S2 installed a snapshot up to entry 3 \
             that lists five, and got a new entry 4 from term {term}. Its number of voters"
        );
        t.same(voters(&one), 5, text);
    }
}

/// While S2 was behind, S4 was promoted and S3 was removed. Adding the snapshot's members to the
/// ones that S2 knows would leave S3 a vote, and S4 a learner.
fn a_snapshot_replaces_the_members(t: &mut sim::Test) {
    let mut one = server(S2);
    let before = Membership { learners: [S4].into(), ..Membership::of(THREE) };
    let entry = Entry { term: Term(1), payload: Payload::Config(before) };
    one.hear(S1, append(3, (0, 0), vec![entry], 1));

    let Msg::InstallSnapshot(mut m) = piece((7, 2), 0, "seven", true) else {
        unreachable!("the helper builds this kind of message");
    };
    let after = Membership { removed: [S3].into(), ..Membership::of([S1, S2, S4]) };
    m.membership = after.clone();
    one.hear(S1, Msg::InstallSnapshot(m));

    let text = "S2 installed a snapshot whose list of members has S4 in place of S3. That list \
         has to replace S2's own. Its members";
    t.same(one.view().membership, after, text);
}
