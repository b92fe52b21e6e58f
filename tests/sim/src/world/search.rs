//! One run of a [`Search`]. It's a series of short *phases*, each with its own faults and requests.
//! After some of them, a *probe* queries a copy of the world to expose any damage.
//! `tests/docs/search.md` explains the design.
//!
//! A replay doesn't copy the world. It plays the phases that were kept, then the kept steps of the
//! probe, and then runs to the end. A phase that was left out takes no time, so shrinking makes the
//! run shorter.
//!
//! | file | contents |
//! |---|---|
//! | `phase.rs` | identifying a phase by its key |
//! | `plan.rs`, `node_set.rs` | what a phase does, as plain data |
//! | `planner.rs`, `rng.rs` | generating each plan from the seed |
//! | `play.rs` | playing a plan, event by event |
//! | `schedule.rs` | the same run with fixed times, so that individual faults can be removed |
//! | `faults.rs` | cutting links, and pausing, crashing and restarting nodes |
//! | `operations.rs` | choosing the next client and its request |
//! | `redelivery.rs` | delivering old messages again |
//! | `clones.rs` | checking that a copy of a run is independent of its original |

mod clones;
mod faults;
mod node_set;
mod operations;
mod phase;
mod plan;
mod planner;
mod play;
mod redelivery;
mod rng;
mod schedule;

use crate::erased::Erased;
use crate::judge::Search;
use crate::key::{Draw, FaultKey, FaultKind, Tag};
use crate::runs::{Outcome, RunSpec};
use crate::scenario::Scenario;
use crate::time::micros;
use crate::world::World;
use node::Node;
use phase::{Phase, PhaseKind, Series};
use planner::{Activity, Planner};
use redelivery::MessageLog;
use schedule::{Entry, Mode, Schedule};
use std::sync::Arc;

pub(crate) use clones::clones_differ;

/// Runs one seed of a scenario under the direction of `search`.
pub(crate) fn run<N: Node>(
    search: Search<N>,
    scenario: &Arc<Scenario<N>>,
    checker: Erased<N>,
    spec: &RunSpec,
) -> Outcome<N> {
    let new_run = |spec| SearchRun::new(search, scenario, checker.clone(), spec);
    if let Some(kept) = &spec.kept {
        return new_run(spec).replay(kept).into_outcome(spec);
    }

    // Every probe would have to clone the recorder, so we search without one and get the trace from
    // a replay.
    let untraced = spec.clone().traced(false);
    let found = new_run(&untraced).search().into_outcome(&untraced);
    if !spec.trace {
        return found;
    }

    let replay = spec.clone().keeping(found.faults);
    run(search, scenario, checker, &replay)
}

/// Returns whether the phases in `kept` are the kind that `search` plans. A test can have both a
/// general search and one with comebacks.
pub(crate) fn could_have_planned<N: Node>(search: &Search<N>, kept: &[FaultKey]) -> bool {
    let starts = kept.iter().filter(|key| Tag::Start.matches(key));
    let mut phases = Phase::all_among(kept);
    phases.extend(starts.map(|key| Phase::from_code(key.a)));
    phases.iter().all(|phase| match phase.kind() {
        PhaseKind::Main { series, .. } => (series == Series::Comeback) == search.settings.comebacks,
        PhaseKind::ProbeStep { .. } => true,
    })
}

/// A world, and the search's own state for it. Nodes are identified by their index in the scenario.
struct SearchRun<N: Node> {
    world: World<N, Erased<N>>,
    search: Search<N>,
    planner: Planner,
    /// The candidates for a redelivery.
    sent: MessageLog<N>,
    /// The index of the current phase's partition.
    partition: Option<usize>,
    /// The nodes that the current phase has paused or is keeping down.
    stopped: Vec<usize>,
    /// For each node, a counter that numbers the decisions about restarts and redeliveries.
    decisions: Vec<u64>,
    /// What the planner knows about the run so far.
    activity: Activity,
    mode: Mode,
}

