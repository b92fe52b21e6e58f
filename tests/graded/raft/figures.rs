//! The figure of stage 6.

use dist_raft::{Change, Config, Op, Raft, Ret, Timer, View};
use live::Figure;
use node::Addr;
use serde::Deserialize;
use serde_json::{Value, json};
use sim::{Scenario, Script, ms};
use std::time::Duration;

const S1: Addr = Addr(1);
const S2: Addr = Addr(2);
const S3: Addr = Addr(3);
const S4: Addr = Addr(4);
const VOTERS: [Addr; 4] = [S1, S2, S3, S4];
/// The two sides of the partition.
const SIDES: [&[Addr]; 2] = [&[S1, S2], &[S3, S4]];
/// Enough time for several rounds of messages.
const MOMENT: Duration = ms(20);

pub fn all() -> Vec<Figure> {
    vec![Figure::new("majorities", majorities)]
}

#[derive(Deserialize)]
struct Changes {
    /// Whether S1 removes S4.
    first: bool,
    /// Whether S3 removes S1.
    second: bool,
}

/// S1 begins a change that no server receives. S3 is elected, the network splits, and S3 begins
/// another change. Then each of the two tries to commit on its own side.
fn majorities(Changes { first, second }: Changes) -> Value {
    let blocks = blocks_after_commit();
    live::figure::play(&servers(), |w| {
        fire(w, S1, Timer::Election);
        let committed = view(w, S1).commit_index;
        w.isolate(S1);
        let first_refusal = first.then(|| remove(w, S1, S4)).flatten();
        // S1 must refuse a further change, because it cannot commit the first one.
        let overlaps = first && first_refusal.is_none() && remove(w, S1, S3).is_none();
        w.crash(S1);

        // S2 receives the request for its vote, but no entry of the new term.
        w.fire(S3, &Timer::Election);
        w.run_for(ms(1));
        w.cut_link(S3, S2);
        w.run_for(MOMENT);
        w.heal();
        w.partition(&SIDES);
        let second_refusal = second.then(|| remove(w, S3, S1)).flatten();

        // S1 loses its first election, because S2 has voted for S3 in that term.
        w.restart(S1);
        fire(w, S1, Timer::Election);
        fire(w, S1, Timer::Election);
        let leaders = [(S1, first_refusal), (S3, second_refusal)];
        let sides = leaders.into_iter().zip(SIDES).map(|((leader, refusal), side)| {
            // A follower may need several rounds to catch up.
            for _ in 0..4 {
                fire(w, leader, Timer::Heartbeat);
            }
            let view = view(w, leader);
            json!({
                "leader": leader,
                "reaches": side,
                "voters": view.membership.voters,
                "refusal": refusal,
                "commits": view.commit_index > committed,
            })
        });
        json!({ "sides": Value::from_iter(sides), "overlaps": overlaps, "blocks": blocks })
    })
}

/// Whether S1 refuses a second change although it has committed the first one.
fn blocks_after_commit() -> bool {
    live::figure::play(&servers(), |w| {
        fire(w, S1, Timer::Election);
        let before = view(w, S1).commit_index;
        remove(w, S1, S4);
        view(w, S1).commit_index > before && remove(w, S1, S3).is_some()
    })
}

/// Returns servers whose timers only fire when the script says so, which is why PreVote,
/// CheckQuorum and leases are off.
fn servers() -> Scenario<Raft> {
    let mut scenario = Scenario::new("raft");
    for server in VOTERS {
        let mut config = Config::of_stage(5, VOTERS);
        config.election_timeout = ms(100_000)..ms(200_000);
        config.heartbeat = ms(30_000);
        scenario = scenario.node(server, format!("S{}", server.0), "server", config);
    }
    scenario
}

fn view(w: &Script<Raft>, server: Addr) -> View {
    w.view(server).unwrap_or_default()
}

/// Fires a timer if it is set, and waits for the messages that follow.
fn fire(w: &mut Script<Raft>, server: Addr, timer: Timer) {
    if w.timers(server).contains(&&timer) {
        w.fire(server, &timer);
        w.run_for(MOMENT);
    }
}

/// Asks `leader` to remove a server. Returns its reason if it refuses.
fn remove(w: &mut Script<Raft>, leader: Addr, server: Addr) -> Option<String> {
    let id = w.op(leader, Op::Change(Change::Remove(server)));
    w.run_for(MOMENT);
    match w.answer(id)? {
        Ret::Refused(refusal) => Some(format!("{refusal:?}")),
        Ret::NotLeader { .. } => Some("NotLeader".to_owned()),
        _ => None,
    }
}
