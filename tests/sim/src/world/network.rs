//! The part of the world that a node's effects can reach: links, messages in flight, clients'
//! calls, the event queue and the fault injector.
//!
//! It's separate from the hosts, so that a host can be borrowed while its effects are applied.
//! Nodes are identified by their index in the scenario, and times are in microseconds.

use crate::call::{Call, Ret};
use crate::check::Violation;
use crate::digest::Digest;
use crate::fault::Faults;
use crate::judge::Counts;
use crate::key::{Draw, FaultKey, FaultKind};
use crate::scenario::Scenario;
use crate::time::{SimTime, micros};
use crate::world::cause::COPY;
use crate::world::injector::FaultInjector;
use crate::world::link_script::LinkScript;
use crate::world::queue::{Queue, Scheduled, Slab};
use crate::world::random::MESSAGE;
use crate::world::recorder::Recorder;
use crate::world::story::Tap;
use crate::world::stream;
use node::{Addr, Node, OpId};
use std::hash::Hash;

/// A message in flight.
#[derive(Clone)]
pub(super) struct Packet<M> {
    pub(super) from: u16,
    pub(super) to: u16,
    /// The message's number on its link. A duplicate also has the bit [`COPY`].
    pub(super) nth: u32,
    /// The message's ID in the trace.
    pub(super) id: u64,
    pub(super) msg: M,
}

/// One direction between two nodes.
#[derive(Clone)]
pub(super) struct Link<M> {
    /// Adding a message's number to this gives the key of its draw.
    base_key: u64,
    sent: u64,
    /// How many overlapping cuts block it. It works if there are none.
    pub(super) cuts: u32,
    /// Only scripts and stories use this, so it's boxed.
    pub(super) script: Option<Box<LinkScript<M>>>,
}

/// The width of the random number that decides each of a message's faults.
pub(super) const ROLL_BITS: u32 = 21;

/// The rates of message faults. A fault happens if its roll is below the threshold here.
#[derive(Clone, Copy, Default)]
pub(super) struct Rates {
    pub(super) drop: u64,
    pub(super) duplicate: u64,
    pub(super) late: u64,
    /// If set, selects the kinds of messages that each link always loses.
    pub(super) lost_kinds: Option<Draw>,
    has_faults: bool,
}

fn threshold(rate: f64) -> u64 {
    (rate * (1u64 << ROLL_BITS) as f64) as u64
}

impl Rates {
    fn from_faults<N: Node>(faults: &Faults<N>) -> Self {
        Rates {
            drop: threshold(faults.drop),
            duplicate: threshold(faults.duplicate),
            late: threshold(faults.late),
            lost_kinds: None,
            has_faults: faults.drop + faults.duplicate + faults.late > 0.0,
        }
    }
}

/// A response that the checkers haven't seen yet, as indices into the calls and that call's
/// responses.
#[derive(Clone)]
pub(super) struct UncheckedRet {
    pub(super) call: usize,
    pub(super) ret: usize,
}

#[derive(Clone)]
pub(crate) struct Network<N: Node> {
    pub(super) now: u64,
    pub(super) queue: Queue,
    /// The messages in flight that aren't held. Each has a `Deliver` event in the queue.
    pub(super) packets: Slab<Packet<N::Msg>>,
    /// Indexed by `from * addrs.len() + to`.
    pub(super) links: Vec<Link<N::Msg>>,
    /// Maps an address to its node's index, or to [`NO_NODE`].
    indices: Vec<u16>,
    pub(super) addrs: Vec<Addr>,
    pub(super) calls: Vec<Call<N::Op, N::Ret>>,
    /// For each call, the number of its operation among those of its client. A call without a
    /// client has its own index.
    pub(super) turns: Vec<u32>,
    /// The number of requests and responses so far, which gives each its position.
    pub(super) order: u64,
    /// How many of a script's calls had started when a fault was last in effect.
    pub(super) disturbed_calls: usize,
    pub(super) unchecked_rets: Vec<UncheckedRet>,
    /// The messages that the checker hasn't seen yet, if it watches messages.
    pub(super) watched: Option<Vec<(u16, Addr, N::Msg)>>,
    /// The messages between nodes that a search hasn't collected yet, with their send times.
    pub(super) outbox: Option<Vec<(u64, Packet<N::Msg>)>>,
    /// Set in a story that holds or repeats messages.
    pub(super) tap: Option<Tap<N::Msg>>,
    pub(super) injector: FaultInjector,
    pub(super) rates: Rates,
    /// See [`Faults::only`].
    only: Vec<(FaultKind, Vec<Addr>)>,
    /// A message takes `min_delay` plus a random time below `delay_span`.
    pub(super) min_delay: u64,
    delay_span: u64,
    /// The extra delay of a late message or a duplicate is drawn in the same way.
    pub(super) min_lateness: u64,
    pub(super) lateness_span: u64,
    /// Whether each message is encoded and decoded.
    wire: bool,
    /// If links are FIFO, the arrival time of each link's latest message.
    pub(super) fifo: Option<Vec<u64>>,
    pub(super) encode_buffer: Vec<u8>,
    /// The hash of the run so far, if one was requested.
    pub(super) digest: Option<Digest>,
    pub(super) recorder: Option<Box<Recorder<N>>>,
    /// Where the recorder goes once it has reached its limit.
    pub(super) full_recorder: Option<Box<Recorder<N>>>,
    /// The first violation, which ends the run.
    pub(super) violation: Option<Violation>,
    pub(super) scripted: bool,
    pub(super) last_message_id: u64,
    pub(super) delivered: u64,
    /// The number of responses that reached a client.
    pub(super) answers: u64,
    /// How many of those were final and successful.
    pub(super) successes: u64,
    /// What each node has sent and written.
    pub(super) counts: Vec<Counts>,
}

