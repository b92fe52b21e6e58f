//! The tests of the lab that only its authors need.

mod duplicates;
mod everything;
#[path = "../../../graded/message-log/explore.rs"]
mod explore;
mod groups;
mod restarts;
mod retention;
mod scopes;
mod search;

use explore::support;
