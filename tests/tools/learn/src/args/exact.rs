//! Rewrites the many ways to name a lab or a stage into the one form that the commands expect.
//!
//! For example, `test Vouchers` becomes `test challenges 3`.

use super::{Command, Explore, Part, Replay, Test};
use crate::exercises;
use lab_base::error::Error;
use lab_core::names::{self, Named};
use lab_core::workbook::manifest::Stage;
use lab_core::workbook::{Workbook, standing};

impl Command {
    /// Replaces what the user typed with exact lab names and stage numbers.
    pub fn resolve_names(&mut self, workbook: &Workbook) -> Result<(), Error> {
        match self {
            Command::Test(args) => resolve_test(workbook, args)?,
            Command::List(args) => {
                if let Some(lab) = &mut args.lab {
                    lab.clone_from(&names::find_for_learner(workbook, lab)?.lab.name);
                }
            }
            Command::Goto(args) => resolve_stage(workbook, &mut args.lab, &mut args.stage)?,
            Command::Hint(args) => {
                if let Some(lab) = &mut args.lab {
                    resolve_stage(workbook, lab, &mut args.stage)?;
                }
            }
            Command::Replay(args) => resolve_replay(workbook, args)?,
            Command::Explore(args) => resolve_explore(workbook, args)?,
            Command::Diff(part) => resolve_part(workbook, part, "diff")?,
            Command::Solution { part, .. } => resolve_part(workbook, part, "solution")?,
            Command::Reset { part, manifest } => {
                if *manifest && !part.lab.is_empty() {
                    resolve_lab(workbook, &mut part.lab)?;
                }
                resolve_part(workbook, part, "reset")?;
            }
            Command::Real(args) => {
                if names::find_for_learner(workbook, &args.lab)?.lab.name == exercises::CHALLENGES {
                    resolve_stage(workbook, &mut args.lab, &mut args.stage)?;
                } else {
                    resolve_lab(workbook, &mut args.lab)?;
                }
            }
            Command::Shop(args) => {
                for lab in &mut args.mine {
                    lab.clone_from(&names::find(workbook, lab)?.whole_lab().name);
                }
            }
            Command::Bench(args) => resolve_lab(workbook, &mut args.lab)?,
            Command::Watch { .. }
            | Command::Short(_)
            | Command::Next
            | Command::Route(_)
            | Command::Hunt(_)
            | Command::Doctor(_) => {}
        }
        Ok(())
    }
}

/// Resolves the argument of a command that works on all stages of a lab.
fn resolve_lab(workbook: &Workbook, lab: &mut String) -> Result<(), Error> {
    lab.clone_from(&names::find_for_learner(workbook, lab)?.whole_lab().name);
    Ok(())
}

fn resolve_stage(
    workbook: &Workbook,
    lab: &mut String,
    stage: &mut Option<String>,
) -> Result<(), Error> {
    let named = names::find_with_stage(workbook, lab, stage.as_deref())?;
    lab.clone_from(&named.lab.name);
    *stage = named.stage.map(|stage| stage.number().to_string());
    Ok(())
}

fn resolve_test(workbook: &Workbook, args: &mut Test) -> Result<(), Error> {
    let words = &mut args.words;
    if let Some(first) = words.first_mut() {
        let named = names::find_for_learner(workbook, first)?;
        if args.mine {
            first.clone_from(&named.whole_lab().name);
        } else {
            first.clone_from(&named.lab.name);
            insert_stage(words, named)?;
        }
    }

    match words.get(if args.mine { 1 } else { 3 }) {
        None => Ok(()),
        Some(word) => Err(Error::Usage(format!(
            "`cargo lab test` got an unexpected argument `{word}`; see `cargo lab test --help`"
        ))),
    }
}

/// Makes the second of `LAB [STAGE [TEST]]` a stage's number, unless the words are `LAB TEST`.
/// `named` is what the first word referred to, which may be a stage.
fn insert_stage(words: &mut Vec<String>, named: Named<'_>) -> Result<(), Error> {
    let second = words
        .get(1)
        .and_then(|word| names::find_stage(named.lab, word));
    match (named.stage, &mut words[..]) {
        (Some(stage), _) => {
            // In `vouchers 3.1`, both words name the same stage.
            if second.is_some_and(|other| other.number() == stage.number()) {
                words.remove(1);
            }
            words.insert(1, stage.number().to_string());
        }
        // If the word is neither a test nor a stage, the command will say so.
        (None, [_, word]) if second.is_none() || is_test(named, word) => {}
        (None, [_, word, ..]) => *word = names::stage(named.lab, word)?.number().to_string(),
        (None, _) => {}
    }
    Ok(())
}

fn is_test(named: Named<'_>, word: &str) -> bool {
    let mut tests = named.lab.stages.iter().flat_map(Stage::all_tests);
    tests.any(|test| test.is_called(word))
}

/// Turns `LAB STAGE TEST` into `LAB NAME`. Tests in different stages can have the same title, but a
/// test's name determines its stage.
fn resolve_replay(workbook: &Workbook, args: &mut Replay) -> Result<(), Error> {
    let Some(lab) = &mut args.lab else {
        return Ok(());
    };
    let Some(word) = args.test_after_stage.take() else {
        return resolve_lab(workbook, lab);
    };

    let named = names::find_with_stage(workbook, lab, args.test.as_deref())?;
    lab.clone_from(&named.lab.name);
    let tests: Vec<_> = named
        .stage
        .into_iter()
        .flat_map(Stage::all_tests)
        .filter(|test| test.is_called(&word))
        .collect();
    args.test = Some(match tests[..] {
        [test] => test.name.clone(),
        _ => word,
    });
    Ok(())
}

/// Turns `lock 3` into the single word `lock/fencing`, if the second word names a stage.
fn resolve_explore(workbook: &Workbook, args: &mut Explore) -> Result<(), Error> {
    if let (Some(first), Some(second)) = (&args.lab, &args.from) {
        let lab = names::find_for_learner(workbook, first)?.lab;
        if let Some(stage) = names::find_stage(lab, second) {
            args.lab = Some(format!("{}/{}", lab.name, stage.slug));
            args.from = None;
        }
    }
    Ok(())
}

fn resolve_part(workbook: &Workbook, part: &mut Part, command: &'static str) -> Result<(), Error> {
    part.command = command;
    if part.lab.is_empty() {
        match &part.task {
            // Treat `--task 2.3` without a lab like a bare `2.3`, which refers to the current lab.
            Some(task) => part.lab.clone_from(task),
            None if command == "diff" => {
                let (lab, stage) = standing::current(workbook, &standing::load(workbook)?)?;
                part.lab.clone_from(&lab.name);
                part.stage = part.stages.is_none().then(|| stage.number().to_string());
            }
            None => {
                return Err(Error::Usage(format!(
                    "`{command}` takes a lab and an optional stage, as in `cargo lab {command} lock 2`"
                )));
            }
        }
    }

    // Keep a task's number, so that the command can ask whether the learner means the task or its
    // whole stage.
    let lab = names::find_for_learner(workbook, &part.lab)?.lab;
    let task = names::find_task(lab, part.stage.as_ref().unwrap_or(&part.lab));
    resolve_stage(workbook, &mut part.lab, &mut part.stage)?;
    if let (Some((_, task)), Some(stage)) = (task, &mut part.stage) {
        stage.clone_from(task);
    }
    Ok(())
}
