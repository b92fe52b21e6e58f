//! Elections, commits and reads count the latest voters in the log, and nobody else. Other tests
//! call these checks. Most use an earlier stage's configuration, so that they need nothing else
//! from this stage.

use super::*;

/// The members may have changed since the cluster's first start.
pub fn a_candidate_asks_those_of_its_log(t: &mut sim::Test) {
    let members = Payload::Config(Membership::of(FIVE));
    let initial_log = vec![Entry { term: Term(1), payload: members }];
    let mut server = One::boot(S1, Config { initial_log, ..Config::of_stage(1, THREE) });
    let mut asked: Vec<Addr> = server.fire(ELECTION).iter().map(|(to, _)| *to).collect();
    asked.sort();
    let text = "the servers that S1 asks for a vote; it started with two others, and its log lists \
         four others";
    t.same(asked, vec![S2, S3, S4, S5], text);
}

/// A candidate needs a majority of the voters in its latest membership entry, committed or not.
pub fn the_latest_voters_elect(t: &mut sim::Test) {
    for (before, now) in CHANGES {
        let voters = Membership::of(now.iter().copied());
        let mut server = One::boot(S1, with_entry(1, before, voters));
        server.fire(ELECTION);
        for (votes, voter) in (2..).zip([S2, S3]) {
            server.hear(voter, vote(2, true));
            let text = format!(
                "whether S1 leads with {votes} votes; the cluster had {} voters, and the entry in \
                 S1's log lists {}",
                before.len(),
                now.len()
            );
            t.same(server.view().leads(), votes * 2 > now.len(), text);
        }
    }
}

/// An entry of term 2 names four members. It is deleted, because it conflicts with an entry of a
/// later leader, or comes after one that does. Then the previous membership is in force again.
pub fn a_membership_goes_with_its_entry(t: &mut sim::Test) {
    let of = |servers: &[Addr]| Membership::of(servers.iter().copied());
    let four = Entry { term: Term(2), payload: Payload::Config(of(&FIVE[..4])) };
    for before in 0..=2 {
        for behind in 0..=1 {
            // The log has entries from term 1, then the membership, and then more entries from
            // term 2.
            let mut log = entries(1, &[1, 1][..before]);
            let at = before as u64 + 1;
            let mut follower = One::boot(S2, Config::of_stage(2, THREE));
            log.push(four.clone());
            log.extend(entries(at + 1, &[2][..behind]));
            follower.hear(S1, append(2, (0, 0), log, 0));
            let case = format!("entry {at} of {} lists four members", before + 1 + behind);
            let seen = |one: &One| (one.view().membership, one.view().membership_index);
            let text = format!("{case}. The membership (members, from entry)");
            t.same(seen(&follower), (of(&FIVE[..4]), Index(at)), text);
            for from in 0..=before as u64 {
                // An entry after `from` conflicts: the one with the membership, or one before it.
                let mut follower = follower.clone();
                let sent = entries(from + 1, &[3]);
                let prev = (from, u64::from(from > 0));
                follower.hear(S3, append(3, prev, sent, 0));
                t.same(
                    seen(&follower),
                    (of(&THREE), Index(0)),
                    format!(
                        "{case}, and a new leader replaces entry {}. Deleting an entry also has \
                         to undo what it set up. The membership (members, from entry)",
                        from + 1
                    ),
                );
            }
        }
    }
}

/// A commit needs a majority of the voters in the latest membership entry, committed or not.
pub fn the_latest_voters_commit(t: &mut sim::Test) {
    for (before, now) in CHANGES {
        let voters = Membership::of(now.iter().copied());
        let mut leader = One::boot(S1, with_entry(2, before, voters));
        leader.fire(ELECTION);
        for voter in [S2, S3] {
            leader.hear(voter, vote(2, true));
        }
        leader.ask(Op::Propose("new".into()));
        for (copies, server) in (2..).zip([S2, S3]) {
            leader.hear(server, matched(2, 2));
            let text = format!(
                "S1's commit index with {copies} copies of entry 2; the cluster had {} voters, \
                 and entry 1 lists {}",
                before.len(),
                now.len()
            );
            let commit = if copies * 2 > now.len() { 2 } else { 0 };
            t.same(leader.view().commit_index, Index(commit), text);
        }
    }
}

