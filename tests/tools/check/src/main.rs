//! The executable that `cargo lab` starts for `check` and `release`.

fn main() -> std::process::ExitCode {
    lab_core::program::main(lab_check::run)
}
