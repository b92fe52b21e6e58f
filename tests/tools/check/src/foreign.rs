//! Implements `cargo lab check foreign`, which tries a lab's tests on code that they weren't
//! written for.
//!
//! The tests were tuned on our own solutions, so catching our own mistakes says little about a
//! learner's. A foreign solution was written from the chapters alone, and its mistakes were planted
//! without looking at the tests.
//!
//! Each one is a directory `foreign` or `foreign-NAME` in `tests/proofs/labs/LAB`. Its Markdown
//! files list the mistakes, in the format of [`wrong`].

mod probe;
mod reports;

use crate::chosen::Chosen;
use crate::kills::Mutant;
use crate::output::report;
use crate::program::{Builds, NEVER_CANCEL};
use crate::variants;
use crate::wrong::{self, WrongSolution};
use lab_base::build_folder;
use lab_base::error::Error;
use lab_base::style;
use lab_core::build::scratch::Scratch;
use lab_core::run::regressions::{self, best_failure};
use lab_core::run::testing::Settings;
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::Lab;
use lab_core::workbook::points::Points;
use lab_core::workbook::verdict::{TestResult, Verdict};
use lab_learn::Replayer;
use lab_source::skeleton::{self, Sources};
use reports::Reports;
use std::fs;
use std::iter::once;
use std::path::Path;
use std::slice;

/// The ID that selects the solution itself on the command line, instead of one of its mistakes.
const UNMODIFIED_ID: &str = "right";
/// How many of a lab's mistakes have to be caught for the check to pass.
const MIN_CAUGHT_PERCENT: usize = 95;

pub struct ForeignSolution {
    /// The name of its directory.
    pub name: String,
    /// The source files, which replace the reference's.
    pub files: Sources,
    mistakes: Vec<WrongSolution>,
}

/// Reads the lab's foreign solutions, sorted by name.
pub fn read_all(workbook: &Workbook, lab: &Lab) -> Result<Vec<ForeignSolution>, Error> {
    let proofs = workbook.proofs_folder(&lab.name);
    if !proofs.is_dir() {
        return Ok(Vec::new());
    }

    let mut names = Vec::new();
    for entry in fs::read_dir(&proofs).map_err(Error::file("read", &proofs))? {
        let entry = entry.map_err(Error::file("read", &proofs))?;
        let name = entry.file_name().to_string_lossy().into_owned();
        if entry.path().is_dir() && (name == "foreign" || name.starts_with("foreign-")) {
            names.push(name);
        }
    }
    names.sort();
    names
        .into_iter()
        .map(|name| read(&proofs, name, lab))
        .collect()
}

fn read(proofs: &Path, name: String, lab: &Lab) -> Result<ForeignSolution, Error> {
    let dir = proofs.join(&name);
    let mut files = Sources::new();
    let mut mistakes = Vec::new();
    for (path, text) in skeleton::read_as_sources(&dir)? {
        if path.extension().is_some_and(|ext| ext == "md") {
            let file = dir.join(path.file_name().unwrap_or_default());
            mistakes.extend(wrong::parse_for_lab(&text, &file, lab)?);
        } else {
            files.insert(path, text);
        }
    }
    Ok(ForeignSolution {
        name,
        files,
        mistakes,
    })
}

/// Checks that each mistake still applies to its solution, without building anything.
pub fn check_diffs(workbook: &Workbook, lab: &Lab) -> Result<bool, Error> {
    let mut ok = true;
    for solution in read_all(workbook, lab)? {
        let first_error = solution.mistakes.iter().find_map(|mistake| {
            let err = mistake.apply(&solution.files).err()?;
            Some(format!("{}: {err}", mistake.id))
        });
        let all_apply = first_error.is_none();
        let message = first_error
            .unwrap_or_else(|| format!("{}: {} mistakes apply", lab.name, solution.mistakes.len()));
        ok &= report(all_apply, &solution.name, &message);
    }
    Ok(ok)
}

/// Checks that the chosen foreign solutions pass, and that enough of their mistakes are caught.
/// What a learner would see of each mistake is saved in the directory `screens`.
pub fn check(
    workbook: &Workbook,
    chosen: &Chosen<'_>,
    seeds: Option<u64>,
    screens: Option<&Path>,
) -> Result<bool, Error> {
    let failures = build_folder::for_workbook(&workbook.root).join("foreign-failures");
    fs::create_dir_all(&failures).map_err(Error::file("create", &failures))?;
    let settings = Settings {
        seeds,
        failures: Some(failures),
        // A learner sees the simplest of all the failures, so a screen needs every test to run.
        fail_fast: screens.is_none(),
        ..Settings::default()
    };

    let mut ok = true;
    for lab in &chosen.labs {
        let solutions = read_all(workbook, lab)?;
        if solutions.is_empty() {
            style::put(&format!("{}: there is no foreign solution\n", lab.name));
            continue;
        }
        let ids = solutions
            .iter()
            .flat_map(|solution| &solution.mistakes)
            .map(|mistake| mistake.id.as_str());
        chosen.require_found(ids.chain([UNMODIFIED_ID]))?;

        let mut tally = Tally {
            reports: Reports::new(screens.map(|dir| dir.join(&lab.name))),
            ..Tally::default()
        };
        for solution in solutions {
            let is_chosen = |mistake: &WrongSolution| chosen.includes(&mistake.id);
            if chosen.includes(UNMODIFIED_ID) || solution.mistakes.iter().any(is_chosen) {
                ok &= check_one(workbook, lab, solution, chosen, &settings, &mut tally)?;
            }
        }
        ok &= tally.report(lab);
        style::put(&tally.reports.summary());
    }
    Ok(ok)
}

