//! Stage 1: an order is charged at most once, and never if the buyer was told that it failed.

use crate::support::crowd::Wish;
use crate::support::*;
use services::shop::{ANSWER_WITHIN, Answer, Features};
use sim::{Test, grade, ms};
use world::{Calls, Fault, Run, Service, Trap, shop};

fn theater() -> Theater {
    Theater::new(Features::NONE)
}

#[test]
pub fn orders_are_charged_or_refused() {
    grade("H-I1 ChargedOnce", |t| {
        theater().script(t, |run| {
            expect(run, shop(1), &pay("ann-1", 25), Answer::Done);
            // The same buyer and the same amount, but another order.
            expect(run, shop(2), &pay("ann-2", 25), Answer::Done);
            expect(run, shop(1), &pay("pat-1", 11), Answer::Failed);
            expect(run, shop(1), &pay("pat-2", 10), Answer::Done);
        });
    });
}

#[test]
pub fn a_repeated_order_is_charged_once() {
    grade("H-I1 ChargedOnce", |t| {
        theater().script(t, |run| {
            // The first charge empties Pat's wallet.
            for order in [pay("ann-1", 25), pay("pat-1", 10)] {
                let at_once = [1, 1, 2].map(|n| run.ask(shop(n), order.clone()));
                for id in at_once {
                    demand_eq(run, id, Answer::Done);
                }
                run.crash(shop(1));
                run.restart(shop(1));
                expect(run, shop(1), &order, Answer::Done);
            }
        });
        theater().script(t, repeat_after_many_orders);
    });
}

/// Sends three orders, and retries them after 300 others, which would push them out of a small
/// in-memory table. Uses IDs of the maximum length, and IDs that only differ in case.
fn repeat_after_many_orders(run: &mut Run) {
    let first = [pay("bob-a", 70_000), pay("bob-A", 25), pay("pat-1", 25)];
    let answers = first.each_ref().map(|order| expect_final(run, shop(1), order));
    deposit(run, "pat");
    for number in 0..300 {
        expect(run, shop(1), &pay(&longest_id("ann", &number.to_string()), 25), Answer::Done);
    }
    for (order, answer) in first.iter().zip(answers) {
        expect(run, shop(1), order, answer);
    }
}

#[test]
pub fn a_failed_order_stays_failed() {
    grade("H-I1 ChargedOnce", |t| {
        theater().script(t, |run| {
            let order = pay("pat-1", 25);
            expect(run, shop(1), &order, Answer::Failed);
            deposit(run, "pat");
            // The invariants reject any final response other than `Failed`.
            expect_final(run, shop(2), &order);
            expect_final(run, shop(1), &order);
            run.check(|history| theater().verdict(history, false));
            expect(run, shop(2), &pay("pat-2", 25), Answer::Done);
        });
    });
}

/// The buyer orders at shop 1, adds money, and repeats the order at shop 2. An `impatient` buyer
/// does that at the moment of the fault. If `must_know` is set, shop 1 must find out the outcome.
fn pay_and_repeat(run: &mut Run, trap: Trap, buyer: &str, impatient: bool, must_know: bool) {
    let order = pay(&format!("{buyer}-1"), 25);
    run.arm(shop(1), Calls::All, trap);
    let first = run.ask(shop(1), order.clone());
    until_trap_or_answer(run, first);
    run.disarm(shop(1));
    if impatient {
        deposit(run, buyer);
        let second = run.ask(shop(2), order.clone());
        run.wait_for(second, ms(300));
    }
    if must_know {
        demand_final(run, first);
    }
    if !impatient {
        deposit(run, buyer);
    }
    run.run_for(ms(1_500));
    expect_final(run, shop(2), &order);
    expect(run, shop(1), &pay("bob-1", 25), Answer::Done);
}

