//! `cargo lab course merge`: puts the results of several shards together.

use super::record::{self, Record, Status};
use super::store::{Arrival, Store, copy_files, is_same_dir};
use super::{Course, gradebook, rows, siblings, sources};
use crate::options::{Merge, Output, Shard};
use lab::error::Error;
use lab::style;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

/// Returns true if every student of every shard has a result, and none needs a look.
pub fn command(mut options: Merge) -> Result<bool, Error> {
    let (courses, earlier) = read_courses(&mut options)?;
    let (parts, out) = (&options.parts, &options.output.dir);
    let shards = parts.iter().zip(&courses);
    let shards: Vec<Part> = shards
        .map(|(dir, course)| Part::read(dir, course))
        .collect();
    let mut whole = combine(&shards, &options.output)?;
    match &earlier {
        Some(earlier) => check_can_extend(earlier, &mut whole, &shards, &options)?,
        None => siblings::find(out, &whole.lab, whole.stages.as_ref())
            .iter()
            .filter(|(dir, _)| !parts.iter().any(|part| is_same_dir(part, dir)))
            .for_each(|(dir, _)| siblings::print_note(dir)),
    }
    whole.announce(earlier.as_ref(), out);
    let records = shards
        .iter()
        .flat_map(|part| part.records.values().flatten());
    let uploads = records.flat_map(|record| record.uploads.clone()).collect();
    let mut store = Store::open(out, earlier.as_ref(), uploads)?;
    copy_sources(
        &sources::skeleton_dir(&parts[0]),
        &sources::skeleton_dir(out),
    )?;
    let mut missing = missing_parts(&courses);
    let mut class = whole.rows();
    let names_in_parts = whole.students.clone();
    let absent = earlier.as_ref().map_or(Vec::new(), |it| {
        rows::join(it, &mut class, whole.roster.as_ref())
    });
    whole.set_rows(class.iter().chain(&absent));
    // If this merge is stopped, the next run must know the class.
    if earlier.is_none() {
        whole.write(out)?;
    }
    for (name, row) in names_in_parts.iter().zip(&class) {
        if let Some(part) = shards.iter().find(|part| part.record(name).is_some()) {
            let is_taken = import_result(&mut store, part.dir, name, &row.name, &options.output)?;
            if !is_taken || part.course.kept.contains(name) {
                whole.kept.insert(row.name.clone());
            }
            continue;
        }
        for part in &shards {
            if let Some(Err(reason)) = part.records.get(name.as_str()) {
                missing.push(format!("{name} in {} ({reason})", part.dir.display()));
            }
        }
        match Record::read(out, &row.name) {
            // The missing result may have points, so an earlier 0 must not reach the gradebook.
            Ok(stored) if stored.status == Status::NothingHandedIn => {
                record::remove_if_exists(&record::dir(out, &row.name).join(record::RESULT))?
            }
            _ => drop(whole.kept.insert(row.name.clone())),
        }
    }
    for row in &absent {
        match Record::read(out, &row.name) {
            Ok(stored) if store.is_superseded(row, &stored) => store.remove(&mut whole, &stored)?,
            _ => drop(whole.kept.insert(row.name.clone())),
        }
    }
    whole.write(out)?;
    let is_decided = whole.finish(&store, &options.output, whole.records(out, BTreeMap::new()))?;
    for one in &missing {
        style::put(&format!("missing: {}\n", style::visible(one)));
    }
    Ok(missing.is_empty() && is_decided)
}

/// Chooses the folder of the results. Returns the parts, and what is stored in that folder.
fn read_courses(options: &mut Merge) -> Result<(Vec<Course>, Option<Course>), Error> {
    let courses = options.parts.iter().map(|part| Course::read(part));
    let mut courses: Vec<Course> = courses.collect::<Result<_, _>>()?;
    let assignment = courses.iter().find_map(|it| it.assignment.as_deref());
    siblings::choose_dir(&mut options.output, assignment, &courses[0].lab)?;
    let earlier = Course::read_if_exists(&options.output.dir)?;
    if let Some(earlier) = &earlier {
        for (dir, course) in options.parts.iter().zip(&mut courses) {
            refresh_roster(course, dir, earlier);
        }
    }
    Ok((courses, earlier))
}

/// A part that is merged again must not bring back a roster that a later run has replaced.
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
            "note: a later run replaced the roster of {}, so the later roster counts. To change it, use `course grade --roster`\n",
            dir.display()
        ));
    }
    for (name, identity) in &mut part.identities {
        let now = stored.identities.get(name);
        if let Some(now) = now.filter(|it| rows::may_be_same(identity, it)) {
            identity.clone_from(now);
        }
    }
}

