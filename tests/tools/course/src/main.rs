//! The executable that `cargo lab` starts for `cargo lab course`.

fn main() -> std::process::ExitCode {
    lab_core::program::main(lab_course::run)
}
