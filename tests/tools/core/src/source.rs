//! Works with a lab's source files as a whole: reads, replaces and backs up a learner's code,
//! checks it against our rules, finds their own functions, and cuts a reference solution back to a
//! stage.

pub mod authorship;
pub mod backup;
pub mod later_stages;
pub mod learner_sources;
mod real_clocks;
pub mod rules;
