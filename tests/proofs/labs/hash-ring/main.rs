//! The tests of the lab that only its authors need.

mod checkers;
mod everything;
#[path = "../../../graded/hash-ring/explore.rs"]
mod explore;
mod given;
mod sessions;

use explore::support;
