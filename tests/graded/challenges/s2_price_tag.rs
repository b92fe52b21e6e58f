//! Price Tag: no front shows an old price after a change is confirmed.

use crate::support::price_tag::{FRONTS, Promises, Shop, busy, few_items, search, with_clients};
use crate::support::{PATIENT, beside_crashes, beside_scenes, crashing, large, lossy, under};
use crate::support::{long_outages, long_partitions};
use sim::judge::{Progress, Search};
use sim::{FaultKind, Faults, Test, grade, ms};

const PROGRESS: Progress = Progress { invariant: "Progress", within: ms(3_000) };

fn judge(t: &mut Test, mixes: Vec<Faults<Shop>>, runs: u64) {
    t.judge(&under(&with_clients(160, 600), mixes), (Promises::default(), PROGRESS), runs);
}

fn find(t: &mut Test, search: Search<Shop>, mixes: Vec<Faults<Shop>>, handlers: u64) {
    let scenarios = few_items().map(|it| under(&it, mixes.clone())).concat();
    t.search(&scenarios, (Promises::default(), PROGRESS), search, handlers);
}

/// Two fronts cannot reach each other, so a change must wait for a lease. `faults` come on top.
fn apart(faults: Faults<Shop>) -> Faults<Shop> {
    Faults { link_gone: 1.0, ..faults }.only(FaultKind::LinkGone, &FRONTS)
}

#[test]
pub fn price_tag_works_without_faults() {
    grade("NoOldPrice", |t| judge(t, vec![Faults::none()], 100));
}

#[test]
pub fn price_tag_works_with_a_lossy_network() {
    grade("NoOldPrice", |t| {
        find(t, search(), beside_scenes(), 800_000);
        let mut mixes = lossy();
        mixes.push(apart(Faults { drift: 1.0, wall_step: 0.05, ..Faults::none() }));
        mixes.push(apart(Faults { late: 0.9, late_by: ms(100)..ms(900), ..Faults::none() }));
        mixes.push(apart(Faults { pause: 0.03, pause_in_handler: 0.01, ..Faults::network() }));
        judge(t, mixes, 700);
        // A front is paused just after it has asked the database, so the answer is old when the front reads it. Shoppers are rare
        // here, because then many reads miss the cache.
        let stalls =
            Faults { pause_in_handler: 0.3, pause_for: ms(400)..ms(1_200), ..Faults::none() };
        let stalls = apart(stalls).only(FaultKind::PauseInHandler, &FRONTS[..1]);
        t.judge(
            &[with_clients(900, 400).with_faults(stalls)],
            (Promises::default(), PROGRESS),
            600,
        );
        t.judge(&large(&busy(), long_partitions()), (Promises::default(), PATIENT), 24);
    });
}

#[test]
pub fn price_tag_works_with_crashes_and_power_cuts() {
    grade("NoOldPrice", |t| {
        find(t, search().with_crashes(), beside_crashes(), 800_000);
        let mut mixes = crashing();
        // Messages for a front's previous life reach its next one.
        let late = Faults { duplicate: 0.3, late: 0.5, late_by: ms(1)..ms(400), ..Faults::none() };
        mixes.push(Faults { crash: 0.3, down_for: ms(1)..ms(10), ..late });
        mixes.push(
            Faults { node_gone: 1.0, ..Faults::network() }.only(FaultKind::NodeGone, &FRONTS),
        );
        judge(t, mixes, 720);
        t.judge(&large(&busy(), long_outages()), (Promises::default(), PATIENT), 16);
    });
}

#[test]
pub fn price_tag_stays_within_the_budget() {
    grade("Budget", |t| {
        let costs = t.judge(&[with_clients(30, 1_500)], (Promises::default(), PROGRESS), 20);
        // The database sends one message for each request.
        let requests = costs.nodes.last().map_or(0, |database| database.messages);
        let (load, messages) = (costs.per_operation(100 * requests), costs.total().messages);
        t.cost("database requests per 100 operations", load, 30.0, &[]);
        t.cost("messages per operation", costs.per_operation(messages), 3.0, &[]);
        t.cost("median operation, ms", costs.latency_ms(), 1.0, &[]);
        t.cost("slowest operation of a run, ms", costs.longest_wait_ms(), 1_500.0, &[]);
    });
}
