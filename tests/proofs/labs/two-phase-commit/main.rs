//! The tests of the lab that only its authors need.

mod accounts;
mod answers;
mod copies;
mod everything;
#[path = "../../../graded/two-phase-commit/explore.rs"]
mod explore;
mod lost_contact;
mod replicated;
mod scopes;

use explore::support;
