//! The harness for graded tests.
//!
//! [`grade`] hands a [`Test`] to the test's body. The first failed check stores its reason and
//! unwinds. `grade` catches that, works out the result, and either reports it to `cargo lab` or
//! fails like an ordinary Rust test.

mod failed;
mod judged;
mod kept;
pub(crate) mod mismatch;
mod review;
mod verdict;

pub use kept::KeptRun;

use crate::breadcrumb::Watchdog;
use crate::check::Checker;
use crate::erased::Erased;
use crate::explore::Scope;
use crate::judge::Costs;
use crate::key::print_keys;
use crate::panics;
use crate::regress::{self, Regression};
use crate::report::{self, Channel, Settings};
use crate::runs::Failure;
use crate::scenario::Scenario;
use crate::script::{Schedule, Script};
use crate::shrink::Shrunk;
use crate::success::Tally;
use crate::swarm::{Effort, Swarm, swarm};
use crate::trace::Trace;
use failed::Failed;
use mismatch::describe_mismatch;
use node::{Addr, Node};
use review::Review;
use sim_trace::protocol::{BACKTRACE, Cost, DEFAULT_SEEDS, Record, Verdict};
use std::fmt::{Debug, Display};
use std::io::Write;
use std::panic::{Location, resume_unwind};

/// A running test. Its methods run scenarios and check results, and the first failure ends the
/// test.
pub struct Test {
    invariant: &'static str,
    settings: Settings,
    checks: u64,
    /// With `LAB_COUNT`: the number of seeds that failed, and the number that ran.
    counted: Option<(u64, u64)>,
    failed: Option<Failed>,
    /// Whether there's a simulated run to replay.
    traced: bool,
    /// How many operations the test's scripts and explorations requested, and how many succeeded.
    tally: Tally,
    /// The settings of the test's random runs.
    review: Review,
    /// The lab that the test's scenarios belong to. Without a scenario, only `cargo lab` knows
    /// that.
    lab: Option<&'static str>,
    /// The names that replace addresses in the message of a failure.
    names: Vec<(Addr, String)>,
    /// The number of runs that [`Test::judge`] has made.
    judged_runs: u64,
    /// The figures passed to [`Test::cost`].
    costs: Vec<Cost>,
    /// The length of the trace of a failed random run.
    events: Option<usize>,
    /// The number of faults in the trace that a replay has saved so far. The replay may try its
    /// seed in several parts of the test, and of the runs that pass, it shows the one with the most
    /// faults.
    replayed_faults: Option<usize>,
    /// In a replay, the costs and the first run of each [`Test::judge`]. We show one of these runs
    /// if a cost exceeds its budget.
    samples: Vec<(Costs, Trace)>,
}

/// The payload with which a failed test unwinds.
struct Ended;

/// Runs a test of `invariant`.
///
/// The test passes if `body` returns after at least one check, and nothing has panicked. Even a
/// panic that the code under test catches counts. If the scenario defines
/// [success](Scenario::success()), at least one of the clients' operations also has to succeed.
///
/// Under `cargo lab`, the result is reported to it. Under plain `cargo test`, a failure panics with
/// the same message.
///
/// A test whose random runs find nothing still fails if its settings kept them from looking:
///
/// - A rate isn't between 0 and 1.
/// - A list of addresses, as in [`Faults::only`](crate::Faults::only()), doesn't name any node of
///   the test's scenarios.
/// - It asks for faults, but other settings rule out every one of them, as `max_down: 0` does for
///   crashes.
/// - Its only checkers are [`Linearizable`](crate::judge::Linearizable) and
///   [`Progress`](crate::judge::Progress), and the clients don't give them anything to check.
#[track_caller]
pub fn grade(invariant: &'static str, body: impl FnOnce(&mut Test)) {
    // A `Box<dyn FnOnce>` would be simpler, but it makes each test take much longer to compile.
    let mut body = Some(body);
    let is_required = true;
    run(invariant, is_required, &mut |test| {
        if let Some(body) = body.take() {
            body(test)
        }
    });
}

/// Like [`grade`], for an optional test that earns a star instead of points. If a learner's code
/// fails it under plain `cargo test`, the failure is printed but the test passes, so that a
/// finished lab has no failing tests.
#[track_caller]
pub fn star(invariant: &'static str, mut body: fn(&mut Test)) {
    let is_required = !regress::is_learners_code();
    run(invariant, is_required, &mut body);
}

