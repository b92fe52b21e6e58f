//! All of the runner's programs as one, for the tests: the small workbook on which they run has no runner to build.

use lab_base::programs::{Invocation, Program};

fn main() -> std::process::ExitCode {
    lab_core::program::main(|_| {
        let invocation = Invocation::from_env();
        let arguments = &invocation.arguments;
        match invocation.program() {
            Program::Learn => lab_learn::run(arguments),
            Program::Grade => lab_grade::run(arguments),
            Program::New => lab_new::run(arguments, None),
            Program::Update => lab_refresh::run(arguments),
            Program::Course => lab_course::run(arguments),
            Program::Site => lab_site::run(arguments),
            Program::Check => lab_check::run(arguments),
        }
    })
}
