//! Real clients against our lock server, each with its own code and its own scripts; and ours beside Redis.
//!
//! A check that needs what is not here says so and counts as not run.

pub mod bench;
mod carried;
mod foreign;
mod history;
mod idle;
mod kill;
mod mutate;
mod record;
mod rust;
mod tools;

use crate::outcome::{Check, run_all, run_named};
use std::process::ExitCode;

pub use idle::hold as hold_idle;

/// The checks, by name.
const CHECKS: [(&str, Check); 15] = [
    ("recorded", record::same),
    ("carried", carried::every_request),
    ("redis-cli", tools::redis_cli),
    ("redis-benchmark", tools::redis_benchmark),
    ("redis-py", foreign::redis_py),
    ("pottery", foreign::pottery),
    ("redlock-js", foreign::redlock_js),
    ("redsync", foreign::redsync),
    ("redislock", foreign::redislock),
    ("redis-rs", rust::redis_crate),
    ("redlock-rs", rust::redlock_crate),
    ("history", history::linearizable),
    ("idle", idle::ten_thousand),
    ("kill-9", kill::rounds),
    ("mutate", mutate::fuzz),
];

/// Runs those that are named, or all.
pub fn run(words: &[&str]) -> ExitCode {
    match words {
        [] => run_named(&CHECKS, &["checks"], ""),
        ["checks", "--no-recording"] => super::recording::run_other_checks(&CHECKS),
        ["record", "--write"] => run_all([("record", record::write as Check)]),
        _ => run_named(&CHECKS, words, "checks --no-recording, record --write"),
    }
}
