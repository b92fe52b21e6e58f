//! The command line for learners, as clap parses it. The doc comments here are its help.
//!
//! A lab or a stage can be named in many ways, so [`Command::resolve_names`] runs before a command.

mod exact;
mod real;

pub use real::{Real, Shop};

use clap::{ArgAction, Args, Parser, Subcommand, ValueEnum};
use lab_core::run::testing::{Filter, Settings};
use std::path::PathBuf;

/// Without a command, it opens the book in your browser, and tests your code as you save.
#[derive(Parser)]
pub struct CommandLine {
    #[command(subcommand)]
    pub command: Option<Command>,
    #[command(flatten)]
    pub book: BookOptions,
}

#[derive(Subcommand)]
pub enum Command {
    /// Run the graded tests once; --mine runs your own tests
    Test(Test),
    /// Test as you save, without the book
    Watch {
        /// Test this bug hunt instead of the current stage
        hunt: Option<String>,
    },
    /// Take the short course: all six patterns in 15 hours
    ///
    /// You write the key functions of each pattern, and we fill in the other tasks. Our code
    /// doesn't earn points. On a new computer, this command also restores your progress.
    #[command(verbatim_doc_comment)]
    Short(Short),
    /// Show the labs, their stages and your points
    List(List),
    /// Go to the next unfinished stage
    Next,
    /// Choose the current stage
    Goto(Goto),
    /// Write a whole lab from an empty file, or go back
    ///
    /// Both routes have the same tests, and each keeps its own code and points.
    /// Example: cargo lab route raft whole
    #[command(verbatim_doc_comment)]
    Route(Route),
    /// Show the next hint for a stage
    ///
    /// Each stage has three hints. They're free, except in a course's handout, where hint 2 costs
    /// 10% of the stage's points and hint 3 brings that to 30%, unless your instructor has set
    /// different rules.
    #[command(verbatim_doc_comment)]
    Hint(Hint),
    /// Step through the last failure; --open shows a diagram
    Replay(Replay),
    /// Run your node in the browser, and choose each event yourself
    Explore(Explore),
    /// Find the one bug in a copy of our solution
    ///
    /// Once you've started a hunt, `test`, `watch`, `replay`, `hint`, `reset`, `diff` and
    /// `solution` accept its name in place of a lab.
    #[command(verbatim_doc_comment)]
    Hunt(Hunt),
    /// Compare your code with our solution
    ///
    /// Without a lab, it compares the current stage. Example: cargo lab diff lock 2
    #[command(verbatim_doc_comment)]
    Diff(Part),
    /// Show our solution; --write copies it into your lab
    ///
    /// Stuck on one task? `cargo lab solution lock --task 2.3 --write` copies only that one.
    /// If our task or stage doesn't compile with the rest of your code, your code is restored.
    #[command(verbatim_doc_comment)]
    Solution {
        #[command(flatten)]
        part: Part,
        /// Replace this part of your code, after saving it in .lab/backup
        #[arg(long)]
        write: bool,
    },
    /// Restore the starter code; your work is saved in .lab/backup
    Reset {
        #[command(flatten)]
        part: Part,
        /// Restore only the lab's Cargo.toml, Cargo.lock and README.md
        #[arg(long, conflicts_with_all = ["stage", "stages", "task"])]
        manifest: bool,
    },
    /// Run a lab with its real system, or your design as real processes
    ///
    /// A design is your solution to a challenge or to `shards`. Other labs only take --yes, and
    /// `raft` also takes --solution. The capstone never kills a system that you name.
    #[command(verbatim_doc_comment)]
    Real(Box<Real>),
    /// Run the capstone's ticket shop, and open it in your browser
    ///
    /// The page lets you sell seats, and kill, pause or restart any process. Ctrl-C stops them all.
    /// The shop runs on our servers. In the short course, our shop uses your server for each lab
    /// whose steps pass.
    #[command(verbatim_doc_comment)]
    Shop(Shop),
    /// Benchmark your code against our solution, using criterion
    Bench(Bench),
    /// Check the toolchain, the disk, the port and the real systems
    Doctor(Doctor),
}

