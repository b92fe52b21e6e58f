//! Stage 3: replication. Tests which records count as committed, which replicas are in sync, and
//! which of them may become the leader.
//!
//! When a broker reports that it may have lost records, the tests rely on two rules in the provided
//! code. A broker that restarts again before the controller has confirmed the report repeats it,
//! even after a clean shutdown. The controller also starts a new leader epoch, so that a fetch from
//! before the crash can't vouch for records that are gone.

mod marks;

use crate::support::brokers::*;
use crate::support::*;
use dist_message_log::{
    AlterPartition, Cast, CastConfig, Fetched, Flush, Follower, LeaderEpoch, Msg, Offset,
    Partition, PartitionEpoch, Progress, Timer,
};
use node::{Addr, LocalTime};
use sim::explore::{Budget, Scope};
use sim::{Ask, FaultKind, Faults, Scenario, Script, Test, grade, ms};
use std::collections::BTreeSet;

const ALL: [Addr; 3] = [S1, S2, S3];

/// Returns the checkers for the invariants that must hold in every run.
fn always() -> (Committed, LogMatching, NoUnread) {
    Default::default()
}

/// Returns all subsets of the three brokers.
fn sets() -> impl Iterator<Item = BTreeSet<Addr>> {
    let member = |set: u32, n: usize| set & (1 << n) != 0;
    (0..8).map(move |set| (0..3).filter(|n| member(set, *n)).map(|n| ALL[n]).collect())
}

/// Returns a partition that S1 leads in epoch 4.
fn led_by_s1(min_insync: usize, isr: &BTreeSet<Addr>) -> Partition {
    let mut partition = Partition::new(ALL.to_vec(), min_insync, LeaderEpoch(4));
    partition.leader = Some(S1);
    partition.partition_epoch = PartitionEpoch(9);
    partition.isr = isr.clone();
    partition
}

/// Returns S1's record of its followers. S1 became the leader at `since` ms, when its log ended at
/// `start`.
fn known_by_s1(since: u64, start: u64, followers: &[(Addr, Follower)]) -> Progress {
    Progress {
        me: S1,
        since: at(since),
        start: Offset(start),
        followers: followers.iter().cloned().collect(),
        proposed: None,
    }
}

fn at(millis: u64) -> LocalTime {
    LocalTime::from_micros(millis * 1_000)
}

/// Returns a follower that last fetched in `epoch`, and last had the whole log at `caught_up` ms.
fn fetched(epoch: u32, log_end: u64, caught_up: u64) -> Follower {
    Follower::at(LeaderEpoch(epoch), Offset(log_end), at(caught_up))
}

#[test]
fn a_follower_stores_what_it_fetched() {
    grade("E-I2 LogMatching", |t| {
        let one_batch = |_: Addr, cfg: &mut CastConfig| {
            if let CastConfig::Replica(cfg) = cfg {
                cfg.fetch_bytes = 1;
            }
        };
        let scene = brokers(3, 1, &[S1, S2]).configured(one_batch);
        t.script(&scene, always(), |w| {
            start(w);

            // While S2's requests are delayed, S1 commits three records on its own.
            w.hold(S2, S1);
            drop_out(w, S2);
            w.run_for(ms(5));
            w.hold(S1, S2);
            for text in ["a", "b", "c"] {
                store(w, S1, text);
            }
            w.release(S2, S1);

            let deliver_response = |w: &mut Script<Cast>, value: &str, high_watermark: u64| {
                let watermark = Offset(high_watermark);
                let is_match = |msg: &Msg| {
                    let Msg::Fetched(response) = msg else { return false };
                    response.high_watermark == watermark && contains_value(response, value)
                };
                let to_s2 = |(_, to, msg): &(Addr, Addr, &Msg)| *to == S2 && is_match(msg);
                let was_sent = w.run_until(ms(100), |w| w.waiting().iter().any(to_s2));
                w.expect(
                    was_sent,
                    format!("broker 2 asked for more, so it should be sent `{value}`"),
                );
                w.deliver(S1, S2, is_match);
            };

            deliver_response(w, "a", 3);
            w.expect_eq(
                values(w, S2),
                vec!["a".to_owned()],
                "the first response has one record and high watermark 3",
            );
            w.expect_eq(
                replica(w, S2).high_watermark,
                Offset(1),
                "the high watermark of broker 2, which has one record",
            );

            deliver_response(w, "a", 3);
            w.expect_eq(values(w, S2), vec!["a".to_owned()], "the same response arrived again");

            deliver_response(w, "b", 3);
            deliver_response(w, "a", 1);
            w.expect_eq(
                values(w, S2),
                vec!["a".to_owned(), "b".to_owned()],
                "an old response arrived after a newer one",
            );

            w.release(S1, S2);
            agree(w, S1, S2);
        });

        marks::every_kind_of_answer(t);
    });
}

