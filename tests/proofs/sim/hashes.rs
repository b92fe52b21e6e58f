//! The same seed is the same run: in two processes, in every build, and tomorrow.
//!
//! `cargo test -p sim-proofs --test hashes` and the same with `--release` compare with the same numbers.

mod toys {
    pub mod beats;
    pub mod frail;
    pub mod hashes;
}

use std::process::Command;
use toys::hashes::hashes;

/// Frozen. If they change, recorded seeds mean other runs: raise `KIT_VERSION` with them.
const WANTED: &str = "frail c6f424adfda1e282 beats dcd7c02daaad29b3";

#[test]
#[ignore = "run in a process of its own by the test below"]
fn print() {
    println!("{}", hashes());
}

#[test]
fn a_seed_is_the_same_run_in_every_process_and_build() {
    let exe = std::env::current_exe().expect("this test's own program");
    let other = Command::new(exe)
        .args(["--exact", "print", "--ignored", "--nocapture"])
        .output()
        .expect("it starts");
    let other = String::from_utf8_lossy(&other.stdout).into_owned();
    let here = hashes();
    assert!(
        other.contains(&here),
        "another process: {other}, this one: {here}"
    );
    assert_eq!(here, WANTED);
}
