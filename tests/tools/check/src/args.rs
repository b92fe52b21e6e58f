//! The command lines of `cargo lab check` and `cargo lab release`. The doc comments are their help.

use clap::{Args, Parser, Subcommand};
use std::path::PathBuf;

#[derive(Parser)]
pub enum CommandLine {
    #[command(args_conflicts_with_subcommands = true, disable_help_subcommand = true)]
    Check {
        #[command(subcommand)]
        check: Option<Check>,
        #[command(flatten)]
        labs: LabOptions,
    },
    Release {
        /// Such as 1.2.0. The clone can't have uncommitted changes, and nothing is pushed
        version: String,
    },
}

#[derive(Subcommand)]
pub enum Check {
    /// Everything that doesn't need a compiler: skeletons, diffs, points, links
    Files(Write),
    /// The manifests and the table of contents match lab.toml
    Generated(Write),
    /// Links and included code exist, and all Markdown renders
    Links,
    /// tests/release.sha256 matches the files
    Release(Write),
    /// Each stage passes without the tasks of later stages
    Stages(Targets),
    /// Each task makes the tests pass that the chapter says it will
    Tasks(Targets),
    /// Each short course step fails at first and with its obvious version, then passes
    Short(Targets),
    /// Each hunt fails with its bug, and passes once it's fixed
    Hunts(Targets),
    /// The tests catch each of the further wrong solutions
    Further(SeededTargets),
    /// The tests catch the mistakes in a solution they weren't written for
    Foreign {
        #[command(flatten)]
        targets: SeededTargets,
        /// Save each failure's screen and replay here
        #[arg(long, value_name = "FOLDER")]
        screens: Option<PathBuf>,
    },
    /// Each of the referee's rules names a mistake, which fails in the rule's own task
    Referee(Targets),
    /// The referee finds nothing in any correct solution
    Silence(SeededTargets),
    /// Each correct variant passes
    Variants(SeededTargets),
    /// The tests catch each mutation from cargo-mutants
    Mutants(Targets),
}

#[derive(Args)]
pub struct Write {
    /// Write the generated files
    #[arg(long)]
    pub write: bool,
}

#[derive(Args)]
pub struct Targets {
    /// A lab, and optionally some of its stages, hunts, mistakes, variants or files
    #[arg(value_names = ["LAB", "WHICH"], num_args = 0..)]
    pub words: Vec<String>,
}

#[derive(Args)]
pub struct SeededTargets {
    #[command(flatten)]
    pub targets: Targets,
    /// Run each random test with N seeds
    #[arg(long, value_name = "N")]
    pub seeds: Option<u64>,
}

// The options of `cargo lab check [LAB]`, without a subcommand.
#[derive(Args)]
pub struct LabOptions {
    /// Without a lab, it checks all of them
    pub lab: Option<String>,
    /// Write the generated files
    #[arg(long)]
    pub write: bool,
    /// Also run a tenth of the further wrong solutions
    #[arg(long)]
    pub sample: bool,
    /// Run each random test with N seeds
    #[arg(long, value_name = "N")]
    pub seeds: Option<u64>,
}

impl Check {
    /// Returns true if the check also runs in a handout, the students' copy of the workbook, which
    /// doesn't have the reference solutions or their bugs.
    pub fn works_in_handout(&self) -> bool {
        matches!(
            self,
            Check::Links | Check::Generated(_) | Check::Release(_) | Check::Foreign { .. }
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_lab_can_have_the_name_of_a_check() {
        let command = Check::augment_subcommands(clap::Command::new("check"));
        let mut names: Vec<&str> = command
            .get_subcommands()
            .map(clap::Command::get_name)
            .collect();
        names.sort_unstable();
        assert_eq!(names, lab_core::names::CHECKS);
    }
}
