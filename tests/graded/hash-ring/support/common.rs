//! Shared helpers for the graded tests of stages 4 to 6: nodes, requests, and labels for traces.

#![allow(dead_code, unused_imports, unreachable_patterns)]

mod labels;
mod runs;
mod steps;

pub use super::super::invariants::*;
pub use runs::*;
pub use steps::*;

use hash_ring::{
    AgentConfig, AgentName, BackendConfig, BalancerConfig, BudgetConfig, By, Cast, CastConfig,
    CatalogConfig, CheckSpec, FrontConfig, Instance, Member, Op, Reply, Report, Request, Ret,
    Service, WatcherConfig,
};
use labels::show;
use node::Addr;
use sim::{Scenario, ms};
use std::time::Duration;

/// The backends or programs.
pub const WEB1: Addr = Addr(1);
pub const WEB2: Addr = Addr(2);
pub const WEB3: Addr = Addr(3);
pub const WEBS: [Addr; 3] = [WEB1, WEB2, WEB3];
/// The registry.
pub const REGISTRY: Addr = Addr(10);
/// The agent of a machine.
pub const AGENT: Addr = Addr(21);
/// Two watchers.
pub const WATCHER: Addr = Addr(31);
pub const OTHER: Addr = Addr(32);
/// Two proxies with their balancers.
pub const FRONT: Addr = Addr(41);
pub const SECOND: Addr = Addr(42);

/// How long an instance can be silent before a heartbeat counts as missed.
pub const TTL: Duration = ms(300);
/// How often a program sends a heartbeat.
pub const BEAT: Duration = ms(100);
/// How long an instance can be critical before it's removed.
pub const REAP: Duration = ms(1_000);
/// How often an agent syncs with the registry.
pub const SYNC: Duration = ms(200);
/// The time limit of a watcher's query.
pub const WAIT: Duration = ms(800);

/// Returns the service that all these tests use.
pub fn web() -> Service {
    Service::new("web")
}
/// Returns the instance on node `addr`, such as `web-1` on node 1.
pub fn instance(addr: Addr) -> Instance {
    Instance::new(&format!("web-{}", addr.0), "web", addr)
}
/// Returns the ID of the instance on node `addr`.
pub fn id(addr: Addr) -> Member {
    instance(addr).id
}

/// Returns the default health check. An instance is passing after one good heartbeat, critical
/// after two missed ones, and removed one second later.
pub fn check() -> CheckSpec {
    CheckSpec {
        failures_before_warning: 2,
        failures_before_critical: 2,
        deregister_critical_service_after: Some(REAP),
        ..CheckSpec::ttl(TTL)
    }
}

/// Returns an operation that registers the instance on node `addr`.
pub fn register(addr: Addr) -> Op {
    register_as(instance(addr), check())
}
pub fn register_as(instance: Instance, check: CheckSpec) -> Op {
    Op::Ask(Request::Register { instance, check: Some(check), by: By::Program })
}
pub fn deregister(addr: Addr) -> Op {
    Op::Ask(Request::Deregister { id: id(addr), by: By::Program })
}
pub fn beat(addr: Addr) -> Op {
    report(addr, Report::Pass)
}
pub fn report(addr: Addr, report: Report) -> Op {
    Op::Ask(Request::Update { id: id(addr), report })
}

/// Creates a scenario with no nodes. A message takes 1 ms, and clocks drift by up to 1%.
pub fn scene_of(title: &str) -> Scenario<Cast> {
    Scenario::new("hash-ring").showing_fields().titled(title).shown(show()).success(is_success)
}

/// Whether the request had an effect: something was registered, found or answered.
fn is_success(ret: &Ret) -> bool {
    match ret {
        Ret::Told(Reply::Instances { list, .. }) | Ret::Now(list) => !list.is_empty(),
        Ret::Told(reply) => matches!(reply, Reply::Done | Reply::Session(_)),
        Ret::Served { .. } => true,
        Ret::Failed(_) | Ret::Done | Ret::NotHere => false,
    }
}

