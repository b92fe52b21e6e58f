//! Stage 3: the learner's servers run a state machine on Raft. The first tests use our tiny
//! [`Tally`] machine, and the last ones use the learner's bank.

use crate::support::budget::judge_costs;
use crate::support::client::{crash, expect, expect_independent, play, restart};
use crate::support::faults::{hurried, judge_random_runs, leaders_die, tell};
use crate::support::load::BOTH;
use crate::support::promises::{Bounded, SameState};
use crate::support::tally::Tally;
use crate::support::{OnRaft, add, balances, group_of, groups, id, read, servers, shift};
use node::{Addr, OpId};
use shards::given::Group::{A, B, C};
use shards::given::{Op, REPEAT, Ret};
use shards::raft;
use shards::replica::{Replica, Timer, Wire};
use sim::{Checker, Script, Step, Test, Violation, grade, ms};

type TallyServer = Replica<Tally>;
type Run = Script<TallyServer>;

const A1: Addr = Addr(1);
const A2: Addr = Addr(2);
const A3: Addr = Addr(3);
const B1: Addr = Addr(4);
const B2: Addr = Addr(5);
const B3: Addr = Addr(6);

/// Checks task 3.6: no handler returns while a snapshot is due. Holds the `snapshot_every` setting.
#[derive(Clone, PartialEq, Eq, Hash)]
struct SnapshotWhenDue(Option<u64>);

impl Checker<TallyServer> for SnapshotWhenDue {
    fn after(&mut self, step: &Step<'_, TallyServer>) -> Result<(), Violation> {
        let (Some(every), Some(view)) = (self.0, step.stepped()) else { return Ok(()) };
        if view.log < every {
            return Ok(());
        }

        let node = step.node;
        let text = format!(
            "{node} at {} has applied {} entries since its latest snapshot, but `compact` has to \
             take a new one once there are at least {every}",
            step.now, view.log
        );
        Err(Violation::new("Bounded", text).at([node]))
    }
}

/// Runs `steps` on groups A and B, which both run [`Tally`]. A1 leads A, and B has no leader yet.
/// Elections only start when the script calls [`elect`].
#[track_caller]
fn script(t: &mut Test, snapshot_every: Option<u64>, steps: impl FnOnce(&mut Run)) {
    let mut scenario = groups::<TallyServer>().titled("Two groups").configured(|_, config| {
        config.snapshot_every = snapshot_every;
        config.raft.election_timeout = ms(60_000)..ms(120_000);
    });
    scenario.places.retain(|place| group_of::<TallyServer>(place.addr) != C);
    // Heartbeats would be most of the replay.
    scenario.show.dull = |msg| matches!(msg, Wire::Raft(_));

    t.script(&scenario, (SameState::default(), Bounded, SnapshotWhenDue(snapshot_every)), |run| {
        elect(run, A1);
        steps(run)
    });
}

#[track_caller]
fn elect(run: &mut Run, server: Addr) {
    run.fire(server, &Timer::Raft(raft::Timer::Election));
    run.run_for(ms(20));
}

/// Sends `op` and waits 20 ms, which is enough for a few commits, but less than [`REPEAT`].
fn ask(run: &mut Run, server: Addr, op: Op) -> OpId {
    let call = run.op(server, op);
    run.run_for(ms(20));
    call
}

#[track_caller]
fn expect_answer(run: &mut Run, call: OpId, wanted: Ret, what: &str) {
    let text = match run.answer(call) {
        Some(ret) => format!("{what} was {ret:?} instead of {wanted:?}"),
        None => format!("{what} didn't come, but should have been {wanted:?}"),
    };
    run.expect(run.answer(call) == Some(&wanted), text);
}

/// Deposits 1 for each of the `sums`, and expects that sum as the new balance.
#[track_caller]
fn count_up(run: &mut Run, server: Addr, sums: impl IntoIterator<Item = i64>) {
    for sum in sums {
        let call = ask(run, server, add(id(0, sum as u64), &[(0, 1)]));
        expect_answer(run, call, balances(&[(0, sum)]), "the leader's response to a deposit");
    }
}

