//! The reference's sharded bank as real processes.

extern crate shards_solution as shards;

#[cfg(unix)]
mod bank;

use std::process::ExitCode;

#[cfg(not(unix))]
fn main() -> ExitCode {
    eprintln!("error: a cluster of real processes needs Linux or macOS. On Windows, use WSL 2");
    ExitCode::from(3)
}

#[cfg(unix)]
fn main() -> ExitCode {
    cluster::main("Our", &[cluster::Entry::of::<bank::Shards>()])
}
