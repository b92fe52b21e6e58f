//! One student's result, and the files in `students/NAME`.
//!
//! `result.json` is a serialized [`Record`]. The feedback page, `junit.xml` and the autograders'
//! reports are generated from it.
//!
//! A *doubt* is a reason why the instructor has to look at a result. Some doubts come from the
//! roster or from other students' rows, which may change between runs, so they're reversible.
//! [`Record::set_doubt`] saves the status that grading gave, and [`Record::read`] restores it. The
//! doubt is then *open* until the end of the run, which calls `set_doubt` again.

use super::{autograders, feedback};
use crate::options::{Output, ReportKind};
use crate::submissions::Sequence;
use crate::submissions::selection::Decision;
use lab_base::error::Error;
use lab_core::workbook::durable;
use lab_core::workbook::points::Points;
use lab_core::workbook::verdict::{StageResult, TestResult};
use lab_grade::{Report, junit};
use lab_source::file_list::sha256;
use serde::{Deserialize, Serialize};
use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::time::Duration;

const LOG: &str = "log.txt";
const GRADESCOPE: &str = "gradescope.json";
const CLASSROOM50: &str = "classroom50.json";
pub const RESULT: &str = "result.json";

/// How much of a student's name goes into the name of their directory.
const MAX_NAME_CHARS: usize = 60;

/// Reports call the hidden tests `hidden::1`, `hidden::2` and so on.
pub const HIDDEN_PREFIX: &str = "hidden::";

pub fn is_hidden(test: &TestResult) -> bool {
    test.name.starts_with(HIDDEN_PREFIX)
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Status {
    Graded,
    DoesNotCompile,
    NothingHandedIn,
    /// The instructor has to decide. The note says why.
    NeedsALook,
}

impl Status {
    pub fn label(self) -> &'static str {
        match self {
            Status::Graded => "graded",
            Status::DoesNotCompile => "does not compile",
            Status::NothingHandedIn => "nothing handed in",
            Status::NeedsALook => "needs a look",
        }
    }
}

/// The contents of `result.json`. Unknown fields are ignored.
#[derive(Serialize, Deserialize)]
pub struct Record {
    version: u32,
    pub student: String,
    pub status: Status,
    pub note: String,
    /// Says that the code matches our solution. It's for the instructor's table, and not for the
    /// feedback.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub private_note: Option<String>,
    pub lab: String,
    pub points: Points,
    pub max: Points,
    pub stages: Vec<StagePoints>,
    /// The labels of the student's uploads.
    #[serde(default)]
    pub uploads: Vec<String>,
    /// A hash of those uploads, from [`Student::digest`](crate::submissions::Student::digest).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub digest: Option<String>,
    /// What the instructor decided. It holds for as long as the uploads stay the same.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub decision: Option<Decision>,
    /// The name of each copy of the lab that was found in the uploads.
    pub tries: Vec<String>,
    /// The copy whose points count. With "nothing handed in", it's the unchanged copy, if there was
    /// one.
    pub counted: Option<String>,
    /// How long grading the counted copy took.
    pub seconds: f64,
    /// A hash of the selected files and how they're graded. If it's unchanged, a
    /// [settled](Record::is_settled) result can be reused.
    pub inputs: String,
    /// A hash of the conditions and the uploads' digests. If it's unchanged, we can reuse the
    /// result without unpacking the uploads.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stamp: Option<String>,
    /// The [ID](super::conditions::Conditions::id) of the conditions that the student was graded
    /// under.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub conditions: Option<String>,
    /// The [ID](super::conditions::Conditions::id_of_tests) of only those conditions that affect
    /// the points.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tests: Option<String>,
    /// The sequence number of the latest upload. Read it with [`Record::latest`].
    #[serde(default)]
    pub sequence: Sequence,
    /// A hash of the counted code, ignoring comments and whitespace.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub code: Option<String>,
    /// The label of another row's upload that may be this student's work.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub waits_for: Option<String>,
    /// Whether this record needs a look and replaced one that had graded work.
    #[serde(default)]
    pub had_work: bool,
    /// The status and the note from before [`Record::set_doubt`] changed them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    before_doubt: Option<(Status, String)>,
    /// False if the machine may have caused the result. The next run then grades the student again.
    #[serde(default)]
    pub is_final: bool,
    /// The time limit in seconds, if grading was stopped by it.
    #[serde(default)]
    pub stopped_after: Option<u64>,
    /// The output of `cargo lab grade --format json`, without the details that students must not
    /// see.
    pub report: Option<Report>,
}