/// Adds to `whole` what only the stored results know. Fails if the parts cannot be added to them.
fn check_can_extend(
    earlier: &Course,
    whole: &mut Course,
    shards: &[Part],
    options: &Merge,
) -> Result<(), Error> {
    let out = &options.output.dir;
    // An instructor who renames an assignment renames its folder too.
    let has_own_dir = out.ends_with(Output::default_dir(whole.assignment.as_deref()));
    earlier.check_same_assignment(
        out,
        whole.assignment.as_ref().filter(|_| !has_own_dir),
        &whole.lab,
        whole.stages.as_ref(),
    )?;
    if earlier.roster.is_some() && !whole.has_roster() {
        return Err(Error::Usage(format!(
            "{} was graded with a roster, which lists the groups and who is excused: grade the parts with --roster too",
            out.display()
        )));
    }
    let is_graded_again = |name: &str| {
        let mut new = shards.iter().filter_map(|it| it.record(name));
        new.any(|record| !record.uploads.is_empty())
    };
    let lost = ["--tries", "--names"].into_iter().find_map(|name| {
        let value = earlier.conditions.option(name)?;
        (whole.conditions.option(name) != Some(value)).then(|| format!("{name} {value}"))
    });
    // Without `--stages`, the hand-ins of a part decide which stages it counts.
    let mut counted = (shards.iter()).filter_map(|it| it.course.counted_stages(it.dir));
    let stages = earlier.counted_stages(out);
    let stages = stages.filter(|old| counted.any(|new| new != *old));
    if earlier.keeps_work(out, is_graded_again) {
        let graded = format!("the students in {} were graded with", out.display());
        if let Some(option) = lost.or(stages.map(|it| format!("--stages {it}"))) {
            return Err(Error::Usage(format!(
                "{graded} different options. Grade the parts with `{option}` too"
            )));
        }
        if earlier.seed_key_id != whole.seed_key_id && !options.new_key {
            return Err(Error::Usage(format!(
                "{graded} a different seed key. Grade the parts with the same --seed-key, so that everyone gets the same tests, or add --new-key"
            )));
        }
    }
    absorb(whole, earlier)
}

/// Unlike `--roster` in a later run, a part takes no student off the roster, because it may be only one section.
fn absorb(whole: &mut Course, other: &Course) -> Result<(), Error> {
    whole.inherit(other);
    let rosters = whole.roster.as_mut().zip(other.roster.as_ref());
    rosters.map_or(Ok(()), |(roster, other)| roster.add(other))
}

fn missing_parts(courses: &[Course]) -> Vec<String> {
    let first = &courses[0];
    (1..=first.shard.of)
        .filter(|number| !courses.iter().any(|course| course.shard.number == *number))
        .map(|number| format!("part {number}/{}", first.shard.of))
        .collect()
}

/// The class of which these are the shards. Fails if they do not fit together.
fn combine(shards: &[Part], output: &Output) -> Result<Course, Error> {
    for (i, part) in shards.iter().enumerate() {
        for earlier in &shards[..i] {
            earlier.check_compatible(part)?;
        }
    }
    let parts: Vec<&Course> = shards.iter().map(|part| part.course).collect();
    let skipped: BTreeSet<_> = parts.iter().flat_map(|it| it.skipped.clone()).collect();
    let mut whole = Course {
        shard: Shard::WHOLE,
        skipped: skipped.into_iter().collect(),
        kept: BTreeSet::new(),
        earlier_rosters: parts[0].known_rosters().collect(),
        ..parts[0].clone()
    };
    for part in &parts[1..] {
        absorb(&mut whole, part)?;
    }
    if let Some(title) = &output.title {
        whole.title = Some(title.clone());
        whole.named_title = Some(title.clone());
    }
    whole.is_scaled |= output.scale;
    let rows: Vec<_> = parts.iter().flat_map(|it| it.rows()).collect();
    whole.set_rows(rows.iter());
    Ok(whole)
}

/// The results of one shard.
struct Part<'a> {
    dir: &'a Path,
    course: &'a Course,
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
    fn check_compatible(&self, other: &Part) -> Result<(), Error> {
        let (one, two) = (self.course, other.course);
        let values = |it: &Course| {
            let stages = it.stages.as_ref().map_or("all".into(), ToString::to_string);
            let maximum = gradebook::maximum(it).map(|it| it.to_string());
            [
                ("the lab", Some(it.lab.clone())),
                ("--stages", Some(stages)),
                ("the seed key's ID", Some(it.seed_key_id.clone())),
                ("the number of parts", Some(it.shard.of.to_string())),
                ("the title in Canvas", it.title.clone()),
                ("the gradebook's maximum", maximum),
            ]
        };
        let mut differences = Vec::new();
        for ((what, a), (_, b)) in values(one).into_iter().zip(values(two)) {
            let unlike = a.zip(b).filter(|(a, b)| a != b);
            differences.extend(unlike.map(|(a, b)| format!("{what} ({a} and {b})")));
        }
        let rosters = one.roster.as_ref().zip(two.roster.as_ref());
        let rosters = rosters.filter(|(a, b)| a.students != b.students);
        if let Some(identity) = rosters.and_then(|(a, b)| a.find_conflict(b)) {
            differences.push(format!("the group or the excuses of {}", identity.name));
        }
        for (name, identity) in &one.identities {
            if (two.identities.get(name)).is_some_and(|it| !rows::may_be_same(identity, it)) {
                differences.push(format!(
                    "the IDs, because two students have the name {name}"
                ));
            }
        }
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
                "{} and {} aren't parts of the same class. They differ in {}. Grade all parts with the same workbook, roster and options",
                self.dir.display(),
                other.dir.display(),
                differences.join(", ")
            )))),
        }
    }
}

/// Copies the result of `student` in `part` to the `row` of the merged results. Returns false if the row keeps its result.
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
        sequence: new.latest(),
        is_nothing: new.status == Status::NothingHandedIn,
    };
    if let Some(stored) = &stored {
        let is_old = store.has_replaced(stored, &new);
        let replaced = is_old.then_some("a later run replaced the part's result");
        if store.is_reassigned(stored, &arrival) {
            new.status = Status::NeedsALook;
            new.note = super::store::REASSIGNED.into();
            is_edited = true;
        } else if let Some(reason) = store.reason_to_keep(stored, &arrival).or(replaced) {
            style::put(&style::visible(&format!(
                "{row}  {} (kept: {reason})\n",
                stored.outcome()
            )));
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

/// The sources of an earlier merge go, because the student may have renamed a file.
fn copy_sources(from: &Path, to: &Path) -> Result<(), Error> {
    if !is_same_dir(from, to) {
        sources::remove(to)?;
    }
    copy_files(from, to)
}
