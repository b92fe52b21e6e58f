//! The checks of `real`: real clients against our servers, kills, recordings of the real systems, and benchmarks beside them.
//!
//! Each module checks what the module of the same name in `tests/exercises/real/src` runs. `clients` has the programs in other languages.

mod cache;
pub mod lock;
mod log;
mod raft;
mod recording;
mod ring;
pub mod shop;
#[path = "../servers/transcript.rs"]
#[allow(dead_code)] // the servers' own tests use the rest
mod transcript;
mod tx;

use std::path::{Path, PathBuf};
use std::process::ExitCode;

/// Runs the checks of this module that `words` name.
pub fn run(module: &str, words: &[&str]) -> ExitCode {
    match module {
        "cache" => cache::run(words),
        "lock" => lock::run(words),
        "log" => log::run(words),
        "raft" => raft::run(words),
        "ring" => ring::run(words),
        "tx" => tx::run(words),
        _ => unreachable!("no module of checks is called {module}"),
    }
}

/// A file of the servers' own tests.
fn of_servers(file: &str) -> PathBuf {
    let servers = concat!(env!("CARGO_MANIFEST_DIR"), "/../../proofs/servers");
    Path::new(servers).join(file)
}
