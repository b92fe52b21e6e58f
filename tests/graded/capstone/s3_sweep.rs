//! Stage 3: abandoned holds end, and no sales report replaces one with a greater token.

use crate::support::crowd::Wish;
use crate::support::*;
use node::{Addr, OpId};
use services::shop::{
    ANSWER_WITHIN, Answer, Features, HOLD, LEASE, REPORT_KEY, Request, SETTLE, Seat,
};
use services::{MAX_CLOCK_SKEW, Receipt};
use sim::{Test, Violation, grade, ms, star};
use std::time::Duration;
use world::{Call, Calls, Fault, Outage, Reply, Run, Service, Trap, shop};

fn theater() -> Theater {
    Theater::new(Features { sweep: true, ..Features::NONE })
}

/// Returns a theater with few seats, so that there aren't too many calls to inject faults into,
/// even if the shop has a key per seat. Shop 1's clock is ahead, so its holds look newer to shop 2
/// than they are.
fn small_theater() -> Theater {
    theater().with_seats(2).at_limits(shop(1))
}

/// Once the shop has settled, Bob gets seat 0 unless it is sold.
#[track_caller]
fn settle_and_sell(theater: &Theater, run: &mut Run) {
    theater.settle(run);
    let free = seats(run, TOSCA)[0] == Seat::Free;
    let door = if run.is_up(shop(2)) { shop(2) } else { shop(1) };
    expect(run, door, &buy("bob-1", TOSCA, 0), if free { Answer::Done } else { Answer::Failed });
}

/// Ann orders seat 0 at shop 1, and goes away.
#[track_caller]
fn order_and_leave(run: &mut Run, calls: Calls, trap: Trap) {
    run.arm(shop(1), calls, trap);
    let id = run.ask(shop(1), buy("ann-1", TOSCA, 0));
    until_trap_or_answer(run, id);
    run.disarm(shop(1));
    run.run_for(ms(50));
}

#[test]
pub fn the_report_counts_the_sales() {
    grade("H-I6 FencedReport", |t| {
        theater().script(t, |run| {
            expect(run, shop(1), &buy("ann-1", HAMLET, 0), Answer::Done);
            expect(run, shop(2), &buy("pat-1", HAMLET, 1), Answer::Failed);
            theater().settle(run);
            expect(run, shop(2), &buy("bob-1", HAMLET, 1), Answer::Done);
            expect(run, shop(1), &buy("cy-1", TOSCA, 1), Answer::Done);
            // A sold seat isn't an abandoned hold, no matter how old it is.
            run.run_for(HOLD * 2);
            theater().settle(run);
        });
    });
}

#[test]
pub fn an_abandoned_hold_ends() {
    grade("H-I5 HoldsEnd", |t| {
        let faults = [Fault::CrashBefore(FOREVER), Fault::CrashAfter(FOREVER)];
        theater().at_every_call(t, &faults, |run, trap| {
            order_and_leave(run, Calls::Writes, trap);
            settle_and_sell(&theater(), run);
        });
        // The background jobs go on after an outage.
        for service in [Service::Ledger, Service::Store, Service::Locks] {
            theater().script(t, |run| {
                let crash = Trap::at(0, Fault::CrashAfter(FOREVER));
                order_and_leave(run, Calls::WritesTo(Service::Ledger), crash);
                run.stop(service);
                run.run_for(SETTLE * 2);
                run.start(service);
                run.run_for(ms(1_000));
                settle_and_sell(&theater(), run);
                theater().settle(run);
            });
        }
        abandon_in_other_ways(t);
        let large = theater().with_seats(MANY);
        large.script(t, |run| abandon_many_holds(&large, run, time_for_backlog(MANY)));
    });
}

fn abandon_in_other_ways(t: &mut Test) {
    let small = small_theater();
    // Covers a request that gives up while its process keeps running, and a write that arrives long
    // after the order was decided.
    let faults = and_outages(&[Fault::CrashAfter(FOREVER), Fault::Late(HOLD)]);
    for buyer in ["ann", "pat"] {
        small.at_every_call(t, &faults, |run, trap| {
            // Make sure that the record already exists when the late write arrives.
            expect(run, shop(2), &buy("cy-1", TOSCA, 1), Answer::Done);
            let order = buy(&format!("{buyer}-1"), TOSCA, 0);
            run.arm(shop(1), Calls::Writes, trap);
            let id = run.ask(shop(1), order.clone());
            run.wait_for(id, ms(700));
            run.disarm(shop(1));
            until_arrived(run);
            small.settle(run);
            // The buyer returns after all.
            deposit(run, buyer);
            expect_final(run, shop(2), &order);
            seats(run, TOSCA);
        });
    }
    // `SETTLE` has to be enough, no matter where a slow job is in its round.
    for step in 1..8 {
        small.script(t, |run| {
            run.run_for(ms(650) * step);
            order_and_leave(
                run,
                Calls::WritesTo(Service::Ledger),
                Fault::CrashAfter(FOREVER).into(),
            );
            settle_and_sell(&small, run);
        });
    }
}