// Which port to try first for a web page, and whether we may open it in a browser.
#[derive(Args, Clone, Copy, Default)]
pub struct BookOptions {
    /// The first port to try for the page
    #[arg(long, value_name = "N")]
    pub port: Option<u16>,
    /// Print the address without opening a browser
    #[arg(long = "no-open", action = ArgAction::SetFalse)]
    pub may_open: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum Format {
    Text,
    Json,
}

// Selects which runs of a random test to simulate.
#[derive(Args, Default, PartialEq)]
pub struct RunOptions {
    /// Run each random test with N seeds
    #[arg(long, value_name = "N")]
    pub seeds: Option<u64>,
    /// Run each random test with this seed only
    #[arg(long, value_name = "S")]
    pub seed: Option<u64>,
    /// Inject only these of the seed's faults, as printed by a failure
    #[arg(long, value_name = "FAULTS")]
    pub keep: Option<String>,
    /// Run the events in this file
    #[arg(long, value_name = "FILE")]
    pub schedule: Option<PathBuf>,
}

impl RunOptions {
    /// Returns true if the options say which runs to try. `--keep` alone doesn't.
    pub fn chooses_runs(&self) -> bool {
        self.seeds.is_some() || self.seed.is_some() || self.schedule.is_some()
    }

    /// Prints a note if there's a `--keep` without a `--seed`. Only call this for graded tests,
    /// because a test from `replay --save` has its own seed, which `--keep` applies to.
    pub fn note_unused_keep(&self) {
        if self.keep.is_some() && self.seed.is_none() {
            lab_base::notes::say("--keep only selects faults if you also pass the run's --seed");
        }
    }

    /// Returns the settings for running `test`, or all tests if it's `None`.
    pub fn settings(&self, test: Option<String>) -> Settings {
        // Tests run in another directory.
        let absolute = |file: &PathBuf| std::path::absolute(file).unwrap_or_else(|_| file.clone());
        Settings {
            seeds: self.seeds,
            seed: self.seed,
            keep: self.keep.clone(),
            schedule: self.schedule.as_ref().map(absolute),
            filter: test.map_or(Filter::All, Filter::Named),
            ..Settings::default()
        }
    }
}

#[derive(Args)]
pub struct Test {
    /// Without a lab, it tests the current stage. TEST is a function's name, or its title in quotes
    #[arg(value_names = ["LAB", "STAGE", "TEST"], num_args = 0..=3)]
    pub words: Vec<String>,
    /// Run your own tests; graded ones run on our solution and our bugs
    #[arg(long, conflicts_with_all = ["seconds", "seeds", "seed", "keep", "schedule"])]
    pub mine: bool,
    /// Once the tests pass, try new seeds for N seconds
    #[arg(long, value_name = "N", conflicts_with_all = ["seeds", "seed", "schedule"])]
    pub seconds: Option<u64>,
    #[command(flatten)]
    pub run: RunOptions,
}

#[derive(Args)]
pub struct List {
    /// Only this lab
    pub lab: Option<String>,
}

#[derive(Args)]
pub struct Goto {
    /// A lab, such as raft
    pub lab: String,
    /// Without a stage, it goes to the lab's first unfinished one
    pub stage: Option<String>,
}

#[derive(Args)]
pub struct Route {
    /// A lab, such as raft
    pub lab: String,
    /// `guided` or `whole`. Without one, it shows which route you're on
    pub route: Option<lab_source::route::Route>,
}

#[derive(Args)]
pub struct Hint {
    /// Without a lab and a stage, the hint is for the current stage
    pub lab: Option<String>,
    /// The stage's number or name
    pub stage: Option<String>,
    /// With json, it never asks
    #[arg(long, default_value = "text")]
    pub format: Format,
    /// In a course, pay for the hint without asking
    #[arg(long, short)]
    pub yes: bool,
}

#[derive(Args)]
pub struct Hunt {
    /// The hunt to start. With a lab or nothing, it lists the hunts
    #[arg(value_name = "LAB|HUNT")]
    pub word: Option<String>,
    /// Don't ask before giving away unfinished stages
    #[arg(long, short)]
    pub yes: bool,
    #[command(flatten)]
    pub book: BookOptions,
}

#[derive(Args)]
pub struct Short {
    /// Remove the code we filled in, and keep your own
    #[arg(long)]
    pub leave: bool,
    /// Don't ask before giving away unfinished stages
    #[arg(long, short)]
    pub yes: bool,
}

// Selects which steps of a run the terminal shows.
#[derive(Args, Default)]
pub struct StepFilter {
    /// Show every step, without collapsing any
    #[arg(long)]
    pub whole: bool,
    /// Show only the steps that mention TEXT, such as 2082 or "voucher 4"
    #[arg(long, value_name = "TEXT", allow_negative_numbers = true)]
    pub only: Option<String>,
    /// Show this step, and every node's fields after it
    #[arg(long, value_name = "STEP")]
    pub at: Option<usize>,
}

/// The events that a learner has chosen. With this name, clap reads them all from one value.
type Choices = Vec<usize>;

#[derive(Args, Default)]
pub struct Replay {
    /// A lab, such as raft
    pub lab: Option<String>,
    /// A graded test, one of your own tests, or a run that you saved in the explorer
    pub test: Option<String>,
    /// The test in `LAB STAGE TEST`, as the command `test` takes it.
    #[arg(hide = true)]
    pub test_after_stage: Option<String>,
    /// Show the run as a diagram in your browser
    #[arg(long)]
    pub open: bool,
    #[command(flatten)]
    pub steps: StepFilter,
    /// Run again without this fault (give its number)
    #[arg(long, value_name = "FAULT")]
    pub without: Option<usize>,
    /// Take over after this step, and list what can happen next
    #[arg(long, value_name = "STEP")]
    pub from: Option<usize>,
    /// With --from: the numbers of your choices so far
    #[arg(long = "choose", value_name = "N,N", requires = "from", value_parser = parse_choices)]
    #[arg(default_value = "", hide_default_value = true)]
    pub choices: Choices,
    /// Add the run to tests/mine.rs, as a test with this name
    #[arg(long, value_name = "NAME", conflicts_with = "from")]
    pub save: Option<String>,
    #[command(flatten)]
    pub run: RunOptions,
    #[command(flatten)]
    pub book: BookOptions,
    /// Don't print the run, because the replay page will show it.
    #[arg(skip)]
    pub is_quiet: bool,
}

fn parse_choices(text: &str) -> Result<Choices, &'static str> {
    text.split([',', ' '])
        .filter(|number| !number.is_empty())
        .map(str::parse)
        .collect::<Result<_, _>>()
        .map_err(|_| "it takes numbers such as 4,12")
}

