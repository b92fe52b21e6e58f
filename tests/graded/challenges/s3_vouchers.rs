//! Vouchers: three offices, no voucher twice, no clocks.

use crate::support::vouchers::{OneHolder, three_customers};
use crate::support::vouchers::{Promises, offices, search, with_customers, with_queues};
use crate::support::{PATIENT, beside_crashes, beside_scenes, crashing, large, lossy, under};
use crate::support::{long_outages, long_partitions};
use challenges::vouchers::Office;
use sim::judge::{Costs, Progress, Search};
use sim::{Faults, Scenario, Test, grade, ms, star};

/// They run out in most runs.
const FEW: u32 = 18;
const PROGRESS: Progress = Progress { invariant: "Progress", within: ms(2_000) };

fn rush() -> Scenario<Office> {
    with_customers(offices(FEW), u64::MAX)
}

fn judge(t: &mut Test, mixes: Vec<Faults<Office>>, runs: u64) -> Costs {
    t.judge(&under(&rush(), mixes), (Promises(FEW), PROGRESS), runs)
}

/// With so few vouchers, the offices hand them over again and again, and a probe can take them all.
fn find(t: &mut Test, search: Search<Office>, mixes: Vec<Faults<Office>>, handlers: u64) {
    let scenarios = under(&with_queues(offices(6), 6, 250), mixes);
    t.search(&scenarios, (Promises(6), PROGRESS), search, handlers);
}

/// Large handovers, and many customers who wait at once.
fn judge_large(t: &mut Test, mixes: Vec<Faults<Office>>, runs: u64) {
    let busy = [(3, 20), (40, 400)].map(|(queues, think)| with_queues(offices(240), queues, think));
    t.judge(&large(&busy, mixes), (Promises(240), PATIENT), runs);
}

#[test]
pub fn vouchers_work_without_faults() {
    grade("NoVoucherTwice", |t| {
        judge(t, vec![Faults::none()], 100);
    });
}

#[test]
pub fn vouchers_work_with_a_lossy_network() {
    grade("NoVoucherTwice", |t| {
        find(t, search(), beside_scenes(), 500_000);
        let mut mixes = lossy();
        mixes.push(Faults { wall_step: 0.1, pause: 0.05, drop: 0.2, ..Faults::none() });
        judge(t, mixes, 1_000);
        judge_large(t, long_partitions(), 36);
    });
}

#[test]
pub fn vouchers_work_with_crashes_and_power_cuts() {
    grade("NoVoucherTwice", |t| {
        find(t, search().with_crashes(), beside_crashes(), 500_000);
        judge(t, crashing(), 1_600);
        // At most a quarter of the vouchers is asked for.
        let one_is_gone =
            with_customers(offices(96), 8).with_faults(Faults { node_gone: 1.0, ..Faults::none() });
        t.judge(&[one_is_gone], (Promises(96), PROGRESS), 100);
        judge_large(t, long_outages(), 24);
    });
}

#[test]
pub fn vouchers_stay_within_the_budget() {
    grade("Budget", |t| {
        // Office 1 needs vouchers of the others, and they do not run out.
        let costs = t.judge(&[with_customers(offices(60), 16)], (Promises(60), PROGRESS), 40);
        let total = costs.total();
        t.cost("messages per operation", costs.per_operation(total.messages), 60.0, &[]);
        t.cost("syncs per operation", costs.per_operation(total.syncs), 25.0, &[]);
        t.cost("slowest operation of a run, ms", costs.longest_wait_ms(), 400.0, &[]);
    });
}

#[test]
pub fn vouchers_work_in_any_order_of_messages() {
    star("NoVoucherTwice", |t| {
        t.search_orders(&offices(1), OneHolder::default(), &three_customers())
    });
}
