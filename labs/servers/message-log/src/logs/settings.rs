//! A topic's settings, and all else that a partition is served with.

use dist_message_log::{Log, Partition};
use serde::{Deserialize, Serialize};
use std::time::{Duration, UNIX_EPOCH};

/// The largest segment. A start after a crash reads the last one of each partition.
pub(super) const MAX_SEGMENT_BYTES: u64 = 32 << 20;

/// A producer that has not written for this long is forgotten: `producer.id.expiration.ms` of Kafka.
pub(super) const PRODUCER_EXPIRY: Duration = Duration::from_secs(24 * 60 * 60);

/// A partition that this broker has to serve.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Served {
    /// The id of its topic.
    pub topic: u64,
    /// The settings of its topic.
    pub settings: Settings,
    /// What all brokers agree on: its leader, its replicas.
    pub state: Partition,
    /// See [`crate::cluster::State::first_new_producer`].
    pub first_new_producer: u64,
}

/// The settings of a topic, chosen when it is created.
#[derive(
    Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default, Debug, Serialize, Deserialize,
)]
pub struct Settings {
    /// `retention.ms`: how long a segment is kept after the time of its newest record; `None` keeps it.
    pub retention: Option<Duration>,
    /// `retention.bytes`: the least size of what is kept of a partition; `None` keeps all.
    pub retention_bytes: Option<u64>,
    /// `segment.bytes`: the largest size of a segment.
    pub segment_bytes: Option<u64>,
    /// `min.insync.replicas`: see [`dist_message_log::Partition::min_insync`].
    pub min_insync: Option<usize>,
}

impl Settings {
    /// The largest size of a segment. Records are deleted by the segment, so there are several in what is kept.
    pub fn segment(&self) -> u64 {
        let from_retention = self.retention_bytes.map(|limit| (limit / 4).max(64 << 10));
        self.segment_bytes
            .or(from_retention)
            .unwrap_or(MAX_SEGMENT_BYTES)
            .min(MAX_SEGMENT_BYTES)
    }

    /// How long a segment is appended to. It is deleted as a whole, so it would keep old records and old producers.
    pub(super) fn max_segment_age(&self) -> Duration {
        PRODUCER_EXPIRY.min(self.retention.unwrap_or(Duration::MAX) / 4)
    }

    /// Whether the first segment of `log` may be deleted. Its file has been `unchanged_for`, and the log `open_for`, for so long.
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
            // A start deletes nothing that the run before it, which can be of an earlier release, would have kept.
            Ok(age) => age.min(unchanged_for),
            Err(_) => unchanged_for,
        };

        let other_bytes: u64 = others.iter().map(|segment| segment.len).sum();
        self.retention.is_some_and(|limit| age > limit)
            || self
                .retention_bytes
                .is_some_and(|limit| other_bytes >= limit)
    }
}