/// The fault hits a new order, or a retry if the order is already `decided`. The buyer adds money
/// before a late call arrives, and retries the order at both processes.
fn pay_at_the_limits(run: &mut Run, trap: Trap, buyer: &str, decided: bool) {
    let order = pay(&format!("{buyer}-1"), 25);
    if decided {
        expect_final(run, shop(2), &order);
    }
    run.arm(shop(1), Calls::All, trap);
    let first = try_once(run, shop(1), &order);
    if trap.outage().is_none() && trap.fault() != Some(PAST_THE_DEADLINE) {
        demand_final(run, first);
    }
    deposit(run, buyer);
    run.run_for(ms(300));
    run.disarm(shop(1));
    until_arrived(run);
    run.check(|history| theater().verdict(history, false));
    for door in [shop(1), shop(2)] {
        expect_final(run, door, &order);
    }
    expect(run, shop(1), &pay("bob-1", 25), Answer::Done);
}

#[track_caller]
fn pay_at_every_call(t: &mut Test, faults: &[impl Into<Trap> + Copy]) {
    for (buyer, decided) in [("ann", false), ("pat", false), ("ann", true), ("pat", true)] {
        theater().at_limits(shop(1)).at_every_call(t, faults, |run, trap| {
            pay_at_the_limits(run, trap, buyer, decided);
        });
    }
}

#[test]
pub fn a_payment_survives_a_fault_at_every_call() {
    grade("H-I1 ChargedOnce", |t| {
        for (buyer, impatient) in [("ann", false), ("pat", false), ("ann", true), ("pat", true)] {
            theater().at_every_call(t, &call_faults(ms(1_000)), |run, trap| {
                pay_and_repeat(run, trap, buyer, impatient, true);
            });
            theater().at_every_call(t, &process_faults(ms(1_000)), |run, trap| {
                pay_and_repeat(run, trap, buyer, impatient, false);
            });
        }
        use Fault::*;
        pay_at_every_call(t, &[NotDone, LoseRequest, LoseAnswer, Late(LATE), PAST_THE_DEADLINE]);
    });
}

#[test]
pub fn a_ledger_outage_isnt_mistaken_for_a_failed_order() {
    grade("H-I1 ChargedOnce", |t| {
        theater().script(t, |run| {
            let orders = [pay("ann-1", 25), pay("bob-1", 25), pay("cy-1", 25)];
            // Ann is charged before the outage. Bob's answer is lost when it begins.
            expect(run, shop(2), &orders[0], Answer::Done);
            run.arm(shop(1), Calls::WritesTo(Service::Ledger), Trap::at(0, Fault::LoseAnswer));
            run.ask(shop(1), orders[1].clone());
            run.run_for(ms(100));
            run.stop(Service::Ledger);
            run.ask(shop(1), orders[0].clone());
            run.ask(shop(1), orders[2].clone());
            run.run_for(ANSWER_WITHIN);
            run.start(Service::Ledger);
            run.run_for(ms(1_000));
            for order in &orders {
                expect_final(run, shop(2), order);
            }
        });
        // Pat's order is rejected, and the outage starts before the rejection is final. A shop may
        // reject it after only reading the balance, so there may be no ledger write to hit.
        theater().at_any_calls(t, &[Fault::LoseRequest], |run, trap| {
            let order = pay("pat-1", 25);
            ask_during_outage(run, &order, Service::Ledger, trap);
            deposit(run, "pat");
            expect_final(run, shop(2), &order);
            run.check(|history| theater().verdict(history, false));
        });
        pay_at_every_call(t, &OUTAGES);
    });
}

#[test]
pub fn payments_survive_random_faults() {
    grade("H-I1 ChargedOnce", |t| theater().swarm(t, &[Wish::Pay], ms(3_000), 48));
}

/// This test already passes before `cancel` is written.
#[test]
pub fn a_new_order_is_charged() {
    grade("H-I1 ChargedOnce", |t| {
        theater().script(t, |run| {
            expect(run, shop(1), &pay("ann-1", 25), Answer::Done);
        });
    });
}
