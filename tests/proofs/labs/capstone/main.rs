//! The tests of the capstone that only its authors need.

mod bad_input;
mod drafts;
mod everything;
mod refused_points;
mod simulated;
#[path = "../../../graded/capstone/support.rs"]
mod support;