/// Runs `body` and reports the result. This isn't generic, because a lab has more than a hundred
/// test bodies.
#[track_caller]
fn run(invariant: &'static str, is_required: bool, body: &mut dyn FnMut(&mut Test)) {
    let location = caller_location();
    panics::install();
    panics::reset();
    let channel = Channel::open();
    if channel.is_some() {
        panics::silence();
    }

    crate::referee::forget_findings();
    let mut test = Test::new(invariant, Settings::read());
    let is_required = kept::apply_pending_run(&mut test.settings) || is_required;

    // `cargo lab` enforces its own time limits.
    let limit = test.settings.handler_seconds;
    let _watchdog = (channel.is_none() && limit > 0)
        .then(|| Watchdog::start(test.settings.test.clone(), limit));
    let result = panics::catch(|| body(&mut test));
    // Under `cargo lab`, this is the process's only test, so other threads' panics are its own.
    let stray = if channel.is_some() {
        panics::first_in_process()
    } else {
        panics::first_in_thread()
    };

    let record = report::shorten(test.into_record(result.err(), stray, location));
    report(record, channel, is_required);
}

/// Sends the result to `cargo lab`, or prints a failure if there's no `channel`. Unwinds if the
/// Rust test should fail.
fn report(record: Record, channel: Option<Channel>, is_required: bool) {
    let passed = record.outcome == Verdict::Passed;
    let text = report::describe(&record);
    let backtrace = record.location.as_deref().and_then(panics::backtrace_at);

    match channel {
        Some(channel) => channel.send(record),
        // The harness would hide an `eprintln!`, because the test passes.
        None if !passed && !is_required => {
            let note = format!("no star for {}: {text}\n", record.test);
            return std::io::stderr()
                .write_all(note.as_bytes())
                .expect("standard error is open");
        }
        None if passed => {}
        // A `panic!` here would print a backtrace that doesn't include the code under test.
        None => eprintln!("{text}"),
    }
    if let Some(backtrace) = backtrace {
        eprintln!("\n{BACKTRACE}\n{backtrace}");
    }
    if !passed {
        resume_unwind(Box::new(text));
    }
}

impl Test {
    fn new(invariant: &'static str, settings: Settings) -> Test {
        Test {
            invariant,
            settings,
            checks: 0,
            counted: None,
            failed: None,
            traced: false,
            tally: Tally::default(),
            review: Review::default(),
            lab: None,
            names: Vec::new(),
            judged_runs: 0,
            costs: Vec::new(),
            events: None,
            replayed_faults: None,
            samples: Vec::new(),
        }
    }

    /// Fails the test with `message` unless `holds` is true.
    #[track_caller]
    pub fn check(&mut self, holds: bool, message: impl Display) {
        self.checks += 1;
        if !holds {
            self.fail(message.to_string());
        }
    }

    /// Like [`Test::check`], but reports a failure under `invariant` instead of the test's own
    /// invariant.
    #[track_caller]
    pub fn check_of(&mut self, invariant: &'static str, holds: bool, message: impl Display) {
        if !holds {
            self.invariant = invariant;
        }
        self.check(holds, message);
    }

    /// Fails the test unless the two values are equal. The failure shows both of them.
    ///
    /// To label the values in a tuple, end the message with their names in parentheses, as in
    /// `"the reply (term, granted)"`. That also works for a list or an `Option` of tuples.
    #[track_caller]
    pub fn check_eq<T: PartialEq + Debug>(&mut self, seen: T, wanted: T, message: impl Display) {
        self.checks += 1;
        if seen != wanted {
            self.fail(describe_mismatch(&message, &seen, &wanted));
        }
    }

    /// Names the nodes in the message of a failed check, for a test that drives them without a
    /// scenario. A failed run uses its scenario's names instead.
    #[doc(hidden)]
    pub fn name_nodes(&mut self, names: Vec<(Addr, String)>) {
        self.names = names;
    }

    /// Shows `text`, such as a chart, below the test result. `cargo lab` keeps it separate from
    /// what the code under test prints.
    pub fn remark(&self, text: impl Display) {
        crate::printed::remark(&text.to_string());
    }

    /// Ends the test as unknown, which is neither a pass nor a failure. Use this when a check runs
    /// out of budget.
    #[track_caller]
    pub fn unknown(&mut self, message: impl Display) -> ! {
        self.end(Verdict::Unknown, message.to_string())
    }

