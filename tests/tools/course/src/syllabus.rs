//! The course file, `course.toml`: the assignments of a term, in their order.

use crate::roster::{encoding, matching::folded};
use lab::error::Error;
use lab::spelling::suggestion;
use lab_core::workbook::Workbook;
use lab_core::workbook::stage_set::StageSet;
use serde::{Deserialize, Deserializer, de};
use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use toml::Value;

/// The instructor's own file, and else the book's twelve weeks.
const PLACES: [&str; 2] = ["course.toml", "tests/course/course.toml"];

#[derive(Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Syllabus {
    #[serde(rename = "assignment")]
    pub assignments: Vec<Assignment>,
    #[serde(skip)]
    pub file: PathBuf,
}

#[derive(Clone, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Assignment {
    pub name: String,
    pub lab: String,
    /// They are always named, so that a release with more stages changes no maximum.
    #[serde(deserialize_with = "stages")]
    pub stages: StageSet,
    /// The title in the gradebook.
    pub title: Option<String>,
    /// The deadline as students read it. Nothing is computed from it.
    #[serde(default, deserialize_with = "text")]
    pub due: String,
}

/// A string, or a date, number or list that was typed without quotes.
fn text<'de, D: Deserializer<'de>>(from: D) -> Result<String, D::Error> {
    Ok(match Value::deserialize(from)? {
        Value::String(text) => text,
        Value::Datetime(date) => date.to_string(),
        other => other.to_string(),
    })
}

fn stages<'de, D: Deserializer<'de>>(from: D) -> Result<StageSet, D::Error> {
    text(from)?
        .trim_matches(['[', ']'])
        .parse()
        .map_err(de::Error::custom)
}

impl Syllabus {
    /// Reads the file of `--course`, or else the workbook's. Without any file, there are no assignments.
    pub fn find(workbook: &Workbook, named: Option<PathBuf>) -> Result<Syllabus, Error> {
        let own = PLACES
            .iter()
            .map(|place| workbook.root.join(place))
            .find(|file| file.exists());
        named.or(own).map_or(Ok(Syllabus::default()), |file| {
            Syllabus::read(workbook, &file)
        })
    }

    fn read(workbook: &Workbook, file: &Path) -> Result<Syllabus, Error> {
        let refused = |why: String| {
            Error::Usage(format!(
                "cannot use the course file {}: {why}",
                file.display()
            ))
        };
        let bytes = fs::read(file).map_err(Error::file("read", file))?;
        let text = encoding::decode(&bytes).map_err(|_| refused("it is not a text file".into()))?;
        let mut syllabus: Syllabus = toml::from_str(&text.replace('\u{a0}', " "))
            .map_err(|error| refused(format!("{error}{} is an example", PLACES[1])))?;
        for assignment in &mut syllabus.assignments {
            if let Some(lab) = workbook
                .labs
                .iter()
                .find(|lab| folded(&lab.name) == folded(&assignment.lab))
            {
                assignment.lab.clone_from(&lab.name);
            }
        }
        syllabus.file = file.to_path_buf();
        let mut names = BTreeSet::new();
        for Assignment { name, .. } in &syllabus.assignments {
            if folded(name).is_empty() || name.contains(['/', '\\', ':']) {
                return Err(refused(format!(
                    "`{name}` cannot be the name of a folder: take one such as `week-1`"
                )));
            }
            if workbook
                .labs
                .iter()
                .any(|lab| folded(&lab.name) == folded(name))
            {
                return Err(refused(format!(
                    "`{name}` is the name of a lab: give the assignment another one"
                )));
            }
            if !names.insert(folded(name)) {
                return Err(refused(format!("two assignments have the name `{name}`")));
            }
        }
        Ok(syllabus)
    }

    /// The assignments up to the one of this name. It is empty if none has the name.
    pub fn up_to(&self, name: &str) -> &[Assignment] {
        let at = self
            .assignments
            .iter()
            .position(|it| folded(&it.name) == folded(name));
        &self.assignments[..at.map_or(0, |at| at + 1)]
    }

    /// Fails if the workbook lacks the assignment's lab or one of its stages.
    pub fn check(&self, workbook: &Workbook, assignment: &Assignment) -> Result<(), Error> {
        let stages = workbook
            .lab(&assignment.lab)
            .and_then(|lab| assignment.stages.clone().within(lab));
        stages.map(drop).map_err(|why| {
            Error::Usage(format!(
                "{}, assignment `{}`: {why}",
                self.file.display(),
                assignment.name
            ))
        })
    }

    /// Adds the names of the assignments to an error about an unknown lab.
    pub fn with_names(&self, typed: &str, error: Error) -> Error {
        let names: Vec<&str> = self.assignments.iter().map(|it| it.name.as_str()).collect();
        match names.is_empty() {
            true => error,
            false => Error::Usage(format!(
                "{error}\nThe assignments of {} are: {}{}",
                self.file.display(),
                names.join(", "),
                suggestion(typed, &names)
            )),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::handout::references_of;

    #[test]
    fn the_books_plan_has_the_shipped_assignments_and_their_limits_for_extensions() {
        let workbook =
            Workbook::at(Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..")).unwrap();
        // A handout has neither the plan nor all labs.
        if lab::root::is_handed_out(&workbook.root) {
            return;
        }
        let weeks = Syllabus::read(&workbook, &workbook.root.join(PLACES[1]))
            .unwrap()
            .assignments;
        let references: Vec<_> = weeks
            .iter()
            .map(|it| references_of(&workbook, &it.lab).unwrap())
            .collect();
        let plan = fs::read_to_string(workbook.root.join("book/src/teaching.md")).unwrap();
        let rows: Vec<&str> = plan
            .lines()
            .filter(|line| line.contains("(term.md#week-"))
            .collect();
        assert_eq!(rows.len(), weeks.len());
        for (row, week) in rows.iter().zip(&weeks) {
            let cells: Vec<&str> = row.split('|').map(str::trim).collect();
            let revealed = references.iter().position(|labs| labs.contains(&week.lab));
            assert_eq!(format!("week-{}", cells[1]), week.name);
            assert_eq!(cells[3], format!("`{}` {}", week.lab, week.stages));
            assert_eq!(
                cells[6],
                revealed.map_or("never".into(), |at| format!("week {}", at + 1))
            );
        }
    }
}
