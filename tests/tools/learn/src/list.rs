//! `list` shows the labs and the learner's progress, and `next` and `goto` change the current
//! stage.

use crate::hunt::overview;
use crate::short::texts;
use crate::untested::Untested;
use crate::{args, route};
use lab_base::error::Error;
use lab_base::style::{self, Color, paint};
use lab_core::report::readable::print_wrapped;
use lab_core::workbook::generated::contents;
use lab_core::workbook::manifest::{Lab, OWN_TESTS_PERCENT, Stage};
use lab_core::workbook::progress::{Progress, StageId};
use lab_core::workbook::standing;
use lab_core::workbook::verdict::as_sentence;
use lab_core::workbook::{Workbook, unknown_route};
use lab_source::route::Route;

pub fn list(workbook: &Workbook, args: &args::List) -> Result<(), Error> {
    let labs = match &args.lab {
        Some(name) => std::slice::from_ref(workbook.lab(name)?),
        None => &workbook.labs,
    };
    print(workbook, labs, None)
}

/// Prints `labs` with their stages. If one lab is `expanded`, the others only get a line each, so
/// that the list fits on the screen.
pub fn print(workbook: &Workbook, labs: &[Lab], expanded: Option<&Lab>) -> Result<(), Error> {
    let progress = standing::load(workbook)?;
    // There's no current stage if its lab is left out, which the end of the list explains.
    let current = standing::current(workbook, &progress).ok();
    style::put(&format!("{}\n", standing::totals(workbook, &progress)));
    if let Some(due) = workbook.catalogue.assignments.describe_due() {
        style::put(&format!("{due}\n"));
    }

    let only = labs.first().filter(|_| labs.len() == 1);
    let steps = texts::list(workbook, &progress, only);
    style::put(&steps);
    // On the short course, its steps replace the list of labs.
    let labs = if steps.is_empty() { labs } else { &[] };

    for lab in labs {
        let name = paint(Color::Bold, &format!("{:<18}", lab.name));
        if expanded.is_some_and(|expanded| expanded.name != lab.name) {
            let done = lab
                .stages
                .iter()
                .filter(|stage| progress.is_done(&lab.name, stage))
                .count();
            style::put(&format!(
                "  {name} {done} of {} stages done\n",
                lab.stages.len()
            ));
            continue;
        }

        let gap = if expanded.is_none() { "\n" } else { "" };
        let route = match lab.route {
            Route::Guided => "",
            Route::Whole => " · whole route",
        };
        style::put(&format!("{gap}  {name} {}{route}\n", lab.long_title()));
        for stage in contents::stages_in_order(&workbook.labs, lab) {
            let is_current = current.is_some_and(|(current_lab, current_stage)| {
                lab.name == current_lab.name && stage.number() == current_stage.number()
            });
            let line = stage_line(workbook, &progress, lab, stage, is_current);
            style::put(&format!("{line}\n"));
            style::put(&star_lines(&progress, lab, stage));
        }
        style::put(&overview::below_stages(workbook, &progress, lab)?);
    }

    for lab in &workbook.undecided {
        print_wrapped(&format!("\n  {lab} is left out: {}\n", unknown_route(lab)));
    }

    let mut stages = labs.iter().flat_map(|lab| &lab.stages);
    if stages.any(|stage| stage.own_tests) {
        style::put(&format!(
            "\n  ✎ {OWN_TESTS_PERCENT}% of the points are for tests that you write yourself\n"
        ));
    }
    if let Some(advice) = Untested::find(workbook, &progress).advice(&progress) {
        style::put(&format!("\n{advice}"));
    }
    Ok(())
}

/// Returns a line for each star that the learner has earned in `stage`. A star is named after a
/// test, or after a cost in which their design beats ours.
fn star_lines(progress: &Progress, lab: &Lab, stage: &Stage) -> String {
    let mut text = String::new();
    for name in progress.stage(&lab.name, stage.number()).honours {
        let mut designs = lab.costs.0.values().flat_map(|test| test.values());
        let label = if designs.any(|costs| costs.contains_key(&name)) {
            format!("beats our designs: {}", name.trim_end_matches(", ms"))
        } else if stage.tests().iter().any(|test| test.is_called(&name)) {
            // The test earned a star when this progress was saved, but it's now worth points.
            continue;
        } else {
            // Saved progress has a test's name with spaces.
            let star = stage.stars.iter().find(|star| star.is_called(&name));
            let title = star.and_then(|star| star.title.clone());
            title.unwrap_or_else(|| as_sentence(&name))
        };
        text += &format!("{:15}★ {}\n", "", style::visible(&label));
    }
    text
}

