//! The whole shop: two or three processes with all their jobs, every request, and all faults of
//! the capstone's world. The buyers judge it.

mod people;
mod verdict;

use crate::support::{NEWCOMER, Theater, funds};
use lab_proofs::Mix;
use people::{STRANGER, buyers, with_people};
use services::shop::{Answer, Features, SETTLE, accounts};
use sim::{FaultKind, Faults, Scenario, grade, ms};
use std::time::Duration;
use world::{History, Machine, Ret, Trouble, World, shop};

const FAULTS_END: Duration = ms(4_000);
/// The time in which the services elect their leaders and end their open transactions.
const RECOVERY: Duration = ms(1_000);
/// `Mix::outage` takes up to three times these. So an outage can end before a call's timeout, or
/// outlast a lease, a hold, a registration and a request's deadline.
const TIMEOUTS: [Duration; 2] = [ms(500), ms(1_200)];

fn world(theater: &Theater) -> World {
    let buyers = buyers();
    let mut world = theater.world_of(dist_shop::start, buyers.iter().map(String::as_str));
    for without_points in [NEWCOMER, STRANGER] {
        world = world.account(accounts::wallet(without_points), funds(without_points));
    }
    world
}

/// The world says which nodes a fault may strike, and the mix says how often and for how long.
fn faults(world: &World, mix: &mut Mix) -> Faults<Machine> {
    let mut faults = Faults {
        drop: mix.rate(0.03),
        late: mix.rate(0.03),
        late_by: mix.outage(&TIMEOUTS),
        partition: mix.rate(0.03),
        partition_for: mix.outage(&TIMEOUTS),
        crash: mix.rate(0.02),
        crash_in_handler: mix.rate(0.02),
        down_for: mix.outage(&TIMEOUTS),
        pause: mix.rate(0.02),
        pause_in_handler: mix.rate(0.02),
        pause_for: mix.outage(&TIMEOUTS),
        cancel: mix.rate(0.2),
        node_gone: mix.one_of(&[0.0, 1.0]),
        ..world.faults(&[Trouble::Network, Trouble::Shops, Trouble::Services])
    };
    for aim in &mut faults.aimed {
        aim.rate = mix.rate(0.03);
    }
    faults.only(FaultKind::NodeGone, &[shop(2)])
}

fn scenario(mix: &mut Mix) -> Scenario<Machine> {
    let theater = Theater {
        processes: mix.one_of(&[2, 3]),
        loaded: mix.either(),
        ahead: mix.one_of(&[None, None, Some(shop(1)), Some(shop(2))]),
        ..Theater::new(Features { shed: mix.one_of(&[false, true, true]), ..Features::ALL })
    };
    let world = world(&theater);
    let faults = faults(&world, mix);
    // A late message is a fault until it has arrived.
    let calm = FAULTS_END + faults.late_by.end + RECOVERY;
    // The clocks must stay within `MAX_CLOCK_SKEW` of each other, and `ahead` uses all of it.
    let drift_ppm = if theater.ahead.is_some() { 0 } else { 500 };
    let quiet = calm + SETTLE - FAULTS_END;
    with_people(world.scenario(), &theater, mix, calm)
        .with_faults(faults)
        .with_drift_ppm(drift_ppm)
        .retiring(|_, ret| if *ret == Ret::Left { vec![shop(3)] } else { Vec::new() })
        .lasting(FAULTS_END, quiet + ms(600))
        .asking_after_faults(quiet + ms(100))
        .must_succeed(0.05, |ret| *ret == Ret::Answer(Answer::Done))
}

#[test]
fn everything_at_once() {
    // The runs share the shows and the accounts, which is all that the verdict needs.
    let theater = Theater::new(Features::ALL);
    let world = world(&theater);
    let judge = move |history: &History| match history.is_over {
        true => verdict::of(&theater, history),
        false => Ok(()),
    };
    let scenarios = lab_proofs::scenarios(scenario);
    grade("the shop's promises", |t| world.swarm(t, &scenarios, judge, lab_proofs::RUNS));
}
