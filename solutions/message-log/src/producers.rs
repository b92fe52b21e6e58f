//! The broker's side of stage 5: which batches of which producer are in the log.

use crate::batch::Stamp;
use crate::names::{Offset, ProducerEpoch, ProducerId, Sequence};
use std::cmp::Ordering;
use std::collections::{BTreeMap, VecDeque};

/// What the broker does with a batch.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Verdict {
    /// It is the next one.
    New,
    /// It is in the log; its first record has this offset, if that is still known.
    Duplicate(Option<Offset>),
    /// Records are missing before it.
    OutOfOrder,
    /// A later run of the producer has written.
    Fenced,
}

/// A batch that was appended.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct Appended {
    /// The sequence number of its first record.
    pub sequence: Sequence,
    /// The number of its records.
    pub records: u32,
    /// The offset of its first record.
    pub base_offset: Offset,
}

/// What the log says about one producer.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct ProducerState {
    /// The last run that has written.
    pub epoch: ProducerEpoch,
    /// Its last batches, the oldest first: at least 1, at most [`WINDOW`].
    pub batches: VecDeque<Appended>,
}

/// The most batches that a producer has under way: of so many, an answer can be lost.
pub const WINDOW: usize = 5;

/// The table of producers. It is derived from the log: a follower has the same, and so has a broker that has
/// started again.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Producers {
    /// By producer.
    pub table: BTreeMap<ProducerId, ProducerState>,
}

impl Producers {
    /// **Task 5.2** (new, again, or out of order): what to do with a batch of `records` records.
    ///
    /// Each run of a producer numbers its records from 0 without a gap, and sends a batch again exactly as it
    /// was. Nothing is appended twice and nothing is left out, in whatever order batches and their copies
    /// arrive. The numbers wrap around, but a batch that arrives is always less than half of all numbers away
    /// from the one that comes next. A producer that is not in the table has written nothing.
    ///
    /// The answer to a duplicate has the offset if it is one of the run's last [`WINDOW`] batches. The offset
    /// of an earlier one may be forgotten: `None`.
    pub fn check(&self, stamp: Stamp, records: u32) -> Verdict {
        let Some(state) = self.table.get(&stamp.id) else {
            return first_of_a_run(stamp);
        };
        // The epoch comes first: a restarted producer counts from 0, which would look like a copy.
        match stamp.epoch.cmp(&state.epoch) {
            Ordering::Less => return Verdict::Fenced,
            Ordering::Greater => return first_of_a_run(stamp),
            Ordering::Equal => {}
        }
        let last = state.batches.back().expect("at least one batch");
        let next = last.sequence.plus(last.records);
        if stamp.sequence == next {
            return Verdict::New;
        }
        // Numbers wrap around: the half of them before the next one is the past.
        let ahead = next.0.wrapping_sub(stamp.sequence.0) & Sequence::MAX.0 > Sequence::MAX.0 / 2;
        // If we appended 6 before 5, the late 5 would count as old, and never be appended.
        if ahead {
            return Verdict::OutOfOrder;
        }
        let mut known = state.batches.iter();
        let same = known.find(|b| b.sequence == stamp.sequence && b.records == records);
        Verdict::Duplicate(same.map(|batch| batch.base_offset))
    }

    /// **Task 5.3** (remember): a batch was appended at `base_offset`. It was [`Verdict::New`], here or at the
    /// leader.
    pub fn record(&mut self, stamp: Stamp, records: u32, base_offset: Offset) {
        let state = self.table.entry(stamp.id).or_insert(ProducerState {
            epoch: stamp.epoch,
            batches: VecDeque::new(),
        });
        if state.epoch != stamp.epoch {
            state.epoch = stamp.epoch;
            // The new run reuses the numbers, so its retry could get an offset of the old run.
            state.batches.clear();
        }
        state.batches.push_back(Appended {
            sequence: stamp.sequence,
            records,
            base_offset,
        });
        // The answers to all batches in flight can be lost, and each retry wants its offset.
        if state.batches.len() > WINDOW {
            state.batches.pop_front();
        }
    }

    /// Calls [`Producers::record`]. After a gap in its numbers, a producer's entry begins again.
    pub(crate) fn note(&mut self, stamp: Stamp, records: u32, base_offset: Offset) {
        let state = self.table.get(&stamp.id);
        let state = state.filter(|state| state.epoch == stamp.epoch);
        let last = state.and_then(|state| state.batches.back());
        if last.is_some_and(|last| last.sequence.plus(last.records) != stamp.sequence) {
            self.table.remove(&stamp.id);
        }
        self.record(stamp, records, base_offset);
    }
}

/// What to do with a batch of a run that has written nothing yet.
fn first_of_a_run(stamp: Stamp) -> Verdict {
    if stamp.sequence == Sequence(0) {
        Verdict::New
    } else {
        Verdict::OutOfOrder
    }
}
