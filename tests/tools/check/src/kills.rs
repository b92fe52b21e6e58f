//! Checks that each bug is killed by a deterministic test of its stage: a script, the explorer, or a unit test if the stage has
//! only pure functions.

use super::costs::Measured;
use super::traces::Traces;
use super::{Chosen, report};
use lab::error::Error;
use lab::skeleton::Sources;
use lab::style;
use lab_core::build::cargo::{Built, Package};
use lab_core::run::testing::{self, Filter, Settings, Side};
use lab_core::source::bugs::{self, Bug, Variant};
use lab_core::source::schemata::Copies;
use lab_core::source::scratch::Scratch;
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::{Kind, Lab, Stage};
use lab_core::workbook::verdict::{StageResult, TestResult, Verdict};
use std::sync::atomic::AtomicBool;

/// Seeds for the swarm's rate, which is printed and proves nothing.
const SWARM_SEEDS: u64 = 2000;

static NEVER: AtomicBool = AtomicBool::new(false);

/// What the folders `bugs` and `variants` hold.
pub struct Pages {
    bugs: Vec<Bug>,
    variants: Vec<Variant>,
}

pub fn read(workbook: &Workbook, lab: &Lab) -> Result<Pages, Error> {
    let graded = workbook.graded_folder(&lab.name);
    let bugs = bugs::read_bugs(&graded, lab)?;
    let variants = bugs::read_variants(workbook, lab)?;
    Ok(Pages { bugs, variants })
}

impl Pages {
    pub fn ids(&self) -> impl Iterator<Item = &str> {
        let variants = self.variants.iter().map(|variant| &*variant.id);
        self.bugs.iter().map(|bug| &*bug.id).chain(variants)
    }

    /// The reference with each bug, then each variant.
    pub fn patched(&self, scratch: &Scratch) -> impl Iterator<Item = Result<Sources, String>> {
        let bugs = self.bugs.iter().map(|bug| scratch.patched(&bug.patch));
        let variants = self.variants.iter();
        bugs.chain(variants.map(|variant| variant.sources(scratch.reference())))
    }
}

/// The number of seeds for each swarm, where it is not the usual one.
#[derive(Clone, Copy)]
pub struct Seeds {
    /// For the rate at which random runs find a bug.
    pub rates: Option<u64>,
    pub variants: Option<u64>,
}

/// Whether each bug is killed and each variant passes. `first` is the index of the first page's copy.
pub fn check(
    lab: &Lab,
    pages: &Pages,
    (copies, first): (&Copies<'_>, usize),
    mut traces: Traces<'_>,
    costs: &mut Measured<'_>,
    seeds: Seeds,
) -> Result<bool, Error> {
    let Pages { bugs, variants } = pages;
    let mut ok = true;
    for (index, bug) in bugs.iter().enumerate() {
        let (killed, line) = match copies.program(first + index)? {
            Ok((package, built)) => {
                let mutant = Mutant::new(lab, bug.stage, package, built);
                mutant.try_to_kill(bug, seeds.rates.unwrap_or(SWARM_SEEDS), &mut traces)?
            }
            Err(err) => (
                false,
                format!("{} DOES NOT APPLY: {err} ({})", bug.id, bug.file.display()),
            ),
        };
        ok &= killed;
        style::put(&format!("{line}\n"));
    }
    ok &= traces.finish()?;
    for (index, variant) in variants.iter().enumerate() {
        let program = copies.program(first + bugs.len() + index)?;
        if let Ok(program) = &program {
            costs.add(&variant.id, program)?;
        }
        ok &= check_variant(program, lab, variant, seeds.variants)?;
    }
    let text = format!(
        "{}: {} bugs, {} correct variants",
        lab.name,
        bugs.len(),
        variants.len()
    );
    Ok(report(ok, "bugs", &text))
}

/// Checks only the right variants of the chosen labs. `--seeds` sets the number of seeds for each swarm.
pub fn check_variants(
    workbook: &Workbook,
    chosen: &Chosen<'_>,
    seeds: Option<u64>,
) -> Result<bool, Error> {
    let mut ok = true;
    for lab in &chosen.labs {
        let mut variants = bugs::read_variants(workbook, lab)?;
        variants.retain(|variant| chosen.includes(&variant.id));
        let found: Vec<&str> = variants.iter().map(|variant| &*variant.id).collect();
        chosen.require_found(&found)?;
        let scratch = Scratch::of(workbook, &lab.name)?;
        let patched = variants
            .iter()
            .map(|variant| variant.sources(scratch.reference()));
        let copies = copies(&scratch, lab, patched)?;
        for (index, variant) in variants.iter().enumerate() {
            ok &= check_variant(copies.program(index)?, lab, variant, seeds)?;
        }
    }
    Ok(ok)
}

/// The test program of all stages.
pub fn build(package: &Package, lab: &Lab) -> Result<Built, Error> {
    let stages: Vec<&Stage> = lab.stages.iter().collect();
    testing::build(package, &stages, &NEVER)
}

/// The test program of the unchanged reference, which is the copy at `index`. This is the combined program of all copies if there
/// is one. Otherwise it is built separately, and moved so that the next build does not overwrite it.
pub fn reference(
    workbook: &Workbook,
    lab: &Lab,
    copies: &Copies<'_>,
    index: usize,
) -> Result<(Package, Built), Error> {
    match copies.program(index)? {
        Ok((package, built)) if package.planted.is_some() => Ok((package, built)),
        _ => {
            let package = testing::package(workbook, lab, Side::Reference);
            let built = build(&package, lab)?;
            Ok((package, built))
        }
    }
}

/// Prepares changed copies of the reference, which are built with the test program of all stages.
pub fn copies<'a>(
    scratch: &'a Scratch,
    lab: &'a Lab,
    sources: impl Iterator<Item = Result<Sources, String>>,
) -> Result<Copies<'a>, Error> {
    let copies = Copies::new(scratch, sources, Box::new(|package| build(package, lab)))?;
    if let Some(err) = &copies.spoiled {
        style::put(&format!(
            "compiling each one separately, because together they fail: {err}\n"
        ));
    }
    Ok(copies)
}