#[derive(Clone, Serialize, Deserialize)]
pub struct StagePoints {
    pub stage: u32,
    pub title: String,
    pub points: Points,
    pub max: Points,
}

impl Record {
    /// Creates a record with 0 points. The caller fills in the student.
    pub fn new(lab: &str, stages: Vec<StagePoints>, status: Status, note: String) -> Record {
        Record {
            version: 1,
            student: String::new(),
            status,
            note,
            private_note: None,
            lab: lab.to_string(),
            points: Points::default(),
            max: stages.iter().map(|stage| stage.max).sum(),
            stages,
            uploads: Vec::new(),
            digest: None,
            decision: None,
            tries: Vec::new(),
            counted: None,
            seconds: 0.0,
            inputs: String::new(),
            stamp: None,
            conditions: None,
            tests: None,
            sequence: Sequence::Unknown,
            code: None,
            waits_for: None,
            had_work: false,
            before_doubt: None,
            is_final: true,
            stopped_after: None,
            report: None,
        }
    }

    /// Stores `report`, and copies its points into the record.
    pub fn set_report(&mut self, report: Report) {
        for result in report.labs.iter().flat_map(|lab| &lab.stages) {
            if let Some(stage) = self
                .stages
                .iter_mut()
                .find(|stage| stage.stage == result.stage)
            {
                stage.points = result.points;
            }
        }
        self.points = self.stages.iter().map(|stage| stage.points).sum();
        self.report = Some(report);
    }

    /// Returns the route that the graded code takes, if the lab has a choice.
    pub fn route(&self) -> Option<&str> {
        self.report.as_ref()?.labs.first()?.route.as_deref()
    }

    /// Returns the stages of the report, if there is one.
    pub fn stage_results(&self) -> impl Iterator<Item = &StageResult> {
        self.report
            .iter()
            .flat_map(|report| &report.labs)
            .flat_map(|lab| &lab.stages)
    }

    /// Returns true if regrading the same files with this time limit would give the same result.
    pub fn is_settled(&self, time_limit: Duration) -> bool {
        let has_more_time = self
            .stopped_after
            .is_some_and(|seconds| seconds < time_limit.as_secs());
        self.is_final && !has_more_time
    }

    /// Returns true if the instructor has to decide, so the points stay out of the table and the
    /// gradebooks. Any other status is a grade, even if it's a 0 for handing nothing in.
    pub fn needs_a_look(&self) -> bool {
        self.status == Status::NeedsALook
    }

    /// Returns true if this student's work was graded, either in this record or before the row came
    /// to need a look.
    pub fn has_work(&self) -> bool {
        self.had_work || matches!(self.status, Status::Graded | Status::DoesNotCompile)
    }

    /// Describes the result in a few words, such as "25 of 30 points" or "does not compile".
    pub fn describe_outcome(&self) -> String {
        match self.status {
            _ if self.has_open_doubt() => Status::NeedsALook.label().to_string(),
            Status::Graded => format!("{} of {} points", self.points, self.max),
            status => status.label().to_string(),
        }
    }

    /// Writes `result.json`.
    pub fn write(&self, results: &Path) -> Result<(), Error> {
        let text = serde_json::to_string(self)
            .map_err(|error| Error::Environment(format!("cannot write the result: {error}")))?;
        durable::replace(&dir(results, &self.student).join(RESULT), text.as_bytes())
    }

    pub fn add_note(&mut self, note: &str) {
        let separator = if self.note.is_empty() { "" } else { "; " };
        self.note += &format!("{separator}{note}");
    }

    /// Reads a student's record, or explains why there is none. A stored doubt is left open.
    pub fn read(results: &Path, student: &str) -> Result<Record, String> {
        Record::read_in(&dir(results, student))
    }

    pub fn read_in(dir: &Path) -> Result<Record, String> {
        let bytes = fs::read(dir.join(RESULT)).map_err(|error| match error.kind() {
            ErrorKind::NotFound => "not graded yet".to_string(),
            _ => format!("{RESULT} cannot be read: {error}"),
        })?;
        let mut record: Record = serde_json::from_slice(&bytes)
            .map_err(|error| format!("{RESULT} is damaged: {error}"))?;
        super::migrate::record(&mut record);
        if let Some(graded) = record.before_doubt.clone() {
            (record.status, record.note) = graded;
        }
        Ok(record)
    }

    /// Returns true if the student's files have a doubt that this run hasn't decided yet. They must
    /// stay as they are until then.
    pub fn has_open_doubt(&self) -> bool {
        self.before_doubt.is_some() && !self.needs_a_look()
    }

