//! The tests of the lab that only its authors need.

mod everything;
#[path = "../../../graded/raft/explore.rs"]
mod explore;
mod first_boot;
mod given;
mod joining;

use explore::support;
