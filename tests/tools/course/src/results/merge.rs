//! `cargo lab course merge`: puts the results of several shards together.

use super::record::{self, Record};
use super::{Course, refuse_another_assignment, sources};
use crate::options::{Merge, Shard};
use lab::error::Error;
use lab::style;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

/// Returns true if every student of every shard has a result, and none needs a look.
pub fn command(options: &Merge) -> Result<bool, Error> {
    let (parts, out) = (&options.parts, &options.output.folder);
    let courses = parts.iter().map(|part| Course::read(part));
    let courses: Vec<Course> = courses.collect::<Result<_, _>>()?;
    let first = &courses[0];
    let shards = parts.iter().zip(&courses);
    let shards: Vec<Part> = shards
        .map(|(folder, course)| Part::read(folder, course))
        .collect();
    for (at, part) in shards.iter().enumerate() {
        for earlier in &shards[..at] {
            earlier.refuse_if_unlike(part)?;
        }
    }
    refuse_another_assignment(out, &first.lab, first.stages.as_ref())?;
    copy_sources(
        &sources::skeleton_folder(&parts[0]),
        &sources::skeleton_folder(out),
    )?;
    let mut missing: Vec<String> = (1..=first.shard.of)
        .filter(|number| !courses.iter().any(|course| course.shard.number == *number))
        .map(|number| format!("part {number}/{}", first.shard.of))
        .collect();
    for Part {
        folder: part,
        records,
        ..
    } in &shards
    {
        for (student, record) in records {
            match record {
                Ok(record) => {
                    copy_student(part, out, student)?;
                    record.write_reports(&options.output)?;
                }
                Err(_) if shards.iter().any(|other| other.record(student).is_some()) => {}
                Err(why) => {
                    missing.push(format!("{student} in {} ({why})", part.display()));
                    // The points of an earlier merge must not reach the table.
                    if !is_same_folder(part, out) {
                        record::remove(&record::folder(out, student).join(record::RESULT))?;
                    }
                }
            }
        }
    }
    let students: BTreeSet<_> = courses.iter().flat_map(|it| it.students.clone()).collect();
    let skipped: BTreeSet<_> = courses.iter().flat_map(|it| it.skipped.clone()).collect();
    let whole = Course {
        version: 1,
        lab: first.lab.clone(),
        stages: first.stages.clone(),
        seed_key_id: first.seed_key_id.clone(),
        conditions: first.conditions.clone(),
        shard: Shard::WHOLE,
        students: students.into_iter().collect(),
        identities: courses
            .iter()
            .flat_map(|it| it.identities.clone())
            .collect(),
        skipped: skipped.into_iter().collect(),
    };
    whole.write(out)?;
    let is_decided = whole.finish(&options.output)?;
    for one in &missing {
        style::put(&format!("missing: {}\n", style::visible(one)));
    }
    Ok(missing.is_empty() && is_decided)
}

/// The results of one shard.
struct Part<'a> {
    folder: &'a Path,
    course: &'a Course,
    records: BTreeMap<&'a str, Result<Record, String>>,
}

impl<'a> Part<'a> {
    fn read(folder: &'a Path, course: &'a Course) -> Part<'a> {
        let records = course
            .students
            .iter()
            .map(|name| (name.as_str(), course.record(folder, name)));
        Part {
            folder,
            course,
            records: records.collect(),
        }
    }

    fn record(&self, student: &str) -> Option<&Record> {
        self.records.get(student)?.as_ref().ok()
    }

    /// The names and the points of the graded tests. Results of release 0.1.0 tell no more about their conditions.
    fn tests(&self) -> Option<Vec<(&str, String)>> {
        let report = self
            .records
            .values()
            .flatten()
            .find_map(|record| record.report.as_ref())?;
        let tests = report
            .labs
            .iter()
            .flat_map(|lab| &lab.stages)
            .flat_map(|stage| &stage.tests);
        Some(
            tests
                .map(|test| (test.name.as_str(), test.max.to_string()))
                .collect(),
        )
    }

    /// Fails if the two parts were graded in different ways, or have different results for one student.
    fn refuse_if_unlike(&self, other: &Part) -> Result<(), Error> {
        let (one, two) = (self.course, other.course);
        let stages = |it: &Course| it.stages.as_ref().map_or("all".into(), ToString::to_string);
        let values = [
            ("the lab", one.lab.clone(), two.lab.clone()),
            ("--stages", stages(one), stages(two)),
            (
                "the id of the seed key",
                one.seed_key_id.clone(),
                two.seed_key_id.clone(),
            ),
            (
                "the number of parts",
                one.shard.of.to_string(),
                two.shard.of.to_string(),
            ),
        ];
        let values = values.into_iter().filter(|(_, a, b)| a != b);
        let mut differences =
            Vec::from_iter(values.map(|(what, a, b)| format!("{what} ({a} and {b})")));
        differences.extend(one.conditions.differences(&two.conditions));
        if differences.is_empty() && self.tests().zip(other.tests()).is_some_and(|(a, b)| a != b) {
            differences.push("the graded tests or the hidden tests".into());
        }
        let is_unlike = |name: &&&str| {
            let both = self.record(name).zip(other.record(name));
            both.is_some_and(|(a, b)| {
                (a.status, a.points, &a.uploads) != (b.status, b.points, &b.uploads)
            })
        };
        if differences.is_empty() {
            differences.extend(
                self.records
                    .keys()
                    .find(is_unlike)
                    .map(|name| format!("the result of {name}, who is in both")),
            );
        }
        match differences.is_empty() {
            true => Ok(()),
            false => Err(Error::Usage(style::visible(&format!(
                "{} and {} are not parts of one class. They differ in {}. Grade all parts with the same workbook and options",
                self.folder.display(),
                other.folder.display(),
                differences.join(", ")
            )))),
        }
    }
}

fn is_same_folder(one: &Path, other: &Path) -> bool {
    matches!((fs::canonicalize(one), fs::canonicalize(other)), (Ok(one), Ok(other)) if one == other)
}

fn copy_student(part: &Path, out: &Path, student: &str) -> Result<(), Error> {
    if is_same_folder(part, out) {
        return Ok(());
    }
    record::remove_reports(&record::folder(out, student))?;
    for folder in [record::folder, record::private_folder] {
        copy(&folder(part, student), &folder(out, student))?;
    }
    copy_sources(
        &sources::folder(part, student),
        &sources::folder(out, student),
    )
}

/// The sources of an earlier merge go, because the student may have renamed a file.
fn copy_sources(from: &Path, to: &Path) -> Result<(), Error> {
    if !is_same_folder(from, to) {
        sources::remove(to)?;
    }
    copy(from, to)
}

/// Copies the files of a folder, if it exists.
fn copy(from: &Path, to: &Path) -> Result<(), Error> {
    if is_same_folder(from, to) || !from.try_exists().map_err(Error::file("read", from))? {
        return Ok(());
    }
    fs::create_dir_all(to).map_err(Error::file("create", to))?;
    for entry in fs::read_dir(from).map_err(Error::file("read", from))? {
        let path = entry.map_err(Error::file("read", from))?.path();
        if path.is_file() {
            let bytes = fs::read(&path).map_err(Error::file("read", &path))?;
            let copy = to.join(path.file_name().unwrap_or_default());
            fs::write(&copy, bytes).map_err(Error::file("write", &copy))?;
        }
    }
    Ok(())
}
