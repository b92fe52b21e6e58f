//! The scenes of the puzzles in `tests/graded/raft/puzzles`.

use crate::SAFETY;
use crate::support::*;
use dist_raft::{Kv, KvConfig, KvOp, KvRet, Op, Raft};
use live::{AnyScene, Fault, Scene};
use sim::{Ask, Retries, Scenario, Turn, ms};
use std::ops::Range;
use std::time::Duration;

const PACE: Duration = ms(35);
const DELAY: Range<Duration> = ms(18)..ms(22);

const INVARIANTS: [&str; 3] = [SAFETY[0], SAFETY[3], SAFETY[4]];

pub fn scenes() -> Vec<AnyScene> {
    let by_hand = manual(3, &THREE).titled("Three servers whose timers you fire");
    let running = cluster(3, &THREE).titled("Three servers");
    let by_hand = logs("by-hand", by_hand).allowing([Fault::Hold, Fault::Stall(S2)]);
    vec![by_hand.erased(), logs("three-logs", running).erased(), store(), snapshots()]
}

/// Returns a scene whose servers only append the commands that the player sends: `a`, `b`, and so
/// on.
fn logs(name: &str, scenario: Scenario<Raft>) -> Scene<Raft> {
    let checker = <(ElectionSafety, LeaderCompleteness, StateMachineSafety)>::default();
    Scene::new(name, PACE, scenario.with_delay(DELAY), checker)
        .watching_from(crate::WORDING, &INVARIANTS)
        .asking(&THREE, "write", "Send a command", |_, nth| {
            Op::Propose(letter(nth).as_str().into())
        })
        .firing(|timer| *timer == ELECTION)
}

fn letter(nth: u64) -> String {
    char::from(b'a' + (nth % 26) as u8).to_string()
}

/// Stage 4. A client appends to `x`, and retries at the next server when it gets no answer.
fn store() -> AnyScene {
    let appends = |turn: &Turn<'_, Kv>| {
        let node = turn.past().next().map_or(S1, |call| call.node);
        let seq = turn.nth + 1;
        let op = KvOp::Write(write(1, seq, add("x", &format!("{seq} "))));
        Some(Ask { node, op, after: ms(300) })
    };
    let retries = Retries::new(|ret| matches!(ret, KvRet::NotLeader { .. })).among(&THREE);
    let scenario = stores(4, &THREE).titled("A store with a client that retries").with_delay(DELAY);
    let scenario =
        scenario.client("client", appends).retrying(Retries { pause: ms(60), ..retries });
    Scene::new("retries", ms(50), scenario, ExactlyOnce::default())
        .watching_from(crate::WORDING, &["G-I9 ExactlyOnce"])
        .firing(|timer| *timer == ELECTION)
        .erased()
}

/// Stage 5. Each server takes a snapshot after every two entries.
fn snapshots() -> AnyScene {
    let scenario = stores_of(&THREE, |_| KvConfig { compact_every: Some(2), ..kv(5, &THREE) });
    let scenario = scenario.titled("A store that takes snapshots").with_delay(DELAY);
    Scene::new("snapshots", PACE, scenario, Content::default())
        .watching_from(crate::WORDING, &["G-I12 SnapshotLabel"])
        .asking(&THREE, "write", "Append a letter", |_, nth| {
            KvOp::Write(write(nth + 1, 1, add("x", &letter(nth))))
        })
        .allowing([Fault::Hold, Fault::Copy])
        .firing(|timer| *timer == ELECTION)
        .erased()
}
