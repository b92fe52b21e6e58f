//! Delivers old messages again, to find code that doesn't check whether a message is stale.
//!
//! Most old messages have no effect, so we first try a few on a copy of the node, and only deliver
//! one that changes it. The keys of these faults start with `echo`.

use super::SearchRun;
use super::node_set::NodeSet;
use super::plan::Plan;
use crate::key::{Draw, FaultKey, FaultKind, mix};
use crate::machine::RandomSource;
use crate::time::micros;
use crate::world::network::{Network, Packet};
use crate::world::stream;
use crate::world::variant::variant_of;
use node::Node;
use node::driver::{Input, Output};
use std::ops::Range;
use std::rc::Rc;
use std::time::Duration;

/// How many old messages we try for one redelivery.
const MAX_CANDIDATES: u64 = 3;

/// The metadata of an old message.
#[derive(Clone, Copy)]
struct Envelope {
    /// True time in microseconds.
    sent_at: u64,
    /// Equal for messages of one kind. See [`variant_of`].
    variant: u64,
    /// The sender's index in the high 32 bits, and the message's number on its link in the low
    /// ones.
    id: u64,
}

impl Envelope {
    fn sender(self) -> usize {
        (self.id >> u32::BITS) as usize
    }
}

/// The messages that nodes have sent to other nodes, whether they have arrived or not.
#[derive(Clone)]
pub(super) struct MessageLog<N: Node> {
    /// Each receiver's messages, in the order they were sent. They're separate from the packets so
    /// that [`candidates`] isn't generic.
    envelopes: Vec<Vec<Envelope>>,
    /// The packet of each envelope, at the same indices.
    packets: Vec<Vec<Rc<Packet<N::Msg>>>>,
}

impl<N: Node> MessageLog<N> {
    pub(super) fn new(nodes: usize) -> Self {
        MessageLog {
            envelopes: vec![Vec::new(); nodes],
            packets: vec![Vec::new(); nodes],
        }
    }

    /// Adds the messages that were sent since the last call.
    pub(super) fn collect_from(&mut self, net: &mut Network<N>) {
        let Some(outbox) = &mut net.outbox else {
            return;
        };
        for (sent_at, packet) in outbox.drain(..) {
            let receiver = usize::from(packet.to);
            self.envelopes[receiver].push(Envelope {
                sent_at,
                variant: variant_of(&packet.msg),
                id: u64::from(packet.from) << u32::BITS | u64::from(packet.nth),
            });
            self.packets[receiver].push(Rc::new(packet));
        }
    }
}

/// Returns the indices of a few random messages that `senders` sent during the period `sent`.
///
/// Each variant is equally likely, so that heartbeats don't crowd out a vote. Messages are ranked
/// by ID rather than by index, so the choice stays the same when shrinking removes others.
fn candidates(
    envelopes: &[Envelope],
    senders: NodeSet,
    sent: Range<u64>,
    draw: Draw,
) -> Vec<usize> {
    let first = envelopes.partition_point(|envelope| envelope.sent_at < sent.start);
    let end = envelopes.partition_point(|envelope| envelope.sent_at < sent.end);

    let mut chosen = Vec::new();
    for nth in 0..MAX_CANDIDATES {
        let salt = draw.again(stream::redelivery::candidate(nth)).bits();
        let rank = |index: &usize| {
            let envelope = &envelopes[*index];
            (mix(salt ^ envelope.variant), mix(salt ^ envelope.id))
        };
        let remaining = (first..end).filter(|index| {
            !chosen.contains(index) && senders.contains(envelopes[*index].sender())
        });
        if let Some(best) = remaining.min_by_key(rank) {
            chosen.push(best);
        }
    }
    chosen
}

/// The random source for a trial run on a copy of a node.
struct AlwaysLowest;

impl RandomSource for AlwaysLowest {
    fn choose(&mut self, _: u32) -> u32 {
        0
    }

    fn within(&mut self, within: Range<Duration>) -> Duration {
        within.start
    }
}

impl<N: Node> SearchRun<N> {
    /// With probability `chance`, looks for an old message that would change the node, and delivers
    /// it. Returns whether it did.
    pub(super) fn try_redelivery(&mut self, plan: &Plan, node: usize, chance: f64) -> bool {
        let key = self.next_key(FaultKind::Echo, node);
        let can_receive = !self.world.failed() && self.world.host(node).is_ready();
        if !can_receive || !self.world.core.net.injector.should_inject(key, chance) {
            return false;
        }
        // On a FIFO link, an old message can't follow a newer one.
        if self.world.scenario().fifo || !self.may_strike(node, key.kind) {
            return false;
        }

        let Some(packet) = self.find_redelivery(plan.redelivered_to(node), node, key) else {
            return false;
        };
        self.world.core.net.record_fault(key);
        let copy = self.world.core.net.copy_for_redelivery(&packet);
        self.world.on_message(node, copy);
        true
    }

    fn find_redelivery(
        &mut self,
        senders: NodeSet,
        node: usize,
        key: FaultKey,
    ) -> Option<Rc<Packet<N::Msg>>> {
        self.sent.collect_from(&mut self.world.core.net);

        let now = self.world.now();
        let max_age = micros(self.search.settings.max_redelivery_age);
        // No message travels faster than the scenario's network allows.
        let min_age = micros(self.world.scenario().delay.start);
        let sent = now.saturating_sub(max_age)..now.saturating_sub(min_age);

        for index in candidates(&self.sent.envelopes[node], senders, sent, self.draw(key)) {
            let packet = &self.sent.packets[node][index];
            self.world.core.handlers += 1;
            let may_copy =
                self.world
                    .core
                    .net
                    .may_strike(FaultKind::Duplicate, packet.from, packet.to);
            if may_copy && self.would_change(node, packet) {
                return Some(packet.clone());
            }
        }
        None
    }

    /// Returns whether `packet` changes a copy of the node. A panic counts as a change.
    fn would_change(&self, node: usize, packet: &Packet<N::Msg>) -> bool {
        let host = self.world.host(node);
        let moment = host.moment(self.world.now());
        let sender = self.world.addr(packet.from.into());
        let input = Input::Message(sender, packet.msg.clone());
        let mut copy = host.machine.clone();
        let result = copy.handle(moment, &mut AlwaysLowest, input, &mut Output::default());
        result.is_err() || copy != host.machine
    }
}
