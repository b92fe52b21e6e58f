//! [`Counts`] and [`Costs`]: what nodes send and write, and how long their clients wait.

use super::operation::scenario_operations;
use crate::runs::Outcome;
use crate::scenario::Scenario;
use node::Node;
use std::iter::Sum;
use std::ops::{Add, Sub};

/// What a node has sent and written.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Default, Debug)]
pub struct Counts {
    /// Messages sent, the lost ones too.
    pub messages: u64,
    /// Their bytes. Only a scenario [over the wire](Scenario::over_the_wire) counts them.
    pub bytes: u64,
    /// Syncs.
    pub syncs: u64,
    /// Bytes written to files.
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

/// What the runs of one [`crate::Test::judge`] have cost.
#[derive(Clone, Default, Debug)]
pub struct Costs {
    /// The number of runs.
    pub runs: u64,
    /// The number of answered operations.
    pub operations: u64,
    /// What each node has sent and written in all runs, in the scenario's order.
    pub nodes: Vec<Counts>,
    /// In microseconds, from the first try to the answer: of every operation, and the longest of each run.
    latencies: Vec<u64>,
    longest: Vec<u64>,
}

impl Costs {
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

    /// What all nodes together have sent and written.
    pub fn total(&self) -> Counts {
        self.nodes.iter().copied().sum()
    }

    /// A count, such as `costs.total().syncs`, for each answered operation.
    pub fn per_operation(&self, count: u64) -> f64 {
        count as f64 / self.operations.max(1) as f64
    }

    /// The median time from an operation's first try to its answer, in milliseconds.
    pub fn latency_ms(&self) -> f64 {
        median_ms(&self.latencies)
    }

    /// The time of the slowest operation of a run, in milliseconds, as the median of all runs. If each run has one fault, this is
    /// the time to recover from it.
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
