//! Connects a run to the results of earlier runs.
//!
//! An assignment is often graded several times, for example when late work arrives. A later run
//! inherits the roster, the seed key, `--names` and `--tries`, unless the instructor passes new
//! ones. It refuses to mix two assignments in one table.

use super::key;
use crate::handout;
use crate::options::Grade;
use crate::results::conditions::Conditions;
use crate::results::{Course, siblings};
use crate::roster;
use crate::submissions::pattern::Pattern;
use crate::submissions::selection::Tries;
use lab_base::error::Error;
use lab_core::workbook::stage_set::StageSet;
use lab_core::workbook::{Workbook, bugs, standing};

/// Fills in `--seed-key`, `--names`, `--route` and `--tries` from the earlier run, where this command
/// line omits them. Returns a description of what's inherited, for the instructor.
pub fn restore_options(
    earlier: Option<&Course>,
    options: &mut Grade,
) -> Result<Vec<String>, Error> {
    let mut restored = Vec::new();
    let Some(earlier) = earlier else {
        return Ok(restored);
    };

    // The roster itself is inherited in `build_course`.
    if let (None, Some(roster)) = (&options.roster, &earlier.roster) {
        restored.push(if roster.maxima.is_empty() {
            "the roster, stored without the gradebook's maximum".into()
        } else {
            "the roster".into()
        });
    }

    if options.seed_key.is_none()
        && !options.new_key
        && let Some(file) = key::find_file(earlier, &options.output.dir)
    {
        restored.push(format!("--seed-key {}", file.display()));
        options.seed_key = Some(file);
    }

    if let (None, Some(text)) = (&options.names, earlier.conditions.option("--names")) {
        options.names = Some(Pattern::parse(text)?);
        restored.push(format!("--names {text}"));
    }

    // An assignment's route comes from the course file, which the instructor may have changed.
    if let (None, None, Some(route)) = (
        options.route,
        &options.assignment,
        earlier.conditions.option("--route"),
    ) {
        options.route = Some(route.parse().map_err(Error::Usage)?);
        restored.push(format!("--route {route}"));
    }

    let tries = earlier.conditions.option("--tries");
    if !options.is_tries_explicit && tries.is_some_and(|tries| tries == "best") {
        options.tries = Tries::Best;
        restored.push("--tries best".into());
    }
    Ok(restored)
}

/// Builds this run's [`Course`], without its rows and its seed key, from the options and the
/// earlier run. `stages` is `None` if all stages count. Fails if the earlier run graded a different
/// assignment.
pub fn build_course(
    workbook: &Workbook,
    earlier: Option<&Course>,
    stages: Option<StageSet>,
    options: &Grade,
) -> Result<Course, Error> {
    let name = options
        .assignment
        .as_ref()
        .map(|assignment| &assignment.name);
    if let Some(earlier) = earlier {
        let name = name.filter(|_| !may_be_renamed(earlier, options));
        earlier.check_same_assignment(&options.output.dir, name, &options.lab, stages.as_ref())?;
    } else {
        check_siblings(stages.as_ref(), options)?;
    }

    let roster = options.roster.as_deref().map(roster::read).transpose()?;
    let has_roster = roster.is_some() || earlier.is_some_and(|earlier| earlier.roster.is_some());
    let named_title = options.output.title.clone();
    let planned_title = options
        .assignment
        .as_ref()
        .and_then(|assignment| assignment.title.clone());
    let lab = &workbook.read_lab(&options.lab, options.route.unwrap_or_default())?;
    let chapters = lab
        .stages
        .iter()
        .map(|stage| (stage.number(), standing::page(lab, stage)));
    let bugs = if bugs::are_withheld(workbook, lab)? {
        Vec::new()
    } else {
        bugs::read_bugs(&workbook.graded_folder(&lab.name), lab)?
    };
    let titles = bugs
        .into_iter()
        .filter(|bug| bug.mine)
        .map(|bug| (bug.test_name(), format!("{}: {}", bug.id, bug.title)));
    let dependencies = handout::references_of(workbook, &options.lab)?;

    let mut course = Course {
        version: 1,
        lab: options.lab.clone(),
        stages,
        chapters: chapters.collect(),
        bugs: titles.collect(),
        conditions: Conditions::new(workbook, options, dependencies, has_roster)?,
        shard: options.shard,
        assignment: name.cloned(),
        title: named_title.clone().or(planned_title),
        named_title,
        has_old_export: roster
            .as_ref()
            .is_none_or(|roster| roster.latest_exports.is_empty()),
        roster,
        is_group_work: options.groups,
        is_scaled: options.output.scale,
        ..Course::default()
    };

    if let Some(mut earlier) = earlier.cloned() {
        if options.replaces_all() {
            earlier.is_group_work = false;
            earlier.is_scaled = false;
        }
        course.inherit(&earlier);
        course.kept.extend(earlier.students);
    }

    let mut enrolled = course.roster.iter().flat_map(|roster| &roster.students);
    if options.groups && enrolled.all(|student| student.group.is_empty()) {
        return Err(Error::Usage(
            "--groups needs a --roster with a column `Group`".into(),
        ));
    }
    Ok(course)
}

/// Returns true if the stored assignment is no longer in the course file, so this run's assignment
/// may be the same one under a new name.
fn may_be_renamed(stored: &Course, options: &Grade) -> bool {
    let name = stored.assignment.as_ref();
    options.assignment.is_some() && name.is_some_and(|name| !options.syllabus.contains(name))
}

/// Points out other directories with results for the same stages. Fails if one of them looks like
/// this assignment under an old name, unless the instructor passed `--out`.
fn check_siblings(stages: Option<&StageSet>, options: &Grade) -> Result<(), Error> {
    let out = &options.output.dir;
    for (dir, other) in siblings::find(out, &options.lab, stages) {
        if may_be_renamed(&other, options) && !options.output.is_dir_explicit {
            let old = dir.display();
            let new = out.display();
            return Err(Error::Usage(format!(
                "{old} has results for the same stages, under a name that isn't in the course \
                 file. If you renamed the assignment, rename that directory to {new}. To start new \
                 results, add `--out {new}`"
            )));
        }
        siblings::print_note(&dir);
    }
    Ok(())
}
