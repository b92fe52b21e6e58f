//! The setups that a lab offers in `cargo lab explore`.

use crate::check::{Checker, Event, Step, Violation};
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
            asks: Vec::new(),
            wait: None,
        }
    }

    /// Lists the names of the checker's invariants, for the page to show.
    pub fn watching(mut self, names: impl IntoIterator<Item = &'static str>) -> Self {
        self.watched.extend(names);
        self
    }

    /// Stops checking the invariants at the first crash. From then on, the page shows them as
    /// unchecked.
    pub fn until_a_crash(mut self) -> Self {
        self.checker = Erased::new(UntilACrash(Some(self.checker)));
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

/// Holds a checker until the first crash, and then drops it.
#[derive(Clone, PartialEq, Eq, Hash)]
struct UntilACrash<C>(Option<C>);

impl<N: Node, C: Checker<N>> Checker<N> for UntilACrash<C> {
    fn after(&mut self, step: &Step<'_, N>) -> Result<(), Violation> {
        if matches!(step.event, Event::Crash) {
            self.0 = None;
        }
        self.0.as_mut().map_or(Ok(()), |inner| inner.after(step))
    }

    fn at_end(&mut self, step: &Step<'_, N>) -> Result<(), Violation> {
        self.0.as_mut().map_or(Ok(()), |inner| inner.at_end(step))
    }

    fn so_far(&mut self, step: &Step<'_, N>) -> Result<(), Violation> {
        self.0.as_mut().map_or(Ok(()), |inner| inner.so_far(step))
    }

    fn watches_messages(&self) -> bool {
        self.0.as_ref().is_some_and(Checker::watches_messages)
    }

    fn has_stopped_checking(&self, invariant: &str) -> bool {
        self.0
            .as_ref()
            .is_none_or(|inner| inner.has_stopped_checking(invariant))
    }
}
