//! Rewrites the many ways to name a lab or a stage into the one form that the commands expect.
//!
//! For example, `test Vouchers` becomes `test challenges 3`, and `goto lock stage 3` becomes
//! `goto lock 3`.

use crate::exercises;
use lab::command_line::CommandLine;
use lab::error::Error;
use lab_core::names::{self, Named};
use lab_core::workbook::manifest::{Lab, Stage};
use lab_core::workbook::{Workbook, standing};

/// Returns `line` with exact lab names and stage numbers. `grade` and `explore` don't have a
/// separate argument for a stage, so they look up their one word in [`names`] themselves.
pub fn with_exact_names(workbook: &Workbook, line: &CommandLine) -> Result<CommandLine, Error> {
    let mut exact = line.clone();
    exact.words = without_labels(&line.words);

    if exact.words.is_empty() && ["diff", "solution", "reset"].contains(&line.command.name) {
        // Treat `--task 2.3` without a lab like a bare `2.3`, which refers to the current lab.
        exact.words.extend(line.text("task"));
    }
    if exact.words.is_empty() && line.command.name == "diff" {
        let (lab, stage) = standing::current(workbook, &standing::load(workbook)?)?;
        exact.words.push(lab.name.clone());
        if line.text("stages").is_none() {
            exact.words.push(stage.number().to_string());
        }
    }

    let Some(first) = &exact.words.first().cloned() else {
        return Ok(exact);
    };
    let named = || names::find_for_learner(workbook, first);
    let words = &mut exact.words;
    // The first match wins, so a command's special forms come before its general one.
    match line.command.name {
        "test" if line.flag("mine") => set_lab(words, named()?.whole_lab()),
        "test" if words.len() == 2 && is_test(named()?, &words[1]) => set_lab(words, named()?.lab),
        "reset" if line.flag("manifest") => set_lab(words, named()?.whole_lab()),
        "diff" | "solution" | "reset" => set_stage_or_task(words, named()?)?,
        "test" | "goto" | "hint" => set_stage(words, named()?)?,
        "real" if named()?.lab.name == exercises::CHALLENGES => set_stage(words, named()?)?,
        "replay" if words.len() == 3 => {
            set_stage(words, named()?)?;
            drop_stage(words, named()?.lab);
        }
        "grade" | "explore" if words.len() == 2 => join_stage(words, named()?.lab),
        "real" | "bench" | "replay" => set_lab(words, named()?.whole_lab()),
        "list" | "route" => set_lab(words, named()?.lab),
        "shop" => {
            for word in words {
                *word = names::find(workbook, word)?.whole_lab().name.clone();
            }
        }
        _ => {}
    }
    Ok(exact)
}

/// Drops the word "stage" or "task" before a number.
fn without_labels(words: &[String]) -> Vec<String> {
    let mut kept: Vec<String> = Vec::new();
    for word in words {
        if word.starts_with(|c: char| c.is_ascii_digit()) {
            kept.pop_if(|label| ["stage", "task"].contains(&label.to_lowercase().as_str()));
        }
        kept.push(word.clone());
    }
    kept
}

/// Like [`set_stage`], but keeps a task's number, so that the command can ask whether the learner
/// means the task or its whole stage.
fn set_stage_or_task(words: &mut Vec<String>, named: Named<'_>) -> Result<(), Error> {
    let task = words
        .last()
        .and_then(|word| names::find_task(named.lab, word));
    set_stage(words, named)?;
    if let (Some((_, task)), [_, stage]) = (task, &mut words[..]) {
        stage.clone_from(task);
    }
    Ok(())
}

/// Turns `lock 3` into the single word `lock/fencing`, if the second word names a stage.
fn join_stage(words: &mut Vec<String>, lab: &Lab) {
    if let Some(stage) = names::find_stage(lab, &words[1]) {
        *words = vec![format!("{}/{}", lab.name, stage.slug)];
    }
}

/// Turns `LAB STAGE TEST` into `LAB NAME`. Tests in different stages can have the same title, but a
/// test's name determines its stage.
fn drop_stage(words: &mut Vec<String>, lab: &Lab) {
    let stage = lab.find_stage(&words.remove(1));
    let tests: Vec<_> = stage
        .into_iter()
        .flat_map(Stage::all_tests)
        .filter(|test| test.is_called(&words[1]))
        .collect();
    if let [test] = tests[..] {
        words[1].clone_from(&test.name);
    }
}

/// Returns true if `test LAB WORD` should treat `word` as a test. That includes a word that's
/// neither a test nor a stage, which the command then reports.
fn is_test(named: Named<'_>, word: &str) -> bool {
    let mut tests = named.lab.stages.iter().flat_map(Stage::all_tests);
    named.stage.is_none()
        && (tests.any(|test| test.is_called(word)) || names::find_stage(named.lab, word).is_none())
}

fn set_lab(words: &mut [String], lab: &Lab) {
    words[0].clone_from(&lab.name);
}

/// Normalizes the leading `LAB [STAGE]` in `words`. `named` is what the first word refers to, which
/// may be a stage.
fn set_stage(words: &mut Vec<String>, named: Named<'_>) -> Result<(), Error> {
    set_lab(words, named.lab);
    if let Some(stage) = named.stage {
        // In `vouchers 3.1`, both words name the same stage.
        let second = words
            .get(1)
            .and_then(|word| names::find_stage(named.lab, word));
        if second.is_some_and(|other| other.number() == stage.number()) {
            words.remove(1);
        }
        words.insert(1, stage.number().to_string());
    } else if let Some(word) = words.get_mut(1) {
        *word = names::stage(named.lab, word)?.number().to_string();
    }
    Ok(())
}
