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
    let possible = possible_since(history);
    for list in lists(history) {
        for &job in list.jobs {
            // The board may read the list at any moment up to its end, so an `Add` that starts
            // while the list is in progress can still get into it.
            let added = possible.get(&Op::Add(job));
            if added.is_none_or(|&start| start > list.end) {
                let message = format!("job {job} is listed, but nobody added it");
                return Err(Violation::new(message, [list.index]));
            }
        }
    }
    Ok(())
}

/// **Task 1.2** (NoComeback): returns a violation if, and only if, a list shows a job that was
/// certainly finished before the list started. The violation names that list.
pub fn no_comeback(history: &[Call]) -> Result<(), Violation> {
    let certain = certain_since(history);
    for list in lists(history) {
        for &job in list.jobs {
            if let Some(&(end, finish)) = certain.get(&Op::Finish(job))
                && end < list.start
            {
                let message = format!("job {job} is listed after it was finished");
                return Err(Violation::new(message, [finish, list.index]));
            }
        }
    }
    Ok(())
}

/// **Task 1.3** (NoLoss): returns a violation if, and only if, a list is missing a job that was
/// certainly added before the list started, and that no `Finish` can have removed by the time
/// the list was read. The violation names that list.
pub fn no_loss(history: &[Call]) -> Result<(), Violation> {
    let (possible, certain) = (possible_since(history), certain_since(history));
    for list in lists(history) {
        for (&op, &(end, add)) in &certain {
            let Op::Add(job) = op else { continue };
            if end > list.start || list.jobs.contains(&job) {
                continue;
            }
            // A `Finish` that timed out is a good enough excuse, because it may have happened.
            let finished = possible.get(&Op::Finish(job));
            if finished.is_none_or(|&start| start > list.end) {
                let message = format!("job {job} was added, but isn't listed");
                return Err(Violation::new(message, [add, list.index]));
            }
        }
    }
    Ok(())
}
// lab: yours begin

/// For each operation, the earliest moment at which it may have taken effect.
fn possible_since(history: &[Call]) -> BTreeMap<Op, u64> {
    let mut since = BTreeMap::new();
    for call in history {
        if !matches!(call.outcome, Outcome::Rejected { .. }) {
            since.entry(call.op).or_insert(call.start);
        }
    }
    since
}

/// For each operation, when it was first confirmed, and the index of that call.
fn certain_since(history: &[Call]) -> BTreeMap<Op, (u64, usize)> {
    let mut since = BTreeMap::new();
    for (index, call) in history.iter().enumerate() {
        if let Outcome::Done { end } = call.outcome {
            // The call that started first isn't always the first to end.
            let first = since.entry(call.op).or_insert((end, index));
            *first = (end, index).min(*first);
        }
    }
    since
}
// lab: yours end
