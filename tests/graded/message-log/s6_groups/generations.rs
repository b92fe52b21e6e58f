//! Stage 6: several topics, commits in every phase, and what a new generation keeps.

use super::{at, ids, joining, member, orders};
use dist_message_log::{Generation, GroupError, MemberId, Offset, Phase, TopicPartition, assign};
use sim::Test;
use std::collections::{BTreeMap, BTreeSet};

/// Checks that the assignment is balanced across all topics, in whatever order the members and
/// partitions are listed.
pub fn several_topics_are_shared(t: &mut Test) {
    let topics = [("mails", 0), ("orders", 0), ("orders", 1), ("orders", 7), ("refunds", 0)];
    let all = topics.map(|(topic, partition)| TopicPartition::new(topic, partition));
    let mut first = None;
    for turn in 0..6 {
        let (mut members, mut partitions) = (ids(&["a", "b", "c"]), all.to_vec());
        members.rotate_left(turn % 3);
        partitions.rotate_left(turn % 5);
        let shares = assign(&members, &partitions);
        let given = format!("{members:?} share {partitions:?}: {shares:?}");
        let mut owned: Vec<_> = shares.values().flatten().cloned().collect();
        owned.sort();
        t.check(owned == all, format!("{given}. Each partition should have one owner"));
        let fair = shares.values().all(|share| (1..=2).contains(&share.len()));
        t.check(fair, format!("{given}. One member has at least two more than another"));
        let sets = shares.into_iter().map(|(id, share)| (id, BTreeSet::from_iter(share)));
        let sets: BTreeMap<_, _> = sets.collect();
        let same = *first.get_or_insert_with(|| sets.clone()) == sets;
        t.check(same, format!("{given}. A different order gave a different result"));
    }
}

/// Has a member commit after asking to join, commit twice, and commit a lower offset. A rejection
/// must say what to do, and change nothing.
pub fn a_commit_in_every_phase(t: &mut Test) {
    let a = MemberId::from("a");
    let mut group = joining("b", vec![("a", member(300, Some(7))), ("b", member(300, None))]);
    for (offset, what) in [
        (5, "member a has asked to join"),
        (5, "member a repeats its commit"),
        (2, "member a commits a lower offset"),
    ] {
        let offsets = vec![(orders(0), Offset(offset)), (orders(1), Offset(offset + 1))];
        let mut wanted = group.clone();
        wanted.offsets = offsets.iter().cloned().collect();
        let said = group.commit(&a, Generation(3), offsets);
        t.check_eq(said, Ok(()), format!("{what}, and the next generation has not started"));
        t.check_eq(&group, &wanted, format!("{what}: the group after the commit"));
    }
    group.phase = Phase::Syncing;
    let before = group.clone();
    for (id, generation) in [("a", 3), ("a", 2), ("z", 3)] {
        let offsets = vec![(orders(0), Offset(9))];
        let said = group.commit(&MemberId::from(id), Generation(generation), offsets);
        let right = match said {
            Err(GroupError::RebalanceInProgress | GroupError::IllegalGeneration) => id == "a",
            Err(GroupError::UnknownMember) => id == "z",
            _ => false,
        };
        let text =
            format!("a is a member, z is not, and generation 3 has no assignments yet. {id}");
        t.check(
            right,
            format!("{text} committed in generation {generation} and wrongly got {said:?}"),
        );
        t.check_eq(&group, &before, "a rejected commit should not change anything");
    }
}

/// Checks that committed offsets survive every generation, even one without members.
pub fn a_generation_keeps_the_offsets(t: &mut Test) {
    for request in [Some(7), None] {
        let mut group = joining("a", vec![("a", member(300, request))]);
        let offsets = BTreeMap::from([(orders(0), Offset(3))]);
        (group.offsets, group.leader) = (offsets.clone(), None);
        group.finish_join(at(2_000));
        let what = if request.is_some() { "member a has joined" } else { "no member has joined" };
        let wanted = (Generation(4), request.map(|_| MemberId::from("a")), offsets);
        let text = format!("{what}: the group after generation 3 (generation, leader, offsets)");
        t.check_eq((group.generation, group.leader, group.offsets), wanted, text);
    }
}
