//! Grades one copy of the lab.
//!
//! We write the student's files into a [`CleanCopy`] of the workbook, and run `cargo lab grade`
//! there as a child process. Its stdout is a JSON report, and its stderr becomes the log.
//!
//! Hidden tests run last, in a second process. No test whose output a student sees can then learn
//! anything from them.

use super::clean_copy::{self, CleanCopy};
use super::copied_tests::GradedTests;
use super::hidden::HiddenTests;
use super::our_solution::OurSolution;
use super::{assessment, log, program, reference};
use crate::options::Grade;
use crate::results::record::{Graded, Record, StagePoints, Status};
use crate::submissions::selection;
use crate::submissions::skeleton::{OWN_TESTS, Skeleton, Work};
use lab_base::error::Error;
use lab_core::exec::sandbox::{self, Sandbox};
use lab_core::exec::{launcher, process};
use lab_core::source::learner_sources;
use lab_core::workbook::manifest::Lab;
use lab_core::workbook::points::Points;
use lab_core::workbook::stage_set::StageSet;
use lab_core::workbook::{Workbook, checksums};
use lab_grade::Report;
use lab_grade::seed_key::SeedKey;
use lab_source::route::Route;
use std::fs::{self, File};
use std::io::Read;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::thread;
use std::time::{Duration, Instant};

pub struct Grader<'a> {
    pub lab: &'a Lab,
    /// The stages whose points count.
    pub stages: StageSet,
    workbook: &'a Workbook,
    pub skeleton: &'a Skeleton,
    hidden: HiddenTests,
    graded_tests: GradedTests,
    pub our_solution: OurSolution,
    copy: CleanCopy,
    /// A hash of everything that is compiled for all students.
    release_hash: String,
    key: Option<KeyFile>,
    sandbox: Option<Sandbox>,
    in_handout: bool,
    time_limit: Duration,
    /// The files that we change in the clean copy. A report shouldn't list them as modified.
    patched_files: Vec<String>,
}

/// The secret that determines the seeds of the random tests.
struct KeyFile {
    /// Made absolute, because the child process runs in another directory.
    path: PathBuf,
    key: SeedKey,
}

/// The result of `cargo lab grade`.
struct ChildOutput {
    /// `None` if the process didn't print a valid report.
    report: Option<Report>,
    log: String,
    seconds: f64,
    timed_out: bool,
}

impl<'a> Grader<'a> {
    pub fn new(
        workbook: &'a Workbook,
        stages: StageSet,
        skeleton: &'a Skeleton,
        hidden: HiddenTests,
        sandbox: Option<Sandbox>,
        key_file: Option<&Path>,
        options: &Grade,
    ) -> Result<Grader<'a>, Error> {
        let lab = workbook.lab(&options.lab)?;
        let key = match key_file {
            Some(path) => Some(KeyFile {
                path: fs::canonicalize(path).unwrap_or_else(|_| path.into()),
                key: SeedKey::read(path)?,
            }),
            None => None,
        };

        let copy = CleanCopy::claim(workbook, &lab.name, &stages, sandbox.as_ref())?;
        let copy_path = copy.workbook_dir().display().to_string();
        let toolchain = lab_grade::toolchain();
        let assigned = format!("{stages} {:?}", options.route);

        let changed = checksums::changed(workbook)?;
        let mut patched_files = program::patched_files(&lab.name).to_vec();
        patched_files.retain(|file| !changed.contains(file));

