//! Stage 1: decide whether a history keeps the board's three promises.

use crate::{Call, Job, Op, Outcome, Violation};

/// Provided: checks all three promises. They say nothing about a `Claim`.
pub fn check(history: &[Call]) -> Result<(), Violation> {
    no_phantom(history)?;
    no_comeback(history)?;
    no_loss(history)
}

/// Provided: a `List` that got a response.
pub struct List<'a> {
    /// Its index in the history.
    pub index: usize,
    /// When it started.
    pub start: u64,
    /// When its response arrived.
    pub end: u64,
    /// The jobs in that response.
    pub jobs: &'a [Job],
}

/// Provided: every `List` in the history that got a response.
pub fn lists(history: &[Call]) -> Vec<List<'_>> {
    let mut lists = Vec::new();
    for (index, call) in history.iter().enumerate() {
        if let Outcome::Listed { jobs, end } = &call.outcome {
            lists.push(List { index, start: call.start, end: *end, jobs });
        }
    }
    lists
}

pub fn may_precede(history: &[Call], op: Op, time: u64) -> bool {
    let counts = |call: &Call| !matches!(call.outcome, Outcome::Rejected { .. });
    history.iter().any(|call| call.op == op && call.start < time && counts(call))
}

pub fn must_precede(history: &[Call], op: Op, time: u64) -> bool {
    let is_done = |call: &Call| matches!(call.outcome, Outcome::Done { end } if end < time);
    history.iter().any(|call| call.op == op && is_done(call))
}

fn no_list(history: &[Call], is_wrong: impl Fn(&List<'_>) -> bool) -> Result<(), Violation> {
    match lists(history).into_iter().rfind(is_wrong) {
        Some(list) => Err(Violation::new("this list is wrong", [list.index])),
        None => Ok(()),
    }
}

pub fn no_phantom(history: &[Call]) -> Result<(), Violation> {
    no_list(history, |list| {
        list.jobs.iter().any(|&job| !may_precede(history, Op::Add(job), list.end))
    })
}

pub fn no_comeback(history: &[Call]) -> Result<(), Violation> {
    no_list(history, |list| {
        list.jobs.iter().any(|&job| must_precede(history, Op::Finish(job), list.start))
    })
}

pub fn no_loss(history: &[Call]) -> Result<(), Violation> {
    no_list(history, |list| {
        history.iter().any(|call| match (call.op, &call.outcome) {
            (Op::Add(job), &Outcome::Done { end }) if end < list.start => {
                !list.jobs.contains(&job) && !may_precede(history, Op::Finish(job), list.end)
            }
            _ => false,
        })
    })
}
