//! Stage 4: leader epochs. Tests that after an election, a follower finds the point where its log
//! diverges from the leader's.

use crate::support::brokers::*;
use crate::support::*;
use dist_message_log::{
    Cast, EpochEnd, Epochs, LeaderEpoch, Msg, Offset, Op, Partition, Progress, Reply, Request, Ret,
    View,
};
use node::{Addr, LocalTime};
use sim::explore::Scope;
use sim::{Ask, Checker, FaultKind, Faults, Scenario, Script, Step, Strike, Violation, grade, ms};

const ALL: [Addr; 3] = [S1, S2, S3];

/// Returns the checkers for the invariants that must hold in every run.
fn always() -> (Committed, LogMatching, NoUnread) {
    Default::default()
}

#[test]
fn messages_from_another_leader_epoch_are_recognized() {
    grade("E-I2 LogMatching", |t| {
        let mut partition = Partition::new(ALL.to_vec(), 1, LeaderEpoch(4));
        for leader in [None, Some(S2)] {
            partition.leader = leader;
            let text =
                |epoch| format!("in epoch 4, a message from epoch {epoch} should be dropped");
            t.check(!partition.concerns(LeaderEpoch(3)), text(3));
            t.check(!partition.concerns(LeaderEpoch(5)), text(5));
        }

        t.check(
            partition.concerns(LeaderEpoch(4)),
            "in epoch 4, a message from epoch 4 should be accepted",
        );
    });
}

/// Returns every log of up to `len` records from epochs 1 to 3. A log is written as its records'
/// epochs, such as `[1, 1, 3]`.
fn logs(len: usize) -> Vec<Vec<u32>> {
    let mut all = vec![Vec::new()];
    let mut from = 0;
    for _ in 0..len {
        let until = all.len();
        for i in from..until {
            for epoch in all[i].last().copied().unwrap_or(1)..=3 {
                let mut longer = all[i].clone();
                longer.push(epoch);
                all.push(longer);
            }
        }
        from = until;
    }
    all
}

/// Returns the first offset of each epoch, in a log that starts at `start`.
fn starts(log: &[u32], start: u64) -> Vec<(LeaderEpoch, Offset)> {
    let mut starts: Vec<(LeaderEpoch, Offset)> = Vec::new();
    for (epoch, offset) in log.iter().zip(start..) {
        if starts.last().map(|(last, _)| last.0) != Some(*epoch) {
            starts.push((LeaderEpoch(*epoch), Offset(offset)));
        }
    }
    starts
}

#[test]
fn an_epoch_starts_at_its_first_record() {
    grade("E-I2 LogMatching", |t| {
        for log in logs(5) {
            let mut epochs = Epochs::default();
            for (epoch, offset) in log.iter().zip(0..) {
                epochs.assign(LeaderEpoch(*epoch), Offset(offset));
            }
            t.check_eq(
                epochs.starts,
                starts(&log, 0),
                format!("where the epochs start, in a log with batches from epochs {log:?}"),
            );
        }

        let mut epochs = Epochs::default();
        for (epoch, offset) in [(2, 7), (2, 10), (5, 11), (5, 31)] {
            epochs.assign(LeaderEpoch(epoch), Offset(offset));
        }
        let expected = vec![(LeaderEpoch(2), Offset(7)), (LeaderEpoch(5), Offset(11))];
        t.check_eq(
            epochs.starts,
            expected,
            "epoch 2 has batches at 7 and 10, and epoch 5 at 11 and 31 (epoch, start)",
        );

        let mut epochs = Epochs::default();
        epochs.assign(LeaderEpoch(0), Offset(0));
        t.check_eq(epochs.starts, starts(&[0], 0), "the log's first batch is from epoch 0");
    });
}

