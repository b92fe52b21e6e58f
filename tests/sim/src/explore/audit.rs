//! Checks that the explorer was right to trust a node's `Hash` and `Clone`.
//!
//! If a hand-written `Hash` leaves out a field that matters, two different states look equal, and
//! the search skips everything that follows one of them. When a search covers its scope without a
//! violation, we therefore audit a sample of the skipped states: the search should have seen their
//! successors too.
//!
//! If it missed one, it starts over, and identifies each node's state by the inputs that the node
//! has received. That's always correct, but produces more states.

use super::Counterexample;
use super::draft::Draft;
use super::search::Search;
use super::state::{HostState, State};
use crate::assumption;
use crate::check::Checker;
use node::Node;
use std::collections::VecDeque;
use std::hash::Hash;
use std::ops::ControlFlow;
use std::rc::Rc;

/// The maximum number of skipped states that are audited.
const MAX_SAMPLE_LEN: usize = 32;

/// The maximum number of states to expand for each audited state.
const MAX_EXPANSIONS: usize = 24;

/// An evenly spaced sample of a sequence whose length isn't known in advance.
pub(super) struct Sample<T> {
    kept: Vec<T>,
    offered: usize,
    stride: usize,
}

impl<T> Default for Sample<T> {
    fn default() -> Self {
        Sample {
            kept: Vec::new(),
            offered: 0,
            stride: 1,
        }
    }
}

impl<T> Sample<T> {
    /// Offers one more value. `make` is called only if the value is kept.
    pub(super) fn offer(&mut self, make: impl FnOnce() -> T) {
        let nth = self.offered;
        self.offered += 1;
        if !nth.is_multiple_of(self.stride) {
            return;
        }

        // When the sample is full, drop every other value and sample half as often.
        if self.kept.len() == MAX_SAMPLE_LEN {
            let mut keep = false;
            self.kept.retain(|_| {
                keep = !keep;
                keep
            });
            self.stride *= 2;
        }
        self.kept.push(make());
    }
}

/// A state that the search didn't expand.
pub(super) struct Skipped<N: Node, C> {
    state: State<N, C>,
    /// The state that the search took it for, or `None` if we only have that state's fingerprint.
    assumed_equal: Option<State<N, C>>,
}

impl<N: Node, C: Clone + Hash> Skipped<N, C> {
    /// Wraps a state that was skipped because its fingerprint had been seen before.
    pub(super) fn seen(draft: Draft<'_, N, C>) -> Self {
        Skipped {
            state: draft.into_state(),
            assumed_equal: None,
        }
    }

    /// Wraps a state that was skipped because its step seemed to do nothing but consume a message
    /// or a timer.
    pub(super) fn idle(draft: Draft<'_, N, C>, now: u64) -> Self {
        Skipped {
            assumed_equal: Some(draft.without_node_changes(now)),
            state: draft.into_state(),
        }
    }
}

/// The result of one step.
struct Successor<N: Node, C> {
    idle: bool,
    fingerprint: u64,
    /// The view of the node that took the step.
    view: Option<N::View>,
    state: State<N, C>,
}

impl<N: Node, C: Checker<N>> Search<N, C> {
    /// Reports a node that shares state with its clones. Handlers only run on clones, so that's the
    /// only way for a node in the root state to change.
    pub(super) fn find_shared_state(&self) -> Option<Counterexample> {
        let now = self.explorer.setup.now(&self.root.counters);
        let changed = self.root.hosts.iter().find(|host| {
            let rehashed = HostState::new(
                host.machine.clone(),
                host.clock,
                Vec::new(),
                now,
                host.input_hash,
            );
            rehashed.core_hash != host.core_hash || rehashed.view != host.view
        })?;
        Some(Counterexample {
            violation: assumption::dependent_clones(),
            node: changed.machine.addr(),
            panic: None,
            schedule: Vec::new(),
        })
    }

    /// Returns true if one of the sampled states shouldn't have been skipped.
    pub(super) fn has_confused_states(&mut self) -> bool {
        let kept = std::mem::take(&mut self.skipped).kept;
        kept.into_iter().any(|skipped| self.diverges(skipped))
    }

    /// Takes a few steps from a skipped state. Returns true if they break an invariant, reach an
    /// unseen state, or turn out differently than from the state that was assumed to be equal.
    fn diverges(&mut self, skipped: Skipped<N, C>) -> bool {
        let mut queue = VecDeque::from([skipped]);
        for _ in 0..MAX_EXPANSIONS {
            let Some(skipped) = queue.pop_front() else {
                break;
            };
            let has_diverged = match &skipped.assumed_equal {
                Some(equal) => self.steps_differ(&skipped.state, equal, &mut queue),
                None => self.reaches_unseen_state(&skipped.state, &mut queue),
            };
            if has_diverged {
                return true;
            }
        }
        false
    }

    /// Returns true if a step from `state` breaks an invariant or leads to an unseen state.
    /// Otherwise, adds the successors to `queue`. Idle steps are ignored, as in the search.
    fn reaches_unseen_state(
        &mut self,
        state: &State<N, C>,
        queue: &mut VecDeque<Skipped<N, C>>,
    ) -> bool {
        let Some(successors) = self.successors(state) else {
            return true;
        };
        for step in successors.into_iter().filter(|step| !step.idle) {
            if !self.seen.contains(&step.fingerprint) {
                return true;
            }
            queue.push_back(Skipped {
                state: step.state,
                assumed_equal: None,
            });
        }
        false
    }

    /// Returns true if the two states have different successors, or one that breaks an invariant.
    /// Otherwise, adds each pair of successors to `queue`.
    fn steps_differ(
        &mut self,
        state: &State<N, C>,
        assumed_equal: &State<N, C>,
        queue: &mut VecDeque<Skipped<N, C>>,
    ) -> bool {
        let expected = self.successors(assumed_equal);
        let actual = self.successors(state);
        let (Some(actual), Some(expected)) = (actual, expected) else {
            return true;
        };
        if actual.len() != expected.len() {
            return true;
        }

        for (a, b) in actual.into_iter().zip(expected) {
            if (a.idle, a.fingerprint, a.view) != (b.idle, b.fingerprint, b.view) {
                return true;
            }
            queue.push_back(Skipped {
                state: a.state,
                assumed_equal: Some(b.state),
            });
        }
        false
    }

    /// Returns all successors of `state`, or `None` if one of them breaks an invariant.
    fn successors(&mut self, state: &State<N, C>) -> Option<Vec<Successor<N, C>>> {
        let clients = self.clients;
        let mut successors = Vec::new();
        let flow = self.explorer.expand(state, &mut |_, next| {
            if next.broken.is_some() {
                return ControlFlow::Break(());
            }
            let fingerprint = next.draft.fingerprint(clients);
            let view = next
                .draft
                .host_change()
                .and_then(|(_, host)| host.view.clone());
            successors.push(Successor {
                idle: next.idle,
                fingerprint,
                view,
                state: next.draft.into_state(),
            });
            ControlFlow::Continue(())
        });
        flow.is_continue().then_some(successors)
    }

    /// Resets the search, so that it identifies each node's state by its history of inputs.
    pub(super) fn switch_to_input_hashes(&mut self) {
        let now = self.explorer.setup.now(&self.root.counters);
        for host in &mut self.root.hosts {
            let machine = host.machine.clone();
            let timers = host.timers.clone();
            *host = Rc::new(HostState::new(machine, host.clock, timers, now, Some(0)));
        }

        self.root = self.root.copy();
        self.seen.clear();
        self.parents.clear();
    }
}
