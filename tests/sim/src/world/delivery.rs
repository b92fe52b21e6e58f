//! Decides whether a message is lost, late or duplicated, and schedules its arrival.
//!
//! Stored seeds depend on which random bits each decision uses, and on the order in which a message
//! and its duplicate are queued. For the links of a script, see `link_script.rs`.

use crate::key::{Draw, FaultKey, FaultKind};
use crate::world::cause::COPY;
use crate::world::network::{Network, Packet, ROLL_BITS};
use crate::world::queue::Scheduled;
use crate::world::stream;
use crate::world::variant::variant_of;
use node::Node;

/// The chance that a link loses all messages of one kind, in a search's phase of selective loss.
const LOST_KIND_CHANCE: f64 = 0.3;

impl<N: Node> Network<N> {
    /// Schedules `packet` to arrive after `delay`, but never ahead of an earlier message on a FIFO
    /// link.
    #[inline]
    pub(super) fn schedule(&mut self, packet: Packet<N::Msg>, delay: u64) {
        let mut at = self.now + delay;
        let link = self.link_index(packet.from, packet.to);
        if let Some(last_arrival) = &mut self.fifo {
            at = at.max(last_arrival[link]);
            last_arrival[link] = at;
        }
        let slot = self.packets.insert(packet);
        self.queue.push(at, Scheduled::Deliver(slot));
    }

    /// Routes the `nth` message of a link, applying the faults that its `draw` selects.
    pub(super) fn route_with_faults(
        &mut self,
        packet: Packet<N::Msg>,
        nth: u64,
        draw: Draw,
        mut delay: u64,
    ) {
        // One draw is split into three independent rolls.
        const MASK: u64 = (1 << ROLL_BITS) - 1;
        let drop_roll = draw.bits() & MASK;
        let duplicate_roll = (draw.bits() >> ROLL_BITS) & MASK;
        let late_roll = (draw.bits() >> (2 * ROLL_BITS)) & MASK;

        let from = self.addrs[usize::from(packet.from)].0;
        let to = self.addrs[usize::from(packet.to)].0;
        let try_inject = |net: &mut Self, kind| {
            let key = FaultKey::link(kind, from, to, nth);
            let is_allowed =
                net.injector.allows(key) && net.may_strike(kind, packet.from, packet.to);
            if is_allowed {
                net.record_fault(key);
            }
            is_allowed
        };

        let wants_drop = drop_roll < self.rates.drop || self.loses_its_kind(&packet);
        if wants_drop && try_inject(self, FaultKind::Drop) {
            return self.lose(&packet);
        }

        let wants_delay = self.fifo.is_none() && late_roll < self.rates.late;
        if wants_delay && try_inject(self, FaultKind::Late) {
            delay += self.extra_delay(draw.again(stream::message::LATENESS));
            self.remark("late");
        }

        if duplicate_roll < self.rates.duplicate && try_inject(self, FaultKind::Duplicate) {
            let later = delay + self.extra_delay(draw.again(stream::message::DUPLICATE_DELAY));
            let copy = self.duplicate(&packet);
            if self.fifo.is_some() {
                self.schedule(packet, delay);
                return self.schedule(copy, delay);
            }
            self.schedule(copy, later);
        }

        self.schedule(packet, delay);
    }

    /// Draws a time from [`Faults::late_by`](crate::Faults::late_by), in microseconds.
    fn extra_delay(&self, draw: Draw) -> u64 {
        self.min_lateness + draw.below(self.lateness_span)
    }

    /// Returns whether the packet's link currently loses all messages of its kind.
    fn loses_its_kind(&self, packet: &Packet<N::Msg>) -> bool {
        self.rates.lost_kinds.is_some_and(|draw| {
            let link = u64::from(packet.from) << 16 | u64::from(packet.to);
            let kind = draw.again(variant_of(&packet.msg));
            kind.again(link).chance(LOST_KIND_CHANCE)
        })
    }

    /// Returns a copy of `packet` with a new ID, and records it in the trace. The caller has to
    /// deliver it.
    pub(super) fn duplicate(&mut self, packet: &Packet<N::Msg>) -> Packet<N::Msg> {
        self.last_message_id += 1;
        if let Some(recorder) = &mut self.recorder {
            let from = self.addrs[usize::from(packet.from)];
            recorder
                .lines
                .record_duplicate(self.now, from, packet.id, self.last_message_id);
        }
        Packet {
            id: self.last_message_id,
            nth: packet.nth | COPY,
            ..packet.clone()
        }
    }

    /// Records the loss of a packet that isn't in the queue.
    pub(super) fn lose(&mut self, packet: &Packet<N::Msg>) {
        self.note_fault();
        if let Some(recorder) = &mut self.recorder {
            let from = self.addrs[usize::from(packet.from)];
            recorder.lines.record_drop(self.now, from, packet.id);
            if self.is_cut(packet.from, packet.to) {
                self.remark("the link is cut");
            }
        }
    }

    /// Loses the messages that are in flight on cut links, in the order they were sent.
    pub(super) fn lose_on_cut_links(&mut self) {
        let mut lost = Vec::new();
        for (_, event) in self.queue.iter() {
            if let Scheduled::Deliver(slot) = event
                && let Some(packet) = self.packets.get(slot)
                && self.is_cut(packet.from, packet.to)
            {
                lost.push((packet.id, slot));
            }
        }

        crate::sort::by_key(&mut lost, |(id, _)| *id);
        for (_, slot) in lost {
            self.queue.cancel(Scheduled::Deliver(slot));
            if let Some(packet) = self.packets.take(slot) {
                self.lose(&packet);
                self.remark("the link is cut while it is on its way");
            }
        }
    }

    pub(crate) fn is_cut(&self, from: u16, to: u16) -> bool {
        self.links[self.link_index(from, to)].cuts > 0
    }

    /// Encodes and decodes a message, and counts its bytes. Fails the run unless it comes out
    /// unchanged.
    pub(super) fn round_trip(&mut self, from: u16, msg: N::Msg) -> N::Msg {
        let received =
            crate::wire::round_trip(self.addrs[usize::from(from)], &msg, &mut self.encode_buffer);
        self.counts[usize::from(from)].bytes += self.encode_buffer.len() as u64;
        received.unwrap_or_else(|violation| {
            self.fail(violation);
            msg
        })
    }
}
