//! In the place of the checks in `tests/proofs/real`, where this program was built for the exercises alone.

use std::process::ExitCode;

/// Says how to get them.
pub fn run(_module: &str, words: &[&str]) -> ExitCode {
    let words = words.join(" ");
    eprintln!(
        "`{words}` is not in this build, which has the labs' exercises only. Where the reference solutions are, \
         `cargo run -p real -- …` has all checks"
    );
    ExitCode::from(2)
}
