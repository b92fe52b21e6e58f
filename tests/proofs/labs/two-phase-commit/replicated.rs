//! The coordinator with its decision log on three hosts, which the Raft lab's reference keeps equal. The book plays the
//! first run beside the one in which the log is on one host.
//!
//! | file | what is there |
//! |---|---|
//! | `host.rs` | how a write to the decision log becomes an entry of Raft's log, and how another host takes over |
//! | `machine.rs` | the nodes of the simulation, and their labels in a trace |
//!
//! These tests are not graded, so no learner has to compile Raft for this lab.

mod host;
mod machine;
#[allow(dead_code, unreachable_patterns)]
#[path = "../../../graded/raft/support/common/show.rs"]
mod raft_labels;

use crate::support::*;
use dist_commit::{Action, Gid, Op, Outcome, Ret, View};
use machine::{Clock, HOSTS, Machine, replicated};
use node::{Addr, OpId};
use sim::internal::trace::Trace;
use sim::{Ask, Faults, Scenario, Script, grade, ms};
use std::collections::BTreeSet;
use std::path::PathBuf;

const FIRST: Addr = HOSTS[0];
const SECOND: Addr = HOSTS[1];
const THIRD: Addr = HOSTS[2];

/// The invariants of every run.
fn always() -> (Agreement, ClientTruth) {
    Default::default()
}

/// Whether the coordinator runs on this host.
fn coordinates(w: &Script<Machine>, host: Addr) -> bool {
    matches!(w.view(host), Some(View::Coordinator(view)) if view.epoch > 0)
}

/// The first host begins to lead. After its crash, the second one starts an election before the third.
#[track_caller]
fn first_leads(w: &mut Script<Machine>) {
    w.next_within(THIRD, &[ms(300); 30]);
    w.fire(FIRST, &Clock::Raft(dist_raft::Timer::Election));
    let ready = w.run_until(MOMENT, |w| coordinates(w, FIRST));
    w.expect(ready, "all hosts are up, so the first one should win its election");
}

/// Asks for a transfer of 10 from A to B, and waits until both banks have voted yes: their votes are under way.
#[track_caller]
fn both_vote_yes(w: &mut Script<Machine>, host: Addr) -> (OpId, Gid) {
    let id = w.op(host, transfer(A, B, 10));
    let ready = w.run_until(MOMENT, |w| [A, B].iter().all(|bank| !promises(w, *bank).is_empty()));
    w.expect(ready, "both banks can commit, so they should vote yes");
    (id, promises(w, A)[0])
}

fn are_free(w: &Script<Machine>) -> bool {
    is_free(w, A) && is_free(w, B)
}

fn is_told_commit(w: &Script<Machine>, id: OpId) -> bool {
    matches!(w.answer(id), Some(Ret::Committed { .. }))
}

/// The coordinator crashes at the same moment as in the trace `blocked`.
fn another_host_takes_over(w: &mut Script<Machine>) {
    first_leads(w);
    let (_, gid) = both_vote_yes(w, FIRST);
    w.crash(FIRST);
    let free = w.run_until(ms(250), are_free);
    w.expect(free, "an election takes 150 ms, and the banks ask after 200 ms: they should be free");
    let asked = w.op(SECOND, Op::Outcome(gid));
    let outcome = w.answer(asked).cloned();
    let wanted = Some(Ret::Outcome(Outcome::Aborted));
    w.expect_eq(outcome, wanted, "there was no decision. The outcome that a client is told");
    let next = w.op(SECOND, transfer(A, B, 1));
    w.run_for(ms(12));
    w.expect(is_told_commit(w, next), "both accounts are free, so the next transfer is committed");
    w.expect_eq(money(w, &[A, B]), vec![99, 101], "1 from A to B, and 200 together");
}

fn trace_of_the_book() -> PathBuf {
    let here = PathBuf::from(env!("CARGO_MANIFEST_DIR"));
    here.join("../../../book/src/assets/traces/two-phase-commit/replicated.json")
}

/// Plays the run, which must not fail.
fn play_for_the_book() -> Trace {
    let scene = replicated(&[A, B]);
    let played = Script::play(&scene, always(), "F-I6 HoldLocks", another_host_takes_over);
    assert_eq!(played.failure, None, "at {:?}", played.location);
    played.trace
}

#[test]
fn the_locks_are_released_as_the_book_shows() {
    let shown = std::fs::read_to_string(trace_of_the_book()).unwrap_or_default();
    assert!(
        play_for_the_book().to_json() == shown,
        "the run differs from {}; run tests/proofs/scripts/traces.sh",
        trace_of_the_book().display()
    );
}

