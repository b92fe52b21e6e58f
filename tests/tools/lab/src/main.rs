//! The entry point of `cargo lab`, and of an installed `lab`.

use lab::installed::EmbeddedRelease;
use std::ffi::OsString;
use std::process::ExitCode;

/// The workbook that `build.rs` packed for `cargo install`. It's empty for `cargo lab` in a clone.
static PACKED: &[u8] = include_bytes!(concat!(env!("OUT_DIR"), "/workbook.tar"));

fn main() -> ExitCode {
    let arguments: Vec<OsString> = std::env::args_os().skip(1).collect();
    let embedded = (!PACKED.is_empty()).then_some(EmbeddedRelease(PACKED));
    lab::error::exit_code(lab::front_door::run(&arguments, embedded))
}
