//! From a failing run to the few faults that it needs: delta debugging on the set of kept keys. Leaving a key out does not
//! change the other faults, so a replay answers exactly one question.

use crate::check::{Checker, Violation};
use crate::key::{FaultKey, FaultKind, Tag};
use crate::runs::{Failure, Outcome, RunSpec, run_shared_with};
use crate::scenario::Scenario;
use crate::small::Set;
use node::Node;
use std::collections::VecDeque;
use std::sync::Arc;

/// A failing run and what is left of it.
#[derive(Clone, Debug)]
pub struct Shrunk {
    /// The run's seed.
    pub seed: u64,
    /// The faults that it needs, sorted. Leaving out any one of them loses the violation, unless
    /// the budget of replays ran out first.
    pub kept: Vec<FaultKey>,
    /// The number of faults before shrinking.
    pub of: usize,
    /// The failure with the kept faults.
    pub failure: Failure,
    /// The number of runs that shrinking took.
    pub replays: usize,
    /// The number of handlers in these runs.
    pub handlers: u64,
}

impl Shrunk {
    /// The number of its faults. Leaving out operations is none, and neither is a phase of a search. The links that one phase cuts
    /// are one fault.
    pub fn faults(&self) -> usize {
        let mut phases_with_cuts = Set::new();
        self.kept
            .iter()
            .filter(|key| key.is_fault())
            .filter(|key| !Tag::Cut.matches(key) || phases_with_cuts.insert(key.n))
            .count()
    }
}

/// The maximum number of replays, because a learner waits for the result.
const MAX_REPLAYS: usize = 600;
/// The maximum number of handlers in all replays of a judge's failure, whose runs can be large.
const MAX_HANDLERS: u64 = 1_000_000;
/// The number of ranges of one client's operations that shrinking tries to leave out.
const MAX_RANGES: usize = 16;
/// How much longer the last phase of a schedule lasts, if the run still fails then. That phase often ends with the wrong answer. If
/// that answer comes a little later without one fault, the other faults must still be in force.
const GRACE_MICROS: u64 = 50_000;

/// What shrinking needs to know of a run.
struct Replay {
    failure: Option<Failure>,
    faults: Vec<FaultKey>,
    /// The same run as a schedule, if it has whole phases of a search.
    itemized: Option<Vec<FaultKey>>,
    /// The client of each call.
    calls: Vec<Option<u32>>,
    handlers: u64,
}

impl Replay {
    fn from_outcome<N: Node>(outcome: &Outcome<N>) -> Replay {
        Replay {
            failure: outcome.failure.clone(),
            faults: outcome.faults.clone(),
            itemized: None,
            calls: outcome.calls.iter().map(|call| call.client).collect(),
            handlers: outcome.handlers,
        }
    }
}

struct Shrinker<'a> {
    run: &'a dyn Fn(&RunSpec) -> Replay,
    clients: u32,
    seed: u64,
    /// What the first failure broke, and where it panicked if it did.
    signature: (String, bool, Option<String>),
    best: Vec<FaultKey>,
    failure: Failure,
    /// The client of each call in the best run so far.
    calls: Vec<Option<u32>>,
    replays: usize,
    handlers: u64,
    max_replays: usize,
    max_handlers: u64,
}

/// What stays the same while a failure shrinks. All panics break the same invariant, so their location counts too. A run on
/// which a checker gave up has broken no invariant.
fn signature_of(failure: &Failure) -> (String, bool, Option<String>) {
    let Violation {
        invariant, unknown, ..
    } = &failure.violation;
    let panic = failure.panic.as_ref();
    (
        invariant.clone(),
        *unknown,
        panic.and_then(|panic| panic.location.clone()),
    )
}

