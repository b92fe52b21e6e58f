//! Implements [`Look`], through which checkers read the simulated world.
//!
//! Several checkers may ask for the same node's view, so we compute it on the first request and
//! cache it until the next event. Traces, aimed faults and scripts don't use this cache.
//!
//! An unknown address gets a neutral result, such as `None` or zero counts.

use crate::call::Call;
use crate::check::Look;
use crate::judge::Counts;
use crate::scenario::Scenario;
use crate::time::SimTime;
use crate::world::Core;
use node::{Addr, LocalTime, Node};

impl<N: Node> Look<N> for Core<N> {
    fn addrs(&self) -> &[Addr] {
        &self.net.addrs
    }

    fn view(&self, addr: Addr) -> Option<&N::View> {
        let i = usize::from(self.net.index_of(addr)?);
        self.has_cached_views.set(true);
        self.views[i]
            .get_or_init(|| self.hosts[i].view(self.net.now))
            .as_ref()
    }

    fn true_time(&self, addr: Addr, local: LocalTime) -> SimTime {
        match self.net.index_of(addr) {
            Some(i) => self.hosts[usize::from(i)].clock.true_time(local),
            None => SimTime(self.net.now),
        }
    }

    fn local_time(&self, addr: Addr) -> LocalTime {
        match self.net.index_of(addr) {
            Some(i) => self.hosts[usize::from(i)].clock.local(self.net.now),
            None => LocalTime::default(),
        }
    }

    fn calls(&self) -> &[Call<N::Op, N::Ret>] {
        &self.net.calls
    }

    fn counts(&self, addr: Addr) -> Counts {
        self.net
            .index_of(addr)
            .map_or(Counts::default(), |i| self.net.counts[usize::from(i)])
    }

    fn is_gone(&self, addr: Addr) -> bool {
        self.net
            .index_of(addr)
            .is_some_and(|i| self.hosts[usize::from(i)].gone)
    }

    fn has_had_faults(&self) -> bool {
        self.net.injector.injected.iter().any(|key| key.is_fault())
    }

    fn disturbed_calls(&self) -> usize {
        self.net.disturbed_calls
    }

    fn scenario(&self) -> Option<&Scenario<N>> {
        (!self.net.scripted).then_some(&self.scenario)
    }

    fn is_traced(&self) -> bool {
        self.net.recorder.is_some()
    }
}
