//! Stage 2: no seat has two buyers, and each sale has one charge.

use crate::support::crowd::Wish;
use crate::support::*;
use node::Addr;
use services::shop::{ANSWER_WITHIN, Answer, Features, Request, Seat, Show};
use sim::{grade, ms};
use std::time::Duration;
use world::{Calls, Fault, Run, Sent, Service, Trap, shop};

fn theater() -> Theater {
    Theater::new(Features::NONE)
}

/// Returns a theater with few seats, so that there aren't too many calls to inject faults into,
/// even if the shop has a key per seat.
fn small_theater() -> Theater {
    theater().with_seats(2).at_limits(shop(1))
}

/// Checks that exactly these seats of the show are sold, and that all others are free.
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
pub fn seats_are_sold_and_shown() {
    grade("H-I3 OneBuyer", |t| {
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
pub fn one_of_two_buyers_gets_the_seat() {
    grade("H-I3 OneBuyer", |t| {
        // The second order comes from a rival, or from the same buyer.
        for (rival, door) in [("bob", 2), ("bob", 1), ("ann", 2)] {
            theater().script(t, |run| {
                for seat in 0..12 {
                    let first = run.ask(shop(1), buy(&format!("ann-{seat}"), HAMLET, seat));
                    run.run_for(ms(3) * seat);
                    let second =
                        run.ask(shop(door), buy(&format!("{rival}-b{seat}"), HAMLET, seat));
                    let answers = [demand_final(run, first), demand_final(run, second)];
                    run.check(|history| theater().verdict(history, false));
                    let text =
                        format!("both orders for seat {seat} failed, even though it was free");
                    run.expect(answers.contains(&Answer::Done), text);
                }
                seats(run, HAMLET);
            });
        }
    });
}

#[test]
pub fn orders_for_different_seats_all_succeed() {
    grade("H-I3 OneBuyer", |t| {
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
        // Covers the longest name, the most seats, and two names that become ambiguous when a seat
        // number is appended.
        let shows = [(&*longest_id("arena", ""), 500), ("hall", 130), ("hall1", 2)];
        let shows = shows.map(|(name, seats)| Show::new(name, seats, 30)).to_vec();
        Theater { shows, ..theater() }.script(t, sell_many_seats);
    });
}

/// Thirty orders arrive at once, and many more follow.
fn sell_many_seats(run: &mut Run) {
    let order = |show: &str, seat: u32| buy(&longest_id("ann", &format!("{seat}")), show, seat);
    let crowd = Vec::from_iter((100..130).map(|seat| order("hall", seat)));
    let ids = Vec::from_iter((0..30).map(|n| run.ask(shop(1 + n % 2), crowd[n as usize].clone())));
    for id in &ids {
        run.wait_for(*id, ANSWER_WITHIN + ms(100));
    }
    for id in ids {
        // The ledger can refuse payments that arrive together, and then an order may fail.
        let is_excuse = |sent: &Sent| sent.failed && sent.request.is_none_or(|it| it == id);
        if !run.history().sent.iter().any(is_excuse) {
            demand(run, id, "something else, because no call failed", |it| *it != Answer::Failed);
        }
    }
    seats(run, "hall");
    let arena = longest_id("arena", "");
    let far = [243, 256, 435, 499].map(|seat| order(&arena, seat));
    let near = [buy("bob-1", &arena, 0), buy("bob-2", "hall1", 1)];
    for order in (0..70).map(|seat| order("hall", seat)).chain(far).chain(near) {
        expect(run, shop(1), &order, Answer::Done);
    }
    for order in crowd {
        expect_final(run, shop(1), &order);
    }
    expect(run, shop(2), &buy("cy-1", "hall", 0), Answer::Failed);
    expect(run, shop(2), &buy("cy-2", &arena, 499), Answer::Failed);
    seats(run, "hall");
}

/// The buyer orders seat 0 at shop 1, where the fault hits. After `wait`, at shop 2, Bob orders the
/// same seat and Cy another one; an `impatient` buyer repeats the order before them. After the
/// fault, all of them repeat their orders.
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
    repeat_and_sell(run, &orders, shop(2), true);
}

/// The buyers repeat their orders, of which the first two are for seat 0. Then Dan orders that
/// seat.
#[track_caller]
fn repeat_and_sell(run: &mut Run, orders: &[Request; 3], door: Addr, must_be_free: bool) {
    // Check the seats first, because the retries could restore a sale that a late write erased.
    seats(run, HAMLET);
    let answers = orders.each_ref().map(|order| expect_final(run, door, order));
    // A failed order must not keep a new order from getting the seat.
    let wanted = if answers[..2].contains(&Answer::Done) { Answer::Failed } else { Answer::Done };
    let last = run.ask(shop(1), buy("dan-1", HAMLET, 0));
    demand_final(run, last);
    let seats = seats(run, HAMLET);
    let theater = theater().with_seats(seats.len() as u32);
    run.check(|history| theater.verdict(history, true));
    if must_be_free {
        demand_eq(run, last, wanted);
    }
}

/// The fault outlasts the request at shop 1. Only then does Bob order the same seat and Cy another
/// one, and the buyer adds money.
fn compete_after_the_answer(run: &mut Run, trap: Trap, buyer: &str) {
    let order = buy(&format!("{buyer}-1"), HAMLET, 0);
    let orders = [order, buy("bob-1", HAMLET, 0), buy("cy-1", HAMLET, 1)];
    run.arm(shop(1), Calls::All, trap);
    try_once(run, shop(1), &orders[0]);
    seats(run, HAMLET);
    for order in &orders[1..] {
        try_once(run, shop(2), order);
    }
    deposit(run, buyer);
    run.disarm(shop(1));
    until_arrived(run);
    // A write that arrives late may hold the seat for an order that has failed.
    repeat_and_sell(run, &orders, shop(1), !matches!(trap.fault(), Some(Fault::Late(_))));
}

/// The fault hits a request for the seats. Meanwhile a seat is sold, and the same process gets the
/// request again.
fn look_at_the_seats(run: &mut Run, trap: Trap) {
    expect(run, shop(2), &buy("ann-1", HAMLET, 0), Answer::Done);
    run.arm(shop(1), Calls::All, trap);
    let first = run.ask(shop(1), exact_seats(HAMLET));
    until_trap_or_answer(run, first);
    try_once(run, shop(2), &buy("bob-1", HAMLET, 1));
    run.run_for(ms(1));
    try_once(run, shop(1), &exact_seats(HAMLET));
    run.wait_for(first, ANSWER_WITHIN);
}

/// Shop 1 crashes during Ann's order. If the seat is then shown as free, Bob's order must not fail.
fn look_after_a_crash(run: &mut Run, trap: Trap) {
    run.arm(shop(1), Calls::Writes, trap);
    let first = run.ask(shop(1), buy("ann-1", HAMLET, 0));
    until_trap_or_answer(run, first);
    run.run_for(ms(50));
    let is_free = seats(run, HAMLET)[0] == Seat::Free;
    let bob = try_once(run, shop(2), &buy("bob-1", HAMLET, 0));
    if is_free {
        demand(run, bob, "something else, because the seat was shown as free", |it| {
            *it != Answer::Failed
        });
    }
}

#[test]
pub fn a_sale_survives_a_fault_at_every_call() {
    grade("H-I4 PaidSeat", |t| {
        for impatient in [false, true] {
            let play = |run: &mut Run, trap| compete(run, trap, "ann", impatient, ms(20));
            theater().at_every_call(t, &all_faults(ms(800)), play);
        }
        // A pause that outlasts the request, and any lease that a shop could use.
        let play = |run: &mut Run, trap| compete(run, trap, "ann", false, ms(4_500));
        theater().at_every_call(t, &[Fault::PauseBefore(ms(5_300))], play);
        // An outage of the store outlasts all retries. If the buyer is told `Done`, the seats must
        // show the sale.
        theater().at_every_call(t, &[Fault::LoseRequest], |run, trap| {
            let order = buy("ann-1", HAMLET, 0);
            ask_during_outage(run, &order, Service::Store, trap);
            seats(run, HAMLET);
            expect_final(run, shop(2), &order);
            seats(run, HAMLET);
            run.check(|history| theater().verdict(history, false));
        });
        let play = |run: &mut Run, trap| compete_after_the_answer(run, trap, "ann");
        small_theater().at_every_call(t, &and_outages(&[PAST_THE_DEADLINE]), play);
        let faults = [Fault::NotDone.into(), Fault::DelayAnswer(ms(400)).into(), REFUSALS];
        small_theater().at_every_call(t, &faults, look_at_the_seats);
        small_theater().at_every_call(t, &[Fault::CrashAfter(FOREVER)], look_after_a_crash);
    });
}

/// Pat's order pauses at shop 1, and fails at shop 2. Shop 1 resumes while Bob holds the seat, and
/// Dan orders it there.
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

/// The fault hits Ann's order while Pat holds the seat. Then Pat's order fails, and Ann retries
/// hers at shop 2. If `crashes` is set, shop 2 crashes after the payment.
fn order_a_seat_that_becomes_free(run: &mut Run, trap: Trap, crashes: bool) {
    let [pat, ann] = ["pat-1", "ann-1"].map(|order| buy(order, HAMLET, 0));
    let payment = Calls::WritesTo(Service::Ledger);
    run.arm(shop(2), payment.clone(), Fault::CrashBefore(ms(10)).into());
    let held = run.ask(shop(2), pat.clone());
    until_trap_or_answer(run, held);
    run.run_for(ms(50));
    run.arm(shop(1), Calls::All, trap);
    let first = run.ask(shop(1), ann.clone());
    until_trap_or_answer(run, first);
    if trap.outage().is_some() {
        run.wait_for(first, ANSWER_WITHIN);
    }
    run.disarm(shop(1));
    let freed = run.ask(shop(2), pat.clone());
    run.wait_for(freed, ms(200));
    if crashes {
        run.arm(shop(2), payment, Fault::CrashAfter(ms(10)).into());
    }
    let second = run.ask(shop(2), ann.clone());
    run.wait_for(second, ms(200));
    run.disarm(shop(2));
    run.wait_for(first, ANSWER_WITHIN);
    until_arrived(run);
    seats(run, HAMLET);
    for order in [ann, pat] {
        expect_final(run, shop(2), &order);
    }
    seats(run, HAMLET);
}

/// The store is slow to reply during an earlier request at shop 1. Meanwhile Pat's order fails, and
/// then Ann orders the free seat.
fn order_during_a_slow_read(run: &mut Run, trap: Trap) {
    let finished = buy("cy-1", HAMLET, 1);
    expect(run, shop(1), &finished, Answer::Done);
    run.arm(shop(2), Calls::WritesTo(Service::Ledger), Fault::Delay(ms(150)).into());
    let pat = run.ask(shop(2), buy("pat-1", HAMLET, 0));
    run.run_for(ms(100));
    run.arm(shop(1), Calls::To(Service::Store), trap);
    let repeated = run.ask(shop(1), finished);
    demand_eq(run, pat, Answer::Failed);
    run.disarm(shop(1));
    expect(run, shop(1), &buy("ann-1", HAMLET, 0), Answer::Done);
    run.wait_for(repeated, ANSWER_WITHIN);
}

#[test]
pub fn a_failed_order_survives_a_fault_at_every_call() {
    grade("H-I3 OneBuyer", |t| {
        for impatient in [false, true] {
            let play = |run: &mut Run, trap| compete(run, trap, "pat", impatient, ms(20));
            theater().at_every_call(t, &all_faults(ms(800)), play);
        }
        theater().at_every_call(t, &[Fault::PauseBefore(ms(800))], resume_during_a_rivals_hold);
        let play = |run: &mut Run, trap| compete_after_the_answer(run, trap, "pat");
        small_theater().at_every_call(t, &and_outages(&[PAST_THE_DEADLINE]), play);
        let pause = [Fault::PauseBefore(ms(800))];
        let play = |run: &mut Run, trap| order_a_seat_that_becomes_free(run, trap, false);
        small_theater().at_every_call(t, &and_outages(&pause), play);
        let play = |run: &mut Run, trap| order_a_seat_that_becomes_free(run, trap, true);
        small_theater().at_every_call(t, &pause, play);
        small_theater().at_any_calls(t, &[Fault::DelayAnswer(ms(300))], order_during_a_slow_read);
    });
}

#[test]
pub fn sales_survive_random_faults() {
    grade("H-I3 OneBuyer", |t| theater().swarm(t, &[Wish::Buy], ms(3_000), 48));
}

/// This test already passes before `buy` is written.
#[test]
pub fn all_seats_are_free_at_first() {
    grade("H-I3 OneBuyer", |t| theater().script(t, |run| expect_sold(run, HAMLET, &[])));
}