fn stage_line(
    workbook: &Workbook,
    progress: &Progress,
    lab: &Lab,
    stage: &Stage,
    is_current: bool,
) -> String {
    let state = if progress.is_done(&lab.name, stage) {
        paint(Color::Green, "done   ")
    } else if is_current {
        paint(Color::Bold, "current")
    } else {
        "       ".to_string()
    };
    let earned = standing::stage_points(workbook, progress, lab, stage).in_hundredths();
    let pencil = if stage.own_tests { " ✎" } else { "" };
    let digits = lab.stages.len().to_string().len();
    let title = format!("{:>digits$} {}{pencil}", stage.number(), stage.title);
    let mut text = format!(
        "    {state} {title:<33} {:>5} of {} points",
        earned.to_string(),
        stage.points()
    );

    if let Some(label) = workbook
        .catalogue
        .assignments
        .label(&lab.name, stage.number())
    {
        text += &format!("   {label}");
    }
    match progress.regressed_tests(&lab.name, stage).len() {
        0 if progress.is_unchecked(&lab.name, stage) => format!("{text}   has new tests"),
        0 => text,
        count => {
            let failing = format!("failing: {}", style::count(count, "test"));
            format!("{text}   {}", paint(Color::Red, &failing))
        }
    }
}

pub fn next(workbook: &Workbook) -> Result<(), Error> {
    match advance(workbook)? {
        Some(line) => print_wrapped(&format!("{line}\n")),
        None if !workbook.steps.is_empty() => style::put(&texts::course_finished()),
        None => {
            let totals = standing::totals(workbook, &standing::load(workbook)?);
            style::put(&format!("every stage is done: {totals}\n"));
        }
    }
    Ok(())
}

/// Moves to the next unfinished stage, wrapping around at the end, and returns a line that says so.
/// Returns `None` if there isn't one.
pub fn advance(workbook: &Workbook) -> Result<Option<String>, Error> {
    let progress = standing::load(workbook)?;
    let (lab, stage) = standing::current(workbook, &progress)?;
    // If the learner hasn't chosen a stage yet, don't skip the first unfinished one.
    if progress.current.is_none() && !progress.is_done(&lab.name, stage) {
        return set_current(workbook, lab, stage).map(Some);
    }
    match standing::following(workbook, &progress, lab, stage) {
        Some((lab, stage)) => set_current(workbook, lab, stage).map(Some),
        None => Ok(None),
    }
}

pub fn goto(workbook: &Workbook, args: &args::Goto) -> Result<(), Error> {
    let name = &args.lab;
    let lab = workbook.lab(name)?;
    let progress = standing::load(workbook)?;
    let stage = match &args.stage {
        Some(word) => workbook.stage(lab, word)?,
        None => first_unfinished(&progress, lab)?,
    };
    print_wrapped(&format!("{}\n", set_current(workbook, lab, stage)?));

    let is_new_to_lab = !progress.has_record(name, 1) && workbook.steps.is_empty();
    if is_new_to_lab && lab.route == Route::Guided {
        print_wrapped(&route::offer(workbook, name, Route::Whole).unwrap_or_default());
    }
    Ok(())
}

/// Returns the lab's first stage that isn't done, or its first stage if they all are.
pub fn first_unfinished<'l>(progress: &Progress, lab: &'l Lab) -> Result<&'l Stage, Error> {
    let name = &lab.name;
    lab.stages
        .iter()
        .find(|stage| !progress.is_done(name, stage))
        .or(lab.stages.first())
        .ok_or_else(|| Error::Usage(format!("the lab `{name}` has no stages yet")))
}

/// Saves `stage` as the current one, and returns a line that says where to find it.
pub fn set_current(workbook: &Workbook, lab: &Lab, stage: &Stage) -> Result<String, Error> {
    let id = StageId {
        lab: lab.name.clone(),
        stage: stage.number(),
    };
    standing::warn(Progress::update(workbook, |progress| {
        progress.current = Some(id);
    })?);

    Ok(format!(
        "now at {} {}: {} · {} · {}",
        lab.name,
        stage.number(),
        stage.title,
        standing::page(lab, stage),
        standing::files(lab, stage)
    ))
}
