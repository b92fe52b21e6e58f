//! Stage 5: servers that follow the commit log, and clients that use several of them.

mod client;
mod follower;
mod runs;
mod timing;

use crate::support::cluster::*;
use crate::support::*;
use cache::{Cast, CommitLog, LogConfig, Msg, Page, Position, Ret, Version, View};
use sim::explore::{Budget, Scope};
use sim::{Faults, Script, Strike, Test, grade, ms};
use std::collections::BTreeSet;

fn judged() -> (BoundedStaleness, PositionTruth) {
    (BoundedStaleness::new(TRUST, 10_000), PositionTruth::default())
}

/// A log of these commits, of which it keeps the last `keep`.
fn log_of(keys: &[&str], keep: usize) -> CommitLog {
    let mut log = CommitLog::default();
    keys.iter().for_each(|key| log.append(key_of(key), keep));
    log
}
fn page(from: u64, keys: &[&str], end: u64) -> Page {
    let keys = keys.iter().map(|key| key_of(key)).collect();
    Page { from: Position(from), keys, end: Position(end) }
}

/// A has read the row from the database with a token of `left`, and its fill is held on the way to `left`.
fn a_copy_is_under_way(w: &mut Script<Cast>) {
    let before = fetched(w, A);
    w.op(A, read());
    w.run_until(SOON, |w| fetched(w, A) > before);
    w.hold(A, LEFT);
}
/// B writes the row once and another one twice.
#[track_caller]
fn three_writes(w: &mut Script<Cast>) {
    changes(w, B, &row(), 1);
    changes(w, B, &key_of("other"), 1);
    changes(w, B, &key_of("other"), 2);
}
/// The same in another order: the row is on the second page of the log.
#[track_caller]
fn the_row_is_written_last(w: &mut Script<Cast>) {
    changes(w, B, &key_of("other"), 1);
    changes(w, B, &key_of("other"), 2);
    changes(w, B, &row(), 1);
}
