//! Tests of a learner of the first release, for stage 2 of the Raft lab. They catch each bug that has points.

use dist_raft::{Command, Config, Entry, Index, Op, Payload, Raft, Term, Timer, View};
use node::Addr;
use sim::{Checker, Scenario, Script, Step, Violation, grade, ms};
use std::collections::BTreeMap;

const S1: Addr = Addr(1);
const S2: Addr = Addr(2);
const S3: Addr = Addr(3);

/// Three servers without a disk. Messages take 1 ms, and a timer fires only when a test says so. Each server starts in the last of
/// these terms, with an entry of each.
fn world_with(first_log: impl Fn(Addr) -> &'static [u64]) -> Scenario<Raft> {
    let old = |term: &u64| Entry { term: Term(*term), payload: Payload::Command("old".into()) };
    let mut scenario = Scenario::new("raft");
    for server in [S1, S2, S3] {
        let cfg = Config {
            election_timeout: ms(100_000)..ms(200_000),
            heartbeat: ms(30_000),
            initial_log: first_log(server).iter().map(old).collect(),
            ..Config::of_stage(2, [S1, S2, S3])
        };
        scenario = scenario.node(server, format!("S{}", server.0), "server", cfg);
    }
    scenario
}

fn world() -> Scenario<Raft> {
    world_with(|_| &[])
}

/// The invariant of all tests here: the first entry that a server commits at an index is the only one that any server commits there.
#[derive(Clone, PartialEq, Eq, Hash, Default)]
struct Committed(BTreeMap<Index, Entry>);

impl Checker<Raft> for Committed {
    fn after(&mut self, step: &Step<'_, Raft>) -> Result<(), Violation> {
        let Some(view) = step.stepped() else {
            return Ok(());
        };
        let entries = view.entries();
        for (index, entry) in entries.take_while(|(index, _)| *index <= view.commit_index) {
            let first = self.0.entry(index).or_insert_with(|| entry.clone());
            if *first != *entry {
                let text = format!("{index} was {first:?}, and is {entry:?} now");
                return Err(Violation::new("G-I5 StateMachineSafety", text).at([step.node]));
            }
        }
        Ok(())
    }
}

fn view(world: &Script<Raft>, server: Addr) -> View {
    world.view(server).unwrap_or_default()
}

/// From now on, only this server is cut off.
fn cut_off(world: &mut Script<Raft>, server: Addr) {
    world.heal();
    world.isolate(server);
}

/// The server wins an election. If it still leads an earlier term, it steps down first.
fn elect(world: &mut Script<Raft>, server: Addr) {
    if view(world, server).leads() {
        world.fire(server, &Timer::Heartbeat); // the answer has the later term
        world.run_for(ms(20));
    }
    world.fire(server, &Timer::Election);
    world.run_for(ms(20));
    let leads = view(world, server).leads();
    world.expect(leads, format!("{server} has not won the election"));
}

fn propose(world: &mut Script<Raft>, server: Addr, text: &str) {
    world.op(server, Op::Propose(Command::from(text)));
    world.run_for(ms(5));
}

#[test]
fn an_old_entry_on_two_servers_can_still_be_replaced() {
    grade("G-I5 StateMachineSafety", |test| {
        test.script(&world(), Committed::default(), |world| {
            elect(world, S1);
            cut_off(world, S1);
            propose(world, S1, "a");
            elect(world, S3);
            cut_off(world, S3);
            propose(world, S3, "b");
            elect(world, S1); // S2 gets the old entry a
            cut_off(world, S1);
            elect(world, S3); // S2 gets b instead
            propose(world, S3, "c");
        });
    });
}

#[test]
fn a_heartbeat_commits_only_what_it_has_compared() {
    grade("G-I5 StateMachineSafety", |test| {
        test.script(&world(), Committed::default(), |world| {
            elect(world, S1);
            propose(world, S1, "a");
            cut_off(world, S1);
            propose(world, S1, "b");
            propose(world, S1, "c");
            elect(world, S2);
            propose(world, S2, "d");
            propose(world, S2, "e");
            world.heal();
            world.fire(S2, &Timer::Heartbeat); // it compares the logs at a, and says that e is committed
            world.run_for(ms(20));
        });
    });
}

#[test]
fn a_late_request_deletes_no_entry() {
    grade("G-I4 LeaderCompleteness", |test| {
        test.script(&world(), Committed::default(), |world| {
            elect(world, S1);
            cut_off(world, S3);
            world.duplicate_next(S1, S2, ms(10));
            propose(world, S1, "a");
            propose(world, S1, "b");
            world.run_for(ms(20)); // the request with a arrives again
            cut_off(world, S1);
            elect(world, S2);
            propose(world, S2, "c");
        });
    });
}

#[test]
fn an_answer_of_an_earlier_term_does_not_count() {
    grade("G-I4 LeaderCompleteness", |test| {
        let world = world_with(|server| if server == S3 { &[2] } else { &[] });
        test.script(&world, Committed::default(), |world| {
            cut_off(world, S3);
            elect(world, S1);
            world.hold(S2, S1);
            propose(world, S1, "a");
            propose(world, S1, "b"); // S2 has both, and its answers wait
            cut_off(world, S1);
            elect(world, S3); // it replaces both by its old entry
            world.heal();
            world.fire(S3, &Timer::Heartbeat);
            world.run_for(ms(20));

            elect(world, S1);
            world.cut_link(S1, S2);
            world.cut_link(S1, S3);
            propose(world, S1, "c"); // only S1 has it
            world.release(S2, S1); // S2 had two entries once
            world.run_for(ms(20));
            cut_off(world, S1);
            elect(world, S3);
            propose(world, S3, "d");
        });
    });
}
