//! The types that a test needs: `use sim::prelude::*;`. The [first page](crate) says what each is for.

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