/// Ten seats are sold, and all others are held when both processes crash. Only the orders of shop 1
/// are charged.
fn abandon_many_holds(theater: &Theater, run: &mut Run, time: Duration) {
    for seat in 0..10 {
        expect(run, shop(1), &buy(&format!("cy-{seat}"), TOSCA, seat), Answer::Done);
    }
    for (door, fault) in [(shop(1), Fault::LoseAnswer), (shop(2), Fault::LoseRequest)] {
        run.arm(door, Calls::To(Service::Ledger), Trap::lasting(fault, Outage::OfService(fault)));
    }
    for seat in 10..MANY {
        let door = if seat % 20 == 0 { shop(2) } else { shop(1) };
        run.ask(door, buy(&format!("ann-{seat}"), TOSCA, seat));
        run.run_for(ms(25));
    }
    run.crash(shop(1));
    run.crash(shop(2));
    run.restart(shop(2));
    theater.settle_within(run, time);
}

#[test]
pub fn a_late_payment_races_with_the_sweeper() {
    grade("H-I4 PaidSeat", |t| {
        theater().at_every_call(t, &[Fault::PauseBefore(SETTLE)], |run, trap| {
            order_and_leave(run, Calls::Writes, trap);
            run.run_for(SETTLE - ms(300));
            expect_final(run, shop(2), &buy("cy-1", TOSCA, 0));
            run.run_for(ms(600));
            settle_and_sell(&theater(), run);
        });
        // The payment is still on its way when its process crashes.
        theater().script(t, |run| {
            order_and_leave_late(run, SETTLE);
            run.run_for(SETTLE + ms(100));
            settle_and_sell(&theater(), run);
        });
        theater().script(t, resume_the_sweeper_during_a_payment);
        for (calls, fault) in [
            (Calls::To(Service::Store), Fault::PauseAfter(LATE)),
            (Calls::WritesTo(Service::Store), Fault::Late(LATE)),
        ] {
            let play = |run: &mut Run, trap| sweep_too_late(run, calls.clone(), trap);
            small_theater().at_any_calls(t, &[fault], play);
        }
        // The payment arrives between any two calls of the sweeper.
        small_theater().at_any_calls(t, &[Fault::PauseAfter(ms(1_500))], |run, trap| {
            order_and_leave_late(run, HOLD + ms(1_400));
            run.run_for(HOLD + MAX_CLOCK_SKEW);
            run.arm(shop(2), Calls::All, trap);
            until_trap(run, ms(1_200));
            run.disarm(shop(2));
            run.run_for(ms(1_500));
            settle_and_sell(&small_theater(), run);
        });
    });
}

/// The fault delays one step of shop 2's sweeper until Pat's hold has ended and Bob is paying for
/// the seat. Then Cy orders it.
fn sweep_too_late(run: &mut Run, calls: Calls, trap: Trap) {
    let pat = abandon_a_hold(run);
    run.run_for(HOLD + MAX_CLOCK_SKEW);
    run.arm(shop(2), calls, trap);
    until_trap(run, ms(1_000));
    run.disarm(shop(2));
    let struck = run.now();
    run.restart(shop(1));
    let repeated = run.ask(shop(1), pat);
    let is_free = run.wait_for(repeated, ms(500)) == Some(Answer::Failed);
    wait_until(run, struck + (LATE - ms(200)));
    let bob = order_with_a_slow_payment(run);
    wait_until(run, struck + LATE + ms(100));
    let cy = run.ask(shop(2), buy("cy-1", TOSCA, 0));
    let answers = [bob, cy].map(|id| run.wait_for(id, ANSWER_WITHIN));
    run.disarm(shop(1));
    small_theater().settle(run);
    let both_failed = answers == [Some(Answer::Failed), Some(Answer::Failed)];
    run.expect(
        !(is_free && both_failed),
        "orders bob-1 and cy-1 both failed, even though their seat was free",
    );
}

