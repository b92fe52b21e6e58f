//! The cache lab against the real thing: memcached and its clients.
//!
//! | file | what is there |
//! |---|---|
//! | `cache/race.rs`, `carrier.rs` | the exercise: the stale-set race, with and without leases |
//! | `cache/client.rs` | our server as a process, and a client |

pub mod client;
mod lab;
mod race;
#[cfg(feature = "checks")]
mod solution;

use crate::outcome::{EXERCISE_FLAGS, run_all};
use race::Options;
use std::process::ExitCode;

/// `cache [--solution] [--ours]`, `cache checks`, `cache NAME…`, `cache bench [--quick]`, `cache record --write`.
pub fn run(words: &[String]) -> ExitCode {
    let words: Vec<&str> = words.iter().map(String::as_str).collect();
    let flag = |word: &&str| EXERCISE_FLAGS.contains(word);
    if !words.iter().all(flag) {
        return crate::checks::run("cache", &words);
    }
    let (solution, ours) = (words.contains(&"--solution"), words.contains(&"--ours"));
    run_all([("exercise", || race::run(Options { solution, ours }))])
}