    /// Runs `code` and returns the message of its panic. Fails the test if it doesn't panic.
    #[track_caller]
    pub fn must_panic<T>(&mut self, code: impl FnOnce() -> T) -> String {
        self.checks += 1;
        let result = panics::catch_expected(code);
        match result {
            Ok(_) => self.fail("this should have panicked, but didn't".to_string()),
            Err(panic) if panic.is_our_bug() => self.end_as(Failed::from_panic("", &panic)),
            Err(panic) => match panic.todo() {
                Some(task) => self.end(Verdict::Todo, task.to_string()),
                None => panic.message,
            },
        }
    }

    /// Boots the scenario's nodes, and lets `play` control them through a [`Script`]. Returns what
    /// `play` returns.
    #[track_caller]
    pub fn script<N: Node, T>(
        &mut self,
        scenario: &Scenario<N>,
        checker: impl Checker<N>,
        play: impl FnOnce(&mut Script<N>) -> T,
    ) -> T {
        let mut play = Some(play);
        let mut value = None;
        self.play(scenario, Erased::new(checker), &mut |script| {
            if let Some(play) = play.take() {
                value = Some(play(script))
            }
        });
        value.expect("a schedule that came to its end has returned")
    }

    /// Runs a script, and ends the test if it fails.
    #[track_caller]
    fn play<N: Node>(
        &mut self,
        scenario: &Scenario<N>,
        checker: Erased<N>,
        schedule: Schedule<'_, N>,
    ) {
        // Inside a closure, the caller's location would be this file.
        let caller = Location::caller();
        let location = caller_location();

        let is_wanted = self.settings.begin_part();
        let detailed = self.settings.with_details(scenario);
        let scenario = detailed.as_ref().unwrap_or(scenario);
        let mut played = Script::run(scenario, checker, self.invariant, schedule, caller);

        self.checks += played.checks;
        self.tally.add(played.tally);
        self.settings.label_trace(&mut played.trace);
        self.traced = true;
        let failed = played.failure.is_some();
        if is_wanted || failed {
            self.settings.save_trace(&played.trace, failed);
        }
        self.lab.get_or_insert(scenario.lab);

        match (played.value, played.failure) {
            (Some(()), None) => {}
            (_, Some(failure)) => {
                self.names = scenario.names();
                let mut failed = Failed::from_failure(&failure);
                failed.location = failure
                    .panic
                    .and_then(|panic| panic.location)
                    .or(played.location.map(panics::normalize_location))
                    // This file starts explorations, but the useful location is the test's own
                    // call.
                    .filter(|location| !location.contains("sim/src/grade.rs"))
                    .or(Some(location));
                self.end_as(failed)
            }
            (None, None) => match played.unknown {
                Some(reason) => self.end(Verdict::Unknown, reason),
                None => self.end(Verdict::Failed, "the script didn't finish".into()),
            },
        }
    }

    /// In a replay, returns a copy of `scenario` that records the details that it asked for.
    pub(crate) fn with_details<N: Node>(&self, scenario: &Scenario<N>) -> Option<Scenario<N>> {
        self.settings.with_details(scenario)
    }

    /// Counts a run that was made elsewhere, and ends the test if it failed. `run_name` is appended
    /// to the failure's message.
    #[track_caller]
    pub(crate) fn add_external_run(
        &mut self,
        checks: u64,
        trace: &Trace,
        failure: Option<Failure>,
        run_name: Option<&str>,
    ) {
        let location = caller_location();
        self.checks += checks;
        self.settings.save_trace(trace, failure.is_some());
        self.traced = true;

        if let Some(failure) = failure {
            let nodes = trace.nodes.iter();
            self.names = nodes
                .map(|node| (Addr(node.id), node.name.clone()))
                .collect();
            let mut failed = Failed::from_failure(&failure);
            failed.location = failed.location.or(Some(location));
            if let Some(run_name) = run_name {
                failed.message += &format!(" ({run_name})");
            }
            self.end_as(failed);
        }
    }

    /// Tries every order of events in a small scope.
    ///
    /// A counterexample is printed, and replayed in the simulator to get a trace. If the search
    /// gives up, the test ends as unknown. To play one schedule instead of searching, set
    /// `LAB_SCHEDULE` to a file that contains it.
    #[track_caller]
    pub fn explore<N: Node>(
        &mut self,
        scenario: &Scenario<N>,
        checker: impl Checker<N>,
        scope: &Scope<N>,
    ) {
        let states = self.script(scenario, checker, |script| {
            script
                .explore_exhaustively(script.boot_again(), scope)
                .states
        });
        self.checks += states as u64;
    }