const NO_NODE: u16 = u16::MAX;

/// Iterates over all (sender, receiver) pairs of node indices, including a node with itself.
pub(super) fn all_links(nodes: u16) -> impl Iterator<Item = (u16, u16)> {
    (0..nodes).flat_map(move |from| (0..nodes).map(move |to| (from, to)))
}

impl<N: Node> Network<N> {
    pub(super) fn new(scenario: &Scenario<N>, injector: FaultInjector, scripted: bool) -> Self {
        let addrs: Vec<Addr> = scenario.places.iter().map(|place| place.addr).collect();
        let max_addr = addrs.iter().map(|addr| addr.0 as usize).max().unwrap_or(0);
        let mut indices = vec![NO_NODE; max_addr + 1];
        for (i, addr) in addrs.iter().enumerate() {
            assert!(
                indices[addr.0 as usize] == NO_NODE,
                "two nodes of the scenario have the address {addr}: give each its own"
            );
            indices[addr.0 as usize] = i as u16;
        }

        let mut links = Vec::with_capacity(addrs.len() * addrs.len());
        for from in &addrs {
            for to in &addrs {
                links.push(Link {
                    base_key: Draw::key(MESSAGE, from.0, to.0, 0),
                    sent: 0,
                    cuts: 0,
                    script: None,
                });
            }
        }

        let link_count = links.len();
        let span = |range: &std::ops::Range<std::time::Duration>| {
            let from = micros(range.start);
            (from, micros(range.end).saturating_sub(from).max(1))
        };
        let (min_delay, delay_span) = span(&scenario.delay);
        let (min_lateness, lateness_span) = span(&scenario.faults.late_by);
        Network {
            now: 0,
            queue: Queue::default(),
            packets: Slab::default(),
            links,
            indices,
            counts: vec![Counts::default(); addrs.len()],
            addrs,
            calls: Vec::new(),
            turns: Vec::new(),
            order: 0,
            disturbed_calls: 0,
            unchecked_rets: Vec::new(),
            watched: None,
            outbox: None,
            tap: None,
            injector,
            rates: Rates::from_faults(&scenario.faults),
            only: scenario.faults.only.clone(),
            min_delay,
            delay_span,
            min_lateness,
            lateness_span,
            wire: scenario.wire,
            fifo: scenario.fifo.then(|| vec![0; link_count]),
            encode_buffer: Vec::new(),
            digest: None,
            recorder: None,
            full_recorder: None,
            violation: None,
            scripted,
            last_message_id: 0,
            delivered: 0,
            answers: 0,
            successes: 0,
        }
    }

    #[inline]
    pub(super) fn index_of(&self, addr: Addr) -> Option<u16> {
        let index = *self.indices.get(addr.0 as usize)?;
        (index != NO_NODE).then_some(index)
    }

    #[inline]
    pub(super) fn link_index(&self, from: u16, to: u16) -> usize {
        usize::from(from) * self.addrs.len() + usize::from(to)
    }

    pub(super) fn link(&mut self, from: u16, to: u16) -> &mut Link<N::Msg> {
        let index = self.link_index(from, to);
        &mut self.links[index]
    }

    /// Returns whether faults of this kind may hit the link.
    pub(super) fn may_strike(&self, kind: FaultKind, from: u16, to: u16) -> bool {
        let ends = [from, to].map(|end| self.addrs[usize::from(end)]);
        let listed = self.only.iter().find(|(limited, _)| *limited == kind);
        listed.is_none_or(|(_, nodes)| ends.iter().any(|end| nodes.contains(end)))
    }

    /// Sets the chance that a message is lost, and the draw that chooses the kinds of messages that
    /// are always lost.
    pub(super) fn set_drop(&mut self, rate: f64, lost_kinds: Option<Draw>) {
        self.rates.drop = threshold(rate);
        self.rates.lost_kinds = lost_kinds;
        self.rates.has_faults |= rate > 0.0 || lost_kinds.is_some();
    }

    /// Makes the number of each link's next message at least `first`.
    pub(super) fn count_from(&mut self, first: u64) {
        for link in &mut self.links {
            link.sent = link.sent.max(first);
        }
    }

