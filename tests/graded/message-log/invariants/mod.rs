//! One checker for each of the lab's invariants. They only look at `View`s, messages and results,
//! so a correct log passes however it's structured.

#![allow(dead_code, unused_imports, unreachable_patterns)]

mod clean_log;
mod committed;
mod dense;
mod durable;
mod log_matching;
mod no_repeat;
mod no_unread;
mod one_owner;
mod processed_first;
mod same_logs;
mod send_order;

pub use clean_log::CleanLog;
pub use committed::Committed;
pub use dense::Dense;
pub use log_matching::LogMatching;
pub use no_repeat::NoRepeat;
pub use no_unread::NoUnread;
pub use one_owner::OneOwner;
pub use processed_first::ProcessedFirst;
pub use same_logs::SameLogs;
pub use send_order::SendOrder;
