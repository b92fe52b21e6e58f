//! The learner's producer, group member and log.

pub use message_log_lab as dist_message_log;

#[path = "carrier.rs"]
pub mod carrier;
