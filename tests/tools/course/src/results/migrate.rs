//! Brings the results of earlier releases into today's shape as they're loaded, so that the other
//! modules only know that shape.
//!
//! One thing can't be migrated: release 0.1.0 didn't store its [conditions](super::conditions).

use super::exports::{Histories, History};
use super::record::{self, Record};
use super::{Course, gradebook, sources};
use crate::submissions::{Identity, Sequence};
use lab_base::error::Error;
use lab_core::workbook::verdict::rename_tests;
use lab_grade::seed_key::SeedKey;
use std::path::Path;

/// Migrates `course`, which was read from the directory `results`.
pub fn course(course: &mut Course, results: &Path) -> Result<(), Error> {
    // Release 0.1.0 only stored the rows' names.
    for name in &course.students {
        course
            .identities
            .entry(name.clone())
            .or_insert_with(|| Identity {
                name: name.clone(),
                ..Identity::default()
            });
    }

    // Releases up to 0.3.1 didn't store the name of the key's file, but their manual calls it this.
    let usual = Path::new("seed.key");
    let is_usual = || SeedKey::read(usual).is_ok_and(|key| key.id() == course.seed_key_id);
    if course.seed_key_file.is_none() && is_usual() {
        course.seed_key_file = Some(usual.into());
    }

    recover_exports(course, results)
}

/// Migrates a student's current record, or one from their history.
pub fn record(record: &mut Record) {
    // Most tests had other names up to release 0.7.1.
    if let Some(report) = &mut record.report {
        rename_tests(&mut report.labs);
    }

    // Releases up to 0.2.0 stored neither `tests` nor `sequence`.
    if record.tests.is_none() {
        let sequences = record
            .uploads
            .iter()
            .map(|label| Sequence::from_label(label));
        record.sequence = sequences.max().unwrap_or_default();
    }
}

/// Returns [`Record::code`], which releases up to 0.2.0 didn't store. It's computed on demand,
/// because that reads all of the student's sources.
pub fn code_of(results: &Path, record: &Record) -> Result<Option<String>, Error> {
    match &record.code {
        Some(hash) => Ok(Some(hash.clone())),
        None => sources::hash_of_code(&sources::dir(results, &record.student)),
    }
}

/// Results up to release 0.7.1 have a gradebook file but don't list what was
/// exported. It may have been any result that a student ever had.
fn recover_exports(course: &mut Course, results: &Path) -> Result<(), Error> {
    for name in ["canvas", "moodle"] {
        let file = results.join(format!("{name}.csv"));
        if course.exports.contains_key(name) || !file.exists() {
            continue;
        }
        let written_at = file.metadata().and_then(|metadata| metadata.modified());
        let written_at = written_at.map_err(Error::file("read", &file))?;
        let target = gradebook::maximum(course).filter(|_| course.is_scaled);

        let digests: Vec<String> = course.known_rosters().collect();
        if let Some(roster) = &mut course.roster {
            for digest in digests {
                roster.export_times.entry(digest).or_insert(written_at);
            }
        }

        let mut histories = Histories::new();
        for student in &course.students {
            let archive = record::dir_in(&results.join("history"), student);
            let grades = (1..)
                .map(|number: u32| archive.join(number.to_string()))
                .take_while(|dir| dir.exists())
                .chain([record::dir(results, student)])
                // A student who wasn't graded yet has no record, and nothing was exported.
                .filter_map(|dir| Record::read_in(&dir).ok())
                .filter(|record| !record.needs_a_look())
                .map(|record| gradebook::scaled(record.points, record.max, target));
            histories.insert(student.clone(), History::exported(grades.collect()));
        }
        course.exports.insert(name.into(), histories);
    }
    Ok(())
}
