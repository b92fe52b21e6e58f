//! Reads records for consumers and followers without loading whole segments.
//!
//! `node` only lets a handler read an entire file, so a response with one record would load all of
//! its segment. We therefore hide the segments from a leader's handlers. The handler still decides
//! who gets a response, and up to which offset. Afterward, [`Readers::fill`] puts in the real
//! records, starting from the segment's index and stopping when the response is full.

use super::files::Files;
use dist_message_log::{
    Batch, Fetch, HEADER, Log, Msg, Offset, Op, ReplicaConfig, Reply, Request, Ret, Segment, Timer,
};
use node::driver::{Effect, Input};
use node::{Addr, OpId};
use std::collections::BTreeMap;
use std::ops::Range;

/// Returns true if the handler for `input` can run without the segments' contents, because the
/// replica `me` will either act as the leader or reject the request.
pub(super) fn can_hide_segments(input: &Input<Msg, Timer, Op>, me: Addr) -> bool {
    match input {
        Input::Op(_, Op::Ask(_)) | Input::Message(_, Msg::Fetch(_)) => true,
        // A replica that becomes a follower may have to read its log.
        Input::Message(_, Msg::Registered { partition, .. } | Msg::Changed(partition)) => {
            partition.leader == Some(me)
        }
        _ => false,
    }
}

/// Returns true if `input` is a fetch response whose first batch we already have, because the
/// replica retried too early.
///
/// A replica fetches again after every response. Delivering a duplicate would start a second chain
/// of requests, and everything would be copied twice.
pub(super) fn is_duplicate_response(input: &Input<Msg, Timer, Op>, log: &Log) -> bool {
    let Input::Message(_, Msg::Fetched(fetched)) = input else {
        return false;
    };
    fetched
        .batches
        .first()
        .is_some_and(|batch| batch.next_offset() <= log.end())
}

/// Remembers where each reader wants to start, because the responses don't say.
#[derive(Default)]
pub(super) struct Readers {
    /// The starting offset and byte limit of each pending consumer fetch.
    consumers: BTreeMap<OpId, (Offset, u32)>,
    /// Each follower's last request.
    followers: BTreeMap<Addr, Fetch>,
}

impl Readers {
    /// Records the fetch or cancellation in `input`. Call this before its handler runs.
    pub fn track(&mut self, input: &Input<Msg, Timer, Op>) {
        match input {
            Input::Op(id, Op::Ask(Request::Fetch { offset, max_bytes })) => {
                self.consumers.insert(*id, (*offset, *max_bytes));
            }
            Input::Cancel(id) => {
                self.consumers.remove(id);
            }
            Input::Message(from, Msg::Fetch(fetch)) => {
                let known = self.followers.get(from);
                if known.is_none_or(|known| known.leader_epoch <= fetch.leader_epoch) {
                    self.followers.insert(*from, fetch.clone());
                }
            }
            _ => {}
        }
    }

    /// Puts the records into the fetch responses of the handler that just ran.
    pub fn fill(
        &mut self,
        effects: &mut [Effect<Msg, Ret>],
        log: &Log,
        files: &Files,
        config: &ReplicaConfig,
    ) {
        let index_interval = config.log.index_interval;
        // One new batch can wake thousands of consumers, who must not each get a copy of it.
        let mut shared: BTreeMap<Offset, Batch> = BTreeMap::new();
        for effect in effects {
            match effect {
                Effect::Ret { id, ret, .. } => {
                    let request = self.consumers.remove(id);
                    if let Ret::Reply(Reply::Records {
                        batches,
                        high_watermark,
                    }) = ret
                        && let Some((from, max_bytes)) = request
                    {
                        let wanted = from..*high_watermark;
                        *batches = read_batches(log, files, index_interval, wanted, max_bytes)
                            .into_iter()
                            .map(|batch| shared.entry(batch.base_offset()).or_insert(batch).clone())
                            .collect();
                    }
                }
                Effect::Send {
                    to,
                    msg: Msg::Fetched(fetched),
                } => {
                    let request = self.followers.get(to);
                    if let Some(fetch) =
                        request.filter(|fetch| fetch.leader_epoch == fetched.leader_epoch)
                    {
                        let wanted = fetch.offset..log.end();
                        fetched.batches =
                            read_batches(log, files, index_interval, wanted, config.fetch_bytes);
                    }
                }
                _ => {}
            }
        }
    }
}