/// S4 and S5 are learners: they get the log and do not vote.
pub fn a_learner_commits_nothing(t: &mut sim::Test) {
    let mut cfg = Config::of_stage(2, THREE);
    cfg.initial.learners = [S4, S5].into();
    let mut leader = One::boot(S1, cfg);
    leader.fire(ELECTION);
    leader.hear(S2, vote(1, true));
    leader.ask(Op::Propose("new".into()));
    for (server, commit) in [(S4, 0), (S5, 0), (S2, 1)] {
        leader.hear(server, matched(1, 1));
        let text = format!(
            "S1's commit index after S{} has received the entry; S1, S2 and S3 are voters, and S4 \
             and S5 are learners",
            server.0
        );
        t.same(leader.view().commit_index, Index(commit), text);
    }
}

/// S1 has removed itself from a cluster of two. It leads until this is committed, which only S2 can
/// do.
pub fn a_leader_commits_nothing_alone(t: &mut sim::Test) {
    let members = Payload::Config(Membership::of([S2]));
    let initial_log = vec![Entry { term: Term(1), payload: members }];
    let mut leader = One::boot(S1, Config { initial_log, ..Config::of_stage(2, [S1, S2]) });
    leader.fire(ELECTION);
    leader.hear(S2, vote(2, true));
    leader.ask(Op::Propose("new".into()));
    let seen = (leader.view().leads(), leader.view().commit_index);
    let text = "S1's state when S2 is the only voter and has no entry yet (leads, commit index)";
    t.same(seen, (true, Index(0)), text);
}

/// S1 is being removed. Until this is committed, it may start an election, but its own vote does
/// not count.
pub fn a_voter_that_leaves_may_stand(t: &mut sim::Test) {
    let members = Payload::Config(Membership::of([S2, S3, S4]));
    let initial_log = vec![Entry { term: Term(1), payload: members }];
    let servers = [S1, S2, S3, S4];
    let mut leaves = One::boot(S1, Config { initial_log, ..Config::of_stage(1, servers) });
    leaves.fire(ELECTION);
    for (voter, wins) in [(S2, false), (S3, true)] {
        leaves.hear(voter, vote(2, true));
        let case = "according to S1's log, the voters are S2, S3 and S4: whether S1 leads \
                 after the vote from";
        t.same(leaves.view().leads(), wins, format!("{case} {voter}"));
    }
}

/// A reply can arrive long after its sender has left the cluster.
pub fn a_reply_from_outside_changes_nothing(t: &mut sim::Test) {
    let mut leader = leader(&THREE);
    let before = leader.view();
    let sent = leader.ack(S4, 1);
    t.same(leader.view(), before, "the leader's state after a reply from S4, which isn't a member");
    t.same(
        sent,
        vec![],
        "the messages that the leader sends after a reply from S4, which isn't a member",
    );
}

/// Learners may still answer a leader that the voters have replaced.
pub fn a_learner_confirms_no_read(t: &mut sim::Test) {
    let mut cfg = Config::of_stage(4, THREE);
    cfg.initial.learners = [S4, S5].into();
    let mut one = leader_with(cfg, &THREE);
    one.ack(S2, 1);
    let (read, sent) = one.ask(Op::Read);
    let sent = [sent, one.fire(HEARTBEAT)].concat();
    for (server, is_confirmed) in [(S4, false), (S5, false), (S2, true)] {
        one.hear(server, answer_to(&sent, 1, 1));
        let text = format!(
            "whether a read is answered after S{} has replied to its round; S1, S2 and S3 are \
             voters, and S4 and S5 are learners",
            server.0
        );
        t.same(one.answer(read).is_some(), is_confirmed, text);
    }
}

pub fn a_learner_does_not_stand(t: &mut sim::Test) {
    let mut one = leaderless(learner());
    t.same(
        one.view().membership.learners.contains(&S4),
        true,
        "whether S4 knows that it is a learner",
    );
    t.same(
        one.fire(ELECTION),
        Vec::new(),
        "the messages that a learner sends when its election timer fires",
    );
}
