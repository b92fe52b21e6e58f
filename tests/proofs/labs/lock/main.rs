//! The tests of the lab that only its authors need.

mod everything;
#[path = "../../../graded/lock/explore.rs"]
mod explore;
mod programs;
mod promises;
mod restarts;
mod scopes;
mod scripts;

use explore::support;
