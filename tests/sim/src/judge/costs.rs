//! Measures what a design costs: how much its nodes send and write, and how long its clients wait.

use super::operation::scenario_operations;
use crate::runs::Outcome;
use crate::scenario::Scenario;
use node::Node;
use std::iter::Sum;
use std::ops::{Add, Sub};

/// How much a node has sent and written.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Default, Debug)]
pub struct Counts {
    /// The number of messages sent, including lost ones.
    pub messages: u64,
    /// The encoded size of those messages. It's only counted with [`Scenario::over_the_wire`].
    pub bytes: u64,
    /// The number of syncs.
    pub syncs: u64,
    /// The number of bytes written to files.
    pub written: u64,
}

impl Counts {
    fn zip_with(self, other: Counts, combine: fn(u64, u64) -> u64) -> Counts {
        Counts {
            messages: combine(self.messages, other.messages),
            bytes: combine(self.bytes, other.bytes),
            syncs: combine(self.syncs, other.syncs),
            written: combine(self.written, other.written),
        }
    }
}

impl Add for Counts {
    type Output = Counts;
    fn add(self, other: Counts) -> Counts {
        self.zip_with(other, u64::add)
    }
}

impl Sub for Counts {
    type Output = Counts;
    fn sub(self, earlier: Counts) -> Counts {
        self.zip_with(earlier, u64::sub)
    }
}

impl Sum for Counts {
    fn sum<I: Iterator<Item = Counts>>(all: I) -> Counts {
        all.fold(Counts::default(), Counts::add)
    }
}

/// The combined costs of the runs that one call to [`crate::Test::judge`] made.
#[derive(Clone, Default, Debug)]
pub struct Costs {
    /// The number of runs.
    pub runs: u64,
    /// The number of answered operations.
    pub operations: u64,
    /// Each node's totals across all runs, in the scenario's order.
    pub nodes: Vec<Counts>,
    /// The latency of each answered operation, in microseconds since its first try.
    latencies: Vec<u64>,
    /// The highest latency of each run that had a response.
    longest: Vec<u64>,
}

impl Costs {
    /// Adds the costs of one run.
    pub(crate) fn add<N: Node>(&mut self, scenario: &Scenario<N>, outcome: &Outcome<N>) {
        let run_start = self.latencies.len();
        for operation in scenario_operations(scenario, &outcome.calls) {
            let asked = operation.first.asked.as_micros();
            self.latencies
                .extend(operation.answer.map(|answer| answer.at.as_micros() - asked));
        }
        self.longest
            .extend(self.latencies[run_start..].iter().max());
        self.runs += 1;
        self.operations = self.latencies.len() as u64;

        self.nodes.resize(
            self.nodes.len().max(outcome.counts.len()),
            Counts::default(),
        );
        for (sum, counts) in self.nodes.iter_mut().zip(&outcome.counts) {
            *sum = *sum + *counts;
        }
    }

    /// Returns the sum of all nodes' counts.
    pub fn total(&self) -> Counts {
        self.nodes.iter().copied().sum()
    }

    /// Divides a count, such as `costs.total().syncs`, by the number of answered operations.
    pub fn per_operation(&self, count: u64) -> f64 {
        count as f64 / self.operations.max(1) as f64
    }

    /// Returns the median time from an operation's first try to its response, in milliseconds.
    pub fn latency_ms(&self) -> f64 {
        median_ms(&self.latencies)
    }

    /// Returns the median of each run's highest latency, in milliseconds. Unanswered operations
    /// don't count. If each run has one fault, this estimates the time it takes to recover.
    pub fn longest_wait_ms(&self) -> f64 {
        median_ms(&self.longest)
    }
}

fn median_ms(micros: &[u64]) -> f64 {
    let mut sorted = micros.to_vec();
    crate::sort::by_key(&mut sorted, |time| *time);
    sorted
        .get(sorted.len() / 2)
        .map_or(0.0, |median| *median as f64 / 1e3)
}
