//! Checks that the referee stays silent in every run of every correct solution that we have.

use crate::chosen::Chosen;
use crate::foreign;
use crate::output::report;
use crate::program::{Builds, not_passed};
use lab_base::error::Error;
use lab_base::style;
use lab_core::build::scratch::Scratch;
use lab_core::run::testing::{Referee, Settings};
use lab_core::workbook::manifest::{Lab, Stage};
use lab_core::workbook::verdict::StageResult;
use lab_core::workbook::{Workbook, bugs};
use lab_source::route::{self, Route};
use lab_source::skeleton::Sources;

struct Solution {
    id: String,
    sources: Result<Sources, String>,
    /// The last stage that it solves, unless it solves all of them.
    last_stage: Option<u32>,
}

/// Audits the chosen solutions: `guided-route` and `whole-route` are ours, and the others are the
/// variants and the foreign solutions. `seeds` overrides the number of seeds per random test.
pub fn check(workbook: &Workbook, chosen: &Chosen<'_>, seeds: Option<u64>) -> Result<bool, Error> {
    let settings = Settings {
        seeds,
        referee: Referee::Audits,
        ..Settings::default()
    };

    let mut ok = true;
    for lab in &chosen.labs {
        if super::rules::read(workbook, lab)?.is_empty() {
            style::put(&format!("{}: there is no referee\n", lab.name));
            continue;
        }
        let scratch = Scratch::open(workbook, &lab.name)?;
        let mut solutions = read_solutions(workbook, lab, scratch.reference())?;
        chosen.require_found(solutions.iter().map(|solution| solution.id.as_str()))?;
        solutions.retain(|solution| chosen.includes(&solution.id));

        let copies = solutions.iter().map(|solution| solution.sources.clone());
        let builds = Builds::new(&scratch, lab, copies)?;
        for (index, solution) in solutions.iter().enumerate() {
            let is_solved = |stage: &&Stage| {
                solution
                    .last_stage
                    .is_none_or(|last| stage.number() <= last)
            };
            let stages: Vec<&Stage> = lab.stages.iter().filter(is_solved).collect();
            ok &= match builds.program(index)? {
                Ok(program) => report_results(&solution.id, &program.run(&stages, &settings)?),
                Err(err) => report(false, "audit", &format!("{}: {err}", solution.id)),
            };
        }
    }
    Ok(ok)
}

fn read_solutions(
    workbook: &Workbook,
    lab: &Lab,
    guided: &Sources,
) -> Result<Vec<Solution>, Error> {
    let whole = workbook.reference(&workbook.read_lab(&lab.name, Route::Whole)?)?;
    let mut complete = vec![
        ("guided-route".into(), guided.clone()),
        ("whole-route".into(), whole),
    ];
    for solution in foreign::read_all(workbook, lab)? {
        complete.push((solution.name, route::overlay(guided, solution.files)));
    }

    let complete = complete.into_iter().map(|(id, sources)| Solution {
        id,
        sources: Ok(sources),
        last_stage: None,
    });
    let variants = bugs::read_variants(workbook, lab)?
        .into_iter()
        .map(|variant| Solution {
            sources: variant.sources(guided),
            id: variant.id,
            last_stage: variant.last_stage,
        });
    Ok(complete.chain(variants).collect())
}

/// In an audit, a finding fails its test, and becomes that test's message.
fn report_results(id: &str, results: &[StageResult]) -> bool {
    let failed = not_passed(results.iter().flat_map(StageResult::all));
    for test in &failed {
        style::put(&format!("{id}, {}: {}\n", test.name, test.message));
    }

    let message = if failed.is_empty() {
        let count = results.iter().flat_map(StageResult::all).count();
        format!("{id}: the referee finds nothing in {count} tests")
    } else {
        format!("{id}: {} didn't pass", style::count(failed.len(), "test"))
    };
    report(failed.is_empty(), "audit", &message)
}