    /// Runs the scenario with many seeds. A failure is shrunk, and reported with the command that
    /// replays it.
    #[track_caller]
    pub fn swarm<N: Node>(&mut self, scenario: &Scenario<N>, checker: impl Checker<N>) {
        let scenarios = std::slice::from_ref(scenario);
        self.run_swarm(
            scenarios,
            Effort::Runs(DEFAULT_SEEDS),
            &Erased::new(checker),
        );
    }

    /// Makes random runs and returns their costs. Ends the test if one fails or if the runs prove
    /// nothing, unless `LAB_COUNT` is set.
    #[track_caller]
    fn run_swarm<N: Node>(
        &mut self,
        scenarios: &[Scenario<N>],
        effort: Effort,
        checker: &Erased<N>,
    ) -> Costs {
        if !self.settings.begin_part() && self.settings.seed.is_some() {
            return Costs::default();
        }

        let scenario = &scenarios[0];
        let recorded = regress::of_test(scenario.lab, &self.settings.test);
        self.lab.get_or_insert(scenario.lab);
        let location = caller_location();
        let names = |seed: u64| scenarios[(seed % scenarios.len() as u64) as usize].names();
        let on_failure = |found: &Shrunk| self.report_early(found, names(found.seed), &location);
        let swarm = swarm(
            scenarios,
            effort,
            checker,
            &self.settings,
            &recorded,
            &on_failure,
        );
        let vacuous = swarm.vacuous_reason(scenario);
        for scenario in scenarios {
            self.review.add(scenario, checker, swarm.asked > 0);
        }

        let Swarm {
            runs,
            hits,
            handlers,
            costs,
            found,
            mut trace,
            ..
        } = swarm;
        self.checks += handlers;
        if self.settings.count {
            let (earlier_hits, earlier_runs) = self.counted.unwrap_or_default();
            self.counted = Some((earlier_hits + hits, earlier_runs + runs));
            return costs;
        }

        if let Some(trace) = &mut trace {
            self.settings.label_trace(trace);
            self.traced = true;
            if found.is_some() || Some(trace.kept.len()) > self.replayed_faults {
                self.replayed_faults = Some(trace.kept.len());
                self.settings.save_trace(trace, found.is_some());
            }
        }

        if let Some(shrunk) = found {
            self.names = names(shrunk.seed);
            self.fail_with_shrunk(scenario.lab, shrunk, trace.as_ref());
        }
        if let (Some(reason), None) = (vacuous, self.settings.seed) {
            self.end(Verdict::Failed, reason);
        }
        costs
    }

    /// Tells `cargo lab` about a failed random run while the test goes on to look for a smaller
    /// one. If that runs out of time, this is the test's result.
    fn report_early(&self, found: &Shrunk, names: Vec<(Addr, String)>, location: &str) {
        let ended = Test {
            failed: Some(Failed::from_shrunk(found, location)),
            traced: true,
            lab: self.lab,
            names,
            ..Test::new(self.invariant, self.settings.clone())
        };
        let record = ended.into_record(None, None, location.into());
        Channel::send_early(report::shorten(record));
    }

    /// Ends the test with a failed random run. A broken invariant is also recorded as a regression,
    /// unless this is a replay.
    #[track_caller]
    fn fail_with_shrunk(&mut self, lab: &str, shrunk: Shrunk, trace: Option<&Trace>) -> ! {
        let failed = Failed::from_shrunk(&shrunk, &caller_location());
        self.events = trace.map(|trace| trace.events.len());

        if failed.verdict == Verdict::Failed && self.settings.seed.is_none() {
            let entry = Regression {
                test: self.settings.test.clone(),
                seed: shrunk.seed,
                keep: Some(print_keys(&shrunk.kept)),
                invariant: failed.invariant.clone(),
                ..Regression::default()
            };
            regress::remember(lab, entry);
        }
        self.end_as(failed)
    }

    /// Fails the test because of a check outside a simulated run, so there's nothing to replay.
    #[track_caller]
    fn fail(&mut self, message: String) -> ! {
        self.traced = false;
        self.end(Verdict::Failed, message)
    }

    #[track_caller]
    fn end(&mut self, verdict: Verdict, message: String) -> ! {
        self.end_as(Failed {
            location: Some(caller_location()),
            ..Failed::new(verdict, self.invariant, &message)
        })
    }

    fn end_as(&mut self, failed: Failed) -> ! {
        self.failed.get_or_insert(failed);
        resume_unwind(Box::new(Ended))
    }
}

/// Returns the `file:line` of the call in the graded test.
#[track_caller]
fn caller_location() -> String {
    let location = Location::caller();
    format!("{}:{}", location.file(), location.line())
}
