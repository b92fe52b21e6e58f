//! The simulator's event queue.
//!
//! Events come out in order of true time, and simultaneous ones in the order they were pushed.
//! Stored seeds depend on that order.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

/// The width of the indices in a packed event. Its kind is in the bits above.
const INDEX_BITS: u32 = 28;

/// A scheduled event. It only holds indices, because the heap moves its entries around a lot.
///
/// An event with an `epoch` is ignored if the host has crashed since it was scheduled.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Scheduled {
    /// The message in this slot of the network's [`Slab`] arrives.
    Deliver(u32),
    /// One of a host's timers may be due.
    Timer { host: u16, entry: u16 },
    /// A time slot begins.
    Slot(u32),
    /// The planned fault with this index happens.
    Fault(u32),
    /// The partition with this index heals.
    Heal(u32),
    /// A node restarts.
    Restart { host: u16, epoch: u16 },
    /// A paused node resumes.
    Resume { host: u16, epoch: u16 },
    /// A slow sync ends.
    SyncDone { host: u16, epoch: u16 },
    /// This host's disk is no longer full.
    Room(u16),
    /// A client decides on its next operation.
    Turn(u32),
    /// A client sends the request that it chose.
    Ask(u32),
    /// The client of this call stops waiting.
    GiveUp(u32),
    /// A node that's no longer needed is shut down.
    Retire(u16),
    /// The time for faults ends.
    Quiet,
}

impl Scheduled {
    /// Packs the event into 4 bits of kind and 28 bits of indices, so that an entry of the heap is
    /// 16 bytes.
    #[inline]
    fn pack(self) -> u32 {
        let pair = |kind: u32, host: u16, low: u16| {
            debug_assert!(host < 1 << 12, "at most 4096 nodes");
            kind << INDEX_BITS | u32::from(host) << 16 | u32::from(low)
        };
        match self {
            Scheduled::Deliver(slot) => slot,
            Scheduled::Timer { host, entry } => pair(1, host, entry),
            Scheduled::Slot(n) => 2 << INDEX_BITS | n,
            Scheduled::Fault(n) => 3 << INDEX_BITS | n,
            Scheduled::Heal(n) => 4 << INDEX_BITS | n,
            Scheduled::Restart { host, epoch } => pair(5, host, epoch),
            Scheduled::Resume { host, epoch } => pair(6, host, epoch),
            Scheduled::SyncDone { host, epoch } => pair(7, host, epoch),
            Scheduled::Room(host) => pair(8, host, 0),
            Scheduled::Turn(n) => 9 << INDEX_BITS | n,
            Scheduled::Ask(n) => 10 << INDEX_BITS | n,
            Scheduled::GiveUp(n) => 11 << INDEX_BITS | n,
            Scheduled::Retire(host) => pair(12, host, 0),
            Scheduled::Quiet => 13 << INDEX_BITS,
        }
    }

    #[inline]
    fn unpack(word: u32) -> Self {
        let n = word & ((1 << INDEX_BITS) - 1);
        let host = (n >> 16) as u16;
        let low = n as u16;
        match word >> INDEX_BITS {
            0 => Scheduled::Deliver(n),
            1 => Scheduled::Timer { host, entry: low },
            2 => Scheduled::Slot(n),
            3 => Scheduled::Fault(n),
            4 => Scheduled::Heal(n),
            5 => Scheduled::Restart { host, epoch: low },
            6 => Scheduled::Resume { host, epoch: low },
            7 => Scheduled::SyncDone { host, epoch: low },
            8 => Scheduled::Room(host),
            9 => Scheduled::Turn(n),
            10 => Scheduled::Ask(n),
            11 => Scheduled::GiveUp(n),
            12 => Scheduled::Retire(host),
            _ => Scheduled::Quiet,
        }
    }
}

#[derive(Clone, Default)]
pub(super) struct Queue {
    /// From high bits to low, each entry has the time (64 bits), a sequence number (32) and a
    /// packed [`Scheduled`] (32).
    heap: BinaryHeap<Reverse<u128>>,
    seq: u32,
}

