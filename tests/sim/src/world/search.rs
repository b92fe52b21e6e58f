//! One run of a [`Search`](crate::judge::Search): its scenes, and after each of them a probe on a copy of the world.
//!
//! A replay makes no copies. It plays the scenes that it keeps, then the steps of the probe that it keeps, and then runs to the end.
//! A scene that is not kept takes no time, so shrinking makes the run shorter.
//!
//! | file | what is there |
//! |---|---|
//! | `plan.rs`, `plans.rs` | what a scene or a step of a probe is; how it is drawn from its key |
//! | `scene.rs` | plays a plan |
//! | `questions.rs` | chooses the client who asks next |
//! | `echo.rs` | the messages so far, and the one that arrives again |

mod echo;
mod plan;
mod plans;
mod questions;
mod scene;

use crate::erased::Erased;
use crate::key::FaultKey;
use crate::runs::{Outcome, RunSpec};
use crate::scenario::Scenario;
use crate::time::micros;
use crate::world::{Core, World};
use echo::OldMessages;
use node::driver::Output;
use node::{Addr, Node};
use plans::{Active, Plans};
use std::cell::{Cell, OnceCell};
use std::sync::Arc;

pub(crate) use plan::Rules;

/// A world with what the search remembers of it.
struct Searched<N: Node> {
    world: World<N, Erased<N>>,
    plans: Plans,
    old: OldMessages<N>,
    /// The partition of the present scene, by its index among the run's partitions.
    partition: Option<usize>,
    /// The nodes that the present scene has paused or switched off.
    stopped: Vec<usize>,
    /// For each node, the number of the latest decision about it.
    decisions: Vec<u64>,
    active: Active,
    /// How often a node has written or answered in a scene.
    deeds: u64,
}

/// Runs one seed of a scenario that has a search.
pub(crate) fn run<N: Node>(
    scenario: &Arc<Scenario<N>>,
    checker: Erased<N>,
    spec: &RunSpec,
) -> Outcome<N> {
    if let Some(kept) = &spec.kept {
        return Searched::new(scenario, checker, spec).replay(kept, spec);
    }
    let mut spec = spec.clone();
    let is_traced = std::mem::take(&mut spec.trace);
    let found = Searched::new(scenario, checker.clone(), &spec).search(&spec);
    if !is_traced {
        return found;
    }
    (spec.kept, spec.trace) = (Some(found.faults), true);
    run(scenario, checker, &spec)
}

impl<N: Node> Searched<N> {
    fn new(scenario: &Arc<Scenario<N>>, checker: Erased<N>, spec: &RunSpec) -> Self {
        let mut world = World::of_run(scenario, checker, spec);
        let rules = scenario.search.map(|search| search.rules);
        let addrs: Vec<Addr> = world.core.net.addrs.clone();
        world.core.net.outbox = Some(Vec::new());
        world.core.chaos.drifts_to_the_bound = true;
        Searched {
            plans: Plans::new(rules.unwrap_or_default(), &addrs, spec.seed),
            old: OldMessages::new(addrs.len()),
            partition: None,
            stopped: Vec::new(),
            decisions: vec![0; addrs.len()],
            active: Active::default(),
            deeds: 0,
            world,
        }
    }

    /// Boots the nodes. A failure at the boot belongs to the `first` scene, because a run without scenes is not played.
    fn begin(&mut self, first: FaultKey) {
        self.set_quick(self.plans.of(first, self.active).quick);
        self.world.begin();
        self.world.rest_clients();
        if self.world.failed() {
            self.world.core.net.injector.record(first);
        }
    }

    fn search(mut self, spec: &RunSpec) -> Outcome<N> {
        self.begin(Plans::scene(0));
        // The last probe needs some of the time for faults too.
        let last_start = self.world.horizon() / 4 * 3;
        let mut in_probes = 0;
        for number in 0..self.plans.scenes() {
            if self.world.failed() || self.world.core.net.now > last_start {
                break;
            }
            let before = self.deeds;
            self.play(Plans::scene(number));
            if self.world.failed() || self.deeds == before || !self.plans.has_probe(number) {
                continue;
            }
            self.old.take_in(&mut self.world.core.net);
            let mut copy = self.copy();
            copy.probe(number);
            if copy.world.failed() {
                self = copy;
                break;
            }
            in_probes += copy.world.core.handlers - self.world.core.handlers;
        }
        Plans::tour().into_iter().for_each(|step| self.play(step));
        self.world.check_so_far();
        self.world.core.handlers += in_probes;
        self.world.outcome(spec)
    }

    fn probe(&mut self, after_scene: u64) {
        let (steps, to_the_end) = self.plans.probe(after_scene);
        steps.into_iter().for_each(|step| self.play(step));
        self.world.check_so_far();
        if to_the_end {
            self.finish();
        }
    }

    fn replay(mut self, kept: &[FaultKey], spec: &RunSpec) -> Outcome<N> {
        let scenes = plans::scenes_among(kept);
        if let Some(first) = scenes.first() {
            self.begin(*first);
            scenes.into_iter().for_each(|scene| self.play(scene));
            self.world.check_so_far();
            self.finish();
        }
        self.world.outcome(spec)
    }

    /// Ends all faults, and runs to the scenario's end.
    fn finish(&mut self) {
        if self.world.failed() {
            return;
        }
        self.world.core.net.injector.disabled = true;
        self.world.core.net.outbox = None;
        self.set_quick(None);
        self.set_links(Vec::new());
        self.start_stopped();
        let asking = micros(self.world.core.scenario.asks_after_faults);
        let wake = self.world.horizon() + self.plans.silence(asking);
        while !self.world.failed() && self.world.advance(wake) {}
        if !self.world.failed() {
            self.world.skip_to(wake);
            self.world.wake_clients();
            self.world.run_to_end();
        }
    }

    fn copy(&self) -> Self {
        let core = &self.world.core;
        let core = Core {
            scenario: core.scenario.clone(),
            hosts: core.hosts.clone(),
            net: core.net.clone(),
            out: Output::default(),
            views: core.hosts.iter().map(|_| OnceCell::new()).collect(),
            looked: Cell::new(false),
            chaos: core.chaos.clone(),
            clients: core.clients.clone(),
            panic: None,
            ..*core
        };
        let checker = self.world.checker.clone();
        Searched {
            world: World { core, checker },
            plans: self.plans,
            old: self.old.clone(),
            partition: self.partition,
            stopped: self.stopped.clone(),
            decisions: self.decisions.clone(),
            active: self.active,
            deeds: self.deeds,
        }
    }
}
