//! The rules for when a membership change may start, tested on one server.

use super::*;

fn no(why: Refusal) -> Option<Ret> {
    Some(Ret::Refused(why))
}

#[test]
fn a_change_only_starts_when_it_is_allowed_to() {
    grade("G-I11 UsableConfigs", |t| {
        let mut one = leader(&THREE);
        let add = Change::AddVoter(S4);
        t.same(
            asks(&mut one, add),
            no(Refusal::NoCommitInTerm),
            "the reply to a change before an entry from the leader's term is committed",
        );
        one.ack(S2, 1);
        t.same(
            asks(&mut one, Change::AddVoter(S2)),
            no(Refusal::AlreadyThere),
            "the reply to AddVoter for a voter",
        );
        t.same(
            asks(&mut one, Change::AddLearner(S2)),
            no(Refusal::AlreadyThere),
            "the reply to AddLearner for a voter",
        );
        t.same(
            asks(&mut one, Change::Promote(S4)),
            no(Refusal::NotThere),
            "the reply to a change for S4, which isn't a member",
        );
        t.same(
            asks(&mut one, Change::Remove(S4)),
            no(Refusal::NotThere),
            "the reply to a change for S4, which isn't a member",
        );
        t.same(
            asks(&mut one, Change::Promote(S2)),
            no(Refusal::AlreadyThere),
            "the reply to Promote for a voter",
        );
        let (begun, _) = one.ask(Op::Change(add));
        t.same(one.answer(begun), None, "the first reply to a change that's allowed to start");
        let view = one.view();
        t.same(
            view.membership.voters.contains(&S4),
            true,
            "whether S4 is a voter as soon as the change has started",
        );
        let second = asks(&mut one, Change::Remove(S3));
        t.same(second, no(Refusal::ChangePending), "the reply to a second change");
        one.cancel(begun);
        let second = asks(&mut one, Change::Remove(S3));
        t.same(
            second,
            no(Refusal::ChangePending),
            "the reply to a second change, after the first one's client has gone away",
        );
        one.ack(S2, 2);
        t.same(
            one.view().commit_index,
            Index(1),
            "the commit index, when two of four voters have the change",
        );
        let second = asks(&mut one, Change::Remove(S3));
        t.same(
            second,
            no(Refusal::ChangePending),
            "the reply to a second change, while the first is not committed",
        );
        one.ack(S3, 2);
        t.same(
            one.view().commit_index,
            Index(2),
            "the commit index, when three of four voters have the change",
        );
        t.same(
            asks(&mut one, Change::Remove(S3)),
            None,
            "the first reply to a change after the previous one is committed",
        );
        t.same(
            one.view().membership.has(S3),
            false,
            "whether S3 is still a member after its removal has started",
        );
        no_change_is_too_small_to_wait(t);
        a_change_is_about_one_server(t);
    });
}

/// Checks which entries are committed around a change, and when the change gets its response.
pub fn a_change_waits_for_the_entries_before_it(t: &mut sim::Test) {
    let new_leader = || leader_with(Config { lease: false, ..Config::of_stage(6, THREE) }, &THREE);
    let add = Change::AddVoter(S4);
    // The new majority may have fewer entries than the old one.
    let mut one = new_leader();
    one.ack(S2, 1);
    one.ask(Op::Propose("a".into()));
    one.ack(S2, 2);
    t.same(asks(&mut one, Change::Remove(S2)), None, "the first reply to the removal of S2");
    one.ack(S3, 1);
    let text = "the commit index, when only S1 and S3 are left, and S3 has only the first entry";
    t.same(one.view().commit_index, Index(2), text);
    // The entries before the change are committed first, which doesn't finish the change.
    let mut one = new_leader();
    one.ack(S2, 1);
    one.ask(Op::Propose("a".into()));
    let (begun, _) = one.ask(Op::Change(add));
    for follower in [S2, S3] {
        one.ack(follower, 2);
    }
    t.same(
        one.view().commit_index,
        Index(2),
        "the commit index, when a majority has the entry before the change",
    );
    t.same(one.answer(begun), None, "the reply to a change that is not committed yet");
    for follower in [S2, S3] {
        one.ack(follower, 3);
    }
    let done = matches!(one.answer(begun), Some(Ret::Changed { index: Index(3), .. }));
    t.same(done, true, "whether a change is answered with Changed, after its entry is committed");

    let (waiting, _) = one.ask(Op::Change(Change::Remove(S4)));
    let text = "the removed servers after a change that removes S4";
    t.same(one.view().membership.removed, [S4].into(), text);
    one.hear(S2, matched(2, 0));
    redirects(t, one.answer(waiting), "change");

    let mut one: Alone<Raft> =
        Alone::boot(S2, Config { durable: false, ..Config::of_stage(6, THREE) });
    one.hear(S1, append(3, (0, 0), entries(1, &[3]), 1));
    let hint = Some(S1);
    t.same(
        asks(&mut one, add),
        Some(Ret::NotLeader { hint }),
        "the reply from S2, which follows S1, to a change",
    );
    t.same(one.view().last_index(), Index(1), "the last index of S2 after this change");
}

