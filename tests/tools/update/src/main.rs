//! The executable that `lab` starts for `update`.

fn main() -> std::process::ExitCode {
    lab_core::program::main(lab_refresh::run)
}
