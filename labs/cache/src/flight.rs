//! Provided: lets many readers share one fetch, by deciding which reader fetches and which
//! readers wait.
//!
//! This module only makes the decisions. It doesn't deal with time, threads, or messages, so the
//! simulated frontend and [`crate::SingleFlight`] can both use it.

use crate::key::Key;
use std::collections::BTreeMap;

/// Identifies one fetch.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct FlightId(u64);

/// The fetches in progress, called *flights*, and the readers waiting for each. `W` is whatever the
/// caller needs to reply to a waiting reader.
///
/// Invariants: every flight in `open` is also in `waiting`, and each key has at most one open
/// flight. A flight that's no longer open keeps its waiting readers, but doesn't get new ones.
///
/// Each read in progress has one waiting reader, so it's up to the application to limit them.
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
    /// Adds a reader that needs `key`. If the key has an open flight, `waiter` joins that flight,
    /// and this returns `None`.
    ///
    /// Otherwise, this starts a new flight and returns its ID, which makes the caller the leader.
    /// The leader has to fetch the value and call [`Flights::land`] when the fetch ends, no matter
    /// how it ends.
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

    /// Ends the flight. Returns everyone who was waiting for it, including the leader.
    pub fn land(&mut self, key: &Key, flight: FlightId) -> Vec<W> {
        self.close(key, flight);
        self.waiting.remove(&flight).unwrap_or_default()
    }

    /// Closes this flight to new readers.
    pub(crate) fn close(&mut self, key: &Key, flight: FlightId) {
        // After `forget`, there can be a newer flight.
        if self.open.get(key) == Some(&flight) {
            self.open.remove(key);
        }
    }

    /// Makes new readers of `key` start a new flight. Call this when the value has changed, because
    /// a fetch in progress may return the old one. Readers that are already waiting arrived before
    /// the change, so they keep waiting for their flight.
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

    /// Whether any reader is waiting for this flight.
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
