//! The folder of results.
//!
//! `course.json` lists the class, and each student has a [`record`]. All other files are written from these two: the [`table`]
//! and the [`gradebook`] for the instructor, and the [`feedback`] and the files of [`autograders`] for each student. The counted
//! [`sources`] lie beside them. [`merge`] puts several such folders together, if their [`conditions`] are equal.
//! A later run finds its students among the earlier [`rows`], and adds to the [`store`]. The sum must fit the roster's [`groups`].
//! The summary names the class's common [`failures`], and the [`feedback_zip`] returns all feedback in one upload.

mod autograders;
pub mod conditions;
mod failures;
mod feedback;
mod feedback_zip;
pub mod gradebook;
mod groups;
pub mod merge;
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
use lab::error::Error;
use lab::style;
use lab_core::workbook::durable;
use lab_core::workbook::stage_set::StageSet;
use record::{Record, Status};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

/// The content of `course.json`.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Course {
    pub version: u32,
    pub lab: String,
    /// `None` if all stages count.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stages: Option<StageSet>,
    pub seed_key_id: String,
    /// Where the key was. The key itself is in no result.
    pub seed_key_file: Option<PathBuf>,
    /// The book's page of each stage.
    #[serde(default)]
    pub chapters: BTreeMap<u32, String>,
    /// Empty in the results of release 0.1.0.
    #[serde(default)]
    pub conditions: Conditions,
    pub shard: Shard,
    /// The names of the rows.
    pub students: Vec<String>,
    /// By the name of the row.
    #[serde(default)]
    pub identities: BTreeMap<String, Identity>,
    /// The entries of the folder that belong to no row.
    #[serde(default)]
    pub skipped: Vec<Skipped>,
    /// The assignment's name in the course file.
    pub assignment: Option<String>,
    /// The assignment's title in the gradebook.
    pub title: Option<String>,
    /// The value of `--assignment`, which outranks the course file's title in later runs too.
    pub named_title: Option<String>,
    /// The whole roster, also in a shard. A later run without `--roster` uses it.
    pub roster: Option<Roster>,
    /// The digests of the rosters that these results have had before.
    #[serde(default)]
    pub earlier_rosters: BTreeSet<String>,
    /// Whether a run had `--groups`. Only `--replace` for the whole class takes that back.
    #[serde(default)]
    pub is_group_work: bool,
    /// The same for `--scale`.
    #[serde(default)]
    pub is_scaled: bool,
    /// The rows whose results count although they come from an earlier run.
    #[serde(default)]
    pub kept: BTreeSet<String>,
    /// The rows for which any run has found an upload, even if it was stopped before it graded them.
    #[serde(default)]
    pub handed_in: BTreeSet<String>,
    /// The digests of these uploads. A later run need not open one to see whether it is the download of a class.
    #[serde(default)]
    pub digests: BTreeSet<String>,
}

impl Course {
    /// What an earlier run has written into this folder, if there was one.
    pub fn read_if_exists(results: &Path) -> Result<Option<Course>, Error> {
        results
            .join("course.json")
            .exists()
            .then(|| Course::read(results))
            .transpose()
    }

    /// Takes over what only `other` knows. It is an earlier run, or another part of the class.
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

    /// The rows, without uploads. Results of release 0.1.0 know only their names.
    pub fn rows(&self) -> Vec<Student> {
        let row = |name: &String| {
            let name_only = Identity {
                name: name.clone(),
                ..Identity::default()
            };
            Student {
                name: name.clone(),
                identity: self.identities.get(name).cloned().unwrap_or(name_only),
                ..Student::default()
            }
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

    /// The title of the assignment's column in Canvas.
    fn column_title(&self) -> &str {
        self.title
            .as_ref()
            .or(self.assignment.as_ref())
            .unwrap_or(&self.lab)
    }

    /// Says which results this run continues, and what differs from them.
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

    /// What can differ between two runs, beside their [`Conditions`].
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

    /// The stages that the stored results were graded on.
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

    /// Fails if these results belong to another assignment, because two assignments must not share a table.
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

        let contents = match (&self.assignment, &self.stages) {
            (Some(stored_name), _) if name.is_some_and(|name| name != stored_name) => {
                format!("the assignment `{stored_name}`")
            }
            _ if self.lab == lab && has_same_stages => return Ok(()),
            (_, Some(stages)) => format!("{} of the lab `{}`", stages.in_words(), self.lab),
            (_, None) => format!("the lab `{}`", self.lab),
        };
        Err(Error::Usage(format!(
            "{} has the results of {contents}: choose another directory with --out",
            results.display()
        )))
    }

    /// Why records do not fit today's roster, by their positions.
    pub fn doubts(&self, records: &[Record]) -> BTreeMap<usize, String> {
        let mut doubts = BTreeMap::new();
        for (i, record) in records.iter().enumerate() {
            let identity = self.identities.get(&record.student);
            let is_missing = record.status == Status::NothingHandedIn && record.counted.is_none();
            if is_missing && identity.is_some_and(|identity| identity.has_submitted == Some(true)) {
                doubts.insert(
                    i,
                    "the roster says that this student has submitted, but no files were found: \
                     download the submissions again"
                        .to_string(),
                );
            }
            if is_missing && record.uploads.is_empty() && self.handed_in.contains(&record.student) {
                doubts.insert(
                    i,
                    "an earlier run had a submission from this student: grade it again, or \
                     confirm the 0 with --replace --student NAME"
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
        serde_json::from_slice(&bytes).map_err(|error| {
            Error::Usage(format!(
                "{} isn't a result from `cargo lab course grade` ({error}). If it's damaged, \
                 delete it and regrade the whole class",
                path.display()
            ))
        })
    }

    /// The records of the students who have a result so far. Those in `loaded` are not read again.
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

    /// A student's record, or why there is none. A run that was stopped leaves records of the run before, which may not count.
    fn record(&self, results: &Path, student: &str) -> Result<Record, String> {
        let record = Record::read(results, student)?;
        let is_current = record.conditions == self.conditions.id(&self.seed_key_id);
        if !is_current && !self.kept.contains(student) {
            return Err("graded in an earlier run, with different tests or options".into());
        }
        Ok(record)
    }
}
