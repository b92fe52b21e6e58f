//! Grades one copy of the lab: `cargo lab grade` runs in the clean copy, as a process of its own.

use super::clean_copy::{self, CleanCopy};
use super::container::Engine;
use super::copied_tests::GradedTests;
use super::hidden::HiddenTests;
use super::{assessment, log, program, reference};
use crate::options::Grade;
use crate::results::record::{Graded, Record, StagePoints, Status};
use crate::submissions::selection;
use crate::submissions::skeleton::{OWN_TESTS, Skeleton, Work};
use lab::error::Error;
use lab_core::report::grade::{self, Report};
use lab_core::report::seed_key::SeedKey;
use lab_core::run::sandbox::{self, Sandbox};
use lab_core::run::{launcher, process};
use lab_core::source::learner_sources;
use lab_core::workbook::manifest::Lab;
use lab_core::workbook::points::Points;
use lab_core::workbook::stage_set::StageSet;
use lab_core::workbook::{Workbook, checksums};
use std::fs::{self, File};
use std::io::Read;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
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
    copy: CleanCopy,
    /// A hash of everything that is compiled for all students.
    release_hash: String,
    /// The file of the seed key, and the key.
    key: Option<(PathBuf, SeedKey)>,
    isolation: Isolation,
    in_handout: bool,
    time_limit: Duration,
    /// The files that differ from the release only because the grader has added to them.
    patched_files: Vec<String>,
}

/// What separates a student's code from the rest of the machine.
enum Isolation {
    Nothing,
    Sandbox(Sandbox),
    Container(Engine),
}

impl Isolation {
    /// The sandbox if this machine has one, and else a container engine.
    fn find(root: &Path, lab: &str) -> Result<Isolation, Error> {
        let no_sandbox = match Sandbox::find(root, lab)? {
            Ok(sandbox) => return Ok(Isolation::Sandbox(sandbox)),
            Err(reason) => reason,
        };
        match Engine::find(root)? {
            Ok(engine) => Ok(Isolation::Container(engine)),
            Err(no_engine) => Err(Error::Environment(format!(
                "students' code has to run in a sandbox, but none is available: {no_sandbox}; {no_engine}. Install bubblewrap (`apt install bubblewrap`), or use --no-sandbox on a machine that has nothing else on it"
            ))),
        }
    }
}

/// The end of one `cargo lab grade`.
struct Run {
    /// `None` if the process failed or was stopped.
    report: Option<Report>,
    log: String,
    seconds: f64,
    timed_out: bool,
}

impl<'a> Grader<'a> {
    pub fn new(
        workbook: &'a Workbook,
        lab: &'a Lab,
        stages: StageSet,
        skeleton: &'a Skeleton,
        hidden: HiddenTests,
        options: &Grade,
    ) -> Result<Grader<'a>, Error> {
        let key = options.seed_key.as_ref().map(|path| {
            let absolute = fs::canonicalize(path).unwrap_or_else(|_| path.clone());
            SeedKey::read(path).map(|key| (absolute, key))
        });
        let key = key.transpose()?;
        let isolation = match options.no_sandbox {
            true => Isolation::Nothing,
            false => Isolation::find(&workbook.root, &lab.name)?,
        };
        let mut copy = CleanCopy::claim(workbook, &lab.name, &stages)?;
        copy.is_writable = !matches!(isolation, Isolation::Sandbox(_));
        let place = copy.workbook_dir().display().to_string();
        let (toolchain, assigned) = (grade::toolchain(), stages.to_string());
        let changed = checksums::changed(workbook)?;
        let mut added = program::patched_files(&lab.name).to_vec();
        added.retain(|file| !changed.contains(file));
        Ok(Grader {
            graded_tests: GradedTests::read(&workbook.graded_folder(&lab.name))?,
            release_hash: clean_copy::release_hash(
                workbook,
                &[&toolchain, &lab.name, &assigned, &place],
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
            isolation,
            patched_files: added,
        })
    }

