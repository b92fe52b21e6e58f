//! The reference's reader.

pub use cache_solution as cache;

#[path = "carrier.rs"]
pub mod carrier;
