//! Checks a learner's own tests, and presents results on the terminal.

pub mod costs;
pub mod learner_tests;
pub mod readable;
pub mod screen;
