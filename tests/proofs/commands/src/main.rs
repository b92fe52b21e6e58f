//! All of the runner's programs as one, for the tests: the small workbook on which they run has no runner to build.

use lab::commands::Program;
use lab::front_door;

fn main() -> std::process::ExitCode {
    lab_core::program::main(|line| match line.command.program {
        _ if front_door::is_own(line) => front_door::answer(line, None),
        Program::Check => lab_check::run(line),
        Program::Course => lab_course::run(line),
        Program::Site => lab_site::run(line),
        Program::Update => lab_refresh::run(line),
        Program::Learn | Program::FrontDoor => lab_learn::run(line),
    })
}
