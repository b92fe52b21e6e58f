//! Checks of our cache server with memcached's clients, and beside memcached.
//!
//! | file | what is there |
//! |---|---|
//! | `tools.rs` | memccapable, memcslap, memcaslap, pymemcache, the crate `memcache` |
//! | `idle.rs`, `hostile.rs`, `memory.rs`, `kill.rs` | ten thousand connections, slow and hostile ones, memory, `kill -9` |
//! | `record.rs` | what a memcached answers, recorded for our server's own tests |
//! | `bench.rs`, `load.rs` | our server beside memcached |

mod bench;
mod hostile;
mod idle;
mod kill;
mod load;
mod memory;
mod record;
mod tools;

use crate::outcome::{Check, run_all, run_named};
use std::process::ExitCode;

/// The checks, by name.
const CHECKS: [(&str, Check); 11] = [
    ("recorded", record::same),
    ("memccapable", tools::memccapable),
    ("memcslap", tools::memcslap),
    ("memcaslap", tools::memcaslap),
    ("pymemcache", tools::pymemcache),
    ("memcache-rs", tools::memcache_crate),
    ("idle", idle::ten_thousand),
    ("slow", hostile::slow),
    ("mutate", hostile::mutate),
    ("memory", memory::bounded),
    ("kill-9", kill::rounds),
];

/// What is not the exercise.
pub fn run(words: &[&str]) -> ExitCode {
    match words {
        ["bench"] => bench::run(false),
        ["bench", "--quick"] => bench::run(true),
        ["hold", address, count] => idle::hold(address, count),
        ["checks", "--no-recording"] => super::recording::run_other_checks(&CHECKS),
        ["record", "--write"] => run_all([("record", record::write as Check)]),
        _ => run_named(
            &CHECKS,
            words,
            "[--solution] [--ours], bench [--quick], checks --no-recording, record --write",
        ),
    }
}