impl<N: Node> SearchRun<N> {
    fn new(
        search: Search<N>,
        scenario: &Arc<Scenario<N>>,
        checker: Erased<N>,
        spec: &RunSpec,
    ) -> Self {
        let mut world = World::for_random_run(scenario, checker, spec);
        world.core.net.outbox = Some(Vec::new());
        world.core.chaos.drifts_to_the_bound = true;
        world.core.chaos.has_late_timers = search.settings.late_timers;

        let addrs = world.addrs();
        SearchRun {
            search,
            planner: Planner::new(search.settings, addrs, spec.seed),
            sent: MessageLog::new(addrs.len()),
            partition: None,
            stopped: Vec::new(),
            decisions: vec![0; addrs.len()],
            activity: Activity::default(),
            mode: Mode::Searching,
            world,
        }
    }

    /// Plays all phases of the seed. Returns the first copy of the world that fails in a probe, or
    /// else the world itself.
    fn search(mut self) -> World<N, Erased<N>> {
        let series = self.planner.series();
        self.boot(Phase::main(series, 0));

        // The last quarter of the time for faults is left to the final probe.
        let last_start = self.world.horizon() / 4 * 3;
        let mut handlers_in_probes = 0;
        for number in 0..self.planner.phase_count() {
            if self.world.failed() || self.world.now() > last_start {
                break;
            }

            let progress_before = self.activity.progress;
            self.play(Phase::main(series, number));
            let has_progressed = self.activity.progress > progress_before;
            if self.world.failed() || !has_progressed || !self.planner.has_probe(number) {
                continue;
            }

            let mut copy = self.fork();
            copy.probe(number);
            if copy.world.failed() {
                self = copy;
                break;
            }
            handlers_in_probes += copy.world.handlers() - self.world.handlers();
        }

        self.play_and_check(&Phase::final_probe());
        self.world.core.handlers += handlers_in_probes;
        self.world
    }

    /// Plays the schedule in `kept`, or its phases if it doesn't have a schedule.
    fn replay(mut self, kept: &[FaultKey]) -> World<N, Erased<N>> {
        let phases = Phase::all_among(kept);
        let schedule = Schedule::from_keys(kept);
        if !schedule.is_empty() {
            self.mode = Mode::Following;
            self.follow(&schedule);
            self.world.check_so_far();
            self.run_to_end();
        } else if let Some(first) = phases.first() {
            self.mode = Mode::Writing;
            self.boot(*first);
            self.play_and_check(&phases);
            self.record_entry(Entry::End);
            self.run_to_end();
        }
        self.world
    }

    /// Boots the nodes. A failure during the boot is attributed to the `first` phase, because a
    /// replay without any phases does nothing.
    fn boot(&mut self, first: Phase) {
        let plan = self.planner.plan(first, self.activity);
        self.bias_timeouts(plan.short_timeouts);
        self.world.begin();
        self.world.suspend_clients();
        if self.world.failed() && self.mode != Mode::Following {
            self.record_phase(first);
        }
    }

    fn probe(&mut self, after_phase: u64) {
        let probe = self.planner.probe(after_phase);
        self.play_and_check(&probe.steps);
        if probe.runs_to_end {
            self.run_to_end();
        }
    }

    fn play_and_check(&mut self, phases: &[Phase]) {
        for phase in phases {
            self.play(*phase);
        }
        self.world.check_so_far();
    }

    /// Ends all faults, lets the clients choose their own timing again, and runs to the end of the
    /// scenario.
    fn run_to_end(&mut self) {
        if self.world.failed() {
            return;
        }

        self.end_faults();
        let asking_time = micros(self.world.scenario().asks_after_faults);
        let clients_wake_at = self.world.horizon() + self.planner.idle_time(asking_time);
        self.world.run_until(clients_wake_at);
        if !self.world.failed() {
            self.world.skip_to(clients_wake_at);
            self.world.wake_clients();
            self.world.run_to_end();
        }
    }

    /// Returns an independent copy of the run.
    fn fork(&mut self) -> Self {
        // Empty the outbox first. It would be cloned, whereas the two logs can share their
        // messages.
        self.sent.collect_from(&mut self.world.core.net);
        SearchRun {
            world: self.world.fork(),
            sent: self.sent.clone(),
            stopped: self.stopped.clone(),
            decisions: self.decisions.clone(),
            ..*self
        }
    }

    /// Returns the key of the search's next decision about a node.
    fn next_key(&mut self, kind: FaultKind, node: usize) -> FaultKey {
        self.decisions[node] += 1;
        FaultKey::node(kind, self.world.addr(node).0, self.decisions[node])
    }

    fn draw(&self, key: FaultKey) -> Draw {
        key.draw(self.world.core.net.injector.seed)
    }
}
