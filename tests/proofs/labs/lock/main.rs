//! The tests of the lab that only its authors need.

#[path = "../../../graded/lock/explore.rs"]
mod explore;
