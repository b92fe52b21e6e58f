//! Swarm testing, which runs scenarios with many seeds and reports the smallest failure.
//!
//! Recorded regressions run first, followed by new seeds. After the first failure we try a few more
//! seeds, shrink the ones that failed, and replay the smallest to get its trace.

mod audit;

use crate::check::Checker;
use crate::judge::{Costs, explain};
use crate::key::FaultKey;
use crate::panics::keeping_backtrace;
use crate::regress::{Regression, kept_faults};
use crate::report::Settings;
use crate::runs::{Outcome, RunSpec, run_shared};
use crate::scenario::Scenario;
use crate::shrink::{MAX_HANDLERS, Shrunk, shrink_within};
use crate::trace::Trace;
use crate::world::search;
use node::Node;
use std::ops::Range;
use std::sync::Arc;

/// How many of a swarm's first seeds run twice, to check that runs are deterministic.
pub const TWICE: u64 = 16;
/// How many seeds we try after the first failure, in the hope of a smaller one.
const EXTRA_SEEDS: u64 = 40;
const MAX_SHRUNK_SEEDS: usize = 3;

/// If a shrunk failure has more faults than this, we keep looking for a shorter one.
const MAX_SHORT_FAULTS: usize = 5;
/// How many handler calls a judge spends on that, including shrinking. Any other test has much less
/// time, and stops at [`MAX_HANDLERS`] for all its failures together.
const MAX_JUDGE_HANDLERS: u64 = 2_000_000;

/// What a swarm found.
#[derive(Clone, Debug, Default)]
pub struct Swarm {
    /// The number of runs.
    pub runs: u64,
    /// The number of failing seeds. Unless `LAB_COUNT` is set, the swarm stops after the first few.
    pub hits: u64,
    /// The number of handler calls in all runs.
    pub handlers: u64,
    /// The number of responses that clients received in all runs.
    pub answers: u64,
    /// The number of requests that clients sent in all runs.
    pub asked: u64,
    /// How many of those requests succeeded.
    pub succeeded: u64,
    /// The costs of the runs. They're only measured for a [focused](Scenario::focused) scenario.
    pub costs: Costs,
    /// The smallest failure.
    pub found: Option<Shrunk>,
    /// Its trace. A replay of one seed has a trace even if it passes.
    pub trace: Option<Trace>,
}

impl Swarm {
    /// Returns an error message if too few operations succeeded for the runs to prove anything. A
    /// swarm without clients, or with fewer than [`TWICE`] runs, is exempt.
    pub(crate) fn vacuous_reason<N: Node>(&self, scenario: &Scenario<N>) -> Option<String> {
        let Swarm { runs, asked, .. } = self;
        if scenario.clients.is_empty() || *runs < TWICE {
            return None;
        }
        if self.answers == 0 {
            return Some(format!(
                "in {runs} runs, the clients asked for {asked} operations and never got a \
                 response, so these runs prove nothing"
            ));
        }

        let (share, _) = scenario.required_successes()?;
        let wanted = ((share * *asked as f64).ceil() as u64).max(1);
        let seen = self.succeeded;
        (seen < wanted).then(|| {
            format!(
                "in {runs} runs, {seen} of {asked} operations succeeded, but at least {wanted} \
                 should have: runs in which almost nothing succeeds prove nothing"
            )
        })
    }
}

/// How much work a swarm does per seed key, unless `LAB_SEEDS` overrides it.
#[derive(Clone, Copy)]
pub(crate) enum Effort {
    Runs(u64),
    /// Keep starting runs until this many handlers have been called.
    Handlers(u64),
}

/// Runs a swarm, in which each seed selects one of the scenarios.
///
/// The search for the smallest failure can take long. `on_failure` gets the first failure before
/// that starts, and then each one that's the smallest so far.
pub(crate) fn swarm<N: Node, C: Checker<N>>(
    scenarios: &[Scenario<N>],
    effort: Effort,
    checker: &C,
    settings: &Settings,
    recorded: &[Regression],
    on_failure: &dyn Fn(&Shrunk),
) -> Swarm {
    let mut runner = SwarmRunner::new(scenarios, checker, settings, on_failure);
    // A test can have several swarms, and the keys to replay may be from another one.
    let belongs_here = |kept: &Option<Vec<FaultKey>>| {
        let plans_them =
            |search| search::could_have_planned(&search, kept.as_deref().unwrap_or_default());
        could_have_made(&scenarios[0], kept.as_deref())
            && scenarios[0].internal.search.is_none_or(plans_them)
    };

    if let Some(seed) = settings.seed {
        if belongs_here(&settings.keep) {
            runner.replay(seed, settings.keep.clone());
        }
        return runner.swarm;
    }

    for regression in recorded
        .iter()
        .filter(|regression| belongs_here(&kept_faults(regression)))
    {
        let outcome = runner.run(regression.seed, kept_faults(regression));
        if let Some(found) = Shrunk::unshrunk(regression.seed, &outcome)
            && !settings.count
        {
            on_failure(&found);
            runner.keep_smallest(vec![(regression.seed, outcome)]);
            runner.trace_failure();
            return runner.swarm;
        }
    }
    // Recorded runs are shrunk and differ between learners, so they don't count toward a budget.
    runner.swarm.costs = Costs::default();

    runner.run_new_seeds(effort);
    runner.swarm
}