/// Reads batches, starting with the one that contains `wanted.start`, as long as they end within
/// `wanted` and fit in `max_bytes`. The first batch may be larger than that.
fn read_batches(
    log: &Log,
    files: &Files,
    index_interval: u64,
    wanted: Range<Offset>,
    max_bytes: u32,
) -> Vec<Batch> {
    let segments = log.segments();
    let first = segments.partition_point(|segment| segment.end <= wanted.start);
    let mut collector = Collector {
        wanted,
        bytes_left: u64::from(max_bytes),
        batches: Vec::new(),
    };
    for segment in &segments[first..] {
        if !collector.read_segment(files, segment, index_interval) {
            break;
        }
    }
    collector.batches
}

/// The state of a read that may span several segments.
struct Collector {
    wanted: Range<Offset>,
    bytes_left: u64,
    batches: Vec<Batch>,
}

impl Collector {
    /// Collects batches from `segment`. Returns true if the read should continue in the next one.
    fn read_segment(&mut self, files: &Files, segment: &Segment, index_interval: u64) -> bool {
        let file = segment.file();
        let mut position = segment.index.locate(self.wanted.start);
        // The first batch that we want starts within `index_interval` bytes of this position.
        let mut read_len = index_interval + self.bytes_left + HEADER as u64;

        while position < segment.len {
            let bytes = files.read_at(&file, position, read_len);
            if bytes.len() < HEADER {
                files.report_bad_batch(&file, position);
                return false;
            }

            let mut rest = &bytes[..];
            while let Some(header) = BatchHeader::parse(rest) {
                if header.length < HEADER || header.length as u64 > segment.len - position {
                    files.report_bad_batch(&file, position);
                    return false;
                }
                let length = header.length as u64;
                let Some((batch, after)) = rest.split_at_checked(header.length) else {
                    read_len = read_len.max(length);
                    break;
                };
                rest = after;
                position += length;

                if header.next_offset <= self.wanted.start {
                    continue;
                }
                let is_full = !self.batches.is_empty() && length > self.bytes_left;
                if is_full || header.next_offset > self.wanted.end {
                    return false;
                }
                self.bytes_left = self.bytes_left.saturating_sub(length);
                self.batches.push(Batch::from_whole(batch));
            }

            // The read ended in the middle of a batch. There's no room for that batch, unless it's
            // the first one.
            if position < segment.len && !self.batches.is_empty() {
                return false;
            }
        }
        true
    }
}

/// The parts of a batch's header that we need to skip over it. See [`Batch`] for the layout.
pub(super) struct BatchHeader {
    /// The length of the whole batch.
    pub length: usize,
    /// The offset after its last record.
    next_offset: Offset,
}

impl BatchHeader {
    /// Parses the header at the start of `bytes`, or returns `None` if it's incomplete.
    pub fn parse(bytes: &[u8]) -> Option<BatchHeader> {
        // The positions of the fields that follow the 8-byte base offset.
        const LENGTH: usize = 8;
        const LAST_OFFSET_DELTA: usize = 23;

        let header = bytes.first_chunk::<HEADER>()?;
        let u32_at = |at: usize| {
            header[at..at + 4]
                .iter()
                .fold(0, |value, byte| value << 8 | u64::from(*byte))
        };

        let base_offset = u32_at(0) << 32 | u32_at(4);
        let last_offset_delta = u32_at(LAST_OFFSET_DELTA);
        Some(BatchHeader {
            // The length field doesn't count the base offset or itself.
            length: LENGTH + size_of::<u32>() + u32_at(LENGTH) as usize,
            next_offset: Offset(base_offset.saturating_add(last_offset_delta + 1)),
        })
    }
}
