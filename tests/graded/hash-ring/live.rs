//! The scenes of the hash-ring lab's interactive diagrams and puzzles.

pub mod figures;
mod invariants;
mod puzzle_scenes;
mod support {
    mod common;
    pub use common::*;
}

use hash_ring::{BalancerConfig, Cast, Op, Ring};
use live::{AnyScene, Fault, Scene};
use serde_json::{Value, json};
use sim::{Ask, Scenario, Turn, ms};
use std::num::NonZeroU32;
use std::time::Duration;
use support::*;

const WORDING: &str = include_str!("invariants.md");
/// The number of distinct keys that users request.
const KEYS: u64 = 12;

const CAPACITY: &str = "B-I4 Capacity";
const REGISTRY_TRUTH: &str = "B-I6 RegistryTruth";
const SAFE_RETRY: &str = "B-I9 SafeRetry";

/// Configures a balancer with few enough points that the reader can see each one.
fn balancer() -> BalancerConfig {
    BalancerConfig { points: NonZeroU32::new(5).expect("it is not 0"), ..balancing() }
}

/// Describes the ring's points and the keys for the diagram. `at` is a position as a fraction of
/// the circle, and `label` is the key's name in calls and messages.
fn ring(cfg: &BalancerConfig, scenario: &Scenario<Cast>) -> Value {
    let fraction = |position: u64| position as f64 / cfg.space.positions() as f64;
    let mut ring = Ring::new(cfg.space, cfg.points);
    for backend in WEBS {
        ring.insert(id(backend), 1);
    }

    let points = ring.points().map(|point| {
        let node = WEBS.into_iter().find(|backend| id(*backend) == point.member);
        json!({
            "member": point.member,
            "node": node.map(|node| node.0),
            "at": fraction(point.position),
        })
    });
    let keys = (0..KEYS).map(|key| {
        let request = (scenario.show.op)(&get(key));
        json!({
            "label": request.rsplit(' ').next(),
            "at": fraction(cfg.space.position(spread(key))),
        })
    });

    json!({ "points": points.collect::<Vec<_>>(), "keys": keys.collect::<Vec<_>>() })
}

/// Adds a user who keeps requesting random keys. Also shortens the health check's TTL, so that a
/// crashed backend's keys move soon.
fn browsing(scenario: Scenario<Cast>) -> Scenario<Cast> {
    let scenario = scenario.configured(|_, cfg| {
        if let hash_ring::CastConfig::Backend(cfg) = cfg {
            cfg.beat_every = ms(70);
            cfg.check = hash_ring::CheckSpec::ttl(ms(110));
        }
    });

    scenario.client("user", |turn: &Turn<'_, Cast>| {
        let after = ms(if turn.nth == 0 { 60 } else { 15 + turn.draw.below(30) });
        Some(Ask { node: FRONT, op: get(turn.draw.again(1).below(KEYS)), after })
    })
}

fn scene(name: &str, scenario: Scenario<Cast>) -> AnyScene {
    // The reader can delay a message or a node for as long as they like.
    let members = OnlyMembers::of(REGISTRY, web(), Duration::from_secs(3_600));
    let checkers = (
        Capacity::of(balancer().epsilon_permille),
        members,
        RegistryTruth::of(REGISTRY).unhurried(),
    );
    let facts = ring(&balancer(), &scenario);

    Scene::new(name, ms(25), scenario.with_delay(ms(14)..ms(18)), checkers)
        .watching_from(WORDING, &[CAPACITY, REGISTRY_TRUTH, SAFE_RETRY])
        .with_facts(facts)
        .asking(&[FRONT], "get", "Request the next key", |_, nth| get(nth % KEYS))
        .asking(&[FRONT], "hot", "Request the hot key", |_, _| get(0))
        .asking(&WEBS, "leave", "Deregister", |_, _| Op::Registered(false))
        .asking(&WEBS, "join", "Register", |_, _| Op::Registered(true))
        .allowing([Fault::Hold])
        .erased()
}

/// Returns all the scenes, starting with the diagram on the lab's first page.
pub fn scenes() -> Vec<AnyScene> {
    [scene("browsing", browsing(balanced(blocking(), balancer())))]
        .into_iter()
        .chain(puzzle_scenes::scenes())
        .collect()
}
