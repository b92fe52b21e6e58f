//! Scripts for the given code: instances that move, lost disks, and the limits of a removal.

use crate::support::*;
use hash_ring::*;
use node::Addr;
use sim::{Scenario, grade, ms};

const SECOND_AGENT: Addr = Addr(22);
const THIRD_AGENT: Addr = Addr(23);

fn play(scene: Scenario<Cast>, script: impl Fn(&mut Play)) {
    grade("B-I6 RegistryTruth", |t| t.script(&scene, (), &script));
}

fn three_machines() -> Scenario<Cast> {
    with_agent(with_agent(on_a_machine(), SECOND_AGENT), THIRD_AGENT)
}

/// Registers `web-1` with this port.
#[track_caller]
fn starts(w: &mut Play, at: Addr, port: u16, check: Option<CheckSpec>) {
    let (instance, by) = (Instance { port, ..instance(WEB1) }, By::Program);
    told(w, at, Op::Ask(Request::Register { instance, check, by }), Reply::Done, "web-1 starts");
    w.run_for(ms(10));
}

#[track_caller]
fn is_at(w: &mut Play, port: u16) {
    let seen = instances(w).remove(&id(WEB1)).map(|known| known.at);
    w.expect_eq(seen, Some(format!("node:{port}")), "the address of web-1");
}

fn loses_its_disk(w: &mut Play, node: Addr) {
    w.crash(node);
    w.restart_with_amnesia(node);
}

#[test]
fn no_earlier_agent_restores_the_address_of_an_instance_that_has_moved() {
    for last in [THIRD_AGENT, REGISTRY] {
        play(three_machines(), |w| {
            starts(w, AGENT, 1, Some(check()));
            starts(w, SECOND_AGENT, 2, Some(check()));
            starts(w, last, 3, Some(check()));
            w.isolate(SECOND_AGENT);
            for _ in 0..5 {
                beats(w, last, WEB1, SYNC);
                is_at(w, 3);
                w.heal();
            }
        });
    }
}

#[test]
fn an_instance_without_a_check_must_be_deregistered_at_each_of_its_agents() {
    play(three_machines(), |w| {
        starts(w, AGENT, 1, None);
        starts(w, SECOND_AGENT, 2, Some(check()));
        told(w, SECOND_AGENT, deregister(WEB1), Reply::Done, "web-1 leaves its second machine");
        w.run_for(SYNC * 2);
        is_at(w, 1);
        told(w, AGENT, deregister(WEB1), Reply::Done, "the first agent still has web-1");
        w.run_for(SYNC * 2);
        is_gone(w, WEB1, "web-1 was deregistered at both agents");
    });
}

#[test]
fn an_old_agent_leaves_a_critical_entry_only_if_its_tombstone_is_lost() {
    let check = CheckSpec { initial: Status::Passing, ..CheckSpec::ttl(TTL) };
    for is_lost in [true, false] {
        let registry = with_registry(scene_of("The registry restarts"), with_snapshots(ms(50)));
        play(with_agent(with_agent(registry, AGENT), SECOND_AGENT), |w| {
            starts(w, AGENT, 1, Some(check.clone()));
            w.isolate(AGENT);
            starts(w, SECOND_AGENT, 2, Some(check.clone()));
            told(w, SECOND_AGENT, deregister(WEB1), Reply::Done, "web-1 ends");
            w.run_for(SYNC);
            if is_lost {
                loses_its_disk(w, REGISTRY);
            } else {
                w.crash(REGISTRY);
                w.restart(REGISTRY);
            }
            w.heal();
            w.run_for(SYNC * 2 + TTL);
            let wanted = is_lost.then_some(Status::Critical);
            w.expect_eq(status(w, WEB1), wanted, "the status of web-1");
        });
    }
}

#[test]
fn a_registry_without_any_deadline_forgets_its_tombstones() {
    let cfg = CatalogConfig { forget_after: ms(500), ..CatalogConfig::default() };
    play(with_registry(scene_of("No instance has a check"), cfg), |w| {
        let by = || By::Agent(AgentName::new("machine-21"), Incarnation(1));
        let register =
            Op::Ask(Request::Register { instance: instance(WEB1), check: None, by: by() });
        let deregister = Op::Ask(Request::Deregister { id: id(WEB1), by: by() });
        told(w, REGISTRY, register.clone(), Reply::Done, "web-1 starts");
        told(w, REGISTRY, deregister.clone(), Reply::Done, "web-1 ends");
        w.run_for(ms(400));
        told(w, REGISTRY, register.clone(), Reply::Gone(Incarnation(1)), "the tombstone is young");
        told(w, REGISTRY, deregister, Reply::Unknown, "a copy renews the tombstone");
        w.run_for(ms(400));
        told(w, REGISTRY, register.clone(), Reply::Gone(Incarnation(1)), "it's still young");
        w.run_for(ms(200));
        told(w, REGISTRY, register, Reply::Done, "the tombstone has expired");
    });
}

