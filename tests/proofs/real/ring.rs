//! Checks of our registry and our balancer with Consul's clients, and beside Consul and HAProxy.
//!
//! | file | what is there |
//! |---|---|
//! | `first.rs` | the page's first contact |
//! | `record.rs` | what the real one answers, recorded for the server's own tests |
//! | `clients.rs` | python-consul, py-consul, `consul` |
//! | `waiters.rs` | thousands of blocking queries; a restart |
//! | `bench.rs` | `balance` beside HAProxy |

mod bench;
mod clients;
mod first;
mod record;
mod waiters;

use crate::outcome::{Check, run_all, run_named};
use crate::ring::kill;
use std::process::ExitCode;

/// The checks, by name.
const CHECKS: [(&str, Check); 9] = [
    ("first-contact", first::contact),
    ("recorded", record::same),
    ("python-consul", clients::python_consul),
    ("py-consul", clients::py_consul),
    ("consul-cli", clients::cli),
    ("waiters", waiters::thousands),
    ("restart", waiters::restart),
    ("kill-9", kill::under_load),
    ("balance-consul", kill::behind_consul),
];

/// What is not the exercise.
pub fn run(words: &[&str]) -> ExitCode {
    let also = "[--solution] [--ours], bench [--quick], record --write, get-consul";
    match words {
        ["bench"] => bench::run(false),
        ["bench", "--quick"] => bench::run(true),
        ["record", "--write"] => run_all([("record", record::write as Check)]),
        _ => run_named(&CHECKS, words, also),
    }
}
