//! The Raft lab against the real thing: our `raft-server` and etcd, the same clients, the
//! same faults, the same checker.
//!
//! | file | what is there |
//! |---|---|
//! | `raft/cluster.rs` | three processes, ours or etcd's: start, kill, stop, start again |
//! | `raft/proxy.rs` | links between members that can be cut |
//! | `raft/client.rs`, `raft/ctl.rs` | a small client over the generated code; `etcdctl` |
//! | `raft/history.rs` | concurrent clients, recorded and judged |
//! | `raft/exercise.rs` | the table of faults |

pub mod client;
pub mod cluster;
pub mod ctl;
mod exercise;
pub mod history;
mod proxy;

use crate::outcome::{Check, run_all};
use std::process::ExitCode;

/// `raft [--solution]`, `raft checks`, `raft NAME…`, `raft exercise`, `raft bench [--quick]`,
/// `raft record [--write]`, `raft proto [--write]`.
pub fn run(words: &[String]) -> ExitCode {
    let words: Vec<&str> = words.iter().map(String::as_str).collect();
    match words[..] {
        [] => run_all([("exercise", exercise::learner as Check)]),
        ["--solution"] | ["exercise"] => run_all([("exercise", exercise::reference as Check)]),
        _ => crate::checks::run("raft", &words),
    }
}