#[test]
fn a_late_copy_of_a_programs_registration_undoes_its_deregistration() {
    play(with_backend(on_a_machine(), WEB1, AGENT), |w| {
        comes(w, AGENT, WEB1);
        w.run_for(ms(10));
        w.duplicate_next(WEB1, AGENT, ms(100));
        ask(w, WEB1, Op::Registered(true));
        w.run_for(ms(10));
        ask(w, WEB1, Op::Registered(false));
        w.run_for(ms(10));
        is_gone(w, WEB1, "web-1 has deregistered");
        w.run_for(SYNC);
        is_at(w, 1);
    });
}

#[test]
fn a_late_registration_does_not_end_an_instance_without_a_check() {
    play(three_machines(), |w| {
        w.hold(AGENT, REGISTRY);
        starts(w, AGENT, 1, None);
        told(w, AGENT, deregister(WEB1), Reply::Done, "web-1 leaves its first machine");
        starts(w, SECOND_AGENT, 2, None);
        w.release(AGENT, REGISTRY);
        w.run_for(SYNC * 2);
        is_at(w, 2);
    });
}

#[test]
fn a_backend_replaces_its_old_address_after_a_lost_registration() {
    play(with_backend(alone(), WEB1, REGISTRY), |w| {
        w.crash(WEB1);
        w.run_for(ms(10));
        starts(w, REGISTRY, 7, Some(check()));
        w.drop_next(WEB1, REGISTRY, 1);
        w.restart(WEB1);
        w.run_for(BEAT * 21);
        is_at(w, 1);
    });
}

#[test]
fn an_old_tombstone_does_not_end_a_registration_on_a_new_disk() {
    // The second clock makes the numbers of the new disk smaller than those of the old one.
    for wall_step in [0, -500_000] {
        play(on_a_machine(), |w| {
            w.run_for(ms(1_000));
            loses_its_disk(w, AGENT);
            starts(w, AGENT, 1, None);
            told(w, AGENT, deregister(WEB1), Reply::Done, "web-1 ends");
            w.run_for(ms(10));
            w.step_wall(AGENT, wall_step);
            loses_its_disk(w, AGENT);
            starts(w, AGENT, 2, None);
            w.run_for(SYNC * 2);
            is_at(w, 2);
        });
    }
}

#[test]
fn an_agent_with_a_new_disk_skips_the_numbers_that_the_old_one_may_have_used() {
    play(on_a_machine(), |w| {
        w.run_for(ms(1_000));
        loses_its_disk(w, AGENT);
        comes(w, AGENT, WEB2);
        starts(w, AGENT, 1, None);
        told(w, AGENT, deregister(WEB1), Reply::Done, "web-1 ends");
        w.run_for(ms(10));
        w.step_wall(AGENT, -500_000);
        loses_its_disk(w, AGENT);
        // The agent learns the incarnation of web-2. The next one is in the tombstone of web-1.
        w.run_for(ms(10));
        starts(w, AGENT, 2, None);
        w.run_for(SYNC * 2);
        is_at(w, 2);
    });
}

#[test]
fn frequent_heartbeats_do_not_hide_a_removal_from_the_program() {
    play(on_a_machine(), |w| {
        comes(w, AGENT, WEB1);
        w.delay(REGISTRY, AGENT, ms(30));
        told(w, REGISTRY, deregister(WEB1), Reply::Done, "an operator removes web-1");
        for _ in 0..100 {
            w.op(AGENT, beat(WEB1));
            w.run_for(ms(10));
        }
        told(w, AGENT, beat(WEB1), Reply::Unknown, "web-1 was removed a second ago");
    });
}

#[test]
fn an_agent_accepts_no_report_without_a_check() {
    play(on_a_machine(), |w| {
        starts(w, AGENT, 1, None);
        told(w, AGENT, beat(WEB1), Reply::Unknown, "web-1 has no check");
    });
}

#[test]
fn a_session_ends_with_the_registrys_disk_and_no_later_one_has_its_id() {
    play(alone(), |w| {
        let create = Op::Ask(Request::CreateSession(SessionSpec::default()));
        let Ret::Told(Reply::Session(old)) = ask(w, REGISTRY, create.clone()) else {
            return w.expect(false, "the registry has created no session");
        };
        w.run_for(ms(10));
        loses_its_disk(w, REGISTRY);
        ask(w, REGISTRY, create);
        let renew = Op::Ask(Request::RenewSession(old.id));
        told(w, REGISTRY, renew, Reply::Unknown, "the registry has lost its disk");
    });
}

#[test]
fn only_a_removal_at_the_agent_stops_a_registration_that_the_registry_has_not_seen() {
    for (remover, comes_back) in [(REGISTRY, true), (AGENT, false)] {
        play(on_a_machine(), |w| {
            comes(w, AGENT, WEB1);
            w.drop_next(AGENT, REGISTRY, 1);
            starts(w, AGENT, 2, Some(check()));
            told(w, remover, deregister(WEB1), Reply::Done, "an operator removes web-1");
            w.run_for(SYNC * 2);
            w.expect_eq(status(w, WEB1).is_some(), comes_back, "whether web-1 is back");
            ask(w, REGISTRY, deregister(WEB1));
            w.run_for(SYNC * 2);
            is_gone(w, WEB1, "the registry had seen the last registration at this removal");
        });
    }
}
