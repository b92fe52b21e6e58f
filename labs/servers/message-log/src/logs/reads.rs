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
pub(super) fn hides_segments(input: &Input<Msg, Timer, Op>, me: Addr) -> bool {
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
pub(super) fn is_repeated(input: &Input<Msg, Timer, Op>, log: &Log) -> bool {
    let Input::Message(_, Msg::Fetched(fetched)) = input else {
        return false;
    };
    let first = fetched.batches.first();
    first.is_some_and(|batch| batch.next_offset() <= log.end())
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
    pub fn note(&mut self, input: &Input<Msg, Timer, Op>) {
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
        let interval = config.log.index_interval;
        for effect in effects {
            match effect {
                Effect::Ret { id, ret, .. } => {
                    let asked = self.consumers.remove(id);
                    if let Ret::Reply(Reply::Records {
                        batches,
                        high_watermark,
                    }) = ret
                        && let Some((from, max_bytes)) = asked
                    {
                        let wanted = from..*high_watermark;
                        *batches = read(log, files, interval, wanted, max_bytes);
                    }
                }
                Effect::Send {
                    to,
                    msg: Msg::Fetched(fetched),
                } => {
                    let asked = self.followers.get(to);
                    if let Some(fetch) = asked.filter(|f| f.leader_epoch == fetched.leader_epoch) {
                        let wanted = fetch.offset..log.end();
                        fetched.batches = read(log, files, interval, wanted, config.fetch_bytes);
                    }
                }
                _ => {}
            }
        }
    }
}

/// The batches from the one with the first wanted record on, all before the end of `wanted`: about `max_bytes`, but at least one
/// if there is one.
fn read(
    log: &Log,
    files: &Files,
    interval: u64,
    wanted: Range<Offset>,
    max_bytes: u32,
) -> Vec<Batch> {
    let segments = log.segments();
    let first = segments.partition_point(|segment| segment.end <= wanted.start);
    let mut taken = Taken {
        wanted,
        left: u64::from(max_bytes),
        batches: Vec::new(),
    };
    for segment in &segments[first..] {
        if !taken.take(files, segment, interval) {
            break;
        }
    }
    taken.batches
}

/// An answer that grows.
struct Taken {
    wanted: Range<Offset>,
    /// The bytes that it may still take.
    left: u64,
    batches: Vec<Batch>,
}

impl Taken {
    /// Takes batches of a segment; `false` if the answer is complete.
    fn take(&mut self, files: &Files, segment: &Segment, interval: u64) -> bool {
        let file = segment.file();
        let mut position = segment.index.locate(self.wanted.start);
        // The first wanted batch begins less than `interval` behind this position.
        let mut size = interval + self.left + HEADER as u64;
        while position < segment.len {
            let bytes = files.read_at(&file, position, size);
            if bytes.len() < HEADER {
                files.damaged(&file, position);
                return false;
            }
            let mut rest = &bytes[..];
            while let Some(head) = Head::of(rest) {
                if head.length < HEADER || head.length as u64 > segment.len - position {
                    files.damaged(&file, position);
                    return false;
                }
                let length = head.length as u64;
                let Some((batch, behind)) = rest.split_at_checked(head.length) else {
                    size = size.max(length);
                    break;
                };
                (rest, position) = (behind, position + length);
                if head.next <= self.wanted.start {
                    continue;
                }
                let full = !self.batches.is_empty() && length > self.left;
                if full || head.next > self.wanted.end {
                    return false;
                }
                self.left = self.left.saturating_sub(length);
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
pub(super) struct Head {
    /// The length of the whole batch.
    pub length: usize,
    /// The offset after its last record.
    next: Offset,
}

impl Head {
    /// The header at the beginning of `bytes`; `None` if its end is missing.
    pub fn of(bytes: &[u8]) -> Option<Head> {
        let header = bytes.first_chunk::<HEADER>()?;
        let number = |at: usize| {
            let field = header[at..at + 4].iter();
            field.fold(0, |number, byte| number << 8 | u64::from(*byte))
        };
        let base = number(0) << 32 | number(4);
        Some(Head {
            length: 12 + number(8) as usize,
            next: Offset(base.saturating_add(number(23) + 1)),
        })
    }
}
