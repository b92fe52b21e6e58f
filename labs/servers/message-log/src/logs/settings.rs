//! A topic's settings, and the rules that follow from them: when to start a new segment, and when
//! to delete an old one.

use dist_message_log::{Log, Partition};
use serde::{Deserialize, Serialize};
use std::time::{Duration, UNIX_EPOCH};

/// The limit on a segment's size. After a crash, we have to read the last segment of every
/// partition.
pub(super) const MAX_SEGMENT_BYTES: u64 = 32 << 20;

/// We can only delete whole segments, so we aim for this many within a retention limit.
const SEGMENTS_PER_RETENTION: u32 = 4;
/// The smallest segment size that we derive from `retention.bytes`.
const MIN_DERIVED_SEGMENT_BYTES: u64 = 64 << 10;

/// How long we remember a producer that has stopped writing (Kafka's `producer.id.expiration.ms`).
pub(super) const PRODUCER_EXPIRY: Duration = Duration::from_hours(24);

/// Everything from the cluster state that a broker needs to serve one partition.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Served {
    /// The topic's ID.
    pub topic: u64,
    /// The topic's settings.
    pub settings: Settings,
    /// The partition's leader and replicas.
    pub state: Partition,
    /// See [`crate::cluster::State::first_new_producer`].
    pub first_new_producer: u64,
}

/// A topic's settings, which are fixed when it's created.
#[derive(
    Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default, Debug, Serialize, Deserialize,
)]
pub struct Settings {
    /// `retention.ms`: how long a segment is kept after its newest record's timestamp. `None` means
    /// forever.
    pub retention: Option<Duration>,
    /// `retention.bytes`: the oldest segment is deleted once the others add up to this size. `None`
    /// means no limit.
    pub retention_bytes: Option<u64>,
    /// `segment.bytes`: the requested size limit for a segment. See [`Settings::segment`].
    pub segment_bytes: Option<u64>,
    /// `min.insync.replicas`: see [`dist_message_log::Partition::min_insync`].
    pub min_insync: Option<usize>,
}

impl Settings {
    /// Returns the effective size limit for a segment, in bytes.
    pub fn segment(&self) -> u64 {
        let from_retention = self.retention_bytes.map(|limit| {
            (limit / u64::from(SEGMENTS_PER_RETENTION)).max(MIN_DERIVED_SEGMENT_BYTES)
        });
        self.segment_bytes
            .or(from_retention)
            .unwrap_or(MAX_SEGMENT_BYTES)
            .min(MAX_SEGMENT_BYTES)
    }

    /// Returns how long we keep appending to a segment. Without this limit, a slowly growing
    /// segment would keep old records and producers from expiring.
    pub(super) fn max_segment_age(&self) -> Duration {
        PRODUCER_EXPIRY.min(self.retention.unwrap_or(Duration::MAX) / SEGMENTS_PER_RETENTION)
    }

    /// Returns true if the first segment of `log` is past either retention limit. `unchanged_for`
    /// is the time since its file was modified, and `open_for` is the time since we opened the log.
    pub(super) fn is_first_segment_expired(
        &self,
        log: &Log,
        unchanged_for: Duration,
        open_for: Duration,
    ) -> bool {
        let first = &log.segments()[0];
        let others = &log.segments()[1..];

        let now = UNIX_EPOCH.elapsed().unwrap_or_default();
        let newest = u64::try_from(first.newest).map(Duration::from_millis);
        let age = match newest.map(|newest| now.saturating_sub(newest)) {
            Ok(age) if unchanged_for < open_for => age,
            // The file is from an earlier run, and maybe an earlier release. A restart must not
            // delete anything that that run would have kept.
            Ok(age) => age.min(unchanged_for),
            // The records don't have valid timestamps.
            Err(_) => unchanged_for,
        };

        let other_bytes: u64 = others.iter().map(|segment| segment.len).sum();
        self.retention.is_some_and(|limit| age > limit)
            || self
                .retention_bytes
                .is_some_and(|limit| other_bytes >= limit)
    }
}
