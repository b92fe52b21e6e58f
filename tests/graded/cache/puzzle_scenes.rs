//! The scenes of the puzzles in `tests/graded/cache/puzzles`.

use crate::support::cluster::*;
use crate::support::*;
use cache::{Cast, CastConfig, Op};
use live::{AnyScene, Fault, Scene};
use node::Addr;
use sim::{Ask, Scenario, Turn, ms};
use std::time::Duration;

const PACE: Duration = ms(50);
/// How long a server of stage 5 trusts its copies here.
const TRUSTED: Duration = ms(400);

pub fn scenes() -> Vec<AnyScene> {
    vec![race(), popular_row(), short_log()]
}

/// Slows the network down, and lengthens the timeouts to match.
fn slow(scenario: Scenario<Cast>, title: &str) -> Scenario<Cast> {
    scenario.titled(title).with_delay(ms(30)..ms(35)).configured(|_, cfg| match cfg {
        CastConfig::Frontend(cfg) => (cfg.retry_after, cfg.ask_again) = (ms(300), ms(80)),
        CastConfig::Follower(cfg) => (cfg.patience, cfg.trust) = (ms(100), TRUSTED),
        _ => {}
    })
}

/// Adds a client that runs `op` at the time `first`, and again after each `pause`.
fn repeating(
    scenario: Scenario<Cast>,
    node: Addr,
    op: Op,
    [first, pause]: [Duration; 2],
) -> Scenario<Cast> {
    scenario.client(letter(node), move |turn: &Turn<'_, Cast>| {
        Some(Ask { node, op: op.clone(), after: if turn.nth == 0 { first } else { pause } })
    })
}

/// Stage 4. The frontends only read or write when the player tells them to.
fn race() -> AnyScene {
    let scenario = slow(one_cache(&[A, B]), "A reader and a writer");
    Scene::new("race", PACE, scenario, QuiescentCoherence::default())
        .watching_from(crate::WORDING, &["C-I1 QuiescentCoherence"])
        .asking(&[A, B], "read", "Read the row", |_, _| read())
        .asking(&[A, B], "write", "Write the row", |_, _| write())
        .allowing([Fault::Hold])
        .erased()
}

/// Stage 4. A has filled the cache before the others begin.
fn popular_row() -> AnyScene {
    let mut scenario = slow(one_cache(&[A, B, C]), "Three frontends read one row");
    for (frontend, first) in [(A, 1), (B, 230), (C, 270)] {
        scenario = repeating(scenario, frontend, read(), [ms(first), ms(60)]);
    }
    Scene::new("popular-row", PACE, scenario, HerdBound::new(INTERVAL))
        .watching_from(crate::WORDING, &["C-I3 HerdBound"])
        .asking(&[A, B, C], "write", "Write the row", |_, _| write())
        .erased()
}

/// Stage 5. A reads `row` through `left`, and B keeps the log moving with writes of another row.
fn short_log() -> AnyScene {
    let scenario = slow(keeping(strangers(""), 2), "The database's log keeps two commits");
    let scenario = repeating(scenario, A, get(&row()), [ms(150), ms(150)]);
    let scenario = repeating(scenario, B, put(&price()), [ms(300), ms(100)]);
    Scene::new("short-log", ms(100), scenario, BoundedStaleness::new(TRUSTED, 10_000))
        .watching_from(crate::WORDING, &["C-I1 BoundedStaleness"])
        .asking(&[B], "write", "Write row", |_, _| put(&row()))
        .erased()
}
