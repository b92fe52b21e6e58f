//! [`Readers`]: consumers and followers, and the records for them.
//!
//! **How it works.** `node` gives a handler a file as a whole. For a segment that is too much: an answer with one record would
//! load all of it. So the segments are hidden from the handlers of a leader. Such a handler says who receives records, and up to
//! which offset. Then [`Readers::fill`] reads these records: it begins where the segment's index says, and ends where the
//! answer is full.

use super::files::Files;
use dist_message_log::{
    Batch, Fetch, HEADER, Log, Msg, Offset, Op, ReplicaConfig, Reply, Request, Ret, Segment, Timer,
};
use node::driver::{Effect, Input};
use node::{Addr, OpId};
use std::collections::BTreeMap;
use std::ops::Range;

/// Whether a handler may run without seeing the segments: the replica `me` leads, or refuses.
pub(super) fn can_hide_segments(input: &Input<Msg, Timer, Op>, me: Addr) -> bool {
    match input {
        Input::Op(_, Op::Ask(_)) | Input::Message(_, Msg::Fetch(_)) => true,
        // A replica that begins to follow may have to look into its log.
        Input::Message(_, Msg::Registered { partition, .. } | Msg::Changed(partition)) => {
            partition.leader == Some(me)
        }
        _ => false,
    }
}

/// Whether this answers a fetch that was answered before, and repeated too early. A replica fetches again after each answer: two
/// answers with the same records would begin two rows of requests, which copy everything twice.
pub(super) fn is_duplicate_response(input: &Input<Msg, Timer, Op>, log: &Log) -> bool {
    let Input::Message(_, Msg::Fetched(fetched)) = input else {
        return false;
    };
    fetched
        .batches
        .first()
        .is_some_and(|batch| batch.next_offset() <= log.end())
}

/// Who reads records of a partition, and from where.
#[derive(Default)]
pub(super) struct Readers {
    /// Each consumer's open request: the first record that it wants, and about how many bytes.
    consumers: BTreeMap<OpId, (Offset, u32)>,
    /// Each follower's last request.
    followers: BTreeMap<Addr, Fetch>,
}

impl Readers {
    /// Notes what an input asks for, before its handler runs.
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

    /// Puts the records into the answers of a handler that has just run.
    pub fn fill(
        &mut self,
        effects: &mut [Effect<Msg, Ret>],
        log: &Log,
        files: &Files,
        config: &ReplicaConfig,
    ) {
        let index_interval = config.log.index_interval;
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
                        *batches = read_batches(log, files, index_interval, wanted, max_bytes);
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

/// The batches from the one with the first wanted record on, all before the end of `wanted`: about `max_bytes`, but at least one
/// if there is one.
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

/// An answer that grows.
struct Collector {
    wanted: Range<Offset>,
    /// The bytes that it may still take.
    bytes_left: u64,
    batches: Vec<Batch>,
}

impl Collector {
    /// Takes batches of a segment; `false` if the answer is complete.
    fn read_segment(&mut self, files: &Files, segment: &Segment, index_interval: u64) -> bool {
        let file = segment.file();
        let mut position = segment.index.locate(self.wanted.start);
        // The first wanted batch begins less than `index_interval` behind this position.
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

            // What was read ends in the middle of a batch. The answer has no room for that one, unless it is the first.
            if position < segment.len && !self.batches.is_empty() {
                return false;
            }
        }
        true
    }
}

/// What a batch's header says: see `dist_message_log::Batch` for the bytes.
pub(super) struct BatchHeader {
    /// The length of the whole batch.
    pub length: usize,
    /// The offset after its last record.
    next_offset: Offset,
}

impl BatchHeader {
    /// The header at the beginning of `bytes`; `None` if its end is missing.
    pub fn parse(bytes: &[u8]) -> Option<BatchHeader> {
        let header = bytes.first_chunk::<HEADER>()?;
        let u32_at = |at: usize| {
            header[at..at + 4]
                .iter()
                .fold(0, |value, byte| value << 8 | u64::from(*byte))
        };

        let base_offset = u32_at(0) << 32 | u32_at(4);
        let last_offset_delta = u32_at(23);
        Some(BatchHeader {
            // The length field doesn't count the base offset or itself.
            length: 12 + u32_at(8) as usize,
            next_offset: Offset(base_offset.saturating_add(last_offset_delta + 1)),
        })
    }
}
