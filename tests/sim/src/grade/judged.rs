//! The methods of [`Test`] that treat a node as a black box. See [`crate::judge`] for an overview.

use super::Test;
use crate::check::Checker;
use crate::erased::Erased;
use crate::explore::Scope;
use crate::judge::{Costs, Plot, Search};
use crate::runs::{RunSpec, run_shared};
use crate::scenario::Scenario;
use crate::swarm::Effort;
use crate::trace::Violation;
use node::Node;
use sim_trace::protocol::{Cost, Verdict};
use std::sync::Arc;

impl Test {
    /// Makes `runs` random runs and returns their costs.
    ///
    /// The scenarios take turns, whatever the seed key is, and each runs at least once. A failure
    /// is shrunk, and reported as described in [`crate::judge`]. Unless a replay selects one part
    /// of the test, it tries its seed in each call that could have produced its faults.
    ///
    /// # Panics
    ///
    /// Panics if `scenarios` is empty.
    ///
    /// # Example
    ///
    /// ```
    /// # use sim::{*, example::*, judge::*};
    /// let mixes = [Faults::none(), Faults::network()].map(|mix| scenario().with_faults(mix));
    /// grade("Linearizable", |test| {
    ///     assert_eq!(test.judge(&mixes, Linearizable(Highest), 10).runs, 10)
    /// });
    /// ```
    #[track_caller]
    pub fn judge<N: Node>(
        &mut self,
        scenarios: &[Scenario<N>],
        checker: impl Checker<N>,
        runs: u64,
    ) -> Costs {
        self.judge_with(
            scenarios.to_vec(),
            &Erased::new(checker),
            Effort::Runs(runs),
        )
    }

    #[track_caller]
    fn judge_with<N: Node>(
        &mut self,
        mut scenarios: Vec<Scenario<N>>,
        checker: &Erased<N>,
        effort: Effort,
    ) -> Costs {
        assert!(!scenarios.is_empty(), "a judge needs at least one scenario");
        for scenario in &mut scenarios {
            scenario.internal.focused = true;
        }

        let costs = self.run_swarm(&scenarios, effort, checker);
        self.judged_runs += costs.runs;

        // In a replay, keep one traced run to show in case a cost exceeds its budget.
        if self.settings.seed.is_none()
            && let Some(scenario) = self.settings.with_details(&scenarios[0])
        {
            let spec = RunSpec::default().traced(true);
            let sample = run_shared(&Arc::new(scenario), checker.clone(), &spec);
            if let Some(trace) = sample.trace {
                self.samples.push((costs.clone(), trace));
            }
        }
        costs
    }

    /// Like [`Test::judge`], but `search` directs the runs.
    ///
    /// It keeps starting runs until about `handlers` handlers have been called, counting those in
    /// copies of a run. A design that sends many messages therefore gets fewer runs rather than
    /// more time, and the result is the same on every machine. A million handlers take a few
    /// seconds.
    ///
    /// The scenarios need several clients that [retry](Scenario::retrying), because a client that's
    /// waiting for an isolated node can't send another request.
    ///
    /// ```
    /// # use sim::{*, example::*, judge::*};
    /// let search = Search::probing(|_turn, _server| Some(0));
    /// grade("Linearizable", |test| {
    ///     test.search(&[scenario()], Linearizable(Highest), search, 1_000)
    /// });
    /// ```
    #[track_caller]
    pub fn search<N: Node>(
        &mut self,
        scenarios: &[Scenario<N>],
        checker: impl Checker<N>,
        search: Search<N>,
        handlers: u64,
    ) {
        let mut scenarios = scenarios.to_vec();
        for scenario in &mut scenarios {
            scenario.internal.search = Some(search);
            scenario.wire &= search.settings.encodes;
        }
        self.judge_with(scenarios, &Erased::new(checker), Effort::Handlers(handlers));
    }