/// A change leaves all other voters, learners and removed servers as they are.
fn a_change_is_about_one_server(t: &mut sim::Test) {
    /// The voters, the learners, and the servers that have left.
    type Servers<'a> = [&'a [Addr]; 3];
    let (left, new) = (Addr(6), Addr(7));
    let before: Servers<'_> = [&THREE, &[S4, S5], &[left]];
    let cases: [(Change, Option<Ret>, Servers<'_>); 7] = [
        (Change::AddVoter(new), None, [&[S1, S2, S3, new], &[S4, S5], &[left]]),
        (Change::AddVoter(S4), None, [&FOUR, &[S5], &[left]]),
        (Change::Promote(S4), None, [&FOUR, &[S5], &[left]]),
        (Change::AddLearner(new), None, [&THREE, &[S4, S5, new], &[left]]),
        (Change::AddLearner(S4), no(Refusal::AlreadyThere), before),
        (Change::Remove(S2), None, [&[S1, S3], &[S4, S5], &[S2, left]]),
        (Change::Remove(S4), None, [&THREE, &[S5], &[S4, left]]),
    ];
    for (change, answer, after) in cases {
        let mut cfg = Config::of_stage(6, THREE);
        cfg.initial.learners = [S4, S5].into();
        cfg.initial.removed = [left].into();
        let mut one = leader_with(cfg, &THREE);
        for follower in [S2, S4] {
            one.ack(follower, 1);
        }
        let case =
            format!("S1, S2 and S3 are voters, S4 and S5 learners, and S6 has left; {change:?}");
        t.same(asks(&mut one, change), answer, format!("{case}: the first reply"));
        let now = one.view().membership;
        let seen = [now.voters, now.learners, now.removed].map(Vec::from_iter);
        let text = format!("{case}: the voters, the learners, and the servers that have left");
        t.same(seen, after.map(<[Addr]>::to_vec), text);
    }
}

fn no_change_is_too_small_to_wait(t: &mut sim::Test) {
    let all = |new, learner, voter| {
        let adds = [Change::AddLearner(new), Change::AddVoter(new)];
        let others = [Change::Promote(learner), Change::Remove(learner), Change::Remove(voter)];
        [&adds[..], &others].concat()
    };
    for first in all(Addr(6), S4, S2) {
        for second in all(Addr(7), S5, S3) {
            let mut one = leader_with_learners();
            t.same(asks(&mut one, first), None, format!("the first reply to {first:?}"));
            let text = format!("the reply to {second:?}, while {first:?} is not committed");
            t.same(asks(&mut one, second), no(Refusal::ChangePending), text);
        }
    }
}

