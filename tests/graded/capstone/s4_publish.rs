//! Stage 4: each sale is published in the log, and earns exactly one loyalty point.

use crate::support::crowd::Wish;
use crate::support::*;
use services::shop::{Answer, Features, Request, SETTLE, Ticket, accounts, is_id};
use sim::{Violation, grade, ms, star};
use std::time::Duration;
use world::{Call, Calls, Fault, Outage, Run, Service, Trap, shop};

fn theater() -> Theater {
    Theater::new(Features { sweep: true, publish: true, ..Features::NONE })
}

/// Returns a theater with no sweeper. It has few seats, so that there aren't too many calls to
/// inject faults into, even if the shop has a key per seat.
fn small_theater() -> Theater {
    Theater::new(Features { publish: true, ..Features::NONE }).with_seats(3).at_limits(shop(1))
}

#[test]
pub fn each_sale_is_published_and_earns_a_point() {
    grade("H-I7 Published", |t| {
        theater().script(t, |run| {
            expect(run, shop(1), &buy("ann-1", HAMLET, 0), Answer::Done);
            expect(run, shop(2), &buy("bob-1", HAMLET, 0), Answer::Failed);
            expect(run, shop(2), &buy("pat-1", HAMLET, 1), Answer::Failed);
            // Only seats earn points.
            expect(run, shop(2), &pay("cy-1", 25), Answer::Done);
            theater().settle(run);
            expect(run, shop(2), &buy("ann-2", TOSCA, 0), Answer::Done);
            publish_at_box_office(run, "dan-1");
            theater().settle(run);
        });
    });
}

#[test]
pub fn a_repeated_record_earns_one_point() {
    grade("H-I8 OnePoint", |t| {
        theater().script(t, |run| {
            publish_at_box_office(run, "dan-1");
            publish_at_box_office(run, "dan-1");
            theater().settle(run);
            for process in [shop(1), shop(2)] {
                run.crash(process);
                run.restart(process);
            }
            publish_at_box_office(run, "dan-1");
            publish_at_box_office(run, "dan-2");
            theater().settle(run);
        });
        small_theater().script(t, award_a_newcomer);
        small_theater().script(t, order_with_the_key_of_a_point);
    });
}

/// The newcomer's account for points only opens after a second, and until then the ledger rejects
/// the point. The log has other records before and after the newcomer's.
fn award_a_newcomer(run: &mut Run) {
    for order in ["dan-1", &format!("{NEWCOMER}-1"), "dan-2"] {
        publish_at_box_office(run, order);
    }
    run.run_until(SETTLE, |history| history.balance(&accounts::points("dan")) > Some(0));
    run.run_for(ms(1_000));
    run.call(Call::Open { account: accounts::points(NEWCOMER), balance: 0 });
    small_theater().settle(run);
}

/// A buyer can choose any ID. So if a point's key in the ledger is a valid ID, an order with that
/// ID must still be charged.
fn order_with_the_key_of_a_point(run: &mut Run) {
    let order = longest_id("dan", "1");
    for order in ["dan-1", &order] {
        publish_at_box_office(run, order);
    }
    small_theater().settle(run);
    let key_of = |sent: &world::Sent| match &sent.call {
        Call::Post { key, .. } if is_id(key) && !["dan-1", &order].contains(&&**key) => {
            Some(key.clone())
        }
        _ => None,
    };
    let order = run.history().sent.iter().find_map(key_of).unwrap_or("ann-1".to_string());
    expect(
        run,
        shop(1),
        &Request::Buy(Ticket { order, ..ticket("ann-1", HAMLET, 0) }),
        Answer::Done,
    );
    small_theater().settle(run);
}

