//! The deprecated feature `peers` of the workbook's two benchmark packages: it starts a benchmark of this folder.

use std::process::{Command, exit};

pub fn main() {
    let bench = match env!("CARGO_CRATE_NAME") {
        "sim" => "sim",
        _ => "maps",
    };
    let status = Command::new(env!("CARGO"))
        .args(["bench", "--bench", bench, "--"])
        .args(std::env::args().skip(1).filter(|word| word != "--bench"))
        .current_dir(concat!(
            env!("CARGO_MANIFEST_DIR"),
            "/../../proofs/comparisons"
        ))
        .status()
        .expect("cargo has started this program");
    exit(status.code().unwrap_or(1));
}
