//! Options for a test run. Most of them reach the simulator as `LAB_*` environment variables.

use crate::protocol::DEFAULT_SEEDS;
use crate::workbook::manifest::{Kind, Test};
use crate::workbook::verdict::TestResult;
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::process::Command;

/// How to run the tests. The default runs every test with the public seeds.
#[derive(Clone, Debug, Default)]
pub struct Settings {
    /// How many seeds a random test tries.
    pub seeds: Option<u64>,
    /// Run only this seed.
    pub seed: Option<u64>,
    /// The faults to keep in that run, in the format of `--keep`.
    pub keep: Option<String>,
    /// A file with a schedule to replay.
    pub schedule: Option<PathBuf>,
    /// The instructor's key, from which secret seeds are derived.
    pub seed_key: Option<String>,
    /// With a seed key, don't repeat a passing test with the public seeds.
    pub skips_public_seeds: bool,
    /// The file to write the run's trace to.
    pub trace: Option<PathBuf>,
    /// The directory in which to keep the trace of each failure.
    pub failures: Option<PathBuf>,
    /// The bug that was applied to the code, for the trace's title.
    pub bug: Option<String>,
    /// Keep going after a failure, and count the seeds that fail.
    pub count: bool,
    /// Record every event in the trace, along with the nodes' fields and source lines.
    pub detailed: bool,
    /// Which of the test's scripts and swarms (batches of random runs) to record, starting at 1.
    pub part: Option<usize>,
    /// The number of events after which the user takes over, followed by the user's choices.
    pub takeover: Vec<usize>,
    /// Spend extra time to locate the faulty code: capture a panic's backtrace, and rerun a test
    /// that hit a limit to find the handler that never returned.
    pub locates_fault: bool,
    pub referee: Referee,
    /// The tests that have passed in earlier runs, which shows that their tasks are written.
    pub passed_before: BTreeSet<String>,
    /// In a copy that has our versions of the tasks too, the value of `LAB_OURS` that chooses them.
    pub ours: Option<String>,
    /// A limit on each test's CPU time, in place of the lab's.
    pub cpu_seconds: Option<u64>,
    /// Don't start any more of a stage's tests once one hasn't passed.
    pub fail_fast: bool,
    /// Skip the rest of a stage's tests once one has timed out. They'd probably reach the same
    /// loop, and each would take as long.
    pub stops_after_timeout: bool,
    /// Run in the package's directory, as cargo does, instead of in an empty one.
    pub runs_in_package: bool,
    /// Run a test even if it has `#[ignore]`.
    pub includes_ignored: bool,
    /// Called right away with a stage's first timeout or failed [`Kind::Judged`] test, unless it's
    /// a star test or the last one to finish.
    pub on_first_failure: Option<fn(&TestResult)>,
    pub filter: Filter,
    /// The stages that break one of the [`crate::source::rules`] or have an added crate, each with
    /// the reason. Their tests fail without running.
    pub rejected: BTreeMap<u32, String>,
}

impl Settings {
    /// Tells the test that `command` starts where to write its trace, in how much detail, and where
    /// the user takes over.
    pub fn configure_trace(&self, command: &mut Command) {
        if let Some(trace) = &self.trace {
            command.env("LAB_TRACE", trace);
        }
        if self.detailed {
            command.env("LAB_DETAILED", "1");
        }
        if !self.takeover.is_empty() {
            let numbers: Vec<_> = self.takeover.iter().map(usize::to_string).collect();
            command.env("LAB_TAKEOVER", numbers.join(","));
        }
    }

    /// Returns true if we only run one seed, one schedule, or fewer seeds than usual. Passing those
    /// doesn't count as passing the test.
    pub fn is_partial(&self) -> bool {
        self.seed.is_some()
            || self.schedule.is_some()
            || self.seeds.is_some_and(|seeds| seeds < DEFAULT_SEEDS)
    }
}

/// How to use the lab's referee, which knows the rules for each call of a handler.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Referee {
    #[default]
    Off,
    /// Run a failed test again, to find the first rule that the code broke.
    Explains,
    /// Watch every run, and fail the test if a rule is broken.
    Audits,
}

/// Which tests of a stage run.
#[derive(Clone, Debug, Default)]
pub enum Filter {
    #[default]
    All,
    Named(String),
    Among(BTreeSet<String>),
    /// The tests without faults, which have to pass even with a bug applied.
    FaultFree,
    /// The simulated tests that count as catching ("killing") one of our bugs. A swarm of random
    /// runs might only catch it by luck, so it isn't among them.
    CountsAsKill,
    Unit,
    Swarm,
}

impl Filter {
    pub fn matches(&self, test: &Test) -> bool {
        match self {
            Filter::All => true,
            Filter::Named(name) => test.name == *name,
            Filter::Among(names) => names.contains(&test.name),
            Filter::FaultFree => test.fault_free,
            // A bug only counts as caught if it costs points.
            Filter::CountsAsKill | Filter::Unit if test.has_zero_points() => false,
            Filter::CountsAsKill => {
                matches!(test.kind, Kind::Scripted | Kind::Explored | Kind::Judged)
            }
            Filter::Unit => test.kind == Kind::Unit,
            Filter::Swarm => test.kind == Kind::Swarm,
        }
    }
}
