//! The tests of the lab that only its authors need.

#[path = "../../../graded/cache/explore.rs"]
mod explore;