    /// A record without points.
    pub fn blank_record(&self, status: Status, note: String) -> Record {
        let stages = stage_points(self.lab, &self.stages, &self.hidden, self.in_handout);
        Record::new(&self.lab.name, stages, status, note)
    }

    /// Compiles what all students share, once for each assignment, by grading the reference. If the reference fails, no student could
    /// pass.
    pub fn prepare(&self) -> Result<(), Error> {
        if self.copy.is_ready(&self.release_hash) {
            return Ok(());
        }
        self.copy.create(self.workbook, &self.hidden)?;
        if self.in_handout {
            return self.copy.save_as_template(&self.release_hash);
        }
        eprintln!(
            "compiling the shared code and grading the reference solution, once for the whole class …"
        );
        let reference =
            lab::skeleton::read_sources(&self.workbook.solution_folder(&self.lab.name))?;
        let mut files = learner_sources::files(&reference);
        let own = self.skeleton.files.get_key_value(Path::new(OWN_TESTS));
        files.extend(own.map(|(path, bytes)| (path.clone(), bytes.clone())));
        self.copy.write_submission(&files)?;
        let run = self.run()?;
        let failure = match &run.report {
            None if run.timed_out => Some(format!(
                "the reference was stopped after {:.0} s; use --minutes to allow more time",
                run.seconds
            )),
            None => Some(format!(
                "the reference could not be graded: {}",
                log::last_line(&run.log)
            )),
            Some(report) => reference::failure(report, self.lab),
        };
        if let Some(reason) = failure {
            return Err(Error::Environment(format!(
                "no student was graded, because {reason}. See the log in {}",
                self.copy.log_path().display()
            )));
        }
        eprintln!("the reference earned full points in {:.0} s", run.seconds);
        self.copy.save_as_template(&self.release_hash)
    }