/// Shrinks the failing run `outcome` of `seed`. The violated invariant stays the same, and so does a panic's location.
pub fn shrink<N: Node, C: Checker<N>>(
    scenario: &Arc<Scenario<N>>,
    checker: &C,
    seed: u64,
    outcome: &Outcome<N>,
) -> Option<Shrunk> {
    let run = |spec: &RunSpec| {
        let finished = run_shared_with(scenario, checker.clone(), &spec.clone().into());
        Replay {
            itemized: finished.itemized,
            ..Replay::from_outcome(&finished.outcome)
        }
    };
    let clients = scenario.clients.len() as u32;
    shrink_with(
        &run,
        clients,
        scenario.focused,
        seed,
        Replay::from_outcome(outcome),
    )
}

fn shrink_with(
    run: &dyn Fn(&RunSpec) -> Replay,
    clients: u32,
    is_focused: bool,
    seed: u64,
    first: Replay,
) -> Option<Shrunk> {
    let failure = first.failure?;
    let mut shrinker = Shrinker {
        run,
        clients,
        seed,
        signature: signature_of(&failure),
        best: first.faults,
        failure,
        calls: first.calls,
        replays: 0,
        handlers: 0,
        max_replays: MAX_REPLAYS,
        max_handlers: if is_focused { MAX_HANDLERS } else { u64::MAX },
    };

    let of = shrinker.best.len();
    shrinker.best.sort_unstable();
    shrinker.drop_faults();
    if is_focused {
        shrinker.omit_operations();
    } else {
        shrinker.skip_first_operations();
    }
    if shrinker
        .best
        .iter()
        .any(|key| key.is_phase() && !key.is_story())
    {
        shrinker.shrink_schedule();
    }

    Some(Shrunk {
        seed,
        // The faults of a phase had no keys of their own before.
        of: of.max(shrinker.best.iter().filter(|key| key.is_fault()).count()),
        kept: shrinker.best,
        failure: shrinker.failure,
        replays: shrinker.replays,
        handlers: shrinker.handlers,
    })
}

