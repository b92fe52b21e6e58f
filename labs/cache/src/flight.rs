//! Given: one fetch for many readers. Decides which reader fetches and which readers wait.
//!
//! These are only the decisions, without time, threads and messages. A simulated frontend and
//! [`crate::SingleFlight`] both use them.

use crate::key::Key;
use std::collections::BTreeMap;

/// One fetch.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct FlightId(u64);

/// The fetches in progress, called flights, and who waits for each. `W` is what is needed to answer
/// a waiting reader.
///
/// Invariants: each flight in `open` is also in `waiting`, and each key has at most one open
/// flight. A flight that is not open any more still has waiting readers, but gets no new ones.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Flights<W> {
    last: u64,
    /// The flight that new readers of a key join.
    open: BTreeMap<Key, FlightId>,
    waiting: BTreeMap<FlightId, Vec<W>>,
}

impl<W> Default for Flights<W> {
    fn default() -> Self {
        Flights {
            last: 0,
            open: BTreeMap::new(),
            waiting: BTreeMap::new(),
        }
    }
}

impl<W> Flights<W> {
    /// `waiter` needs `key`. If there is an open flight for this key, it joins it, and the result
    /// is `None`. Otherwise a new flight begins, and the caller is its leader: it must fetch the
    /// value, and call [`Flights::land`] when the fetch ends, in whatever way it ends.
    pub fn join(&mut self, key: &Key, waiter: W) -> Option<FlightId> {
        if let Some(waiting) = self
            .open
            .get(key)
            .and_then(|open| self.waiting.get_mut(open))
        {
            waiting.push(waiter);
            return None;
        }
        self.last += 1;
        let flight = FlightId(self.last);
        self.open.insert(key.clone(), flight);
        self.waiting.insert(flight, vec![waiter]);
        Some(flight)
    }

    /// The flight has ended. Returns all that wait for it, including the leader.
    pub fn land(&mut self, key: &Key, flight: FlightId) -> Vec<W> {
        self.close(key, flight);
        self.waiting.remove(&flight).unwrap_or_default()
    }

    /// This flight gets no new readers.
    pub(crate) fn close(&mut self, key: &Key, flight: FlightId) {
        // After `forget`, there can be a newer flight.
        if self.open.get(key) == Some(&flight) {
            self.open.remove(key);
        }
    }

    /// The value of `key` has changed, so a fetch in progress may return the old one. Readers that
    /// come from now on start a new flight. Those that wait already came before the change, and
    /// continue to wait.
    pub fn forget(&mut self, key: &Key) {
        self.open.remove(key);
    }

    /// Removes and returns the waiting readers for which `who` returns true.
    pub fn leave(&mut self, who: impl Fn(FlightId, &W) -> bool) -> Vec<W> {
        let mut gone = Vec::new();
        for (flight, waiting) in &mut self.waiting {
            gone.extend(waiting.extract_if(.., |waiter| who(*flight, waiter)));
        }
        gone
    }

    /// Whether a reader waits for this flight.
    pub fn has_waiters(&self, flight: FlightId) -> bool {
        self.waiting
            .get(&flight)
            .is_some_and(|waiting| !waiting.is_empty())
    }

    /// The number of waiting readers, in all flights.
    pub fn waiters(&self) -> usize {
        self.waiting.values().map(Vec::len).sum()
    }
}
