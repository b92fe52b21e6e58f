//! Works out what a handout (the students' copy of the workbook) assigns, and which solutions it
//! gives away. Releasing a lab's *hunts* gives its solution away, because students then look for
//! bugs that are planted in it.
//!
//! The command line names either some labs, or an assignment from the course file. A handout for an
//! assignment is cumulative: the one for week 3 also has the labs and hunts of weeks 1 and 2.

use super::write_text;
use crate::options::Handout as Options;
use crate::syllabus::Assignment;
use lab_base::error::Error;
use lab_base::portable::read_text;
use lab_core::workbook::Workbook;
use lab_core::workbook::assignments::{Assignments, Due};
use lab_core::workbook::stage_set::StageSet;
use lab_core::{hunt, names};
use lab_source::route::Route;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

/// Returns the handout's labs with their assigned stages, and what's due next.
pub fn assignments(workbook: &Workbook, options: &Options) -> Result<Assignments, Error> {
    let mut assignments = Assignments::default();
    let mut due = Due {
        lab: options.labs[0].clone(),
        ..Due::default()
    };

    if let Some(current) = &options.assignment {
        for assignment in so_far(workbook, options) {
            let assignment = assignment?;
            assignments.assign(&assignment.lab, assignment.stages);
        }
        due.name.clone_from(&current.name);
        due.date.clone_from(&current.due);
    } else {
        for name in &options.labs {
            let lab = workbook.lab(name)?;
            let stages = options.stages.clone().unwrap_or_else(|| StageSet::all(lab));
            assignments.assign(&lab.name, stages.validate(lab)?);
        }
    }

    // If the command names several labs, we don't know which is due first.
    assignments.due = (options.labs.len() == 1).then_some(due);
    Ok(assignments)
}

/// Returns the course file's assignments up to the one that the command names, if it names one.
fn so_far(
    workbook: &Workbook,
    options: &Options,
) -> impl Iterator<Item = Result<Assignment, Error>> {
    let current = options.assignment.as_ref();
    let count = current.map_or(0, |current| current.position + 1);
    options.syllabus.assignments(workbook).take(count)
}

/// Returns the route of each lab in which students can't choose.
pub fn routes(workbook: &Workbook, options: &Options) -> Result<BTreeMap<String, Route>, Error> {
    let mut routes = BTreeMap::new();
    for assignment in so_far(workbook, options) {
        let assignment = assignment?;
        routes.extend(assignment.route.map(|route| (assignment.lab, route)));
    }
    routes.extend(options.routes.clone());
    Ok(routes)
}

/// Replaces the assignments on the page "Twelve weeks" with a placeholder, unless the handout comes
/// from a course file with exactly those assignments.
pub fn adapt_schedule(workbook: &Workbook, options: &Options, page: &Path) -> Result<(), Error> {
    const LABEL: &str = "- **Assignment:**";
    if !page.is_file() {
        return Ok(());
    }

    let text = read_text(page)?;
    let planned = options
        .syllabus
        .assignments(workbook)
        .flatten()
        .map(|assignment| format!("{LABEL} `{}` {}", assignment.lab, assignment.stages));
    let on_page = text.lines().filter(|line| line.starts_with(LABEL));
    if options.assignment.is_some() && planned.eq(on_page) {
        return Ok(());
    }

    let lines = text.lines().map(|line| {
        if line.starts_with(LABEL) {
            format!("{LABEL} as announced by your instructor\n")
        } else {
            format!("{line}\n")
        }
    });
    write_text(page, &lines.collect::<String>())
}

/// Returns the labs whose hunts are released, either by `--hunts` or by an assignment up to this
/// one. Fails unless each of them has hunts and is among the handout's `labs`.
pub fn released_hunts(
    workbook: &Workbook,
    options: &Options,
    labs: &BTreeSet<String>,
) -> Result<BTreeSet<String>, Error> {
    let mut lists = options.hunts.clone();
    for assignment in so_far(workbook, options) {
        lists.push(assignment?.hunts);
    }

    let mut released = BTreeSet::new();
    // PowerShell may turn the commas of a list into spaces.
    let words = lists.iter().flat_map(|list| list.split([',', ' ']));
    for word in words.filter(|word| !word.is_empty()) {
        let named = names::find(workbook, word)?;
        let lab = named.lab;
        if named.stage.is_some()
            || !labs.contains(&lab.name)
            || hunt::of_lab(workbook, lab)?.is_empty()
        {
            return Err(Error::Usage(format!(
                "cannot release the hunts of `{word}`: name a whole lab that is in the handout \
                 and has hunts; `cargo lab hunt` lists them"
            )));
        }
        released.insert(lab.name.clone());
    }
    Ok(released)
}

/// Returns true if `assignment` is still open when `current` is handed out: it comes later in the
/// course file, or has the same deadline.
fn is_open(assignment: &Assignment, current: &Assignment) -> bool {
    assignment.position >= current.position
        || (!current.due.is_empty() && assignment.due == current.due)
}

/// Fails if the course file says that students still have to submit one of the `needed` references'
/// labs.
pub fn check_none_is_due(
    workbook: &Workbook,
    options: &Options,
    needed: &BTreeSet<String>,
) -> Result<(), Error> {
    let Some(current) = &options.assignment else {
        return Ok(());
    };
    // An entry that we can't resolve makes `may_be_due` true instead.
    for assignment in options.syllabus.assignments(workbook).flatten() {
        if is_open(&assignment, current) && needed.contains(&assignment.lab) {
            return Err(Error::Usage(format!(
                "the handout for {} needs our solution to `{}`, which is still due in {name}. In \
                 the course file, make {name} end before the lab that builds on it starts",
                current.name,
                assignment.lab,
                name = assignment.name
            )));
        }
    }
    Ok(())
}

/// Returns true if students may still have to submit a stage of `lab`. Only the course file can
/// rule that out.
pub fn may_be_due(workbook: &Workbook, options: &Options, lab: &str) -> bool {
    let Some(current) = &options.assignment else {
        return true;
    };
    options.syllabus.assignments(workbook).any(|assignment| {
        assignment.map_or(true, |assignment| {
            assignment.lab == lab && is_open(&assignment, current)
        })
    })
}

/// Returns a line of warning for each assignment that one of `references` solves.
pub fn reveal_notes(
    workbook: &Workbook,
    options: &Options,
    references: &BTreeSet<String>,
) -> String {
    let mut lines = String::new();
    if references.is_empty() {
        return lines;
    }

    for assignment in options.syllabus.assignments(workbook) {
        let assignment = match assignment {
            Ok(assignment) => assignment,
            Err(error) => {
                lines += &format!("note: not checked for a revealed solution: {error}\n");
                continue;
            }
        };

        let advice = match &options.assignment {
            None => "",
            Some(current) if !is_open(&assignment, current) => {
                ": its extensions must end before you publish this handout"
            }
            _ => ", which students haven't handed in yet: move it earlier in the course file",
        };
        if references.contains(&assignment.lab) {
            lines += &format!(
                "note: the handout reveals the solution to {} ({} {}){advice}\n",
                assignment.name, assignment.lab, assignment.stages
            );
        }
    }
    lines
}
