//! A deterministic simulator for distributed systems.
//!
//! It runs your nodes on a network, disks and clocks that fail the way real ones do, and checks
//! invariants after every event. A run is a pure function of a scenario, a seed and a set of
//! faults, so the simulator can replay a failure and shrink it to the few faults that cause it.
//!
//! Implement [`node::Node`] for your system, and import everything else from the [`prelude`]:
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
//! The examples get `scenario()`, `Server` and `Highest` from the [`example`] module. If you're new
//! here, start with the [tutorial](#tutorial).
//!
//! | to | use |
//! |---|---|
//! | write a test | [`grade()`], which gives you a [`Test`] |
//! | list the nodes, and label them in traces | [`Scenario`], [`Show`] |
//! | add clients | a function from a [`Turn`] to an [`Ask`], with [`Draw`] and [`Retries`] |
//! | vary the workload between runs (swarm testing) | [`Turn::run`] |
//! | inject faults | [`Faults`], with [`FaultKind`], [`Strike`], [`After`] and [`Kept`] |
//! | check responses | [`Linearizable`], given a [`Model`] that implements [`Service`] |
//! | check liveness and costs | [`Progress`], [`Costs`] |
//! | check your own invariant | a [`Checker`], which looks at the [`Event`] and the [`Call`]s of each [`Step`], and can return a [`Violation`] |
//! | express a time | [`ms`], [`SimTime`] |
//!
//! # Which way to run
//!
//! Start with `judge`, and add `search` once that passes.
//!
//! | to | use | limited by |
//! |---|---|---|
//! | find bugs by chance, and measure costs | [`Test::judge`] | a number of runs |
//! | find bugs whose damage is usually fixed before a client sees it | [`Test::search`] with a [`Search`] | a number of handler calls |
//! | provoke a long chain of events, with random details | [`Test::stories`] with a [`Story`] | a number of handler calls |
//! | catch one known bug every time | [`Test::script`] with a [`Script`] | one run |
//! | repeat a failure that a random run found | [`KeptRun`] | one run |
//! | show that no order of a few events fails | [`Test::explore`] with a [`Scope`] and its [`Budget`] | the size of the scope |
//!
//! [`Test::swarm`] is `judge` with one scenario, 200 runs and a shorter report.
//! [`Test::search_orders`] is like `explore`, but passes if there are too many states.
//!
//! These methods differ in how they treat [`Scenario::fifo()`], [`Faults::only()`] and
//! [`Faults::max_down`]:
//!
//! - `judge` and `search` respect all three.
//! - In a script or a story, `only` and `max_down` don't limit the faults that you inject yourself.
//!   With `fifo`, a message only arrives out of order if you hold or repeat it.
//! - The explorer rejects a budget that could violate `only` or `max_down`, and reorders messages
//!   even with `fifo`. It doesn't keep a history, so it also rejects [`Linearizable`], [`Progress`]
//!   and any checker that reads [`Step::calls`].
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

// For contributors: what only the workbook's own crates need is exported through `internal`.
//
// | module | contents |
// |---|---|
// | `scenario`, `fault` | a test's nodes, clients and failure model |
// | `world` | the simulation itself: hosts, network, event queue, fault injector |
// | `call`, `time`, `clock`, `drift` | clients' calls, true time, and the nodes' own clocks |
// | `machine`, `disk` | one node with its effects and files, shared with the explorer |
// | `runs`, `swarm`, `shrink` | running one seed, running many, and minimizing a failure |
// | `key` | stable keys for random decisions, so that removing a fault leaves the others alone |
// | `name`, `digest` | the names inside keys, and a hash that's the same in every build |
// | `assumption`, `wire` | reports on nondeterminism, shared state and unencodable messages |
// | `panics`, `breadcrumb` | reports on code that panics or hangs |
// | `script` | runs that a test controls step by step |
// | `explore` | the model checker |
// | `interactive` | `cargo lab explore`, where a person chooses each event |
// | `world::steered` | the book's interactive diagrams, where a reader injects the faults |
// | `check`, `small` | the interface for invariants, and collections for their state |
// | `history`, `linear`, `txn` | checkers for linearizability and isolation levels |
// | `judge` | black-box testing: histories, progress, costs and the directed search |
// | `trace` | the readable record of a run |
// | `grade`, `success`, `regress` | graded tests, their count of successes, and recorded failures |
// | `report`, `printed` | a test's settings, its report, and its captured output |
// | `erased`, `sort` | type erasure and sorting that keep generic code quick to compile |
// | `shared`, `files`, `internal` | a copy-on-write pointer, atomic writes, and other helpers |
// | `prelude`, `example` | the usual imports, and the system that the docs use as an example |
//
// Architecture invariant: checkers see a node's `View`, inputs and outputs, but not its fields.
// Those only appear in a detailed trace.
//
// Most tests are in `tests/proofs/sim` (the package `sim-proofs`). `example::Server` never sends a
// message, so a unit test of the network needs its own node.
//
// Generic code is recompiled for each lab while a learner waits. A function that only needs the
// node's type for a label or a run therefore leaves the rest of its work to a non-generic function,
// and generic code avoids B-trees and the standard library's sorts.

pub mod call;
pub mod example;
pub mod explore;
pub mod fault;
pub mod history;
pub mod judge;
pub mod linear;
pub mod prelude;
pub mod txn;

#[doc(hidden)]
pub mod internal;

mod assumption;
mod breadcrumb;
mod check;
mod clock;
mod digest;
mod disk;
mod drift;
mod erased;
mod files;
mod grade;
mod interactive;
mod key;
mod machine;
mod name;
mod panics;
mod printed;
mod referee;
mod regress;
mod report;
mod runs;
mod scenario;
mod script;
mod shared;
mod shrink;
mod small;
mod sort;
mod success;
mod swarm;
mod time;
mod trace;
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
