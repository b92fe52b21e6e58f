//! Echoes: an old message arrives again, if it would change its receiver.

use super::Searched;
use crate::key::{Draw, FaultKey, FaultKind, mix};
use crate::machine::RandomSource;
use crate::time::micros;
use crate::world::network::{Network, Packet};
use crate::world::variant::variant_of;
use node::Node;
use node::driver::{Input, Output};
use std::ops::Range;
use std::rc::Rc;
use std::time::Duration;

/// How many old messages are tried on copies of the node, at most.
const TRIES: usize = 3;

/// What the search knows of an old message, apart from its content.
#[derive(Clone, Copy)]
struct Envelope {
    sent_at: u64,
    variant: u64,
    /// Its sender and its number on the link.
    name: u64,
}

/// For each node, the messages that other nodes have sent to it, whether they have arrived or not.
#[derive(Clone)]
pub(super) struct OldMessages<N: Node> {
    envelopes: Vec<Vec<Envelope>>,
    packets: Vec<Vec<Rc<Packet<N::Msg>>>>,
}

impl<N: Node> OldMessages<N> {
    pub(super) fn new(nodes: usize) -> Self {
        OldMessages {
            envelopes: vec![Vec::new(); nodes],
            packets: vec![Vec::new(); nodes],
        }
    }

    /// Adds the messages that were sent since the last call.
    pub(super) fn take_in(&mut self, net: &mut Network<N>) {
        for (sent_at, packet) in net.outbox.iter_mut().flat_map(|sent| sent.drain(..)) {
            self.envelopes[usize::from(packet.to)].push(Envelope {
                sent_at,
                variant: variant_of(&packet.msg),
                name: u64::from(packet.from) << 32 | u64::from(packet.nth),
            });
            self.packets[usize::from(packet.to)].push(Rc::new(packet));
        }
    }
}

/// The places of the messages to try among those that were `sent` in this time. Each variant is equally likely, so that heartbeats do
/// not crowd out a vote. A message is drawn by its name and not by its place, so shrinking can remove the others.
fn candidates(all: &[Envelope], sent: Range<u64>, draw: Draw) -> Vec<usize> {
    let place = |time| all.partition_point(|it| it.sent_at < time);
    let within = place(sent.start)..place(sent.end);
    let mut chosen = Vec::new();
    for number in 0..TRIES as u64 {
        let bits = draw.again(1 + number).bits();
        let rank = |at: &usize| (mix(bits ^ all[*at].variant), mix(bits ^ all[*at].name));
        let best = within
            .clone()
            .filter(|at| !chosen.contains(at))
            .min_by_key(rank);
        chosen.extend(best);
    }
    chosen
}

/// The randomness of a handler that is only tried.
struct Least;

impl RandomSource for Least {
    fn choose(&mut self, _: u32) -> u32 {
        0
    }
    fn within(&mut self, within: Range<Duration>) -> Duration {
        within.start
    }
}

impl<N: Node> Searched<N> {
    /// With this chance, looks for an echo for node `i`. True if one has arrived.
    pub(super) fn try_echo(&mut self, i: usize, chance: f64) -> bool {
        let key = self.next_key(FaultKind::Echo, i);
        let core = &self.world.core;
        if self.world.failed()
            || !core.hosts[i].is_ready()
            || !core.net.injector.injects(key, chance)
        {
            return false;
        }
        let Some(packet) = self.find_echo(i, key) else {
            return false;
        };
        let net = &mut self.world.core.net;
        net.inject(key);
        let copy = net.echo(&packet);
        self.world.on_message(i, copy);
        true
    }

    /// An old message that would change node `i`, or make it panic.
    fn find_echo(&mut self, i: usize, key: FaultKey) -> Option<Rc<Packet<N::Msg>>> {
        let core = &mut self.world.core;
        self.old.take_in(&mut core.net);
        let (host, now) = (&core.hosts[i], core.net.now);
        let oldest = now.saturating_sub(micros(self.plans.rules.oldest_echo));
        let sent = oldest..now.saturating_sub(micros(core.scenario.delay.start));
        let draw = key.draw(core.net.injector.seed);
        for place in candidates(&self.old.envelopes[i], sent, draw) {
            let (packet, mut copy) = (&self.old.packets[i][place], host.machine.clone());
            let from = core.net.addrs[usize::from(packet.from)];
            let input = Input::Message(from, packet.msg.clone());
            let result = copy.handle(host.moment(now), &mut Least, input, &mut Output::default());
            core.handlers += 1;
            if result.is_err() || copy != host.machine {
                return Some(packet.clone());
            }
        }
        None
    }
}
