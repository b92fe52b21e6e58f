//! The tests of the challenges that only their authors need.

mod budgets;
mod damaged_files;
#[path = "../../../graded/challenges/explore.rs"]
mod explore;
mod live_peers;
mod long_duel;
mod slow_disks;
mod view_service;
mod workloads;

use explore::support;