#[derive(Args)]
pub struct Explore {
    /// A lab, such as raft
    pub lab: Option<String>,
    /// `last` starts from your last failure, and RUN from a run that the book shows
    #[arg(value_name = "last|RUN")]
    pub from: Option<String>,
    /// Start from the events in this file
    #[arg(long, value_name = "FILE", conflicts_with = "from")]
    pub schedule: Option<PathBuf>,
    /// With json, it answers one request from the page, read from standard input
    #[arg(long, default_value = "text")]
    pub format: Format,
    #[command(flatten)]
    pub book: BookOptions,
}

// The arguments of `diff`, `solution` and `reset`, which select a part of a lab.
#[derive(Args)]
pub struct Part {
    // This is only empty until the names are resolved.
    #[arg(default_value = "", hide_default_value = true)]
    pub lab: String,
    /// Only this stage, or one of its tasks
    pub stage: Option<String>,
    /// Only this task; a bare 2.3 can also mean all of stage 2
    #[arg(long, value_name = "2.3")]
    pub task: Option<String>,
    /// Only these stages
    #[arg(long, value_name = "1-3")]
    pub stages: Option<String>,
    /// Don't ask before showing or replacing code
    #[arg(long, short)]
    pub yes: bool,
    /// The command's name, for advice.
    #[arg(skip)]
    pub command: &'static str,
}

#[derive(Args)]
pub struct Bench {
    /// A lab, such as raft
    pub lab: String,
    /// A regular expression that selects cases by name, such as `maglev`
    pub filter: Option<String>,
}

#[derive(Args)]
pub struct Doctor {
    /// The port to check (default: 4173)
    #[arg(long, value_name = "N")]
    pub port: Option<u16>,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn seconds_must_be_a_whole_number() {
        let parse = |value: &str| CommandLine::try_parse_from(["lab", "test", "--seconds", value]);
        let command = parse("300").unwrap().command;
        assert!(matches!(command, Some(Command::Test(test)) if test.seconds == Some(300)));
        for value in ["5m", "1.5", "-1"] {
            assert!(parse(value).is_err(), "{value}");
        }
    }
}
