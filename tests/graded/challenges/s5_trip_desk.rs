//! Trip Desk: book all of a trip or none of it, with suppliers that have no prepare phase.

use crate::support::trip_desk::{
    Agency, DESK, Promises, agency, fees, popular_agency, search, with_customers,
    with_hasty_customers, with_hasty_queue, with_queues,
};
use crate::support::{Failing, disturb, episodes, interrupt, sit_out};
use crate::support::{PATIENT, beside_crashes, beside_scenes, crashing, large, lossy, under};
use crate::support::{long_outages, long_partitions};
use sim::internal::Set;
use sim::judge::{Plot, Progress, Search, Story};
use sim::{Checker, Faults, Step, Test, Violation, grade, ms};
use std::sync::Mutex;

const PROGRESS: Progress = Progress { invariant: "Progress", within: ms(2_000) };
const WITHOUT_FAULTS: Promises = Promises { calm: ms(0) };
const WITH_FAULTS: Promises = Promises { calm: ms(2_500) };

fn judge(t: &mut Test, mixes: Vec<Faults<Agency>>, runs: u64) {
    let scenario = with_hasty_customers(with_customers(agency()));
    t.judge(&under(&scenario, mixes), (WITH_FAULTS, PROGRESS), runs);
}

fn find(t: &mut Test, search: Search<Agency>, mixes: Vec<Faults<Agency>>, handlers: u64) {
    let scenario = with_hasty_customers(with_customers(agency()));
    t.search(&under(&scenario, mixes), (WITH_FAULTS, PROGRESS), search, handlers);
}

/// Judges runs with up to 300 trips, and three customers at a time.
fn judge_large(t: &mut Test, mixes: Vec<Faults<Agency>>, runs: u64) {
    let busy = with_hasty_customers(with_queues(agency(), 2, 10));
    t.judge(&large(&[busy], mixes), (WITH_FAULTS, PATIENT), runs);
}

fn tell(t: &mut Test, mixes: Vec<Faults<Agency>>, plot: Plot<Agency>) {
    let scenario = with_hasty_customers(with_customers(agency()));
    t.stories(&under(&scenario, mixes), (WITH_FAULTS, PROGRESS), &[plot], 300_000);
}

#[test]
pub fn trip_desk_works_without_faults() {
    grade("AllOrNothing", |t| {
        t.judge(&[with_customers(agency())], (WITHOUT_FAULTS, PROGRESS), 100);
    });
}

#[test]
pub fn trip_desk_works_with_a_lossy_network() {
    grade("AllOrNothing", |t| {
        find(t, search(), beside_scenes(), 400_000);
        judge(t, lossy(), 1_600);
        judge_large(t, long_partitions(), 24);
        tell(t, beside_scenes(), |story| few_trips(story, Failing::Network));
    });
}

#[test]
pub fn trip_desk_works_with_crashes_and_power_cuts() {
    grade("AllOrNothing", |t| {
        find(t, search().with_crashes(), beside_crashes(), 400_000);
        judge(t, crashing(), 2_400);
        judge_large(t, long_outages(), 24);
        tell(t, beside_crashes(), |story| few_trips(story, Failing::Machines));
    });
}

/// The total numbers of fees and trips that [`CountFees`] has seen in all runs.
static FEES: Mutex<(usize, usize)> = Mutex::new((0, 0));

#[derive(Clone, PartialEq, Eq, Hash)]
struct CountFees;

impl Checker<Agency> for CountFees {
    fn after(&mut self, _: &Step<'_, Agency>) -> Result<(), Violation> {
        Ok(())
    }

    fn at_end(&mut self, step: &Step<'_, Agency>) -> Result<(), Violation> {
        let trips: Set<_> = step.calls().iter().map(|call| call.op).collect();
        let mut sum = FEES.lock().unwrap();
        *sum = (sum.0 + fees(step), sum.1 + trips.len());
        Ok(())
    }
}

#[test]
pub fn trip_desk_stays_within_the_budget() {
    grade("Budget", |t| {
        let costs = t.judge(&[with_customers(agency())], (WITHOUT_FAULTS, PROGRESS, CountFees), 40);
        let desk = costs.nodes.first().copied().unwrap_or_default();
        let (fees, trips) = *FEES.lock().unwrap();
        let each = |count| costs.per_operation(count);
        t.cost("fees per trip", fees as f64 / trips.max(1) as f64, 1.2, &[]);
        t.cost("requests per operation", each(desk.messages), 20.0, &[]);
        t.cost("syncs of the desk per operation", each(desk.syncs), 12.0, &[]);
        t.cost("median time of an operation, ms", costs.latency_ms(), 150.0, &[]);
    });
}

#[test]
pub fn trip_desk_compensates_when_a_supplier_sells_out() {
    grade("AllOrNothing", |t| {
        let scenario = with_hasty_customers(with_customers(popular_agency()));
        let mixes = lossy().into_iter().chain(crashing());
        t.judge(&under(&scenario, mixes), (WITH_FAULTS, PROGRESS), 400);
    });
}

#[test]
pub fn trip_desk_serves_a_crowd() {
    grade("AllOrNothing", |t| {
        // A restart during a long partition finds many open trips.
        let both = |faults| Faults { crash: 0.1, down_for: ms(1)..ms(30), ..faults };
        let both = long_partitions().into_iter().map(both);
        let mixes = long_partitions().into_iter().chain(long_outages()).chain(both).collect();
        let hasty = (1..=20).fold(with_queues(agency(), 10, 400), |run, number| {
            with_hasty_queue(run, &format!("hasty queue {number}"))
        });
        let crowds = [with_queues(agency(), 30, 400), hasty];
        t.judge(&large(&crowds, mixes), (WITH_FAULTS, PATIENT), 48);
    });
}

/// The third queue of a story, after the two whose customers retry.
const HASTY: u32 = 2;

/// One fault after another hits the same few trips. No new customers come afterward, because they
/// could remind the desk of its unfinished work.
fn few_trips(story: &mut Story<Agency>, failing: Failing) {
    let nodes = story.nodes();
    episodes(story, 4, ms(1_500), &|story| {
        if story.draw().chance(0.5) {
            disturb(story, DESK, failing);
        }
        for _ in 0..2 {
            let queue = story.one_of(&[0, 1, HASTY, HASTY]);
            story.prompt(queue);
        }
        for _ in 0..story.draw().below(3) {
            interrupt(story, &nodes, failing);
            sit_out(story);
        }
        interrupt(story, &[DESK], failing);
    });
    story.wait_until(ms(2_500));
    if story.draw().chance(0.5) {
        customers_return(story);
    }
}

fn customers_return(story: &mut Story<Agency>) {
    let first_tries = story.calls().iter().filter(|call| call.retry_of.is_none());
    let trips = Vec::from_iter(first_tries.filter_map(|call| Some((call.client?, call.op))));
    for (queue, op) in trips.into_iter().filter(|(queue, _)| *queue != HASTY) {
        story.ask(queue, DESK, &|_| op);
        story.wait_for(ms(50), &|story| story.is_idle(queue));
    }
}