#[test]
#[ignore = "writes the trace into the book: tests/proofs/scripts/traces.sh calls it"]
fn write_the_trace() {
    std::fs::write(trace_of_the_book(), play_for_the_book().to_json()).unwrap();
}

#[test]
fn a_decision_counts_if_another_host_has_it() {
    grade("F-I1", |t| {
        let mut ends = BTreeSet::new();
        // The handler of the second vote proposes the decision. The one 2 ms later learns that another host has it.
        for (wait, k) in (0..EFFECTS).flat_map(|k| [(0, k), (2, k)]) {
            let when = format!("a crash {wait} ms after the votes and {k} effects later");
            let end = t.script(&replicated(&[A, B]), always(), |w| {
                first_leads(w);
                let (id, _) = both_vote_yes(w, FIRST);
                // The banks cannot help each other.
                w.partition(&[&[A], &[B]]);
                w.run_for(ms(wait));
                w.crash_at_effect(FIRST, k);
                w.run_for(ms(10));
                if w.view(FIRST).is_some() {
                    w.crash(FIRST);
                }
                w.run_for(ms(1_000));
                w.expect(are_free(w), format!("{when}: the banks should be free"));
                let money = money(w, &[A, B]);
                let all_or_none =
                    money == [90, 110] || money == [100, 100] && !is_told_commit(w, id);
                w.expect(all_or_none, format!("{when}: the banks have {money:?}"));
                money
            });
            ends.insert(end);
        }
        t.check_eq(ends.len(), 2, "some crashes come before the decision, and some after it");
    });
}

#[test]
fn a_leader_without_a_majority_decides_nothing() {
    grade("F-I1", |t| {
        t.script(&replicated(&[A, B]), always(), |w| {
            first_leads(w);
            let (id, _) = both_vote_yes(w, FIRST);
            w.partition(&[&[FIRST], &[SECOND, THIRD]]);
            w.run_for(ms(1_000));
            w.expect(are_free(w), "the second host leads, and the banks can ask it");
            w.expect_eq(money(w, &[A, B]), vec![100, 100], "no majority has a decision");
            w.heal();
            w.run_for(ms(1_000));
            w.expect(!coordinates(w, FIRST), "the first host has learned of the later term");
            w.expect_eq(w.answer(id).cloned(), None, "the client was never told of a decision");
            let next = w.op(SECOND, transfer(A, B, 1));
            w.run_for(MOMENT);
            w.expect(is_told_commit(w, next), "both accounts are free");
        });
    });
}

#[test]
fn a_deposed_leader_does_not_answer_for_the_next_one() {
    grade("F-I1", |t| {
        t.script(&replicated(&[A, B]), always(), |w| {
            first_leads(w);
            w.partition(&[&[FIRST], &[SECOND, THIRD]]);
            let ready = w.run_until(ms(200), |w| coordinates(w, SECOND));
            w.expect(ready, "the second host hears no leader, so it should take over");
            let (id, _) = both_vote_yes(w, SECOND);
            w.cut_link(SECOND, B);
            w.cut_link(A, B);
            w.run_for(ms(1_000));
            w.expect(is_told_commit(w, id), "a majority has the decision");
            w.expect(
                coordinates(w, FIRST),
                "no message has told the first host that it is deposed",
            );
            w.expect(
                !is_free(w, B),
                "B can ask only the first host, which does not know the decision",
            );
            w.heal();
            w.run_for(ms(1_000));
            w.expect_eq(money(w, &[A, B]), vec![90, 110], "B has learned of the commit");
        });
    });
}

#[test]
fn random_runs_in_which_any_node_can_crash() {
    grade("F-I7", |t| {
        let client = |scene: Scenario<Machine>, name: &&str| {
            scene.client(*name, |turn| {
                let job = |which, amount| {
                    let bank = *turn.one_of(which, &[A, B]);
                    on(bank, *turn.one_of(which + 1, &[0, 1]), Action::Add(amount))
                };
                let op = Op::Run(vec![job(1, -10), job(3, 10)]);
                Some(Ask { node: *turn.one_of(5, &HOSTS), op, after: ms(20) })
            })
        };
        let faults = Faults { bad_sync: 0.0, full_disk: 0.0, ..Faults::all() };
        let scene = ["Ann", "Ben"].iter().fold(replicated(&[A, B]), client);
        // A client whose coordinator is deposed hears nothing more.
        let scene = scene.patience(ms(300)).with_faults(faults).lasting(ms(2_000), ms(3_000));
        let sums = Conservation { accounts: 4, total: 4 * START };
        t.swarm(&scene, (always(), Resolve, sums));
    });
}