/// Returns true if the response has a record with this value.
fn contains_value(fetched: &Fetched, value: &str) -> bool {
    fetched
        .batches
        .iter()
        .flat_map(|batch| batch.records().unwrap_or_default())
        .filter_map(|record| record.value)
        .any(|found| found.as_bytes() == value.as_bytes())
}

#[test]
fn what_is_committed() {
    grade("E-I1 CommittedDurable", |t| {
        let with_s1 = || sets().filter(|set| set.contains(&S1));
        let proposals = || std::iter::once(None).chain(with_s1().map(Some));
        for min_insync in [1, 2] {
            for isr in with_s1() {
                for proposed in proposals() {
                    // Skip proposals below the minimum, where it's uncertain whether enough
                    // replicas are in sync.
                    if proposed.as_ref().is_none_or(|set| set.len() >= min_insync) {
                        check_committed(t, &led_by_s1(min_insync, &isr), proposed.as_ref());
                    }
                }
            }
        }

        marks::only_the_ends_commit(t);
    });
}

/// Checks `Progress::committed` for every combination of last fetches by S2 and S3. A fetch is an
/// (epoch, log end) pair, and S1's own log ends at 2.
fn check_committed(t: &mut Test, partition: &Partition, proposed: Option<&BTreeSet<Addr>>) {
    let fetches = || {
        let ends = |epoch| (0..=2).map(move |end| Some((epoch, end)));
        std::iter::once(None).chain(ends(3)).chain(ends(4))
    };
    for s2 in fetches() {
        for s3 in fetches() {
            let last_fetches = [(S2, s2), (S3, s3)];
            let followers = last_fetches.iter().filter_map(|(addr, fetch)| {
                fetch.map(|(epoch, end)| (*addr, fetched(epoch, end, 0)))
            });
            let mut progress = known_by_s1(0, 0, &followers.collect::<Vec<_>>());
            progress.proposed = proposed.cloned();

            // Any of these could be the next leader.
            let candidates = partition.isr.iter().chain(proposed.into_iter().flatten());
            let has_reached = |addr: &Addr, end: u64| {
                let entry = last_fetches.iter().find(|(follower, _)| follower == addr);
                entry.is_none_or(|(_, fetch)| {
                    fetch.is_some_and(|(epoch, log_end)| epoch == 4 && log_end >= end)
                })
            };
            let all_reached = |end: &u64| candidates.clone().all(|addr| has_reached(addr, *end));
            let enough = partition.isr.len() >= partition.min_insync;
            let expected = (1..=2).rev().find(all_reached).filter(|_| enough).unwrap_or(0);

            let actual = progress.committed(partition, Offset(2)).unwrap_or_default();
            t.check_eq(
                actual,
                Offset(expected),
                format!(
                    "this test calls `Progress::committed` directly.\n\
                     broker 1 leads epoch 4, and its log ends at 2.\n\
                     In sync: {} (at least {} needed). Proposed: {}.\n\
                     broker 2 {}.\nbroker 3 {}.\nThe result",
                    names(&partition.isr),
                    partition.min_insync,
                    names(proposed.into_iter().flatten()),
                    describe_fetch(s2),
                    describe_fetch(s3)
                ),
            );
        }
    }
}

fn describe_fetch(fetch: Option<(u32, u64)>) -> String {
    match fetch {
        Some((epoch, end)) => format!("last fetched in epoch {epoch}, with log end {end}"),
        None => "has not fetched".into(),
    }
}