#[test]
fn where_an_epoch_ends() {
    grade("E-I2 LogMatching", |t| {
        for (log, start) in logs(4).into_iter().flat_map(|log| [(log.clone(), 0), (log, 7)]) {
            let epochs = Epochs { starts: starts(&log, start) };
            for asked in 0..=4 {
                let known = log.iter().copied().filter(|epoch| *epoch <= asked).max();
                let count = log.iter().filter(|epoch| **epoch <= asked).count();
                let expected = EpochEnd {
                    epoch: known.map(LeaderEpoch),
                    end_offset: Offset(start) + count as u64,
                };
                let end = Offset(start) + log.len() as u64;
                t.check_eq(
                    epochs.end_of(LeaderEpoch(asked), Offset(start), end),
                    expected,
                    format!(
                        "the end of epoch {asked} in a log from {start} to {end} with epochs \
                         {log:?}"
                    ),
                );
            }
        }

        let epochs = Epochs { starts: starts(&[1, 2, 2, 4], 0) };
        let expected = EpochEnd { epoch: Some(LeaderEpoch(2)), end_offset: Offset(3) };
        t.check_eq(
            epochs.end_of(LeaderEpoch(3), Offset(2), Offset(4)),
            expected,
            "the end of epoch 3 in the log [1, 2, 2, 4], with the first two records deleted",
        );
    });
}

/// Checks that S2 never truncates a record that its leader has. The field is the number of records
/// that they have in common at the start.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Keeps(u64);

impl Checker<Cast> for Keeps {
    fn after(&mut self, step: &Step<'_, Cast>) -> Result<(), Violation> {
        match step.view(S2) {
            Some(View::Replica(replica)) if replica.log_end.0 < self.0 => {
                let message = format!(
                    "{S2} and its leader have the same {} records, but it truncated its log at {}",
                    self.0, replica.log_end
                );
                Err(Violation::new("E-I2 LogMatching", message).at([S2]))
            }
            _ => Ok(()),
        }
    }
}

/// Returns the length of the logs' common prefix, or `None` if two brokers can't have these logs at
/// the same time. One leader writes all of an epoch's records, so they follow the same prefix in
/// every log.
fn common_prefix_len(a: &[u32], b: &[u32]) -> Option<u64> {
    let prefix_len = a.iter().zip(b).take_while(|(a, b)| a == b).count();
    let impossible = a[prefix_len..].iter().any(|epoch| b[prefix_len..].contains(epoch));
    (!impossible).then_some(prefix_len as u64)
}

#[test]
fn a_follower_finds_where_two_logs_diverge() {
    grade("E-I2 LogMatching", |t| {
        // With these logs, a follower has to ask up to four times.
        let long = [vec![1, 2, 4, 6], vec![1, 1, 3, 5, 7], vec![2, 4, 6], vec![1, 3, 5, 7]];
        let all = [logs(3), long.to_vec()].concat();
        for leader_log in &all {
            for follower_log in &all {
                let Some(common) = common_prefix_len(leader_log, follower_log) else { continue };
                let scene = with_logs(1, &[(S1, leader_log), (S2, follower_log)]);
                t.script(&scene, (Keeps(common), LogMatching::default()), |w| {
                    let converged = w.run_until(ms(60), |w| values(w, S1) == values(w, S2));
                    let log = replica(w, S2).log;
                    let epochs: Vec<_> = log.iter().map(|batch| batch.leader_epoch().0).collect();
                    w.expect(
                        converged,
                        format!(
                            "{S2} started with records from epochs {follower_log:?} and now has \
                             {epochs:?}. It should truncate at offset {common} and end up with \
                             the leader's {leader_log:?}"
                        ),
                    );
                });
            }
        }
    });
}

