//! Vouchers: three offices, no voucher twice, no clocks.

use crate::support::vouchers::{Promises, offices, with_customers};
use crate::support::{crashing, lossy, under};
use challenges::vouchers::Office;
use sim::judge::{Costs, Progress};
use sim::{Faults, Scenario, Test, grade, ms};

/// They run out in most runs.
const FEW: u32 = 18;
const PROGRESS: Progress = Progress { invariant: "Progress", within: ms(2_000) };

fn rush() -> Scenario<Office> {
    with_customers(offices(FEW), u64::MAX)
}

fn judge(t: &mut Test, mixes: Vec<Faults<Office>>, runs: u64) -> Costs {
    t.judge(&under(&rush(), mixes), (Promises(FEW), PROGRESS), runs)
}

#[test]
fn vouchers_work_without_faults() {
    grade("NoVoucherTwice", |t| {
        judge(t, vec![Faults::none()], 100);
    });
}

#[test]
fn vouchers_work_with_a_lossy_network() {
    grade("NoVoucherTwice", |t| {
        let mut mixes = lossy();
        mixes.push(Faults { wall_step: 0.1, pause: 0.05, drop: 0.2, ..Faults::none() });
        judge(t, mixes, 1_000);
    });
}

#[test]
fn vouchers_work_with_crashes_and_power_cuts() {
    grade("NoVoucherTwice", |t| {
        judge(t, crashing(), 1_600);
        // At most a quarter of the vouchers is asked for.
        let one_is_gone =
            with_customers(offices(96), 8).with_faults(Faults { node_gone: 1.0, ..Faults::none() });
        t.judge(&[one_is_gone], (Promises(96), PROGRESS), 100);
    });
}

#[test]
fn vouchers_stay_within_the_budget() {
    grade("Budget", |t| {
        // Office 1 needs vouchers of the others, and they do not run out.
        let costs = t.judge(&[with_customers(offices(60), 16)], (Promises(60), PROGRESS), 40);
        let total = costs.total();
        t.cost("messages per operation", costs.per_operation(total.messages), 60.0, &[]);
        t.cost("syncs per operation", costs.per_operation(total.syncs), 25.0, &[]);
        t.cost("slowest operation of a run, ms", costs.longest_wait_ms(), 400.0, &[]);
    });
}
