//! [`Progress`]: what a leader knows about its followers.

use crate::names::{LeaderEpoch, Offset};
use crate::partition::Partition;
use node::{Addr, LocalTime};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// What another replica has fetched from this one.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Follower {
    /// The leader epoch of the follower's last fetch, which may be long ago.
    pub leader_epoch: LeaderEpoch,
    /// The follower's log end offset at that time.
    pub log_end: Offset,
    /// The last time the follower had everything in this replica's log.
    pub caught_up_at: LocalTime,
    /// The high watermark that the follower knew.
    pub high_watermark: Offset,
    /// Whether the follower's request is still waiting for a response.
    pub waits: bool,
    /// When the follower last fetched.
    pub fetched_at: LocalTime,
    /// The end of this replica's log at that time.
    pub end_then: Offset,
}

impl Follower {
    /// A follower that has just fetched.
    pub fn at(leader_epoch: LeaderEpoch, log_end: Offset, caught_up_at: LocalTime) -> Follower {
        Follower {
            leader_epoch,
            log_end,
            caught_up_at,
            high_watermark: Offset(0),
            waits: false,
            fetched_at: caught_up_at,
            end_then: log_end,
        }
    }
}

/// What a leader knows about its followers.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Progress {
    /// This replica.
    pub me: Addr,
    /// When this replica became the leader.
    pub since: LocalTime,
    /// The end of its log at that time.
    pub start: Offset,
    /// What we know about each follower. The map is never cleared, so a replica that becomes the
    /// leader again still has the entries from when it led before.
    pub followers: BTreeMap<Addr, Follower>,
    /// The in-sync replicas that we've proposed to the controller. The controller may have accepted
    /// them already, or it may still reject them.
    pub proposed: Option<BTreeSet<Addr>>,
}

impl Progress {
    /// **Task 3.2** (the high watermark): returns the offset before which this leader can prove
    /// that every record is committed, or `None` if it can't prove anything new. `partition` is the
    /// latest state that the leader has received, and `log_end` is the leader's own log end offset.
    ///
    /// A record is committed if every replica that the controller could elect, now or later, has
    /// the record. Return the largest offset for which that's certain. The caller never lowers the
    /// high watermark.
    ///
    /// While `partition` has fewer in-sync replicas than [`Partition::min_insync`], nothing new is
    /// committed. If `partition` has enough but the pending proposal has too few, returning `None`
    /// is also correct.
    pub fn committed(&self, partition: &Partition, log_end: Offset) -> Option<Offset> {
        // Below the minimum, the controller may elect a dropped replica (`elr`), which would lack
        // whatever we commit now.
        if partition.isr.len() < partition.min_insync {
            return None;
        }
        // The controller may or may not have accepted the proposal. So it can elect a replica that
        // we want to add, and also one that we want to drop.
        let members = partition.isr.iter().chain(self.proposed.iter().flatten());
        let others = members.filter(|replica| **replica != self.me);
        let ends = others.map(|replica| {
            let follower = self.followers.get(replica)?;
            // Since a fetch in an earlier epoch, the follower may have truncated those records.
            (follower.leader_epoch == partition.leader_epoch).then_some(follower.log_end)
        });
        // `None` sorts first, so one replica that we haven't heard from is enough for a `None`.
        ends.chain([Some(log_end)]).min().flatten()
    }

    /// **Task 3.3** (who is in sync): returns the set of in-sync replicas that this leader wants at
    /// time `now`.
    ///
    /// The set contains the leader itself, and every replica that had the leader's whole log at
    /// most `lag_max` ago. If a replica hasn't fetched in this leader epoch, count from the time
    /// this leader took over.
    ///
    /// A replica that isn't currently in sync has to meet one more condition to get in. Its fetches
    /// in this leader epoch must prove that it has every record that may already be committed. Keep
    /// in mind that a new leader's `high_watermark` can be behind what the previous leader
    /// committed.
    pub fn in_sync(
        &self,
        partition: &Partition,
        high_watermark: Offset,
        now: LocalTime,
        lag_max: Duration,
    ) -> BTreeSet<Addr> {
        let wanted = |replica: &Addr| {
            let follower = self.followers.get(replica);
            let follower = follower.filter(|f| f.leader_epoch == partition.leader_epoch);
            let member = partition.isr.contains(replica);
            let caught_up_at = match follower {
                _ if *replica == self.me => return true,
                // Our predecessor may have committed 7 records while our high watermark says 5. All
                // that it committed is before `start`.
                Some(f) if member || f.log_end >= high_watermark.max(self.start) => f.caught_up_at,
                // Otherwise a new leader would drop followers that had no time to fetch.
                None if member => self.since,
                _ => return false,
            };
            now - caught_up_at <= lag_max
        };
        partition.replicas.iter().copied().filter(wanted).collect()
    }

    /// **Task 4.6** (the latest offset): returns the offset to report to a consumer that asks for
    /// the end of the log, or `None` if this leader doesn't know it yet.
    ///
    /// `high_watermark` is how far this leader knows the log to be committed. A consumer must never
    /// get a lower offset than it got from an earlier leader. For example, if the previous leader
    /// may have reported 7, this one must not report 5.
    pub fn latest(&self, high_watermark: Offset) -> Option<Offset> {
        // An earlier leader may have reported 7 while we still know only 5. It cannot have reported
        // more than `start`, because we were elected with every committed record.
        (high_watermark >= self.start).then_some(high_watermark)
    }
}