#[test]
fn a_new_follower_keeps_what_was_acknowledged() {
    grade("E-I1 CommittedDurable", |t| {
        t.script(&brokers(4, 2, &ALL), always(), |w| {
            start(w);
            let pay = spread(w, S1, &[S2, S3], "pay 4711");
            // Lose the responses that would tell S2 and S3 about the commit.
            w.cut_link(S1, S2);
            w.cut_link(S1, S3);
            let stored = w.run_until(ms(20), |w| is_stored(w, pay));
            w.expect(stored, "all brokers have the record, so it should be acknowledged");

            w.crash(S1);
            w.hold(S2, S3);
            elect(w, S2);
            w.run_for(ms(5));

            w.crash(S2);
            expire(w, S1);
            expire(w, S2);
            w.expect_eq(leader(w), Some(S3), "only broker 3 is alive, and it is in sync");
            w.run_for(ms(5));
            w.expect_eq(
                values(w, S3),
                vec!["pay 4711".to_owned()],
                "`pay 4711` was acknowledged, and broker 3 had it",
            );
        });
    });
}

/// Leaves S1 with `x` from epoch 1, unaware that S2 leads epoch 2 and has `y`.
#[track_caller]
fn two_leaders(w: &mut Script<Cast>) {
    start(w);
    w.cut_link(S1, S2);
    w.op(S1, produce_fast("x"));
    w.cut_link(CONTROLLER, S1);
    elect(w, S2);
    w.run_for(ms(2));
    w.op(S2, produce_fast("y"));
    w.heal();
}

#[test]
fn two_quick_elections() {
    grade("E-I2 LogMatching", |t| {
        t.script(&brokers(4, 1, &[S1, S2]), always(), |w| {
            two_leaders(w);
            elect(w, S1);
            w.run_for(ms(10));

            store(w, S1, "z");
            agree(w, S1, S2);
            let expected = vec!["x".to_owned(), "z".to_owned()];
            w.expect_eq(
                values(w, S2),
                expected,
                "broker 1 had `x` when it was elected, and `y` is gone",
            );
        });
    });
}

#[test]
fn one_response_isnt_always_enough() {
    grade("E-I2 LogMatching", |t| {
        let scene = with_logs(1, &[(S1, &[1, 2, 2]), (S2, &[1, 1, 3])]);
        t.script(&scene, (always(), Keeps(1)), |w| {
            start(w);
            store(w, S1, "pay 4711");
            agree(w, S1, S2);
        });
    });
}

#[test]
fn a_response_from_an_earlier_leader_epoch_is_dropped() {
    grade("E-I1 CommittedDurable", |t| {
        t.script(&brokers(4, 1, &[S1, S2]), always(), |w| {
            let has_records =
                |msg: &Msg| matches!(msg, Msg::Fetched(response) if !response.batches.is_empty());
            start(w);
            w.hold(S1, S2);
            w.op(S1, produce_fast("x"));

            elect(w, S2);
            let_pass(w, S1, S2, has_records);
            w.expect_eq(values(w, S1), Vec::new(), "broker 2 is the leader and does not have `x`");

            elect(w, S1);
            let_pass(w, S1, S2, has_records);
            // This is the response with `x`, from S1's earlier epoch.
            w.deliver(S1, S2, has_records);
            w.run_for(ms(5));

            let pay = w.op(S1, produce("pay 4711"));
            w.run_for(ms(2));
            let acked_early = is_stored(w, pay);
            elect(w, S2);
            w.run_for(ms(2));
            w.expect(!acked_early, "the record was acknowledged before broker 2 had it");
        });
    });
}

/// Asks `broker` for the latest offset, as a consumer would. Returns `None` if the consumer would
/// have to ask again.
fn latest(w: &mut Script<Cast>, broker: Addr) -> Option<Offset> {
    let id = w.op(broker, Op::Ask(Request::Latest));
    w.run_for(ms(1));
    match w.answer(id) {
        Some(Ret::Reply(Reply::Latest { offset, .. })) => Some(*offset),
        _ => None,
    }
}

