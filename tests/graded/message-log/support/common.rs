//! The nodes, operations and scenarios that the message log's tests share.

#![allow(dead_code, unused_imports, unreachable_patterns)]

pub mod batches;
pub mod brokers;
pub mod files;
mod labels;
pub mod members;

pub use super::super::invariants::*;

use dist_message_log::{
    Acks, Batch, Batching, Cast, CastConfig, ControllerConfig, LeaderEpoch, MemberConfig, Offset,
    Op, Partition, ProducerConfig, Record, ReplicaConfig, ReplicaView, Reply, Request, Ret, View,
};
use labels::show;
use node::Addr;
use sim::{Scenario, Script, ms};
use std::time::Duration;

/// The brokers.
pub const S1: Addr = Addr(1);
pub const S2: Addr = Addr(2);
pub const S3: Addr = Addr(3);
pub const CONTROLLER: Addr = Addr(10);
pub const PRODUCER: Addr = Addr(20);
pub const COORDINATOR: Addr = Addr(30);
/// The members of a consumer group.
pub const A: Addr = Addr(41);
pub const B: Addr = Addr(42);
pub const C: Addr = Addr(43);

/// Longer than any script.
const NEVER: Duration = ms(3_600_000);

/// Returns an empty scenario for this lab.
pub fn scene(title: &str) -> Scenario<Cast> {
    let good = |ret: &Ret| match ret {
        Ret::Reply(Reply::Produced { .. } | Reply::Records { .. }) | Ret::Sent { .. } => true,
        Ret::Polled(records) => !records.is_empty(),
        _ => false,
    };
    Scenario::new("message-log").showing_fields().titled(title).shown(show()).success(good)
}

/// Adds a broker.
fn with_broker(scene: Scenario<Cast>, broker: Addr, cfg: ReplicaConfig) -> Scenario<Cast> {
    scene.node(broker, format!("broker {}", broker.0), "broker", CastConfig::Replica(cfg))
}

/// Returns a scenario with a single broker, which leads without a controller.
pub fn alone(stage: u32) -> Scenario<Cast> {
    with_broker(scene("one broker"), S1, ReplicaConfig::of_stage(stage, None))
}

/// Returns a scenario with the controller, which starts first, and the brokers `all`. The first
/// broker leads after 3 ms.
///
/// Heartbeat and session timers only fire when a script fires them. Followers retry after 20 ms,
/// and fall out of sync after 100 ms.
pub fn brokers(stage: u32, min_insync: usize, all: &[Addr]) -> Scenario<Cast> {
    cluster(stage, min_insync, all, LeaderEpoch(0)).configured(|_, cfg| match cfg {
        CastConfig::Replica(cfg) => cfg.heartbeat = NEVER,
        CastConfig::Controller(cfg) => cfg.session = NEVER,
        _ => {}
    })
}

/// Returns a stage 4 scenario whose brokers start with `logs`. Each log is given as its records'
/// leader epochs, with one record per batch. A record's value is derived from its offset and epoch.
pub fn with_logs(min_insync: usize, logs: &[(Addr, &[u32])]) -> Scenario<Cast> {
    let all: Vec<Addr> = logs.iter().map(|(broker, _)| *broker).collect();
    let last = logs.iter().flat_map(|(_, epochs)| epochs.iter()).max();
    let last = LeaderEpoch(last.copied().unwrap_or(0));
    brokers(4, min_insync, &all).configured(|addr, cfg| match cfg {
        CastConfig::Replica(cfg) => {
            let log = logs.iter().find(|(broker, _)| *broker == addr);
            cfg.log.initial = log.map(|(_, epochs)| log_of(epochs)).unwrap_or_default();
        }
        CastConfig::Controller(cfg) => cfg.leader_epoch = last,
        _ => {}
    })
}

/// A log with one record for each of these leader epochs.
pub fn log_of(epochs: &[u32]) -> Vec<Batch> {
    let records = epochs.iter().zip(0..).map(|(epoch, offset)| {
        let batch = Batch::of(&[Record::of(&format!("{offset} of epoch {epoch}"))]);
        batch.placed(Offset(offset), LeaderEpoch(*epoch))
    });
    records.collect()
}

/// Like [`brokers`], but heartbeat and session timers fire by themselves, as random runs need.
pub fn lively(stage: u32, min_insync: usize, all: &[Addr]) -> Scenario<Cast> {
    cluster(stage, min_insync, all, LeaderEpoch(0))
}

