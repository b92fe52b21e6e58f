//! Your own tests. `cargo lab test raft --mine` runs them on the reference solution, which
//! must pass them, and on our stage 2 bugs, which they should catch. The page "How to work" in
//! the book shows how to write one.

use dist_raft::{Command, Config, Entry, Msg, Op, Payload, Raft, Term, Timer, View};
use node::Addr;
use sim::{Scenario, Script, grade, ms};

const S1: Addr = Addr(1);
const S2: Addr = Addr(2);
const S3: Addr = Addr(3);

// ANCHOR: world
/// Three servers without a disk. Messages take 1 ms. A timer fires only when your test says so.
fn world() -> Scenario<Raft> {
    world_with(|_| &[])
}

/// Like `world`, but each server starts with one log entry for each term that `first_log` lists,
/// and is in the last of those terms. This gives S2 two entries from term 1, and the others none:
/// `world_with(|server| if server == S2 { &[1, 1] } else { &[] })`.
fn world_with(first_log: impl Fn(Addr) -> &'static [u64]) -> Scenario<Raft> {
    let old = |term: &u64| Entry {
        term: Term(*term),
        payload: Payload::Command("old".into()),
    };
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

/// What tests can see of a server.
fn view(world: &Script<Raft>, server: Addr) -> View {
    world.view(server).unwrap_or_default()
}

/// A client sends the command `text` to a server.
fn propose(world: &mut Script<Raft>, server: Addr, text: &str) {
    world.op(server, Op::Propose(Command::from(text)));
}
// ANCHOR_END: world

// ANCHOR: g7
#[test]
fn a_late_vote_elects_nobody() {
    grade("G-I1 ElectionSafety", |test| {
        test.script(&world(), (), |world| {
            let vote = |msg: &Msg| matches!(msg, Msg::Vote(vote) if vote.vote_granted);
            world.hold_all(); // messages wait until you deliver them one by one

            world.fire(S1, &Timer::Election); // S1 starts an election in term 1
            world.deliver(S1, S2, |_| true); // S2's vote is in flight
            world.fire(S1, &Timer::Election); // S1 starts another one, in term 2

            world.fire(S3, &Timer::Election);
            world.fire(S3, &Timer::Election); // S3 is in term 2 too
            world.deliver(S3, S2, |msg| msg.term() == Term(2));
            world.deliver(S2, S3, vote);
            let leads = view(world, S3).leads();
            world.expect(leads, "S3 has S2's vote, but isn't the leader");

            world.deliver(S2, S1, vote); // the late vote from term 1
            let leads = view(world, S1).leads();
            world.expect(!leads, "S1 and S3 are both leaders of term 2");
        });
    });
}
// ANCHOR_END: g7

#[test]
fn a_follower_has_what_its_leader_has() {
    grade("G-I3 LogMatching", |test| {
        test.script(&world(), (), |world| {
            world.fire(S1, &Timer::Election);
            world.run_for(ms(20));
            propose(world, S1, "x");
            world.run_for(ms(20));
            for server in [S2, S3] {
                let (theirs, leaders) = (view(world, server).log, view(world, S1).log);
                world.expect_eq(theirs, leaders, format!("{server}: its log"));
            }
        });
    });
}