/// Returns whether the `kept` keys are from the kind of run that `scenario` makes: a search, a
/// story, or a plain random run.
fn could_have_made<N: Node>(scenario: &Scenario<N>, kept: Option<&[FaultKey]>) -> bool {
    let keys = kept.unwrap_or_default();
    let story = scenario
        .internal
        .search
        .and_then(|search| search.story)
        .map(|(key, _)| key);
    keys.iter().any(FaultKey::is_phase) == scenario.internal.search.is_some()
        && keys.iter().copied().find(FaultKey::is_story) == story
}

/// Returns a key that's lowest for the best failure to report. We prefer a definite failure to an
/// unknown result, then fewer faults, then an earlier violation.
fn rank(shrunk: &Shrunk, is_judged: bool) -> impl Ord {
    let faults = if is_judged {
        shrunk.faults()
    } else {
        shrunk.kept.len()
    };
    (shrunk.failure.violation.unknown, faults, shrunk.failure.at)
}

/// Runs individual seeds, and accumulates their results in `swarm`.
struct SwarmRunner<'c, N: Node, C> {
    scenarios: Vec<Arc<Scenario<N>>>,
    checker: &'c C,
    settings: &'c Settings,
    on_failure: &'c dyn Fn(&Shrunk),
    swarm: Swarm,
    /// The seed and hash of each of the first runs, for the audit.
    first_runs: Vec<(u64, u64)>,
    /// The number of handler calls spent on shrinking and on looking for a shorter failure.
    spent: u64,
}

impl<'c, N: Node, C: Checker<N>> SwarmRunner<'c, N, C> {
    fn new(
        scenarios: &[Scenario<N>],
        checker: &'c C,
        settings: &'c Settings,
        on_failure: &'c dyn Fn(&Shrunk),
    ) -> Self {
        Self {
            scenarios: scenarios.iter().cloned().map(Arc::new).collect(),
            checker,
            settings,
            on_failure,
            swarm: Swarm::default(),
            first_runs: Vec::new(),
            spent: 0,
        }
    }

    /// Runs seeds until the `effort` is spent or a few have failed, and traces the smallest
    /// failure.
    fn run_new_seeds(&mut self, effort: Effort) {
        let settings = self.settings;
        let scenario_count = self.scenarios.len() as u64;
        let (max_seeds, max_handlers) = match (effort, settings.seeds) {
            (Effort::Runs(runs), _) | (_, Some(runs)) => {
                (settings.seed_count(runs, scenario_count), u64::MAX)
            }
            (Effort::Handlers(handlers), None) => {
                let keys = settings.keys.unwrap_or(1);
                (u64::MAX, self.swarm.handlers + handlers * keys)
            }
        };

        let mut failing = Vec::new();
        let mut until = max_seeds;
        let mut i = 0;
        // Running out of handlers doesn't keep a scenario from getting its first run.
        while i < until && (i < scenario_count || self.swarm.handlers < max_handlers) {
            let seed = settings.nth_seed(i, scenario_count);
            let outcome = self.run_nth(i, seed);
            i += 1;
            if self.swarm.found.is_some() {
                // The code isn't deterministic, so any other result would be meaningless.
                return;
            }
            let Some(found) = Shrunk::unshrunk(seed, &outcome) else {
                continue;
            };

            if settings.count {
                self.swarm.hits += u64::from(!found.failure.violation.unknown);
                continue;
            }
            self.swarm.hits += 1;
            if failing.is_empty() {
                (self.on_failure)(&found);
                until = max_seeds.min(i + EXTRA_SEEDS);
            }
            failing.push((seed, outcome));
            if failing.len() == MAX_SHRUNK_SEEDS {
                break;
            }
        }

        self.keep_smallest(failing);
        self.look_for_shorter_failure(i..max_seeds);
        self.trace_failure();
    }

    /// Tries the seeds with these indices while the smallest failure has too many faults.
    fn look_for_shorter_failure(&mut self, indices: Range<u64>) {
        let budget = if self.is_judged() {
            MAX_JUDGE_HANDLERS
        } else {
            MAX_HANDLERS
        };
        let is_short = |found: &Shrunk| found.faults() <= MAX_SHORT_FAULTS;
        for i in indices {
            if self.spent >= budget || self.swarm.found.as_ref().is_none_or(is_short) {
                return;
            }
            let seed = self.settings.nth_seed(i, self.scenarios.len() as u64);
            let outcome = self.run(seed, None);
            self.spent += outcome.handlers;
            self.keep_smallest(vec![(seed, outcome)]);
        }
    }

    fn is_judged(&self) -> bool {
        self.scenarios[0].internal.focused
    }

    fn scenario(&self, seed: u64) -> Arc<Scenario<N>> {
        self.scenarios[(seed % self.scenarios.len() as u64) as usize].clone()
    }

