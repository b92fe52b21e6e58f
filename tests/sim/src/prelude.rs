//! Everything that a typical test needs, in one import: `use sim::prelude::*;`. The [crate's
//! overview](crate) explains what each item is for.

#[doc(no_inline)]
pub use crate::{
    After, Ask, Call, Checker, Draw, Event, FaultKind, Faults, Kept, KeptRun, Retries, Scenario,
    Script, Show, SimTime, Step, Strike, Test, Turn, Violation,
    explore::{Budget, Scope},
    grade::grade,
    judge::{Costs, Linearizable, Progress, Search, Service, Story},
    linear::Model,
    ms,
};