    /// Grades the copy of the lab that was found at `name`.
    pub fn grade(&self, name: String, mut work: Work) -> Result<Graded, Error> {
        self.prepare()?;
        let mut notes = Vec::from_iter(selection::partial_note(&work));
        notes.extend(self.graded_tests.remove_from(&mut work));
        self.copy.reset()?;
        let run = self.copy.write_submission(&work.files).map(|()| self.run());
        self.copy.clear()?;
        let mut graded = match run {
            Ok(run) => self.interpret(run?),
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
        graded.record.counted = Some(name);
        Ok(graded)
    }

    fn interpret(&self, run: Run) -> Graded {
        let mut record = self.blank_record(Status::NeedsALook, String::new());
        record.seconds = run.seconds;
        let mut details = String::new();
        match run.report {
            Some(mut report) => {
                if self.in_handout {
                    reference::remove_own_tests(&mut report);
                }
                details = self.hidden.conceal(&mut report, self.lab.independent);
                assessment::assess(&mut record, report);
            }
            None if run.timed_out => {
                record.note = format!(
                    "stopped after {:.0} s; use --minutes to allow more time",
                    run.seconds
                );
                record.stopped_after = Some(self.time_limit.as_secs());
            }
            None => {
                let reason = if self.hidden.is_empty() {
                    log::last_line(&run.log)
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
            log: details + &run.log,
            is_log_private: !self.hidden.is_empty(),
        }
    }

    /// Runs `cargo lab grade` on the files that are in the clean copy.
    fn run(&self) -> Result<Run, Error> {
        let start = Instant::now();
        let path = self.copy.log_path();
        let log = File::create(&path).map_err(Error::file("write", &path))?;
        let mut command = launcher::child(&self.command()?)?;
        if let Isolation::Container(engine) = &self.isolation {
            let key = self.key.iter().map(|(path, _)| path.as_path());
            let files: Vec<&Path> = key.collect();
            command = engine.wrap(&command, &self.copy.student_dir(), &files)?;
        }
        command
            .current_dir(self.copy.workbook_dir())
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(log);
        process::own_group(&mut command);
        let mut child = command
            .spawn()
            .map_err(Error::file("start", Path::new("cargo lab grade")))?;
        let mut output = child.stdout.take();
        let too_late = AtomicBool::new(false);
        let (running, has_ended) = mpsc::channel::<()>();
        let text = thread::scope(|scope| {
            let (limit, too_late) = (self.time_limit, &too_late);
            scope.spawn(move || {
                if has_ended.recv_timeout(limit) == Err(RecvTimeoutError::Timeout) {
                    too_late.store(true, Ordering::Relaxed);
                }
            });
            let text = launcher::while_wanted(&mut child, too_late, || {
                let mut text = String::new();
                // A report that is cut off fails to parse below.
                let _ = output.as_mut().map(|pipe| pipe.read_to_string(&mut text));
                text
            });
            drop(running);
            text
        });
        child.wait().map_err(Error::file("wait for", &path))?;
        let mut report: Option<Report> = serde_json::from_str(&self.redact_key(&text)).ok();
        if let Some(report) = &mut report {
            report.overlook(&self.patched_files);
        }
        Ok(Run {
            report,
            log: self.redact_key(&log::read(&path)?),
            seconds: (start.elapsed().as_secs_f64() * 10.0).round() / 10.0,
            timed_out: too_late.load(Ordering::Relaxed),
        })
    }

    fn command(&self) -> Result<Command, Error> {
        let mut command = Command::new(launcher::own_program()?);
        command.args(["grade", &self.lab.name, "--format", "json", "--plain"]);
        let stages = self.hidden.with_hidden_stage(self.lab, self.stages.clone());
        command.arg("--stages").arg(stages.to_string());
        if let Some((path, _)) = &self.key {
            command.arg("--seed-key").arg(path);
        }
        command.env(grade::TOGETHER, program::TARGET);
        // A backtrace takes longer than most tests, and has no line numbers without debug information.
        command.env("RUST_BACKTRACE", "0");
        command.env("CARGO_TARGET_DIR", self.copy.target_dir());
        for name in ["TMPDIR", "TMP", "TEMP"] {
            command.env(name, self.copy.temp_dir());
        }
        match &self.isolation {
            Isolation::Sandbox(sandbox) => {
                let mut sandbox = sandbox.clone();
                sandbox.workbook = self.copy.workbook_dir();
                sandbox.target = self.copy.target_dir();
                command.env(sandbox::VARIABLE, sandbox.text()?)
            }
            _ => command.env_remove(sandbox::VARIABLE),
        };
        Ok(command)
    }

    /// Removes the seed key from what the student's code has printed. The key gives the seeds of all students.
    fn redact_key(&self, text: &str) -> String {
        let key = self.key.as_ref().and_then(|(_, key)| key.value());
        match key {
            Some(key) => text.replace(key, "(seed key)"),
            None => text.to_string(),
        }
    }
}

/// The assigned stages with their maxima, and without points.
pub fn stage_points(
    lab: &Lab,
    assigned: &StageSet,
    hidden: &HiddenTests,
    in_handout: bool,
) -> Vec<StagePoints> {
    let stages = lab.stages.iter();
    stages
        .filter(|stage| assigned.has(stage.number()))
        .map(|stage| StagePoints {
            stage: stage.number(),
            title: stage.title.clone(),
            points: Points::default(),
            max: match in_handout {
                true => stage.points() - stage.own_points(),
                false => stage.points(),
            } + hidden.points_of(stage.number()),
        })
        .collect()
}

/// Why a student's file could not be written. Students read this, so it names no folder of the grader's machine.
fn describe_write_error(error: Error) -> String {
    match error {
        Error::File { path, source, .. } => {
            let name = path.file_name().unwrap_or_default().to_string_lossy();
            format!("{name} cannot be written on the grader's machine ({source})")
        }
        other => other.to_string(),
    }
}
