//! The reference's coordinator and driver.

pub use commit_solution as dist_commit;

#[path = "carrier.rs"]
pub mod carrier;

#[path = "queries.rs"]
pub mod queries;
