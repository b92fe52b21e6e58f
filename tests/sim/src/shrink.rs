//! Reduces a failing run to the few faults that it needs, using delta debugging.
//!
//! We replay the seed with some keys left out, and keep the smaller run if it fails in the same
//! way. That works because each fault's random draw depends on its own key, not on the other
//! faults. Faults are removed first, and then the clients' operations. For a search, a last round
//! removes individual faults from within its phases.

use crate::check::Checker;
use crate::key::{FaultKey, FaultKind, Tag};
use crate::runs::{Failure, Outcome, RunSpec, run_shared};
use crate::scenario::Scenario;
use crate::small::Set;
use node::Node;
use std::collections::VecDeque;
use std::sync::Arc;

/// A failing run after shrinking.
#[derive(Clone, Debug)]
pub struct Shrunk {
    /// The run's seed.
    pub seed: u64,
    /// The sorted keys that replay the run: the remaining faults, along with any skipped operations
    /// and phases of a search.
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
    /// Describes `outcome`, a run of `seed`, with all its faults. Returns `None` if it didn't fail.
    pub(crate) fn unshrunk<N: Node>(seed: u64, outcome: &Outcome<N>) -> Option<Shrunk> {
        Some(Shrunk {
            seed,
            failure: outcome.failure.clone()?,
            kept: outcome.faults.clone(),
            of: outcome.faults.len(),
            replays: 0,
            handlers: 0,
        })
    }

    /// Counts the remaining faults. Skipped operations and a search's phases don't count, and all
    /// the links that one phase cuts count as one.
    pub fn faults(&self) -> usize {
        let mut phases_with_cuts = Set::new();
        self.kept
            .iter()
            .filter(|key| key.is_fault())
            .filter(|key| !Tag::Cut.matches(key) || phases_with_cuts.insert(key.n))
            .count()
    }
}

/// Limits the time spent on shrinking, because a learner is waiting for the result.
const MAX_REPLAYS: usize = 600;
/// Limits the total number of handler calls, because runs can be long. A Raft needs about 6 s of
/// CPU time for this many, and its tests get 20.
pub(crate) const MAX_HANDLERS: u64 = 1_000_000;
/// How many ranges of each client's operations we try to leave out.
const MAX_RANGES: usize = 16;
/// How much we try to extend the last phase of a schedule. That phase often ends with the wrong
/// response. If removing a fault delays the response a little, the other faults still have to be in
/// effect.
const GRACE_MICROS: u64 = 50_000;

/// The parts of an outcome that the shrinker needs, without the node's type.
struct Replay {
    failure: Option<Failure>,
    faults: Vec<FaultKey>,
    /// The same run as a schedule, if it has entire phases of a search.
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
    /// The signature of the original failure.
    signature: Signature,
    /// The keys of the smallest failing run so far.
    best: Vec<FaultKey>,
    failure: Failure,
    /// The client of each call in the best run so far.
    calls: Vec<Option<u32>>,
    replays: usize,
    handlers: u64,
    max_replays: usize,
    max_handlers: u64,
}

/// What has to stay the same while a failure shrinks.
#[derive(PartialEq)]
struct Signature {
    invariant: String,
    checker_gave_up: bool,
    /// This distinguishes the panics of handlers, which all break the same invariant.
    panic_location: Option<String>,
}

fn signature_of(failure: &Failure) -> Signature {
    Signature {
        invariant: failure.violation.invariant.clone(),
        checker_gave_up: failure.violation.unknown,
        panic_location: failure
            .panic
            .as_ref()
            .and_then(|panic| panic.location.clone()),
    }
}

/// Shrinks `outcome`, a run of `seed`, or returns `None` if it didn't fail. The result breaks the
/// same invariant, and panics at the same location if it panics.
pub fn shrink<N: Node, C: Checker<N>>(
    scenario: &Arc<Scenario<N>>,
    checker: &C,
    seed: u64,
    outcome: &Outcome<N>,
) -> Option<Shrunk> {
    shrink_within(MAX_HANDLERS, scenario, checker, seed, outcome)
}

