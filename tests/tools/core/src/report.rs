//! Grades labs, and presents the results as text, JSON or JUnit XML.

pub mod costs;
pub mod grade;
pub mod junit;
pub mod learner_tests;
pub mod readable;
pub mod screen;
pub mod seed_key;
