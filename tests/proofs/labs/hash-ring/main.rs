//! The tests of the lab that only its authors need.

#[path = "../../../graded/hash-ring/explore.rs"]
mod explore;
