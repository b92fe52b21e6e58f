//! Parses the command line of `cargo lab check`. Its help text is in `lab::commands`.

use lab::command_line::CommandLine;
use lab::commands::CHECKS;
use lab::error::Error;
use std::path::PathBuf;

/// A subcommand and its options.
///
/// `write` regenerates stale files instead of failing, and `seeds` is the number of seeds per
/// random test. The lab and IDs that follow a subcommand are left to
/// [`Chosen`](crate::chosen::Chosen).
pub enum Check {
    /// No subcommand: the full check of one lab, or of all of them.
    Labs(LabOptions),
    /// The checks that don't need a compiler.
    Files {
        write: bool,
    },
    Links,
    Generated {
        write: bool,
    },
    Release {
        write: bool,
    },
    /// Each stage can be passed without solving a later one.
    Stages,
    /// Tests start to pass as the learner solves one task after another.
    Tasks,
    /// The steps of the short course work as described.
    Short,
    /// Each bug hunt fails at first, and passes with our fix.
    Hunts,
    /// The tests catch the mutations that cargo-mutants suggests.
    Mutants,
    /// The tests catch the wrong solutions in `further.md`.
    Further {
        seeds: Option<u64>,
    },
    /// The tests work on solutions that were written without looking at them.
    Foreign {
        /// The directory in which to save what a learner would see of each failure.
        screens: Option<PathBuf>,
        seeds: Option<u64>,
    },
    /// The tests accept other correct solutions.
    Variants {
        seeds: Option<u64>,
    },
}

/// The options of `cargo lab check [LAB]`, without a subcommand.
pub struct LabOptions {
    /// The lab to check, or `None` for all of them.
    pub lab: Option<String>,
    pub write: bool,
    /// Whether to also run a tenth of the wrong solutions in `further.md`.
    pub sample: bool,
    pub seeds: Option<u64>,
}

impl Check {
    pub fn parse(line: &CommandLine) -> Result<Check, Error> {
        // Only read an option where it applies, because `CommandLine` warns about unread ones.
        let write = || line.flag("write");
        let seeds = || line.number("seeds");
        let subcommand = line.word(0).filter(|word| CHECKS.contains(&word.as_str()));
        let check = match subcommand.as_deref() {
            Some("files") => Check::Files { write: write() },
            Some("links") => Check::Links,
            Some("generated") => Check::Generated { write: write() },
            Some("release") => Check::Release { write: write() },
            Some("stages") => Check::Stages,
            Some("tasks") => Check::Tasks,
            Some("short") => Check::Short,
            Some("hunts") => Check::Hunts,
            Some("mutants") => Check::Mutants,
            Some("further") => Check::Further { seeds: seeds() },
            Some("foreign") => Check::Foreign {
                screens: line.path("screens"),
                seeds: seeds(),
            },
            Some("variants") => Check::Variants { seeds: seeds() },
            _ => Check::Labs(LabOptions {
                lab: line.word(0),
                write: write(),
                sample: line.flag("sample"),
                seeds: seeds(),
            }),
        };

        if !check.takes_arguments() {
            line.at_most(1)?;
        }
        Ok(check)
    }

    fn takes_arguments(&self) -> bool {
        !matches!(
            self,
            Check::Labs(_)
                | Check::Files { .. }
                | Check::Links
                | Check::Generated { .. }
                | Check::Release { .. }
        )
    }

    /// Returns true if the check is rejected in a handout, the students' copy of the workbook,
    /// because it needs the reference solutions and their bugs.
    pub fn needs_reference(&self) -> bool {
        !matches!(
            self,
            Check::Links | Check::Generated { .. } | Check::Release { .. } | Check::Foreign { .. }
        )
    }
}
