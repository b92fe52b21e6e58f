//! The learner's reader.

pub use cache_lab as cache;

#[path = "carrier.rs"]
pub mod carrier;
