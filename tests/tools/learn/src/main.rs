//! The `lab-learn` program, which `lab` starts to run a learner's command.

fn main() -> std::process::ExitCode {
    lab_core::program::main(lab_learn::run)
}
