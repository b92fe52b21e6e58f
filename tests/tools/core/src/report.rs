//! Turns results into points and reports: text, JSON and JUnit.

pub mod costs;
pub mod grade;
pub mod junit;
pub mod learner_tests;
pub mod readable;
pub mod screen;
pub mod seed_key;
