//! Stage 1: decide whether a history keeps the board's three promises.

use crate::{Call, Job, Op, Outcome, Violation};
use std::collections::BTreeMap;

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
            lists.push(List {
                index,
                start: call.start,
                end: *end,
                jobs,
            });
        }
    }
    lists
}

/// **Task 1.1** (NoPhantom): returns a violation if, and only if, a list shows a job that no
/// `Add` can have put on the board by the time the list was read. The violation names that list.
pub fn no_phantom(history: &[Call]) -> Result<(), Violation> {
    todo!("task 1.1")
}

/// **Task 1.2** (NoComeback): returns a violation if, and only if, a list shows a job that was
/// certainly finished before the list started. The violation names that list.
pub fn no_comeback(history: &[Call]) -> Result<(), Violation> {
    todo!("task 1.2")
}

/// **Task 1.3** (NoLoss): returns a violation if, and only if, a list is missing a job that was
/// certainly added before the list started, and that no `Finish` can have removed by the time
/// the list was read. The violation names that list.
pub fn no_loss(history: &[Call]) -> Result<(), Violation> {
    todo!("task 1.3")
}
