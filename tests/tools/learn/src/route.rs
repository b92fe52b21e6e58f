//! `cargo lab route` shows or switches a lab's route. [`lab_source::route`] has the design.

use crate::{args, list};
use lab_base::error::Error;
use lab_base::portable::read_text;
use lab_core::names;
use lab_core::report::readable::print_wrapped;
use lab_core::short::{self, LEAVE};
use lab_core::source::learner_sources;
use lab_core::workbook::manifest::{Lab, WHOLE_INTRODUCTION};
use lab_core::workbook::{Workbook, results, standing, unknown_route};
use lab_source::modules::{LIBRARY, as_mod_rs};
use lab_source::route::{Route, block, ownership};
use lab_source::skeleton;
use std::path::Path;

/// Opens a workbook of its own, which also has the labs whose route we can't tell.
pub fn command(args: &args::Route) -> Result<(), Error> {
    let workbook = &Workbook::open()?;
    let lab = names::find_for_learner(workbook, &args.lab)?.lab;
    let name = &lab.name;
    if !lab.has_routes() {
        return Err(only_one_route(workbook, lab));
    }

    let current = workbook.learners_route(lab);
    let Some(route) = args.route.filter(|route| Some(*route) != current) else {
        let current = current.ok_or_else(|| unknown_route(name))?;
        print_wrapped(&format!("{name} is on the {current} route\n"));
        print_wrapped(&offer(workbook, name, current.other()).unwrap_or_default());
        return Ok(());
    };
    let has_lent_code = |lab| !short::lent(workbook, lab).is_empty();
    if route == Route::Whole && workbook.labs.iter().any(has_lent_code) {
        return Err(Error::Usage(format!(
            "the short course only has the guided route. To leave it, run {LEAVE}"
        )));
    }

    switch(workbook, name, route)?;
    print_wrapped(&format!(
        "{name} is now on the {route} route. Your code and points from the {} route are kept for \
         when you switch back.\n",
        route.other()
    ));
    if route == Route::Whole {
        print_wrapped(&format!(
            "Start by reading book/src/{name}/{WHOLE_INTRODUCTION}.\n"
        ));
    }
    go_to_open_stage(name)
}

/// Returns a line that says how to take `route`, if this workbook has it for `lab`.
pub fn offer(workbook: &Workbook, lab: &str, route: Route) -> Option<String> {
    block::find(&workbook.starter_library(lab).ok()?, route)?;
    let purpose = match route {
        Route::Guided => "To fill in the key functions of our code instead",
        Route::Whole => "To write all of it yourself, from an empty file",
    };
    Some(format!("{purpose}, run `cargo lab route {lab} {route}`.\n"))
}

fn only_one_route(workbook: &Workbook, lab: &Lab) -> Error {
    let others: Vec<&str> = workbook
        .labs
        .iter()
        .filter(|other| other.has_routes())
        .map(|other| other.name.as_str())
        .collect();
    let mut message = format!("`{}` only has one route", lab.name);
    if !others.is_empty() {
        message += &format!(". These labs have two: {}", others.join(", "));
    }
    Error::Usage(message)
}

/// Rewrites the learner's `lib.rs`, after restoring any of the route's files that they deleted.
fn switch(workbook: &Workbook, name: &str, route: Route) -> Result<(), Error> {
    let starter = &workbook.starter_library(name)?;
    if block::find(starter, route).is_none() {
        return Err(Error::Usage(format!(
            "your course has assigned the {} route of `{name}`",
            route.other()
        )));
    }

    let dir = workbook.lab_folder(name);
    let file = dir.join(LIBRARY);
    let yours = if file.exists() {
        read_text(&file)?
    } else {
        String::new()
    };
    let is_blank = yours.trim().is_empty();
    let switched = switched_library(if is_blank { starter } else { &yours }, starter, route)
        .map_err(|problem| Error::Usage(format!("labs/{name}/{LIBRARY} {problem}")))?;
    if is_blank {
        print_wrapped(&format!(
            "labs/{name}/{LIBRARY} was missing or empty, so we've restored ours. If you had added \
             any modules, declare them again.\n"
        ));
    }

    let remove_others = false;
    let mut missing = route.select(skeleton::derive(&workbook.solution_folder(name))?);
    let declared = ownership::used_by(&switched, &missing);
    let exists = |path: &Path| dir.join(path).exists() || dir.join(as_mod_rs(path)).exists();
    missing.retain(|path, _| declared.contains(path) && !exists(path));
    learner_sources::write(&dir, &learner_sources::to_files(&missing), remove_others)?;

    let library = [(LIBRARY.into(), switched.into_bytes())].into();
    learner_sources::write(&dir, &library, remove_others)
}

/// Returns `yours` with only `route` on. The error says what the learner has to change first, in a
/// sentence that starts with the file's name.
fn switched_library(yours: &str, starter: &str, route: Route) -> Result<String, String> {
    let other = route.other();
    let has_block = |route| block::find(yours, route).is_some();

    // We can't turn a route off without its markers. If we don't recognize any of the modules, we
    // take the learner's word that they're on `route`.
    let mut in_use = Route::candidates(yours, starter);
    if in_use.is_empty() {
        in_use.push(route);
    }
    let unmarked = in_use.into_iter().find(|route| !has_block(*route));
    if let Some(unmarked) = unmarked {
        return Err(format!(
            "doesn't mark the {unmarked} route's `mod` and `use` lines. Add the line `// route: \
             {unmarked}` above them and `// route: end` below them, and try again"
        ));
    }

    let code = block::code(yours, other);
    if code.matches("/*").count() != code.matches("*/").count() {
        return Err(format!(
            "has an unmatched `/*` or `*/` among the {other} route's lines, so we can't turn them \
             into a comment. Remove it, and try again"
        ));
    }

    let library = if has_block(route) {
        yours.to_string()
    } else {
        block::copy(starter, yours, route)
    };
    route
        .switch_on(&library)
        .filter(|switched| Route::detect(switched, starter) == Some(route))
        .ok_or_else(|| {
            format!(
                "still declares the {other} route's modules when that route's block is off. \
                 Remove the extra `mod` lines, and try again"
            )
        })
}

/// Moves to the first stage that isn't done on the lab's new route.
fn go_to_open_stage(name: &str) -> Result<(), Error> {
    let workbook = &Workbook::open()?.on_learners_routes();
    let lab = workbook.lab(name)?;
    let progress = standing::load(workbook)?;
    let stage = list::first_unfinished(&progress, lab)?;

    // The book would otherwise show the other route's results.
    results::publish(workbook, lab, Some(stage), &[], &progress)?;
    print_wrapped(&format!("{}\n", list::set_current(workbook, lab, stage)?));
    Ok(())
}
