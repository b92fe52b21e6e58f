//! Redelivery: an old message arrives again, if it would change its receiver. The key of this fault is `echo`.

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

/// How many old messages are tried on copies of the node, at most.
const MAX_CANDIDATES: u64 = 3;

/// What the search knows of an old message, apart from its content.
#[derive(Clone, Copy)]
struct Envelope {
    /// True time in microseconds.
    sent_at: u64,
    /// Equal for messages of one kind. See [`variant_of`].
    variant: u64,
    /// Its sender and its number on the link.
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
    /// For each receiver, in the order of sending. They are apart from the packets, so that [`candidates`] is not generic.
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

/// The indices of the messages to try among those that `senders` have `sent` in this time. Each variant is equally likely, so that heartbeats do
/// not crowd out a vote. A message is drawn by its id and not by its index, so shrinking can remove the others.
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

/// The randomness of a handler that is only tried on a copy.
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
    /// With this chance, looks for an old message that would change the node. Returns whether one was delivered.
    pub(super) fn try_redelivery(&mut self, plan: &Plan, node: usize, chance: f64) -> bool {
        let key = self.next_key(FaultKind::Echo, node);
        let can_receive = !self.world.failed() && self.world.host(node).is_ready();
        if !can_receive || !self.world.core.net.injector.should_inject(key, chance) {
            return false;
        }
        // On a link that keeps its order, an old message cannot follow a newer one.
        if self.world.scenario().fifo || !self.may_strike(node, key.kind) {
            return false;
        }

        let Some(packet) = self.find_redelivery(plan.redelivered_to(node), node, key) else {
            return false;
        };
        self.world.core.net.inject(key);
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

    /// Runs the handler on a copy of the node. A panic counts as a change.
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
