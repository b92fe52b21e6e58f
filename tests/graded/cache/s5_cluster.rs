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

/// Returns a log with one commit for each of `keys`, which only retains the last `keep`.
fn log_of(keys: &[&str], keep: usize) -> CommitLog {
    let mut log = CommitLog::default();
    keys.iter().for_each(|key| log.append(key_of(key), keep));
    log
}
fn page(from: u64, keys: &[&str], end: u64) -> Page {
    let keys = keys.iter().map(|key| key_of(key)).collect();
    Page { from: Position(from), keys, end: Position(end) }
}

/// Has A fetch the row with a token from `left`, and holds its fill on the way to `left`.
fn a_copy_is_under_way(w: &mut Script<Cast>) {
    let before = fetched(w, A);
    w.op(A, read());
    w.run_until(SOON, |w| fetched(w, A) > before);
    w.hold(A, LEFT);
}
/// Has B write the row once, and then another row twice.
#[track_caller]
fn three_writes(w: &mut Script<Cast>) {
    changes(w, B, &row(), 1);
    changes(w, B, &key_of("other"), 1);
    changes(w, B, &key_of("other"), 2);
}
/// Has B write another row twice before the row, which puts the row on the log's second page.
#[track_caller]
fn the_row_is_written_last(w: &mut Script<Cast>) {
    changes(w, B, &key_of("other"), 1);
    changes(w, B, &key_of("other"), 2);
    changes(w, B, &row(), 1);
}