/// Pat orders seat 0 and cannot afford it. Shop 1 crashes before the payment, and stays down.
#[track_caller]
fn abandon_a_hold(run: &mut Run) -> Request {
    let order = buy("pat-1", TOSCA, 0);
    run.arm(shop(1), Calls::WritesTo(Service::Ledger), Trap::at(0, Fault::CrashBefore(FOREVER)));
    let id = run.ask(shop(1), order.clone());
    until_trap_or_answer(run, id);
    run.run_for(ms(50));
    order
}

/// Bob orders seat 0 at shop 1, and his payment takes 400 ms.
#[track_caller]
fn order_with_a_slow_payment(run: &mut Run) -> OpId {
    run.arm(shop(1), Calls::WritesTo(Service::Ledger), Trap::at(0, Fault::Delay(ms(400))));
    run.ask(shop(1), buy("bob-1", TOSCA, 0))
}

/// The sweeper of shop 2 pauses when the ledger has decided Pat's order. It resumes while Bob holds
/// the seat, and then Cy orders that seat.
fn resume_the_sweeper_during_a_payment(run: &mut Run) {
    let pat = abandon_a_hold(run);
    run.arm(shop(2), Calls::WritesTo(Service::Ledger), Trap::at(0, Fault::PauseAfter(FOREVER)));
    run.run_until(SETTLE, |history| {
        let mut effects = history.effects.iter().filter(|it| it.by == shop(2));
        effects.any(|it| it.call.service() == Service::Ledger && it.call.writes())
    });
    run.run_for(ms(20));
    run.restart(shop(1));
    let repeated = run.ask(shop(1), pat);
    run.wait_for(repeated, ANSWER_WITHIN);
    let bob = order_with_a_slow_payment(run);
    run.run_for(ms(100));
    run.resume(shop(2));
    run.disarm(shop(2));
    run.run_for(ms(100));
    let cy = run.ask(shop(2), buy("cy-1", TOSCA, 0));
    for id in [bob, cy] {
        run.wait_for(id, ANSWER_WITHIN);
    }
    run.disarm(shop(1));
    theater().settle(run);
}

#[track_caller]
fn order_and_leave_late(run: &mut Run, late: Duration) {
    run.arm(shop(1), Calls::WritesTo(Service::Ledger), Trap::at(0, Fault::Late(late)));
    let id = run.ask(shop(1), buy("ann-1", TOSCA, 0));
    until_trap_or_answer(run, id);
    run.crash(shop(1));
}

#[test]
pub fn a_recent_hold_isnt_swept() {
    grade("H-I2 Answered", |t| {
        theater().script(t, |run| {
            // Each payment takes 400 ms. Together they outlast a round of any sweeper.
            for seat in 0..12 {
                let slow = Trap::at(0, Fault::Delay(ms(400)));
                run.arm(shop(1), Calls::WritesTo(Service::Ledger), slow);
                expect(run, shop(1), &buy(&format!("ann-{seat}"), HAMLET, seat), Answer::Done);
                run.disarm(shop(1));
            }
        });
        // A process that starts up also finds the other processes' holds.
        theater().script(t, |run| {
            run.crash(shop(2));
            let bob = order_with_a_slow_payment(run);
            run.run_for(ms(100));
            run.restart(shop(2));
            demand_eq(run, bob, Answer::Done);
        });
        // Bob's hold replaces one that is about to be swept. It does not inherit that hold's age.
        for step in 0..6 {
            theater().script(t, |run| {
                let pat = abandon_a_hold(run);
                run.restart(shop(1));
                run.run_for(HOLD - ms(300) + ms(300) * step);
                expect(run, shop(1), &pat, Answer::Failed);
                let bob = order_with_a_slow_payment(run);
                demand_eq(run, bob, Answer::Done);
            });
        }
        for ahead in [shop(1), shop(2)] {
            for start in [0, 330, 660].map(ms) {
                let play = |run: &mut Run| sweep_just_before_hold(run, start);
                small_theater().at_limits(ahead).script(t, play);
            }
        }
    });
}

