//! Understudy: the view service keeps the rules that a server may rely on, and late or lost pings
//! do not let one crash end the store.

use crate::support::understudy::{Counters, SERVERS, SERVICE, Store, store, with_clients};
use challenges::given::understudy::{DEAD_AFTER, Op, PING_EVERY, RequestId, Ret, View, Wire};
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
        t.script(&store(), (Linearizable(Counters), ViewRules::default()), |world| {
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

/// A server may empty its store when it is no longer the primary, so that view must not name it.
#[test]
fn a_primary_is_replaced_while_only_one_backup_is_confirmed() {
    survives(|world| {
        world.pause(SERVERS[2]);
        world.run_for(ms(300));
        world.pause(SERVERS[0]);
        world.resume(SERVERS[2]);
        world.run_for(ms(500));
        world.expect_eq(world.view(SERVICE), Some(SERVERS[1..].to_vec()), "the confirmed members");
    });
}

/// The ping of the third server must not make the dead backup the only confirmed member.
#[test]
fn a_dead_backups_ping_is_late_while_the_third_server_returns() {
    survives(|world| {
        world.pause(SERVERS[2]);
        world.run_for(ms(300));
        world.hold(SERVERS[1], SERVICE);
        world.cut_link(SERVERS[0], SERVICE);
        world.run_for(ms(50));
        world.crash(SERVERS[1]);
        world.run_for(ms(110));
        world.release_all();
        world.resume(SERVERS[2]);
        world.run_for(ms(50));
        world.heal();
        world.restart(SERVERS[1]);
    });
}

/// The view that the service sends in this step.
fn sent_view<'a>(step: &Step<'a, Store>) -> Option<&'a View> {
    match step.event {
        Event::Sent { msg: Wire::View(view), .. } => Some(view),
        _ => None,
    }
}

/// How each view follows from the one before it.
#[derive(Clone, Default, PartialEq, Eq, Hash)]
struct ViewRules {
    latest: View,
}

impl Checker<Store> for ViewRules {
    fn watches_messages(&self) -> bool {
        true
    }

    fn after(&mut self, step: &Step<'_, Store>) -> Result<(), Violation> {
        let Some(new) = sent_view(step).filter(|it| it.number > self.latest.number) else {
            return Ok(());
        };
        let old = std::mem::replace(&mut self.latest, new.clone());
        if old.number == 0 || new.number > old.number + 1 {
            return Ok(());
        }
        let stays = |member| new.members.contains(member);
        let broken = if new.members[1..].contains(&old.members[0]) {
            "the primary has become a backup"
        } else if old.members.len() == new.members.len() && old.members.iter().all(stays) {
            "the members are the same"
        } else if new.members.len() < 2 {
            "the primary has no backup"
        } else {
            return Ok(());
        };
        Err(Violation::new("ViewRules", format!("{new:?} follows {old:?}: {broken}")))
    }
}

/// Progress, unless the store has lost a second server before it had recovered from the last loss,
/// or from its start. It loses a server that crashes, and a running primary that is replaced. It
/// has recovered when two members are confirmed, and a try that began after the loss has a value.
#[derive(Clone, Default, PartialEq, Eq, Hash)]
struct SurvivesOneCrash {
    view: View,
    has_primary_crashed: bool,
    last_loss: SimTime,
    /// Since the store last recovered. The start counts as one.
    losses: u32,
}

impl SurvivesOneCrash {
    fn note_loss(&mut self, now: SimTime) {
        self.last_loss = now;
        self.losses += 1;
    }

    fn note_view(&mut self, view: &View, now: SimTime) {
        let is_replaced = self.view.members.first().is_some_and(|it| *it != view.members[0]);
        if is_replaced && !std::mem::take(&mut self.has_primary_crashed) {
            self.note_loss(now);
        }
        self.view = view.clone();
    }
}

impl Checker<Store> for SurvivesOneCrash {
    fn watches_messages(&self) -> bool {
        true
    }

    fn after(&mut self, step: &Step<'_, Store>) -> Result<(), Violation> {
        if let Some(view) = sent_view(step).filter(|it| it.number > self.view.number) {
            self.note_view(view, step.now);
        }
        match step.event {
            Event::Crash if step.node != SERVICE => {
                let primary = self.view.members.first();
                self.has_primary_crashed |= primary.is_some_and(|it| it.addr == step.node);
                self.note_loss(step.now);
            }
            Event::Ret { id, ret: Ret::Value(_), .. }
                if step.calls()[id.number() as usize].asked > self.last_loss
                    && step.view(SERVICE).is_some_and(|confirmed| confirmed.len() >= 2) =>
            {
                self.losses = 0;
            }
            _ => {}
        }
        Ok(())
    }

    fn at_end(&mut self, step: &Step<'_, Store>) -> Result<(), Violation> {
        if self.losses > 1 {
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
        let from_the_start = SurvivesOneCrash { losses: 1, ..SurvivesOneCrash::default() };
        let promises = (Linearizable(Counters), (ViewRules::default(), from_the_start));
        t.judge(&scenarios, promises, lab_proofs::RUNS);
    });
}
