//! `cargo lab course merge`: combines several results directories, called *parts*, into one.
//!
//! A part is usually the output of `grade --shard`, but it can also be one section of a class. We
//! check that the parts were graded alike before we write anything. If the destination already has
//! results, the parts add to them under the same [`Store`] rules as another `grade` run.

use super::record::{self, Record, Status};
use super::store::{Arrival, REASSIGNED, Store, copy_files, is_same_dir, key_file};
use super::{Course, gradebook, rows, siblings, sources};
use crate::options::{Merge, Output, Shard};
use crate::roster::index::Index;
use crate::roster::{self, Roster};
use crate::submissions::selection::Decision;
use crate::text::print_escaped;
use lab_base::error::Error;
use lab_base::style;
use lab_source::route::Route;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

/// Merges the parts. Returns true if no part, result or student ID is missing, and no row needs a
/// look.
pub fn command(mut options: Merge) -> Result<bool, Error> {
    let (courses, earlier) = read_courses(&mut options)?;
    let output = &options.output;
    let out = &output.dir;
    let parts: Vec<Part> = options
        .parts
        .iter()
        .zip(&courses)
        .map(|(dir, course)| Part::read(dir, course))
        .collect();

    let mut merged = combine(&parts, output)?;
    if let Some(earlier) = &earlier {
        check_can_extend(earlier, &merged, &parts, &options)?;
        absorb(&mut merged, earlier)?;
    } else {
        for (dir, _) in siblings::find(out, &merged.lab, merged.stages.as_ref()) {
            if !parts.iter().any(|part| is_same_dir(part.dir, &dir)) {
                siblings::print_note(&dir);
            }
        }
    }
    let export = read_export(&merged, &options)?;
    // We can't tell how old a part's roster is, because CI checks it out anew for each run.
    if let Some(roster) = &mut merged.roster {
        roster.latest_exports.clear();
    }
    merged.announce(earlier.as_ref(), out);

    let uploads = parts
        .iter()
        .flat_map(|part| part.records.values().flatten())
        .flat_map(|record| record.uploads.clone())
        .collect();
    let mut store = Store::open(out, earlier.as_ref(), uploads)?;
    copy_sources(
        &sources::skeleton_dir(parts[0].dir),
        &sources::skeleton_dir(out),
    )?;
    for route in [Route::Guided, Route::Whole] {
        let [from, to] = [parts[0].dir, out].map(|dir| sources::reference_dir(dir, route));
        copy_sources(&from, &to)?;
    }
    copy_key(parts[0].dir, out, &merged.seed_key_id)?;
    let mut missing = missing_parts(&courses);
    missing.extend(import_rows(
        &mut store,
        &mut merged,
        earlier.as_ref(),
        &parts,
        output,
    )?);
    if let Some(export) = export {
        adopt_export(&mut merged, export);
    }
    merged.write(out)?;

    let is_decided = merged.finish(&store, output, merged.records(out, BTreeMap::new()))?;
    for item in &missing {
        style::put(&format!("missing: {}\n", style::visible(item)));
    }
    Ok(missing.is_empty() && is_decided)
}

/// Reads `--roster`, if it was given.
fn read_export(merged: &Course, options: &Merge) -> Result<Option<Roster>, Error> {
    let export = options.roster.as_deref().map(roster::read).transpose()?;
    if export
        .as_ref()
        .is_some_and(|export| export.latest_exports.is_empty() || merged.roster.is_none())
    {
        return Err(Error::Usage(
            "`merge --roster` needs the gradebook's export, and parts that were graded with a \
             roster. To match submissions to students, use `course grade --roster`"
                .into(),
        ));
    }
    Ok(export)
}

/// Makes `export` the roster, and gives each row its entries from there.
fn adopt_export(merged: &mut Course, mut export: Roster) {
    if let Some(old) = &merged.roster {
        // The parts were graded with their groups, so those stay even without `--groups`.
        export.fill_in_from(old, true);
        merged.earlier_rosters.insert(old.digest());
    }

    let students = export.students.clone();
    let index = Index::for_rosters(&students);
    let enrolled = merged
        .identities
        .values_mut()
        .filter(|identity| !identity.is_unmatched);
    for identity in enrolled {
        match index.find(identity).student().map(|row| &students[row]) {
            Some(student) if rows::may_be_same(identity, student) => {
                let old = std::mem::replace(identity, student.clone());
                identity.fill_in_from(&old);
            }
            _ => export.forget_export(identity),
        }
    }
    merged.roster = Some(export);
}

