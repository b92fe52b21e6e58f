//! The result of a step, stored as its difference from the previous state.
//!
//! About three out of four steps lead to a state that we've already seen. A [`Draft`] is enough to
//! compute the fingerprint, so we can find that out without building a [`State`].

use super::execution::Execution;
use super::fasthash::{FastHasher, fingerprint};
use super::run::Base;
use super::state::{Counters, HostState, Packet, Setup, State, StateView};
use crate::check::Violation;
use node::{Addr, Node};
use std::hash::{Hash, Hasher};
use std::rc::Rc;

/// A successor of `before` that hasn't been built yet.
pub(super) struct Draft<'a, N: Node, C> {
    before: &'a State<N, C>,
    /// The index and the new state of the node that took the step.
    stepped: Option<(usize, HostState<N>)>,
    /// The new states of all nodes, if time has passed.
    ticked_hosts: Option<Vec<Rc<HostState<N>>>>,
    /// The index of the message that is no longer in flight.
    consumed: Option<usize>,
    /// The messages that this step sent.
    sent: Vec<Packet<N::Msg>>,
    /// The checker after this step, if it was called.
    checker: Option<C>,
    pub(super) counters: Counters,
}

impl<'a, N: Node, C: Clone + Hash> Draft<'a, N, C> {
    pub(super) fn new(before: &'a State<N, C>, base: Base) -> Self {
        Draft {
            before,
            stepped: None,
            ticked_hosts: None,
            consumed: base.consumed,
            sent: Vec::new(),
            checker: None,
            counters: base.counters,
        }
    }

    pub(super) fn set_checker(&mut self, checker: C) {
        self.checker = Some(checker);
    }

    pub(super) fn checker(&self) -> &C {
        self.checker.as_ref().unwrap_or(&self.before.checker)
    }

    pub(super) fn set_host(&mut self, index: usize, host: HostState<N>) {
        self.stepped = Some((index, host));
    }

    /// Recomputes every node's view, which may depend on the time.
    pub(super) fn pass_time(&mut self, now: u64) {
        let with_new_view = |host: &Rc<HostState<N>>| {
            let timers = host.timers.clone();
            let machine = host.machine.clone();
            Rc::new(HostState::new(
                machine,
                host.clock,
                timers,
                now,
                host.input_hash,
            ))
        };
        self.ticked_hosts = Some(self.before.hosts.iter().map(with_new_view).collect());
    }

    /// Returns the old and the new state of the node that took the step.
    pub(super) fn host_change(&self) -> Option<(&HostState<N>, &HostState<N>)> {
        let (index, host) = self.stepped.as_ref()?;
        Some((&self.before.hosts[*index], host))
    }

    /// Drains `sends` into the network. A message is dropped if its link is cut, or if it merges
    /// with an equal one that's already in flight.
    pub(super) fn send(&mut self, setup: &Setup<N>, from: Addr, sends: &mut Vec<(Addr, N::Msg)>) {
        for (addr, msg) in sends.drain(..) {
            let Some(to) = setup.index_of(addr) else {
                continue;
            };
            let hash = fingerprint(&(from, addr, &msg));
            if setup.cut.contains(&(from, addr)) || (!setup.scope.bag && self.is_in_flight(hash)) {
                continue;
            }
            self.sent.push(Packet {
                hash,
                from,
                to,
                msg,
            });
        }
    }

    fn is_in_flight(&self, hash: u64) -> bool {
        let before = self
            .before
            .net
            .binary_search_by_key(&hash, |packet| packet.hash);
        before.is_ok_and(|index| Some(index) != self.consumed)
            || self.sent.iter().any(|packet| packet.hash == hash)
    }

    pub(super) fn view<'w>(&'w self, setup: &'w Setup<N>, now: u64) -> StateView<'w, N> {
        StateView {
            addrs: &setup.addrs,
            hosts: &self.before.hosts,
            stepped: self.stepped.as_ref().map(|(index, host)| (*index, host)),
            now,
        }
    }

    /// Returns the fingerprint of the new state. `clients` is the number of clients in the scope.
    pub(super) fn fingerprint(&self, clients: usize) -> u64 {
        let mut hosts = self.before.hosts_sum;
        if let Some((old, new)) = self.host_change() {
            hosts = hosts.wrapping_sub(old.hash).wrapping_add(new.hash);
        }

        let mut net = self.before.net_sum;
        if let Some(consumed) = self.consumed {
            net = net.wrapping_sub(self.before.net[consumed].hash);
        }
        for packet in &self.sent {
            net = net.wrapping_add(packet.hash);
        }

        let mut hasher = FastHasher::default();
        hasher.write_u64(hosts);
        hasher.write_u64(net);
        self.checker().hash(&mut hasher);
        self.counters.hash_into(&mut hasher, clients);
        hasher.finish()
    }

    /// Returns the state that this step would lead to if it only consumed its input and changed the
    /// node's timers.
    pub(super) fn without_node_changes(&self, now: u64) -> State<N, C> {
        let base = Base {
            consumed: self.consumed,
            counters: self.counters,
        };
        let mut draft = Draft::new(self.before, base);
        if let Some((index, host)) = &self.stepped {
            let old = &self.before.hosts[*index];
            let machine = old.machine.clone();
            let timers = host.timers.clone();
            draft.set_host(
                *index,
                HostState::new(machine, old.clock, timers, now, old.input_hash),
            );
        }
        draft.into_state()
    }

    pub(super) fn into_state(self) -> State<N, C> {
        let before = self.before;
        let mut net = Vec::with_capacity(before.net.len() + self.sent.len());
        let consumed = self.consumed.unwrap_or(before.net.len());
        net.extend_from_slice(&before.net[..consumed]);
        net.extend_from_slice(before.net.get(consumed + 1..).unwrap_or_default());
        if !self.sent.is_empty() {
            net.extend(self.sent.into_iter().map(Rc::new));
            crate::sort::insertion(&mut net, |a, b| a.hash < b.hash);
        }

        let mut hosts = self.ticked_hosts.unwrap_or_else(|| before.hosts.clone());
        if let Some((index, host)) = self.stepped {
            hosts[index] = Rc::new(host);
        }

        let checker = self.checker.unwrap_or_else(|| before.checker.clone());
        State::new(hosts, net, checker, self.counters)
    }
}

impl<N: Node> Setup<N> {
    /// Checks that all messages go to nodes that exist.
    pub(super) fn check_receivers(
        &self,
        from: Addr,
        sends: &[(Addr, N::Msg)],
    ) -> Result<(), Violation> {
        match sends.iter().find(|(to, _)| self.index_of(*to).is_none()) {
            None => Ok(()),
            Some((to, _)) => {
                let message = format!(
                    "{from} sends to {to}, but there is no such node: check its address book"
                );
                Err(Violation::new("the kit: known addresses", message).at([from]))
            }
        }
    }
}

/// Returns true if the handler isn't interrupted, and none of its syncs is slow or fails.
pub(super) fn is_fault_free(execution: &Execution) -> bool {
    execution.interruption == crate::machine::Interruption::Never && execution.sync.is_none()
}
