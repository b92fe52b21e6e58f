//! [`Summary`]: what a log knows of one segment. Given.

use super::Log;
use super::given::record;
use crate::batch::{Batch, Found, Stamp, next_batch};
use crate::names::{Bytes, LeaderEpoch, Offset};
use crate::producers::Producers;
use crate::record::Record;
use crate::segment::{Index, Segment};
use node::{Ctx, Node};
use serde::{Deserialize, Serialize};

/// What a log knows of a segment to which nothing is appended any more. The server stores it beside the segment, which takes
/// much longer to read. The simulator's brokers have none.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Summary {
    /// Where the segment's last batch begins, and its header.
    pub last: (u64, Vec<u8>),
    base_offset: Offset,
    end: Offset,
    len: u64,
    newest: i64,
    index: Vec<(Offset, u64)>,
    /// The epochs of its records, each with its first offset here.
    epochs: Vec<(LeaderEpoch, Offset)>,
    /// The last batches of each producer here: their numbers of records, and their offsets.
    producers: Vec<(Stamp, u32, Offset)>,
}

impl Summary {
    /// The name of the summary of a segment's file.
    pub fn file(segment: &str) -> String {
        segment.replace(".log", ".summary")
    }
    /// What its file contains: a batch with one record, so that a checksum proves it.
    pub fn to_batch(&self) -> Batch {
        let value = postcard::to_stdvec(self).expect("a summary has a postcard encoding");
        Batch::of(&[Record {
            value: Some(Bytes::new(value)),
            ..Record::of("")
        }])
    }
    /// The summary in a file; `None` if it is damaged.
    pub fn from_bytes(bytes: &[u8]) -> Option<Summary> {
        let Found::Whole(batch) = next_batch(bytes) else {
            return None;
        };
        let value = batch.records()?.pop()?.value?;
        postcard::from_bytes(value.as_bytes()).ok()
    }
    /// The stored summary of a segment, if it tells of this very segment.
    pub(super) fn of<N: Node>(cx: &mut Ctx<'_, N>, segment: &Segment) -> Option<Summary> {
        let stored = cx.disk().read(&Summary::file(&segment.file()))?;
        Summary::from_bytes(&stored).filter(|summary| summary.segment() == *segment)
    }
    /// The segment.
    pub fn segment(&self) -> Segment {
        Segment {
            base_offset: self.base_offset,
            end: self.end,
            len: self.len,
            newest: self.newest,
            index: Index {
                entries: self.index.clone(),
            },
        }
    }
    /// Notes its batches in the table.
    pub(super) fn record_in(&self, producers: &mut Producers) {
        for (stamp, records, base_offset) in &self.producers {
            record(producers, *stamp, *records, *base_offset);
        }
    }
}

impl Log {
    /// The summary of the segment before the last one, which ends with the batch `last`; `None` if there is only one.
    pub fn summary(&self, last: (u64, Vec<u8>)) -> Option<Summary> {
        let [.., segment, _] = &self.segments[..] else {
            return None;
        };
        let base = segment.base_offset;
        // The first record here can belong to an epoch that has begun before.
        let starts = &self.epochs.starts;
        let before = starts.partition_point(|(_, start)| *start <= base);
        let epochs = starts[before.saturating_sub(1)..].iter();
        let epochs = epochs.filter(|(_, start)| *start < segment.end);
        let mut producers = Vec::new();
        for (id, state) in &self.producers_before.table {
            for batch in state.batches.iter().filter(|b| b.base_offset >= base) {
                let (id, epoch, sequence) = (*id, state.epoch, batch.sequence);
                let stamp = Stamp {
                    id,
                    epoch,
                    sequence,
                };
                producers.push((stamp, batch.records, batch.base_offset));
            }
        }
        Some(Summary {
            last,
            base_offset: base,
            end: segment.end,
            len: segment.len,
            newest: segment.newest,
            index: segment.index.entries.clone(),
            epochs: epochs.map(|(e, start)| (*e, base.max(*start))).collect(),
            producers,
        })
    }
}

/// The log that has only this segment.
impl From<Summary> for Log {
    fn from(summary: Summary) -> Log {
        let mut log = Log::new(summary.base_offset);
        log.segments = vec![summary.segment()];
        for (epoch, start) in &summary.epochs {
            log.epochs.assign(*epoch, *start);
        }
        summary.record_in(&mut log.producers);
        log.commit_to(summary.base_offset);
        log
    }
}
