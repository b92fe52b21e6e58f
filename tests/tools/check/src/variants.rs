//! Checks that the tests accept a lab's variants, which are correct solutions that differ from the
//! reference.

use crate::chosen::Chosen;
use crate::output::{report, summarize};
use crate::program::{BuildResult, Builds, not_passed};
use lab_base::error::Error;
use lab_core::build::scratch::Scratch;
use lab_core::run::testing::Settings;
use lab_core::workbook::Workbook;
use lab_core::workbook::bugs::{self, Variant};
use lab_core::workbook::manifest::Stage;
use lab_core::workbook::verdict::StageResult;

/// Runs `cargo lab check variants`. `seeds` overrides the number of seeds per random test.
pub fn check(workbook: &Workbook, chosen: &Chosen<'_>, seeds: Option<u64>) -> Result<bool, Error> {
    let mut ok = true;
    for lab in &chosen.labs {
        let mut variants = bugs::read_variants(workbook, lab)?;
        variants.retain(|variant| chosen.includes(&variant.id));
        chosen.require_found(variants.iter().map(|variant| variant.id.as_str()))?;

        let scratch = Scratch::open(workbook, &lab.name)?;
        let copies = variants
            .iter()
            .map(|variant| variant.sources(scratch.reference()));
        let builds = Builds::new(&scratch, lab, copies)?;
        for (index, variant) in variants.iter().enumerate() {
            ok &= check_variant(builds.program(index)?, variant, seeds)?;
        }
    }
    Ok(ok)
}

/// Checks that `variant` passes every stage that it claims to solve.
pub fn check_variant(
    program: BuildResult<'_>,
    variant: &Variant,
    seeds: Option<u64>,
) -> Result<bool, Error> {
    let program = program.map_err(|err| format!("{err} ({})", variant.file.display()));
    check_solution(program, &variant.id, variant.last_stage, seeds)
}

/// Checks that the solution `id` passes every test, even the optional ones, up to and including
/// `last_stage`. `None` means all stages.
pub fn check_solution(
    program: BuildResult<'_>,
    id: &str,
    last_stage: Option<u32>,
    seeds: Option<u64>,
) -> Result<bool, Error> {
    let program = match program {
        Ok(program) => program,
        Err(err) => return Ok(report(false, "variant", &format!("{id}: {err}"))),
    };

    let stages: Vec<&Stage> = program
        .lab
        .stages
        .iter()
        .filter(|stage| last_stage.is_none_or(|last| stage.number() <= last))
        .collect();
    let settings = Settings {
        seeds,
        ..Settings::default()
    };
    let results = program.run(&stages, &settings)?;

    let failed = not_passed(results.iter().flat_map(StageResult::all));
    let message = if failed.is_empty() {
        let up_to = last_stage.map_or_default(|last| format!(" up to {last}"));
        let over = seeds.map_or_default(|n| format!(", over {n} seeds per random test"));
        format!("{id}: another correct solution passes every stage{up_to}{over}")
    } else {
        format!("{id}: a correct solution fails: {}", summarize(&failed))
    };
    Ok(report(failed.is_empty(), "variant", &message))
}