#[test]
fn a_removed_server_never_returns() {
    grade("G-I7 DurableVote", |t| {
        let mut one = leader(&THREE);
        one.ack(S2, 1);
        asks(&mut one, Change::Remove(S3));
        one.ack(S2, 2);
        one.ack(S3, 2);
        t.same(
            one.view().membership.voters.len(),
            2,
            "the number of voters after the removal of S3",
        );
        one.ack(S2, 2);
        for change in [Change::AddVoter(S3), Change::AddLearner(S3)] {
            t.same(
                asks(&mut one, change),
                no(Refusal::WasRemoved),
                format!("the reply to {change:?}, after S3 was removed"),
            );
        }
        let again = asks(&mut one, Change::Promote(S3));
        t.same(
            again.as_ref().is_some_and(|r| matches!(r, Ret::Refused(_))),
            true,
            "whether promoting a removed server is rejected",
        );
        // A learner is removed the same way as a voter.
        let mut one = leader(&THREE);
        one.ack(S2, 1);
        asks(&mut one, Change::AddLearner(S4));
        one.ack(S2, 2);
        t.same(one.view().membership.has(S4), true, "whether S4 is a learner");
        asks(&mut one, Change::Remove(S4));
        t.same(
            one.view().membership.has(S4),
            false,
            "whether S4 is still a member after its removal has started",
        );
        one.ack(S2, 3);
        t.same(
            asks(&mut one, Change::AddLearner(S4)),
            no(Refusal::WasRemoved),
            "the reply to AddLearner for a learner that was removed",
        );
        // This still holds after another server has left.
        let mut one = leader(&FIVE);
        for (index, leaves) in [(1, S4), (2, S5)] {
            for follower in [S2, S3] {
                one.ack(follower, index);
            }
            t.same(
                asks(&mut one, Change::Remove(leaves)),
                None,
                format!("the first reply to the removal of {leaves}"),
            );
        }
        one.ack(S2, 3);
        for gone in [S4, S5] {
            let text = format!("the reply to AddVoter for {gone}, after S4 and then S5 have left");
            t.same(asks(&mut one, Change::AddVoter(gone)), no(Refusal::WasRemoved), text);
        }
    });
}

#[test]
fn a_learner_is_promoted_when_it_has_caught_up() {
    grade("G-I10 StableLeader", |t| {
        let mut one = leader(&THREE);
        one.ack(S2, 1);
        for n in 0..20 {
            one.ask(Op::Propose(format!("{n}").as_str().into()));
        }
        one.ack(S2, 21);
        t.same(one.view().commit_index, Index(21), "the commit index after 20 commands");
        asks(&mut one, Change::AddLearner(S4));
        one.ack(S2, 22);
        t.same(one.view().membership.learners.contains(&S4), true, "whether S4 is a learner");
        t.same(
            asks(&mut one, Change::Promote(S4)),
            no(Refusal::NotCaughtUp),
            "the reply to Promote for a learner without entries",
        );
        one.ack(S4, 5);
        t.same(
            asks(&mut one, Change::Promote(S4)),
            no(Refusal::NotCaughtUp),
            "the reply to Promote for a learner with 5 of 22 entries",
        );
        one.ack(S4, 22);
        t.same(
            asks(&mut one, Change::Promote(S4)),
            None,
            "the first reply to Promote for a learner with all entries",
        );
        t.same(one.view().membership.voters.contains(&S4), true, "whether S4 is a voter");
        t.same(one.view().membership.learners.is_empty(), true, "whether no learner is left");
        // A learner needs nine tenths of the committed entries. Uncommitted entries don't matter.
        let mut one = leader(&THREE);
        one.ack(S2, 1);
        asks(&mut one, Change::AddLearner(S4));
        for n in 0..18 {
            one.ask(Op::Propose(format!("{n}").as_str().into()));
        }
        one.ack(S2, 20);
        t.same(
            one.view().commit_index,
            Index(20),
            "the commit index after 18 commands and a change",
        );
        for _ in 0..5 {
            one.ask(Op::Propose("more".into()));
        }
        one.ack(S4, 17);
        t.same(
            asks(&mut one, Change::Promote(S4)),
            no(Refusal::NotCaughtUp),
            "the reply to Promote for a learner with 17 of 20 committed entries",
        );
        one.ack(S4, 18);
        t.same(
            asks(&mut one, Change::Promote(S4)),
            None,
            "the first reply to Promote for a learner with 18 of 20 committed entries",
        );
        // `AddVoter` makes a learner a voter even if it hasn't caught up.
        let mut one = leader(&THREE);
        one.ack(S2, 1);
        asks(&mut one, Change::AddLearner(S4));
        one.ack(S2, 2);
        t.same(
            asks(&mut one, Change::AddVoter(S4)),
            None,
            "the first reply to AddVoter for a learner",
        );
        let now = one.view().membership;
        t.same(now.voters.contains(&S4), true, "whether the learner is a voter after AddVoter");
        t.same(now.learners.is_empty(), true, "whether no learner is left after AddVoter");
        nine_tenths_of_a_short_log(t);
    });
}