/// Checks that the solution passes and that its mistakes compile. Whether they're caught is only
/// recorded in `tally`.
fn check_one(
    workbook: &Workbook,
    lab: &Lab,
    solution: ForeignSolution,
    chosen: &Chosen<'_>,
    settings: &Settings,
    tally: &mut Tally,
) -> Result<bool, Error> {
    let scratch = Scratch::open(workbook, &lab.name)?.with_files(solution.files);
    let original = scratch.reference();
    // Compile every mistake, so that choosing a different one next time doesn't need a new build.
    let with_mistakes = solution
        .mistakes
        .iter()
        .map(|mistake| Ok(probe::with_probes(original, mistake.apply(original)?)));
    let copies = once(Ok(original.clone())).chain(with_mistakes);
    let builds = Builds::new(&scratch, lab, copies)?;

    let mut ok = true;
    if chosen.includes(UNMODIFIED_ID) {
        ok &= variants::check_solution(builds.program(0)?, &solution.name, None, settings.seeds)?;
    }
    for (index, mistake) in (1..).zip(&solution.mistakes) {
        if !chosen.includes(&mistake.id) {
            continue;
        }
        let outcome = match builds.program(index)? {
            Ok(program) => {
                let mutant = Mutant::new(program, mistake.stage);
                tally.try_to_catch(workbook, &mutant, mistake, settings)?
            }
            Err(err) => {
                ok = false;
                format!("DOES NOT APPLY OR COMPILE ({err})")
            }
        };
        style::put(&format!("{} {outcome}: {}\n", mistake.id, mistake.title));
    }
    Ok(ok)
}

/// What happened to one lab's mistakes.
#[derive(Default)]
struct Tally {
    caught: usize,
    /// The IDs of the mistakes that cost no points.
    survivors: Vec<String>,
    reports: Reports,
}

impl Tally {
    /// Runs the mistake's stage the way a learner would, and then the stages that it builds on,
    /// until a test fails. Records the outcome, and returns a description of it.
    fn try_to_catch(
        &mut self,
        workbook: &Workbook,
        mutant: &Mutant<'_>,
        mistake: &WrongSolution,
        settings: &Settings,
    ) -> Result<String, Error> {
        // A test that's missing, inconclusive or was stopped hasn't caught anything. Neither has one
        // that leaves the mistake all of its points, such as a star.
        let caught_it = |test: &&TestResult| {
            matches!(test.verdict, Verdict::Failed | Verdict::Panicked)
                && test.max > Points::default()
        };
        for stage in mutant.stages.iter().rev().copied() {
            let replayer = Replayer {
                workbook,
                lab: mutant.program.lab,
                stage,
                package: &mutant.program.package,
                built: &mutant.program.built,
                cancel: &NEVER_CANCEL,
            };
            let result = replayer.run(settings)?;
            let failure = best_failure(slice::from_ref(&result)).map(|(_, test)| test);
            let Some(test) = failure.filter(caught_it) else {
                continue;
            };

            self.caught += 1;
            let faults = style::count(regressions::fault_count(test), "fault");
            let outcome = format!(
                "caught by {} ({}, {faults}, {:.1} s)",
                test.name, test.invariant, test.seconds
            );
            self.reports.add(&mistake.id, &replayer, result, settings)?;
            return Ok(outcome);
        }
        self.survivors.push(mistake.id.clone());
        Ok("SURVIVED".into())
    }

    /// Prints the totals, and returns true if enough mistakes were caught.
    fn report(&self, lab: &Lab) -> bool {
        let caught = self.caught;
        let total = caught + self.survivors.len();
        if total == 0 {
            return true;
        }

        let mut message = format!("{}: {caught} of {total} mistakes are caught", lab.name);
        if caught < total {
            message += &format!("; not caught: {}", self.survivors.join(", "));
        }
        let caught_enough = 100 * caught >= MIN_CAUGHT_PERCENT * total;
        report(caught_enough, "foreign", &message)
    }
}
