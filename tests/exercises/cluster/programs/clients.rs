//! The clients of each challenge. Its nodes and its promises are the judge's.

mod closing_time;
mod first_come;
mod group_chat;
mod head_count;
mod moving_day;
mod own_consensus;
mod price_tag;
mod roll_call;
mod trip_desk;
mod understudy;
mod vouchers;

#[allow(dead_code)] // the simulated clients and faults
#[rustfmt::skip]
#[path = "../../../graded/challenges/support"]
mod support {
    mod common;
    pub mod closing_time;
    pub mod first_come;
    pub mod group_chat;
    pub mod head_count;
    pub mod moving_day;
    pub mod own_consensus;
    pub mod price_tag;
    pub mod roll_call;
    pub mod trip_desk;
    pub mod understudy;
    pub mod vouchers;
    use super::support;
    pub use common::*;
}

use cluster::Entry;

/// In the order of their numbers.
pub const ALL: &[Entry] = &[
    Entry::of::<moving_day::MovingDay>(),
    Entry::of::<price_tag::PriceTag>(),
    Entry::of::<vouchers::Vouchers>(),
    Entry::of::<group_chat::GroupChat>(),
    Entry::of::<trip_desk::TripDesk>(),
    Entry::of::<first_come::FirstCome>(),
    Entry::of::<own_consensus::OwnConsensus>(),
    Entry::of::<roll_call::RollCall>(),
    Entry::of::<understudy::Understudy>(),
    Entry::of::<head_count::HeadCount>(),
    Entry::of::<closing_time::ClosingTime>(),
];