/// Adds the registry.
pub fn with_registry(scene: Scenario<Cast>, cfg: CatalogConfig) -> Scenario<Cast> {
    scene.node(REGISTRY, "registry", "registry", CastConfig::Catalog(cfg))
}
/// Configures a registry without blocking queries, for stage 4.
pub fn plain() -> CatalogConfig {
    CatalogConfig { blocking: false, ..CatalogConfig::default() }
}
/// Configures a registry with blocking queries, for stage 5.
pub fn blocking() -> CatalogConfig {
    CatalogConfig::default()
}
/// Configures a registry with blocking queries and periodic snapshots.
pub fn with_snapshots(every: Duration) -> CatalogConfig {
    CatalogConfig { snapshot_every: Some(every), ..CatalogConfig::default() }
}

/// Adds an agent.
pub fn with_agent(scene: Scenario<Cast>, addr: Addr) -> Scenario<Cast> {
    let cfg = AgentConfig {
        name: AgentName::new(format!("machine-{}", addr.0)),
        catalog: REGISTRY,
        sync_every: SYNC,
    };
    scene.node(addr, "agent", "agent", CastConfig::Agent(cfg))
}

/// Adds a program that registers itself at `registry` and sends heartbeats.
pub fn with_backend(scene: Scenario<Cast>, addr: Addr, registry: Addr) -> Scenario<Cast> {
    checked_backend(scene, addr, registry, check())
}
/// Adds a program like [`with_backend`] does, but with a custom health check.
pub fn checked_backend(
    scene: Scenario<Cast>,
    addr: Addr,
    registry: Addr,
    check: CheckSpec,
) -> Scenario<Cast> {
    let cfg = BackendConfig { instance: instance(addr), registry, check, beat_every: BEAT };
    let name = format!("web-{}", addr.0);
    scene.node(addr, name, "backend", CastConfig::Backend(cfg))
}

/// The configuration of the watchers.
pub fn watching() -> WatcherConfig {
    WatcherConfig {
        wait: WAIT,
        patience: ms(50),
        backoff: ms(50),
        backoff_max: ms(400),
        ..WatcherConfig::new(REGISTRY, web())
    }
}

/// Adds a watcher.
pub fn with_watcher(scene: Scenario<Cast>, addr: Addr) -> Scenario<Cast> {
    let name = if addr == WATCHER { "watcher" } else { "other watcher" };
    scene.node(addr, name, "watcher", CastConfig::Watcher(watching()))
}

/// The configuration of the balancers.
pub fn balancing() -> BalancerConfig {
    BalancerConfig {
        epsilon_permille: 250,
        eject_after: 3,
        probe_every: ms(200),
        tries: 3,
        budget: BudgetConfig { window: ms(1_000), percent: 10, reserve: 5 },
        ..BalancerConfig::new(watching())
    }
}
/// How long a try may go unanswered before it fails.
pub const TRY: Duration = ms(50);

/// Adds a proxy.
pub fn with_front(scene: Scenario<Cast>, addr: Addr, balancer: BalancerConfig) -> Scenario<Cast> {
    let cfg = FrontConfig { balancer, try_timeout: TRY };
    let name = if addr == FRONT { "balancer" } else { "other balancer" };
    scene.node(addr, name, "balancer", CastConfig::Front(cfg))
}

/// Stage 4: just a registry, which the script sends requests to.
pub fn alone() -> Scenario<Cast> {
    with_registry(scene_of("A registry"), plain())
}
/// Stage 4: a registry and an agent. The script stands in for the programs.
pub fn on_a_machine() -> Scenario<Cast> {
    with_agent(with_registry(scene_of("A registry and an agent"), plain()), AGENT)
}
/// Stage 5: a registry and a watcher. The script stands in for the programs.
pub fn watched(cfg: CatalogConfig) -> Scenario<Cast> {
    let scene = with_registry(scene_of("A registry and a watcher"), cfg);
    with_watcher(scene, WATCHER).may_stay_unanswered()
}
/// Stage 6: a registry, three backends that register there, and a balancer.
pub fn balanced(cfg: CatalogConfig, balancer: BalancerConfig) -> Scenario<Cast> {
    let scene = with_registry(scene_of("Three backends behind a balancer"), cfg);
    let scene = WEBS.into_iter().fold(scene, |scene, addr| with_backend(scene, addr, REGISTRY));
    with_front(scene, FRONT, balancer)
}
