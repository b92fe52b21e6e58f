//! First Come: user names, without a leader.

use crate::support::first_come::{Names, NoWaiting, Silent, contested, uncontested, watched};
use crate::support::first_come::{
    OneOwner, busy, old_answers, one_name, one_name_at_a_time, registrars, search, three_claims,
};
use crate::support::{PATIENT, beside_crashes, beside_scenes, crashing, large, lossy, under};
use crate::support::{long_outages, long_partitions};
use sim::judge::{Linearizable, Progress};
use sim::{After, Faults, Strike, grade, ms};

const JUDGE: (Linearizable<Names>, Progress) =
    (Linearizable(Names), Progress { invariant: "Progress", within: ms(2_000) });

#[test]
pub fn first_come_works_without_faults() {
    grade("Linearizable", |t| {
        t.judge(&[contested()], JUDGE, 100);
    });
}

#[test]
pub fn first_come_works_with_a_lossy_network() {
    grade("Linearizable", |t| {
        t.search(&under(&one_name_at_a_time(), beside_scenes()), JUDGE, search(), 1_500_000);
        let mut mixes = lossy();
        mixes.push(Faults { drop: 0.25, late: 0.2, late_by: ms(1)..ms(60), ..Faults::none() });
        mixes.push(Faults { link_gone: 1.0, drop: 0.1, ..Faults::none() });
        t.judge(&under(&contested(), mixes), JUDGE, 720);
        let late = Faults { drop: 0.1, late: 0.25, late_by: ms(1)..ms(70), ..Faults::none() };
        t.judge(&[watched().with_faults(late)], JUDGE, 400);
        t.judge(&large(&busy(), long_partitions()), (Linearizable(Names), PATIENT), 12);
        t.search(&[one_name()], JUDGE, old_answers(), 1_200_000);
    });
}

#[test]
pub fn first_come_works_with_crashes_and_power_cuts() {
    grade("Linearizable", |t| {
        let scenarios = under(&one_name_at_a_time(), beside_crashes());
        t.search(&scenarios, JUDGE, search().with_crashes(), 2_500_000);
        let mut mixes = crashing();
        let hasty = Faults {
            drop: 0.15,
            late: 0.2,
            late_by: ms(1)..ms(40),
            down_for: ms(1)..ms(5),
            ..Faults::none()
        };
        mixes.push(Faults { crash_in_handler: 0.1, ..hasty.clone() });
        mixes.push(Faults { postponed_syncs: 1.0, ..hasty }.after(
            After::Sync,
            Strike::Restart,
            0.2,
        ));
        mixes.push(Faults { node_gone: 1.0, ..Faults::network() });
        t.judge(&under(&contested(), mixes), JUDGE, 700);
        // A forgotten promise shows only if an older ballot's request arrives after the restart.
        let forgetful = Faults {
            drop: 0.05,
            late: 0.35,
            late_by: ms(1)..ms(30),
            down_for: ms(1)..ms(2),
            crash_in_handler: 0.2,
            ..Faults::none()
        };
        t.judge(&[contested().with_faults(forgetful)], JUDGE, 1000);
        t.judge(&large(&busy(), long_outages()), (Linearizable(Names), PATIENT), 8);
        t.search(&[one_name()], JUDGE, old_answers().with_crashes(), 600_000);
    });
}

#[test]
pub fn first_come_stays_within_the_budget() {
    grade("Budget", |t| {
        let one_is_gone = uncontested().with_faults(Faults { node_gone: 1.0, ..Faults::none() });
        t.judge(&[one_is_gone], (JUDGE, NoWaiting), 60);
        let alone = t.judge(&[uncontested()], (JUDGE, Silent(0)), 20);
        let (total, rush) = (alone.total(), t.judge(&[contested()], JUDGE, 20));
        t.cost("messages per uncontested claim", alone.per_operation(total.messages), 36.0, &[]);
        t.cost("syncs per uncontested claim", alone.per_operation(total.syncs), 18.0, &[]);
        t.cost("uncontested claim, ms", alone.latency_ms(), 50.0, &[]);
        t.cost("slowest contested operation, ms", rush.longest_wait_ms(), 600.0, &[]);
    });
}

#[test]
pub fn first_come_works_in_any_order_of_messages() {
    grade("Linearizable", |t| t.search_orders(&registrars(), OneOwner::default(), &three_claims()));
}
