//! Compares the explorer with the simulator: the explorer takes a random path, and the simulator follows it step by step.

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

/// What can be seen of a world after a step.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Sight {
    /// For each node what it shows, its pending timers, and a fingerprint of it, its disk and its held effects.
    pub nodes: Vec<(String, Vec<String>, u64)>,
    /// The kinds of messages under way: sender, receiver, content.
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

/// A random path of at most `len` steps, and what is to be seen after each. A path ends where nothing more can happen,
/// or where an invariant is broken.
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
    /// What can be seen now; messages that wait count as under way.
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
