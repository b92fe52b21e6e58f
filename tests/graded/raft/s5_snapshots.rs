//! Stage 5: the log is shortened, and a server that lags far behind gets an image of the state.

mod compaction;
mod installation;
mod one_server;
mod runs;

use crate::support::named::grade;
use crate::support::snapshots::*;
use crate::support::*;
use dist_raft::{
    Config, Index, Kv, KvConfig, KvRet, Membership, Msg, Op, Ret, SnapshotResult, SnapshotTaken,
    State, Term,
};
use node::Addr;
use sim::explore::{Budget, Scope};
use sim::{Checker, Faults, Kept, Scenario, Step, Strike, Violation, ms};
use std::time::Duration;

/// More than the number of effects in any handler of these scripts.
const EFFECTS: usize = 14;

/// Three stores that take a snapshot after every `every` entries, and send it in small chunks.
fn compacting(every: u64) -> Scenario<Kv> {
    compacting_of(&THREE, every)
}

fn compacting_of(servers: &[Addr], every: u64) -> Scenario<Kv> {
    let cfg = kv_by_hand(small(5, servers, every));
    stores_of(servers, |_| cfg.clone())
}

fn small(stage: u32, servers: &[Addr], every: u64) -> KvConfig {
    let kv = kv(stage, servers);
    KvConfig { raft: Config { chunk_bytes: 16, ..kv.raft }, compact_every: Some(every) }
}

/// Like [`compacting`], but the whole image fits in one message.
fn in_one_piece(every: u64) -> Scenario<Kv> {
    let cfg = KvConfig { compact_every: Some(every), ..kv_by_hand(kv(5, &THREE)) };
    stores_of(&THREE, |_| cfg.clone())
}

/// Keeps `servers` from taking snapshots, so they only have the ones that a leader sends them.
fn none_by(servers: &[Addr], scene: Scenario<Kv>) -> Scenario<Kv> {
    scene.configured(|server, cfg| {
        if servers.contains(&server) {
            cfg.compact_every = None;
        }
    })
}

/// The invariants of every run of stores.
fn all() -> (Safety, (ExactlyOnce, Content, Linearizable), Cuts) {
    (Safety::default(), (ExactlyOnce::default(), Content::default(), Linearizable), Cuts)
}

/// A run without a snapshot proves nothing about snapshots, so it does not pass.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Cuts;

impl Checker<Kv> for Cuts {
    fn after(&mut self, _: &Step<'_, Kv>) -> Result<(), Violation> {
        Ok(())
    }
    fn at_end(&mut self, step: &Step<'_, Kv>) -> Result<(), Violation> {
        let cut = views(step).any(|(_, view)| view.snapshot_index.0 > 0);
        let why = "no server has a snapshot at the end of the run";
        if cut { Ok(()) } else { Err(Violation::new("G-I12 SnapshotLabel", why)) }
    }
}

/// Has client 1 append each number in `seqs` to `x`.
#[track_caller]
fn fill(w: &mut Shop, server: Addr, seqs: std::ops::RangeInclusive<u64>) {
    for seq in seqs {
        append_at(w, server, 1, seq, &format!("{seq} "));
    }
}

/// Returns "1 2 … n ".
fn texts(n: u64) -> String {
    (1..=n).map(|n| format!("{n} ")).collect()
}

/// Checks that all `servers` have applied the same number of entries, and that `x` is "1 2 … n ".
#[track_caller]
fn all_have(w: &mut Shop, servers: &[Addr], n: u64) {
    let last = servers.iter().map(|s| see(w, *s).last_index().0).max().unwrap_or_default();
    let most = servers.iter().map(|s| shop(w, *s).applied.0).max().unwrap_or_default();
    for server in servers {
        let applied = shop(w, *server).applied.0;
        let seen = x(w, *server);
        let is_stuck = applied < most || (applied < last && seen != Some(texts(n)));
        let text =
            format!("{server} never caught up: it has only applied {applied} of {last} entries");
        w.expect_of(PROGRESS, !is_stuck, text);
        w.same(seen, Some(texts(n)), format!("the value at {server}"));
    }
}

fn is_snapshot(msg: &Msg) -> bool {
    matches!(msg, Msg::InstallSnapshot(_))
}

#[track_caller]
fn lead_again(w: &mut Shop, server: Addr) {
    for _ in 0..6 {
        if see(w, server).leads() {
            return;
        }
        stand(w, server);
    }
    w.expect_of(
        STABLE_LEADER,
        false,
        format!("S{} didn't become the leader, even though a majority is running", server.0),
    );
}
