//! Understudy: once the store has answered, it survives one more crash, whatever the pings do.

use crate::support::understudy::{Counters, SERVERS, SERVICE, Store, store, with_clients};
use challenges::given::understudy::{DEAD_AFTER, Op, PING_EVERY, RequestId, Ret};
use sim::judge::{Linearizable, Progress};
use sim::{Checker, Event, Faults, Script, SimTime, Step, Violation, grade, ms};

/// Adds 5 at each server in turn, as a client does. `None` after 3 s without an answer.
fn add(world: &mut Script<Store>, number: u64) -> Option<Ret> {
    let op = Op::Add { request: RequestId { client: 0, number }, key: 7, amount: 5 };
    let deadline = world.now() + ms(3_000);
    let mut servers = SERVERS.iter().cycle();
    while world.now() < deadline {
        let id = world.op(*servers.next()?, op);
        world.run_until(ms(300), |it| it.answer(id).is_some());
        match world.answer(id) {
            Some(Ret::TryAgain) => world.run_for(ms(1)),
            Some(value) => return Some(*value),
            None => world.cancel(id),
        }
    }
    None
}

fn restart_primary(world: &mut Script<Store>) {
    world.crash(SERVERS[0]);
    world.restart(SERVERS[0]);
}

/// The store has 5 points and three confirmed members before `faults`, and goes on after them.
fn survives(faults: impl FnOnce(&mut Script<Store>)) {
    grade("Progress", |t| {
        t.script(&store(), Linearizable(Counters), |world| {
            add(world, 0);
            world.run_for(ms(1_010));
            world.expect_eq(world.view(SERVICE), Some(SERVERS.to_vec()), "the confirmed members");
            faults(world);
            let answer = add(world, 2);
            world.expect(answer.is_some(), "the store has no answer 3 s after one crash");
        });
    });
}

#[test]
fn a_dead_primarys_ping_waits_in_a_paused_service() {
    survives(|world| {
        world.pause(SERVICE);
        world.run_for(ms(50));
        restart_primary(world);
        world.run_for(ms(110));
        world.resume(SERVICE);
    });
}

/// With `third_pings`, the service never meets total silence.
#[test]
fn a_dead_primarys_ping_is_late() {
    for third_pings in [false, true] {
        survives(|world| {
            world.hold(SERVERS[0], SERVICE);
            world.cut_link(SERVERS[1], SERVICE);
            world.cut_link(SERVERS[2], SERVICE);
            world.run_for(ms(50));
            restart_primary(world);
            if third_pings {
                world.crash(SERVERS[2]);
                world.restart(SERVERS[2]);
                world.heal_link(SERVERS[2], SERVICE);
            }
            world.run_for(ms(110));
            world.release_all();
            world.run_for(ms(2));
            world.heal();
        });
    }
}

#[test]
fn the_backups_lose_the_service_before_an_addition() {
    survives(|world| {
        world.cut_link(SERVERS[1], SERVICE);
        world.cut_link(SERVERS[2], SERVICE);
        world.run_for(ms(200));
        let answer = add(world, 1);
        world.expect_eq(answer, Some(Ret::Value(10)), "the servers still reach each other");
        restart_primary(world);
        world.heal();
    });
}

/// Progress, unless a server has crashed before the store had recovered from the last crash, or
/// from its start. Only clients tell that it has: a try that began afterwards has received a value.
#[derive(Clone, Default, PartialEq, Eq, Hash)]
struct SurvivesOneCrash {
    last_crash: SimTime,
    /// Since the store last recovered. The start counts as one.
    crashes: u32,
}

impl Checker<Store> for SurvivesOneCrash {
    fn after(&mut self, step: &Step<'_, Store>) -> Result<(), Violation> {
        match step.event {
            Event::Crash if step.node != SERVICE => {
                self.last_crash = step.now;
                self.crashes += 1;
            }
            Event::Ret { id, ret: Ret::Value(_), .. }
                if step.calls()[id.number() as usize].asked > self.last_crash =>
            {
                self.crashes = 0;
            }
            _ => {}
        }
        Ok(())
    }

    fn at_end(&mut self, step: &Step<'_, Store>) -> Result<(), Violation> {
        if self.crashes > 1 {
            return Ok(());
        }
        Progress { invariant: "Progress", within: ms(2_000) }.at_end(step)
    }
}

#[test]
fn no_single_crash_ends_the_store() {
    let scenarios = lab_proofs::scenarios(|mix| {
        let faults = mix.faults(&[PING_EVERY, DEAD_AFTER]);
        // Crashes are rare, so that most of them meet a store that has recovered.
        let faults = Faults {
            crash: mix.one_of(&[0.003, 0.01]),
            crash_in_handler: 0.0,
            power_cut: 0.0,
            cancel: 0.0,
            partition: mix.rate(0.5),
            ..faults
        };
        with_clients(2, 2, 100).with_faults(faults)
    });
    grade("Progress", |t| {
        let from_the_start = SurvivesOneCrash { crashes: 1, ..SurvivesOneCrash::default() };
        t.judge(&scenarios, (Linearizable(Counters), from_the_start), lab_proofs::RUNS);
    });
}
