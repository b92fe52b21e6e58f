//! Your Own Consensus: a linearizable store on three and five servers.

use crate::support::own_consensus::*;
use challenges::own_consensus::Server;
use sim::grade;
use std::convert::identity;

#[test]
pub fn own_consensus_works_without_faults() {
    grade("Linearizable", |t| check_without_faults::<Server>(t, identity));
}

#[test]
pub fn own_consensus_works_with_a_lossy_network() {
    grade("Linearizable", |t| check_lossy_network::<Server>(t, identity));
}

#[test]
pub fn own_consensus_works_with_crashes_and_power_cuts() {
    grade("Linearizable", |t| check_crashes::<Server>(t, identity));
}

#[test]
pub fn own_consensus_stays_within_the_budget() {
    grade("Budget", check_budget::<Server>);
}
