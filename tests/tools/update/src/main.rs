//! The program to which `lab` hands over.

fn main() -> std::process::ExitCode {
    lab_core::program::main(lab_refresh::run)
}
