//! The tests of the lab that only its authors need.

mod checkers;
mod everything;
#[path = "../../../graded/cache/explore.rs"]
mod explore;
mod given;

use explore::support;
