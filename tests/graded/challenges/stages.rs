//! All stages as one program, so that the reference and its changed copies compile the simulator once.
//! Generated from `lab.toml` by `cargo lab check generated --write`.

mod s10_head_count;
mod s11_closing_time;
mod s1_moving_day;
mod s2_price_tag;
mod s3_vouchers;
mod s4_group_chat;
mod s5_trip_desk;
mod s6_first_come;
mod s7_own_consensus;
mod s8_roll_call;
mod s9_understudy;

mod support {
    pub mod closing_time;
    mod common;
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
    #[allow(unused_imports)]
    use super::support;
    pub use common::*;
}
