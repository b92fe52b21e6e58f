//! Stage 4: each sale is published in the log, and earns exactly one loyalty point.

use crate::support::crowd::Wish;
use crate::support::*;
use services::shop::{Answer, Features, SETTLE};
use sim::{Violation, grade, ms};
use world::{Call, Calls, Fault, Service, shop};

fn theater() -> Theater {
    Theater::new(Features { sweep: true, publish: true, ..Features::NONE })
}

#[test]
fn each_sale_is_published_and_earns_a_point() {
    grade("H-I7", |t| {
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
fn a_repeated_record_earns_one_point() {
    grade("H-I8", |t| {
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
    });
}

#[test]
fn the_sale_of_a_crashed_process_is_published() {
    grade("H-I7", |t| {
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
    });
}

#[test]
fn publishing_survives_a_fault_at_every_write() {
    grade("H-I8", |t| {
        use Fault::*;
        let faults =
            [NotDone, LoseAnswer, Delay(ms(400)), CrashBefore(ms(100)), CrashAfter(ms(100))];
        // One process, so that no other one repairs its mistakes, and no sweeper, whose writes are not the subject.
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
    });
}

#[test]
fn sales_and_points_outlast_an_outage() {
    grade("H-I7", |t| {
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
    });
}

#[test]
fn finished_work_is_not_repeated() {
    grade("H-I10", |t| {
        theater().script(t, |run| {
            for seat in 0..3 {
                expect(run, shop(1), &buy(&format!("ann-{seat}"), HAMLET, seat), Answer::Done);
            }
            run.run_for(SETTLE);
            theater().settle(run);
            let settled = run.now();
            for process in [shop(1), shop(2)] {
                run.crash(process);
                run.restart(process);
            }
            run.run_for(SETTLE);
            run.check(|history| {
                for sent in history.sent.iter().filter(|sent| sent.at >= settled) {
                    let work = match &sent.call {
                        Call::Publish { .. } => "publishes a sale",
                        call if call.service() == Service::Ledger => "calls the ledger",
                        _ => continue,
                    };
                    let text =
                        format!("a restarted process {work}, although all work was complete");
                    return Err(Violation::new(FEW_CALLS, text)
                        .about([sent.id.into()])
                        .since(sent.at));
                }
                Ok(())
            });
        });
    });
}

#[test]
fn publishing_survives_random_faults() {
    grade("H-I7", |t| theater().swarm(t, &[Wish::Buy], ms(3_000), 24));
}