impl Shrinker<'_> {
    fn is_out_of_budget(&self) -> bool {
        self.replays >= self.max_replays || self.handlers >= self.max_handlers
    }

    fn replay(&mut self, kept: Vec<FaultKey>) -> Replay {
        let spec = RunSpec {
            seed: self.seed,
            kept: Some(kept),
            ..RunSpec::default()
        };
        let outcome = (self.run)(&spec);
        self.replays += 1;
        self.handlers += outcome.handlers;
        outcome
    }

    /// Runs with these faults; if it fails in the same way, they are the best so far.
    fn try_with(&mut self, kept: Vec<FaultKey>) -> bool {
        if self.is_out_of_budget() {
            return false;
        }

        let outcome = self.replay(kept);
        match outcome.failure {
            Some(failure) if signature_of(&failure) == self.signature => {
                self.failure = failure;
                self.calls = outcome.calls;
                // Faults that did not even happen before the violation are gone as well.
                self.best = outcome.faults;
                self.best.sort_unstable();
                self.best.dedup();
                true
            }
            _ => false,
        }
    }

    /// Turns the phases of a search into a schedule, and shrinks its faults and its operations in turn. This has a budget of its own,
    /// because until here a phase has kept all its cuts and crashes.
    fn shrink_schedule(&mut self) {
        self.max_replays = self.replays + MAX_REPLAYS;
        self.max_handlers = self.handlers + MAX_HANDLERS;

        if let Some(itemized) = self.replay(self.best.clone()).itemized {
            let mut prolonged = itemized.clone();
            for end in prolonged.iter_mut().filter(|key| Tag::End.matches(key)) {
                end.n += GRACE_MICROS;
            }
            if !self.try_with(prolonged) {
                self.try_with(itemized);
            }
        }

        loop {
            self.drop_keys(&FaultKey::is_fault);
            let before = self.best.len();
            self.drop_keys(&|key| Tag::Operation.matches(key));
            self.drop_keys(&|key| Tag::Start.matches(key));
            if self.best.len() == before {
                return;
            }
        }
    }

    fn drop_faults(&mut self) {
        self.drop_keys(&|key| key.kind != FaultKind::Skip && !Tag::End.matches(key));
    }

    /// Of the keys that `is_candidate`, leaves out all, halves, quarters, … and at last single ones, until no single one can go.
    fn drop_keys(&mut self, is_candidate: &dyn Fn(&FaultKey) -> bool) {
        let split = |keys: &[FaultKey]| -> (Vec<FaultKey>, Vec<FaultKey>) {
            keys.iter().copied().partition(is_candidate)
        };
        let (candidates, others) = split(&self.best);
        if candidates.is_empty() || self.try_with(others) {
            return;
        }

        let mut chunk_len = candidates.len().div_ceil(2);
        loop {
            let mut from = 0;
            let mut dropped = false;
            loop {
                let (mut fewer, others) = split(&self.best);
                if from >= fewer.len() {
                    break;
                }
                fewer.drain(from..(from + chunk_len).min(fewer.len()));
                fewer.extend(others);
                if self.try_with(fewer) {
                    dropped = true;
                } else {
                    from += chunk_len;
                }
            }

            if chunk_len > 1 {
                chunk_len = chunk_len.div_ceil(2);
            } else if !dropped || self.is_out_of_budget() {
                return;
            }
        }
    }

    /// Lets each client leave out its first operations, as many as can go. Only a run in which fewer are asked counts:
    /// otherwise a later operation has merely failed in the place of an earlier one.
    fn skip_first_operations(&mut self) {
        for client in 0..self.clients {
            let mut step = self.call_count(client).next_power_of_two() as u64;
            let mut skipped = 0;
            while step > 0 {
                let mut kept = self.best.clone();
                kept.retain(|key| key.kind != FaultKind::Skip || key.a != client);
                kept.push(FaultKey::node(FaultKind::Skip, client, skipped + step));
                if self.try_with_fewer_calls(kept) {
                    skipped += step;
                }
                step /= 2;
            }
        }
    }

    /// Leaves out whole clients, then the last operations of each client, then ever smaller parts of the others. With fewer
    /// operations, fewer faults may be needed.
    fn omit_operations(&mut self) {
        let needed: Vec<u32> = (0..self.clients)
            .filter(|client| !self.omit(*client, 0, FaultKey::REST))
            .collect();
        for client in needed {
            let mut end = self.call_count(client) as u64;
            let mut step = end.next_power_of_two();
            while step > 0 {
                if step < end && self.omit(client, end - step, FaultKey::REST) {
                    end -= step;
                }
                step /= 2;
            }

            let mut ranges = VecDeque::from([(0, end.saturating_sub(1))]);
            for _ in 0..MAX_RANGES {
                let Some((from, to)) = ranges.pop_front() else {
                    break;
                };
                if from < to && !self.omit(client, from, to) && to - from > 1 {
                    ranges.extend([(from, from.midpoint(to)), (from.midpoint(to), to)]);
                }
            }
        }

        self.drop_faults();
    }

    /// Lets a client leave out these operations, if the run then fails in the same way with fewer calls.
    fn omit(&mut self, client: u32, from: u64, to: u64) -> bool {
        let mut kept = self.best.clone();
        let is_clients_skip = |key: &FaultKey| key.kind == FaultKind::Skip && key.a == client;
        kept.retain(|key| !(is_clients_skip(key) && u64::from(key.b) >= from && key.n <= to));
        kept.push(FaultKey::link(FaultKind::Skip, client, from as u32, to));
        self.try_with_fewer_calls(kept)
    }

    /// As `try_with`, but only a run with fewer calls counts.
    fn try_with_fewer_calls(&mut self, kept: Vec<FaultKey>) -> bool {
        let best = self.best.clone();
        let failure = self.failure.clone();
        let calls = self.calls.clone();

        let is_smaller = self.try_with(kept) && self.calls.len() < calls.len();
        if !is_smaller {
            self.best = best;
            self.failure = failure;
            self.calls = calls;
        }
        is_smaller
    }

    fn call_count(&self, client: u32) -> usize {
        self.calls
            .iter()
            .filter(|caller| **caller == Some(client))
            .count()
    }
}