/// Like [`shrink`], but doesn't start another replay after `max_handlers` handler calls. A search's
/// schedule gets a budget of its own.
pub(crate) fn shrink_within<N: Node, C: Checker<N>>(
    max_handlers: u64,
    scenario: &Arc<Scenario<N>>,
    checker: &C,
    seed: u64,
    outcome: &Outcome<N>,
) -> Option<Shrunk> {
    let run = |spec: &RunSpec| {
        let mut outcome = run_shared(scenario, checker.clone(), spec);
        Replay {
            itemized: outcome.itemized.take(),
            ..Replay::from_outcome(&outcome)
        }
    };
    let clients = scenario.clients.len() as u32;
    shrink_with(
        &run,
        clients,
        scenario.internal.focused,
        max_handlers,
        seed,
        Replay::from_outcome(outcome),
    )
}

fn shrink_with(
    run: &dyn Fn(&RunSpec) -> Replay,
    clients: u32,
    is_focused: bool,
    max_handlers: u64,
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
        max_handlers,
    };

    let original_keys = shrinker.best.len();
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
        // The count can grow, because a phase's faults only get their own keys in a schedule.
        of: original_keys.max(shrinker.best.iter().filter(|key| key.is_fault()).count()),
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

    /// Replays the run with only the `kept` keys. If it fails in the same way, makes it the best
    /// run and returns true.
    fn try_with(&mut self, kept: Vec<FaultKey>) -> bool {
        if self.is_out_of_budget() {
            return false;
        }

        let outcome = self.replay(kept);
        match outcome.failure {
            Some(failure) if signature_of(&failure) == self.signature => {
                self.failure = failure;
                self.calls = outcome.calls;
                // This also drops any kept faults that didn't happen before the violation.
                self.best = outcome.faults;
                self.best.sort_unstable();
                self.best.dedup();
                true
            }
            _ => false,
        }
    }

    /// Converts a search's phases to a schedule, and alternates between removing faults and
    /// operations. This gets a fresh budget, because so far each phase has kept all its cuts and
    /// crashes.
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

    /// Tries to remove all the candidate keys, then halves, quarters and so on, until no single one
    /// can be removed.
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

    /// Makes each client skip as many of its first operations as possible.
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

    /// Tries to leave out entire clients, then each client's last operations, and then smaller and
    /// smaller ranges of the rest. Finally retries the faults, since fewer operations may need
    /// fewer of them.
    fn omit_operations(&mut self) {
        let mut needed = Vec::new();
        for client in 0..self.clients {
            if !self.try_omit(client, 0, FaultKey::REST) {
                needed.push(client);
            }
        }

        for client in needed {
            let mut end = self.call_count(client) as u64;
            let mut step = end.next_power_of_two();
            while step > 0 {
                if step < end && self.try_omit(client, end - step, FaultKey::REST) {
                    end -= step;
                }
                step /= 2;
            }

            let mut ranges = VecDeque::from([(0, end.saturating_sub(1))]);
            for _ in 0..MAX_RANGES {
                let Some((from, to)) = ranges.pop_front() else {
                    break;
                };
                if from < to && !self.try_omit(client, from, to) && to - from > 1 {
                    ranges.extend([(from, from.midpoint(to)), (from.midpoint(to), to)]);
                }
            }
        }

        self.drop_faults();
    }

    /// Tries to make `client` skip its operations `from..to`, and returns whether that worked.
    fn try_omit(&mut self, client: u32, from: u64, to: u64) -> bool {
        let mut kept = self.best.clone();
        let is_clients_skip = |key: &FaultKey| key.kind == FaultKind::Skip && key.a == client;
        kept.retain(|key| !(is_clients_skip(key) && u64::from(key.b) >= from && key.n <= to));
        kept.push(FaultKey::link(FaultKind::Skip, client, from as u32, to));
        self.try_with_fewer_calls(kept)
    }

    /// Like `try_with`, but only accepts a run with fewer calls. Otherwise a later operation may
    /// merely have failed instead of an earlier one.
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