        Ok(Grader {
            graded_tests: GradedTests::read(&workbook.graded_folder(&lab.name))?,
            our_solution: OurSolution::read(workbook, lab)?,
            release_hash: clean_copy::release_hash(
                workbook,
                &[&toolchain, &lab.name, &assigned, &copy_path],
            )?,
            in_handout: options.in_handout,
            time_limit: options.time_limit,
            lab,
            stages,
            workbook,
            skeleton,
            hidden,
            copy,
            key,
            sandbox,
            patched_files,
        })
    }

    /// Returns a record with 0 points in each assigned stage.
    pub fn blank_record(&self, status: Status, note: String) -> Record {
        let stages = stage_points(self.lab, &self.stages, &self.hidden, self.in_handout);
        Record::new(&self.lab.name, stages, status, note)
    }

    /// Builds the clean copy's template, unless it's up to date. We compile the shared code by
    /// grading the reference solution, which also shows that the tests can pass. A handout has no
    /// reference, so its template isn't compiled.
    pub fn prepare(&self) -> Result<(), Error> {
        if self.copy.is_ready(&self.release_hash) {
            return Ok(());
        }
        self.copy.create(self.workbook, &self.hidden)?;
        if self.in_handout {
            return self.copy.save_as_template(&self.release_hash);
        }

        eprintln!(
            "compiling the shared code and grading the reference solution, once for the whole \
             class …"
        );
        // A hidden test may use a name that only one route has.
        for route in [Route::Whole, Route::Guided] {
            if self.skeleton.accepts(route) {
                self.grade_reference(route)?;
            }
        }
        self.copy.save_as_template(&self.release_hash)
    }

    /// Fails unless our solution for `route` earns full points.
    fn grade_reference(&self, route: Route) -> Result<(), Error> {
        let reference =
            lab_source::skeleton::read_sources(&self.workbook.solution_folder(&self.lab.name))?;
        let mut files = learner_sources::to_files(&route.select(reference));
        if let Some(own_tests) = self.skeleton.files.get(Path::new(OWN_TESTS)) {
            files.insert(OWN_TESTS.into(), own_tests.clone());
        }
        self.copy.write_submission(&files)?;

        let output = self.run()?;
        let failure = match &output.report {
            None if output.timed_out => Some(format!(
                "the reference was stopped after {:.0} s; use --minutes to allow more time",
                output.seconds
            )),
            None => Some(format!(
                "the reference could not be graded: {}",
                log::last_line(&output.log)
            )),
            Some(report) => reference::describe_failure(report, self.lab),
        };
        if let Some(reason) = failure {
            let on_route = match route {
                Route::Guided => "",
                Route::Whole => "on the whole route, ",
            };
            return Err(Error::Environment(format!(
                "no student was graded, because {on_route}{reason}. See the log in {}",
                self.copy.log_path().display()
            )));
        }

        eprintln!(
            "the reference earned full points in {:.0} s",
            output.seconds
        );
        Ok(())
    }

    /// Grades `work`, which was completed from `skeleton`. `name` says where in the student's
    /// uploads it was found.
    pub fn grade(
        &self,
        name: String,
        mut work: Work,
        skeleton: &Skeleton,
    ) -> Result<Graded, Error> {
        self.prepare()?;
        let private_note = self.our_solution.find_in(&work, skeleton);
        let mut notes: Vec<String> = selection::partial_note(&work).into_iter().collect();
        notes.extend(self.graded_tests.remove_from(&mut work));
        notes.extend(self.graded_tests.remove_referee_from(&mut work));

        // Failing to write the files only affects this student, while failing to run ends the
        // command.
        self.copy.reset()?;
        let output = self.copy.write_submission(&work.files).map(|()| self.run());
        self.copy.clear()?;
        let mut graded = match output {
            Ok(output) => self.interpret(output?),
            Err(error) => {
                let reason = format!("{name}: {}", describe_write_error(error));
                let mut record = self.blank_record(Status::NeedsALook, reason);
                record.is_final = false;
                Graded::from(record)
            }
        };

        notes.push(std::mem::take(&mut graded.record.note));
        notes.retain(|note| !note.is_empty());
        graded.record.note = notes.join("; ");
        graded.record.private_note = private_note;
        graded.record.counted = Some(name);
        Ok(graded)
    }

    fn interpret(&self, output: ChildOutput) -> Graded {
        let mut record = self.blank_record(Status::NeedsALook, String::new());
        record.seconds = output.seconds;
        let mut details = String::new();
        match output.report {
            Some(mut report) => {
                if self.in_handout {
                    reference::remove_own_tests(&mut report);
                }
                details = self.hidden.conceal(&mut report, self.lab.independent);
                assessment::assess(&mut record, report);
            }
            None if output.timed_out => {
                record.note = format!(
                    "stopped after {:.0} s; use --minutes to allow more time",
                    output.seconds
                );
                record.stopped_after = Some(self.time_limit.as_secs());
            }
            None => {
                let reason = if self.hidden.is_empty() {
                    log::last_line(&output.log)
                } else {
                    "see the log"
                };
                record.note = format!("there is no report: {reason}");
                // The machine may be the cause, so the next run grades this student again.
                record.is_final = false;
            }
        }

        Graded {
            record,
            log: details + &output.log,
            is_log_private: !self.hidden.is_empty(),
        }
    }

    /// Runs the public and the hidden tests on the files that are in the clean copy. The hidden
    /// tests become the report's last stage.
    fn run(&self) -> Result<ChildOutput, Error> {
        let start = Instant::now();
        let public = self.run_stages(&self.stages.to_string(), program::TARGET, start)?;
        if self.hidden.is_empty() || public.report.is_none() {
            return Ok(public);
        }

        let stage = HiddenTests::stage_number(self.lab).to_string();
        let hidden = self.run_stages(&stage, &HiddenTests::target(self.lab), start)?;
        Ok(ChildOutput {
            report: public.report.zip(hidden.report).map(join_reports),
            log: public.log + &hidden.log,
            ..hidden
        })
    }

    /// Runs `cargo lab grade` on the `stages`, which are all in the test program `target`. The time
    /// limit counts from `start`.
    fn run_stages(&self, stages: &str, target: &str, start: Instant) -> Result<ChildOutput, Error> {
        let log_path = self.copy.log_path();
        let log = File::create(&log_path).map_err(Error::file("write", &log_path))?;
        let mut command = launcher::guarded(&self.command(stages, target)?)?;
        command
            .current_dir(self.copy.workbook_dir())
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(log);
        process::own_group(&mut command);

        let mut child = command
            .spawn()
            .map_err(Error::file("start", Path::new("cargo lab grade")))?;
        let time_left = self.time_limit.saturating_sub(start.elapsed());
        let (stdout, timed_out) = read_stdout(&mut child, time_left);
        child.wait().map_err(Error::file("wait for", &log_path))?;

        let mut report: Option<Report> = serde_json::from_str(&self.redact_key(&stdout)).ok();
        if let Some(report) = &mut report {
            report.ignore_changes(&self.patched_files);
        }
        Ok(ChildOutput {
            report,
            log: self.redact_key(&log::read(&log_path)?),
            seconds: (start.elapsed().as_secs_f64() * 10.0).round() / 10.0,
            timed_out,
        })
    }

    fn command(&self, stages: &str, target: &str) -> Result<Command, Error> {
        let mut command = Command::new(launcher::current_exe()?);
        command.args(["grade", &self.lab.name, "--format", "json", "--plain"]);
        command.args(["--stages", stages]);
        if let Some(file) = &self.key {
            command.arg("--seed-key").arg(&file.path);
        }

        command.env(lab_grade::ALL_STAGES_VAR, target);
        // A backtrace takes longer than most tests, and has no line numbers without debug
        // information.
        command.env("RUST_BACKTRACE", "0");
        command.env("CARGO_TARGET_DIR", self.copy.target_dir());
        for name in ["TMPDIR", "TMP", "TEMP"] {
            command.env(name, self.copy.temp_dir());
        }

        command.env_remove(sandbox::VARIABLE);
        if let Some(sandbox) = &self.sandbox {
            sandbox.apply_to(&mut command, &self.copy.workbook_dir())?;
        }
        Ok(command)
    }

    /// Removes the seed key from the output of a student's code, because it reveals everyone's
    /// seeds.
    fn redact_key(&self, text: &str) -> String {
        let key = self.key.as_ref().and_then(|file| file.key.value());
        match key {
            Some(key) => text.replace(key, "(seed key)"),
            None => text.to_string(),
        }
    }
}

