//! [`Queue`]: the scheduled events in the order of true time. Events of one time happen in the order in which they were
//! scheduled.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

/// A scheduled event. It is small because the heap moves it about.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Scheduled {
    /// A message arrives: its index among the packets.
    Deliver(u32),
    /// A timer may be due: the index of its node, and its index among the node's timers.
    Timer { host: u16, entry: u16 },
    /// A time slot begins.
    Slot(u32),
    /// A planned fault happens: its index in the plan.
    Fault(u32),
    /// A partition heals: its index among the partitions.
    Heal(u32),
    /// A node restarts, if it is still in that epoch.
    Restart { host: u16, epoch: u16 },
    /// A paused node resumes.
    Resume { host: u16, epoch: u16 },
    /// A slow sync ends.
    SyncDone { host: u16, epoch: u16 },
    /// A disk has room again.
    Room(u16),
    /// A client decides on its next operation.
    Turn(u32),
    /// A client asks what it decided on.
    Ask(u32),
    /// A client gives up its call.
    GiveUp(u32),
    /// A node that is no longer needed is switched off.
    Retire(u16),
    /// Faults end.
    Quiet,
}

impl Scheduled {
    /// Packs the event into 4 bits of kind and 28 bits of indices, so that an entry of the heap is 16 bytes.
    #[inline]
    fn pack(self) -> u32 {
        let pair = |kind: u32, host: u16, low: u16| {
            debug_assert!(host < 1 << 12, "at most 4096 nodes");
            kind << 28 | u32::from(host) << 16 | u32::from(low)
        };
        match self {
            Scheduled::Deliver(slot) => slot,
            Scheduled::Timer { host, entry } => pair(1, host, entry),
            Scheduled::Slot(n) => 2 << 28 | n,
            Scheduled::Fault(n) => 3 << 28 | n,
            Scheduled::Heal(n) => 4 << 28 | n,
            Scheduled::Restart { host, epoch } => pair(5, host, epoch),
            Scheduled::Resume { host, epoch } => pair(6, host, epoch),
            Scheduled::SyncDone { host, epoch } => pair(7, host, epoch),
            Scheduled::Room(host) => pair(8, host, 0),
            Scheduled::Turn(n) => 9 << 28 | n,
            Scheduled::Ask(n) => 10 << 28 | n,
            Scheduled::GiveUp(n) => 11 << 28 | n,
            Scheduled::Retire(host) => pair(12, host, 0),
            Scheduled::Quiet => 13 << 28,
        }
    }

    #[inline]
    fn unpack(word: u32) -> Self {
        let n = word & 0x0fff_ffff;
        let host = (n >> 16) as u16;
        let low = n as u16;
        match word >> 28 {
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
    /// Time, sequence number, packed [`Scheduled`]: from high bits to low.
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

    /// The next event at or before `until`.
    #[inline]
    pub(super) fn pop_until(&mut self, until: u64) -> Option<(u64, Scheduled)> {
        let next = self.heap.peek()?.0;
        let at = (next >> 64) as u64;
        if at > until {
            return None;
        }
        self.heap.pop();
        Some((at, Scheduled::unpack(next as u32)))
    }

    /// The time of the next event.
    pub(super) fn next_time(&self) -> Option<u64> {
        self.heap.peek().map(|next| (next.0 >> 64) as u64)
    }

    /// All events with their times, in no order.
    pub(super) fn iter(&self) -> impl Iterator<Item = (u64, Scheduled)> {
        let entry = |word: u128| ((word >> 64) as u64, Scheduled::unpack(word as u32));
        self.heap.iter().map(move |word| entry(word.0))
    }

    /// The indices of the packets that will arrive, in ascending order.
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
        self.heap.retain(|word| word.0 as u32 != event.pack());
    }
}

/// Values with stable indices; free indices are reused.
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

    /// Whether these are the indices of its values, in ascending order.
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
    fn everything_comes_back_as_it_was_planned() {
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