    /// Sets or clears the reversible doubt about this result. Returns true if the student's files
    /// have to be rewritten.
    pub fn set_doubt(&mut self, reason: Option<&str>) -> bool {
        let had_doubt = self.before_doubt.take().is_some();
        if let Some(reason) = reason {
            self.before_doubt = Some((self.status, self.note.clone()));
            self.status = Status::NeedsALook;
            self.add_note(reason);
        }
        had_doubt || reason.is_some()
    }

    /// Writes all of the student's files except the log. `result.json` comes last, because it marks
    /// the student as done.
    pub fn write_files(&self, output: &Output) -> Result<(), Error> {
        let dir = dir(&output.dir, &self.student);
        write_in(&dir, "feedback.html", &feedback::render_page(self))?;

        let junit_xml = match &self.report {
            Some(report) if !self.needs_a_look() => junit::student_report(report, &self.student),
            _ => {
                let is_error = self.needs_a_look();
                let reason = format!("{}: {}", self.status.label(), self.note);
                junit::without_tests(&self.lab, &self.student, is_error, &reason)
            }
        };
        write_in(&dir, "junit.xml", &junit_xml?)?;

        remove_reports(&dir)?;
        self.write_reports(output)?;
        self.write(&output.dir)
    }

    /// Writes the result for the autograders that `output` asks for, unless a doubt is still open.
    pub fn write_reports(&self, output: &Output) -> Result<(), Error> {
        if self.has_open_doubt() {
            return Ok(());
        }

        let dir = dir(&output.dir, &self.student);
        for kind in &output.reports {
            match kind {
                ReportKind::Gradescope => {
                    write_in(&dir, GRADESCOPE, &autograders::render_gradescope(self))?
                }
                // Its format can't express a result without a score.
                ReportKind::Classroom50 if self.needs_a_look() => {
                    remove_if_exists(&dir.join(CLASSROOM50))?
                }
                ReportKind::Classroom50 => {
                    write_in(&dir, CLASSROOM50, &autograders::render_classroom50(self))?
                }
                ReportKind::Canvas | ReportKind::Moodle => {}
            }
        }
        Ok(())
    }
}

/// A record with its log.
pub struct Graded {
    pub record: Record,
    pub log: String,
    /// Whether the log can reveal hidden tests, in which case it stays out of the student's
    /// directory.
    pub is_log_private: bool,
}

impl From<Record> for Graded {
    fn from(record: Record) -> Graded {
        Graded {
            record,
            log: String::new(),
            is_log_private: false,
        }
    }
}

impl Graded {
    pub fn read(results: &Path, student: &str) -> Option<Graded> {
        let log = |dir: PathBuf| fs::read_to_string(dir.join(LOG)).ok();
        let private = log(private_dir(results, student));
        Some(Graded {
            record: Record::read(results, student).ok()?,
            is_log_private: private.is_some(),
            log: private.or_else(|| log(dir(results, student)))?,
        })
    }

    /// Writes all of the student's files, including the log.
    pub fn write(&self, output: &Output) -> Result<(), Error> {
        let student = &self.record.student;
        let dir = dir(&output.dir, student);
        let private = private_dir(&output.dir, student);
        if self.is_log_private {
            write_in(&private, LOG, &self.log)?;
            write_in(
                &dir,
                LOG,
                "This lab has hidden tests, and the log might quote them. Your instructor has the \
                 log in the `private` directory.\n",
            )?;
        } else {
            // An earlier run may have left a private log.
            remove_if_exists(&private.join(LOG))?;
            write_in(&dir, LOG, &self.log)?;
        }
        self.record.write_files(output)
    }
}

fn write_in(dir: &Path, name: &str, text: &str) -> Result<(), Error> {
    fs::create_dir_all(dir).map_err(Error::file("create", dir))?;
    let path = dir.join(name);
    fs::write(&path, text).map_err(Error::file("write", &path))
}

/// Removes the autograders' reports from a student's directory, because their points may be
/// outdated.
pub fn remove_reports(dir: &Path) -> Result<(), Error> {
    remove_if_exists(&dir.join(GRADESCOPE))?;
    remove_if_exists(&dir.join(CLASSROOM50))
}

pub fn remove_if_exists(path: &Path) -> Result<(), Error> {
    match fs::remove_file(path) {
        Err(error) if error.kind() != ErrorKind::NotFound => {
            Err(Error::file("remove", path)(error))
        }
        _ => Ok(()),
    }
}

