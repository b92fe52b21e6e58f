//! Reads the course file, which lists a semester's assignments in order:
//!
//! ```toml
//! [[assignment]]
//! name = "week-2"
//! lab = "lock"
//! stages = "1-3"
//! ```
//!
//! `title`, `due`, `hunts` and `route` are optional. See [`Assignment`].

use crate::roster::encoding;
use lab_base::error::Error;
use lab_core::names;
use lab_core::text::spelling::{normalized, suggestion};
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::Lab;
use lab_core::workbook::stage_set::StageSet;
use lab_source::route::Route;
use serde::{Deserialize, Deserializer};
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};
use toml::Value;

const INSTRUCTOR_FILE: &str = "course.toml";
/// The book's twelve weeks, which apply if the instructor doesn't have a course file.
const DEFAULT_FILE: &str = "tests/course/course.toml";

#[derive(Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Syllabus {
    #[serde(rename = "assignment")]
    entries: Vec<Entry>,
    #[serde(skip)]
    file: PathBuf,
}

/// An assignment as the instructor typed it. We only look up its lab on demand, because a handout
/// doesn't have all the labs.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Entry {
    name: String,
    lab: String,
    #[serde(default, deserialize_with = "lenient_string")]
    stages: String,
    title: Option<String>,
    #[serde(default, deserialize_with = "lenient_string")]
    due: String,
    #[serde(default, deserialize_with = "lenient_string")]
    hunts: String,
    route: Option<String>,
}

/// An assignment whose lab and stages exist in the workbook.
#[derive(Clone)]
pub struct Assignment {
    /// Its position in the course file, counted from 0.
    pub position: usize,
    pub name: String,
    pub lab: String,
    pub stages: StageSet,
    /// The title in the gradebook.
    pub title: Option<String>,
    /// The deadline, as text to show to students. We never parse it.
    pub due: String,
    /// A comma-separated list of labs whose hunts are released, starting with this assignment's
    /// handout.
    pub hunts: String,
    /// The route that students have to take, or `None` if they may choose. An assignment inherits
    /// it from the lab's previous one, because each stage builds on the last.
    pub route: Option<Route>,
}

/// Deserializes any value as a string, so that dates, numbers and lists work without quotes.
fn lenient_string<'de, D: Deserializer<'de>>(deserializer: D) -> Result<String, D::Error> {
    fn as_text(value: Value) -> String {
        match value {
            Value::String(text) => text,
            Value::Datetime(date) => date.to_string(),
            Value::Array(items) => items.into_iter().map(as_text).collect::<Vec<_>>().join(","),
            other => other.to_string(),
        }
    }
    Value::deserialize(deserializer).map(as_text)
}

/// Parses the name of a route, and fails unless `lab` has a choice of routes.
pub fn parse_route(lab: &Lab, word: &str) -> Result<Route, Error> {
    if !lab.has_routes() {
        return Err(Error::Usage(format!(
            "`{}` only has one route, so you can't assign one",
            lab.name
        )));
    }
    word.parse().map_err(Error::Usage)
}

impl Entry {
    /// Looks up the lab and the stages, accepting the same spellings as the command line.
    fn resolve(&self, workbook: &Workbook, position: usize) -> Result<Assignment, Error> {
        let named = names::find(workbook, &self.lab)?;
        let typed = Some(self.stages.as_str()).filter(|text| !text.is_empty());
        let stages = named.stages(typed)?.ok_or_else(|| {
            Error::Usage(format!(
                "add `stages = \"{}\"`, so that a release with more stages doesn't change the \
                 maximum",
                StageSet::all(named.lab)
            ))
        })?;

        Ok(Assignment {
            position,
            name: self.name.clone(),
            lab: named.lab.name.clone(),
            stages,
            title: self.title.clone().filter(|title| !title.trim().is_empty()),
            due: self.due.clone(),
            hunts: self.hunts.clone(),
            route: self
                .route
                .as_deref()
                .map(|word| parse_route(named.lab, word))
                .transpose()?,
        })
    }
}

impl Syllabus {
    /// Reads `explicit`, which is the value of `--course`, or else the workbook's course file. If
    /// there's no file, the syllabus is empty.
    pub fn find(workbook: &Workbook, explicit: Option<PathBuf>) -> Result<Syllabus, Error> {
        let in_workbook = [INSTRUCTOR_FILE, DEFAULT_FILE]
            .iter()
            .map(|path| workbook.root.join(path))
            .find(|file| file.exists());
        match explicit.or(in_workbook) {
            Some(file) => Syllabus::read(workbook, &file),
            None => Ok(Syllabus::default()),
        }
    }

    fn read(workbook: &Workbook, file: &Path) -> Result<Syllabus, Error> {
        let invalid = |reason: String| {
            Error::Usage(format!(
                "cannot use the course file {}: {reason}",
                file.display()
            ))
        };

        let bytes = fs::read(file).map_err(Error::file("read", file))?;
        let text =
            encoding::decode(&bytes).map_err(|_| invalid("it isn't a UTF-8 text file".into()))?;
        // TOML doesn't accept a no-break space as whitespace.
        let mut syllabus: Syllabus = toml::from_str(&text.replace('\u{a0}', " "))
            .map_err(|error| invalid(format!("{error}{DEFAULT_FILE} is an example")))?;
        syllabus.file = file.to_path_buf();

        syllabus.validate_names(workbook).map_err(invalid)?;
        Ok(syllabus)
    }

