//! `cargo lab course grade`: finds the students of a class and grades them one at a time.
//!
//! The results have a *row* for each student, which *needs a look* if the instructor has to decide
//! its grade. A run adds to the results of [`earlier`] runs. For each row, the [`plan`] decides
//! whether the stored result is still good. [`run`] acts on that decision, while [`dry_run`] only
//! prints it.
//!
//! The [`grader`] tests one submission, using these modules:
//!
//! - [`clean_copy`] provides a fresh workbook, in which the assigned stages are a single test
//!   [`program`], and the instructor's [`hidden`] tests another.
//! - [`mod@reference`] checks that our solution passes there, before the first student is graded.
//! - [`copied_tests`] removes copies of the graded tests from the student's files.
//! - [`our_solution`] notices copies of the reference.
//! - [`isolation`] chooses the sandbox for the student's code, and [`key`] the secret seeds.
//! - [`assessment`] turns the test report into a status.

mod assessment;
mod clean_copy;
mod copied_tests;
mod dry_run;
mod earlier;
mod grader;
mod hidden;
pub mod isolation;
mod key;
mod log;
mod our_solution;
mod plan;
mod program;
mod reference;
mod run;

use crate::compiler;
use crate::options::Grade;
use crate::results::store::Store;
use crate::results::{Course, gradebook, rows, siblings, sources};
use crate::roster::index::Index;
use crate::roster::matching;
use crate::submissions::skeleton::Skeleton;
use crate::submissions::{self, Identity, Student, inventory};
use crate::text::print_escaped;
use grader::Grader;
use hidden::HiddenTests;
use lab_base::error::Error;
use lab_base::style;
use lab_core::workbook::Workbook;
use lab_core::workbook::stage_set::StageSet;
use plan::Plan;
use run::Run;
use std::collections::BTreeSet;
use std::path::Path;

/// Grades a class. Returns true if no row needs a look and no gradebook lacks a student's ID.
pub fn command(workbook: &Workbook, mut options: Grade) -> Result<bool, Error> {
    // Pick up where the earlier runs left off.
    let name = options
        .assignment
        .as_ref()
        .map(|assignment| assignment.name.as_str());
    siblings::choose_dir(&mut options.output, name, &options.lab)?;
    let earlier = Course::read_if_exists(&options.output.dir)?;
    let restored_options = earlier::restore_options(earlier.as_ref(), &mut options)?;

    let options = &options;
    let lab = workbook.lab(&options.lab)?;
    let out = &options.output.dir;
    reference::check_workbook(workbook, options)?;

    let mut stages = options
        .stages
        .clone()
        .unwrap_or_else(|| workbook.assigned(lab))
        .validate(lab)?;
    let stage_subset = (stages != StageSet::all(lab)).then(|| stages.clone());
    let mut course = earlier::build_course(workbook, earlier.as_ref(), stage_subset, options)?;
    compiler::check(&workbook.root, earlier.as_ref(), options)?;

    // Find out who submitted what. `inventory` keeps the unpacked downloads alive.
    let skeleton = Skeleton::new(workbook, &lab.name, options.route)?;
    let mut inventory = take_inventory(options, &skeleton, &course.digests)?;
    let mut class = std::mem::take(&mut inventory.students);
    if let Some(roster) = &course.roster {
        class = matching::assign_uploads(roster, class, &lab.name, course.is_group_work);
    }
    submissions::name_rows(&mut class);

    // If nobody chose the stages, count the ones that the stored results count.
    let is_assigned = workbook
        .catalogue
        .assignments
        .current
        .contains_key(&lab.name);
    if options.stages.is_none()
        && !is_assigned
        && let Some(counted) = earlier
            .as_ref()
            .and_then(|earlier| earlier.counted_stages(out))
    {
        stages = counted.validate(lab)?;
    }

    // Note everyone's uploads before we narrow the class to this run's rows.
    let mut uploads = BTreeSet::new();
    for upload in class.iter().flat_map(|student| &student.uploads) {
        uploads.insert(upload.label.clone());
        course.digests.extend(upload.digest.clone());
    }
    let absent = assign_rows(&mut course, earlier.as_ref(), &mut class, options)?;
    let key = key::choose(earlier.as_ref(), &mut course, &class, options)?;

    course.skipped.clone_from(&inventory.skipped);
    print_intro(&course, earlier.as_ref(), &restored_options, out);

    let hidden = HiddenTests::read(workbook, lab)?.for_stages(&stages);
    let max_points = grader::stage_points(lab, &stages, &hidden, options.in_handout)
        .iter()
        .map(|stage| stage.max)
        .sum();
    if let Some(note) = gradebook::compare_maxima(&course, max_points, &options.output)? {
        style::put(&format!("note: {note}\n"));
    }

    let plan = Plan {
        options,
        skeleton: &skeleton,
        with_both_routes: &Skeleton::with_both_routes(workbook, &lab.name, options.route)?,
        stages: stages.clone(),
    };
    plan.check_settle(&class, &absent)?;
    if options.dry_run {
        let store = Store::unlocked(out, uploads);
        return Ok(dry_run::print(&plan, course, &store, &class, &absent));
    }

    let sandbox = isolation::choose(workbook, key.file(), options)?;
    let store = Store::open(out, earlier.as_ref(), uploads)?;
    key.save()?;
    let grader = Grader::new(
        workbook,
        stages,
        &skeleton,
        hidden,
        sandbox,
        key.file(),
        options,
    )?;
    sources::write(&sources::skeleton_dir(out), &skeleton.handed_out())?;
    grader.our_solution.write(out)?;
    // Instructors grade an empty class to compile the shared code into an autograder's image.
    if course.students.is_empty() {
        // If the build is interrupted, `merge` must still find this shard.
        course.write(out)?;
        grader.prepare()?;
    }
    Run::new(&grader, &plan, course, store).grade(class, &absent)
}

