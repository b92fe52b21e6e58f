//! Starts other programs with resource limits, and stops them if the runner goes away.
//!
//! [`capture::run`] is the usual entry point. It starts the program through the [`launcher`], which
//! supervises it as its [`guard`]. When a course is graded, the program can also run in a
//! [`sandbox`].

pub mod capture;
pub mod guard;
pub mod launcher;
pub mod process;
pub mod sandbox;
pub mod temporary;
mod usage;
