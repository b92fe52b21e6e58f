//! The scenes of the puzzles in `tests/graded/hash-ring/puzzles`.

use crate::support::*;
use hash_ring::{BackendConfig, Cast, CastConfig, Instance, Op};
use live::{AnyScene, Scene};
use node::Addr;
use sim::{Ask, Scenario, Turn, ms};
use std::time::Duration;

const PACE: Duration = ms(100);
const MAIL: Addr = Addr(4);

const TRUTH: &str = "B-I6 RegistryTruth";
const WATCH: &str = "B-I7 WatchConvergence";

pub fn scenes() -> Vec<AnyScene> {
    vec![heartbeats(), agent(), watch(), two_services()]
}

fn slow(title: &str) -> Scenario<Cast> {
    scene_of(title).with_delay(ms(35)..ms(45)).fifo()
}

/// Sets up a registry, two instances of `web`, and a watcher of that service.
fn watched_backends(title: &str) -> Scenario<Cast> {
    let scenario = with_watcher(with_registry(slow(title), blocking()), WATCHER);
    let scenario = with_backend(with_backend(scenario, WEB1, REGISTRY), WEB2, REGISTRY);
    scenario.configured(|_, cfg| {
        if let CastConfig::Watcher(cfg) = cfg {
            cfg.patience = ms(120);
        }
    })
}

/// Stage 4.
fn heartbeats() -> AnyScene {
    let scenario = with_registry(slow("Two instances send heartbeats"), plain());
    let scenario = with_backend(with_backend(scenario, WEB1, REGISTRY), WEB2, REGISTRY);
    Scene::new("heartbeats", PACE, scenario, RegistryTruth::of(REGISTRY).unhurried())
        .watching_from(crate::WORDING, &[TRUTH])
        .erased()
}

/// Stage 4. The program only registers once, so it can't be the reason that an instance reappears.
fn agent() -> AnyScene {
    let scenario = with_agent(with_registry(slow("A registry and an agent"), plain()), AGENT);
    let scenario = scenario.client("web-1", |turn: &Turn<'_, Cast>| {
        let op = if turn.nth == 0 { register(WEB1) } else { beat(WEB1) };
        Some(Ask { node: AGENT, op, after: BEAT })
    });
    Scene::new("agent", PACE, scenario, RegistryTruth::of(REGISTRY).unhurried())
        .watching_from(crate::WORDING, &[TRUTH])
        .asking(&[AGENT], "register", "Register web-1", |_, _| register(WEB1))
        .asking(&[AGENT, REGISTRY], "deregister", "Deregister web-1", |_, _| deregister(WEB1))
        .erased()
}

/// Stage 5.
fn watch() -> AnyScene {
    let scenario = watched_backends("A watcher follows the registry");
    Scene::new("watch", ms(150), scenario, NoBlindWait::of(REGISTRY, WATCHER, web()))
        .watching_from(crate::WORDING, &[WATCH])
        .asking(&[WEB1, WEB2], "leave", "Deregister", |_, _| Op::Registered(false))
        .asking(&[WEB1, WEB2], "join", "Register", |_, _| Op::Registered(true))
        .erased()
}

/// Stage 5.
fn two_services() -> AnyScene {
    let instance = Instance::new("mail-1", "mail", MAIL);
    let mail = BackendConfig { instance, registry: REGISTRY, check: check(), beat_every: BEAT };
    let scenario = watched_backends("A watcher of one of two services");
    let scenario = scenario.node(MAIL, "mail-1", "backend", CastConfig::Backend(mail));
    Scene::new("two-services", PACE, scenario, WakeUps::of(REGISTRY, web()).unhurried())
        .watching_from(crate::WORDING, &[WATCH])
        .asking(&[WEB1, WEB2, MAIL], "leave", "Deregister", |_, _| Op::Registered(false))
        .asking(&[WEB1, WEB2, MAIL], "join", "Register", |_, _| Op::Registered(true))
        .erased()
}
