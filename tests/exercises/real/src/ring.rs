//! The hash-ring lab against the real thing: our `ring-server` and `balance`, a real Consul, its
//! clients, HAProxy.
//!
//! | file | what is there |
//! |---|---|
//! | `ring/registry.rs` | a registry as a process, ours or Consul's: start, kill, start again |
//! | `ring/exercise.rs`, `watching.rs` | the exercise: a watcher, noise, a restart with a lower index |
//! | `ring/front.rs`, `backend.rs`, `load.rs`, `kill.rs` | `balance` before three backends, one killed under load |

mod backend;
mod exercise;
pub mod front;
pub mod kill;
mod load;
pub mod registry;
pub mod watching;

use crate::outcome::{Check, run_all};
use exercise::Options;
use std::process::ExitCode;

pub use backend::run as backend;

/// `hash-ring [--solution] [--ours]`, `hash-ring checks`, `hash-ring NAME…`, `hash-ring bench [--quick]`,
/// `hash-ring record --write`, `hash-ring get-consul`.
pub fn run(words: &[String]) -> ExitCode {
    let words: Vec<&str> = words.iter().map(String::as_str).collect();
    let flag = |word: &&str| ["--solution", "--ours", "exercise"].contains(word);
    if words == ["get-consul"] {
        let there = || registry::consul().map(|program| program.display().to_string());
        return run_all([("get-consul", there as Check)]);
    }
    if !words.iter().all(flag) {
        return crate::checks::run("ring", &words);
    }
    let solution = words.iter().any(|word| *word != "--ours");
    let ours = words.contains(&"--ours");
    let exercise = || {
        let ours = ours || registry::is_refused()?;
        exercise::run(Options { solution, ours })
    };
    run_all([("exercise", exercise)])
}