fn cluster(stage: u32, min_insync: usize, all: &[Addr], epoch: LeaderEpoch) -> Scenario<Cast> {
    let controller = CastConfig::Controller(ControllerConfig {
        replicas: all.to_vec(),
        min_insync,
        session: ms(200),
        leader_epoch: epoch,
    });
    let title = format!("a controller and {} brokers", all.len());
    let scene = scene(&title).node(CONTROLLER, "controller", "controller", controller);
    all.iter().fold(scene, |scene, broker| {
        with_broker(scene, *broker, ReplicaConfig::of_stage(stage, Some(CONTROLLER)))
    })
}

/// Returns a scenario with a producer, and one unreplicated broker per partition.
pub fn producing(stage: u32, partitions: u32, batching: Batching) -> Scenario<Cast> {
    let producer = CastConfig::Producer(ProducerConfig {
        brokers: (1..=partitions).map(|n| vec![Addr(n)]).collect(),
        partitions,
        acks: Acks::All,
        batching,
        retry_after: ms(50),
        idempotent: None,
    });
    let title = format!("a producer and {partitions} partitions");
    let scene = scene(&title).node(PRODUCER, "producer", "producer", producer);
    partitioned(scene, stage, partitions)
}

/// Adds a broker for each partition, starting with [`S1`].
fn partitioned(scene: Scenario<Cast>, stage: u32, partitions: u32) -> Scenario<Cast> {
    (1..=partitions).fold(scene, |scene, n| {
        let cfg = CastConfig::Replica(ReplicaConfig::of_stage(stage, None));
        scene.node(Addr(n), format!("partition {}", n - 1), "broker", cfg)
    })
}

/// The members of a consumer group, their coordinator, and a broker for each partition. A member
/// commits every 100 ms.
pub fn consuming(members: &[Addr], partitions: u32) -> Scenario<Cast> {
    let title = format!("a consumer group with {} members", members.len());
    let scene = members.iter().fold(scene(&title), |scene, member| {
        let cfg = CastConfig::Member(MemberConfig {
            coordinator: COORDINATOR,
            topic: "orders".into(),
            brokers: (1..=partitions).map(Addr).collect(),
            session: SESSION,
            rebalance: ms(2_000),
            max_poll: MAX_POLL,
            heartbeat: HEARTBEAT,
            auto_commit: Some(ms(100)),
            retry_after: ms(50),
            poll_for: ms(100),
            max_records: 5,
        });
        scene.node(*member, format!("member {}", letter(*member)), "member", cfg)
    });
    let scene = scene.node(COORDINATOR, "coordinator", "coordinator", CastConfig::Coordinator);
    partitioned(scene, 6, partitions).fifo()
}

/// The members' timing in [`consuming`].
pub const HEARTBEAT: Duration = ms(50);
pub const SESSION: Duration = ms(300);
pub const MAX_POLL: Duration = ms(1_500);

/// Returns a member's name for messages: A, B, and so on.
pub fn letter(member: Addr) -> char {
    u8::try_from(member.0 - A.0).map_or('?', |n| char::from(b'A' + n))
}

/// Appends a record. The response comes once it's committed.
pub fn produce(text: &str) -> Op {
    Op::Ask(Request::Produce { acks: Acks::All, batch: Batch::of(&[Record::of(text)]) })
}
/// Appends a record. The response comes once the leader has written it.
pub fn produce_fast(text: &str) -> Op {
    Op::Ask(Request::Produce { acks: Acks::Leader, batch: Batch::of(&[Record::of(text)]) })
}
/// Reads records, starting at `offset`.
pub fn read(offset: u64) -> Op {
    Op::Ask(Request::Fetch { offset: Offset(offset), max_bytes: 1 << 20 })
}

/// Returns a broker's view.
pub fn replica(w: &Script<Cast>, broker: Addr) -> ReplicaView {
    match w.view(broker) {
        Some(View::Replica(view)) => view,
        other => panic!("{broker} shows {other:?}, but should show a replica"),
    }
}
/// Returns the controller's view of the partition.
pub fn partition(w: &Script<Cast>) -> Partition {
    match w.view(CONTROLLER) {
        Some(View::Controller(partition)) => partition,
        other => panic!("{CONTROLLER} shows {other:?}, but should show the partition"),
    }
}
/// The values in a broker's log.
pub fn values(w: &Script<Cast>, broker: Addr) -> Vec<String> {
    let log = replica(w, broker).log;
    let records = log.iter().flat_map(|batch| batch.records().unwrap_or_default());
    records.map(|r| r.value.map(|v| v.to_string()).unwrap_or_default()).collect()
}
