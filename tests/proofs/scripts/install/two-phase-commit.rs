//! Tests of a learner of the first release with two-phase commit, for stage 2. They catch each bug that has points.

use dist_commit::{
    Account, Action, Cast, CastConfig, CoordinatorConfig, Gid, Job, Op, Outcome, ParticipantConfig,
    ParticipantView, Ret, Statement, View,
};
use node::Addr;
use sim::{Scenario, Script, grade, ms};

const COORDINATOR: Addr = Addr(1);
const A: Addr = Addr(2);
const B: Addr = Addr(3);

/// A coordinator and two banks, each with one account that holds 100.
fn world() -> Scenario<Cast> {
    let coordinator = CastConfig::Coordinator(CoordinatorConfig::of_stage(2));
    let bank =
        || CastConfig::Participant(ParticipantConfig::of_stage(2, &[(Account::from("own"), 100)]));
    Scenario::new("two-phase-commit")
        .node(COORDINATOR, "coordinator", "coordinator", coordinator)
        .node(A, "bank A", "participant", bank())
        .node(B, "bank B", "participant", bank())
        .fifo()
}

fn bank(world: &Script<Cast>, bank: Addr) -> ParticipantView {
    match world.view(bank) {
        Some(View::Participant(view)) => view,
        other => panic!("{bank} shows {other:?}"),
    }
}

/// Begins a transfer of 10 from A to B, and waits until both banks have voted yes.
fn voted(world: &mut Script<Cast>) -> Gid {
    let add = |participant, amount| {
        let (account, action) = (Account::from("own"), Action::Add(amount));
        Job { participant, statements: vec![Statement { account, action }] }
    };
    world.op(COORDINATOR, Op::Run(vec![add(A, -10), add(B, 10)]));
    let has_voted =
        |world: &Script<Cast>, addr| bank(world, addr).branches.iter().any(|it| it.prepared);
    let both = world.run_until(ms(50), |world| has_voted(world, A) && has_voted(world, B));
    world.expect(both, "both banks are asked for their votes");
    bank(world, A).branches[0].gid
}

fn reboot(world: &mut Script<Cast>) {
    if world.view(COORDINATOR).is_some() {
        world.crash(COORDINATOR);
    }
    world.restart(COORDINATOR);
}

#[test]
fn the_coordinator_remembers_what_a_bank_has_committed() {
    grade("F-I1 Agreement", |test| {
        for effects in 0..8 {
            test.script(&world(), (), |world| {
                let gid = voted(world);
                world.crash_at_effect(COORDINATOR, effects);
                world.run_for(ms(50));
                reboot(world);
                let question = world.op(COORDINATOR, Op::Outcome(gid));
                let is_aborted = world.answer(question) == Some(&Ret::Outcome(Outcome::Aborted));
                let has_paid = bank(world, A).accounts[0].balance == Some(90);
                world.expect(!(has_paid && is_aborted), "A has committed an aborted transfer");
            });
        }
    });
}

#[test]
fn a_restarted_coordinator_uses_new_identifiers() {
    grade("F-I1 Agreement", |test| {
        test.script(&world(), (), |world| {
            let first = voted(world);
            world.run_for(ms(50));
            reboot(world);
            world.run_for(ms(50));
            let second = voted(world);
            world.expect(first != second, "two transfers have one identifier");
        });
    });
}

#[test]
fn a_commit_is_not_followed_by_an_abort() {
    grade("F-I1 Agreement", |test| {
        test.script(&world(), (), |world| {
            voted(world);
            world.cut_link(COORDINATOR, B);
            world.run_for(ms(50));
            world.heal();
            world.run_for(ms(1_000));
            let view = bank(world, B);
            let has_aborted = view.branches.is_empty() && view.accounts[0].balance == Some(100);
            world.expect(!has_aborted, "B has aborted a committed transfer");
        });
    });
}
