//! The results directory of one assignment.
//!
//! `course.json` is a [`Course`], which lists the class as *rows*: one for each student, and one
//! for each sender that we couldn't match to the roster. Each row has a [`record`]. The tables and
//! the feedback are generated from those.
//!
//! | path | module |
//! |---|---|
//! | `students/NAME/` | [`record`], [`feedback`], [`autograders`] |
//! | `private/NAME/` | [`record`], for a log that may quote hidden tests |
//! | `sources/NAME/`, `skeleton/` | [`sources`] |
//! | `history/NAME/N/` | [`store`] |
//! | `course.csv` | [`table`] |
//! | `canvas.csv`, `moodle.csv` | [`gradebook`], which asks [`exports`] what may change |
//! | `canvas-feedback.zip`, `moodle-feedback.zip` | [`feedback_zip`] |
//!
//! Results accumulate over several runs. A run finds its students among the existing [`rows`],
//! follows the [`store`]'s rules for replacing a result, and ends with the [`summary`]. [`merge`]
//! combines directories that were graded under the same [`conditions`].

mod autograders;
pub mod conditions;
mod exports;
mod failures;
mod feedback;
mod feedback_zip;
pub mod gradebook;
mod groups;
pub mod merge;
mod migrate;
pub mod record;
pub mod rows;
pub mod siblings;
pub mod sources;
pub mod store;
mod summary;
mod table;
mod unclaimed;

use crate::options::Shard;
use crate::roster::Roster;
use crate::submissions::inventory::Skipped;
use crate::submissions::{Identity, Student};
use crate::text::print_escaped;
use conditions::Conditions;
use lab_base::error::Error;
use lab_base::style;
use lab_core::workbook::durable;
use lab_core::workbook::stage_set::StageSet;
use record::{Record, Status};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

/// The contents of `course.json`: the class, and the settings that it was graded with.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Course {
    pub version: u32,
    pub lab: String,
    /// `None` if neither the command nor the workbook narrowed the stages.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stages: Option<StageSet>,
    pub seed_key_id: String,
    /// Where the seed key was read from. The key itself is never stored in the results.
    pub seed_key_file: Option<PathBuf>,
    /// The book's page for each stage.
    #[serde(default)]
    pub chapters: BTreeMap<u32, String>,
    /// The bugs that students' own tests can catch, by the name that their results have in a report.
    #[serde(default)]
    pub bugs: BTreeMap<String, String>,
    /// Empty in the results of release 0.1.0.
    #[serde(default)]
    pub conditions: Conditions,
    pub shard: Shard,
    /// The names of the rows.
    pub students: Vec<String>,
    /// Who each row is, by the row's name.
    #[serde(default)]
    pub identities: BTreeMap<String, Identity>,
    /// The entries of the submissions directory that don't belong to any row.
    #[serde(default)]
    pub skipped: Vec<Skipped>,
    /// The assignment's name in the course file.
    pub assignment: Option<String>,
    /// The assignment's title in the gradebook.
    pub title: Option<String>,
    /// The value of `--assignment`, which keeps overriding the course file's title in later runs.
    pub named_title: Option<String>,
    /// The complete roster, even in a shard. A later run without `--roster` reuses it.
    pub roster: Option<Roster>,
    /// Whether this run relies on an earlier run's export of the gradebook.
    #[serde(skip)]
    pub has_old_export: bool,
    /// The digests of the rosters that earlier runs used.
    #[serde(default)]
    pub earlier_rosters: BTreeSet<String>,
    /// Whether any run had `--groups`. Only `--replace` for the whole class resets this.
    #[serde(default)]
    pub is_group_work: bool,
    /// Whether any run had `--scale`. It's reset like `is_group_work`.
    #[serde(default)]
    pub is_scaled: bool,
    /// The rows whose results come from an earlier run, and count even if its conditions were
    /// different.
    #[serde(default)]
    pub kept: BTreeSet<String>,
    /// The rows for which a run found an upload, even if it was interrupted before grading it. A
    /// row drops out if `--replace` confirms that it has none, or if its upload goes to another
    /// row.
    #[serde(default)]
    pub handed_in: BTreeSet<String>,
    /// The digests of all uploads seen so far. A later run doesn't have to open those to check
    /// whether they're the download of a whole class.
    #[serde(default)]
    pub digests: BTreeSet<String>,
    /// The grades that were exported so far, for `canvas` and for `moodle`.
    #[serde(default)]
    pub exports: BTreeMap<String, exports::Histories>,
}

