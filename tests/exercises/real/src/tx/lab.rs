//! The learner's coordinator and driver.

pub use commit_lab as dist_commit;

#[path = "carrier.rs"]
pub mod carrier;

#[path = "queries.rs"]
pub mod queries;
