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

// Only the runner's own programs use this library.
#![allow(missing_docs)]

mod anchors;
mod args;
mod chosen;
mod costs;
mod diffs;
mod foreign;
mod further;
mod generated;
mod hunts;
mod invariants;
mod kills;
mod lab_files;
mod layout;
mod links;
mod mutants;
mod output;
mod program;
mod raw_markdown;
mod referee;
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

pub use args::CommandLine;
pub use text::read_chapter;

use args::{Check, LabOptions, Targets};
use chosen::Chosen;
use lab_base::error::Error;
use lab_core::names::{self, Named};
use lab_core::workbook::Workbook;
use output::report;
use std::ffi::OsString;
use std::time::Instant;

/// Runs `cargo lab check` or `cargo lab release`, and returns its exit code.
pub fn run(arguments: &[OsString]) -> Result<u8, Error> {
    let line = lab_core::program::parse(arguments);
    let workbook = &Workbook::open()?;
    let (check, labs) = match line {
        CommandLine::Check { check, labs } => (check, labs),
        CommandLine::Release { version } => {
            return release::make::run(workbook, &version).map(lab_base::error::code);
        }
    };
    let needs_reference = !check.as_ref().is_some_and(Check::works_in_handout);
    if needs_reference && lab_base::root::is_handed_out(&workbook.root) {
        return Err(Error::Usage(
            "this check needs a lab's reference solution and its bugs, and a handout has neither. \
             To test your code, run `cargo lab test`"
                .into(),
        ));
    }

    let ok = match check {
        None => check_labs(workbook, &labs),
        Some(check) => run_check(workbook, check),
    }?;
    Ok(lab_base::error::code(ok))
}

fn run_check(workbook: &Workbook, check: Check) -> Result<bool, Error> {
    let chosen = |targets: &Targets| Chosen::new(workbook, &targets.words);
    let chosen_stages = |targets: &Targets| Chosen::with_stages(workbook, &targets.words);
    match check {
        Check::Files(args) => check_files(workbook, args.write),
        Check::Links => links::check(workbook),
        Check::Generated(args) => generated::check_all(workbook, args.write),
        Check::Release(args) => release::check(workbook, args.write),
        Check::Stages(targets) => stages::check(workbook, &chosen_stages(&targets)?),
        Check::Tasks(targets) => tasks::check(workbook, &chosen_stages(&targets)?),
        Check::Short(targets) => short::check(workbook, &chosen(&targets)?),
        Check::Hunts(targets) => hunts::check(workbook, &chosen(&targets)?),
        Check::Mutants(targets) => mutants::check(workbook, &chosen(&targets)?),
        Check::Further(args) => further::check(workbook, &chosen(&args.targets)?, args.seeds),
        Check::Foreign {
            targets: args,
            screens,
        } => foreign::check(
            workbook,
            &chosen(&args.targets)?,
            args.seeds,
            screens.as_deref(),
        ),
        Check::Referee(targets) => referee::check(workbook, &chosen(&targets)?),
        Check::Silence(args) => {
            referee::audit::check(workbook, &chosen(&args.targets)?, args.seeds)
        }
        Check::Variants(args) => variants::check(workbook, &chosen(&args.targets)?, args.seeds),
    }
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
