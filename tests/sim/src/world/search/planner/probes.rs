//! Plans *probes*: a few short phases that query the nodes right after a main phase, before the
//! protocol can fix the damage.

use super::{Activity, Planner, RunStream};
use crate::time::ms;
use crate::world::search::node_set::NodeSet;
use crate::world::search::phase::{FINAL_PROBE, Phase, Series};
use crate::world::search::plan::{Plan, Topology};
use crate::world::search::rng::Rng;
use std::time::Duration;

/// The chance that a probe follows a main phase that made progress.
const PROBE_CHANCE: f64 = 0.6;
/// The chance of a probe after each of the first [`EARLY_PHASES`]. It's lower because a bug that
/// needs few phases shows up often enough.
const EARLY_PROBE_CHANCE: f64 = 0.3;
const EARLY_PHASES: u64 = 2;

/// The possible lengths of a probe that stops after its last response.
const STEP_COUNTS: &[u64] = &[2, 3, 3];
/// The possible lengths of a probe that runs to the end. Some have no steps, because a new
/// operation can hide that the nodes have stopped recovering by themselves.
const STEP_COUNTS_BEFORE_END: &[u64] = &[0, 1, 2];
/// The number of a special step that sends no requests, and leaves the links as they are until the
/// faults end.
const HOLD_STEP: u64 = 4;
/// The chance that a probe that runs to the end has that step.
const HOLD_SHARE: f64 = 0.4;

/// The fraction of probes that start with a restart, if the search allows crashes.
const RESTART_SHARE: f64 = 0.5;
const INITIAL_REDELIVERIES: &[u32] = &[0, 0, 2, 6];
/// Each step multiplies the run's redelivery rate by one of these.
const REDELIVERY_SCALES: &[f64] = &[0.0, 1.0];
const MAX_GAPS: &[Duration] = &[ms(0), ms(0), ms(15)];
const HANDLERS_PER_PEER: u64 = 60;
/// The time limit for a step that [expects a response](Step::expects_answer).
const LONG_TIME: Duration = ms(1_600);
/// The limit for any other step.
const SHORT_TIME: Duration = ms(40);
/// How long [`Step::Healed`] continues after its responses, so that the minority can catch up.
const CATCH_UP_TIME: Duration = ms(60);

/// Which nodes a step queries, and over which links. All steps of a probe split the peers into the
/// same majority and minority.
#[derive(Clone, Copy)]
enum Step {
    /// All peers, with the links as the main phase left them.
    Unchanged,
    /// All peers, each cut off from the others.
    Isolated,
    /// The majority, without the minority.
    Majority,
    /// The minority, without the majority.
    Minority,
    /// The minority, joined by one member of the majority.
    MinorityPlusOne,
    /// All peers, over a healed network. The timeouts of the minority expire first.
    Healed,
    /// A new majority, without the node that responded last.
    Failover,
}

/// The first two steps of each kind of probe. Any further step is a [`Step::Failover`].
const PROBE_KINDS: &[([Step; 2], usize)] = &[
    ([Step::Unchanged, Step::Healed], 1),
    ([Step::Isolated, Step::Healed], 1),
    ([Step::Majority, Step::MinorityPlusOne], 1),
    ([Step::Majority, Step::Minority], 1),
    ([Step::Majority, Step::Healed], 2),
];
const FINAL_PROBE_KIND: [Step; 2] = [Step::Healed, Step::Failover];

impl Step {
    /// Returns false if a correct design may be unable to respond. Such a step queries all its
    /// targets, and doesn't wait long.
    fn expects_answer(self) -> bool {
        !matches!(self, Step::Unchanged | Step::Isolated | Step::Minority)
    }
}

/// What happens to the copy of a run after a main phase.
pub(in crate::world::search) struct Probe {
    pub steps: Vec<Phase>,
    /// Whether the copy then continues to the scenario's end.
    pub runs_to_end: bool,
}

impl Planner {
    /// Returns whether a probe follows this main phase. A comeback has none, because its own steps
    /// query the nodes.
    pub(in crate::world::search) fn has_probe(&self, phase: u64) -> bool {
        let chance = if phase < EARLY_PHASES {
            EARLY_PROBE_CHANCE
        } else {
            PROBE_CHANCE
        };
        self.series != Series::Comeback && self.rng(RunStream::HasProbe(phase)).chance(chance)
    }

