//! Scripted links, which hold, lose, delay or duplicate messages on a test's command.
//!
//! A held message stays with its link instead of going into the event queue. Nodes are identified
//! by index, and times are in microseconds.

use crate::sort;
use crate::world::network::{Network, Packet, all_links};
use crate::world::queue::Scheduled;
use node::{Addr, Node};
use std::collections::VecDeque;

/// A link's instructions from the script, and the messages that it's holding.
#[derive(Clone)]
pub(super) struct LinkScript<M> {
    hold: bool,
    drop_next: usize,
    /// How much later the copy of the next message arrives.
    duplicate_next: Option<u64>,
    delay: Option<u64>,
    held: VecDeque<Packet<M>>,
    /// Every message that was sent on the link, including lost ones.
    sent: Vec<M>,
}

impl<M> Default for LinkScript<M> {
    fn default() -> Self {
        LinkScript {
            hold: false,
            drop_next: 0,
            duplicate_next: None,
            delay: None,
            held: VecDeque::new(),
            sent: Vec::new(),
        }
    }
}

impl<N: Node> Network<N> {
    fn script(&mut self, from: u16, to: u16) -> &mut LinkScript<N::Msg> {
        self.link(from, to).script.get_or_insert_default()
    }

    /// Routes a new message according to its link's instructions.
    pub(super) fn route_scripted(&mut self, packet: Packet<N::Msg>) {
        let Packet { from, to, .. } = packet;
        let default_delay = self.min_delay;
        let is_cut = self.is_cut(from, to);
        let script = self.script(from, to);
        script.sent.push(packet.msg.clone());
        let delay = script.delay.unwrap_or(default_delay);

        if script.drop_next > 0 || is_cut {
            script.drop_next = script.drop_next.saturating_sub(1);
            return self.lose(&packet);
        }

        let duplicate_after = script.duplicate_next.take();
        let hold = script.hold;
        if let Some(later) = duplicate_after {
            let copy = self.duplicate(&packet);
            self.schedule(copy, delay + later);
        }
        if hold {
            self.script(from, to).held.push_back(packet);
        } else {
            self.schedule(packet, delay);
        }
    }

    /// Records that a fault may have kept the calls so far from getting their responses.
    pub(super) fn note_fault(&mut self) {
        self.disturbed_calls = self.calls.len();
    }

    /// Returns whether any link is cut, or is holding or delaying its messages.
    pub(super) fn is_impaired(&self) -> bool {
        let mut scripts = self.links.iter().filter_map(|link| link.script.as_deref());
        scripts.any(|script| script.hold || script.delay > Some(self.min_delay))
            || self.links.iter().any(|link| link.cuts > 0)
    }

    pub(crate) fn hold(&mut self, from: u16, to: u16) {
        self.script(from, to).hold = true;
    }

    /// Stops holding the link, and schedules its held messages in order.
    pub(crate) fn release(&mut self, from: u16, to: u16) {
        let delay = self.min_delay;
        let script = self.script(from, to);
        script.hold = false;
        let delay = script.delay.unwrap_or(delay);
        for packet in std::mem::take(&mut script.held) {
            self.schedule(packet, delay);
        }
    }

    /// Does a [`Network::release`] on every link.
    pub(super) fn release_all(&mut self) {
        for (from, to) in all_links(self.addrs.len() as u16) {
            self.release(from, to);
        }
    }

    /// Cancels the script's instructions to lose, duplicate or delay new messages.
    pub(super) fn cancel_scripted_faults(&mut self) {
        for link in &mut self.links {
            if let Some(script) = &mut link.script {
                script.drop_next = 0;
                script.duplicate_next = None;
                script.delay = None;
            }
        }
    }

    pub(crate) fn drop_next(&mut self, from: u16, to: u16, n: usize) {
        self.script(from, to).drop_next = n;
    }

    /// Makes the link's next message arrive again, `later` after the original.
    pub(crate) fn duplicate_next(&mut self, from: u16, to: u16, later: u64) {
        self.script(from, to).duplicate_next = Some(later);
    }

