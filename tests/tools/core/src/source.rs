//! Works with a lab's source files as a whole: reads, replaces and backs up a learner's code,
//! searches it for real clocks and for their own functions, and cuts a reference solution
//! back to a stage.

pub mod authorship;
pub mod backup;
pub mod later_stages;
pub mod learner_sources;
pub mod real_clocks;
