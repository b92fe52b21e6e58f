//! The whole lab at once: a registry, three agents, backends, watchers, two balancers, programs
//! that move, an operator, and clients of a lock.
//!
//! After the faults, each program stays as it is. In the last half second, all lists must be right.
//! Shrinking can leave out the heartbeats that this needs, so replay a failure without `LAB_KEEP`.

use crate::checkers::{Handled, Lists, OneHolder, TrueAnswers};
use crate::support::*;
use hash_ring::*;
use lab_proofs::Mix;
use node::Addr;
use sim::{Ask, FaultKind, Faults, Scenario, SimTime, Turn, grade, ms};
use std::num::NonZeroU32;
use std::time::Duration;

const AGENTS: [Addr; 3] = [AGENT, Addr(22), Addr(23)];
/// The nodes at which a program can register.
const REGISTRARS: [Addr; 4] = [AGENTS[0], AGENTS[1], AGENTS[2], REGISTRY];
/// A second process with the id `web-3`. It replaces the first one if that crashes forever.
const SUCCESSOR: Addr = Addr(4);
/// The end of the faults.
const HORIZON: Duration = ms(3_000);
/// The time for all repairs after the last late message: a backend registers again within 2 s, and
/// a watcher notices a lost query within 1.3 s.
const REPAIRS: Duration = ms(4_000);

#[test]
fn everything_at_once() {
    grade("B-I6 RegistryTruth", |t| {
        let checkers = (Lists::default(), Handled::default(), TrueAnswers, OneHolder);
        t.judge(&lab_proofs::scenarios(everything), checkers, lab_proofs::RUNS);
    });
}

fn everything(mix: &mut Mix) -> Scenario<Cast> {
    let faults =
        Faults { amnesia: mix.rate(0.03), node_gone: 0.7, ..mix.faults(&[TRY, SYNC, TTL, WAIT]) };
    // A balancer reaches a backend over a connection, which delivers a request at most once.
    let faults = faults.only(FaultKind::Duplicate, &REGISTRARS).only(FaultKind::NodeGone, &[WEB3]);
    let calm = faults.late_by.end + REPAIRS;
    let settled = SimTime(0) + HORIZON + calm;

    let mut scene = nodes(mix).with_delay(mix.one_of(&[ms(1)..ms(5), ms(15)..ms(20)]));
    for name in ["mail-1", "mail-2"] {
        scene = moves(scene, name, mix);
    }
    scene = registers_without_a_check(scene, mix.one_of(&AGENTS));
    scene = fails_sometimes(fails_sometimes(scene, WEB1), WEB2);
    scene = locks(locks(operates(scene)));
    scene = requests(requests(scene, FRONT, settled), SECOND, settled);
    scene
        .patience(ms(300))
        .with_faults(faults)
        .lasting(HORIZON, calm + ms(550))
        .asking_after_faults(calm + ms(500))
        .may_stay_unanswered()
        .must_succeed(0.5, |ret| matches!(ret, Ret::Served { .. } | Ret::Told(Reply::Done)))
}

fn nodes(mix: &mut Mix) -> Scenario<Cast> {
    let registry = CatalogConfig {
        // Without blocking queries, the watchers poll without a pause, which makes a run slow.
        blocking: mix.one_of(&[false, true, true, true, true, true, true, true]),
        snapshot_every: mix.one_of(&[None, Some(ms(150)), Some(ms(1_000))]),
        forget_after: mix.one_of(&[ms(500), CatalogConfig::default().forget_after]),
    };
    let mut scene = with_registry(scene_of("Everything at once"), registry);
    scene = AGENTS.into_iter().fold(scene, with_agent);
    let check = some_check(mix);
    for (addr, named_after) in [(WEB1, WEB1), (WEB2, WEB2), (WEB3, WEB3), (SUCCESSOR, WEB3)] {
        let instance =
            Instance { id: id(named_after), weight: mix.one_of(&[1, 3]), ..instance(addr) };
        let (registry, check) = (mix.one_of(&REGISTRARS), check.clone());
        let cfg = BackendConfig { instance, registry, check, beat_every: BEAT };
        scene =
            scene.node(addr, format!("backend {}", addr.0), "backend", CastConfig::Backend(cfg));
    }
    for addr in [WATCHER, OTHER] {
        let cfg = WatcherConfig { service: "mail".into(), ..watching() };
        scene =
            scene.node(addr, format!("watcher {}", addr.0), "watcher", CastConfig::Watcher(cfg));
    }
    let balancer = BalancerConfig {
        points: NonZeroU32::new(mix.one_of(&[1, 20])).expect("it is not 0"),
        epsilon_permille: mix.one_of(&[0, 250]),
        overflow: mix.one_of(&[Overflow::Clockwise, Overflow::RandomJump]),
        tries: mix.one_of(&[1, 3]),
        eject_after: mix.one_of(&[1, 3]),
        ..balancing()
    };
    with_front(with_front(scene, FRONT, balancer.clone()), SECOND, balancer)
}