    /// Duplicates an old message. The copy gets a new number, so that its handler's draws differ
    /// from those for any other copy.
    pub(super) fn copy_for_redelivery(&mut self, packet: &Packet<N::Msg>) -> Packet<N::Msg> {
        let link = self.link(packet.from, packet.to);
        link.sent += 1;
        Packet {
            nth: (link.sent - 1) as u32 | COPY,
            ..self.duplicate(packet)
        }
    }

    /// Records a fault. Call this before adding the events that it causes.
    pub(super) fn record_fault(&mut self, key: FaultKey) {
        self.injector.record(key);
        if let Some(recorder) = &mut self.recorder {
            recorder.lines.record_fault(key, self.now, None);
        }
    }

    /// Annotates the latest event of a detailed trace.
    pub(super) fn remark(&mut self, message: &str) {
        if let Some(recorder) = &mut self.recorder {
            recorder.lines.remark(message);
        }
    }

    pub(super) fn fail(&mut self, violation: Violation) {
        self.violation.get_or_insert(violation);
    }

    /// Checks, records and routes a node's message.
    pub(super) fn send(&mut self, from: u16, to_addr: Addr, msg: N::Msg) {
        let Some(to) = self.index_of(to_addr) else {
            let sender = self.addrs[usize::from(from)];
            let message = format!(
                "{sender} sends to {to_addr}, but there is no such node: check its address book"
            );
            self.fail(Violation::new("the kit: known addresses", message).at([sender]));
            return;
        };

        self.counts[usize::from(from)].messages += 1;
        let msg = if self.wire {
            self.round_trip(from, msg)
        } else {
            msg
        };
        if let Some(digest) = &mut self.digest {
            digest.add(u64::from(from) << 16 | u64::from(to));
            msg.hash(digest);
        }
        if let Some(watched) = &mut self.watched {
            watched.push((from, to_addr, msg.clone()));
        }

        self.last_message_id += 1;
        let id = self.last_message_id;
        let link = self.link(from, to);
        let nth = link.sent;
        let cut = link.cuts > 0;
        let key = link.base_key.wrapping_add(nth);
        link.sent += 1;
        let packet = Packet {
            from,
            to,
            nth: nth as u32 & !COPY,
            id,
            msg,
        };
        if let Some(recorder) = &mut self.recorder {
            let sender = self.addrs[usize::from(from)];
            recorder.record_send(self.now, sender, to_addr, packet.id, &packet.msg);
        }
        if let Some(outbox) = self.outbox.as_mut().filter(|_| from != to) {
            outbox.push((self.now, packet.clone()));
        }

        if self.scripted {
            return self.route_scripted(packet);
        }
        if cut {
            return self.lose(&packet);
        }
        if self.intercept_for_story(&packet) {
            return self.hold_packet(packet);
        }
        let draw = Draw::new(self.injector.seed, key);
        let delay = self.min_delay + draw.again(stream::message::DELAY).below(self.delay_span);
        if self.rates.has_faults && !self.injector.disabled && from != to {
            return self.route_with_faults(packet, nth, draw, delay);
        }
        self.schedule(packet, delay);
    }

    /// Passes a node's response to its client. Fails the run if the node never got that request, or
    /// has already sent its final response.
    pub(super) fn respond(&mut self, from: u16, id: OpId, value: N::Ret, last: bool) {
        let sender = self.addrs[usize::from(from)];
        let number = usize::try_from(id.number()).unwrap_or(usize::MAX);
        let is_inner = id == OpId::inner(id.number());
        let known = self
            .calls
            .get(number)
            .filter(|call| call.node == sender && !is_inner);
        let Some(call) = known else {
            let message =
                format!("{sender} answers {value:?} to {id:?}, which no client asked for");
            return self
                .fail(Violation::new("the kit: answers to questions", message).at([sender]));
        };
        if call.gone {
            if let Some(recorder) = &mut self.recorder
                && recorder.lines.is_detailed()
            {
                recorder.record_response(self.now, sender, id.number(), &value);
                self.remark("the client has left, and does not get it");
            }
            return;
        }
        if call.done {
            let message = format!(
                "{sender} answers {:?} twice; the second time: {value:?}",
                call.op
            );
            return self.fail(Violation::new("the kit: one last answer", message).at([sender]));
        }

        if let Some(recorder) = &mut self.recorder {
            recorder.record_response(self.now, sender, id.number(), &value);
        }
        if let Some(digest) = &mut self.digest {
            digest.add(id.number() << 1 | u64::from(last));
            value.hash(digest);
        }

        self.order += 1;
        self.answers += 1;
        let call = &mut self.calls[number];
        call.rets.push(Ret {
            value,
            at: SimTime(self.now),
            order: self.order,
        });
        call.done = last;
        self.unchecked_rets.push(UncheckedRet {
            call: number,
            ret: call.rets.len() - 1,
        });
        if last && let Some(client) = call.client {
            self.queue.push(self.now, Scheduled::Turn(client));
        }
    }
}
