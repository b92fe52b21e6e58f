//! The program behind `cargo lab new` and `cargo lab new-system` in a clone.

use lab_base::programs::Invocation;

fn main() -> std::process::ExitCode {
    lab_base::error::exit_code(lab_new::run(&Invocation::from_env().arguments, None))
}