    /// Chooses the steps of the probe after this main phase.
    pub(in crate::world::search) fn probe(&self, phase: u64) -> Probe {
        let mut rng = self.rng(RunStream::ProbeSteps(phase));
        let runs_to_end = rng.chance(self.settings.share_to_end);
        let count = if runs_to_end {
            rng.pick(STEP_COUNTS_BEFORE_END)
        } else {
            rng.pick(STEP_COUNTS)
        };

        let mut steps: Vec<Phase> = (0..count)
            .map(|step| Phase::probe_step(phase, step))
            .collect();
        if runs_to_end && rng.chance(HOLD_SHARE) {
            steps.push(Phase::probe_step(phase, HOLD_STEP));
        }
        Probe { steps, runs_to_end }
    }

    pub(super) fn probe_step(
        &self,
        probe: u64,
        number: u64,
        activity: Activity,
        rng: &mut Rng,
    ) -> Plan {
        if number >= HOLD_STEP {
            return Plan {
                max_handlers: u64::MAX,
                max_time: Duration::MAX,
                linger: Duration::MAX,
                ..Plan::default()
            };
        }

        let (kind, majority) = self.kind_and_majority(probe, activity.last_active);
        let step = kind.get(number as usize).copied().unwrap_or(Step::Failover);
        let mut plan = self.plan_for_step(step, majority, activity.last_to_answer, rng);
        if number == 0 && probe != FINAL_PROBE {
            self.add_initial_faults(&mut plan, rng);
        }
        plan.redelivery_rate = self.redelivery_rate * rng.pick(REDELIVERY_SCALES);

        let all_targets = plan.targets.len() as u32;
        let one_target = all_targets.min(1);
        let queried_nodes = if step.expects_answer() {
            rng.weighted(&[(one_target, 2), (all_targets, 1)])
        } else {
            all_targets
        };
        plan.operations = self.settings.questions_per_node * queried_nodes;
        plan.max_gap = rng.pick(MAX_GAPS);

        plan.max_handlers = HANDLERS_PER_PEER * self.peers.len() as u64;
        plan.max_time = if step.expects_answer() {
            LONG_TIME
        } else {
            SHORT_TIME
        };
        plan
    }

    /// Returns the choices that all steps of a probe share: its first two steps, and its majority.
    fn kind_and_majority(&self, probe: u64, last_active: NodeSet) -> ([Step; 2], NodeSet) {
        let mut rng = self.rng(RunStream::ProbeKind(probe));
        let kind = rng.weighted(PROBE_KINDS);
        let avoided = rng.pick(&[last_active, NodeSet::EMPTY]);
        let majority = self.draw_peers(self.majority(), avoided, &mut rng);
        match probe {
            FINAL_PROBE => (FINAL_PROBE_KIND, majority),
            _ => (kind, majority),
        }
    }

    fn plan_for_step(
        &self,
        step: Step,
        majority: NodeSet,
        last_to_answer: NodeSet,
        rng: &mut Rng,
    ) -> Plan {
        let minority = self.peers.difference(majority);
        let mut minority_plus = |count| {
            let moved = rng.subset(majority, count);
            let topology = Topology::Partition(minority.union(moved), majority.difference(moved));
            Plan {
                targets: minority,
                ..self.plan_with(topology)
            }
        };

        match step {
            Step::Unchanged => Plan {
                targets: self.peers,
                ..Plan::default()
            },
            Step::Isolated => self.plan_with(Topology::Isolated),
            Step::Majority => self.plan_for_group(majority, rng),
            Step::Minority => minority_plus(0),
            Step::MinorityPlusOne => minority_plus(1),
            Step::Healed => Plan {
                short_timeouts: Some(minority),
                linger: CATCH_UP_TIME,
                ..self.plan_with(Topology::Connected)
            },
            Step::Failover => {
                let group = self.draw_peers(self.majority(), last_to_answer, rng);
                Plan {
                    short_timeouts: Some(minority),
                    ..self.plan_for_group(group, rng)
                }
            }
        }
    }

    /// May add a restart, which exposes unsynced state, and redeliveries, which expose a missing
    /// check.
    fn add_initial_faults(&self, plan: &mut Plan, rng: &mut Rng) {
        if self.settings.crashes && rng.chance(RESTART_SHARE) {
            let one_target = rng.subset(plan.targets, 1);
            plan.restarted = rng.pick(&[one_target, plan.targets, self.all_nodes()]);
        }
        plan.initial_redeliveries = rng.pick(INITIAL_REDELIVERIES);
    }
}
