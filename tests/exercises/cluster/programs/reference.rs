//! The reference's challenges as real processes.

extern crate challenges_solution as challenges;

mod clients;

fn main() -> std::process::ExitCode {
    cluster::main("The reference's", clients::ALL)
}
