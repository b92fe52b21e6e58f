//! The `lab-grade` program, which `lab` starts for `cargo lab grade`.

fn main() -> std::process::ExitCode {
    lab_core::program::main(lab_grade::run)
}
