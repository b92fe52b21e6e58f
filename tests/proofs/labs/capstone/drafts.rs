//! The chapters' wrong listings. One script runs on a listing, which must fail, and on the reference, which must pass. The
//! book plays both runs.

#[path = "../../../../book/src/capstone/draft.rs"]
mod draft;

use crate::support::*;
use services::Services;
use services::shop::{ANSWER_WITHIN, Answer, Config, Features, SETTLE, Shop, Show, Start};
use sim::{Violation, ms};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use world::{Calls, Fault, Run, Service, shop};

fn crash_after_the_payment(run: &mut Run, _: &Theater) {
    run.arm(shop(1), Calls::WritesTo(Service::Ledger), Fault::CrashAfter(FOREVER).into());
    run.ask(shop(1), pay("ann-1", 25));
    run.run_for(ms(500));
    expect(run, shop(2), &pay("ann-1", 25), Answer::Done);
}

fn order_one_seat_twice(run: &mut Run, _: &Theater) {
    let ann = run.ask(shop(1), buy("ann-1", HAMLET, 0));
    run.run_for(ms(3));
    let bob = run.ask(shop(2), buy("bob-1", HAMLET, 0));
    demand_eq(run, ann, Answer::Done);
    demand_final(run, bob);
}

fn pause_before_the_report(run: &mut Run, _: &Theater) {
    // After all leases have expired, shop 1 has a new token to report.
    run.crash(shop(1));
    run.crash(shop(2));
    run.run_for(ms(2_200));
    run.restart(shop(1));
    run.arm(shop(1), Calls::WritesTo(Service::Store), Fault::PauseBefore(ms(3_000)).into());
    until_trap(run, SETTLE);
    run.run_for(ms(100));
    run.restart(shop(2));
    expect(run, shop(2), &buy("ann-1", HAMLET, 0), Answer::Done);
    run.run_for(ms(3_000));
}

fn crash_before_the_log(run: &mut Run, theater: &Theater) {
    run.crash(shop(2));
    run.arm(shop(1), Calls::WritesTo(Service::Log), Fault::CrashBefore(FOREVER).into());
    run.ask(shop(1), buy("ann-1", HAMLET, 0));
    until_trap(run, SETTLE);
    run.restart(shop(2));
    run.run_for(SETTLE);
    seats(run, HAMLET);
    run.check(|history| theater.verdict(history, true));
}

fn pause_before_the_fill(run: &mut Run, _: &Theater) {
    run.arm(shop(1), Calls::To(Service::Store), Fault::PauseAfter(ms(2_500)).into());
    run.ask(shop(1), list(HAMLET));
    until_trap(run, SETTLE);
    expect(run, shop(2), &buy("ann-1", HAMLET, 0), Answer::Done);
    run.run_for(ms(2_600));
    let late = run.ask(shop(2), list(HAMLET));
    demand_seats(run, late);
}

fn order_after_a_burst(run: &mut Run, _: &Theater) {
    for seat in 1..=450 {
        run.ask(shop(1), buy(&format!("bob-{seat}"), HAMLET, seat));
        run.run_for(ms(1_000) / 150);
    }
    run.run_for(ms(2_000));
    let ann = run.ask(shop(1), buy("ann-1", HAMLET, 0));
    let in_time = run.wait_for(ann, ms(1_000));
    run.wait_for(ann, ANSWER_WITHIN);
    let text = "two seconds after the burst, the shop cannot serve a single order";
    run.check(|_| match in_time {
        Some(Answer::Done) => Ok(()),
        _ => Err(Violation::new(RECOVERS, text).about([ann])),
    });
}

fn start_draft(services: Services, mut config: Config) -> Arc<dyn Shop> {
    match std::mem::take(&mut config.features.shed) {
        true => Arc::new(draft::Gate(dist_shop::start(services, config))),
        false => draft::start(services, config),
    }
}

/// The files and texts of a stage's two traces. The draft must break the invariant `broken`.
fn play(
    stage: &str,
    features: Features,
    script: fn(&mut Run, &Theater),
    broken: &str,
) -> [(PathBuf, String); 2] {
    let shows = vec![Show::new(HAMLET, if features.shed { 500 } else { 1 }, 30)];
    let theater = Theater { shows, loaded: features.shed, ..Theater::new(features) };
    let book = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../book");
    let sides = [
        (start_draft as Start, "draft", "The first draft", Some(broken)),
        (dist_shop::start, "corrected", "The corrected shop", None),
    ];
    sides.map(|(start, side, title, broken)| {
        let world = theater.world_of(start, ["ann", "bob"]);
        let mut trace = world.trace(theater.judge(), |run| script(run, &theater));
        let found = trace.violation.as_ref();
        assert_eq!(found.map(|it| &*it.invariant), broken, "{stage}, {side}: {found:?}");
        trace.title = title.to_string();
        (book.join(format!("src/assets/traces/capstone/{stage}-{side}.json")), trace.to_json())
    })
}

fn traces() -> Vec<(PathBuf, String)> {
    let none = Features::NONE;
    let sweep = Features { sweep: true, ..none };
    let publish = Features { publish: true, ..none };
    let shed = Features { shed: true, ..none };
    [
        play("pay", none, crash_after_the_payment, "H-I1 ChargedOnce"),
        play("sell", none, order_one_seat_twice, "H-I3 OneBuyer"),
        play("sweep", sweep, pause_before_the_report, "H-I6 FencedReport"),
        play("publish", publish, crash_before_the_log, "H-I7 Published"),
        play("list", none, pause_before_the_fill, "H-I9 FreshList"),
        play("flash-sale", shed, order_after_a_burst, RECOVERS),
    ]
    .concat()
}

#[test]
fn the_drafts_fail_and_the_reference_passes_as_the_book_shows() {
    for (file, json) in traces() {
        assert!(
            std::fs::read_to_string(&file).is_ok_and(|shown| shown == json),
            "the run differs from {}; run tests/proofs/scripts/traces.sh",
            file.display()
        );
    }
}

#[test]
#[ignore = "writes the traces into the book: tests/proofs/scripts/traces.sh calls it"]
fn write_the_traces() {
    for (file, json) in traces() {
        std::fs::write(file, json).unwrap();
    }
}
