//! A solution that was written from the chapters alone, with mistakes that were planted without a look at the tests.
//!
//! The tests were tuned on our own solutions, so killing our own wrong solutions says little about a learner's mistakes.

use super::kills::{self, Mutant};
use super::wrong::Wrong;
use super::{Chosen, further, say};
use lab::error::Error;
use lab::skeleton::{self, Sources};
use lab::style;
use lab_core::run::testing::Settings;
use lab_core::source::scratch::Scratch;
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::{Lab, Stage};
use lab_core::workbook::verdict::{TestResult, Verdict};
use std::iter::once;

/// The id that means the solution without a mistake.
const RIGHT: &str = "right";
/// The percentage of the mistakes that the default run must catch.
const TARGET: usize = 95;

/// The files that replace those of the reference, and the mistakes in them.
struct Foreign {
    files: Sources,
    mistakes: Vec<Wrong>,
}

fn read(workbook: &Workbook, lab: &Lab) -> Result<Option<Foreign>, Error> {
    let folder = workbook.proofs_folder(&lab.name).join("foreign");
    if !folder.is_dir() {
        return Ok(None);
    }
    let (mut files, mut mistakes) = (Sources::new(), Vec::new());
    for (path, text) in skeleton::read_as_sources(&folder)? {
        if path.extension().is_some_and(|ending| ending == "md") {
            let file = folder.join(path.file_name().unwrap_or_default());
            mistakes.extend(further::read(&text, &file, lab)?);
        } else {
            files.insert(path, text);
        }
    }
    Ok(Some(Foreign { files, mistakes }))
}

/// Whether each mistake still applies to its solution. This builds nothing.
pub fn check_diffs(workbook: &Workbook, lab: &Lab) -> Result<bool, Error> {
    let Some(Foreign { files, mistakes }) = read(workbook, lab)? else {
        return Ok(true);
    };
    let unfit = |wrong: &Wrong| Some(format!("{}: {}", wrong.id, wrong.apply(&files).err()?));
    Ok(match mistakes.iter().find_map(unfit) {
        Some(why) => say(false, "foreign", &why),
        None => say(
            true,
            "foreign",
            &format!("{}: {} mistakes apply", lab.name, mistakes.len()),
        ),
    })
}

/// Whether the foreign solutions of the chosen labs pass, and enough of their mistakes are caught.
pub fn check(workbook: &Workbook, chosen: &Chosen<'_>, seeds: Option<u64>) -> Result<bool, Error> {
    let mut good = true;
    for lab in &chosen.labs {
        let Some(Foreign {
            files,
            mut mistakes,
        }) = read(workbook, lab)?
        else {
            style::put(&format!("{}: there is no foreign solution\n", lab.name));
            continue;
        };
        let found: Vec<&str> = mistakes
            .iter()
            .map(|wrong| &*wrong.id)
            .chain([RIGHT])
            .collect();
        chosen.all_found(&found)?;
        let scratch = Scratch::of(workbook, &lab.name)?.replacing(files);
        // All are compiled, so that another choice needs no further build.
        let changed = mistakes
            .iter()
            .map(|wrong| wrong.apply(scratch.reference()));
        let copies = kills::copies(
            &scratch,
            lab,
            once(Ok(scratch.reference().clone())).chain(changed),
        )?;
        if chosen.takes(RIGHT) {
            good &= kills::check_right(copies.program(0)?, lab, ("foreign", None), seeds)?;
        }
        let mut tally = Tally::default();
        for (index, wrong) in (1..)
            .zip(mistakes.drain(..))
            .filter(|(_, it)| chosen.takes(&it.id))
        {
            let how = match copies.program(index)? {
                Ok((package, built)) => tally.try_to_catch(
                    &Mutant::new(lab, wrong.stage, package, built),
                    &wrong,
                    seeds,
                )?,
                Err(why) => {
                    good = false;
                    format!("DOES NOT APPLY OR COMPILE ({why})")
                }
            };
            style::put(&format!("{} {how}: {}\n", wrong.id, wrong.title));
        }
        good &= tally.say(lab);
    }
    Ok(good)
}

#[derive(Default)]
struct Tally {
    for_points: usize,
    for_stars: usize,
    survivors: Vec<String>,
}

impl Tally {
    /// Runs the mistake's stage as a learner does, then the stages before it, and says what has happened.
    fn try_to_catch(
        &mut self,
        mutant: &Mutant<'_>,
        wrong: &Wrong,
        seeds: Option<u64>,
    ) -> Result<String, Error> {
        let settings = Settings {
            seeds,
            until_one_fails: true,
            ..Settings::default()
        };
        // A test that is missing, cannot tell or was stopped has noticed nothing.
        let notices =
            |test: &&TestResult| matches!(test.verdict, Verdict::Failed | Verdict::Panicked);
        for stage in mutant.stages.iter().rev().copied() {
            let results = mutant.run(&[stage], &settings)?;
            let Some(test) = results.iter().find(notices) else {
                continue;
            };
            match is_star(stage, test) {
                true => self.for_stars += 1,
                false => self.for_points += 1,
            }
            let (name, invariant, seconds) = (&test.name, &test.invariant, test.seconds);
            let faults = test
                .kept
                .iter()
                .filter(|key| !key.starts_with("skip:"))
                .count();
            let faults = style::count(faults, "fault");
            return Ok(format!(
                "caught by {name} ({invariant}, {faults}, {seconds:.1} s)"
            ));
        }
        self.survivors.push(wrong.id.clone());
        Ok("SURVIVED".into())
    }

    fn say(&self, lab: &Lab) -> bool {
        let caught = self.for_points + self.for_stars;
        let all = caught + self.survivors.len();
        let mut text = format!(
            "{}: {caught} of {all} mistakes are caught, {} without the steps for stars",
            lab.name, self.for_points
        );
        if caught < all {
            text += &format!("; not caught: {}", self.survivors.join(", "));
        }
        all == 0 || say(100 * caught >= TARGET * all, "foreign", &text)
    }
}

fn is_star(stage: &Stage, test: &TestResult) -> bool {
    stage.stars.iter().any(|star| star.name == test.name)
}
