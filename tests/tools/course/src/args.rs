//! The command line of `cargo lab course`, as clap parses it. The doc comments here are its help.
//!
//! [`crate::options`] then looks up the assignments and labs that it names.

use crate::options::{ReportKind, Shard};
use crate::submissions::pattern::Pattern;
use crate::submissions::selection::{Decision, Tries};
use clap::{Args, Parser, Subcommand, value_parser};
use std::ffi::OsString;
use std::path::PathBuf;

const DEFAULT_MINUTES: u64 = 30;
const MAX_MINUTES: u64 = 24 * 60;

const ASSIGNMENTS: &str = "An ASSIGNMENT is a name from the course file, such as week-2, or a lab. \
                           The book's page \"Grade a class\" explains the commands.";

#[derive(Parser)]
pub enum CommandLine {
    #[command(subcommand, before_help = ASSIGNMENTS)]
    Course(Command),
    // The grader starts this program again for each student, as `cargo lab grade`.
    Grade(lab_grade::Args),
}

#[derive(Subcommand)]
pub enum Command {
    /// Write the workbook for students, without reference solutions or hidden tests
    Handout(Box<Handout>),
    /// Grade what a class has handed in. Each run adds to the earlier results
    #[command(after_help = "Exit codes: 0 done, 1 a row needs a look, 2 usage, 3 environment")]
    Grade(Box<Grade>),
    /// Combine the results of several shards, and list any shards and students that are missing
    #[command(
        after_help = "Exit codes: 0 done, 1 something is missing or needs a look, 2 usage, 3 environment"
    )]
    Merge(Merge),
    /// Run `cargo lab test` or `replay` on a student's code, in the grader's sandbox
    Sandbox {
        /// `test` or `replay`, and that command's arguments
        #[arg(required = true, trailing_var_arg = true, allow_hyphen_values = true)]
        arguments: Vec<OsString>,
    },
    /// Write a small working lab to use as a starting point
    NewLab {
        /// Such as vector-clocks. The book's page "Writing a lab" explains how to make it your own
        name: String,
    },
    /// Choose the version of Rust for handouts and grading
    ///
    /// It's recorded in rust-toolchain.toml. Grading uses it from now on, and students get it with
    /// their next handout. If you don't choose a version, your first handout records one.
    #[command(verbatim_doc_comment)]
    Rust {
        /// Such as 1.100.1
        version: String,
    },
}

// The options that say what's assigned.
#[derive(Args)]
pub struct Assigned {
    /// The course file (default: course.toml, or else the book's twelve weeks)
    #[arg(long, value_name = "FILE")]
    pub course: Option<PathBuf>,
    /// Only these stages of one lab
    #[arg(long, value_name = "1-3")]
    pub stages: Option<String>,
    /// For a lab, only the route guided or whole (default: the course file's)
    #[arg(long)]
    pub route: Option<String>,
}

#[derive(Args)]
pub struct Handout {
    /// A new directory
    pub folder: PathBuf,
    /// An assignment, which includes the labs of the earlier ones, or else a list of labs
    #[arg(value_name = "ASSIGNMENT", required = true)]
    pub words: Vec<String>,
    #[command(flatten)]
    pub assigned: Assigned,
    /// How many of a stage's three hints students get; the book shows the first
    #[arg(long, value_name = "N", default_value_t = 3, value_parser = value_parser!(u8).range(1..=3))]
    pub hints: u8,
    /// Hints don't cost points
    #[arg(long)]
    pub free_hints: bool,
    /// Keep the book's descriptions of the reference solutions
    #[arg(long)]
    pub designs: bool,
    /// Release these labs' hunts and full solutions; for an assignment, set `hunts` in the course file
    #[arg(long, value_name = "LAB,LAB")]
    pub hunts: Vec<String>,
    /// Include the references that other labs or the hunts need, without asking
    #[arg(long, short)]
    pub yes: bool,
}

#[derive(Args)]
pub struct Grade {
    /// Has a file or directory for each student, or is a download from Canvas, Moodle, Blackboard
    /// or Gradescope
    pub folder: PathBuf,
    /// A name from the course file, such as week-2, or a lab
    pub assignment: String,
    #[command(flatten)]
    pub assigned: Assigned,
    /// Only show what the run would do: who was found, and which copy would count
    #[arg(long)]
    pub dry_run: bool,
    /// The class list as CSV; students who didn't hand anything in get a row too
    #[arg(long, value_name = "FILE")]
    pub roster: Option<PathBuf>,
    /// One member's submission counts for their whole group on the roster
    #[arg(long)]
    pub groups: bool,
    /// Grade only this student, even if nothing has changed; a name or an ID; may be repeated
    #[arg(long, value_name = "WHO")]
    pub student: Vec<String>,
    /// Decide the --student's row, which needs a look: grade the work as it is, or give 0 points
    #[arg(long, value_name = "HOW", requires = "student")]
    pub settle: Option<Decision>,
    /// Let an older or missing submission replace a stored result; without --student, for the whole class
    #[arg(long)]
    pub replace: bool,
    /// Derive the secret seeds from this file (default: a key that the first run saves with the results)
    #[arg(long, value_name = "FILE")]
    pub seed_key: Option<PathBuf>,
    /// Allow a different seed key than the stored results used; without --seed-key, create one
    #[arg(long)]
    pub new_key: bool,
    /// The pattern of other file names: {student}, {try} for a number, {} for anything
    #[arg(long, value_name = "PATTERN", value_parser = Pattern::parse)]
    pub names: Option<Pattern>,
    /// Which of several tries counts (default: last)
    #[arg(long)]
    pub tries: Option<Tries>,
    /// Grade only the I-th of N parts of the class; all parts need the same --seed-key
    #[arg(long, value_name = "I/N", value_parser = Shard::parse)]
    pub shard: Option<Shard>,
    /// The time limit for one student
    #[arg(long, value_name = "N", default_value_t = DEFAULT_MINUTES)]
    #[arg(value_parser = value_parser!(u64).range(1..=MAX_MINUTES))]
    pub minutes: u64,
    #[command(flatten)]
    pub output: Output,
    /// Run students' code as other users instead of in bubblewrap; for root in a container
    #[arg(long)]
    pub switch_users: bool,
    /// Run students' code with your user's rights, so that it can read the solutions and the key
    #[arg(long)]
    pub no_sandbox: bool,
    /// Grade in a handout, without the points for students' own tests
    #[arg(long)]
    pub in_handout: bool,
}

#[derive(Args)]
pub struct Merge {
    /// The results of each shard
    #[arg(value_name = "FOLDER", required = true)]
    pub parts: Vec<PathBuf>,
    /// A fresh export of the gradebook, which --report canvas and --report moodle need
    #[arg(long, value_name = "FILE")]
    pub roster: Option<PathBuf>,
    /// Allow a different seed key than the stored results used
    #[arg(long)]
    pub new_key: bool,
    #[command(flatten)]
    pub output: Output,
}

#[derive(Args)]
pub struct Output {
    /// Where the results go (default: results-ASSIGNMENT, or results for a lab, in the workbook)
    #[arg(long, value_name = "FOLDER")]
    pub out: Option<PathBuf>,
    /// Also write the results for this system; may be repeated
    #[arg(long, value_name = "KIND")]
    pub report: Vec<ReportKind>,
    /// The assignment's title in Canvas (default: from the course file, or the lab's name)
    #[arg(long = "assignment", value_name = "TITLE")]
    pub title: Option<String>,
    /// Scale the points for Canvas or Moodle to the roster's maximum
    #[arg(long)]
    pub scale: bool,
}
