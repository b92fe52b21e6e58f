//! Implements `cargo lab check LAB`, which runs a lab's tests on several versions of its code. They
//! must fail on the skeleton (the starter code) and with each planted bug, and pass on the
//! reference solution and its correct variants.

use crate::args::LabOptions;
use crate::costs::Measurements;
use crate::output::{report, summarize};
use crate::program::{BuildResult, Builds, not_passed};
use crate::traces::Traces;
use crate::{further, kills, lab_files, routes, scopes, variants};
use lab_base::error::Error;
use lab_core::build::scratch::Scratch;
use lab_core::workbook::manifest::Lab;
use lab_core::workbook::verdict::{StageResult, TestResult, Verdict};
use lab_core::workbook::{Workbook, bugs};
use lab_source::skeleton;

// Indexes into the lab's `Builds`. The bugs are followed by the variants, the further wrong
// solutions, and the whole route's copies.
const SKELETON: usize = 0;
const REFERENCE: usize = 1;
const FIRST_BUG: usize = 2;

/// Checks one lab. If the reference fails a test, the remaining checks are skipped.
pub fn check(workbook: &Workbook, lab: &Lab, options: &LabOptions) -> Result<bool, Error> {
    // Report unreadable files before spending time on a build.
    let mut ok = lab_files::check(workbook, lab, options.write)?;
    let bugs = bugs::read_bugs(&workbook.graded_folder(&lab.name), lab)?;
    let variants = bugs::read_variants(workbook, lab)?;
    let sample = if options.sample {
        further::sample(workbook, lab)?
    } else {
        Vec::new()
    };
    let skeleton_is_current = lab_files::check_skeleton(workbook, lab, options.write)?;
    ok &= skeleton_is_current;

    let scratch = Scratch::open(workbook, &lab.name)?;
    let original = scratch.reference();
    let skeleton = skeleton::derive_sources(original, &workbook.solution_folder(&lab.name))?;
    let copies = [Ok(skeleton), Ok(original.clone())]
        .into_iter()
        .chain(bugs.iter().map(|bug| scratch.patched(&bug.patch)))
        .chain(variants.iter().map(|variant| variant.sources(original)))
        .chain(sample.iter().map(|wrong| wrong.apply(original)))
        .chain(routes::copies(workbook, lab)?.into_iter().map(Ok));
    let builds = Builds::new(&scratch, lab, copies)?;
    let first_variant = FIRST_BUG + bugs.len();
    let first_further = first_variant + variants.len();
    let whole_starter = first_further + sample.len();

    if skeleton_is_current {
        ok &= check_skeleton_fails(builds.program(SKELETON)?, &lab.name)?;
    }
    let reference = builds.reference(workbook, REFERENCE)?;
    let results = reference.run_all()?;
    if !check_reference_passes(&results, lab) {
        return Ok(false);
    }
    ok &= scopes::check(workbook, lab)?;
    if lab.has_routes() {
        let name = format!("{}, whole route", lab.name);
        ok &= check_skeleton_fails(builds.program(whole_starter)?, &name)?;
        ok &= variants::check_solution(builds.program(whole_starter + 1)?, &name, None, None)?;
    }

    let mut copies_ok = true;
    let mut traces = Traces::new(workbook, reference, options.write);
    for (index, bug) in (FIRST_BUG..).zip(&bugs) {
        copies_ok &= kills::check_bug(builds.program(index)?, bug, options.seeds, &mut traces)?;
    }
    copies_ok &= traces.finish()?;

    // `--write` and `--sample` have to prove that each variant passes the runs that a learner gets.
    let variant_seeds = options.seeds.filter(|_| !options.write && !options.sample);
    let mut costs = Measurements::new(lab, &results);
    for (index, variant) in (first_variant..).zip(&variants) {
        let program = builds.program(index)?;
        if let Ok(program) = &program {
            costs.measure(&variant.id, program)?;
        }
        copies_ok &= variants::check_variant(program, variant, variant_seeds)?;
    }
    let totals = format!(
        "{}: {} bugs, {} correct variants",
        lab.name,
        bugs.len(),
        variants.len()
    );
    ok &= report(copies_ok, "bugs", &totals);
    ok &= costs.finish(workbook, options.write)?;

    if !sample.is_empty() {
        ok &= further::check_caught(lab, &sample, original, &builds, first_further, None)?;
    }
    Ok(ok)
}

/// Checks that the skeleton compiles, and doesn't pass any required test.
fn check_skeleton_fails(skeleton: BuildResult<'_>, name: &str) -> Result<bool, Error> {
    let results = match skeleton {
        Ok(program) => program.run_all()?,
        Err(err) => return Ok(report(false, "red", &format!("{name}: {err}"))),
    };
    let tests = || results.iter().flat_map(|stage| &stage.tests);

    let unexpected: Vec<&TestResult> = tests()
        .filter(|test| matches!(test.verdict, Verdict::Passed | Verdict::NotBuilt))
        .collect();
    let message = if unexpected.is_empty() {
        let todo = tests().filter(|test| test.verdict == Verdict::Todo).count();
        format!(
            "{name}: {} tests, none passes untouched ({todo} to do)",
            tests().count()
        )
    } else {
        format!("{name}: on the skeleton {}", summarize(&unexpected))
    };
    Ok(report(unexpected.is_empty(), "red", &message))
}

fn check_reference_passes(results: &[StageResult], lab: &Lab) -> bool {
    let tests = || results.iter().flat_map(StageResult::all);
    let failed = not_passed(tests());
    let message = if failed.is_empty() {
        let seconds: f64 = tests().map(|test| test.seconds).sum();
        format!(
            "{}: {} tests pass on the reference ({seconds:.1} s)",
            lab.name,
            tests().count()
        )
    } else {
        format!("{}: on the reference {}", lab.name, summarize(&failed))
    };
    report(failed.is_empty(), "green", &message)
}
