//! The tests of the lab that only its authors need.

#[path = "../../../graded/message-log/explore.rs"]
mod explore;
mod scopes;
mod search;

use explore::support;