#[test]
fn the_latest_offset_never_goes_back() {
    grade("E-I3 NoUnread", |t| {
        t.script(&brokers(4, 1, &[S1, S2]), always(), |w| {
            start(w);
            let pay = spread(w, S1, &[S2], "pay 4711");
            w.hold(S1, S2);
            let stored = w.run_until(ms(20), |w| is_stored(w, pay));
            w.expect(stored, "both brokers have the record, so it should be acknowledged");
            let reported = latest(w, S1);
            w.expect_eq(reported, Some(Offset(1)), "one record is committed");

            elect(w, S2);
            w.run_for(ms(2));
            // S2 does not know yet that the record is committed.
            latest(w, S2);

            w.release(S1, S2);
            agree(w, S1, S2);
            let reported = latest(w, S2);
            w.expect_eq(
                reported,
                Some(Offset(1)),
                "broker 1 has caught up, so broker 2 should know the latest offset",
            );
        });

        let progress = Progress {
            me: S1,
            since: LocalTime::from_micros(0),
            start: Offset(5),
            followers: Default::default(),
            proposed: None,
        };
        for (known, expected) in [(0, None), (4, None), (5, Some(5)), (8, Some(8))] {
            t.check_eq(
                progress.latest(Offset(known)),
                expected.map(Offset),
                format!("the leader took over with 5 records and knows that {known} are committed"),
            );
        }
    });
}

#[test]
fn every_order_of_events_around_a_new_epoch() {
    grade("E-I1 CommittedDurable", |t| {
        let elections = [S1, S2].map(|broker| (CONTROLLER, Op::Elect(broker)));
        let scope = Scope::new().client(elections).only_timers(|_, _| false);
        t.script(&brokers(4, 1, &[S1, S2]), always(), |w| {
            start(w);
            store(w, S1, "pay 4711");
            agree(w, S1, S2);
            spread(w, S1, &[S2], "pay 4712");
            w.explore(&scope);
        });
    });
}

#[test]
fn every_order_of_two_quick_elections() {
    grade("E-I2 LogMatching", |t| {
        let scope = Scope::new()
            .client([(CONTROLLER, Op::Elect(S1))])
            .client([(S1, produce_fast("z"))])
            .only_timers(|_, _| false);
        t.script(&brokers(4, 1, &[S1, S2]), always(), |w| {
            two_leaders(w);
            w.explore(&scope);
        });
    });
}

fn leads(view: &View) -> bool {
    matches!(view, View::Replica(replica) if replica.leads)
}

/// Adds a client that appends and reads records at random brokers.
fn add_client(scene: Scenario<Cast>, name: &'static str) -> Scenario<Cast> {
    scene.client(name, move |turn| {
        let after = ms(*turn.one_of(1, &[1, 10, 40, 150]));
        let op = match turn.draw.below(8) {
            0 => read(0),
            1 => Op::Ask(Request::Latest),
            _ => produce(&format!("{name} {}", turn.nth)),
        };
        Some(Ask { node: *turn.one_of(2, &ALL), op, after })
    })
}

/// Adds an operator who occasionally asks for a random broker to be elected.
fn add_operator(scene: Scenario<Cast>) -> Scenario<Cast> {
    scene.client("operator", |turn| {
        let after = ms(*turn.one_of(1, &[5, 100, 400]));
        Some(Ask { node: CONTROLLER, op: Op::Elect(*turn.one_of(2, &ALL)), after })
    })
}

#[test]
fn random_runs_with_elections_and_a_bad_network() {
    grade("E-I1 CommittedDurable", |t| {
        let mut faults = Faults::network();
        faults.crash = 0.03;
        faults.pause = 0.03;
        let faults = faults
            .only(FaultKind::Crash, &ALL)
            .aim("crash the leader", leads, Strike::Crash, 0.1)
            .aim("cut off the leader", leads, Strike::Isolate, 0.1)
            .aim("mute the leader", leads, Strike::Mute, 0.05);

        let scene = ["pay", "order"].into_iter().fold(lively(4, 2, &ALL), add_client);
        let scene = add_operator(scene)
            .with_faults(faults)
            .lasting(ms(1_500), ms(1_500))
            .may_stay_unanswered();
        t.swarm(&scene, (always(), SameLogs));
    });
}