/// Returns the better of two tries, or the later one if they're tied. If either has to be regraded,
/// so does the result.
pub fn better(earlier: Graded, later: Graded) -> Graded {
    let rank = |graded: &Graded| (graded.record.points, graded.record.status == Status::Graded);
    let is_final = earlier.record.is_final && later.record.is_final;
    let stopped_after = earlier.record.stopped_after.max(later.record.stopped_after);
    let (mut best, other) = if rank(&later) >= rank(&earlier) {
        (later, earlier.record)
    } else {
        (earlier, later.record)
    };

    // A try that needs a look could turn out better, unless we already have full points.
    let record = &mut best.record;
    if other.needs_a_look() && !record.needs_a_look() && record.points < record.max {
        record.status = Status::NeedsALook;
        let name = other.counted.unwrap_or_default();
        record.add_note(&format!("{name} may be the better try: {}", other.note));
    }
    record.is_final = is_final;
    record.stopped_after = stopped_after;
    best
}

/// Returns the directory for the files about a student that only the instructor may read.
pub fn private_dir(results: &Path, student: &str) -> PathBuf {
    dir_in(&results.join("private"), student)
}

/// Returns the directory for the files that a student may read.
pub fn dir(results: &Path, student: &str) -> PathBuf {
    dir_in(&results.join("students"), student)
}

/// Returns a student's directory in `parent`. If the name is too long, or has characters that are
/// special to a file system or a shell, we sanitize it and append a hash to keep it unique.
pub fn dir_in(parent: &Path, student: &str) -> PathBuf {
    let is_plain = |c: char| c.is_alphanumeric() || "-_.@+ ".contains(c);
    let sanitize = |c| if is_plain(c) { c } else { '_' };
    let mut name: String = student.chars().map(sanitize).take(MAX_NAME_CHARS).collect();
    if name.starts_with(['.', '-', ' ']) || name.ends_with(['.', ' ']) || name.is_empty() {
        name = format!("_{}_", name.trim());
    }
    if name != student {
        name = format!("{name}-{}", &sha256(student.as_bytes())[..6]);
    }
    parent.join(name)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn record() -> Record {
        let text = r#"{"version": 1, "student": "ann", "status": "needs_a_look", "note": "",
            "lab": "toy", "points": 0, "max": 30, "stages": [], "tries": [], "counted": null,
            "seconds": 1800.3, "inputs": "", "is_final": true, "report": null}"#;
        serde_json::from_str(text).unwrap()
    }

    #[test]
    fn a_student_who_was_stopped_gets_another_try_with_more_time() {
        let mut record = record();
        let is_settled =
            |record: &Record, minutes: u64| record.is_settled(Duration::from_secs(60 * minutes));
        assert!(is_settled(&record, 120));
        record.stopped_after = Some(30 * 60);
        assert!(is_settled(&record, 30) && !is_settled(&record, 120));
        record.is_final = false;
        assert!(!is_settled(&record, 30));
    }

    #[test]
    fn a_machine_fault_in_the_worse_try_still_forces_a_regrade() {
        let mut good = record();
        good.status = Status::Graded;
        good.points = Points::from_thousandths(1_000);
        let mut spoiled = record();
        spoiled.is_final = false;
        for (earlier, later) in [(&good, &spoiled), (&spoiled, &good)] {
            let copy = |record: &Record| {
                let text = serde_json::to_string(record).unwrap();
                Graded::from(serde_json::from_str::<Record>(&text).unwrap())
            };
            let best = better(copy(earlier), copy(later)).record;
            assert_eq!(
                (best.status, best.points),
                (Status::NeedsALook, good.points)
            );
            assert!(!best.is_settled(Duration::from_secs(60)));
        }
    }

    #[test]
    fn unusual_names_get_safe_and_distinct_directories() {
        let name = |student: &str| {
            let path = dir(Path::new("r"), student);
            assert_eq!(path.parent(), Some(Path::new("r/students")), "{student}");
            path.file_name().unwrap().to_string_lossy().into_owned()
        };
        assert_eq!(name("Jörg Müller"), "Jörg Müller");
        let odd = [
            "..", ".", "", "a/b", "a\\b", "a:b", "a\nb", "-rf", "=1+1", " a", "a ",
        ];
        let mut names: Vec<String> = odd.into_iter().map(name).collect();
        assert!(names.iter().all(|name| !name.starts_with(['.', '-', ' '])));
        names.sort();
        names.dedup();
        assert_eq!(names.len(), odd.len());
        assert!(name(&"x".repeat(5_000)).len() < 80);
    }
}
