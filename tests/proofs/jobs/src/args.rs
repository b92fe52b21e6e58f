//! The command line of `cargo jobs`. The doc comments here are its help.

use clap::{ArgGroup, Parser};
use lab_jobs::table::Kind;
use std::num::NonZeroUsize;

const CHOOSE: &str = "Choose jobs (the choices add up)";
const RUN: &str = "Run them";
const PRINT: &str = "Or run nothing, and print this of the chosen jobs, or of all";

/// Runs the checks of tests/proofs/jobs.toml.
#[derive(Parser)]
#[command(bin_name = "cargo jobs")]
#[command(
    after_help = "Exit codes: 0 all passed, 1 a job failed, 2 wrong usage, 3 a job did not run"
)]
#[command(group = ArgGroup::new("print").args(["list", "print_names", "inputs", "missing"]))]
pub struct Args {
    /// These jobs; `*` stands for any text, as in 'lab-*'
    #[arg(value_name = "NAME", help_heading = CHOOSE)]
    pub names: Vec<String>,
    /// The jobs of .ci/run
    #[arg(long, help_heading = CHOOSE)]
    quick: bool,
    /// The jobs of the kind `full`
    #[arg(long, help_heading = CHOOSE)]
    full: bool,
    /// The weekly run: the quick, full and slow jobs
    #[arg(long, help_heading = CHOOSE)]
    all: bool,
    /// The quick jobs, and those about your changes since REV
    #[arg(long, value_name = "REV", help_heading = CHOOSE)]
    pub since: Option<String>,
    /// With --since: only the linters, and the unit tests and the quick and full jobs of what changed
    #[arg(long, requires = "since", help_heading = CHOOSE)]
    pub gate: bool,
    /// What a release needs: the quick jobs, and those that protect the data that users have stored
    #[arg(long, help_heading = CHOOSE)]
    pub release: bool,

    /// Also those that have passed already
    #[arg(long, help_heading = RUN)]
    pub fresh: bool,
    /// N jobs at a time
    #[arg(long, value_name = "N", default_value = "2", help_heading = RUN)]
    pub parallel: NonZeroUsize,
    /// Fail a job when one of its steps has run for N seconds
    #[arg(long, value_name = "N", help_heading = RUN)]
    pub timeout: Option<u64>,
    /// Print each job's log when the job ends
    #[arg(long, help_heading = RUN)]
    pub verbose: bool,

    /// Each job's last time in this clone, what it proves or why it's chosen, and whether it has passed
    #[arg(long, help_heading = PRINT)]
    pub list: bool,
    /// Their names
    #[arg(long = "names", help_heading = PRINT)]
    pub print_names: bool,
    /// The files that they're about, which aren't all that they read
    #[arg(long, help_heading = PRINT)]
    pub inputs: bool,
    /// How to install what they lack: `apt PACKAGES` or `sh COMMAND`
    #[arg(long, help_heading = PRINT)]
    pub missing: bool,
}

impl Args {
    pub fn kinds(&self) -> Vec<Kind> {
        let mut kinds = Vec::new();
        kinds.extend((self.quick || self.all).then_some(Kind::Quick));
        kinds.extend((self.full || self.all).then_some(Kind::Full));
        kinds.extend(self.all.then_some(Kind::Slow));
        kinds
    }

    pub fn has_choice(&self) -> bool {
        !self.names.is_empty() || !self.kinds().is_empty() || self.since.is_some() || self.release
    }
}
