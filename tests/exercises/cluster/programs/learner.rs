//! Your challenges as real processes.

extern crate challenges_lab as challenges;

mod clients;

fn main() -> std::process::ExitCode {
    cluster::main("Your", clients::ALL)
}
