//! [`Summary`]: what a log knows about one segment. Provided code.

use super::Log;
use crate::batch::{Batch, Found, Stamp, next_batch};
use crate::names::{Bytes, LeaderEpoch, Offset};
use crate::producers::Producers;
use crate::record::Record;
use crate::segment::{Index, Segment};
use crate::sequence_gaps::record;
use node::{Ctx, Node};
use serde::{Deserialize, Serialize};

// Your own code may use this crate. Without this line, cargo would call it unused.
use postcard as _;

/// What a log knows about a segment that is no longer appended to. The server stores the summary
/// next to the segment, because the segment takes much longer to read. The simulator's brokers
/// don't use summaries.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Summary {
    /// The position and the header of the segment's last batch.
    pub last: (u64, Vec<u8>),
    base_offset: Offset,
    end: Offset,
    len: u64,
    newest: i64,
    index: Vec<(Offset, u64)>,
    /// The epochs of the segment's records, each with its first offset in the segment.
    epochs: Vec<(LeaderEpoch, Offset)>,
    /// Each producer's last batches in this segment, with their record counts and offsets.
    producers: Vec<(Stamp, u32, Offset)>,
}

impl Summary {
    /// The name of the summary file for a segment file.
    pub fn file(segment: &str) -> String {
        segment.replace(".log", ".summary")
    }
    /// The contents of the summary file. It's a batch with one record, so that it has a checksum.
    pub fn to_batch(&self) -> Batch {
        let value = node::encoding::encode(self);
        Batch::of(&[Record {
            value: Some(Bytes::new(value)),
            ..Record::of("")
        }])
    }
    /// Reads a summary from the bytes of its file. Returns `None` if the file is damaged.
    pub fn from_bytes(bytes: &[u8]) -> Option<Summary> {
        let Found::Whole(batch) = next_batch(bytes) else {
            return None;
        };
        let value = batch.records()?.pop()?.value?;
        node::encoding::decode(value.as_bytes()).ok()
    }
    /// The stored summary of a segment, if it describes exactly this segment.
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
    /// Adds the summary's batches to the producer table.
    pub(super) fn record_in(&self, producers: &mut Producers) {
        for (stamp, records, base_offset) in &self.producers {
            record(producers, *stamp, *records, *base_offset);
        }
    }
}

impl Log {
    /// The summary of the second-to-last segment, which ends with the batch `last`. Returns `None`
    /// if the log has only one segment.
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

/// Makes a log that consists of this one segment.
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