/// Shop 1 crashes before Ann's payment. Shop 2 pauses, so that its sweeper is due when the hold is
/// almost `HOLD` old.
fn sweep_just_before_hold(run: &mut Run, start: Duration) {
    run.run_for(start);
    let (order, asked) = (buy("ann-1", HAMLET, 0), run.now());
    run.arm(shop(1), Calls::WritesTo(Service::Ledger), Fault::CrashBefore(FOREVER).into());
    run.ask(shop(1), order.clone());
    run.run_for(ms(700));
    run.pause(shop(2));
    wait_until(run, asked + (HOLD - ms(40)));
    run.resume(shop(2));
    wait_until(run, asked + HOLD);
    let is_void = |it: &&world::Effect| {
        matches!((&it.call, &it.reply), (Call::Void { .. }, Reply::Receipt(Some(Receipt::Void))))
    };
    let void = run.history().effects.iter().find(is_void).map(|it| (it.id, it.at));
    let repeated = try_once(run, shop(2), &order);
    if let (Some((void, at)), Some(Answer::Failed)) = (void, run.answer(repeated)) {
        let text = format!(
            "order ann-1 was canceled {:?} after its request, which is less than HOLD. The processes' clocks differ by MAX_CLOCK_SKEW",
            at - asked
        );
        run.check(|_| Err(Violation::new(ANSWERED, text).about([repeated, void.into()])));
    }
    expect_final(run, shop(2), &order);
    seats(run, HAMLET);
}

#[test]
pub fn the_sweeper_survives_a_fault_at_every_write() {
    grade("H-I5 HoldsEnd", |t| {
        let faults = [Fault::NotDone, Fault::LoseAnswer, Fault::CrashAfter(ms(100))];
        // Ann's order is not charged in the first case, and charged in the second.
        let mut struck = 0;
        for crash in [Fault::CrashBefore(FOREVER), Fault::CrashAfter(FOREVER)] {
            for service in [Service::Ledger, Service::Store] {
                // A sweeper need not write to both services in both cases.
                struck += theater().at_any_calls(t, &faults, |run, trap| {
                    order_and_leave(run, Calls::WritesTo(Service::Ledger), Trap::at(0, crash));
                    run.arm(shop(2), Calls::WritesTo(service), trap);
                    run.run_for(HOLD + ms(1_500));
                    until_counted(run, SETTLE - HOLD - ms(1_500));
                    run.disarm(shop(2));
                    run.run_for(ms(200));
                    settle_and_sell(&theater(), run);
                });
            }
        }
        t.check(struck > 0, "shop 2 didn't write anything to end an abandoned hold");
        for crash in [Fault::CrashBefore(FOREVER), Fault::CrashAfter(FOREVER)] {
            for service in [Service::Ledger, Service::Store] {
                small_theater().at_any_calls(t, &OUTAGES, |run, trap| {
                    order_and_leave(run, Calls::WritesTo(Service::Ledger), crash.into());
                    run.run_for(HOLD);
                    run.arm(shop(2), Calls::WritesTo(service), trap);
                    run.run_for(ms(2_500));
                    run.disarm(shop(2));
                    settle_and_sell(&small_theater(), run);
                });
            }
        }
        // A job must not give up after many errors, or back off without a limit.
        for service in [Service::Ledger, Service::Store, Service::Locks] {
            small_theater().script(t, |run| {
                order_and_leave(
                    run,
                    Calls::WritesTo(Service::Ledger),
                    Fault::CrashAfter(FOREVER).into(),
                );
                run.arm(shop(2), Calls::To(service), REFUSALS);
                run.run_for(LONG_OUTAGE);
                run.disarm(shop(2));
                try_once(run, shop(2), &buy("cy-1", HAMLET, 0));
                settle_and_sell(&small_theater(), run);
            });
        }
    });
}

#[test]
pub fn an_old_holder_cannot_overwrite_the_report() {
    grade("H-I6 FencedReport", |t| {
        let long = LEASE + ms(2_500);
        let faults = [Fault::PauseBefore(long), Fault::PauseAfter(long), Fault::Late(long)];
        theater().at_every_call(t, &faults, |run, trap| {
            // Shop 1 is alone, so it writes the report.
            run.crash(shop(2));
            run.arm(shop(1), Calls::Key(REPORT_KEY.to_string()), trap);
            run.ask(shop(1), buy("ann-1", HAMLET, 0));
            until_trap(run, ms(2_500));
            until_counted(run, SETTLE);
            run.disarm(shop(1));
            // A process that is not paused would keep its lease.
            if matches!(trap.fault(), Some(Fault::Late(_))) {
                run.crash(shop(1));
            }
            run.restart(shop(2));
            expect(run, shop(2), &buy("bob-1", HAMLET, 1), Answer::Done);
            run.run_for(long - ms(400));
            // When the fault ends, shop 1 has a sale to report that shop 2 has not reported.
            expect(run, shop(2), &buy("cy-1", HAMLET, 2), Answer::Done);
            run.pause(shop(2));
            run.run_for(ms(600));
            run.resume(shop(2));
            theater().settle(run);
        });
    });
}

