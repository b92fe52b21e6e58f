//! The scenes of the puzzles in `tests/graded/message-log/puzzles`.

use crate::support::*;
use dist_message_log::{Batching, Cast, CastConfig, Op, ProducerId, Record, View};
use live::{AnyScene, Fault, Scene};
use sim::{Ask, Checker, Scenario, Step, Turn, Violation, ms};
use std::time::Duration;

const ONCE_APPEND: &str = "E-I5 OnceAppend";

pub fn scenes() -> Vec<AnyScene> {
    vec![producer(), three_brokers(), group(), idempotent()]
}

/// Slows the network down, and lengthens the timeouts to match.
fn slow(scenario: Scenario<Cast>, title: &str) -> Scenario<Cast> {
    scenario.titled(title).with_delay(ms(30)..ms(35)).configured(|_, cfg| match cfg {
        CastConfig::Producer(cfg) => cfg.retry_after = ms(120),
        CastConfig::Controller(cfg) => cfg.session = ms(400),
        CastConfig::Replica(cfg) => {
            (cfg.retry_after, cfg.heartbeat, cfg.lag_max) = (ms(150), ms(150), ms(400));
        }
        CastConfig::Member(cfg) => {
            (cfg.retry_after, cfg.heartbeat, cfg.session) = (ms(200), ms(150), ms(400));
            (cfg.auto_commit, cfg.poll_for, cfg.max_records) = (Some(ms(600)), ms(300), 1);
            // A member would otherwise leave the group by itself after a long pause.
            cfg.max_poll = ms(60_000);
        }
        _ => {}
    })
}

/// Stage 2. Each record is a batch, and one batch is in flight at a time.
fn producer() -> AnyScene {
    let batching = Batching { records: 1, linger: Duration::ZERO, in_flight: 1 };
    let scenario = slow(producing(2, 1, batching), "A producer and a broker");
    let order = |_, nth| Op::Send(Record::of(&format!("order {}", nth + 1)));
    Scene::new("producer", ms(40), scenario, SendOrder::default())
        .watching_from(crate::WORDING, &["E-I11 SendOrder"])
        .asking(&[PRODUCER], "send", "Send the next order", order)
        .erased()
}

/// Stages 3 and 4. The brokers only append a record when the player tells them to.
fn three_brokers() -> AnyScene {
    let all = [S1, S2, S3];
    let scenario = slow(lively(4, 2, &all), "Three brokers and a controller");
    Scene::new("payments", ms(80), scenario, Committed::default())
        .watching_from(crate::WORDING, &["E-I1 CommittedDurable"])
        .asking(&all, "pay", "Append a payment", |_, nth| produce(&format!("pay {}", 4711 + nth)))
        .sparing(&[CONTROLLER])
        .erased()
}

/// Stage 5. Each record is a batch, and several batches can be in flight.
fn idempotent() -> AnyScene {
    let batching = Batching { records: 1, linger: Duration::ZERO, in_flight: 5 };
    let scenario = slow(producing(5, 1, batching), "An idempotent producer and a broker");
    let scenario = scenario.configured(|_, cfg| {
        if let CastConfig::Producer(cfg) = cfg {
            cfg.idempotent = Some(ProducerId(7));
        }
    });
    let order = |_, nth| Op::Send(Record::of(&format!("order {}", nth + 1)));
    Scene::new("idempotent", ms(25), scenario, NoDuplicate)
        .watching_from(crate::WORDING, &[ONCE_APPEND])
        .asking(&[PRODUCER], "send", "Send the next order", order)
        .allowing([Fault::Hold])
        .erased()
}

/// Compares the records of a log, because a renumbered batch has valid sequence numbers.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct NoDuplicate;

impl Checker<Cast> for NoDuplicate {
    fn after(&mut self, step: &Step<'_, Cast>) -> Result<(), Violation> {
        let Some(View::Replica(broker)) = step.stepped() else { return Ok(()) };
        let records = broker.log.iter().flat_map(|batch| batch.records().unwrap_or_default());
        let mut seen = sim::internal::Set::new();
        for value in records.filter_map(|record| record.value) {
            if !seen.insert(value.to_string()) {
                let text = format!("the log has {value} twice");
                return Err(Violation::new(ONCE_APPEND, text).at([step.node]));
            }
        }
        Ok(())
    }
}

/// Stage 6. There is one partition, so B has work only when it replaces A. A is always a little
/// behind the producer, so it has something to commit at any time.
fn group() -> AnyScene {
    let mut scenario = slow(consuming(&[A, B], 1), "Two members and one partition");
    for (node, first) in [(A, 1), (B, 60)] {
        scenario = scenario.client(letter(node), move |turn: &Turn<'_, Cast>| {
            Some(Ask { node, op: Op::Poll, after: ms(if turn.nth == 0 { first } else { 150 }) })
        });
    }
    let scenario = scenario.client("producer", |turn: &Turn<'_, Cast>| {
        Some(Ask { node: S1, op: produce(&format!("order {}", turn.nth)), after: ms(150) })
    });
    Scene::new("takeover", ms(150), scenario, OneOwner::default())
        .watching_from(crate::WORDING, &["E-I6 GroupFence"])
        // The lab's coordinator stands in for a replicated one.
        .sparing(&[COORDINATOR])
        .erased()
}