/// Appends the stages of the second report to the first. Both are about one lab.
fn join_reports((mut first, second): (Report, Report)) -> Report {
    first.points = first.points + second.points;
    first.max = first.max + second.max;
    for (lab, more) in first.labs.iter_mut().zip(second.labs) {
        lab.points = lab.points + more.points;
        lab.max = lab.max + more.max;
        lab.stages.extend(more.stages);
    }
    first
}

/// Reads the child's stdout to the end, stopping the child after `time_limit`. Returns the output,
/// and whether the limit was reached.
fn read_stdout(child: &mut Child, time_limit: Duration) -> (String, bool) {
    let mut stdout = child.stdout.take();
    let timed_out = &AtomicBool::new(false);
    // Nothing is ever sent. Dropping the sender cancels the timer.
    let (cancel_timer, timer) = mpsc::channel::<()>();

    let text = thread::scope(|scope| {
        scope.spawn(move || {
            if timer.recv_timeout(time_limit) == Err(RecvTimeoutError::Timeout) {
                timed_out.store(true, Ordering::Relaxed);
            }
        });
        let text = launcher::with_cancellation(child, timed_out, || {
            let mut text = String::new();
            if let Some(pipe) = &mut stdout {
                // The caller notices a truncated report when it fails to parse.
                let _ = pipe.read_to_string(&mut text);
            }
            text
        });
        drop(cancel_timer);
        text
    });
    (text, timed_out.load(Ordering::Relaxed))
}

/// Returns each assigned stage with 0 points and its maximum. In a handout, the maximum excludes
/// the points for a student's own tests.
pub fn stage_points(
    lab: &Lab,
    assigned: &StageSet,
    hidden: &HiddenTests,
    in_handout: bool,
) -> Vec<StagePoints> {
    lab.stages
        .iter()
        .filter(|stage| assigned.contains(stage.number()))
        .map(|stage| {
            let public_points = if in_handout {
                stage.points() - stage.own_points()
            } else {
                stage.points()
            };
            StagePoints {
                stage: stage.number(),
                title: stage.title.clone(),
                points: Points::default(),
                max: public_points + hidden.points_of(stage.number()),
            }
        })
        .collect()
}

/// Explains why a student's file couldn't be written. Students read this, so it leaves out the
/// directories of the grader's machine.
fn describe_write_error(error: Error) -> String {
    match error {
        Error::File { path, source, .. } => {
            let name = path.file_name().unwrap_or_default().to_string_lossy();
            format!("{name} cannot be written on the grader's machine ({source})")
        }
        other => other.to_string(),
    }
}
