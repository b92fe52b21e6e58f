//! Implements `cargo lab check` and `cargo lab release`, the commands for lab authors and CI.
//!
//! The checks test the labs themselves: each skeleton (the starter code) must fail its tests, each
//! reference solution must pass them, the tests must catch the mistakes that we plant, and the book
//! must agree with the code.
//!
//! A check prints its findings as it goes (see `output`), and returns `Ok(true)` if it passed.
//! After `Ok(false)`, the other checks still run. An `Err` means that the check couldn't be carried
//! out, and ends the command.
//!
//! Start with `whole_lab`, which is `cargo lab check LAB`, and `lab_files`, which is the part of it
//! that doesn't need a compiler. Most other subcommands have a module of the same name. The ones
//! that test modified copies of a reference build them with `program`.

mod anchors;
mod args;
mod chosen;
mod costs;
mod diffs;
mod foreign;
mod further;
mod generated;
mod hunts;
mod kills;
mod lab_files;
mod layout;
mod links;
mod mutants;
mod output;
mod program;
mod raw_markdown;
mod release;
mod routes;
mod scopes;
mod short;
mod spoilers;
mod stages;
mod tasks;
mod text;
mod traces;
mod variants;
mod whole_lab;
mod wrong;

pub use text::read_chapter;

use args::{Check, LabOptions};
use chosen::Chosen;
use lab::command_line::CommandLine;
use lab::error::Error;
use lab_core::names::{self, Named};
use lab_core::workbook::Workbook;
use output::report;
use std::time::Instant;

/// Runs `cargo lab check` or `cargo lab release`, and returns its exit code.
pub fn run(line: &CommandLine) -> Result<u8, Error> {
    let workbook = &Workbook::open()?;
    if line.command.name == "release" {
        return release::make::run(workbook, line).map(lab::error::code);
    }

    let check = line.read(Check::parse)?;
    if check.needs_reference() && lab::root::is_handed_out(&workbook.root) {
        return Err(Error::Usage(
            "this check needs a lab's reference solution and its bugs, and a handout has neither. \
             To test your code, run `cargo lab test`"
                .into(),
        ));
    }

    let targets = line.words.get(1..).unwrap_or_default();
    let chosen = || Chosen::new(workbook, targets);
    let chosen_stages = || Chosen::with_stages(workbook, targets);
    let ok = match check {
        Check::Labs(options) => check_labs(workbook, &options),
        Check::Files { write } => check_files(workbook, write),
        Check::Links => links::check(workbook),
        Check::Generated { write } => generated::check_all(workbook, write),
        Check::Release { write } => release::check(workbook, write),
        Check::Stages => stages::check(workbook, &chosen_stages()?),
        Check::Tasks => tasks::check(workbook, &chosen_stages()?),
        Check::Short => short::check(workbook, &chosen()?),
        Check::Hunts => hunts::check(workbook, &chosen()?),
        Check::Mutants => mutants::check(workbook, &chosen()?),
        Check::Further { seeds } => further::check(workbook, &chosen()?, seeds),
        Check::Foreign { seeds, screens } => {
            foreign::check(workbook, &chosen()?, seeds, screens.as_deref())
        }
        Check::Variants { seeds } => variants::check(workbook, &chosen()?, seeds),
    }?;
    Ok(lab::error::code(ok))
}

/// Checks the lab that `options` names, or else every lab and the files that they share.
fn check_labs(workbook: &Workbook, options: &LabOptions) -> Result<bool, Error> {
    let only = options
        .lab
        .as_ref()
        .map(|name| names::find(workbook, name).map(Named::whole_lab))
        .transpose()?;

    let mut ok = true;
    for lab in &workbook.labs {
        if only.is_none_or(|only| only.name == lab.name) {
            let start = Instant::now();
            let lab_ok = whole_lab::check(workbook, lab, options)?;
            let seconds = start.elapsed().as_secs_f64();
            ok &= report(lab_ok, "lab", &format!("{}: {seconds:.0} s", lab.name));
        }
    }
    if only.is_none() {
        ok &= check_shared_files(workbook)?;
    }
    Ok(ok)
}

/// Runs every check that doesn't need a compiler.
fn check_files(workbook: &Workbook, write: bool) -> Result<bool, Error> {
    let mut ok = true;
    for lab in &workbook.labs {
        ok &= lab_files::check(workbook, lab, write)?;
        ok &= lab_files::check_skeleton(workbook, lab, write)?;
    }
    ok &= check_shared_files(workbook)?;
    Ok(ok)
}

/// Checks the book and the release lists, which don't belong to any one lab.
fn check_shared_files(workbook: &Workbook) -> Result<bool, Error> {
    let mut ok = links::check(workbook)?;
    ok &= spoilers::check(workbook)?;
    ok &= release::check_between_releases(workbook)?;
    Ok(ok)
}
