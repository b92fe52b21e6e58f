//! Captures the state of a script's world, so that the explorer can continue from it.

use crate::call::Call;
use crate::check::Checker;
use crate::clock::Clock;
use crate::machine::Machine;
use crate::scenario::{IsGood, Retired};
use crate::time::SimTime;
use crate::world::World;
use crate::world::host::Waiting;
use crate::world::network::all_links;
use node::{Addr, LocalTime, Node};

/// A copy of a run's state between two events.
pub struct Snapshot<N: Node, C> {
    /// True time.
    pub now: SimTime,
    /// The nodes, in the scenario's order.
    pub machines: Vec<Machine<N>>,
    /// Each node's clocks, in the scenario's order.
    pub(crate) clocks: Vec<Clock>,
    /// Pending timers and when they are due on their node's clock.
    pub timers: Vec<(Addr, N::Timer, LocalTime)>,
    /// The messages that haven't been handled yet, as (sender, receiver, message).
    pub messages: Vec<(Addr, Addr, N::Msg)>,
    /// The cut links, as (sender, receiver).
    pub cut: Vec<(Addr, Addr)>,
    /// The calls so far.
    pub calls: Vec<Call<N::Op, N::Ret>>,
    /// The panic messages of nodes that stop themselves on purpose.
    pub(crate) stops: Vec<&'static str>,
    /// This field and the next three are copied from the scenario.
    pub(crate) wire: bool,
    pub(crate) max_effects: usize,
    pub(crate) retired: Option<Retired<N>>,
    pub(crate) must_answer: bool,
    /// Decides which responses count as successes.
    pub(crate) success: Option<IsGood<N>>,
    /// The checkers, with their current state.
    pub checker: C,
}

impl<N: Node, C: Checker<N>> World<N, C> {
    pub(crate) fn snapshot(&self) -> Snapshot<N, C> {
        let core = &self.core;
        let addr = |i: u16| core.net.addrs[usize::from(i)];

        let messages = core
            .net
            .in_flight()
            .into_iter()
            .map(|packet| (addr(packet.from), addr(packet.to), packet.msg.clone()));
        // For the explorer, a message that waits for a paused node is still in flight.
        let arrived = core.hosts.iter().flat_map(|host| {
            let to = host.addr();
            host.waiting().filter_map(move |waiting| match waiting {
                Waiting::Message(packet) => Some((addr(packet.from), to, packet.msg.clone())),
                _ => None,
            })
        });

        // Similarly, a timer that's waiting for a paused node is still pending, and due now.
        let timers = core.hosts.iter().flat_map(|host| {
            let overdue = host.waiting().filter_map(|waiting| match waiting {
                Waiting::Timer(timer) => Some((timer, host.local_time(core.net.now))),
                _ => None,
            });
            host.timer_deadlines()
                .chain(overdue)
                .map(|(timer, due)| (host.addr(), timer.clone(), due))
        });

        let nodes = core.hosts.len() as u16;
        let cut = all_links(nodes).filter(|(from, to)| core.net.is_cut(*from, *to));

        Snapshot {
            now: SimTime(core.net.now),
            machines: core
                .hosts
                .iter()
                .map(|host| host.machine().clone_for_search())
                .collect(),
            clocks: core.hosts.iter().map(|host| host.clock).collect(),
            timers: timers.collect(),
            messages: messages.chain(arrived).collect(),
            cut: cut.map(|(from, to)| (addr(from), addr(to))).collect(),
            calls: core.net.calls.clone(),
            stops: core.scenario.stops.clone(),
            wire: core.scenario.wire,
            max_effects: core.scenario.max_effects,
            retired: core.scenario.internal.retired,
            must_answer: core.scenario.must_answer,
            success: core.scenario.success,
            checker: self.checker.clone(),
        }
    }
}