#[test]
pub fn the_sale_of_a_crashed_process_is_published() {
    grade("H-I7 Published", |t| {
        let faults = [Fault::CrashBefore(FOREVER), Fault::CrashAfter(FOREVER)];
        theater().at_every_call(t, &faults, |run, trap| {
            run.arm(shop(1), Calls::Writes, trap);
            let id = run.ask(shop(1), buy("ann-1", HAMLET, 0));
            until_trap_or_answer(run, id);
            run.disarm(shop(1));
            run.run_for(ms(20));
            if run.is_up(shop(1)) {
                run.crash(shop(1));
            }
            theater().settle(run);
        });
        // `SETTLE` has to be enough for all jobs together, no matter where they are in their
        // rounds. Pat's hold isn't a sale.
        let theater = theater().with_seats(2).at_limits(shop(1));
        for step in 0..6 {
            theater.script(t, |run| {
                run.run_for(ms(850) * step);
                for (order, seat) in [("pat-1", 0), ("ann-1", 1)] {
                    run.restart(shop(1));
                    run.arm(
                        shop(1),
                        Calls::WritesTo(Service::Ledger),
                        Fault::CrashAfter(FOREVER).into(),
                    );
                    run.ask(shop(1), buy(order, TOSCA, seat));
                    run.run_for(ms(100));
                }
                theater.settle(run);
            });
        }
        let faults = [Fault::PauseBefore(LATE), Fault::Late(LATE)];
        small_theater().at_every_call(t, &faults, overtake_a_job);
    });
}

/// Leaves shop 1 alone with a batch of work: two sales that aren't in the log yet, and a record
/// from the box office.
#[track_caller]
fn pile_up_work(run: &mut Run) {
    run.crash(shop(2));
    run.arm(shop(1), Calls::To(Service::Log), REFUSALS);
    expect(run, shop(1), &buy("ann-1", HAMLET, 0), Answer::Done);
    expect(run, shop(1), &buy("bob-1", HAMLET, 1), Answer::Done);
    publish_at_box_office(run, "dan-1");
    run.crash(shop(1));
    run.restart(shop(1));
}

/// The fault delays a write of shop 1, and shop 2 does the same work meanwhile. Just before the
/// write arrives, shop 2 sells another seat and crashes.
fn overtake_a_job(run: &mut Run, trap: Trap) {
    pile_up_work(run);
    run.arm(shop(1), Calls::Writes, trap);
    until_trap(run, ms(2_000));
    until_counted(run, SETTLE);
    run.disarm(shop(1));
    let (order, struck) = (buy("cy-1", HAMLET, 2), run.now());
    run.restart(shop(2));
    wait_until(run, struck + (LATE - ms(100)));
    let id = run.ask(shop(2), order.clone());
    run.wait_for(id, ms(80));
    run.crash(shop(2));
    wait_until(run, struck + LATE + ms(100));
    if run.answer(id) != Some(Answer::Done) {
        expect_final(run, shop(1), &order);
    }
    small_theater().settle(run);
}

#[test]
pub fn publishing_survives_a_fault_at_every_write() {
    grade("H-I8 OnePoint", |t| {
        use Fault::*;
        let faults =
            [NotDone, LoseAnswer, Delay(ms(400)), CrashBefore(ms(100)), CrashAfter(ms(100))];
        // Use one process, so that no other can cover up its mistakes. Leave out the sweeper,
        // because this test isn't about its writes.
        let theater = Theater::new(Features { publish: true, ..Features::NONE });
        theater.at_every_call(t, &faults, |run, trap| {
            run.crash(shop(2));
            let orders = [buy("ann-1", HAMLET, 0), buy("bob-1", HAMLET, 1)];
            run.arm(shop(1), Calls::Writes, trap);
            run.ask(shop(1), orders[0].clone());
            until_trap(run, ms(3_000));
            run.disarm(shop(1));
            // This sale falls between two calls of the job that the fault has hit.
            run.ask(shop(1), orders[1].clone());
            run.run_for(ms(700));
            for order in &orders {
                expect_final(run, shop(1), order);
            }
            theater.settle(run);
        });
        let large = theater.with_seats(MANY);
        large.script(t, |run| sell_while_publishing(&large, run));
    });
}

