//! `cargo lab route` shows or switches a lab's route. [`lab_source::route`] has the design.

use crate::{args, list};
use lab_base::error::Error;
use lab_base::portable::read_text;
use lab_core::report::readable::print_wrapped;
use lab_core::short::LEAVE;
use lab_core::source::learner_sources;
use lab_core::workbook::manifest::{Lab, WHOLE_INTRODUCTION};
use lab_core::workbook::{Workbook, results, standing};
use lab_source::modules::LIBRARY;
use lab_source::route::Route;
use lab_source::skeleton;
use std::path::{Path, PathBuf};

pub fn command(workbook: &Workbook, args: &args::Route) -> Result<(), Error> {
    let lab = workbook.lab(&args.lab)?;
    let name = &lab.name;
    if !lab.has_routes() {
        return Err(only_one_route(workbook, lab));
    }

    let Some(route) = args.route.filter(|route| *route != lab.route) else {
        let current = lab.route;
        print_wrapped(&format!("{name} is on the {current} route\n"));
        print_wrapped(&offer(workbook, lab).unwrap_or_default());
        return Ok(());
    };
    if !workbook.steps.is_empty() {
        return Err(Error::Usage(format!(
            "the short course only has the guided route. To leave it, run {LEAVE}"
        )));
    }

    switch(workbook, lab, route)?;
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

/// Returns a line that says how to take the lab's other route, if this workbook has it.
pub fn offer(workbook: &Workbook, lab: &Lab) -> Option<String> {
    let other = lab.route.other();
    other.switch_on(&starter_library(workbook, lab).ok()?)?;
    let purpose = match other {
        Route::Guided => "To fill in the key functions of our code instead",
        Route::Whole => "To write all of it yourself, from an empty file",
    };
    Some(format!(
        "{purpose}, run `cargo lab route {} {other}`.\n",
        lab.name
    ))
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

fn starter_library(workbook: &Workbook, lab: &Lab) -> Result<String, Error> {
    let file = workbook.solution_folder(&lab.name).join(LIBRARY);
    read_text(&file)
}

/// Rewrites the learner's `lib.rs`, after restoring any of the route's files that they deleted.
fn switch(workbook: &Workbook, lab: &Lab, route: Route) -> Result<(), Error> {
    let name = &lab.name;
    if route.switch_on(&starter_library(workbook, lab)?).is_none() {
        return Err(Error::Usage(format!(
            "your course has assigned the {} route of `{name}`",
            lab.route
        )));
    }

    workbook.require_lib(name)?;
    let dir = workbook.lab_folder(name);
    let file = dir.join(LIBRARY);
    let library = read_text(&file)?;
    // With only one of the two blocks, both routes would end up being compiled.
    let has_way_back = |switched: &String| lab.route.switch_on(switched).is_some();
    let Some(switched) = route.switch_on(&library).filter(has_way_back) else {
        return Err(Error::Usage(format!(
            "labs/{name}/{LIBRARY} is missing some of the `route:` comments that mark each \
             route's modules. Copy them from solutions/{name}/{LIBRARY}, and try again"
        )));
    };

    let remove_others = false;
    let mut missing = skeleton::derive(&workbook.solution_folder(name))?;
    let own_files = route.own_files(&missing);
    let exists = |path: &Path| dir.join(path).exists() || dir.join(as_mod_rs(path)).exists();
    missing.retain(|path, _| own_files.contains(path) && !exists(path));
    learner_sources::write(&dir, &learner_sources::to_files(&missing), remove_others)?;

    let library = [(LIBRARY.into(), switched.into_bytes())].into();
    learner_sources::write(&dir, &library, remove_others)
}

/// Returns `src/whole/mod.rs` for `src/whole.rs`.
fn as_mod_rs(path: &Path) -> PathBuf {
    path.with_extension("").join("mod.rs")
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
