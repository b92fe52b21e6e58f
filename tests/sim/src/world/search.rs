//! One run of a [`Search`]: a series of phases, and after some of them a probe on a copy of the world.
//!
//! A replay makes no copies. It plays the phases that it keeps, then the steps of the probe that it keeps, and then runs to the end.
//! A phase that is not kept takes no time, so shrinking makes the run shorter. `tests/proofs/docs/search.md` explains the design.
//!
//! | file | what is there |
//! |---|---|
//! | `phase.rs` | the identity of a phase, and its key |
//! | `plan.rs`, `node_set.rs` | what a phase does, as plain data |
//! | `planner.rs`, `rng.rs` | draws each plan from the seed |
//! | `play.rs` | plays a plan, event by event |
//! | `schedule.rs` | the same run with fixed moments, from which single faults can be removed |
//! | `faults.rs` | cuts links, and pauses, crashes and restarts nodes |
//! | `operations.rs` | chooses the client that asks next |
//! | `redelivery.rs` | the messages so far, and the one that arrives again |
//! | `clones.rs` | checks that a copy of a run is independent of its original |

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
use crate::runs::{Finished, RunOptions};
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
    options: &RunOptions,
) -> Finished<N> {
    let new_run = |options| SearchRun::new(search, scenario, checker.clone(), options);
    if let Some(kept) = &options.spec().kept {
        return new_run(options).replay(kept).into_finished(options);
    }

    // Each probe would copy the recorder. So the search records nothing, and a replay of its faults makes the trace.
    let untraced = options.clone().traced(false);
    let found = new_run(&untraced).search().into_finished(&untraced);
    if !options.spec().trace {
        return found;
    }

    let replay = options.clone().keeping(found.outcome.faults);
    run(search, scenario, checker, &replay)
}

/// Whether `search` plans phases like those among the `kept` keys. A test can have a general search, and one with comebacks.
pub(crate) fn could_have_planned<N: Node>(search: &Search<N>, kept: &[FaultKey]) -> bool {
    let starts = kept.iter().filter(|key| Tag::Start.matches(key));
    let mut phases = Phase::all_among(kept);
    phases.extend(starts.map(|key| Phase::from_code(key.a)));
    phases.iter().all(|phase| match phase.kind() {
        PhaseKind::Main { series, .. } => (series == Series::Comeback) == search.settings.comebacks,
        PhaseKind::ProbeStep { .. } => true,
    })
}

/// A world with what the search remembers of it. A node is named by its index in the scenario.
struct SearchRun<N: Node> {
    /// The nodes, the network and the clients.
    world: World<N, Erased<N>>,
    /// What the test has asked for.
    search: Search<N>,
    /// Draws the plan of each phase.
    planner: Planner,
    /// The candidates for a redelivery.
    sent: MessageLog<N>,
    /// The partition of the present phase, by its index among the run's partitions.
    partition: Option<usize>,
    /// The nodes that the present phase has paused or keeps down.
    stopped: Vec<usize>,
    /// For each node, the number in the key of the latest decision about a restart or a redelivery.
    decisions: Vec<u64>,
    /// What the planner knows about the run so far.
    activity: Activity,
    /// Whether it writes or follows a schedule.
    mode: Mode,
}

impl<N: Node> SearchRun<N> {
    fn new(
        search: Search<N>,
        scenario: &Arc<Scenario<N>>,
        checker: Erased<N>,
        options: &RunOptions,
    ) -> Self {
        let mut world = World::for_random_run(scenario, checker, options);
        world.core.net.outbox = Some(Vec::new());
        world.core.chaos.drifts_to_the_bound = true;
        world.core.chaos.has_late_timers = search.settings.late_timers;

        let addrs = world.addrs();
        SearchRun {
            search,
            planner: Planner::new(search.settings, addrs, options.spec().seed),
            sent: MessageLog::new(addrs.len()),
            partition: None,
            stopped: Vec::new(),
            decisions: vec![0; addrs.len()],
            activity: Activity::default(),
            mode: Mode::Searching,
            world,
        }
    }

    /// Plays all phases of the seed. Returns the first copy of the world that fails in a probe, or else the world itself.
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

    /// Plays only the schedule, or else the phases, among the `kept` faults.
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

    /// Boots the nodes. A failure at the boot belongs to the `first` phase, because a replay without phases plays nothing.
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

    /// Ends all faults, and runs to the scenario's end. The clients decide by themselves again when they ask.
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

    /// An independent copy of the run.
    fn fork(&mut self) -> Self {
        // The two logs share their messages, whereas the network's outbox would be cloned.
        self.sent.collect_from(&mut self.world.core.net);
        SearchRun {
            world: self.world.fork(),
            sent: self.sent.clone(),
            stopped: self.stopped.clone(),
            decisions: self.decisions.clone(),
            ..*self
        }
    }

    /// The key of the search's next decision about a node.
    fn next_key(&mut self, kind: FaultKind, node: usize) -> FaultKey {
        self.decisions[node] += 1;
        FaultKey::node(kind, self.world.addr(node).0, self.decisions[node])
    }

    fn draw(&self, key: FaultKey) -> Draw {
        key.draw(self.world.core.net.injector.seed)
    }
}