/// The log is slow, so sales arrive during each round of the publisher, however the shop divides
/// the seats among its records.
fn sell_while_publishing(theater: &Theater, run: &mut Run) {
    const SALES: u32 = 60;
    run.crash(shop(2));
    let slow = Fault::Delay(ms(40));
    run.arm(shop(1), Calls::WritesTo(Service::Log), Trap::lasting(slow, Outage::OfService(slow)));
    for seat in 0..SALES {
        expect(run, shop(1), &buy(&format!("ann-{seat}"), TOSCA, seat), Answer::Done);
    }
    run.disarm(shop(1));
    theater.settle_within(run, time_for_backlog(2 * SALES));
}

#[test]
pub fn sales_and_points_outlast_an_outage() {
    grade("H-I7 Published", |t| {
        theater().script(t, |run| {
            run.stop(Service::Log);
            expect(run, shop(1), &buy("ann-1", HAMLET, 0), Answer::Done);
            expect(run, shop(2), &buy("bob-1", TOSCA, 0), Answer::Done);
            run.run_for(SETTLE);
            run.stop(Service::Ledger);
            run.start(Service::Log);
            run.run_for(SETTLE);
            run.start(Service::Ledger);
            run.run_for(ms(1_000));
            theater().settle(run);
        });
        small_theater().at_every_call(t, &and_outages(&[Fault::Unknown]), |run, trap| {
            fail_within_a_batch(run, Calls::Writes, trap, ms(1_500));
            until_arrived(run);
            small_theater().settle(run);
        });
        // A job must not give up after many errors, or back off without a limit.
        for calls in
            [Calls::To(Service::Store), Calls::To(Service::Ledger), Calls::WritesTo(Service::Log)]
        {
            small_theater().script(t, |run| {
                fail_within_a_batch(run, calls, REFUSALS, LONG_OUTAGE);
                small_theater().settle(run);
            });
        }
        let large = theater().with_seats(MANY).at_limits(shop(2));
        large.script(t, |run| publish_a_backlog(&large, run));
    });
}

/// The fault hits one of the `calls` that shop 1 makes while it processes a batch. If it starts an
/// outage, that lasts for `time`.
#[track_caller]
fn fail_within_a_batch(run: &mut Run, calls: Calls, trap: Trap, time: Duration) {
    pile_up_work(run);
    run.arm(shop(1), calls, trap);
    until_trap(run, ms(2_000));
    until_counted(run, SETTLE);
    if trap.outage().is_some() {
        run.run_for(time);
    }
    run.disarm(shop(1));
}

/// Many sales wait for the log, and many records for their points. The last record repeats the
/// first.
fn publish_a_backlog(theater: &Theater, run: &mut Run) {
    run.stop(Service::Log);
    for seat in 0..MANY {
        expect(run, shop(1), &buy(&format!("ann-{seat}"), TOSCA, seat), Answer::Done);
    }
    run.crash(shop(1));
    run.crash(shop(2));
    run.start(Service::Log);
    for number in (0..MANY).chain([0]) {
        publish_at_box_office(run, &format!("dan-{number}"));
    }
    run.restart(shop(2));
    theater.settle_within(run, time_for_backlog(3 * MANY));
}

#[test]
pub fn finished_work_is_not_repeated() {
    grade("H-I10 FewCalls", |t| {
        theater().script(t, |run| {
            for seat in 0..3 {
                expect(run, shop(1), &buy(&format!("ann-{seat}"), HAMLET, seat), Answer::Done);
            }
            run.run_for(SETTLE);
            theater().settle(run);
            expect_no_work(run, SETTLE, |run| {
                for process in [shop(1), shop(2)] {
                    run.crash(process);
                    run.restart(process);
                }
            });
        });
        // The store fails while the shop saves its progress, and again when the restarted process
        // reads it back.
        small_theater().at_any_calls(t, &[REFUSALS], |run, trap| {
            fail_within_a_batch(run, Calls::WritesTo(Service::Store), trap, ms(1_500));
            run.run_for(SETTLE);
            small_theater().settle(run);
            expect_no_work(run, ms(1_500), |run| {
                run.crash(shop(1));
                run.stop(Service::Cache);
                run.start(Service::Cache);
                run.stop(Service::Store);
                run.restart(shop(1));
                run.run_for(ms(4_500));
                run.start(Service::Store);
            });
        });
        small_theater().at_any_calls(t, &[Fault::Late(SETTLE)], note_progress_too_late);
        small_theater().at_any_calls(t, &[Fault::Late(3 * SETTLE)], overtake_own_write);
    });
}