/// Returns the process that wrote the latest report.
#[track_caller]
fn last_writer(run: &mut Run) -> Addr {
    let writer = judge::reports(&run.history()).next_back().map(|(write, _)| write.by);
    writer.expect("the shop made a sale and has settled, but there's no report")
}

#[test]
pub fn another_process_takes_over_the_report() {
    grade("H-I6 FencedReport", |t| {
        theater().script(t, |run| {
            expect(run, shop(1), &buy("ann-1", HAMLET, 0), Answer::Done);
            theater().settle(run);
            let first = last_writer(run);
            let second = if first == shop(1) { shop(2) } else { shop(1) };
            run.pause(first);
            expect(run, second, &buy("bob-1", HAMLET, 1), Answer::Done);
            run.run_for(SETTLE);
            // The first process has lost its lease, and must acquire a new one.
            run.crash(second);
            run.resume(first);
            expect(run, first, &buy("cy-1", HAMLET, 2), Answer::Done);
            theater().settle(run);
        });
        // No other process takes over, so the writer has to recover from each fault by itself.
        let faults = and_outages(&[Fault::NotDone, Fault::Late(LATE)]);
        for calls in [Calls::Key(REPORT_KEY.to_string()), Calls::To(Service::Locks)] {
            let play = |run: &mut Run, trap| report_alone(run, calls.clone(), trap);
            small_theater().at_any_calls(t, &faults, play);
        }
        // The lock service forgets its lease so many times that the tokens grow by a digit.
        small_theater().script(t, |run| {
            expect(run, shop(1), &buy("ann-1", HAMLET, 0), Answer::Done);
            for _ in 0..12 {
                run.stop(Service::Locks);
                run.start(Service::Locks);
                run.run_for(ms(1_100));
            }
            expect(run, shop(1), &buy("bob-1", HAMLET, 1), Answer::Done);
            small_theater().settle(run);
        });
    });
}

/// The fault hits while shop 1 reports a sale. A second sale follows, unless it would cover up a
/// failed write.
fn report_alone(run: &mut Run, calls: Calls, trap: Trap) {
    let of_the_lock = calls == Calls::To(Service::Locks);
    run.crash(shop(2));
    run.arm(shop(1), calls, trap);
    try_once(run, shop(1), &buy("ann-1", HAMLET, 0));
    until_trap(run, ms(1_200));
    if trap.outage().is_some() {
        run.run_for(LEASE + ms(500));
    }
    run.disarm(shop(1));
    if of_the_lock || matches!(trap.fault(), Some(Fault::Late(_))) {
        try_once(run, shop(1), &buy("bob-1", HAMLET, 1));
    }
    until_arrived(run);
    small_theater().settle(run);
}

#[test]
pub fn sweeping_survives_random_faults() {
    grade("H-I5 HoldsEnd", |t| theater().swarm(t, &[Wish::Buy], ms(4_000), 24));
}

#[test]
pub fn a_hundred_holds_end_in_time() {
    star("H-I5 HoldsEnd", |t| {
        let large = theater().with_seats(MANY);
        large.script(t, |run| abandon_many_holds(&large, run, SETTLE));
    });
}

/// This test already passes before `write_reports` is written.
#[test]
pub fn the_hold_of_a_crashed_process_ends() {
    grade("H-I5 HoldsEnd", |t| {
        theater().script(t, |run| {
            let crash = Trap::at(0, Fault::CrashAfter(FOREVER));
            order_and_leave(run, Calls::WritesTo(Service::Ledger), crash);
            let deadline = run.now() + SETTLE;
            while run.now() < deadline && seats(run, TOSCA)[0] == Seat::Held {
                run.run_for(ms(200));
            }
            let has_ended = seats(run, TOSCA)[0] != Seat::Held;
            run.expect(has_ended, "shop-1 crashed, and its hold on seat 0 still hasn't ended");
        });
    });
}