/// Copies the parts' results into the destination, and updates the rows of `merged`. Returns a
/// description of each result that a part should have but doesn't.
fn import_rows(
    store: &mut Store,
    merged: &mut Course,
    earlier: Option<&Course>,
    parts: &[Part],
    output: &Output,
) -> Result<Vec<String>, Error> {
    let out = &output.dir;
    // A student's row may have a different name in the destination than in the parts.
    let names_in_parts = merged.students.clone();
    let mut class = merged.rows();
    let absent = earlier.map_or(Vec::new(), |earlier| {
        rows::join(earlier, &mut class, merged.roster.as_ref())
    });
    merged.set_rows(class.iter().chain(&absent));
    // If this merge is interrupted, the next run must know the class.
    if earlier.is_none() {
        merged.write(out)?;
    }

    let mut missing = Vec::new();
    for (name, row) in names_in_parts.iter().zip(&class) {
        if let Some(part) = parts.iter().find(|part| part.record(name).is_some()) {
            let is_imported = import_result(store, part.dir, name, &row.name, output)?;
            if !is_imported || part.course.kept.contains(name) {
                merged.kept.insert(row.name.clone());
            }
            continue;
        }

        for part in parts {
            if let Some(Err(reason)) = part.records.get(name.as_str()) {
                missing.push(format!("{name} in {} ({reason})", part.dir.display()));
            }
        }
        // The missing result may have points, so an earlier 0 must not reach the gradebook.
        if Record::read(out, &row.name).is_ok_and(|old| old.status == Status::NothingHandedIn) {
            record::remove_if_exists(&record::dir(out, &row.name).join(record::RESULT))?;
        } else {
            merged.kept.insert(row.name.clone());
        }
    }

    for row in &absent {
        if let Ok(stored) = Record::read(out, &row.name)
            && store.is_superseded(row, &stored)
        {
            store.remove(merged, &stored)?;
        } else {
            merged.kept.insert(row.name.clone());
        }
    }
    Ok(missing)
}

/// Chooses the destination. Returns the course of each part, and the one already in the
/// destination.
fn read_courses(options: &mut Merge) -> Result<(Vec<Course>, Option<Course>), Error> {
    let mut courses: Vec<Course> = options
        .parts
        .iter()
        .map(|dir| Course::read(dir))
        .collect::<Result<_, _>>()?;
    let assignment = courses
        .iter()
        .find_map(|course| course.assignment.as_deref());
    siblings::choose_dir(&mut options.output, assignment, &courses[0].lab)?;

    let earlier = Course::read_if_exists(&options.output.dir)?;
    if let Some(earlier) = &earlier {
        for (dir, course) in options.parts.iter().zip(&mut courses) {
            refresh_roster(course, dir, earlier);
        }
    }
    Ok((courses, earlier))
}

/// Updates the part's roster if a later run has replaced it in the destination. Otherwise merging
/// an old part again would bring the old roster back.
fn refresh_roster(part: &mut Course, dir: &Path, stored: &Course) {
    let (Some(roster), Some(newer)) = (&mut part.roster, &stored.roster) else {
        return;
    };
    if !stored.earlier_rosters.contains(&roster.digest()) {
        return;
    }

    let before = roster.students.clone();
    roster.refresh(newer);
    if roster.students != before {
        style::put(&format!(
            "note: a later run replaced the roster of {}, so the later roster counts. To change \
             it, use `course grade --roster`\n",
            dir.display()
        ));
    }

    for (name, identity) in &mut part.identities {
        if let Some(current) = stored.identities.get(name)
            && rows::may_be_same(identity, current)
        {
            identity.clone_from(current);
        }
    }
}

/// Fails if the parts can't be added to the `earlier` results in the destination.
fn check_can_extend(
    earlier: &Course,
    merged: &Course,
    parts: &[Part],
    options: &Merge,
) -> Result<(), Error> {
    let out = &options.output.dir;
    // An instructor who renames an assignment renames its directory too, so we then ignore the
    // stored name.
    let has_own_dir = out.ends_with(Output::default_dir(merged.assignment.as_deref()));
    earlier.check_same_assignment(
        out,
        merged.assignment.as_ref().filter(|_| !has_own_dir),
        &merged.lab,
        merged.stages.as_ref(),
    )?;
    if earlier.roster.is_some() && !merged.has_roster() {
        return Err(Error::Usage(format!(
            "{} was graded with a roster, which lists the groups and who is excused: grade the \
             parts with --roster too",
            out.display()
        )));
    }

    // If all stored work is regraded, the options and the seed key are free to change.
    let is_regraded = |name: &str| {
        parts
            .iter()
            .filter_map(|part| part.record(name))
            .any(|record| !record.uploads.is_empty())
    };
    if !earlier.keeps_work(out, is_regraded) {
        return Ok(());
    }
    if let Some(option) = missing_option(earlier, merged, parts, out) {
        return Err(Error::Usage(format!(
            "the students in {} were graded with different options. Grade the parts with \
             `{option}` too",
            out.display()
        )));
    }
    if earlier.seed_key_id != merged.seed_key_id && !options.new_key {
        return Err(Error::Usage(format!(
            "the students in {} were graded with a different seed key. Grade the parts with the \
             same --seed-key, so that everyone gets the same tests, or add --new-key",
            out.display()
        )));
    }
    Ok(())
}