/// A wrong solution, ready to run.
pub struct Mutant<'a> {
    pub lab: &'a Lab,
    /// The stage of the mistake and those before it.
    pub stages: Vec<&'a Stage>,
    pub package: Package,
    pub built: Built,
}

impl<'a> Mutant<'a> {
    pub fn new(lab: &'a Lab, stage: u32, package: Package, built: Built) -> Self {
        let first = if lab.independent { stage } else { 1 };
        let stages = lab.stages.iter();
        Mutant {
            lab,
            stages: stages
                .filter(|s| (first..=stage).contains(&s.number()))
                .collect(),
            package,
            built,
        }
    }

    /// The results of the tests, then those of the steps for stars.
    pub fn run(&self, stages: &[&Stage], settings: &Settings) -> Result<Vec<TestResult>, Error> {
        let (package, built) = (&self.package, &self.built);
        let results =
            testing::run_built(package, self.lab, stages, built, settings, &NEVER, |_| ())?;
        Ok(results.iter().flat_map(StageResult::all).cloned().collect())
    }

    fn run_only(&self, stages: &[&Stage], filter: Filter) -> Result<Vec<TestResult>, Error> {
        let settings = Settings {
            filter,
            ..Settings::default()
        };
        self.run(stages, &settings)
    }

    fn try_to_kill(
        &self,
        bug: &Bug,
        seeds: u64,
        traces: &mut Traces<'_>,
    ) -> Result<(bool, String), Error> {
        let id = &bug.id;
        let quiet = self.run_only(&self.stages, Filter::FaultFree)?;
        if let Some(test) = quiet.iter().find(|test| test.verdict != Verdict::Passed) {
            let line = format!("{id} TOO COARSE: {} fails without a fault", test.name);
            return Ok((false, line));
        }
        let own: Vec<&Stage> = self.stages.last().copied().into_iter().collect();
        let swarm = self.swarm_rate(&own, seeds)?;
        let names_it = |test: &&TestResult| {
            let is_told = bug.test.as_ref().is_none_or(|told| *told == test.name);
            is_told && lists_invariant(&bug.invariant, &test.invariant)
        };
        let mut failed = self.failing(&own, Filter::CountsAsKill)?;
        if !failed.iter().any(|test| names_it(&test)) {
            failed.extend(self.failing(&own, Filter::Unit)?);
        }
        if let Some(test) = failed.iter().find(names_it) {
            let kind = self.kind_of(&test.name);
            // A unit test has no run that could be recorded as a trace.
            if let Some(stage) = own.first().filter(|_| kind != Some(Kind::Unit)) {
                traces.of_bug(bug, stage, &test.name, (&self.package, &self.built))?;
            }
            let kind = kind.map_or("?", Kind::word);
            let invariant = label(&test.invariant);
            let line = format!(
                "{id} caught by {} ({invariant}, {kind}; {swarm})",
                test.name
            );
            return Ok((true, line));
        }
        let beside = match failed.first() {
            Some(test) => format!(
                "{} fails, but names {} instead of {}",
                test.name, test.invariant, bug.invariant
            ),
            None => swarm,
        };
        Ok((false, format!("{id} SURVIVED ({beside})")))
    }

