//! Items that only the workbook's own crates use. Anything here may change or disappear in the next
//! release, so don't use it in your own code.

pub mod seed_key;

pub use crate::check::Look;
pub use crate::erased::Erased;
pub use crate::fault::Aim;
pub use crate::files::replace as replace_file;
pub use crate::grade::mismatch::describe_texts as describe_mismatch;
pub use crate::key::{mix, parse_keys, print_keys};
pub use crate::panics::Panic;
pub use crate::regress::read as read_regressions;
pub use crate::runs::{Failure, Outcome, RunSpec, run};
pub use crate::scenario::{Recording, Takeover, WithoutDebug};
pub use crate::script::Played;
pub use crate::shrink::{Shrunk, shrink};
pub use crate::small::{Map, Set};
pub use crate::world::steered;
pub use sim_trace::protocol::Regression;

/// How far a clock may drift.
pub mod drift {
    pub use crate::drift::*;
}

/// The explorer's steps and results.
pub mod explore {
    pub use crate::explore::internal::*;
}

/// The runs that a person steps through with `cargo lab explore`.
pub mod interactive {
    pub use crate::interactive::*;
}

/// Rules for single handler calls, which explain a failure.
pub mod referee {
    pub use crate::referee::*;
}

/// The record of a run.
pub mod trace {
    pub use crate::trace::*;
}