/// Returns an option, such as `--tries best`, that applied to the results in `out` but not to the
/// parts.
fn missing_option(earlier: &Course, merged: &Course, parts: &[Part], out: &Path) -> Option<String> {
    for name in ["--tries", "--names"] {
        if let Some(value) = earlier.conditions.option(name)
            && merged.conditions.option(name) != Some(value)
        {
            return Some(format!("{name} {value}"));
        }
    }

    // Without `--stages`, each part infers its stages from its submissions.
    let stages = earlier.counted_stages(out)?;
    parts
        .iter()
        .filter_map(|part| part.course.counted_stages(part.dir))
        .any(|counted| counted != stages)
        .then(|| format!("--stages {stages}"))
}

/// Adds the settings and the roster of `other` to `merged`. Unlike a new `--roster`, this never
/// drops a student, because a part may be only one section.
fn absorb(merged: &mut Course, other: &Course) -> Result<(), Error> {
    merged.inherit(other);
    if let (Some(roster), Some(other)) = (&mut merged.roster, &other.roster) {
        roster.add(other)?;
    }
    Ok(())
}

fn missing_parts(courses: &[Course]) -> Vec<String> {
    let first = &courses[0];
    (1..=first.shard.of)
        .filter(|number| !courses.iter().any(|course| course.shard.number == *number))
        .map(|number| format!("part {number}/{}", first.shard.of))
        .collect()
}

/// Combines the parts' courses into one. Fails if any two parts are incompatible.
fn combine(parts: &[Part], output: &Output) -> Result<Course, Error> {
    for (i, part) in parts.iter().enumerate() {
        for earlier in &parts[..i] {
            earlier.check_compatible(part)?;
        }
    }

    let courses: Vec<&Course> = parts.iter().map(|part| part.course).collect();
    let skipped: BTreeSet<_> = courses
        .iter()
        .flat_map(|course| course.skipped.clone())
        .collect();
    let mut merged = Course {
        shard: Shard::WHOLE,
        skipped: skipped.into_iter().collect(),
        kept: BTreeSet::new(),
        earlier_rosters: courses[0].known_rosters().collect(),
        ..courses[0].clone()
    };
    for course in &courses[1..] {
        absorb(&mut merged, course)?;
    }
    if let Some(title) = &output.title {
        merged.title = Some(title.clone());
        merged.named_title = Some(title.clone());
    }
    merged.is_scaled |= output.scale;

    let rows: Vec<_> = courses.iter().flat_map(|course| course.rows()).collect();
    merged.set_rows(rows.iter());
    Ok(merged)
}

struct Part<'a> {
    dir: &'a Path,
    course: &'a Course,
    /// Each student's record, or the reason why there is none.
    records: BTreeMap<&'a str, Result<Record, String>>,
}

impl<'a> Part<'a> {
    fn read(dir: &'a Path, course: &'a Course) -> Part<'a> {
        let records = course
            .students
            .iter()
            .map(|name| (name.as_str(), course.record(dir, name)));
        Part {
            dir,
            course,
            records: records.collect(),
        }
    }

    fn record(&self, student: &str) -> Option<&Record> {
        self.records.get(student)?.as_ref().ok()
    }

    /// Returns the name and the maximum of each test. That's all that results of release 0.1.0 tell
    /// us about their conditions.
    fn tests(&self) -> Option<Vec<(&str, String)>> {
        let record = self
            .records
            .values()
            .flatten()
            .find(|record| record.report.is_some())?;
        let tests = record.stage_results().flat_map(|stage| &stage.tests);
        Some(
            tests
                .map(|test| (test.name.as_str(), test.max.to_string()))
                .collect(),
        )
    }

    /// Fails if the two parts were graded in different ways, or have different results for one
    /// student.
    fn check_compatible(&self, other: &Part) -> Result<(), Error> {
        let mut differences = course_differences(self.course, other.course);
        if differences.is_empty() && self.tests().zip(other.tests()).is_some_and(|(a, b)| a != b) {
            differences.push("the graded tests or the hidden tests".into());
        }
        if differences.is_empty()
            && let Some(name) = self.conflicting_student(other)
        {
            differences.push(format!("the result of {name}, who is in both"));
        }
        if differences.is_empty() {
            return Ok(());
        }

        Err(Error::Usage(style::visible(&format!(
            "{} and {} aren't parts of the same class. They differ in {}. Grade all parts with \
             the same workbook, roster and options",
            self.dir.display(),
            other.dir.display(),
            differences.join(", ")
        ))))
    }

    fn conflicting_student(&self, other: &Part) -> Option<&str> {
        self.records.keys().copied().find(|name| {
            self.record(name)
                .zip(other.record(name))
                .is_some_and(|(a, b)| {
                    (a.status, a.points, &a.uploads) != (b.status, b.points, &b.uploads)
                })
        })
    }
}