/// Shop 1 never returns, and its last write arrives when shop 2 has done much more.
fn note_progress_too_late(run: &mut Run, trap: Trap) {
    fail_within_a_batch(run, Calls::WritesTo(Service::Store), trap, ms(0));
    run.crash(shop(1));
    run.restart(shop(2));
    expect(run, shop(2), &buy("cy-1", HAMLET, 2), Answer::Done);
    until_arrived(run);
    run.run_for(SETTLE);
    small_theater().settle(run);
    expect_no_work(run, ms(1_500), |run| {
        run.crash(shop(2));
        run.restart(shop(2));
    });
}

/// Shop 1 carries on after one of its writes fails, and finishes more work. That write arrives
/// while shop 1 is down, so the shop can't repair its progress before it reads it back.
fn overtake_own_write(run: &mut Run, trap: Trap) {
    fail_within_a_batch(run, Calls::WritesTo(Service::Store), trap, ms(0));
    expect(run, shop(1), &buy("cy-1", HAMLET, 2), Answer::Done);
    run.run_for(SETTLE);
    small_theater().settle(run);
    run.crash(shop(1));
    until_arrived(run);
    expect_no_work(run, ms(1_500), |run| run.restart(shop(1)));
}

/// Checks that no process publishes or calls the ledger during `restart`, or for `time` afterward.
/// The shop must already have settled.
#[track_caller]
fn expect_no_work(run: &mut Run, time: Duration, restart: impl FnOnce(&mut Run)) {
    let settled = run.now();
    restart(run);
    run.run_for(time);
    run.check(|history| {
        for sent in history.sent.iter().filter(|sent| sent.at >= settled) {
            let work = match &sent.call {
                Call::Publish { .. } => "publishes a sale",
                call if call.service() == Service::Ledger => "calls the ledger",
                _ => continue,
            };
            let text =
                format!("a restarted process {work}, even though all the work was already done");
            return Err(Violation::new(FEW_CALLS, text).about([sent.id.into()]).since(sent.at));
        }
        Ok(())
    });
}

#[test]
pub fn publishing_survives_random_faults() {
    grade("H-I7 Published", |t| theater().swarm(t, &[Wish::Buy], ms(3_000), 24));
}

#[test]
pub fn a_repeated_order_is_not_published_again() {
    star("H-I10 FewCalls", |t| {
        small_theater().script(t, |run| {
            let order = buy("ann-1", HAMLET, 0);
            expect(run, shop(1), &order, Answer::Done);
            run.run_for(SETTLE);
            let settled = run.now();
            expect(run, shop(2), &order, Answer::Done);
            run.run_for(SETTLE);
            run.check(|history| {
                let mut later = history.sent.iter().filter(|sent| sent.at >= settled);
                later.find(|sent| matches!(sent.call, Call::Publish { .. })).map_or(
                    Ok(()),
                    |sent| {
                        let text = "repeating a finished order published its sale again";
                        Err(Violation::new(FEW_CALLS, text).about([sent.id.into()]).since(sent.at))
                    },
                )
            });
        });
    });
}

/// This test already passes before `award_points` is written.
#[test]
pub fn a_sale_reaches_the_log() {
    grade("H-I7 Published", |t| {
        theater().script(t, |run| {
            expect(run, shop(1), &buy("ann-1", HAMLET, 0), Answer::Done);
            // Allow the same extra time as `Theater::settle`, which checks once more after
            // `SETTLE`.
            let is_published = run.run_until(SETTLE + ms(600), |history| !history.log().is_empty());
            run.expect(is_published, "Ann bought a seat, but the log is still empty");
        });
    });
}
