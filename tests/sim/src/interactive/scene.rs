//! The setups that a lab offers in `cargo lab explore`.

use crate::check::Checker;
use crate::erased::Erased;
use crate::scenario::{Place, Scenario};
use node::{Addr, Node};
use std::time::Duration;

/// A scenario for interactive runs, along with the requests that clients can send and the
/// invariants to check.
pub struct Scene<N: Node> {
    pub(super) name: &'static str,
    pub(super) scenario: Scenario<N>,
    pub(super) checker: Erased<N>,
    pub(super) watched: Vec<&'static str>,
    pub(super) stops_at_crash: bool,
    pub(super) asks: Vec<(Addr, N::Op)>,
    /// How far time advances in one step, or `None` in an untimed scene.
    pub(super) wait: Option<Duration>,
}

impl<N: Node> Scene<N> {
    /// Creates a scene with a short name, such as `fenced`.
    ///
    /// The scene takes its title from the scenario, and a recorded run with the same title and
    /// nodes can be continued in it. The scenario's clients, faults and delays are ignored, because
    /// the reader chooses all of those.
    pub fn new(name: &'static str, scenario: Scenario<N>, checker: impl Checker<N>) -> Self {
        Scene {
            name,
            scenario,
            checker: Erased::new(checker),
            watched: Vec::new(),
            stops_at_crash: false,
            asks: Vec::new(),
            wait: None,
        }
    }

    /// Lists the names of the checker's invariants, for the page to show.
    pub fn watching(mut self, names: impl IntoIterator<Item = &'static str>) -> Self {
        self.watched.extend(names);
        self
    }

    /// Tells the page that the checker ignores everything after the first crash.
    pub fn until_a_crash(mut self) -> Self {
        self.stops_at_crash = true;
        self
    }

    /// Adds requests that the reader can send, at any time and as often as they like.
    pub fn asking(mut self, asks: impl IntoIterator<Item = (Addr, N::Op)>) -> Self {
        self.asks.extend(asks);
        self
    }

    /// Makes time pass in steps of `wait`, so that a timer can't fire before it's due. By default,
    /// clocks stand still and any pending timer can fire at any point, as in an untimed
    /// [`crate::explore::Scope`].
    pub fn timed(mut self, wait: Duration) -> Self {
        self.wait = Some(wait);
        self
    }

    /// Returns a copy of the scene that plays `scenario`.
    pub(super) fn with_scenario(&self, scenario: Scenario<N>) -> Self {
        Scene {
            name: self.name,
            scenario,
            checker: self.checker.clone(),
            watched: self.watched.clone(),
            stops_at_crash: self.stops_at_crash,
            asks: self.asks.clone(),
            wait: self.wait,
        }
    }

    pub(super) fn index_of(&self, node: Addr) -> Option<usize> {
        self.scenario
            .places
            .iter()
            .position(|place| place.addr == node)
    }

    pub(super) fn places(&self) -> &[Place<N>] {
        &self.scenario.places
    }

    /// Returns a node's display name.
    pub(super) fn name_of(&self, node: Addr) -> String {
        self.scenario.name_of(node)
    }
}
