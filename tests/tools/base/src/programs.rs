//! Decides which program runs a command line. That program then parses the line with clap.

use std::ffi::OsString;

/// The environment variable that tells the updater which directory has the new release.
pub const RELEASE_VAR: &str = "LAB_RELEASE";

/// A program that the launcher builds and starts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Program {
    Learn,
    Grade,
    New,
    Update,
    Course,
    Site,
    Check,
}

impl Program {
    /// Returns the name of the program's directory in `tests/tools`.
    pub fn dir(self) -> &'static str {
        match self {
            Program::Learn => "learn",
            Program::Grade => "grade",
            Program::New => "new",
            Program::Update => "update",
            Program::Course => "course",
            Program::Site => "site",
            Program::Check => "check",
        }
    }
}

/// The commands that [`Program::Learn`] doesn't run, each with its line for `cargo lab --help`.
pub const OTHER_COMMANDS: [(&str, Program, &str); 9] = [
    (
        "grade",
        Program::Grade,
        "Run all tests, including your own, and report your points",
    ),
    (
        "new",
        Program::New,
        "Create a workbook in a new directory, with its own git history",
    ),
    (
        "new-system",
        Program::New,
        "Create a crate for your own system, with simulation tests",
    ),
    (
        "update",
        Program::Update,
        "Update an older workbook to this release, keeping your work",
    ),
    (
        "course",
        Program::Course,
        "For instructors: hand out the workbook and grade submissions",
    ),
    (
        "site",
        Program::Site,
        "Build the book as a static site, with interactive diagrams",
    ),
    (
        "live",
        Program::Site,
        "For authors: play and check a lab's diagrams and puzzles",
    ),
    (
        "check",
        Program::Check,
        "For authors: check skeletons, solutions, bugs and links",
    ),
    (
        "release",
        Program::Check,
        "For authors: run the jobs, then commit and tag a release",
    ),
];

/// The arguments after `cargo lab`.
pub struct Invocation {
    pub arguments: Vec<OsString>,
}

impl Invocation {
    /// Returns this process's arguments up to a lone `#`, because interactive zsh and cmd pass a
    /// pasted comment on to the program.
    pub fn from_env() -> Invocation {
        let arguments = std::env::args_os()
            .skip(1)
            .take_while(|argument| argument != "#")
            .collect();
        Invocation { arguments }
    }

    /// Returns the command's name and the words after it, up to the first option. A bare
    /// `cargo lab` has none.
    pub fn words(&self) -> Vec<&str> {
        self.arguments
            .iter()
            .map_while(|argument| argument.to_str())
            .filter(|argument| *argument != "--plain")
            .take_while(|argument| !argument.starts_with('-'))
            .collect()
    }

    pub fn has(&self, flag: &str) -> bool {
        self.arguments.iter().any(|argument| argument == flag)
    }

    pub fn program(&self) -> Program {
        let (["help", command, ..] | [command, ..]) = self.words()[..] else {
            return Program::Learn;
        };
        OTHER_COMMANDS
            .iter()
            .find(|(name, _, _)| *name == command)
            .map_or(Program::Learn, |(_, program, _)| *program)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_word_chooses_the_program() {
        for (line, program) in [
            ("", Program::Learn),
            ("--port 4000", Program::Learn),
            ("test check", Program::Learn),
            ("help", Program::Learn),
            ("help course grade", Program::Course),
            ("--plain check --write", Program::Check),
        ] {
            let arguments = line.split_whitespace().map(OsString::from).collect();
            assert_eq!(Invocation { arguments }.program(), program, "{line}");
        }
    }
}
