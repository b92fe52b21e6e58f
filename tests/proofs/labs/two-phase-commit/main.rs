//! The tests of the lab that only its authors need.

#[path = "../../../graded/two-phase-commit/explore.rs"]
mod explore;
mod replicated;
mod scopes;

use explore::support;
