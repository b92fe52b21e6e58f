//! The explorer's breadth-first search.
//!
//! Once a state has been expanded, we only keep its fingerprint and a link to its parent. To get
//! the schedule of a violation, we follow those links to the root and execute the steps again.

use super::audit::{Sample, Skipped};
use super::choice::Choice;
use super::draft::Draft;
use super::expand::{Broken, Explorer, Next, Pick};
use super::fasthash::Already;
use super::run::{Base, Job};
use super::state::{Counters, HostState, PendingTimer, Setup, State};
use super::{BadPrefix, Budget, Counterexample, Explored, Scope, Verdict};
use crate::check::{Checker, Event, Step};
use crate::clock::Clock;
use crate::machine::Machine;
use crate::printed::Printed;
use crate::scenario::Scenario;
use crate::script::Snapshot;
use crate::success::Tally;
use crate::time::SimTime;
use node::{LocalTime, Node};
use std::collections::HashSet;
use std::hash::BuildHasherDefault;
use std::ops::ControlFlow;
use std::rc::Rc;

pub(super) struct Search<N: Node, C> {
    pub(super) explorer: Explorer<N>,
    pub(super) root: State<N, C>,
    /// The steps of the scope's prefix, which led to the root.
    prefix: Vec<Choice>,
    /// Indexed by state ID.
    pub(super) parents: Vec<Parent>,
    /// The fingerprints of all states reached so far.
    pub(super) seen: HashSet<u64, BuildHasherDefault<Already>>,
    pub(super) clients: usize,
    /// A sample of the states that were skipped, as already seen or as the result of an idle step.
    pub(super) skipped: Sample<Skipped<N, C>>,
}

/// How the search first reached a state.
#[derive(Clone, Copy)]
pub(super) struct Parent {
    id: u32,
    /// The position of the step among the parent's steps. Idle steps aren't counted.
    nth: u32,
}

/// Where the search found a broken invariant.
struct Found {
    state_id: u32,
    /// The position of the state's failing step, or `None` if the check of a final state failed.
    nth: Option<u32>,
    broken: Box<Broken>,
}

/// A step of the prefix, the state that it leads to, and its violation, if any.
type PrefixStep<N, C> = (Choice, State<N, C>, Option<Box<Broken>>);

const ROOT: u32 = 0;

/// How often we discard what the nodes have printed. Doing it for every state would cost a system
/// call each time.
const STATES_PER_DISCARD: u32 = 32;

impl<N: Node, C: Checker<N>> Search<N, C> {
    /// Creates a search that starts from a script's current state.
    pub(super) fn from_snapshot(scope: &Scope<N>, snapshot: Snapshot<N, C>) -> Self {
        let mut setup = Setup {
            scope: scope.clone(),
            addrs: snapshot.machines.iter().map(Machine::addr).collect(),
            start: snapshot.now.as_micros(),
            // Messages sent before a link was cut still arrive, so we add them first and cut the
            // links below.
            cut: Vec::new(),
            calls: snapshot.calls,
            watches_messages: snapshot.checker.watches_messages(),
            stops: snapshot.stops,
            wire: snapshot.wire,
            max_effects: snapshot.max_effects,
            retired: snapshot.retired,
            must_answer: snapshot.must_answer && scope.at_end,
            success: snapshot.success,
        };

        let now = setup.start;
        let mut hosts = Vec::new();
        for (machine, clock) in snapshot.machines.into_iter().zip(snapshot.clocks) {
            let mut timers: Vec<_> = snapshot
                .timers
                .iter()
                .filter(|(addr, ..)| *addr == machine.addr())
                .map(|(_, timer, due)| PendingTimer {
                    timer: timer.clone(),
                    due: scope.tick.map_or(LocalTime::default(), |_| *due),
                })
                .collect();
            crate::sort::insertion(&mut timers, PendingTimer::lt);
            hosts.push(Rc::new(HostState::new(machine, clock, timers, now, None)));
        }

        let counters = Counters::new(scope.budget);
        // The search would restart a node that the script has retired.
        for call in &setup.calls {
            if let Some(answer) = call.answer() {
                setup.assert_no_retirement(&counters, call.id, answer);
            }
        }

        let mut root = State::new(hosts, Vec::new(), snapshot.checker, counters);
        for (from, to, msg) in snapshot.messages {
            let mut draft = Draft::new(&root, Base::from_state(&root));
            draft.send(&setup, from, &mut vec![(to, msg)]);
            root = draft.into_state();
        }
        setup.cut = snapshot.cut;
        Search::new(setup, root)
    }

