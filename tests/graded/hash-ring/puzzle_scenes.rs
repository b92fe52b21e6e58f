//! The scenes of the puzzles in `tests/graded/hash-ring/puzzles`.

use crate::support::*;
use hash_ring::{BackendConfig, Cast, CastConfig, Instance, Msg, Op, RequestId, View};
use live::{AnyScene, Scene};
use node::Addr;
use sim::{Ask, Checker, Event, Scenario, SimTime, Step, Turn, Violation, ms};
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
    Scene::new("watch", ms(150), scenario, NoBlindWait::default())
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

/// Checks the part of B-I7 that holds whatever the reader does: the registry only keeps the
/// watcher's query waiting while both have the same list. A query that follows a reply from before
/// a restart is exempt, because the watcher can't know any better.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct NoBlindWait {
    /// The last query that the registry has answered since its start.
    answered: Option<RequestId>,
    follows_old_answer: bool,
    /// The query being checked, and whether it has reached the registry.
    query: Option<(RequestId, bool)>,
    wrong_since: Option<SimTime>,
}

impl NoBlindWait {
    fn follow(&mut self, step: &Step<'_, Cast>) {
        match (step.node, &step.event) {
            (REGISTRY | WATCHER, Event::Boot | Event::Crash) => *self = Self::default(),
            (WATCHER, Event::Message { msg: Some(Msg::Tell(id, _)), .. }) => {
                self.follows_old_answer = self.answered != Some(*id);
            }
            (WATCHER, Event::Sent { msg: Msg::Ask(id, _), .. }) => {
                let is_judged = !std::mem::take(&mut self.follows_old_answer);
                self.query = is_judged.then_some((*id, false));
            }
            (REGISTRY, Event::Message { from: WATCHER, msg: Some(Msg::Ask(id, _)) }) => {
                self.query = self.query.map(|(query, arrived)| (query, arrived || query == *id));
            }
            (REGISTRY, Event::Sent { to: WATCHER, msg: Msg::Tell(id, _) }) => {
                self.answered = Some(*id);
                self.query.take_if(|(query, _)| query == id);
            }
            _ => {}
        }
    }
}

impl Checker<Cast> for NoBlindWait {
    fn watches_messages(&self) -> bool {
        true
    }

    fn after(&mut self, step: &Step<'_, Cast>) -> Result<(), Violation> {
        self.follow(step);
        let (Some(registry), Some(View::Watcher(watcher))) =
            (catalog(step, REGISTRY), step.view(WATCHER))
        else {
            return Ok(());
        };
        let service = web();
        let differs = !passing(registry, &service).keys().eq(watcher.list.keys());
        if !differs || !matches!(self.query, Some((_, true))) {
            self.wrong_since = None;
            return Ok(());
        }
        if step.now.since(*self.wrong_since.get_or_insert(step.now)) < ms(200) {
            return Ok(());
        }
        let index = registry.indexes.get(&service).map_or(0, |index| index.0);
        let text = format!(
            "the watcher has an old list, but its query is waiting for an index above {}, while the \
             registry is at {index}",
            watcher.index.0
        );
        Err(Violation::new(WATCH, text).at([REGISTRY, WATCHER]))
    }
}
