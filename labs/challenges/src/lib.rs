//! Systems that you build from an empty file. Each challenge is one module, and none uses another.
//!
//! The module of the same name in [`given`] has what the clients ask and are told. Messages, timers, state and files are yours.

pub mod given;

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
