//! The tests of the lab that only its authors need.

#[path = "../../../graded/raft/explore.rs"]
mod explore;
mod given;

use explore::support;
