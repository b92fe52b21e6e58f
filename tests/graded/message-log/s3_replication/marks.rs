//! Stage 3: tests responses that reach a follower late, and what a leader may conclude from a
//! follower's last fetch.

use super::{ALL, at, fetched, known_by_s1, led_by_s1};
use crate::support::batches::batch;
use crate::support::files::{receives, start};
use crate::support::*;
use dist_message_log::{Fetched, Follower, LeaderEpoch, Msg, Offset, ReplicaConfig};
use node::driver::Files;
use sim::{Test, ms};
use std::collections::BTreeSet;

/// A response to a fetch, and its expected effect:
///
/// 1. Each batch's first offset and record count.
/// 2. The leader's high watermark.
/// 3. The follower's log end and high watermark afterward.
/// 4. A description, for the failure message.
type Answer = (&'static [(u64, u64)], u64, (u64, u64), &'static str);

/// Sends a follower responses that have several batches, are empty, are out of order, or are
/// duplicates.
pub fn every_kind_of_answer(t: &mut Test) {
    let (cfg, mut files) = (ReplicaConfig::of_stage(3, Some(CONTROLLER)), Files::default());
    let mut follower = start(S2, &cfg, &mut files);
    let partition = led_by_s1(1, &BTreeSet::from(ALL));
    let registered = Msg::Registered { life: follower.life(), partition };
    receives((S2, &mut follower), &cfg, &mut files, CONTROLLER, registered);
    let answers: [Answer; 7] = [
        (&[(0, 2), (2, 3)], 0, (5, 0), "a response with two uncommitted batches"),
        (&[], 2, (5, 2), "an empty response with high watermark 2"),
        (&[(0, 2), (2, 3)], 0, (5, 2), "a duplicate of the first response"),
        (&[(2, 3)], 2, (5, 2), "a late response with the last batch"),
        (&[(6, 1), (7, 1)], 2, (5, 2), "batches that start past the end of the log"),
        (&[(5, 1), (6, 1)], 6, (7, 6), "the next two batches with high watermark 6"),
        (&[], 9, (7, 7), "an empty response with high watermark 9"),
    ];
    for (batches, high_watermark, wanted, what) in answers {
        let answer = Msg::Fetched(Fetched {
            leader_epoch: LeaderEpoch(4),
            batches: batches.iter().map(|(offset, records)| batch(*offset, *records)).collect(),
            high_watermark: Offset(high_watermark),
            start: Offset(0),
        });
        receives((S2, &mut follower), &cfg, &mut files, S1, answer);
        let seen = (follower.log().end().0, follower.log().high_watermark().0);
        t.check_eq(seen, wanted, format!("{what}: the follower's log (end, high watermark)"));
    }
}

/// A follower that has fetched just now, when the leader's log ended at 9.
fn behind(log_end: u64, caught_up: u64) -> Follower {
    Follower { fetched_at: at(1_000), end_then: Offset(9), ..fetched(4, log_end, caught_up) }
}

/// Checks that the shortest in-sync log determines what's committed, wherever the leader's epoch
/// started. Proposing to drop that replica mustn't commit more.
pub fn only_the_ends_commit(t: &mut Test) {
    let mut progress = known_by_s1(0, 7, &[(S2, behind(5, 0)), (S3, behind(3, 0))]);
    for min_insync in 1..=3 {
        let seen = progress.committed(&led_by_s1(min_insync, &BTreeSet::from(ALL)), Offset(9));
        let text = format!(
            "all replicas are in sync ({min_insync} needed). Broker 1 has led since offset 7, and the logs end at 9, 5 and 3. \
             The result of `Progress::committed`"
        );
        t.check_eq(seen, Some(Offset(3)), text);
    }
    progress.proposed = Some(BTreeSet::from([S1]));
    let seen = progress.committed(&led_by_s1(2, &BTreeSet::from(ALL)), Offset(9));
    let right = [0, 3].contains(&seen.unwrap_or_default().0);
    t.check(
        right,
        format!("broker 3's log ends at 3, and broker 1 has only proposed to drop it, but the result is {seen:?}"),
    );
}

/// Checks that fetching isn't enough to stay in sync, and that a replica may stay in the set even
/// though its log would be too short to join it.
pub fn fetching_is_not_catching_up(t: &mut Test) {
    let cases = [
        (
            true,
            Some(behind(8, 850)),
            500,
            false,
            "it is fetching, but last had everything 150 ms ago",
        ),
        (
            false,
            Some(behind(8, 850)),
            500,
            false,
            "it is fetching, but last had everything 150 ms ago",
        ),
        (
            true,
            Some(behind(3, 950)),
            950,
            true,
            "it is far behind a leader that took over 50 ms ago",
        ),
        (true, None, 900, true, "it has had exactly 100 ms to fetch from the new leader"),
        (false, Some(behind(7, 950)), 500, true, "its log ends at the high watermark"),
        (false, Some(behind(6, 950)), 500, false, "it is missing a committed record"),
    ];
    for (member, mark, since, wanted, why) in cases {
        let isr = BTreeSet::from_iter([S1].into_iter().chain(member.then_some(S2)));
        let progress = known_by_s1(since, 5, mark.map(|mark| (S2, mark)).as_slice());
        // A leader that was elected 50 ms ago doesn't know yet how much is committed.
        let known = Offset(if since == 950 { 2 } else { 7 });
        // `min_insync` isn't a reason to keep a replica in the set.
        let seen = progress.in_sync(&led_by_s1(2, &isr), known, at(1_000), ms(100));
        let place = if member { "in sync" } else { "not in sync" };
        t.check_eq(
            seen.contains(&S2),
            wanted,
            format!("broker 2 is {place}, and {why}. Is it in the new set"),
        );
    }
}
