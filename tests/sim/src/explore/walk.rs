//! Support for testing that the explorer and the simulator agree.
//!
//! [`wander`] takes a random path through the explorer. A test can then follow that path in a
//! script, and compare [`Script::sight`] with the explorer's [`Sight`] after every step.

use super::choice::Choice;
use super::fasthash::fingerprint;
use super::scope::Scope;
use super::search::Search;
use super::state::State;
use crate::check::Checker;
use crate::key::Draw;
use crate::machine::Machine;
use crate::scenario::Scenario;
use crate::script::Script;
use crate::world::Host;
use node::{LocalTime, Node};
use std::collections::BTreeSet;
use std::ops::ControlFlow;

/// A summary of a state that the explorer and the simulator can both produce.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Sight {
    /// For each node: its view, its pending timers, and a fingerprint of the node with its disk and
    /// held effects.
    pub nodes: Vec<(String, Vec<String>, u64)>,
    /// The distinct messages in flight, each with its sender and receiver.
    pub messages: BTreeSet<String>,
}

impl Sight {
    fn node<N: Node>(
        machine: &Machine<N>,
        now: LocalTime,
        timers: impl Iterator<Item = N::Timer>,
    ) -> (String, Vec<String>, u64) {
        let mut timers: Vec<String> = timers.map(|timer| format!("{timer:?}")).collect();
        crate::sort::insertion(&mut timers, String::lt);
        let view = format!("{:?}", machine.view(now));
        (view, timers, fingerprint(machine))
    }
}

/// Takes up to `len` random steps, and returns each with the state after it. Stops early if nothing
/// more can happen, or just before a step that breaks an invariant.
pub fn wander<N: Node, C: Checker<N>>(
    scenario: &Scenario<N>,
    checker: C,
    scope: &Scope<N>,
    seed: u64,
    len: usize,
) -> Vec<(Choice, Sight)> {
    let Ok(mut search) = Search::from_boot(scope, scenario, checker) else {
        return Vec::new();
    };

    let mut state = search.root.copy();
    let mut path = Vec::new();
    for step in 0..len as u64 {
        let mut successors = 0;
        let _ = search.explorer.expand(&state, &mut |_, _| {
            successors += 1;
            ControlFlow::Continue(())
        });

        let mut to_skip = Draw::new(seed, step).below(successors);
        let mut taken = None;
        let _ = search.explorer.expand(&state, &mut |setup, next| {
            if to_skip == 0 {
                let choice = setup.choice(&state, next.pick, next.execution);
                let now = setup.now(&next.draft.counters);
                taken = Some((choice, next.draft.into_state(), now, next.broken.is_some()));
                return ControlFlow::Break(());
            }
            to_skip -= 1;
            ControlFlow::Continue(())
        });

        let Some((choice, next, now, is_broken)) = taken else {
            break;
        };
        if is_broken {
            break;
        }
        state = next;
        path.push((choice, sight_of(&state, now)));
    }
    path
}

fn sight_of<N: Node, C>(state: &State<N, C>, now: u64) -> Sight {
    let node = |host: &super::state::HostState<N>| {
        let timers = host.timers.iter().map(|pending| pending.timer.clone());
        Sight::node(&host.machine, host.clock.local(now), timers)
    };
    Sight {
        nodes: state.hosts.iter().map(|host| node(host)).collect(),
        messages: state
            .net
            .iter()
            .map(|packet| {
                let to = state.hosts[packet.to].machine.addr();
                format!("{}>{to} {:?}", packet.from, packet.msg)
            })
            .collect(),
    }
}

impl<N: Node> Script<N> {
    /// Summarizes the current state. Held messages count as being in flight.
    pub fn sight(&self) -> Sight {
        let now = self.now().as_micros();
        let hosts = (0..self.world.addrs().len()).map(|i| self.world.host(i));
        let node = |host: &Host<N>| {
            let timers = host.pending_timers().cloned();
            Sight::node(host.machine(), host.local_time(now), timers)
        };
        Sight {
            nodes: hosts.map(node).collect(),
            messages: self
                .waiting()
                .iter()
                .map(|(from, to, msg)| format!("{from}>{to} {msg:?}"))
                .collect(),
        }
    }
}