fn nine_tenths_of_a_short_log(t: &mut sim::Test) {
    for committed in 2..=20_u64 {
        let enough = (committed * 9).div_ceil(10);
        for (has, answer) in [(enough - 1, no(Refusal::NotCaughtUp)), (enough, None)] {
            let mut one = leader(&THREE);
            one.ack(S2, 1);
            asks(&mut one, Change::AddLearner(S4));
            for _ in 2..committed {
                one.ask(Op::Propose("a".into()));
            }
            one.ack(S2, committed);
            one.ack(S4, has);
            let text = format!(
                "the first reply to the promotion of S4, which has {has} of {committed} committed \
                 entries"
            );
            t.same(asks(&mut one, Change::Promote(S4)), answer, text);
        }
    }
}

#[test]
fn the_last_voter_stays() {
    grade("G-I10 StableLeader", |t| {
        let mut one = leader(&[S1]);
        t.same(one.view().leads(), true, "whether the only server of a cluster leads");
        t.same(
            asks(&mut one, Change::Remove(S1)),
            no(Refusal::LastVoter),
            "the reply to the removal of the only server",
        );
        let done = matches!(asks(&mut one, Change::AddLearner(S4)), Some(Ret::Changed { .. }));
        t.same(done, true, "whether a change in a cluster with one voter is committed right away");
        t.same(
            asks(&mut one, Change::Remove(S1)),
            no(Refusal::LastVoter),
            "the reply to the removal of the only voter, when there is a learner",
        );
        one.run(A_WHILE, &[], 0);
        t.same(
            one.view().leads(),
            true,
            "whether S1, the only voter, still leads when a learner does not answer",
        );
        let gone = matches!(asks(&mut one, Change::Remove(S4)), Some(Ret::Changed { .. }));
        t.same(gone, true, "whether the removal of the learner is answered with Changed");
    });
}

#[test]
fn a_leader_completes_its_own_removal() {
    grade("G-I10 StableLeader", |t| {
        // A read waits for a round of heartbeats.
        let cfg = Config { lease: false, ..Config::of_stage(6, THREE) };
        let mut one = leader_with(cfg, &THREE);
        one.ack(S2, 1);
        one.ask(Op::Propose("b".into()));
        let (removal, _) = one.ask(Op::Change(Change::Remove(S1)));
        let (read, _) = one.ask(Op::Read);
        let mut both_have = |index| {
            one.ack(S2, index);
            one.ack(S3, index);
            (one.view().commit_index, one.view().leads())
        };
        t.same(
            both_have(2),
            (Index(2), true),
            "S1 removes itself: its state when the entry before the removal is committed (commit \
             index, leads)",
        );
        t.same(
            both_have(3),
            (Index(3), false),
            "S1 removes itself: its state when the removal is committed (commit index, leads)",
        );
        let done = matches!(one.answer(removal), Some(Ret::Changed { .. }));
        t.same(done, true, "whether S1's removal of itself is answered with Changed");
        let told = one.answer(read).is_some();
        t.same(
            told,
            true,
            "whether a read that was waiting at S1 got a reply when S1 stepped down",
        );
        let itself = one.view().leader_id == Some(S1);
        t.same(itself, false, "whether S1 names itself as the leader after its removal");
        a_removal_is_done_whoever_waits_for_it(t);
    });
}

/// The operator asks S1 to remove itself, and then cancels the request.
fn a_removal_is_done_whoever_waits_for_it(t: &mut sim::Test) {
    let mut one = leader(&THREE);
    one.ack(S2, 1);
    one.ask(Op::Propose("b".into()));
    let (removal, _) = one.ask(Op::Change(Change::Remove(S1)));
    one.cancel(removal);
    for (index, leads) in [(2, true), (3, false)] {
        for follower in [S2, S3] {
            one.ack(follower, index);
        }
        let text = format!(
            "whether S1 leads when {index} entries are committed and entry 3 removes S1; the \
             client that asked for the removal has gone away"
        );
        t.same(one.view().leads(), leads, text);
    }
}
