//! Points that the ledger refuses, because the buyer has no account for them.

use crate::support::*;
use services::shop::{Answer, Features, SETTLE, accounts};
use sim::{grade, ms};
use world::{Call, History, Run, Service, shop};

fn script(play: impl FnOnce(&mut Run)) {
    let theater = Theater::new(Features { publish: true, ..Features::NONE });
    grade("H-I8 OnePoint", |t| {
        theater.script(t, |run| {
            expect(run, shop(1), &buy("ann-1", HAMLET, 0), Answer::Done);
            play(run);
        });
    });
}

fn has_a_point(buyer: &str) -> impl Fn(&History) -> bool {
    move |history| history.balance(&accounts::points(buyer)) == Some(1)
}

#[test]
fn points_that_stay_refused_delay_no_other() {
    script(|run| {
        // More than one fetch returns.
        for number in 0..40 {
            publish_at_box_office(run, &format!("{NEWCOMER}-{number}"));
        }
        publish_at_box_office(run, "dan-1");
        let is_in_time = run.run_until(SETTLE, has_a_point("dan"));
        run.expect(is_in_time, "no call has failed, but Dan still waits for his point");
    });
}

#[test]
fn a_settled_shop_does_not_try_a_refused_point_again() {
    script(|run| {
        publish_at_box_office(run, &format!("{NEWCOMER}-1"));
        run.run_for(SETTLE);
        let settled = run.now();
        run.crash(shop(1));
        run.restart(shop(1));
        run.run_for(SETTLE);
        let calls_the_ledger = (run.history().sent.iter())
            .any(|sent| sent.at >= settled && sent.call.service() == Service::Ledger);
        run.expect(!calls_the_ledger, "the shop has settled, but it still calls the ledger");
    });
}

#[test]
fn a_refused_point_outlives_the_processes_that_have_passed_it() {
    script(|run| {
        publish_at_box_office(run, &format!("{NEWCOMER}-1"));
        publish_at_box_office(run, "dan-1");
        let has_passed = run.run_until(SETTLE, has_a_point("dan"));
        run.expect(has_passed, "Dan gets his point");
        run.run_for(ms(500));
        run.crash(shop(1));
        run.crash(shop(2));
        run.call(Call::Open { account: accounts::points(NEWCOMER), balance: 0 });
        run.restart(shop(1));
        let is_awarded = run.run_until(SETTLE, has_a_point(NEWCOMER));
        run.expect(is_awarded, "the account exists now, but its point was forgotten");
    });
}

#[test]
fn steady_sales_delay_no_refused_point() {
    script(|run| {
        let mut orders = (0..).map(|number| format!("dan-{number}"));
        // So fast that every fetch finds a new record.
        let mut sell_for = |run: &mut Run, time| {
            let end = run.now() + time;
            while run.now() < end {
                publish_at_box_office(run, &orders.next().unwrap_or_default());
                run.run_for(ms(10));
            }
        };
        sell_for(run, ms(700));
        publish_at_box_office(run, &format!("{NEWCOMER}-1"));
        sell_for(run, ms(1_000));
        run.call(Call::Open { account: accounts::points(NEWCOMER), balance: 0 });
        sell_for(run, SETTLE);
        let is_awarded = has_a_point(NEWCOMER)(&run.history());
        run.expect(is_awarded, "the account exists, but its point waits until the sales end");
    });
}
