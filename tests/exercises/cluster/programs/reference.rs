//! The reference's challenges as real processes.

extern crate challenges_solution as challenges;

#[cfg(unix)]
mod clients;

use std::process::ExitCode;

#[cfg(not(unix))]
fn main() -> ExitCode {
    eprintln!("error: a cluster of real processes needs Linux or macOS. On Windows, use WSL 2");
    ExitCode::from(3)
}

#[cfg(unix)]
fn main() -> ExitCode {
    cluster::main("Our", clients::ALL)
}