/// Describes how two parts disagree in their settings, rosters and conditions.
fn course_differences(ours: &Course, theirs: &Course) -> Vec<String> {
    let settings = |course: &Course| {
        let stages = course
            .stages
            .as_ref()
            .map_or("all".into(), ToString::to_string);
        let maximum = gradebook::maximum(course).map(|max| max.to_string());
        [
            ("the lab", Some(course.lab.clone())),
            ("--stages", Some(stages)),
            ("the seed key's ID", Some(course.seed_key_id.clone())),
            ("the number of parts", Some(course.shard.of.to_string())),
            ("the title in Canvas", course.title.clone()),
            ("the gradebook's maximum", maximum),
        ]
    };
    let mut differences = Vec::new();
    for ((setting, a), (_, b)) in settings(ours).into_iter().zip(settings(theirs)) {
        if let (Some(a), Some(b)) = (a, b)
            && a != b
        {
            differences.push(format!("{setting} ({a} and {b})"));
        }
    }

    if let (Some(a), Some(b)) = (&ours.roster, &theirs.roster)
        && a.students != b.students
        && let Some(student) = a.find_conflict(b)
    {
        differences.push(format!("the group or the excuses of {}", student.name));
    }
    for (name, a) in &ours.identities {
        if let Some(b) = theirs.identities.get(name)
            && !rows::may_be_same(a, b)
        {
            differences.push(format!(
                "the IDs, because two students have the name {name}"
            ));
        }
    }

    differences.extend(ours.conditions.differences(&theirs.conditions));
    differences
}

/// Copies the result of `student` in `part` to `row` in the destination. Returns false if the row
/// keeps its stored result instead.
fn import_result(
    store: &mut Store,
    part: &Path,
    student: &str,
    row: &str,
    output: &Output,
) -> Result<bool, Error> {
    let out = &output.dir;
    let mut new = Record::read(part, student).map_err(Error::Environment)?;
    if is_same_dir(part, out) {
        new.write_reports(output)?;
        return Ok(true);
    }

    let mut is_edited = new.set_doubt(None);
    let stored = Record::read(out, row).ok();
    let arrival = Arrival {
        uploads: new.uploads.clone(),
        sequence: new.sequence,
        is_nothing: new.status == Status::NothingHandedIn,
    };
    if let Some(stored) = &stored {
        let replaced = store
            .has_replaced(stored, &new)
            .then_some("a later run replaced the part's result");
        // A part from CI doesn't know what the instructor has decided.
        let decision = stored.decision.filter(|_| new.digest == stored.digest);
        let settled = decision
            .filter(|decision| *decision == Decision::Zero || new.needs_a_look())
            .map(|_| "you settled this row");
        if new.decision.is_none() && decision.is_some() {
            new.decision = decision;
            is_edited = true;
        }
        if store.is_reassigned(stored, &arrival) {
            new.status = Status::NeedsALook;
            new.note = REASSIGNED.into();
            is_edited = true;
        } else if let Some(reason) = store
            .reason_to_keep(stored, &arrival)
            .or(replaced)
            .or(settled)
        {
            print_escaped(&format!(
                "{row}  {} (kept: {reason})\n",
                stored.describe_outcome()
            ));
            stored.write_reports(output)?;
            return Ok(false);
        }
    }

    new.student = row.to_string();
    store.prepare_to_replace(stored.as_ref(), &mut new)?;
    store.note_counted(&new);
    record::remove_reports(&record::dir(out, row))?;
    for dir in [record::dir, record::private_dir] {
        copy_files(&dir(part, student), &dir(out, row))?;
    }
    copy_sources(&sources::dir(part, student), &sources::dir(out, row))?;
    if is_edited {
        new.write_files(output)?;
    } else {
        new.write_reports(output)?;
        new.write(out)?;
    }
    Ok(true)
}

/// Copies the seed key if `grade` created it, because late submissions need it after the parts are
/// deleted.
fn copy_key(part: &Path, out: &Path, id: &str) -> Result<(), Error> {
    let [from, to] = [part, out].map(|dir| key_file(dir, id));
    if from.exists() && !to.exists() {
        fs::copy(&from, &to).map_err(Error::file("copy", &from))?;
    }
    Ok(())
}

/// Replaces the sources in `to`. The old ones are deleted first, because the student may have
/// renamed a file.
fn copy_sources(from: &Path, to: &Path) -> Result<(), Error> {
    if !is_same_dir(from, to) {
        sources::remove(to)?;
    }
    copy_files(from, to)
}
