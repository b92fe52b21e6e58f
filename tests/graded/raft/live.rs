//! The scenes of the Raft lab's interactive diagrams and puzzles.

pub mod figures;
mod invariants;
mod puzzle_scenes;
mod support {
    mod common;
    pub use common::*;
}

use dist_raft::{Config, Op, Raft, Ret, Timer};
use live::{AnyScene, Fault, Scene};
use node::Addr;
use sim::{Ask, Checker, Scenario, Turn, ms};
use support::*;

const WORDING: &str = include_str!("invariants.md");
const SAFETY: [&str; 7] = [
    "G-I1 ElectionSafety",
    "G-I2 LeaderAppendOnly",
    "G-I3 LogMatching",
    "G-I4 LeaderCompleteness",
    "G-I5 StateMachineSafety",
    "G-I6 Monotonic",
    "G-I7 DurableVote",
];

/// Servers of this stage, on a network that is slow enough to watch.
fn servers(stage: u32, all: &[Addr], title: &str) -> Scenario<Raft> {
    let cfg = Config { heartbeat: ms(70), ..Config::of_stage(stage, all.iter().copied()) };
    with_logs(cfg, all, |_| Vec::new()).titled(title).with_delay(ms(20)..ms(28))
}

/// Adds a client that sends a command now and then, and follows the servers' hints to the leader.
fn writing(scenario: Scenario<Raft>, all: &'static [Addr]) -> Scenario<Raft> {
    let next = move |turn: &Turn<'_, Raft>| {
        let (node, after) = match turn.last_answer() {
            Some(Ret::NotLeader { hint: Some(leader) }) => (*leader, ms(10)),
            Some(Ret::Accepted { .. }) => {
                (turn.past().next()?.node, ms(200 + turn.draw.below(150)))
            }
            _ => (*turn.one_of(1, all), ms(120)),
        };
        Some(Ask { node, op: Op::Propose(format!("x={}", turn.nth).as_str().into()), after })
    };
    let retries = sim::Retries { pause: ms(60), ..sim::Retries::new(|_| false) };
    scenario.client("client", next).retrying(retries.among(all))
}

fn scene(name: &str, scenario: Scenario<Raft>, checker: impl Checker<Raft>) -> Scene<Raft> {
    let all: Vec<Addr> = scenario.places.iter().map(|place| place.addr).collect();
    let write = |_, nth| Op::Propose(format!("y={nth}").as_str().into());
    Scene::new(name, ms(40), scenario, checker)
        .watching_from(WORDING, &SAFETY)
        .asking(&all, "write", "Send it a command", write)
        .allowing([Fault::Hold, Fault::Copy])
        .allowing(all.iter().map(|server| Fault::Stall(*server)))
        .firing(|timer| matches!(timer, Timer::Election))
}

/// Needs only the tasks of stage 1. No server restarts, because without a disk it would forget its
/// vote.
fn elections() -> AnyScene {
    let of_servers = ["crash", "pause", "resume", "fire"];
    let of_network = ["isolate", "rejoin", "cut", "heal", "drop", "hold", "release", "copy"];
    let scenario = servers(1, &FIVE, "Five servers elect a leader");
    Scene::new("elections", ms(40), scenario, <(ElectionSafety, Monotonic)>::default())
        .watching_from(WORDING, &[SAFETY[0], SAFETY[5]])
        .with_facts(
            serde_json::json!({ "without_logs": true, "bugs": ["G7", "G16a", "G16b", "G16c"] }),
        )
        .allowing([Fault::Hold, Fault::Copy])
        .firing(|timer| matches!(timer, Timer::Election))
        .only(&[&of_servers[..], &of_network].concat())
        .erased()
}

/// The first scene is the diagram on the lab's first page.
pub fn scenes() -> Vec<AnyScene> {
    let five = writing(servers(3, &FIVE, "Five Raft servers and a client that writes"), &FIVE);
    [scene("five", five, Safety::default()).erased(), elections()]
        .into_iter()
        .chain(puzzle_scenes::scenes())
        .collect()
}
