//! Checks that the tests catch every wrong solution in a lab's `further.md`, without relying on a
//! lucky seed.
//!
//! The lab's main wrong solutions are its *bugs*. Unlike those, a *further* one has no page of its
//! own, and it doesn't matter which invariant catches it. See [`wrong`] for the file's format.

use crate::chosen::Chosen;
use crate::kills::{self, Mutant};
use crate::output::{Outcome, report};
use crate::program::{Builds, TestProgram};
use crate::wrong::{self, WrongSolution};
use lab_base::error::Error;
use lab_base::portable::read_text;
use lab_base::style;
use lab_core::build::scratch::Scratch;
use lab_core::workbook::Workbook;
use lab_core::workbook::checksums::hash_of;
use lab_core::workbook::git;
use lab_core::workbook::manifest::{Kind, Lab};
use lab_source::skeleton::Sources;
use std::collections::BTreeSet;

/// Runs `cargo lab check further`. If `seeds` is set, the randomized (swarm) tests also run with
/// that many seeds. Their hit rate is printed, but doesn't count as catching anything.
pub fn check(workbook: &Workbook, chosen: &Chosen<'_>, seeds: Option<u64>) -> Result<bool, Error> {
    let mut ok = true;
    for lab in &chosen.labs {
        let mut solutions = read(workbook, lab)?;
        chosen.require_found(solutions.iter().map(|wrong| wrong.id.as_str()))?;
        if solutions.is_empty() {
            style::put(&format!("{}: there is no further.md\n", lab.name));
            continue;
        }
        solutions.retain(|wrong| chosen.includes(&wrong.id));

        let scratch = Scratch::open(workbook, &lab.name)?;
        let reference = scratch.reference();
        let copies = solutions.iter().map(|wrong| wrong.apply(reference));
        let builds = Builds::new(&scratch, lab, copies)?;
        ok &= check_caught(lab, &solutions, reference, &builds, 0, seeds)?;
    }
    Ok(ok)
}

/// Returns a tenth of the lab's wrong solutions, or all of them if there's no git commit to seed
/// the choice.
pub fn sample(workbook: &Workbook, lab: &Lab) -> Result<Vec<WrongSolution>, Error> {
    let mut solutions = read(workbook, lab)?;
    if let Some(commit) = git::head(&workbook.root) {
        let chosen = pick_tenth(&commit, solutions.iter().map(|wrong| &*wrong.id));
        solutions.retain(|wrong| chosen.contains(&wrong.id));
    }
    Ok(solutions)
}

/// Picks a tenth of `ids`, rounded up. The choice depends on `commit`, so it's reproducible, but
/// varies over time.
fn pick_tenth<'i>(commit: &str, ids: impl Iterator<Item = &'i str>) -> BTreeSet<String> {
    let mut ids: Vec<&str> = ids.collect();
    ids.sort_by_cached_key(|id| hash_of(format!("{commit} {id}").as_bytes()));
    ids.truncate(ids.len().div_ceil(10));
    ids.into_iter().map(str::to_string).collect()
}

/// Reads all of the lab's further wrong solutions.
pub fn read(workbook: &Workbook, lab: &Lab) -> Result<Vec<WrongSolution>, Error> {
    let mut solutions = Vec::new();
    for file in workbook.proofs(&lab.name, "further.md") {
        solutions.extend(wrong::parse_for_lab(&read_text(&file)?, &file, lab)?);
    }
    Ok(solutions)
}

/// Checks that each of `solutions` is caught. Their programs start at `first_index` in `builds`.
pub fn check_caught(
    lab: &Lab,
    solutions: &[WrongSolution],
    reference: &Sources,
    builds: &Builds<'_>,
    first_index: usize,
    seeds: Option<u64>,
) -> Result<bool, Error> {
    let mut survivors = Vec::new();
    for (index, wrong) in (first_index..).zip(solutions) {
        let Outcome { ok, message } = match builds.program(index)? {
            Ok(program) => try_to_catch(program, wrong.stage, seeds)?,
            Err(err) if wrong.apply(reference).is_ok() => {
                Outcome::fail(format!("DOES NOT COMPILE: {err}"))
            }
            Err(err) => Outcome::fail(format!("DOES NOT APPLY: {err}")),
        };
        style::put(&format!("{} {message}: {}\n", wrong.id, wrong.title));
        if !ok {
            survivors.push(wrong.id.as_str());
        }
    }

    let message = if survivors.is_empty() {
        format!(
            "{}: {} further wrong solutions, all caught",
            lab.name,
            solutions.len()
        )
    } else {
        format!("{}: not caught: {}", lab.name, survivors.join(", "))
    };
    Ok(report(survivors.is_empty(), "further", &message))
}

fn try_to_catch(
    program: TestProgram<'_>,
    stage: u32,
    seeds: Option<u64>,
) -> Result<Outcome, Error> {
    let mutant = Mutant::new(program, stage);
    let test = kills::find_catching_test(&mutant.program, mutant.stages.iter().copied(), stage)?;
    let rate = match seeds {
        Some(seeds) => format!("; {}", mutant.measure_swarm_rate(seeds)?),
        None => String::new(),
    };
    let Some(test) = test else {
        return Ok(Outcome::fail(format!(
            "SURVIVED (every vector, script and exploration passes{rate})"
        )));
    };

    let kind = mutant.test_kind(&test.name).map_or("test", kind_label);
    let events = test
        .events
        .map_or_default(|count| format!("; {count} events"));
    Ok(Outcome::pass(format!(
        "caught by {} ({kind}, {}{rate}{events})",
        test.name, test.invariant
    )))
}

fn kind_label(kind: Kind) -> &'static str {
    match kind {
        Kind::Unit => "vector",
        Kind::Scripted => "script",
        Kind::Explored => "explorer",
        Kind::Swarm => "swarm",
        Kind::Judged => "judge",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_commit_chooses_a_tenth_and_in_time_all_are_chosen() {
        let ids: Vec<String> = (1..=24).map(|number| format!("D{number}")).collect();
        let pick = |commit: &str| pick_tenth(commit, ids.iter().map(String::as_str));
        assert_eq!(pick("a").len(), 3);
        assert_eq!(pick("a"), pick("a"));
        assert_ne!(pick("a"), pick("b"));
        let ever_picked: BTreeSet<String> = (0..100).flat_map(|n| pick(&n.to_string())).collect();
        assert_eq!(ever_picked.len(), 24);
    }
}