    pub(crate) fn set_delay(&mut self, from: u16, to: u16, delay: u64) {
        self.script(from, to).delay = Some(delay);
    }

    fn held_packets(&self) -> Vec<&Packet<N::Msg>> {
        let mut held: Vec<_> = self
            .links
            .iter()
            .filter_map(|link| link.script.as_deref())
            .flat_map(|script| script.held.iter())
            .collect();
        sort::by_key(&mut held, |packet| packet.id);
        held
    }

    /// Returns the held messages as (sender, receiver, message), in the order they were sent.
    pub(crate) fn held(&self) -> Vec<(Addr, Addr, &N::Msg)> {
        let addr = |i: u16| self.addrs[usize::from(i)];
        self.held_packets()
            .into_iter()
            .map(|packet| (addr(packet.from), addr(packet.to), &packet.msg))
            .collect()
    }

    /// Returns all messages in flight, held or not, in the order in which they were sent.
    pub(super) fn in_flight(&self) -> Vec<&Packet<N::Msg>> {
        let mut all = self.held_packets();
        all.extend(self.packets.iter());
        sort::by_key(&mut all, |packet| packet.id);
        all
    }

    /// Takes the message with this ID out of the network, held or not.
    pub(super) fn take_in_flight(&mut self, id: u64) -> Option<Packet<N::Msg>> {
        for script in self
            .links
            .iter_mut()
            .filter_map(|link| link.script.as_mut())
        {
            if let Some(index) = script.held.iter().position(|packet| packet.id == id) {
                return script.held.remove(index);
            }
        }

        let slot = self.queue.iter().find_map(|(_, event)| match event {
            Scheduled::Deliver(slot) if self.packets.get(slot)?.id == id => Some(slot),
            _ => None,
        })?;
        self.queue.cancel(Scheduled::Deliver(slot));
        self.packets.take(slot)
    }

    /// Takes the link's first held message that satisfies `predicate`.
    pub(super) fn take_held(
        &mut self,
        from: u16,
        to: u16,
        predicate: &dyn Fn(&N::Msg) -> bool,
    ) -> Option<Packet<N::Msg>> {
        let held = &mut self.script(from, to).held;
        let index = held.iter().position(|packet| predicate(&packet.msg))?;
        held.remove(index)
    }

    /// Duplicates the link's first held message that satisfies `predicate`, and holds the copy too.
    pub(crate) fn copy_held(&mut self, from: u16, to: u16, predicate: &dyn Fn(&N::Msg) -> bool) {
        let held = &self.script(from, to).held;
        if let Some(packet) = held.iter().find(|packet| predicate(&packet.msg)).cloned() {
            let copy = self.duplicate(&packet);
            self.script(from, to).held.push_back(copy);
        }
    }

    /// Returns all messages that were sent on the link so far.
    pub(crate) fn sent(&self, from: u16, to: u16) -> &[N::Msg] {
        let link = &self.links[self.link_index(from, to)];
        link.script.as_deref().map_or(&[], |script| &script.sent)
    }

    /// Adds `packet` to its link's held messages.
    pub(super) fn hold_packet(&mut self, packet: Packet<N::Msg>) {
        self.script(packet.from, packet.to).held.push_back(packet);
    }

    /// Holds all messages on every link, including those already in flight. This cancels any
    /// pending `drop_next` or `duplicate_next`.
    pub(super) fn hold_all(&mut self) {
        for (from, to) in all_links(self.addrs.len() as u16) {
            self.hold(from, to);
        }

        let mut others = Vec::new();
        while let Some((at, event)) = self.queue.pop_until(u64::MAX) {
            let Scheduled::Deliver(slot) = event else {
                others.push((at, event));
                continue;
            };
            if let Some(packet) = self.packets.take(slot) {
                self.hold_packet(packet);
            }
        }
        for (at, event) in others {
            self.queue.push(at, event);
        }

        for link in &mut self.links {
            if let Some(script) = &mut link.script {
                script.drop_next = 0;
                script.duplicate_next = None;
                sort::by_key(script.held.make_contiguous(), |packet| packet.id);
            }
        }
    }
}
