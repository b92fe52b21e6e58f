//! On disks that are slow for the whole run, each reference still answers.

use crate::support::{closing_time, first_come, group_chat, head_count, moving_day};
use crate::support::{own_consensus, price_tag, roll_call, trip_desk, understudy, vouchers};
use crate::workloads::{asking, consensus};
use node::Node;
use sim::judge::{Linearizable, operations};
use sim::{Checker, Faults, Scenario, Step, Violation, grade, ms};

const SYNC_MS: [u64; 3] = [25, 100, 300];
/// Each client makes this many operations.
const OPERATIONS: u64 = 6;
/// All of them must be answered within the time of this many syncs.
const SYNCS: u64 = 400;

/// The judge's Progress counts from the end of the faults, and these faults never end.
#[derive(Clone, PartialEq, Eq, Hash)]
struct AllAnswered;

impl<N: Node> Checker<N> for AllAnswered {
    fn after(&mut self, _: &Step<'_, N>) -> Result<(), Violation> {
        Ok(())
    }

    fn at_end(&mut self, step: &Step<'_, N>) -> Result<(), Violation> {
        let clients = &step.scenario().expect("a random run").clients;
        let retries = clients[0].retries.as_ref().expect("the clients retry");
        let all = operations(step.calls(), retries.try_again);
        match all.iter().find(|it| it.answer.is_none()) {
            Some(open) => Err(Violation::new("Progress", format!("no answer to {:?}", open.op()))),
            None => Ok(()),
        }
    }
}

fn slow<N: Node>(scenario: Scenario<N>, sync_ms: u64) -> Scenario<N> {
    let slow_for = ms(sync_ms)..ms(sync_ms + 1);
    asking(scenario, |turn, ask| (turn.nth < OPERATIONS).then_some(ask))
        .with_faults(Faults { slow_sync: 1.0, slow_for, ..Faults::none() })
        .lasting(ms(SYNCS * sync_ms), ms(1))
        .asking_after_faults(ms(0))
}

fn answers_all<N: Node>(scenario: Scenario<N>, promises: impl Checker<N>) {
    grade("Progress", |t| {
        let scenarios = SYNC_MS.map(|sync_ms| slow(scenario.clone(), sync_ms));
        t.judge(&scenarios, (promises, AllAnswered), 9);
    });
}

#[test]
fn moving_day() {
    answers_all(moving_day::moving(), Linearizable(moving_day::Counters));
}

#[test]
fn price_tag() {
    answers_all(price_tag::with_clients(300, 300), price_tag::Promises::default());
}

#[test]
fn vouchers() {
    answers_all(vouchers::with_customers(vouchers::offices(9), 6), vouchers::Promises(9));
}

#[test]
fn group_chat() {
    let users = group_chat::Users { think_ms: 50, posts: 0.7, tries: u32::MAX };
    let chat = group_chat::with_users(group_chat::phones(), users);
    answers_all(chat, group_chat::Promises::default());
}

#[test]
fn trip_desk() {
    let agency = trip_desk::with_customers(trip_desk::agency());
    answers_all(agency, trip_desk::Promises { calm: ms(0) });
}

#[test]
fn first_come() {
    for clients in [first_come::uncontested(), first_come::contested()] {
        answers_all(clients, Linearizable(first_come::Names));
    }
}

#[test]
fn own_consensus() {
    for size in [3, 5] {
        answers_all(consensus(size, 0.6), Linearizable(own_consensus::Texts));
    }
}

#[test]
fn roll_call() {
    answers_all(roll_call::asked(3, Faults::none()), roll_call::Promises::default());
}

#[test]
fn understudy() {
    answers_all(understudy::with_clients(4, 2, 100), Linearizable(understudy::Counters));
}

#[test]
fn head_count() {
    let sensors = head_count::Sensors { think_ms: 50, reads: 0.3, repeats: 0.2, changes: &[1, -1] };
    answers_all(head_count::with_sensors(sensors), head_count::Promises);
}

#[test]
fn closing_time() {
    let mut bank = closing_time::with_clients(3, 4, 100);
    bank.clients.retain(|client| client.name != "hasty client");
    answers_all(bank, closing_time::promises(3));
}
