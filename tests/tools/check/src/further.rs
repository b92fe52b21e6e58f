//! Further wrong solutions, in one file of a lab: each must be killed, and not by a lucky seed.

use super::kills::{self, Mutant};
use super::wrong::{self, WrongSolution};
use super::{Chosen, report};
use lab::error::Error;
use lab::style;
use lab_core::build::cargo::{Built, Package};
use lab_core::report::grade;
use lab_core::run::testing::{self, Filter, Settings};
use lab_core::source::schemata::Copies;
use lab_core::source::scratch::Scratch;
use lab_core::workbook::Workbook;
use lab_core::workbook::checksums::hash_of;
use lab_core::workbook::manifest::{Kind, Lab, Stage};
use lab_core::workbook::verdict::{TestResult, Verdict};
use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use std::sync::atomic::AtomicBool;

static NEVER: AtomicBool = AtomicBool::new(false);

/// Checks the wrong solutions of every chosen lab, and returns whether all are killed. With `seeds`, each swarm also runs with
/// that many seeds. Its hit rate is printed, but does not count as a kill.
pub fn check(workbook: &Workbook, chosen: &Chosen<'_>, seeds: Option<u64>) -> Result<bool, Error> {
    let mut ok = true;
    for lab in &chosen.labs {
        let mut all = read(workbook, lab)?;
        let has_none = all.is_empty();
        all.retain(|wrong| chosen.includes(&wrong.id));
        let found: Vec<&str> = all.iter().map(|wrong| &*wrong.id).collect();
        chosen.require_found(&found)?;
        if has_none {
            style::put(&format!("{}: there is no further.md\n", lab.name));
            continue;
        }
        let scratch = Scratch::of(workbook, &lab.name)?;
        let changed = all.iter().map(|wrong| wrong.apply(scratch.reference()));
        let copies = kills::copies(&scratch, lab, changed)?;
        ok &= kill(lab, &all, &scratch, (&copies, 0), seeds)?;
    }
    Ok(ok)
}

/// The tenth of a lab's wrong solutions that the commit chooses; all of them where there is no commit.
pub fn sample(workbook: &Workbook, lab: &Lab) -> Result<Vec<WrongSolution>, Error> {
    let mut solutions = read(workbook, lab)?;
    if let Some(commit) = grade::commit(workbook) {
        let chosen = pick_tenth(&commit, solutions.iter().map(|wrong| &*wrong.id));
        solutions.retain(|wrong| chosen.contains(&wrong.id));
    }
    Ok(solutions)
}

/// The tenth of `ids` that this commit chooses.
fn pick_tenth<'i>(commit: &str, ids: impl Iterator<Item = &'i str>) -> BTreeSet<String> {
    let mut ids: Vec<&str> = ids.collect();
    ids.sort_by_cached_key(|id| hash_of(format!("{commit} {id}").as_bytes()));
    ids.truncate(ids.len().div_ceil(10));
    ids.into_iter().map(str::to_string).collect()
}

pub fn read(workbook: &Workbook, lab: &Lab) -> Result<Vec<WrongSolution>, Error> {
    let mut all = Vec::new();
    for file in workbook.proofs(&lab.name, "further.md") {
        let text = fs::read_to_string(&file).map_err(Error::file("read", &file))?;
        all.extend(parse(&text, &file, lab)?);
    }
    Ok(all)
}

pub fn parse(text: &str, file: &Path, lab: &Lab) -> Result<Vec<WrongSolution>, Error> {
    let complain = |(line, message)| Error::Manifest {
        file: file.to_path_buf(),
        line,
        message,
    };
    let all = wrong::parse(text).map_err(complain)?;
    match all.iter().find(|wrong| lab.stage(wrong.stage).is_none()) {
        None => Ok(all),
        Some(wrong) => {
            let message = format!("the lab has no stage `{}`", wrong.stage);
            Err(complain((wrong.line, message)))
        }
    }
}

/// Whether all of these are killed. `first` is the index of the first one's copy.
pub fn kill(
    lab: &Lab,
    all: &[WrongSolution],
    scratch: &Scratch,
    (copies, first): (&Copies<'_>, usize),
    seeds: Option<u64>,
) -> Result<bool, Error> {
    let mut alive = Vec::new();
    for (index, wrong) in all.iter().enumerate() {
        let (killed, how) = match copies.program(first + index)? {
            Ok((package, built)) => {
                let mutant = Mutant::new(lab, wrong.stage, package, built);
                outcome(&mutant, wrong.stage, seeds)?
            }
            Err(err) if wrong.apply(scratch.reference()).is_ok() => {
                (false, format!("DOES NOT COMPILE: {err}"))
            }
            Err(err) => (false, format!("DOES NOT APPLY: {err}")),
        };
        style::put(&format!("{} {how}: {}\n", wrong.id, wrong.title));
        if !killed {
            alive.push(wrong.id.as_str());
        }
    }
    let text = match alive.is_empty() {
        true => format!(
            "{}: {} further wrong solutions, all caught",
            lab.name,
            all.len()
        ),
        false => format!("{}: not caught: {}", lab.name, alive.join(", ")),
    };
    Ok(report(alive.is_empty(), "further", &text))
}

/// Whether a wrong solution is killed, and by what.
fn outcome(mutant: &Mutant<'_>, own: u32, seeds: Option<u64>) -> Result<(bool, String), Error> {
    let (package, built) = (&mutant.package, &mutant.built);
    let stages = mutant.stages.iter().copied();
    let killer = who_notices(package, built, mutant.lab, stages, own)?;
    let rate = match seeds {
        Some(seeds) => {
            let own: Vec<&Stage> = mutant.lab.stage(own).into_iter().collect();
            format!("; {}", mutant.swarm_rate(&own, seeds)?)
        }
        None => String::new(),
    };
    Ok(match killer {
        Some(test) => {
            let kind = mutant.kind_of(&test.name).map_or("test", kind_label);
            let events = test
                .events
                .map_or_else(String::new, |count| format!("; {count} events"));
            let how = format!(
                "caught by {} ({kind}, {}{rate}{events})",
                test.name, test.invariant
            );
            (true, how)
        }
        None => {
            let how = format!("SURVIVED (every vector, script and exploration passes{rate})");
            (false, how)
        }
    })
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

/// The first deterministic test of these stages that fails. The mistake's own stage kills nearly every mistake, so the other
/// stages run only for the survivors.
pub fn who_notices<'l>(
    package: &Package,
    built: &Built,
    lab: &Lab,
    stages: impl Iterator<Item = &'l Stage>,
    own: u32,
) -> Result<Option<TestResult>, Error> {
    let (own, others): (Vec<&Stage>, Vec<&Stage>) = stages.partition(|one| one.number() == own);
    for stages in [own, others] {
        // Scripts and explorations before vectors.
        for filter in [Filter::CountsAsKill, Filter::Unit] {
            let settings = Settings {
                filter,
                until_one_fails: true,
                ..Settings::default()
            };
            let results =
                testing::run_built(package, lab, &stages, built, &settings, &NEVER, |_| ())?;
            // The latest stage first.
            let mut tests = results.iter().rev().flat_map(|stage| stage.all()).cloned();
            // A test that is missing, cannot tell or was stopped on a busy machine has noticed nothing.
            let nothing = [Verdict::Passed, Verdict::NotBuilt, Verdict::Unknown];
            if let Some(test) =
                tests.find(|test| !nothing.contains(&test.verdict) && !test.was_machine_busy())
            {
                return Ok(Some(test));
            }
        }
    }
    Ok(None)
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