    /// Creates a search that starts after all nodes have booted, in order and with minimum draws.
    /// Fails if a boot breaks an invariant.
    pub(super) fn from_boot(
        scope: &Scope<N>,
        scenario: &Scenario<N>,
        checker: C,
    ) -> Result<Self, Box<Broken>> {
        let setup = Setup {
            scope: scope.clone(),
            addrs: scenario.places.iter().map(|place| place.addr).collect(),
            start: 0,
            cut: Vec::new(),
            calls: Vec::new(),
            watches_messages: checker.watches_messages(),
            stops: scenario.stops.clone(),
            wire: scenario.wire,
            max_effects: scenario.max_effects,
            retired: scenario.internal.retired,
            must_answer: scenario.must_answer && scope.at_end,
            success: scenario.success,
        };

        let hosts = scenario.places.iter().map(|place| {
            let mut machine = Machine::new(place.addr, place.cfg.clone());
            machine.disk.set_capacity(place.disk);
            let clock = Clock::default();
            Rc::new(HostState::new(machine, clock, Vec::new(), 0, None))
        });
        let counters = Counters::new(Budget::NONE);
        let root = State::new(hosts.collect(), Vec::new(), checker, counters);

        let mut search = Search::new(setup, root);
        for host in 0..search.root.hosts.len() {
            search.boot(host)?;
        }
        search.root.counters = Counters::new(scope.budget);
        Ok(search)
    }

    fn new(setup: Setup<N>, root: State<N, C>) -> Self {
        Search {
            clients: setup.scope.clients.len(),
            explorer: Explorer::new(setup),
            root,
            prefix: Vec::new(),
            parents: Vec::new(),
            seen: HashSet::default(),
            skipped: Sample::default(),
        }
    }

    /// Boots a node of the root state, taking only the first outcome.
    fn boot(&mut self, host: usize) -> Result<(), Box<Broken>> {
        let pick = Pick::Restart {
            host,
            erased: false,
        };
        let job = Job::Boot { erased: false };
        let mut first = None;
        let base = Base::from_state(&self.root);
        let _ = self
            .explorer
            .run(&self.root, pick, host, job, base, &mut |_, next| {
                first = Some((next.draft.into_state(), next.broken));
                ControlFlow::Break(())
            });

        let (state, broken) = first.expect("a boot has an outcome");
        self.root = state;
        broken.map_or(Ok(()), Err)
    }

    /// Moves the root along the scope's prefix. Returns a counterexample if the prefix itself
    /// breaks an invariant.
    fn follow_prefix(&mut self) -> Result<Option<Counterexample>, BadPrefix> {
        for text in self.explorer.setup.scope.prefix.clone() {
            let wanted: Choice = text.parse().map_err(|err| BadPrefix {
                step: text.clone(),
                why: format!("{err}"),
            })?;
            let (choice, state, broken) = self.find_step(&wanted).map_err(|why| BadPrefix {
                step: text.clone(),
                why,
            })?;
            self.prefix.push(choice);
            self.root = state;
            if let Some(broken) = broken {
                return Ok(Some(self.counterexample(Vec::new(), *broken)));
            }
        }
        Ok(None)
    }

    /// Finds the step from the root that `wanted` names or abbreviates. Fails if there's no match,
    /// or if it's ambiguous.
    fn find_step(&mut self, wanted: &Choice) -> Result<PrefixStep<N, C>, String> {
        let mut exact = None;
        let mut partial_matches = Vec::new();
        let mut possible = Vec::new();
        let root = &self.root;
        let _ = self.explorer.expand(root, &mut |setup, next| {
            let choice = setup.choice(root, next.pick, next.execution);
            if choice == *wanted {
                exact = Some((choice, next.draft.into_state(), next.broken));
                return ControlFlow::Break(());
            }
            if wanted.abbreviates(&choice) {
                partial_matches.push((choice, next.draft.into_state(), next.broken));
            } else {
                possible.push(choice.to_string());
            }
            ControlFlow::Continue(())
        });

        if let Some(found) = exact {
            return Ok(found);
        }
        match partial_matches.len() {
            1 => Ok(partial_matches.remove(0)),
            0 => Err(format!(
                "that can't happen here; possible steps: {}",
                possible.join(", ")
            )),
            _ => {
                let all: Vec<_> = partial_matches
                    .iter()
                    .map(|(choice, ..)| choice.to_string())
                    .collect();
                Err(format!("that could mean any of: {}", all.join(", ")))
            }
        }
    }

    /// Follows the prefix and searches from there. If the audit shows that a node's `Hash` can't be
    /// trusted, searches a second time without it.
    pub(super) fn run(mut self) -> Result<Explored, BadPrefix> {
        if let Some(found) = self.follow_prefix()? {
            return Ok(self.explored(0, Verdict::Violated(found)));
        }

        self.explorer.skips_idle_steps = true;
        let explored = self.search();
        if explored.passed() && self.has_confused_states() {
            self.switch_to_input_hashes();
            return Ok(self.search());
        }
        Ok(explored)
    }

    fn search(&mut self) -> Explored {
        let printed = Printed::from_here();
        let explored = self.breadth_first(printed);
        printed.discard();
        explored
    }