    fn failing(&self, stages: &[&Stage], filter: Filter) -> Result<Vec<TestResult>, Error> {
        let mut results = self.run_only(stages, filter)?;
        results.retain(|test| test.verdict == Verdict::Failed);
        Ok(results)
    }

    /// "swarm 12/2000": the hits of the stage's swarm tests, of which the best counts.
    pub fn swarm_rate(&self, stage: &[&Stage], seeds: u64) -> Result<String, Error> {
        let settings = Settings {
            filter: Filter::Swarm,
            seeds: Some(seeds),
            count: true,
            ..Settings::default()
        };
        let results = self.run(stage, &settings)?;
        let best = results
            .iter()
            .filter_map(|test| test.hits)
            .max_by_key(|(hits, _)| *hits);
        Ok(match best {
            Some((hits, runs)) => format!("swarm {hits}/{runs}"),
            None => "no swarm".into(),
        })
    }

    pub fn kind_of(&self, name: &str) -> Option<Kind> {
        let mut tests = self.stages.iter().flat_map(|stage| stage.tests());
        tests.find(|test| test.name == name).map(|test| test.kind)
    }
}

/// Whether the reported invariant is one that the bug names. The report "D-I2 Fencing" matches D-I2.
fn lists_invariant(bug: &str, reported: &str) -> bool {
    bug.split([',', ' '])
        .any(|one| !one.is_empty() && one == label(reported))
}

fn label(invariant: &str) -> &str {
    invariant.split(' ').next().unwrap_or(invariant)
}

/// Whether a right variant passes every stage up to its last one.
fn check_variant(
    program: Result<(Package, Built), String>,
    lab: &Lab,
    variant: &Variant,
    seeds: Option<u64>,
) -> Result<bool, Error> {
    let program = program.map_err(|err| format!("{err} ({})", variant.file.display()));
    check_right(program, lab, (&variant.id, variant.last_stage), seeds)
}

/// Whether the right solution `id` passes every stage up to its last one, with the steps for stars.
pub fn check_right(
    program: Result<(Package, Built), String>,
    lab: &Lab,
    (id, last_stage): (&str, Option<u32>),
    seeds: Option<u64>,
) -> Result<bool, Error> {
    let (package, built) = match program {
        Ok(program) => program,
        Err(err) => return Ok(report(false, "variant", &format!("{id}: {err}"))),
    };
    let solves = |stage: &&Stage| last_stage.is_none_or(|last| stage.number() <= last);
    let stages: Vec<&Stage> = lab.stages.iter().filter(solves).collect();
    let settings = Settings {
        seeds,
        ..Settings::default()
    };
    let results = testing::run_built(&package, lab, &stages, &built, &settings, &NEVER, |_| ())?;
    let failed: Vec<&TestResult> = results
        .iter()
        .flat_map(StageResult::all)
        .filter(|test| test.verdict != Verdict::Passed)
        .collect();
    let up_to = last_stage.map_or_else(String::new, |last| format!(" up to {last}"));
    let over = seeds.map_or_else(String::new, |n| format!(", over {n} seeds per random test"));
    let text = match failed.is_empty() {
        true => format!("{id}: another correct solution passes every stage{up_to}{over}"),
        false => format!("{id}: a correct solution fails: {}", super::ends(&failed)),
    };
    Ok(report(failed.is_empty(), "variant", &text))
}

#[cfg(test)]
mod tests {
    use super::lists_invariant;

    #[test]
    fn a_kill_counts_only_if_it_names_the_bugs_invariant() {
        assert!(lists_invariant("D-I2", "D-I2 Fencing"));
        assert!(lists_invariant("D-I3, D-I1", "D-I1"));
        assert!(!lists_invariant("D-I1", "D-I11"));
        assert!(!lists_invariant("D-I1", ""));
    }
}
