//! Stage 2: no seat has two buyers, and each sale has one charge.

use crate::support::crowd::Wish;
use crate::support::*;
use services::shop::{Answer, Features, Seat};
use sim::{grade, ms};
use std::time::Duration;
use world::{Calls, Fault, Run, Service, Trap, shop};

fn theater() -> Theater {
    Theater::new(Features::NONE)
}

/// Demands that exactly these seats of the show are sold, and that all others are free.
#[track_caller]
fn expect_sold(run: &mut Run, show: &str, sales: &[(usize, &str)]) {
    let mut wanted = vec![Seat::Free; 12];
    for (seat, order) in sales {
        wanted[*seat] = sold(order);
    }
    let seen = seats(run, show);
    run.check(|history| theater().verdict(history, false));
    run.expect(seen == wanted, format!("the seats of {show} are {seen:?}, but must be {wanted:?}"));
}

#[test]
fn seats_are_sold_and_shown() {
    grade("H-I3", |t| {
        theater().script(t, |run| {
            expect_sold(run, HAMLET, &[]);
            expect(run, shop(1), &buy("ann-1", HAMLET, 0), Answer::Done);
            expect(run, shop(2), &buy("bob-1", HAMLET, 0), Answer::Failed);
            expect(run, shop(2), &buy("cy-1", TOSCA, 0), Answer::Done);
            expect(run, shop(1), &buy("pat-1", HAMLET, 11), Answer::Failed);
            expect_sold(run, HAMLET, &[(0, "ann-1")]);
            expect(run, shop(1), &buy("ann-2", HAMLET, 11), Answer::Done);
            expect_sold(run, HAMLET, &[(0, "ann-1"), (11, "ann-2")]);
            expect_sold(run, TOSCA, &[(0, "cy-1")]);
        });
    });
}

#[test]
fn one_of_two_buyers_gets_the_seat() {
    grade("H-I3", |t| {
        // The second order is a rival's, or another order of the same buyer.
        for (rival, door) in [("bob", 2), ("bob", 1), ("ann", 2)] {
            theater().script(t, |run| {
                for seat in 0..12 {
                    let first = run.ask(shop(1), buy(&format!("ann-{seat}"), HAMLET, seat));
                    run.run_for(ms(3) * seat);
                    let second =
                        run.ask(shop(door), buy(&format!("{rival}-b{seat}"), HAMLET, seat));
                    let answers = [demand_final(run, first), demand_final(run, second)];
                    run.check(|history| theater().verdict(history, false));
                    let text = format!("both orders for the free seat {seat} have failed");
                    run.expect(answers.contains(&Answer::Done), text);
                }
                seats(run, HAMLET);
            });
        }
    });
}

#[test]
fn orders_for_different_seats_all_succeed() {
    grade("H-I3", |t| {
        theater().script(t, |run| {
            let orders = ["ann-1", "bob-1", "cy-1", "dan-1", "ann-2", "bob-2"];
            let doors = [shop(1), shop(2)].into_iter().cycle();
            let asked = (0..).zip(orders).zip(doors);
            let ids: Vec<_> = asked
                .map(|((seat, order), door)| run.ask(door, buy(order, HAMLET, seat)))
                .collect();
            for id in ids {
                demand_eq(run, id, Answer::Done);
            }
            expect_sold(run, HAMLET, &orders.into_iter().enumerate().collect::<Vec<_>>());
        });
    });
}

/// The buyer orders seat 0 at shop 1, where the fault strikes. After `wait`, at shop 2, Bob orders the same seat and Cy
/// another one; an `impatient` buyer repeats the order before them. After the fault, all of them repeat their orders.
fn compete(run: &mut Run, trap: Trap, buyer: &str, impatient: bool, wait: Duration) {
    let order = buy(&format!("{buyer}-1"), HAMLET, 0);
    let orders = [order, buy("bob-1", HAMLET, 0), buy("cy-1", HAMLET, 1)];
    run.arm(shop(1), Calls::All, trap);
    let first = run.ask(shop(1), orders[0].clone());
    until_trap_or_answer(run, first);
    run.disarm(shop(1));
    run.run_for(wait);
    for order in &orders[usize::from(!impatient)..] {
        let id = run.ask(shop(2), order.clone());
        run.wait_for(id, ms(150));
    }
    run.run_for(ms(1_200));
    // The repetitions could repair a sale that a late write has erased.
    seats(run, HAMLET);
    let answers = orders.each_ref().map(|order| expect_final(run, shop(2), order));
    // An order that has failed must not keep the seat from a new one.
    let wanted = if answers[..2].contains(&Answer::Done) { Answer::Failed } else { Answer::Done };
    let last = run.ask(shop(1), buy("dan-1", HAMLET, 0));
    demand_final(run, last);
    seats(run, HAMLET);
    run.check(|history| theater().verdict(history, true));
    demand_eq(run, last, wanted);
}

#[test]
fn a_sale_survives_a_fault_at_every_call() {
    grade("H-I4", |t| {
        for impatient in [false, true] {
            let play = |run: &mut Run, trap| compete(run, trap, "ann", impatient, ms(20));
            theater().at_every_call(t, &all_faults(ms(800)), play);
        }
        // A pause that outlasts the request, and any lease that a shop could use.
        let play = |run: &mut Run, trap| compete(run, trap, "ann", false, ms(4_500));
        theater().at_every_call(t, &[Fault::PauseBefore(ms(5_300))], play);
        // An outage of the store outlasts all retries. If the buyer is told `Done`, the seats must show the sale.
        theater().at_every_call(t, &[Fault::LoseRequest], |run, trap| {
            let order = buy("ann-1", HAMLET, 0);
            ask_during_outage(run, &order, Service::Store, trap);
            seats(run, HAMLET);
            expect_final(run, shop(2), &order);
            seats(run, HAMLET);
            run.check(|history| theater().verdict(history, false));
        });
    });
}

/// Pat's order pauses at shop 1, and fails at shop 2. Shop 1 resumes while Bob holds the seat, and Dan orders it there.
fn resume_during_a_rivals_hold(run: &mut Run, trap: Trap) {
    let [pat, bob, dan] = ["pat-1", "bob-1", "dan-1"].map(|order| buy(order, HAMLET, 0));
    run.arm(shop(1), Calls::All, trap);
    let first = run.ask(shop(1), pat.clone());
    until_trap_or_answer(run, first);
    run.disarm(shop(1));
    let second = run.ask(shop(2), pat);
    run.wait_for(second, ms(150));
    let slow = Trap::at(0, Fault::PauseBefore(ms(1_500)));
    run.arm(shop(2), Calls::WritesTo(Service::Ledger), slow);
    run.ask(shop(2), bob.clone());
    run.run_for(ms(1_000));
    run.ask(shop(1), dan.clone());
    run.run_for(ms(1_000));
    run.disarm(shop(2));
    for order in [bob, dan] {
        expect_final(run, shop(1), &order);
    }
    seats(run, HAMLET);
}

#[test]
fn a_refusal_survives_a_fault_at_every_call() {
    grade("H-I3", |t| {
        for impatient in [false, true] {
            let play = |run: &mut Run, trap| compete(run, trap, "pat", impatient, ms(20));
            theater().at_every_call(t, &all_faults(ms(800)), play);
        }
        theater().at_every_call(t, &[Fault::PauseBefore(ms(800))], resume_during_a_rivals_hold);
    });
}

#[test]
fn sales_survive_random_faults() {
    grade("H-I3", |t| theater().swarm(t, &[Wish::Buy], ms(3_000), 48));
}