    fn breadth_first(&mut self, printed: Printed) -> Explored {
        let mut level = vec![(ROOT, self.root.copy())];
        self.parents.push(Parent { id: ROOT, nth: 0 });
        let first = Draft::new(&self.root, Base::from_state(&self.root));
        self.seen.insert(first.fingerprint(self.clients));

        let mut depth = 0;
        while !level.is_empty() {
            let mut next_level = Vec::new();
            for (id, state) in level.drain(..) {
                if id % STATES_PER_DISCARD == 0 {
                    printed.discard();
                }
                if let Some(found) = self.expand_state(id, &state, &mut next_level) {
                    let counterexample = self.find_shared_state().unwrap_or_else(|| {
                        let path = self.path(&found);
                        self.counterexample(path, *found.broken)
                    });
                    return self.explored(depth + 1, Verdict::Violated(counterexample));
                }

                let limit = self.explorer.setup.scope.limit;
                if self.seen.len() > limit {
                    let mut reason =
                        format!("more than {limit} states, seen up to {depth} steps deep");
                    if self.root.hosts.iter().any(|host| host.input_hash.is_some()) {
                        reason += " (the node's own `Hash` treats different states as equal: \
                            derive it instead)";
                    }
                    return self.explored(depth, Verdict::Unknown(reason));
                }
            }
            level = next_level;
            depth += usize::from(!level.is_empty());
        }
        self.explored(depth, Verdict::Exhausted)
    }

    /// Adds the unseen successors of `state` to `next_level`, and stops at the first violation.
    fn expand_state(
        &mut self,
        id: u32,
        state: &State<N, C>,
        next_level: &mut Vec<(u32, State<N, C>)>,
    ) -> Option<Found> {
        let seen = &mut self.seen;
        let parents = &mut self.parents;
        let clients = self.clients;
        let skipped = &mut self.skipped;

        let mut found = None;
        let mut nth = 0;
        let mut is_final = true;
        let _ = self
            .explorer
            .expand(state, &mut |setup, next: Next<'_, N, C>| {
                if next.idle {
                    let now = setup.now(&next.draft.counters);
                    skipped.offer(|| Skipped::idle(next.draft, now));
                    return ControlFlow::Continue(());
                }

                is_final &= !next.pick.is_benign();
                if let Some(broken) = next.broken {
                    found = Some(Found {
                        state_id: id,
                        nth: Some(nth),
                        broken,
                    });
                    return ControlFlow::Break(());
                }

                if seen.insert(next.draft.fingerprint(clients)) {
                    next_level.push((parents.len() as u32, next.draft.into_state()));
                    parents.push(Parent { id, nth });
                } else {
                    skipped.offer(|| Skipped::seen(next.draft));
                }
                nth += 1;
                ControlFlow::Continue(())
            });

        if is_final && found.is_none() && self.explorer.setup.scope.at_end {
            found = self.check_final_state(state).map(|broken| Found {
                state_id: id,
                nth: None,
                broken,
            });
        }
        found
    }

    fn check_final_state(&self, state: &State<N, C>) -> Option<Box<Broken>> {
        let setup = &self.explorer.setup;
        let now = setup.now(&state.counters);
        let node = *setup.addrs.first()?;
        let view = super::state::StateView {
            addrs: &setup.addrs,
            hosts: &state.hosts,
            stepped: None,
            now,
        };
        let step = Step::new(SimTime(now), node, Event::End, &view);

        let run_checker = || state.checker.clone().at_end(&step).err();
        let violation = setup.find_unanswered(state).or_else(run_checker)?;
        let node = violation.nodes.first().copied().unwrap_or(node);
        Some(Box::new(Broken {
            violation,
            node,
            panic: None,
        }))
    }

    /// Reconstructs the steps from the root to the violation.
    fn path(&mut self, found: &Found) -> Vec<Choice> {
        let mut steps: Vec<u32> = found.nth.into_iter().collect();
        let mut at = found.state_id;
        while at != ROOT {
            let parent = self.parents[at as usize];
            steps.push(parent.nth);
            at = parent.id;
        }

        let mut state = self.root.copy();
        let mut path = Vec::new();
        for nth in steps.into_iter().rev() {
            let mut to_skip = nth;
            let mut taken = None;
            let _ = self.explorer.expand(&state, &mut |setup, next| {
                if next.idle {
                    return ControlFlow::Continue(());
                }
                if to_skip == 0 {
                    taken = Some((
                        setup.choice(&state, next.pick, next.execution),
                        next.draft.into_state(),
                    ));
                    return ControlFlow::Break(());
                }
                to_skip -= 1;
                ControlFlow::Continue(())
            });
            let (choice, next) = taken.expect(
                "a path can't be reproduced: either your code is not deterministic or a clone \
                 shares state",
            );
            path.push(choice);
            state = next;
        }
        path
    }

    fn counterexample(&self, path: Vec<Choice>, broken: Broken) -> Counterexample {
        let schedule = self.prefix.iter().cloned().chain(path).collect();
        Counterexample {
            violation: broken.violation,
            node: broken.node,
            panic: broken.panic,
            schedule,
        }
    }

    fn explored(&self, depth: usize, verdict: Verdict) -> Explored {
        Explored {
            states: self.seen.len(),
            steps: self.explorer.steps,
            tally: Tally {
                asked: self.explorer.setup.operation_count(),
                succeeded: self.explorer.succeeded,
            },
            depth,
            verdict,
        }
    }
}