fn some_check(mix: &mut Mix) -> CheckSpec {
    CheckSpec {
        initial: mix.one_of(&[Status::Critical, Status::Passing]),
        success_before_passing: mix.one_of(&[1, 2]),
        deregister_critical_service_after: mix.one_of(&[None, Some(ms(400)), Some(REAP)]),
        ..check()
    }
}

fn is_calm(turn: &Turn<'_, Cast>) -> bool {
    turn.now >= SimTime(0) + HORIZON
}

fn up_to(turn: &Turn<'_, Cast>, millis: u64) -> Duration {
    ms(1 + turn.draw.again(9).below(millis))
}

/// An instance of `mail` at a port that it has never had.
fn at_a_new_port(turn: &Turn<'_, Cast>, name: &str) -> Instance {
    Instance::new(name, "mail", Addr(1_000 + turn.nth as u32))
}

/// A program that sends heartbeats, and registers again when it is unknown. It also falls silent,
/// deregisters, ends for good, and starts at another address without deregistering the old one.
fn moves(scene: Scenario<Cast>, name: &'static str, mix: &mut Mix) -> Scenario<Cast> {
    let (check, beat_every) = (some_check(mix), mix.one_of(&[ms(15), BEAT, BEAT]));
    let turns_per_move = mix.one_of(&[4, 30]);
    scene.client(name, move |turn| {
        let id = Member::new(name);
        let report = |report| Op::Ask(Request::Update { id: id.clone(), report });
        let wish = turn.past().find(|call| !matches!(call.op, Op::Ask(Request::Update { .. })));
        let running = wish.filter(|call| matches!(call.op, Op::Ask(Request::Register { .. })));
        let stays = is_calm(turn) || turn.draw.below(turns_per_move) > 0;
        let Some(registration) = running.filter(|_| stays) else {
            let op = register_as(at_a_new_port(turn, name), check.clone());
            let start = Ask { node: *turn.one_of(1, &REGISTRARS), op, after: up_to(turn, 200) };
            return (!is_calm(turn)).then_some(start);
        };
        let is_known = turn.last_answer() == Some(&Ret::Told(Reply::Done));
        // Without an agent, the program itself must repair what the registry forgets.
        let repeats = registration.node == REGISTRY && turn.now > registration.asked + ms(500);
        let (op, after) = match turn.draw.again(2).below(100) {
            _ if !is_known || repeats => (registration.op.clone(), ms(5)),
            _ if is_calm(turn) => (report(Report::Pass), beat_every),
            0 => return None,
            1..=3 => (Op::Ask(Request::Deregister { id, by: By::Program }), beat_every),
            4..=6 => (report(Report::Pass), up_to(turn, 2_000)),
            7..=12 => (report(*turn.one_of(3, &[Report::Warn, Report::Fail])), beat_every),
            _ => (report(Report::Pass), beat_every),
        };
        Some(Ask { node: registration.node, op, after })
    })
}

