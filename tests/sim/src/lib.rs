//! The simulator. It runs a lab's nodes with a network, disks and clocks that fail as real ones do, checks invariants after
//! every event, and reduces a failure to the few faults that it needs.
//!
//! **Idea.** A run is a pure function of a scenario, a seed and a set of faults. Every random decision has a stable name,
//! its *key* ([`key`]): if one fault is left out, all other decisions stay as they were.
//!
#![doc = include_str!("tutorial.md")]
//!
//! # Where to look
//!
//! | module | what is there |
//! |---|---|
//! | [`scenario`], [`fault`] | what a test describes: nodes, clients, and the faults that may happen |
//! | `world` | the simulated world: hosts, network, event queue, fault injector |
//! | [`machine`], [`disk`] | one node with its effects and its files; the explorer uses them too |
//! | [`runs`], [`swarm`], [`shrink`] | one random run; many seeds; the faults that a failure needs |
//! | [`script`] | a schedule that a test writes |
//! | [`explore`] | exhaustive search: every order of events in a small scope |
//! | [`interactive`] | `cargo lab explore`: a person chooses each event |
//! | [`steered`] | the world of the book's live pictures: time passes, and a reader causes the faults |
//! | [`check`], [`small`] | what an invariant looks like, and collections for what it remembers |
//! | [`history`], [`linear`], [`txn`] | checks of what clients were told: linearizability, isolation levels |
//! | [`judge`] | judges a node of any design from outside: histories, progress, costs, and a search for mistakes |
//! | [`trace`] | a run as a reader sees it |
//! | [`grade()`], [`regress`], `protocol` | a graded test, recorded failures, and what the runner is told |
//!
//! Architecture invariant: checkers see a node's `View` and its messages, and nothing else. Only a detailed trace shows its fields.
//!
//! Generic code is compiled again for each lab, and a learner waits for that. So a function that needs the node's type only for a
//! label or a run passes the rest to a function that is not generic, and generic code avoids B-trees and the standard sorts.

mod breadcrumb;
pub mod call;
pub mod check;
mod clock;
mod digest;
pub mod disk;
pub mod drift;
mod erased;
pub mod example;
pub mod explore;
pub mod fault;
#[doc(hidden)]
pub mod files;
pub mod grade;
pub mod history;
pub mod interactive;
pub mod judge;
pub mod key;
pub mod linear;
pub mod machine;
mod name;
mod panics;
mod printed;
mod protocol;
pub mod regress;
mod report;
pub mod runs;
pub mod scenario;
pub mod script;
pub mod shared;
pub mod shrink;
pub mod small;
mod sort;
pub mod success;
pub mod swarm;
pub mod time;
pub mod trace;
pub mod txn;
mod world;

pub use call::Call;
pub use check::{Checker, Event, Step, Violation};
pub use erased::Erased;
pub use fault::{After, Aim, Faults, Strike};
pub use grade::{KeptRun, Test, grade, star};
pub use key::{FaultKey, FaultKind};
pub use name::Name;
pub use panics::Panic;
pub use protocol::Verdict;
pub use runs::{RunSpec, run};
pub use scenario::{Ask, BandLabel, Label, Retries, Scenario, Show, Turn};
pub use script::Script;
pub use small::{Map, Set};
pub use swarm::Swarm;
pub use time::{SimTime, ms};
pub use world::steered;