    /// Makes a run without adding it to the swarm's totals.
    fn run_uncounted(&self, spec: &RunSpec) -> Outcome<N> {
        let mut scenario = self.scenario(spec.seed);
        if spec.trace
            && let Some(detailed) = self.settings.with_details(&scenario)
        {
            scenario = Arc::new(detailed);
        }
        run_shared(&scenario, self.checker.clone(), spec)
    }

    fn run(&mut self, seed: u64, kept: Option<Vec<FaultKey>>) -> Outcome<N> {
        let spec = RunSpec {
            seed,
            kept,
            ..RunSpec::default()
        };
        self.run_counted(&spec)
    }

    fn run_counted(&mut self, spec: &RunSpec) -> Outcome<N> {
        let scenario = self.scenario(spec.seed);
        let outcome = self.run_uncounted(spec);

        if scenario.internal.focused {
            self.swarm.costs.add(&scenario, &outcome);
        }
        self.swarm.runs += 1;
        self.swarm.handlers += outcome.handlers;
        self.swarm.answers += outcome.answers;
        self.swarm.asked += outcome.calls.len() as u64;
        if let Some((_, is_success)) = scenario.required_successes() {
            self.swarm.succeeded += outcome
                .calls
                .iter()
                .filter(|call| call.answer().is_some_and(is_success))
                .count() as u64;
        }
        outcome
    }

    /// Makes the swarm's `i`th run. The first [`TWICE`] are repeated, and any difference is
    /// reported in `swarm.found`.
    fn run_nth(&mut self, i: u64, seed: u64) -> Outcome<N> {
        if i >= TWICE {
            return self.run(seed, None);
        }

        let spec = RunSpec {
            seed,
            hash: true,
            ..RunSpec::default()
        };
        let first = self.run_counted(&spec);
        let second = run_shared(&self.scenario(seed), self.checker.clone(), &spec);
        if (first.hash, &first.failure) != (second.hash, &second.failure) {
            self.report_difference(&spec, &first);
        }
        self.first_runs.push((seed, first.hash));
        first
    }

    /// Shrinks the runs that failed, and keeps the smallest failure so far.
    fn keep_smallest(&mut self, failing: Vec<(u64, Outcome<N>)>) {
        let is_judged = self.is_judged();
        for (seed, outcome) in failing {
            let budget = if is_judged {
                MAX_HANDLERS
            } else {
                MAX_HANDLERS.saturating_sub(self.spent)
            };
            let scenario = self.scenario(seed);
            let Some(shrunk) = shrink_within(budget, &scenario, self.checker, seed, &outcome)
            else {
                continue;
            };
            self.swarm.hits = self.swarm.hits.max(1);
            self.spent += shrunk.handlers;

            let best = self.swarm.found.as_ref();
            if best.is_none_or(|best| rank(&shrunk, is_judged) < rank(best, is_judged)) {
                (self.on_failure)(&shrunk);
                self.swarm.found = Some(shrunk);
            }
        }
    }

    /// Replays the smallest failure, if there is one, to record its trace and write its report.
    fn trace_failure(&mut self) {
        let Some(mut found) = self.swarm.found.take() else {
            return;
        };

        let spec = RunSpec {
            seed: found.seed,
            kept: Some(found.kept.clone()),
            trace: true,
            hash: false,
        };
        let scenario = self.scenario(found.seed);
        let traced = self.run_uncounted(&spec);

        let broken = keeping_backtrace(|| self.broken_assumption(&found, traced.failure.as_ref()));
        self.swarm.trace = traced.trace;
        if let Some(violation) = broken {
            return self.report_instead(found, violation);
        }

        // Checkers give better explanations in a traced run.
        found.failure = traced.failure.expect("the audit has seen it repeat");
        explain(
            &scenario,
            &traced.calls,
            self.swarm.trace.as_ref(),
            &mut found,
        );
        self.swarm.found = Some(found);
    }

    /// Replays one seed with a trace, whether it fails or not. The seed runs twice, to detect
    /// nondeterminism.
    fn replay(&mut self, seed: u64, kept: Option<Vec<FaultKey>>) {
        let spec = RunSpec {
            seed,
            kept,
            trace: true,
            hash: true,
        };
        let outcome = self.run_counted(&spec);
        let second = self.run_uncounted(&spec);
        if (outcome.hash, &outcome.failure) != (second.hash, &second.failure) {
            return self.report_difference(&spec, &outcome);
        }

        let found = Shrunk::unshrunk(seed, &outcome);
        self.swarm.trace = outcome.trace;
        if let Some(mut found) = found {
            self.swarm.hits = 1;
            found.replays = 1;
            // A replay doesn't know how many faults there were before shrinking.
            if spec.kept.is_some() {
                found.of = 0;
            }
            if let Some(violation) = keeping_backtrace(|| self.dependent_clones(seed)) {
                return self.report_instead(found, violation);
            }
            explain(
                &self.scenario(seed),
                &outcome.calls,
                self.swarm.trace.as_ref(),
                &mut found,
            );
            self.swarm.found = Some(found);
        }
    }
}