    /// Like [`Test::search`], but each run is a [`Story`](crate::judge::Story). Every plot runs at
    /// least once in every scenario.
    ///
    /// ```should_panic
    /// # use sim::{*, example::*, judge::*};
    /// fn forgets(story: &mut Story<Server>) {
    ///     story.ask(0, SERVER, &|_| 7);
    ///     story.crash(&[SERVER]);
    ///     story.wait(ms(1)..ms(50));
    ///     story.start(&[SERVER]);
    ///     story.ask(0, SERVER, &|_| 0);
    /// }
    /// grade("Linearizable", |test| {
    ///     test.stories(&[scenario()], Linearizable(Highest), &[forgets], 100)
    /// });
    /// ```
    #[track_caller]
    pub fn stories<N: Node>(
        &mut self,
        scenarios: &[Scenario<N>],
        checker: impl Checker<N>,
        plots: &[Plot<N>],
        handlers: u64,
    ) {
        let mut stories = Vec::new();
        for scenario in scenarios {
            for plot in plots {
                let mut story = scenario.clone();
                story.internal.search = Some(Search::following(*plot, self.settings.parts + 1));
                stories.push(story);
            }
        }
        self.judge_with(stories, &Erased::new(checker), Effort::Handlers(handlers));
    }

    /// Like [`Test::explore`], for a node whose design you don't know.
    ///
    /// Such a node may have more states than the scope's limit, or may need a timer before it
    /// responds at all. Neither fails the test, so a pass proves nothing. Only one result of each
    /// `cx.choose` is tried.
    #[track_caller]
    pub fn search_orders<N: Node>(
        &mut self,
        scenario: &Scenario<N>,
        checker: impl Checker<N>,
        scope: &Scope<N>,
    ) {
        let scope = Scope {
            one_draw: true,
            ..scope.clone()
        };
        let explored = self.script(scenario, checker, |script| {
            script.explore_up_to_the_limit(script.boot_again(), &scope)
        });
        self.checks += explored.states as u64;
    }

    /// Reports the cost `seen`, and fails the test if it exceeds `budget`.
    ///
    /// `name` includes the unit, as in `messages per operation`. If it ends with ` ms`, the replay
    /// follows a slow operation. `designs` are other figures to compare with. If it's empty,
    /// `cargo lab` shows the ones that `cargo lab check --write` measured for the reference
    /// solution and our other correct designs.
    ///
    /// The budget isn't checked in a replay of a single seed. It isn't checked under a secret seed
    /// key either, where a cost near the budget would pass or fail by luck. `cargo lab` reruns such
    /// a test with the public seeds.
    #[track_caller]
    pub fn cost(&mut self, name: &str, seen: f64, budget: f64, designs: &[(&str, f64)]) {
        if self.settings.seed.is_some() || self.settings.count {
            return;
        }

        self.costs.push(Cost {
            name: name.to_string(),
            seen,
            budget,
            designs: designs
                .iter()
                .map(|(name, cost)| (name.to_string(), *cost))
                .collect(),
        });
        let has_public_seeds = self.settings.key == 0;
        self.checks += u64::from(has_public_seeds);
        if !has_public_seeds || seen <= budget {
            return;
        }

        let message = format!("{name}: {seen:.1}, but the budget is {budget}");
        self.traced = self.judged_runs > 0;
        self.save_sample_trace(name, seen, &message);
        self.end(Verdict::Failed, message)
    }

    /// In a replay, saves the trace of a sample run, to illustrate a cost that exceeds its budget.
    fn save_sample_trace(&mut self, name: &str, seen: f64, message: &str) {
        // If the test called `judge` several times, prefer the call that measured this figure, and
        // fall back to the last one.
        let sample = std::mem::take(&mut self.samples)
            .into_iter()
            .max_by_key(|(costs, ..)| usual_figures(costs).contains(&seen));
        if let Some((_, mut trace)) = sample {
            trace.facts.is_about_latency = name.ends_with(" ms");
            trace.violation = Some(Violation {
                t: trace.events.last().map_or(0, |event| event.t),
                invariant: self.invariant.to_string(),
                message: message.to_string(),
                nodes: Vec::new(),
                calls: Vec::new(),
                is_about_load: true,
                is_about_news: false,
            });
            // The budget is checked only in a run of all seeds.
            trace.seed = None;
            self.settings.label_trace(&mut trace);
            let failed = true;
            self.settings.save_trace(&trace, failed);
        }
    }
}

/// Returns the figures that tests usually derive from `costs` and pass to [`Test::cost`].
fn usual_figures(costs: &Costs) -> [f64; 5] {
    let total = costs.total();
    [
        costs.latency_ms(),
        costs.longest_wait_ms(),
        costs.per_operation(total.messages),
        costs.per_operation(total.bytes),
        costs.per_operation(total.syncs),
    ]
}