/// Deposits 1 at A1 for each of the `sums`. The followers' acknowledgments are lost until the end,
/// so all the entries are committed together.
fn count_up_in_one_commit(run: &mut Run, sums: impl IntoIterator<Item = u64>) {
    run.cut_link(A2, A1);
    run.cut_link(A3, A1);
    for sum in sums {
        ask(run, A1, add(id(0, sum), &[(0, 1)]));
    }
    run.heal();
    run.run_for(ms(200));
}

fn sent_to_b(run: &Run, from: Addr) -> usize {
    let sent = |to| run.count_sent(from, to, |msg| matches!(msg, Wire::Group(_)));
    servers::<TallyServer>(B).into_iter().map(sent).sum()
}

/// Checks that `leader` keeps resending its unconfirmed Ping to group B. `step` has to take 20 ms,
/// so that three steps take longer than [`REPEAT`].
#[track_caller]
fn expect_repeats(run: &mut Run, leader: Addr, when: &str, mut step: impl FnMut(&mut Run)) {
    for _ in 0..3 {
        let before = sent_to_b(run, leader);
        for _ in 0..3 {
            step(run);
        }
        let text = format!(
            "{leader} didn't resend the Ping for 60 ms {when}, but a leader has to repeat its \
             messages every {REPEAT:?}"
        );
        run.expect(sent_to_b(run, leader) > before, text);
    }
}

/// Returns the index of the last entry in the server's latest snapshot.
fn snapshot_index(run: &Run, server: Addr) -> u64 {
    let view = run.view(server).expect("the server is running");
    view.applied - view.log
}

/// Checks that one leader has sent something to the other. If it hasn't, that explains more than a
/// missing response does.
#[track_caller]
fn expect_sent(run: &mut Run, what: &str, from: Addr, to: Addr) {
    let sent = run.count_sent(from, to, |msg| matches!(msg, Wire::Group(_)));
    let group = group_of::<TallyServer>(to);
    run.expect(
        sent > 0,
        format!("{from} never sent the {what} to {to}, which leads group {group:?}"),
    );
}

#[test]
pub fn the_leader_answers_and_a_follower_does_not() {
    grade("StrictlySerializable", |t| {
        script(t, None, |run| {
            count_up(run, A1, 1..=2);
            let call = ask(run, A2, read(id(1, 1), [0]));
            expect_answer(run, call, Ret::TryAgain, "a follower's response");
            let call = ask(run, A1, read(id(1, 1), [0]));
            expect_answer(run, call, balances(&[(0, 2)]), "the leader's response to a read");

            elect(run, A2);
            count_up(run, A2, 3..=4);
            let call = ask(run, A1, read(id(1, 2), [0]));
            expect_answer(run, call, Ret::TryAgain, "the former leader's response");

            let call = ask(run, B1, read(id(1, 2), [0]));
            expect_answer(run, call, Ret::TryAgain, "the response in a group without a leader");
        });
    });
}

#[test]
pub fn a_leader_that_is_cut_off_doesnt_serve_reads_or_writes() {
    grade("StrictlySerializable", |t| {
        script(t, None, |run| {
            count_up(run, A1, 1..=1);
            run.isolate(A1);
            elect(run, A2);
            count_up(run, A2, 2..=2);

            let calls = [read(id(1, 1), [0]), add(id(2, 1), &[(0, 7)])].map(|op| {
                let call = ask(run, A1, op.clone());
                let ret = run.answer(call).filter(|ret| **ret != Ret::TryAgain).cloned();
                run.expect(
                    ret.is_none(),
                    format!(
                        "A1 replied to {op:?} with {ret:?}, but A2 is the leader now, and its \
                         balance is 2"
                    ),
                );
                call
            });

            run.heal();
            count_up(run, A2, 3..=6);
            for call in calls {
                expect_answer(run, call, Ret::TryAgain, "A1's response after it stepped down");
            }
        });

        // A1 learns about a later term, but nobody wins the election.
        script(t, None, |run| {
            count_up(run, A1, 1..=1);
            run.isolate(A3);
            run.cut_link(A1, A2);
            let call = ask(run, A1, read(id(1, 1), [0]));
            elect(run, A2);
            expect_answer(
                run,
                call,
                Ret::TryAgain,
                "A1's response after it stepped down, with no new leader yet,",
            );
        });
    });
}

