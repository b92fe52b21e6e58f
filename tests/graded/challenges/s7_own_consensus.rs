//! Your Own Consensus: a linearizable store on three and five servers.

use crate::support::own_consensus::*;
use challenges::own_consensus::Server;
use sim::grade;

#[test]
fn own_consensus_works_without_faults() {
    grade("Linearizable", |t| {
        t.judge(&without_faults::<Server>(), PROMISES, RUNS[0]);
    });
}

#[test]
fn own_consensus_works_with_a_lossy_network() {
    grade("Linearizable", |t| {
        t.judge(&with_a_lossy_network::<Server>(), PROMISES, RUNS[1]);
    });
}

#[test]
fn own_consensus_works_with_crashes_and_power_cuts() {
    grade("Linearizable", |t| {
        t.judge(&with_crashes::<Server>(), PROMISES, RUNS[2]);
    });
}

#[test]
fn own_consensus_stays_within_the_budget() {
    grade("Budget", check_budget::<Server>);
}
