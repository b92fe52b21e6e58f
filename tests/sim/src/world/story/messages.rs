//! The methods with which a plot, the function that directs a [`Story`], holds and repeats
//! messages.
//!
//! Each affected message gets its own key, so that shrinking can leave it out: `late` if it's held,
//! and `echo` if it's repeated.

use super::Story;
use crate::key::{FaultKey, FaultKind};
use crate::time::micros;
use crate::world::network::{Network, Packet};
use node::{Addr, Node};
use std::time::Duration;

/// The limit for one call to [`Story::repeat`], each of which reserves this many keys.
const MAX_REPEATED: usize = 100;

/// Intercepts the messages between nodes for a story. It doesn't see those sent on a cut link.
#[derive(Clone)]
pub(in crate::world) struct Tap<M> {
    /// The links whose new messages are held.
    holding: Vec<(u16, u16)>,
    /// Each message with the time at which it was sent, oldest first.
    sent: Vec<(u64, Packet<M>)>,
}

impl<N: Node> Network<N> {
    /// Logs a message in the story's tap, if there is one. Returns true if the caller has to hold
    /// the message.
    pub(in crate::world) fn intercept_for_story(&mut self, packet: &Packet<N::Msg>) -> bool {
        let Some(tap) = self.tap.as_mut().filter(|_| packet.from != packet.to) else {
            return false;
        };
        tap.sent.push((self.now, packet.clone()));

        let [from, to] = [packet.from, packet.to].map(|end| self.addrs[usize::from(end)].0);
        let key = FaultKey::link(FaultKind::Late, from, to, packet.nth.into());
        let is_held = tap.holding.contains(&(packet.from, packet.to))
            && self.injector.should_inject(key, 1.0);
        if is_held {
            self.record_fault(key);
            self.remark("late");
        }
        is_held
    }
}

impl<N: Node> Story<N> {
    fn tap(&mut self) -> &mut Tap<N::Msg> {
        self.world.core.net.tap.get_or_insert(Tap {
            holding: Vec::new(),
            sent: Vec::new(),
        })
    }

    /// Starts keeping a copy of each message, for [`Story::repeat`], [`Story::last_sent`] and
    /// [`Story::count_sent`].
    pub fn keep_messages(&mut self) {
        self.tap();
    }

    /// Returns the latest kept message from `node`. This is meant for provided nodes, whose
    /// messages are the same in every design.
    pub fn last_sent(&self, node: Addr) -> Option<&N::Msg> {
        let from = self.index_of(node) as u16;
        let sent = &self.world.core.net.tap.as_ref()?.sent;
        let (_, packet) = sent.iter().rfind(|(_, packet)| packet.from == from)?;
        Some(&packet.msg)
    }

    /// Counts the kept messages from `sender` to `receiver`, which leaves out those sent while the
    /// link was cut. With this, a plot can stop an exchange halfway without reading its messages.
    pub fn count_sent(&self, sender: Addr, receiver: Addr) -> usize {
        let link = (self.index_of(sender) as u16, self.index_of(receiver) as u16);
        let sent = self.world.core.net.tap.iter().flat_map(|tap| &tap.sent);
        sent.filter(|(_, packet)| (packet.from, packet.to) == link)
            .count()
    }

    /// Holds new messages from `senders` to `receivers` until [`Story::release`]. Messages that are
    /// already in flight still arrive.
    pub fn hold(&mut self, senders: &[Addr], receivers: &[Addr]) {
        let links = self.links(senders, receivers);
        self.tap().holding.extend(links);
    }

    /// Stops holding new messages, which then overtake the ones that are still held.
    pub fn stop_holding(&mut self) {
        if let Some(tap) = &mut self.world.core.net.tap {
            tap.holding.clear();
        }
    }

    /// Stops holding. The held messages arrive after the scenario's shortest delay, even if their
    /// link is cut.
    pub fn release(&mut self) {
        self.stop_holding();
        let nodes = self.nodes();
        for (from, to) in self.links(&nodes, &nodes) {
            if self.world.core.net.link(from, to).script.is_some() {
                self.world.core.net.release(from, to);
            }
        }
    }

    /// Immediately redelivers the first `count` kept messages (at most 100) that were sent to
    /// `node` at or after `since`. It skips those whose link is now cut, and those too recent to
    /// have arrived.
    pub fn repeat(&mut self, node: Addr, since: Duration, count: usize) {
        let first_key = self.next_fault_key().n * MAX_REPEATED as u64;
        let index = self.index_of(node);
        let net = &self.world.core.net;
        let times = micros(since)..net.now.saturating_sub(net.min_delay);
        let old: Vec<Packet<N::Msg>> = net
            .tap
            .iter()
            .flat_map(|tap| &tap.sent)
            .filter(|(at, packet)| times.contains(at) && usize::from(packet.to) == index)
            .filter(|(_, packet)| !net.is_cut(packet.from, packet.to))
            .take(count.min(MAX_REPEATED))
            .map(|(_, packet)| packet.clone())
            .collect();

        for (number, packet) in (first_key..).zip(old) {
            let key = FaultKey::node(FaultKind::Echo, node.0, number);
            let can_receive = self.allows_faults() && self.world.host(index).is_ready();
            if can_receive && self.world.core.net.injector.allows(key) {
                self.world.core.net.record_fault(key);
                let copy = self.world.core.net.copy_for_redelivery(&packet);
                self.world.on_message(index, copy);
            }
        }
    }
}