#[test]
pub fn nothing_leaves_a_group_before_its_entry_is_committed() {
    grade("CommitFirst", |t| {
        script(t, None, |run| {
            count_up(run, A1, 1..=1);
            run.hold(A1, A2);
            run.hold(A1, A3);
            run.op(A1, shift(1, 0, A, B));
            run.run_for(ms(120));
            run.expect(
                sent_to_b(run, A1) == 0,
                "A1 sent a Ping to group B, but only A1 has the entry that causes it",
            );

            run.hold_all();
            run.release(A1, A2);
            run.release(A2, A1);
            run.release(A1, A1);
            run.run_for(ms(20));
            run.expect_of(
                "Progress",
                sent_to_b(run, A1) > 0,
                "the entry is committed, but A1 hasn't sent a Ping to group B",
            );
        });

        script(t, None, |run| {
            count_up(run, A1, 1..=1);
            elect(run, B1);
            run.hold(B1, B2);
            run.hold(B1, B3);
            ask(run, A1, shift(1, 0, A, B));
            run.expect(
                run.count_sent(B1, A1, |_| true) == 0,
                "B1 sent a Pong, but only B1 has the entry with the Ping",
            );
        });
    });
}

#[test]
pub fn a_message_reaches_whichever_server_leads_and_goes_through_its_log() {
    grade("Progress", |t| {
        for (leader, lost) in [(B1, B2), (B2, B3), (B3, B1)] {
            script(t, None, |run| {
                count_up(run, A1, 1..=1);
                run.crash(lost);
                elect(run, leader);

                // The second message goes to the sender's own group.
                for (number, to, receiver) in [(1, B, leader), (2, A, A1)] {
                    let call = ask(run, A1, shift(number, 0, A, to));
                    if run.answer(call).is_none() {
                        expect_sent(run, "Ping", A1, receiver);
                        expect_sent(run, "Pong", receiver, A1);
                    }
                    let what = format!("the response after a Ping to group {to:?} and its Pong");
                    expect_answer(run, call, Ret::Moved, &what);
                }

                let sent = sent_to_b(run, A2) + sent_to_b(run, A3);
                run.expect_of(
                    "Budget",
                    sent == 0,
                    "a follower in group A sent a message to group B, but only the leader should",
                );
            });
        }
    });
}

#[test]
pub fn every_leader_resends_unconfirmed_messages() {
    grade("Progress", |t| {
        script(t, None, |run| {
            count_up(run, A1, 1..=1);
            // B has no leader, so it cannot confirm.
            ask(run, A1, shift(1, 0, A, B));

            for (leader, former) in [(A2, A1), (A1, A2)] {
                run.run_for(ms(200));
                elect(run, leader);
                let before = sent_to_b(run, former);
                expect_repeats(run, leader, "after it was elected", |run| run.run_for(ms(20)));
                run.expect_of(
                    "Budget",
                    sent_to_b(run, former) == before,
                    format!("{former} is no longer the leader, but it still sends the Ping"),
                );
            }
        });

        script(t, None, |run| {
            elect(run, B1);
            run.drop_next(B1, A1, 1);
            let call = run.op(A1, shift(1, 0, A, B));
            run.run_for(ms(200));
            expect_answer(
                run,
                call,
                Ret::Moved,
                "the response after a lost Pong and a second Ping",
            );
        });

        script(t, None, |run| {
            ask(run, A1, shift(1, 0, A, B));
            let mut number = 1;
            // Each step gives the leader a request, and two messages from its own group.
            expect_repeats(run, A1, "while it was committing other entries", |run| {
                number += 1;
                ask(run, A1, shift(number, 0, A, A));
            });
        });
    });
}