impl Course {
    pub fn read_if_exists(results: &Path) -> Result<Option<Course>, Error> {
        results
            .join("course.json")
            .exists()
            .then(|| Course::read(results))
            .transpose()
    }

    /// Fills in what this course lacks, using `other`, which is an earlier run or another part of
    /// the class.
    pub fn inherit(&mut self, other: &Course) {
        self.assignment = self.assignment.take().or(other.assignment.clone());
        self.named_title = self.named_title.take().or(other.named_title.clone());
        let title = self.title.take().or(other.title.clone());
        self.title = self.named_title.clone().or(title);

        self.is_group_work |= other.is_group_work;
        self.is_scaled |= other.is_scaled;
        self.digests.extend(other.digests.iter().cloned());
        self.handed_in.extend(other.handed_in.iter().cloned());
        self.earlier_rosters.extend(other.known_rosters());
        self.inherit_exports(other);

        match (&mut self.roster, &other.roster) {
            (Some(roster), Some(old)) => roster.fill_in_from(old, self.is_group_work),
            (None, old) => self.roster.clone_from(old),
            (Some(_), None) => {}
        }
    }

    fn known_rosters(&self) -> impl Iterator<Item = String> {
        let current = self.roster.iter().map(Roster::digest);
        current.chain(self.earlier_rosters.iter().cloned())
    }

    /// Returns the rows, without their uploads.
    pub fn rows(&self) -> Vec<Student> {
        let row = |name: &String| Student {
            name: name.clone(),
            identity: self.identities.get(name).cloned().unwrap_or_default(),
            ..Student::default()
        };
        self.students.iter().map(row).collect()
    }

