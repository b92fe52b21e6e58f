//! Tests of a learner of the first release with the message log, for stage 4. They catch each bug that has points.

use dist_message_log::{
    Batch, Cast, CastConfig, ControllerConfig, Epochs, LeaderEpoch, Offset, Partition, Progress,
    Record, ReplicaConfig, View,
};
use node::{Addr, LocalTime};
use sim::{Scenario, Script, grade, ms};

const CONTROLLER: Addr = Addr(0);
const S1: Addr = Addr(1);
const S2: Addr = Addr(2);

/// A broker that has one record of each of these leader epochs.
fn broker(epochs: [u32; 3]) -> CastConfig {
    let mut config = ReplicaConfig::of_stage(4, Some(CONTROLLER));
    let batch = |(epoch, offset): (u32, u64)| {
        Batch::of(&[Record::of(&format!("of epoch {epoch}"))])
            .placed(Offset(offset), LeaderEpoch(epoch))
    };
    config.log.initial = epochs.into_iter().zip(0..).map(batch).collect();
    CastConfig::Replica(config)
}

/// S1 will lead. Only the first record is in both logs.
fn world() -> Scenario<Cast> {
    let controller = CastConfig::Controller(ControllerConfig {
        replicas: vec![S1, S2],
        min_insync: 1,
        session: ms(200),
        leader_epoch: LeaderEpoch(3),
    });
    Scenario::new("message-log")
        .node(CONTROLLER, "controller", "controller", controller)
        .node(S1, "broker 1", "broker", broker([1, 2, 2]))
        .node(S2, "broker 2", "broker", broker([1, 1, 3]))
}

fn log(world: &Script<Cast>, broker: Addr) -> Vec<Batch> {
    match world.view(broker) {
        Some(View::Replica(view)) => view.log.iter().cloned().collect(),
        _ => Vec::new(),
    }
}

#[test]
fn a_follower_removes_only_what_its_leader_lacks() {
    grade("E-I2 LogMatching", |test| {
        test.script(&world(), (), |world| {
            world.hold(S2, S1);
            world.run_for(ms(10));
            world.expect_eq(log(world, S2).len(), 3, "records of S2 before S1 has answered");
            world.release(S2, S1);
            world.run_for(ms(80));
            world.expect_eq(log(world, S2), log(world, S1), "the log of S2");
        });
    });
}

#[test]
fn an_answer_names_the_epoch_that_the_leader_has() {
    grade("E-I2 LogMatching", |test| {
        let epochs = Epochs { starts: vec![(LeaderEpoch(1), Offset(0))] };
        let end = epochs.end_of(LeaderEpoch(2), Offset(0), Offset(1));
        test.check_eq(end.epoch, Some(LeaderEpoch(1)), "the epoch of the answer");
    });
}

#[test]
fn a_message_of_an_earlier_epoch_is_dropped() {
    grade("E-I1 CommittedDurable", |test| {
        let mut partition = Partition::new(vec![S1, S2], 1, LeaderEpoch(4));
        partition.leader = Some(S1);
        test.check(!partition.concerns(LeaderEpoch(3)), "epoch 4 has begun");
    });
}

#[test]
fn a_new_leader_does_not_know_the_latest_offset() {
    grade("E-I3", |test| {
        let (since, followers) = (LocalTime::default(), Default::default());
        let progress = Progress { me: S1, since, start: Offset(1), followers, proposed: None };
        test.check_eq(progress.latest(Offset(0)), None, "the latest offset");
    });
}