#[test]
pub fn the_log_stays_short_on_every_server() {
    grade("Bounded", |t| {
        script(t, Some(16), |run| {
            count_up(run, A1, 1..=12);
            count_up_in_one_commit(run, 13..=20);
            count_up(run, A1, 21..=60);

            // Raft syncs a few times for each snapshot, and once for each entry.
            let syncs = run.count_syncs(A1);
            let text = format!(
                "A1 synced {syncs} times for 60 entries, so it probably takes too many snapshots. \
                 One is due every 16 entries. Does `compact` update `compacted`?"
            );
            run.expect_of("Budget", syncs < 100, text);
        });

        // An idle group's log grows too, because each new leader adds an entry without a command.
        script(t, Some(16), |run| {
            count_up(run, A1, 1..=1);
            for leader in [A2, A1].repeat(30) {
                elect(run, leader);
            }
        });
    });
}

#[test]
pub fn a_server_continues_from_a_snapshot() {
    grade("SameState", |t| {
        // A3 has a snapshot of its own, falls behind, and gets the leader's.
        script(t, Some(4), |run| {
            count_up(run, A1, 1..=5);
            run.isolate(A3);
            count_up(run, A1, 6..=13);

            run.heal();
            run.run_for(ms(200));
            elect(run, A3);
            count_up(run, A3, 14..=15);
        });

        // Three entries commit together, so the snapshot covers more than 4 entries. The servers
        // then restart from it.
        script(t, Some(4), |run| {
            count_up(run, A1, 1..=2);
            count_up_in_one_commit(run, 3..=5);

            crash(run, A);
            restart(run, A);
            elect(run, A2);
            count_up(run, A2, 6..=7);
        });

        // An installed snapshot counts as the latest one.
        script(t, Some(4), |run| {
            count_up(run, A1, 1..=3);
            run.run_for(ms(100));
            let installed = snapshot_index(run, A2);

            crash(run, A);
            restart(run, A);
            elect(run, A2);
            run.expect_of(
                "Budget",
                snapshot_index(run, A2) == installed,
                "A2 took a snapshot only one entry after the one that it installed. Does \
                 `Install` update `applied` and `compacted`?",
            );
        });
    });
}

#[test]
pub fn the_bank_works_on_raft() {
    grade("Budget", |t| judge_costs::<OnRaft>(t, BOTH, 400.0));
}

#[test]
pub fn a_raft_group_that_is_down_only_blocks_the_operations_that_need_it() {
    grade("Independence", |t| {
        play(t, |run: &mut Script<OnRaft>| {
            expect(run, "a deposit", add(id(0, 1), &[(2, 5)]), balances(&[(2, 105)]));

            crash(run, C);
            let transfer = add(id(0, 2), &[(0, -30), (1, 30)]);
            let what = "a transfer, while C is down";
            expect_independent(run, what, transfer, balances(&[(0, 70), (1, 130)]));

            restart(run, C);
            expect(run, "a read", read(id(0, 3), [1, 2]), balances(&[(1, 130), (2, 105)]));
        });
    });
}

#[test]
pub fn each_group_survives_the_loss_of_its_leader() {
    grade("Progress", |t| tell::<OnRaft>(t, BOTH, &[leaders_die], 250_000));
}

#[test]
pub fn the_bank_works_on_raft_under_faults() {
    grade("StrictlySerializable", |t| {
        judge_random_runs::<OnRaft>(t, BOTH, 48);
        judge_random_runs::<OnRaft>(t, BOTH.retiring(), 16);
        tell::<OnRaft>(t, BOTH, &[hurried], 150_000);
    });
}