    fn validate_names(&self, workbook: &Workbook) -> Result<(), String> {
        let mut seen = BTreeSet::new();
        for Entry { name, .. } in &self.entries {
            let key = normalized(name);
            if key.is_empty() || name.contains(['/', '\\', ':']) {
                return Err(format!(
                    "`{name}` can't be used as a directory name: choose something like `week-1`"
                ));
            }
            if workbook.labs.iter().any(|lab| normalized(&lab.name) == key) {
                return Err(format!(
                    "`{name}` is the name of a lab: give the assignment a different name"
                ));
            }
            if !seen.insert(key) {
                return Err(format!("two assignments have the name `{name}`"));
            }
        }
        Ok(())
    }

    /// Returns the assignments in order. An item is an error if its lab or its stages can't be
    /// resolved.
    pub fn assignments(
        &self,
        workbook: &Workbook,
    ) -> impl Iterator<Item = Result<Assignment, Error>> {
        let mut routes = BTreeMap::new();
        self.entries
            .iter()
            .enumerate()
            .map(move |(position, entry)| {
                let mut assignment = entry.resolve(workbook, position).map_err(|error| {
                    let reason = error.to_string().replace("--stages", "`stages`");
                    Error::Usage(format!(
                        "{}, assignment `{}`: {reason}",
                        self.file.display(),
                        entry.name
                    ))
                })?;
                let route = routes.entry(assignment.lab.clone()).or_default();
                *route = assignment.route.or(*route);
                assignment.route = *route;
                Ok(assignment)
            })
    }

    /// Returns the route that's assigned for these `stages` of `lab`, or for all of it. Stages that
    /// no assignment lists get the route of the lab's last one. Fails if there are several answers.
    pub fn route(
        &self,
        workbook: &Workbook,
        lab: &Lab,
        stages: Option<&StageSet>,
    ) -> Result<Option<Route>, Error> {
        let mut last = None;
        let mut routes = BTreeSet::new();
        for (entry, assignment) in self.entries.iter().zip(self.assignments(workbook)) {
            let is_of_lab =
                names::find(workbook, &entry.lab).is_ok_and(|named| named.lab.name == lab.name);
            if !is_of_lab || !lab.has_routes() {
                continue;
            }

            let assignment = assignment?;
            let is_in_both = |number| {
                assignment.stages.contains(number)
                    && stages.is_none_or(|stages| stages.contains(number))
            };
            if lab.stages.iter().any(|stage| is_in_both(stage.number())) {
                routes.insert(assignment.route);
            }
            last = assignment.route;
        }

        if routes.len() > 1 {
            return Err(Error::Usage(format!(
                "the assignments of `{}` in {} differ in their route: name one of them instead of \
                 the lab",
                lab.name,
                self.file.display()
            )));
        }
        Ok(routes.pop_first().unwrap_or(last))
    }

    pub fn contains(&self, name: &str) -> bool {
        self.entries.iter().any(|entry| entry.name == name)
    }

    /// Looks up an assignment. Unlike [`Self::contains`], this compares [`normalized`] names.
    pub fn get(&self, workbook: &Workbook, name: &str) -> Result<Option<Assignment>, Error> {
        self.entries
            .iter()
            .position(|entry| normalized(&entry.name) == normalized(name))
            .and_then(|i| self.assignments(workbook).nth(i))
            .transpose()
    }

    /// Adds the names of the assignments to an error about an unknown lab.
    pub fn suggest_assignments(&self, typed: &str, error: Error) -> Error {
        let names: Vec<&str> = self
            .entries
            .iter()
            .map(|entry| entry.name.as_str())
            .collect();
        if names.is_empty() {
            return error;
        }
        Error::Usage(format!(
            "{error}\nThe assignments in {} are: {}{}",
            self.file.display(),
            names.join(", "),
            suggestion(typed, &names)
        ))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::handout::references_of;

    #[test]
    fn the_teaching_plan_matches_the_default_course_file() {
        let workbook =
            Workbook::at(Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..")).unwrap();
        // A handout has neither the plan nor all labs.
        if lab_base::root::is_handed_out(&workbook.root) {
            return;
        }

        let syllabus = Syllabus::read(&workbook, &workbook.root.join(DEFAULT_FILE)).unwrap();
        let weeks: Vec<Assignment> = syllabus
            .assignments(&workbook)
            .map(Result::unwrap)
            .collect();
        let references: Vec<_> = weeks
            .iter()
            .map(|week| references_of(&workbook, &week.lab).unwrap())
            .collect();

        let plan = fs::read_to_string(workbook.root.join("book/src/teaching.md")).unwrap();
        let rows: Vec<&str> = plan
            .lines()
            .filter(|line| line.starts_with('|') && line.contains("(term.md#week-"))
            .collect();
        assert_eq!(rows.len(), weeks.len());
        for (row, week) in rows.iter().zip(&weeks) {
            let cells: Vec<&str> = row.split('|').map(str::trim).collect();
            let revealed = references.iter().position(|labs| labs.contains(&week.lab));
            assert_eq!(format!("week-{}", cells[1]), week.name);
            assert_eq!(cells[3], format!("`{}` {}", week.lab, week.stages));
            assert_eq!(
                cells[6],
                revealed.map_or("never".into(), |i| format!("week {}", i + 1))
            );
        }
    }
}