/// A program that relies on its agent: it repeats only a request that got no answer.
fn registers_without_a_check(scene: Scenario<Cast>, agent: Addr) -> Scenario<Cast> {
    scene.client(UNCHECKED, move |turn| {
        let (id, by) = (Member::new(UNCHECKED), By::Program);
        let request = match (turn.past().next(), turn.draw.below(4)) {
            (Some(last), _) if !last.done => {
                return Some(Ask { node: agent, op: last.op.clone(), after: ms(5) });
            }
            _ if is_calm(turn) => return None,
            (_, 0) => Request::Deregister { id, by },
            (_, 1) => Request::Update { id, report: Report::Pass },
            _ => Request::Register { instance: at_a_new_port(turn, UNCHECKED), check: None, by },
        };
        Some(Ask { node: agent, op: Op::Ask(request), after: up_to(turn, 600) })
    })
}

/// The id of the instance without a check.
pub const UNCHECKED: &str = "mail-unchecked";

/// A backend stops answering, refuses connections or leaves. It recovers when the faults end.
fn fails_sometimes(scene: Scenario<Cast>, node: Addr) -> Scenario<Cast> {
    let recoveries = [Op::Answering(Answering::Yes), Op::Registered(true)];
    let failures = [
        Op::Answering(Answering::Silent),
        Op::Answering(Answering::Refusing),
        Op::Registered(false),
    ];
    scene.client(format!("faults of {}", id(node)), move |turn| {
        let recovers = is_calm(turn) || turn.draw.below(3) > 0;
        let op =
            if recovers { &recoveries[turn.nth as usize % 2] } else { turn.one_of(1, &failures) };
        let ask = Ask { node, op: op.clone(), after: up_to(turn, 300) };
        (turn.now < SimTime(0) + HORIZON + ms(1_000)).then_some(ask)
    })
}

/// An operator who removes instances at the registry, and waits for news.
fn operates(scene: Scenario<Cast>) -> Scenario<Cast> {
    scene.client("operator", |turn| {
        let id = Member::new(turn.one_of(1, &["web-1", "web-3", "mail-1", "mail-2"]));
        let (node, op) = match turn.draw.below(6) {
            0 => (WATCHER, Op::Watch),
            1 => (REGISTRY, health(Index(turn.draw.again(2).below(40)), WAIT)),
            2 => (REGISTRY, Op::Ask(Request::Services)),
            3 => (REGISTRY, Op::Ask(Request::WatchSessions)),
            _ => (REGISTRY, Op::Ask(Request::Deregister { id, by: By::Program })),
        };
        (!is_calm(turn)).then(|| Ask { node, op, after: up_to(turn, 400) })
    })
}

/// A client that creates a session, asks for the lock, and renews the session a few times. Then it
/// releases the lock, destroys the session, or just leaves it.
fn locks(scene: Scenario<Cast>) -> Scenario<Cast> {
    scene.client("client of the lock", |turn| {
        let lock = LockName::new("leader");
        let session = turn.past().find_map(|call| match call.answer() {
            Some(Ret::Told(Reply::Session(info))) => Some(info.id),
            _ => None,
        });
        let request = match (turn.nth % 6, session) {
            (1, Some(id)) => Request::Acquire(lock, id),
            (2..=4, Some(id)) => Request::RenewSession(id),
            (5, Some(id)) => {
                let endings =
                    [Request::Release(lock, id), Request::DestroySession(id), Request::Session(id)];
                turn.one_of(1, &endings).clone()
            }
            _ => {
                let checks = turn.one_of(1, &[vec![], vec![], vec![id(WEB1)]]).clone();
                Request::CreateSession(SessionSpec { ttl: Some(TTL), checks, name: String::new() })
            }
        };
        let ask = Ask { node: REGISTRY, op: Op::Ask(request), after: up_to(turn, 150) };
        (!is_calm(turn)).then_some(ask)
    })
}

/// A user of a balancer. Each request has its own key, by which the checkers recognise it.
fn requests(scene: Scenario<Cast>, node: Addr, settled: SimTime) -> Scenario<Cast> {
    scene.client(format!("user of {node}"), move |turn| {
        let op = Op::Get { key: turn.draw.bits(), idempotent: *turn.one_of(1, &[false, true]) };
        let rest = if is_calm(turn) { settled.since(turn.now) } else { Duration::ZERO };
        Some(Ask { node, op, after: rest + up_to(turn, 80) })
    })
}