    pub fn set_rows<'s>(&mut self, rows: impl Iterator<Item = &'s Student>) {
        self.identities = rows
            .map(|row| (row.name.clone(), row.identity.clone()))
            .collect();
        self.students = self.identities.keys().cloned().collect();
    }

    fn has_roster(&self) -> bool {
        self.conditions.option("--roster").is_some()
    }

    /// Returns the title of the assignment's column in Canvas.
    fn column_title(&self) -> &str {
        self.title
            .as_ref()
            .or(self.assignment.as_ref())
            .unwrap_or(&self.lab)
    }

    /// Prints which results this run adds to, and how its settings differ from theirs.
    pub fn announce(&self, earlier: Option<&Course>, results: &Path) {
        let dir = results.display();
        let Some(earlier) = earlier else {
            return style::put(&format!("this run starts new results in {dir}\n"));
        };

        let students = style::count(earlier.students.len(), "student");
        let mut text = format!("this run adds to the results of {students} in {dir}\n");
        let mut differences = earlier.conditions.differences(&self.conditions);
        for ((setting, before), (_, now)) in earlier.settings().into_iter().zip(self.settings()) {
            if before != now {
                differences.push(format!("{setting} ({before} and {now})"));
            }
        }
        for difference in differences {
            text += &format!("  the last run and this one differ in {difference}\n");
        }
        print_escaped(&text);
    }

    /// Returns the name and value of each setting to compare between runs, apart from the
    /// [`Conditions`].
    fn settings(&self) -> [(&str, String); 6] {
        let name = self.assignment.as_deref().unwrap_or("none");
        let enrolled = self
            .roster
            .as_ref()
            .map_or(0, |roster| roster.students.len());
        let switch = |is_on| if is_on { "on" } else { "off" }.to_string();
        [
            ("the assignment's name", name.into()),
            ("the title in Canvas", self.column_title().into()),
            ("the seed key's ID", self.seed_key_id.clone()),
            ("the number of enrolled students", enrolled.to_string()),
            ("--groups", switch(self.is_group_work)),
            ("--scale", switch(self.is_scaled)),
        ]
    }

    /// Returns the stages that were graded, going by the first stored record.
    pub fn counted_stages(&self, results: &Path) -> Option<StageSet> {
        let record = self
            .students
            .iter()
            .find_map(|name| Record::read(results, name).ok())?;
        let numbers: Vec<String> = record
            .stages
            .iter()
            .map(|stage| stage.stage.to_string())
            .collect();
        numbers.join(",").parse().ok()
    }

    /// Fails if these results belong to a different assignment. If `name` is `None`, only the lab
    /// and the stages are compared.
    pub fn check_same_assignment(
        &self,
        results: &Path,
        name: Option<&String>,
        lab: &str,
        stages: Option<&StageSet>,
    ) -> Result<(), Error> {
        // A later release may add stages, so what was stored as "all stages" can now be a subset.
        let has_same_stages = self.stages.as_ref() == stages
            || (stages.is_some() && self.counted_stages(results).as_ref() == stages);

        let contents = if let Some(stored_name) = &self.assignment
            && name.is_some_and(|name| name != stored_name)
        {
            format!("the assignment `{stored_name}`")
        } else if self.lab == lab && has_same_stages {
            return Ok(());
        } else if let Some(stages) = &self.stages {
            format!("{} of the lab `{}`", stages.describe(), self.lab)
        } else {
            format!("the lab `{}`", self.lab)
        };
        Err(Error::Usage(format!(
            "{} has the results of {contents}: choose another directory with --out",
            results.display()
        )))
    }

    /// Finds the records that contradict the current roster or an earlier run. Returns a message
    /// for each, by its index in `records`.
    pub fn doubts(&self, records: &[Record]) -> BTreeMap<usize, String> {
        let is_missing =
            |record: &Record| record.status == Status::NothingHandedIn && record.counted.is_none();
        let mut doubts = BTreeMap::new();
        for (i, record) in records.iter().enumerate() {
            let identity = self.identities.get(&record.student);
            if is_missing(record)
                && identity.is_some_and(|identity| identity.has_submitted == Some(true))
            {
                doubts.insert(
                    i,
                    "the roster says that this student has submitted, but no files were found: \
                     download the submissions again"
                        .to_string(),
                );
            }
        }

        for i in groups::in_doubt(self, records) {
            doubts.insert(i, groups::DOUBT.to_string());
        }
        for (i, label) in unclaimed::possible_owners(self, records) {
            doubts.insert(
                i,
                format!(
                    "{label} may be this student's work. An earlier run had it: grade it again \
                     with this roster"
                ),
            );
        }
        doubts.retain(|i, _| records[*i].decision.is_none());

        // No decision covers an upload that arrived after it.
        for (i, record) in records.iter().enumerate() {
            if is_missing(record)
                && record.uploads.is_empty()
                && self.handed_in.contains(&record.student)
            {
                doubts.entry(i).or_insert_with(|| {
                    "an earlier run had a submission from this student: grade it again, or \
                     confirm the 0 with --replace --student NAME"
                        .to_string()
                });
            }
        }
        doubts
    }

    pub fn write(&self, results: &Path) -> Result<(), Error> {
        fs::create_dir_all(results).map_err(Error::file("create", results))?;
        let text = serde_json::to_string(self)
            .map_err(|error| Error::Environment(format!("cannot write the course: {error}")))?;
        durable::replace(&results.join("course.json"), text.as_bytes())
    }

    fn read(results: &Path) -> Result<Course, Error> {
        let path = results.join("course.json");
        let bytes = fs::read(&path).map_err(Error::file("read", &path))?;
        let mut course: Course = serde_json::from_slice(&bytes).map_err(|error| {
            Error::Usage(format!(
                "{} isn't a result from `cargo lab course grade` ({error}). If it's damaged, \
                 delete it and regrade the whole class",
                path.display()
            ))
        })?;
        migrate::course(&mut course, results)?;
        Ok(course)
    }

    /// Returns the records of all students who have a result so far. Those in `loaded` aren't read
    /// from disk again.
    pub fn records(&self, results: &Path, mut loaded: BTreeMap<String, Record>) -> Vec<Record> {
        self.students
            .iter()
            .filter_map(|name| {
                loaded
                    .remove(name)
                    .or_else(|| self.record(results, name).ok())
            })
            .collect()
    }

    /// Returns true if some student has graded work that this run won't regrade.
    pub fn keeps_work(&self, results: &Path, is_regraded: impl Fn(&str) -> bool) -> bool {
        self.records(results, BTreeMap::new())
            .iter()
            .any(|record| record.has_work() && !is_regraded(&record.student))
    }

    /// Reads a student's record, or explains why there is none. An interrupted run leaves records
    /// from the run before it, which don't count if the conditions have changed.
    fn record(&self, results: &Path, student: &str) -> Result<Record, String> {
        let record = Record::read(results, student)?;
        let is_current = record.conditions == self.conditions.id(&self.seed_key_id);
        if !is_current && !self.kept.contains(student) {
            return Err("graded in an earlier run, with different tests or options".into());
        }
        Ok(record)
    }
}
