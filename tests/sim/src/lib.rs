//! The simulator. It runs a lab's nodes with a network, disks and clocks that fail as real ones do, checks invariants after
//! every event, and reduces a failure to the few faults that it needs.
//!
//! A run is a pure function of a scenario, a seed and a set of faults. Your system is a [`node::Node`], and one import has the rest:
//!
//! ```
//! use sim::prelude::*;
//! # use sim::example::{Highest, scenario};
//!
//! grade("Linearizable", |test| {
//!     test.judge(&[scenario().with_faults(Faults::network())], Linearizable(Highest), 20);
//! });
//! ```
//!
//! The examples take `scenario()`, `Server` and `Highest` from the module [`example`].
//!
//! | to say | use |
//! |---|---|
//! | that this is a test | [`grade()`], which gives you a [`Test`] |
//! | which nodes there are, and how a trace shows them | [`Scenario`], [`Show`] |
//! | what the clients do | a function from a [`Turn`] to an [`Ask`], its random [`Draw`], and [`Retries`] |
//! | what goes wrong | [`Faults`], [`FaultKind`], a [`Strike`] that comes [`After`] an effect, and what a disk has [`Kept`] |
//! | which answers are right | a [`Model`] that is a [`Service`], under [`Linearizable`] |
//! | that answers come, and what they cost | [`Progress`], [`Costs`] |
//! | what else must hold | a [`Checker`]: it sees each [`Step`] with its [`Event`] and each [`Call`], and returns a [`Violation`] |
//! | a time | [`ms`], [`SimTime`] |
//!
//! # Which way to run
//!
//! Begin with `judge`, and add `search` when it passes.
//!
//! | you want to | use | its effort is |
//! |---|---|---|
//! | find mistakes by chance, and measure costs | [`Test::judge`] | a number of runs |
//! | find mistakes that the protocol repairs before a client sees them | [`Test::search`] with a [`Search`] | a number of handlers |
//! | provoke a long chain of events, with random details | [`Test::stories`] with a [`Story`] | a number of handlers |
//! | catch one known mistake every time | [`Test::script`] with a [`Script`] | one run |
//! | repeat a failure that a random run has found | [`KeptRun`] | one run |
//! | show that no order of a few events fails | [`Test::explore`] with a [`Scope`] and its [`Budget`] | all states of the scope |
//!
//! [`Test::swarm`] is `judge` with one scenario, 200 runs and a shorter report. [`Test::search_orders`] is `explore`, but passes if
//! there are too many states.
//!
//! `judge` and `search` obey [`Scenario::fifo()`], [`Faults::only()`] and [`Faults::max_down`]. The last two do not limit what you
//! order in a script or a story. Under `fifo`, a message arrives out of order there only if you hold or repeat it. The explorer
//! refuses a budget that could break `only` or `max_down`, and reorders messages even under `fifo`. It keeps no history, so it
//! also refuses [`Linearizable`], [`Progress`] and any checker that reads [`Step::calls`].
//!
//! [`Model`]: linear::Model
//! [`Service`]: judge::Service
//! [`Linearizable`]: judge::Linearizable
//! [`Progress`]: judge::Progress
//! [`Costs`]: judge::Costs
//! [`Search`]: judge::Search
//! [`Story`]: judge::Story
//! [`Scope`]: explore::Scope
//! [`Budget`]: explore::Budget
//!
#![doc = include_str!("tutorial.md")]

// For contributors: a hidden item stays public and promised, but only the workbook's own tools need it.
//
// | module | what is there |
// |---|---|
// | `scenario`, `fault` | what a test describes: nodes, clients, and the faults that may happen |
// | `world` | the simulated world: hosts, network, event queue, fault injector |
// | `machine`, `disk` | one node with its effects and its files; the explorer uses them too |
// | `runs`, `swarm`, `shrink` | one random run; many seeds; the faults that a failure needs |
// | `key` | the stable name of each random decision: if one fault is left out, all other decisions stay as they were |
// | `assumption`, `wire`, `panics`, `breadcrumb` | code that shares state, does not repeat, cannot be encoded, panics or hangs |
// | `script` | a schedule that a test writes |
// | `explore` | exhaustive search: every order of events in a small scope |
// | `interactive` | `cargo lab explore`: a person chooses each event |
// | `steered` | the world of the book's live pictures: time passes, and a reader causes the faults |
// | `check`, `small` | what an invariant looks like, and collections for what it remembers |
// | `history`, `linear`, `txn` | checks of what clients were told: linearizability, isolation levels |
// | `judge` | judges a node of any design from outside: histories, progress, costs, and a search for mistakes |
// | `trace` | a run as a reader sees it |
// | `grade()`, `regress`, `protocol` | a graded test, recorded failures, and what the runner is told |
//
// Architecture invariant: checkers see a node's `View` and its messages, and nothing else. Only a detailed trace shows its fields.
//
// Generic code is compiled again for each lab, and a learner waits for that. So a function that needs the node's type only for a
// label or a run passes the rest to a function that is not generic, and generic code avoids B-trees and the standard sorts.

mod assumption;
mod breadcrumb;
pub mod call;
#[doc(hidden)]
pub mod check;
mod clock;
mod digest;
#[doc(hidden)]
pub mod disk;
#[doc(hidden)]
pub mod drift;
mod erased;
pub mod example;
pub mod explore;
pub mod fault;
#[doc(hidden)]
pub mod files;
#[doc(hidden)]
pub mod grade;
pub mod history;
#[doc(hidden)]
pub mod interactive;
#[doc(hidden)]
pub mod internal;
pub mod judge;
#[doc(hidden)]
pub mod key;
pub mod linear;
#[doc(hidden)]
pub mod machine;
mod name;
mod panics;
pub mod prelude;
mod printed;
mod protocol;
#[doc(hidden)]
pub mod regress;
mod report;
#[doc(hidden)]
pub mod runs;
#[doc(hidden)]
pub mod scenario;
#[doc(hidden)]
pub mod script;
#[doc(hidden)]
pub mod shared;
#[doc(hidden)]
pub mod shrink;
#[doc(hidden)]
pub mod small;
mod sort;
#[doc(hidden)]
pub mod success;
#[doc(hidden)]
pub mod swarm;
#[doc(hidden)]
pub mod time;
#[doc(hidden)]
pub mod trace;
pub mod txn;
mod wire;
mod world;

#[doc(inline)]
pub use {
    call::Call,
    check::{Checker, Event, Step, Violation},
    disk::Kept,
    fault::{After, Faults, Strike},
    grade::{KeptRun, Test, grade, star},
    key::{Draw, FaultKey, FaultKind},
    scenario::{Ask, BandLabel, Label, Retries, Scenario, Show, Turn},
    script::Script,
    time::{SimTime, ms},
};

#[doc(hidden)]
pub use {
    erased::Erased,
    fault::Aim,
    name::Name,
    panics::Panic,
    protocol::Verdict,
    runs::{RunSpec, run},
    small::{Map, Set},
    swarm::Swarm,
    world::steered,
};