/// Sets the rows of `course`, and narrows `class` to the rows that this run selects. Returns the
/// selected rows that only earlier runs know about.
fn assign_rows(
    course: &mut Course,
    earlier: Option<&Course>,
    class: &mut Vec<Student>,
    options: &Grade,
) -> Result<Vec<Student>, Error> {
    let mut absent = earlier.map_or(Vec::new(), |earlier| {
        rows::join(earlier, class, course.roster.as_ref())
    });
    let submitters = class.iter().filter(|student| student.has_uploads());
    course
        .handed_in
        .extend(submitters.map(|student| student.name.clone()));

    class.retain(|row| options.shard.contains(&row.name) || course.kept.contains(&row.name));
    course.set_rows(class.iter().chain(&absent));

    let selected = select_rows(course, class, options)?;
    class.retain(|row| selected.contains(&row.name));
    absent.retain(|row| selected.contains(&row.name));
    Ok(absent)
}

/// Returns the names of the rows that this run updates. That's the whole shard, unless `--student`
/// names some students. It's then those students and anyone who shares an upload with them.
fn select_rows(
    course: &Course,
    class: &[Student],
    options: &Grade,
) -> Result<BTreeSet<String>, Error> {
    if options.students.is_empty() {
        return Ok(course
            .students
            .iter()
            .filter(|name| options.shard.contains(name))
            .cloned()
            .collect());
    }

    let mut identities: Vec<Identity> = course.identities.values().cloned().collect();
    // `--student 2` never means group 2.
    for identity in &mut identities {
        identity.group.clear();
    }
    let index = Index::new(&identities, &course.lab, "");

    let mut names = BTreeSet::new();
    for query in &options.students {
        let wanted = Identity {
            name: query.clone(),
            ..Identity::default()
        };
        let row = course
            .students
            .iter()
            .position(|name| name == query)
            .or_else(|| index.find(&wanted).student())
            .ok_or_else(|| {
                Error::Usage(format!(
                    "`{query}` doesn't match the name or ID of exactly one student: to list them, \
                     use --dry-run without --student"
                ))
            })?;
        names.insert(course.students[row].clone());
    }

    let labels: BTreeSet<&String> = class
        .iter()
        .filter(|student| names.contains(&student.name))
        .flat_map(|student| &student.uploads)
        .map(|upload| &upload.label)
        .collect();
    for student in class {
        if student
            .uploads
            .iter()
            .any(|upload| labels.contains(&upload.label))
        {
            names.insert(student.name.clone());
        }
    }
    Ok(names)
}

/// Scans the submissions directory, skipping the instructor's own files.
fn take_inventory(
    options: &Grade,
    skeleton: &Skeleton,
    known_digests: &BTreeSet<String>,
) -> Result<inventory::Inventory, Error> {
    let instructor_files: Vec<(&Path, &str)> = [
        (Some(&options.output.dir), "it is the results directory"),
        (options.roster.as_ref(), "it is the roster"),
        (options.seed_key.as_ref(), "it is the seed key"),
    ]
    .into_iter()
    .filter_map(|(path, reason)| Some((path?.as_path(), reason)))
    .collect();

    inventory::take(
        &options.submissions,
        options.names.as_ref(),
        &instructor_files,
        skeleton,
        known_digests,
    )
}

fn print_intro(course: &Course, earlier: Option<&Course>, restored_options: &[String], out: &Path) {
    course.announce(earlier, out);
    for option in restored_options {
        style::put(&format!("  as in the last run: {option}\n"));
    }
    for skipped in &course.skipped {
        print_escaped(&format!("skipped {}: {}\n", skipped.entry, skipped.reason));
    }
}
