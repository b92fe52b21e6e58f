//! The author of a node also writes its `Hash`. A `Hash` that omits a relevant field makes different states look equal, and
//! a search that trusts it skips all successors of one of these states.
//!
//! So when the search has found nothing, it audits a sample of the skipped states: their successors must have been seen
//! too. If one was not, the search restarts and identifies a node's state by the node's history of inputs. That is always
//! correct, but makes more states.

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
const MOST: usize = 32;

/// The number of states that are expanded for each audited state.
const LOOKS: usize = 24;

/// A sample of the offered values, spread evenly over all of them.
pub(super) struct Sample<T> {
    kept: Vec<T>,
    met: usize,
    every: usize,
}

impl<T> Default for Sample<T> {
    fn default() -> Self {
        Sample {
            kept: Vec::new(),
            met: 0,
            every: 1,
        }
    }
}

impl<T> Sample<T> {
    /// Offers one more value. `make` is called only if the value is kept.
    pub(super) fn offer(&mut self, make: impl FnOnce() -> T) {
        let nth = self.met;
        self.met += 1;
        if !nth.is_multiple_of(self.every) {
            return;
        }
        if self.kept.len() == MOST {
            let mut odd = true;
            self.kept.retain(|_| {
                odd = !odd;
                !odd
            });
            self.every *= 2;
        }
        self.kept.push(make());
    }
}

/// A state that the search did not expand.
pub(super) struct PassedOver<N: Node, C> {
    state: State<N, C>,
    /// The state that it was considered equal to. Absent where the search has stored only that state's fingerprint.
    taken_for: Option<State<N, C>>,
}

impl<N: Node, C: Clone + Hash> PassedOver<N, C> {
    /// A state that was considered equal to one that had been seen.
    pub(super) fn seen(draft: Draft<'_, N, C>) -> Self {
        PassedOver {
            state: draft.state(),
            taken_for: None,
        }
    }

    /// A state whose step was considered to change nothing, except that a message or a timer is gone.
    pub(super) fn idle(draft: Draft<'_, N, C>, now: u64) -> Self {
        PassedOver {
            taken_for: Some(draft.undone(now)),
            state: draft.state(),
        }
    }
}

/// What a step led to.
struct Follower<N: Node, C> {
    idle: bool,
    print: u64,
    /// The view of the node that took the step.
    view: Option<N::View>,
    state: State<N, C>,
}

impl<N: Node, C: Checker<N>> Search<N, C> {
    /// Handlers run only on clones. So if a node of the root has changed, its clones share state with it.
    pub(super) fn shared_state(&self) -> Option<Counterexample> {
        let now = self.explorer.ground.now(&self.root.rest);
        let changed = self.root.hosts.iter().find(|host| {
            let present =
                HostState::new(host.machine.clone(), host.clock, Vec::new(), now, host.past);
            present.core != host.core || present.view != host.view
        })?;
        Some(Counterexample {
            violation: assumption::dependent_clones(),
            node: changed.machine.addr(),
            panic: None,
            schedule: Vec::new(),
        })
    }

    /// Whether a skipped state has a successor that no expanded state has.
    pub(super) fn is_mistaken(&mut self) -> bool {
        let kept = std::mem::take(&mut self.passed_over).kept;
        kept.into_iter().any(|one| self.leads_elsewhere(one))
    }

    /// Whether a few steps from this state reach a state that was never seen, or have other results than the same steps
    /// from the state that it was considered equal to.
    fn leads_elsewhere(&mut self, one: PassedOver<N, C>) -> bool {
        let mut left = VecDeque::from([one]);
        for _ in 0..LOOKS {
            let Some(PassedOver { state, taken_for }) = left.pop_front() else {
                break;
            };
            let known = taken_for.map(|known| self.followers(&known));
            let (next, known) = match (self.followers(&state), known) {
                (None, _) | (_, Some(None)) => return true,
                (Some(next), known) => (next, known.flatten()),
            };
            let Some(known) = known else {
                for step in next.into_iter().filter(|step| !step.idle) {
                    if !self.seen.contains(&step.print) {
                        return true;
                    }
                    left.push_back(PassedOver {
                        state: step.state,
                        taken_for: None,
                    });
                }
                continue;
            };
            if next.len() != known.len() {
                return true;
            }
            for (a, b) in next.into_iter().zip(known) {
                if (a.idle, a.print, a.view) != (b.idle, b.print, b.view) {
                    return true;
                }
                left.push_back(PassedOver {
                    state: a.state,
                    taken_for: Some(b.state),
                });
            }
        }
        false
    }

    /// All successors of `state`; `None` if one of them breaks an invariant.
    fn followers(&mut self, state: &State<N, C>) -> Option<Vec<Follower<N, C>>> {
        let clients = self.clients;
        let mut all = Vec::new();
        let flow = self.explorer.expand(state, &mut |_, next| {
            if next.broken.is_some() {
                return ControlFlow::Break(());
            }
            let print = next.draft.fingerprint(clients);
            let view = next.draft.both().and_then(|(_, host)| host.view.clone());
            all.push(Follower {
                idle: next.idle,
                print,
                view,
                state: next.draft.state(),
            });
            ControlFlow::Continue(())
        });
        flow.is_continue().then_some(all)
    }

    /// Restarts the search, which now identifies a node's state by the node's history of inputs.
    pub(super) fn trust_no_hash(&mut self) {
        let now = self.explorer.ground.now(&self.root.rest);
        for host in &mut self.root.hosts {
            let (machine, timers) = (host.machine.clone(), host.timers.clone());
            *host = Rc::new(HostState::new(machine, host.clock, timers, now, Some(0)));
        }
        self.root = self.root.copy();
        self.seen.clear();
        self.from.clear();
    }
}
