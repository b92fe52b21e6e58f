//! Vouchers: three offices, no voucher twice, no clocks.

use crate::support::vouchers::{OFFICES, OneHolder, new_customer, three_customers};
use crate::support::vouchers::{Promises, offices, search, with_customers, with_queues};
use crate::support::{Failing, disturb, episodes, idle_client, interrupt, restart, sit_out};
use crate::support::{PATIENT, beside_crashes, beside_scenes, crashing, large, lossy, under};
use crate::support::{long_outages, long_partitions};
use challenges::vouchers::Office;
use node::Addr;
use sim::judge::{Costs, Plot, Progress, Search, Story};
use sim::{Faults, Scenario, Test, grade, ms};

/// So few vouchers that most runs use them all up.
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

/// Judges runs with large handovers, and with many customers waiting at the same time.
fn judge_large(t: &mut Test, mixes: Vec<Faults<Office>>, runs: u64) {
    let busy = [(3, 20), (40, 400)].map(|(queues, think)| with_queues(offices(240), queues, think));
    t.judge(&large(&busy, mixes), (Promises(240), PATIENT), runs);
}

fn tell(t: &mut Test, vouchers: u32, mixes: Vec<Faults<Office>>, plot: Plot<Office>) {
    let scenarios = under(&with_queues(offices(vouchers), QUEUES, 200), mixes);
    t.stories(&scenarios, (Promises(vouchers), PROGRESS), &[plot], 120_000);
}

/// Messages overtake each other, so that the offices learn of each other's work in different
/// orders.
fn compete(t: &mut Test, plot: Plot<Office>) {
    let slow = Faults { drop: 0.2, late: 0.3, late_by: ms(1)..ms(30), ..Faults::none() };
    let scenario = with_queues(offices(FEW), QUEUES, 200).with_faults(slow);
    t.stories(&[scenario], (Promises(FEW), PROGRESS), &[plot], 500_000);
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
        for vouchers in UNEVEN {
            tell(t, vouchers, beside_scenes(), |story| moving_rush(story, Failing::Network));
        }
        compete(t, |story| rivals(story, Failing::Network));
        find(t, search().aiming_at_old_answers(), vec![Faults::none()], 400_000);
    });
}

#[test]
pub fn vouchers_work_with_crashes_and_power_cuts() {
    grade("NoVoucherTwice", |t| {
        find(t, search().with_crashes(), beside_crashes(), 500_000);
        judge(t, crashing(), 1_600);
        // Customers ask for at most a quarter of the vouchers.
        let one_is_gone =
            with_customers(offices(96), 8).with_faults(Faults { node_gone: 1.0, ..Faults::none() });
        t.judge(&[one_is_gone], (Promises(96), PROGRESS), 100);
        judge_large(t, long_outages(), 24);
        for vouchers in UNEVEN {
            tell(t, vouchers, beside_crashes(), |story| moving_rush(story, Failing::Machines));
        }
        tell(t, 96, beside_crashes(), office_burns_down);
        compete(t, |story| rivals(story, Failing::Machines));
    });
}

#[test]
pub fn vouchers_stay_within_the_budget() {
    grade("Budget", |t| {
        // Office 1 needs vouchers from the other offices, but there are enough for everyone.
        let costs = t.judge(&[with_customers(offices(60), 16)], (Promises(60), PROGRESS), 40);
        let total = costs.total();
        t.cost("messages per operation", costs.per_operation(total.messages), 60.0, &[]);
        t.cost("syncs per operation", costs.per_operation(total.syncs), 25.0, &[]);
        t.cost("slowest operation of a run, ms", costs.longest_wait_ms(), 400.0, &[]);
    });
}

#[test]
pub fn vouchers_work_in_any_order_of_messages() {
    grade("NoVoucherTwice", |t| {
        t.search_orders(&offices(1), OneHolder::default(), &three_customers())
    });
}

/// Numbers of vouchers that three offices cannot share equally.
const UNEVEN: [u32; 3] = [4, 8, 19];
/// The number of customer queues in a story.
const QUEUES: u32 = 6;

/// Sends up to `count` new customers to one office, depending on how many queues are idle.
fn send_customers(story: &mut Story<Office>, office: Addr, count: u64) {
    for _ in 0..count {
        let queue = idle_client(story, 0..QUEUES);
        story.ask(queue, office, &new_customer);
        story.wait(ms(0)..ms(2));
    }
}

/// The rush moves from office to office, so that vouchers travel back and forth. In the end,
/// customers take all that are left.
fn moving_rush(story: &mut Story<Office>, failing: Failing) {
    episodes(story, 8, ms(1_800), &|story| {
        let office = story.one_of(&OFFICES);
        disturb(story, office, failing);
        for _ in 0..2 {
            let (office, count) = (story.one_of(&OFFICES), story.one_of(&[1, 1, 2, 4, 7]));
            send_customers(story, office, count);
            interrupt(story, &OFFICES, failing);
        }
        sit_out(story);
    });
    if failing == Failing::Machines && story.draw().chance(0.5) {
        restart(story, &OFFICES);
    }
    story.wait_until(ms(2_000));
    story.wake_clients();
}

/// All offices get a customer at once. If they decide together, they compete for one voucher.
fn rivals(story: &mut Story<Office>, failing: Failing) {
    episodes(story, 14, ms(1_800), &|story| {
        OFFICES.into_iter().for_each(|office| send_customers(story, office, 1));
        for _ in 0..3 {
            interrupt(story, &OFFICES, failing);
            story.wait(ms(0)..ms(40));
            story.recover();
        }
        story.wait_for(ms(200), &|story| (0..QUEUES).all(|queue| story.is_idle(queue)));
    });
}

/// An office stops forever in the middle of other faults. Up to 24 customers come, which is a
/// quarter of the vouchers.
fn office_burns_down(story: &mut Story<Office>) {
    let (busiest, gone) = (story.one_of(&OFFICES), story.one_of(&OFFICES));
    episodes(story, 6, ms(1_800), &|story| {
        let any = story.one_of(&OFFICES);
        let office = story.one_of(&[busiest, busiest, any]);
        send_customers(story, office, 4);
        interrupt(story, &OFFICES, Failing::Machines);
        if story.draw().chance(0.5) {
            story.stop_forever(gone);
        }
        sit_out(story);
    });
}