/// A case of [`which_replicas_are_in_sync`]:
///
/// 1. Whether S2 is in sync now.
/// 2. Its last fetch, as the arguments of [`fetched`].
/// 3. When S1 became the leader, in ms.
/// 4. Whether S2 should be in the new set.
/// 5. The reason, for the failure message.
type Case = (bool, Option<(u32, u64, u64)>, u64, bool, &'static str);

#[test]
fn which_replicas_are_in_sync() {
    grade("E-I1 CommittedDurable", |t| {
        let cases: [Case; 15] = [
            (true, Some((4, 6, 1_000)), 500, true, "it has everything"),
            (true, Some((4, 6, 900)), 500, true, "it had everything exactly 100 ms ago"),
            (true, Some((4, 6, 899)), 500, false, "it had everything 101 ms ago"),
            (
                true,
                Some((4, 5, 950)),
                500,
                true,
                "it is missing a record, but had everything 50 ms ago",
            ),
            (true, None, 950, true, "it has had 50 ms to fetch from the new leader"),
            (true, None, 800, false, "it has not fetched from the new leader for 200 ms"),
            (true, Some((3, 9, 990)), 950, true, "it has had 50 ms to fetch in this epoch"),
            (true, Some((3, 9, 790)), 800, false, "it has not fetched in this epoch for 200 ms"),
            (false, Some((4, 6, 1_000)), 500, true, "it has caught up"),
            (false, Some((4, 6, 850)), 500, false, "it last had everything 150 ms ago"),
            (false, None, 950, false, "it has not fetched"),
            (false, Some((3, 9, 940)), 950, false, "it has not fetched in this epoch"),
            (false, Some((4, 5, 950)), 950, true, "it has every record that may be committed"),
            (
                false,
                Some((4, 4, 950)),
                950,
                false,
                "it is missing record 4, which the previous leader may have committed",
            ),
            (
                false,
                Some((4, 3, 950)),
                950,
                false,
                "it is missing records 3 and 4, which may be committed",
            ),
        ];

        for (member, fetch, since, expected, reason) in cases {
            let isr: BTreeSet<Addr> = [S1].into_iter().chain(member.then_some(S2)).collect();
            let fetch = fetch.map(|(epoch, end, caught_up)| (S2, fetched(epoch, end, caught_up)));
            let progress = known_by_s1(since, 5, fetch.as_slice());
            let actual = progress.in_sync(&led_by_s1(1, &isr), Offset(3), at(1_000), ms(100));
            let status = if member { "in sync" } else { "not in sync" };
            t.check_eq(
                actual.contains(&S2),
                expected,
                format!("broker 2 is {status}, and {reason}. Is it in the new set"),
            );
            t.check(actual.contains(&S1), "the leader should always be in sync");
            t.check(
                !actual.contains(&S3),
                "broker 3 was dropped and never fetched, so it should stay out",
            );
        }

        let ahead = known_by_s1(500, 5, &[(S2, fetched(4, 6, 1_000))]);
        let alone = led_by_s1(1, &BTreeSet::from([S1]));
        let actual = ahead.in_sync(&alone, Offset(7), at(1_000), ms(100));
        t.check(
            !actual.contains(&S2),
            "broker 2 is missing committed record 6, so it should stay out",
        );

        marks::fetching_is_not_catching_up(t);
    });
}

#[test]
fn which_replicas_can_lead() {
    grade("E-I1 CommittedDurable", |t| {
        for isr in sets() {
            for elr in sets().filter(|elr| elr.is_disjoint(&isr)) {
                for alive in sets() {
                    let mut partition = Partition::new(ALL.to_vec(), 3, LeaderEpoch(4));
                    partition.isr = isr.clone();
                    partition.elr = elr.clone();

                    let live = |set: &BTreeSet<Addr>| -> BTreeSet<Addr> { set & &alive };
                    let candidates = if live(&isr).is_empty() { live(&elr) } else { live(&isr) };
                    let actual = partition.elect(&alive);
                    let is_valid =
                        actual.map_or(candidates.is_empty(), |leader| candidates.contains(&leader));
                    t.check(
                        is_valid,
                        format!(
                            "in sync: {}; eligible: {}; alive: {}. Valid choices for the next \
                             leader: {}. Chosen: {}",
                            names(&isr),
                            names(&elr),
                            names(&alive),
                            names(&candidates),
                            names(&actual)
                        ),
                    );
                }
            }
        }
    });
}

#[test]
fn which_other_replicas_stay_eligible() {
    grade("E-I1 CommittedDurable", |t| {
        for min_insync in 1..=3 {
            for isr in sets() {
                // While enough replicas are in sync, records are committed without the others.
                let eligible = |elr: &BTreeSet<Addr>| isr.len() < min_insync || elr.is_empty();
                for elr in sets().filter(|elr| elr.is_disjoint(&isr) && eligible(elr)) {
                    let mut partition = led_by_s1(min_insync, &isr);
                    partition.elr = elr.clone();
                    for next in sets() {
                        let complete: BTreeSet<Addr> = &(&isr | &elr) - &next;
                        let expected =
                            if next.len() < min_insync { complete } else { BTreeSet::new() };
                        t.check_eq(
                            names(&partition.still_eligible(&next)),
                            names(&expected),
                            format!(
                                "min_insync is {min_insync}. In sync: {}, changing to {}. \
                                 Eligible before: {}. Eligible after",
                                names(&isr),
                                names(&next),
                                names(&elr)
                            ),
                        );
                    }
                }
            }
        }
    });
}

#[test]
fn which_proposals_the_controller_accepts() {
    grade("E-I1 CommittedDurable", |t| {
        let set = |all: &[Addr]| all.iter().copied().collect::<BTreeSet<_>>();
        let partition = led_by_s1(1, &set(&[S1, S3]));
        let propose = |from: Addr, version: u32, isr: &[Addr], alive: &[Addr]| {
            let proposal = AlterPartition {
                leader_epoch: LeaderEpoch(4),
                partition_epoch: PartitionEpoch(version),
                isr: set(isr),
            };
            partition.accepts(from, &proposal, &set(alive))
        };

        t.check(propose(S1, 9, &[S1], &ALL), "should accept: the leader drops broker 3");
        t.check(propose(S1, 9, &[S1, S2, S3], &ALL), "should accept: the leader adds broker 2");
        t.check(
            propose(S1, 9, &[S1, S2], &[S1, S2]),
            "should accept: broker 3 is down, but it is being dropped",
        );

        t.check(!propose(S3, 9, &[S1, S3], &ALL), "should reject: broker 3 is not the leader");
        t.check(
            !propose(S1, 8, &[S1, S2], &ALL),
            "should reject: the state has changed since version 8",
        );
        t.check(!propose(S1, 10, &[S1, S2], &ALL), "should reject: there is no version 10 yet");
        t.check(!propose(S1, 9, &[S2, S3], &ALL), "should reject: the set leaves out the leader");
        t.check(!propose(S1, 9, &[], &ALL), "should reject: the set leaves out the leader");
        t.check(!propose(S1, 9, &[S1, S2], &[S1, S3]), "should reject: broker 2 is not alive");
        t.check(
            !propose(S1, 9, &ALL, &[S1, S2]),
            "should reject: the set keeps broker 3, which is down",
        );
        t.check(!propose(S1, 9, &[S1], &[S2, S3]), "should reject: the leader is not alive");

        let stranger = Addr(7);
        let alive = [S1, S2, S3, stranger];
        t.check(!propose(S1, 9, &[S1, stranger], &alive), "should reject: node 7 is not a replica");

        let mut leaderless = partition.clone();
        leaderless.leader = None;
        let proposal = AlterPartition {
            leader_epoch: LeaderEpoch(4),
            partition_epoch: PartitionEpoch(9),
            isr: set(&[S1]),
        };
        t.check(
            !leaderless.accepts(S1, &proposal, &set(&ALL)),
            "should reject: broker 1 is no longer the leader",
        );
    });
}

#[test]
fn a_record_is_acknowledged() {
    grade("E-I1 CommittedDurable", |t| {
        t.script(&brokers(3, 2, &ALL), always(), |w| {
            start(w);
            let consumer = w.op(S1, read(0));
            let producer = w.op(S1, produce("pay 4711"));
            let stored = w.run_until(ms(100), |w| is_stored(w, producer));
            w.expect(stored, "all brokers are up, so the record should be committed");
            for broker in ALL {
                w.expect_eq(
                    values(w, broker),
                    vec!["pay 4711".to_owned()],
                    format!("{} is in sync, so it should have the record by now", names([&broker])),
                );
            }

            w.run_for(ms(1));
            w.expect(
                w.answer(consumer).is_some(),
                "the record is committed, so it should be readable",
            );
            agree(w, S1, S2);
            agree(w, S1, S3);
        });
    });
}

#[test]
fn a_lagging_replica_never_leads() {
    grade("E-I1 CommittedDurable", |t| {
        t.script(&brokers(3, 2, &ALL), always(), |w| {
            start(w);
            cut(w, S1, S3);
            drop_out(w, S3);
            store(w, S1, "pay 4711");

            w.crash(S1);
            w.crash(S2);
            expire(w, S1);
            expire(w, S2);
            w.expect_eq(leader(w), None, "only broker 3 is alive, and it is missing the record");

            w.restart(S2);
            let leads = w.run_until(ms(100), |w| replica(w, S2).leads);
            w.expect(leads, "broker 2 is back and has the record, so it should lead");
            w.expect_eq(values(w, S2), vec!["pay 4711".to_owned()], "broker 2's log");
        });
    });
}

#[test]
fn the_last_replica_standing() {
    grade("E-I1 CommittedDurable", |t| {
        let without_sync = |_: Addr, cfg: &mut CastConfig| {
            if let CastConfig::Replica(cfg) = cfg {
                cfg.log.flush = Flush::Written;
            }
        };
        t.script(&brokers(3, 2, &ALL).configured(without_sync), always(), |w| {
            start(w);
            cut(w, S1, S3);
            drop_out(w, S3);
            store(w, S1, "pay 4711");
            cut(w, S1, S2);
            drop_out(w, S2);

            // S1 loses power, and with it everything that it hadn't synced.
            w.crash(S1);
            w.restart(S1);
            let leads = w.run_until(ms(100), |w| replica(w, S2).leads);
            w.expect(
                leads,
                "broker 2 should lead: it is out of sync but has every committed record, and \
                 broker 1 may not",
            );
            w.expect_eq(values(w, S2), vec!["pay 4711".to_owned()], "broker 2's log");
        });
    });
}

#[test]
fn nothing_new_is_readable_while_too_few_replicas_are_in_sync() {
    grade("E-I3 NoUnread", |t| {
        t.script(&brokers(3, 2, &[S1, S2]), NoUnread::default(), |w| {
            start(w);
            cut(w, S1, S2);
            drop_out(w, S2);

            let consumer = w.op(S1, read(0));
            w.op(S1, produce_fast("pay 4711"));
            w.run_for(ms(5));

            lose(w, S1);
            w.expect_eq(leader(w), Some(S2), "broker 2 is alive and has every committed record");
            w.run_for(ms(5));
            w.expect(
                w.answer(consumer).is_none(),
                "a consumer read a record that only broker 1 had, but a commit needs two replicas",
            );
        });
    });
}

/// Waits until S1 has sent a proposal to change the in-sync replicas. The caller must be holding
/// S1's messages to the controller.
#[track_caller]
fn wait_for_proposal(w: &mut Script<Cast>) {
    let proposal = |(_, to, msg): &(Addr, Addr, &Msg)| {
        *to == CONTROLLER && matches!(msg, Msg::AlterPartition(_))
    };
    let was_sent = w.run_until(DROPPED, |w| w.waiting().iter().any(proposal));
    w.expect(was_sent, "broker 2 cannot fetch, so broker 1 should propose to drop it");
}

#[test]
fn a_pending_proposal_doesnt_drop_a_replica() {
    grade("E-I1 CommittedDurable", |t| {
        t.script(&brokers(3, 1, &[S1, S2]), always(), |w| {
            start(w);
            store(w, S1, "pay 4711");
            w.run_for(ms(5));

            cut(w, S1, S2);
            w.hold(S1, CONTROLLER);
            wait_for_proposal(w);
            let pay = w.op(S1, produce("pay 4712"));
            w.run_for(ms(5));

            lose(w, S1);
            w.expect_eq(
                leader(w),
                Some(S2),
                "the controller has not dropped broker 2, so broker 2 should lead",
            );
            w.run_for(ms(5));
            w.expect(
                !is_stored(w, pay),
                "the record was acknowledged, but broker 2 was in sync and never had it",
            );
        });
    });
}

#[test]
fn a_fetch_from_an_earlier_leader_epoch_doesnt_count() {
    grade("E-I1 CommittedDurable", |t| {
        t.script(&brokers(3, 1, &ALL), always(), |w| {
            start(w);
            cut(w, S1, S3);
            w.op(S1, produce_fast("a"));
            w.run_for(ms(5));
            w.expect_eq(values(w, S2), vec!["a".to_owned()], "broker 2 should fetch from broker 1");

            // S3 does not have the record, so it was not committed.
            elect(w, S3);
            w.run_for(ms(5));
            w.expect_eq(
                values(w, S2),
                Vec::new(),
                "broker 2 follows broker 3, which has no records",
            );

            w.hold(S2, S1);
            lose(w, S3);
            elect(w, S1);
            w.run_for(ms(5));

            let pay = w.op(S1, produce("pay 4711"));
            w.run_for(ms(5));
            let acked_early = is_stored(w, pay);

            lose(w, S1);
            w.expect_eq(leader(w), Some(S2), "only broker 2 is alive, and it is in sync");
            w.run_for(ms(5));
            w.expect(
                !acked_early,
                "the record was acknowledged before broker 2 fetched in broker 1's new epoch",
            );
        });
    });
}

#[test]
fn a_late_proposal() {
    grade("E-I1 CommittedDurable", |t| {
        t.script(&brokers(3, 2, &ALL), always(), |w| {
            start(w);
            cut(w, S1, S2);
            w.hold(S1, CONTROLLER);
            wait_for_proposal(w);

            elect(w, S3);
            cut(w, S1, S3);
            expire(w, S1);
            store(w, S3, "pay 4711");

            w.fire(S1, &Timer::Heartbeat);
            w.deliver(S1, CONTROLLER, |msg| matches!(msg, Msg::Heartbeat { .. }));
            w.deliver(S1, CONTROLLER, |msg| matches!(msg, Msg::AlterPartition(_)));
            w.run_for(ms(5));

            lose(w, S3);
            w.expect_eq(
                leader(w),
                Some(S2),
                "broker 2 was in sync with broker 3, and broker 1 was not",
            );
            let leads = w.run_until(ms(100), |w| replica(w, S2).leads);
            w.expect(leads, "broker 2 should learn that it leads");
        });
    });
}

#[test]
fn every_order_of_events_while_a_replica_is_dropped() {
    grade("E-I1 CommittedDurable", |t| {
        // S1's session can expire at any moment.
        let scope = Scope::new()
            .client([(S1, produce("pay 4712"))])
            .budget(Budget { fires: 1, ..Budget::default() })
            .only_timers(|_, timer| *timer == Timer::Session(S1));
        t.script(&brokers(3, 1, &[S1, S2]), always(), |w| {
            start(w);
            store(w, S1, "pay 4711");
            w.run_for(ms(5));

            w.hold(S2, S1);
            w.hold(S1, CONTROLLER);
            wait_for_proposal(w);
            w.explore(&scope);
        });
    });
}

/// Adds a client that appends records at S1, and sometimes reads.
fn producer(scene: Scenario<Cast>, name: &'static str) -> Scenario<Cast> {
    scene.client(name, move |turn| {
        let after = ms(*turn.one_of(1, &[1, 10, 40, 150]));
        let op = if turn.draw.below(6) == 0 {
            read(0)
        } else {
            produce(&format!("{name} {}", turn.nth))
        };
        Some(Ask { node: S1, op, after })
    })
}

#[test]
fn random_runs_with_failing_followers() {
    grade("E-I1 CommittedDurable", |t| {
        let mut faults = Faults::network();
        faults.crash = 0.04;
        faults.pause = 0.03;
        let faults = faults.only(FaultKind::Crash, &[S2, S3]);

        let long_session = |_: Addr, cfg: &mut CastConfig| {
            if let CastConfig::Controller(cfg) = cfg {
                cfg.session = ms(3_600_000);
            }
        };
        let scene = ["pay", "order"]
            .into_iter()
            .fold(lively(3, 2, &ALL).configured(long_session), producer)
            .with_faults(faults)
            .lasting(ms(1_500), ms(1_000))
            .may_stay_unanswered();
        t.swarm(&scene, (always(), SameLogs));
    });
}