impl Queue {
    #[inline]
    pub(super) fn push(&mut self, at: u64, event: Scheduled) {
        self.seq += 1;
        let low = u64::from(self.seq) << 32 | u64::from(event.pack());
        self.heap
            .push(Reverse(u128::from(at) << 64 | u128::from(low)));
    }

    /// Removes the next event and returns it with its time, unless that's after `until`.
    #[inline]
    pub(super) fn pop_until(&mut self, until: u64) -> Option<(u64, Scheduled)> {
        let &Reverse(next) = self.heap.peek()?;
        let at = (next >> 64) as u64;
        if at > until {
            return None;
        }
        self.heap.pop();
        Some((at, Scheduled::unpack(next as u32)))
    }

    pub(super) fn next_time(&self) -> Option<u64> {
        self.heap.peek().map(|&Reverse(next)| (next >> 64) as u64)
    }

    /// Iterates over all events and their times, in arbitrary order.
    pub(super) fn iter(&self) -> impl Iterator<Item = (u64, Scheduled)> {
        self.heap
            .iter()
            .map(|&Reverse(entry)| ((entry >> 64) as u64, Scheduled::unpack(entry as u32)))
    }

    /// Returns the slots of all scheduled messages, in ascending order.
    pub(super) fn deliveries(&self) -> Vec<u32> {
        let mut slots: Vec<_> = self
            .iter()
            .filter_map(|(_, event)| match event {
                Scheduled::Deliver(slot) => Some(slot),
                _ => None,
            })
            .collect();
        slots.sort_unstable();
        slots
    }

    pub(super) fn cancel(&mut self, event: Scheduled) {
        self.heap
            .retain(|&Reverse(entry)| entry as u32 != event.pack());
    }
}

/// Stores values in numbered slots, and reuses a slot once its value is taken.
#[derive(Clone)]
pub(super) struct Slab<T> {
    values: Vec<Option<T>>,
    free: Vec<u32>,
}

impl<T> Default for Slab<T> {
    fn default() -> Self {
        Slab {
            values: Vec::new(),
            free: Vec::new(),
        }
    }
}

impl<T> Slab<T> {
    #[inline]
    pub(super) fn insert(&mut self, value: T) -> u32 {
        if let Some(slot) = self.free.pop() {
            self.values[slot as usize] = Some(value);
            return slot;
        }
        self.values.push(Some(value));
        (self.values.len() - 1) as u32
    }

    #[inline]
    pub(super) fn take(&mut self, slot: u32) -> Option<T> {
        let value = self.values[slot as usize].take();
        if value.is_some() {
            self.free.push(slot);
        }
        value
    }

    pub(super) fn get(&self, slot: u32) -> Option<&T> {
        self.values[slot as usize].as_ref()
    }

    /// Returns whether `slots`, which has to be sorted, lists exactly the occupied slots.
    pub(super) fn has_exactly(&self, slots: Vec<u32>) -> bool {
        (0..)
            .zip(&self.values)
            .filter(|(_, value)| value.is_some())
            .map(|(slot, _): (u32, _)| slot)
            .eq(slots)
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = &T> {
        self.values.iter().flatten()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn simultaneous_events_pop_unchanged_and_in_order() {
        let all = [
            Scheduled::Deliver(0x0fff_fffe),
            Scheduled::Timer {
                host: 4095,
                entry: 65_535,
            },
            Scheduled::Slot(7),
            Scheduled::Fault(8),
            Scheduled::Heal(9),
            Scheduled::Restart {
                host: 3,
                epoch: 65_535,
            },
            Scheduled::Resume { host: 3, epoch: 1 },
            Scheduled::SyncDone { host: 0, epoch: 2 },
            Scheduled::Room(5),
            Scheduled::Turn(1),
            Scheduled::Ask(2),
            Scheduled::GiveUp(3),
            Scheduled::Quiet,
        ];

        let mut queue = Queue::default();
        for event in all {
            queue.push(5, event);
        }
        for event in all {
            assert_eq!(queue.pop_until(5), Some((5, event)));
        }

        queue.push(6, Scheduled::Quiet);
        assert_eq!(queue.pop_until(5), None);
    }
}
