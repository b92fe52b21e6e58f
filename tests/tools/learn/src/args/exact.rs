//! Replaces the labs and stages of a command line by their exact names, before a command reads it.

use crate::cluster;
use lab::command_line::CommandLine;
use lab::error::Error;
use lab_core::names::{self, Named};
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::{Lab, Stage};

/// For example, `test Vouchers` becomes `test challenges 3`. `grade` and `explore` ask [`names`] themselves, because their
/// command lines have no place for a stage.
pub fn with_exact_names(workbook: &Workbook, line: &CommandLine) -> Result<CommandLine, Error> {
    let mut exact = line.clone();
    let Some(first) = line.words.first() else {
        return Ok(exact);
    };
    let named = || names::find_for_learner(workbook, first);
    let words = &mut exact.words;
    match line.command.name {
        "test" if line.flag("mine") => set_lab(words, named()?.whole_lab()),
        "test" if words.len() == 2 && is_test(named()?, &words[1]) => set_lab(words, named()?.lab),
        "test" | "goto" | "hint" | "diff" | "solution" | "reset" => set_stage(words, named()?)?,
        "real" if named()?.lab.name == cluster::LAB => set_stage(words, named()?)?,
        "real" | "bench" | "replay" => set_lab(words, named()?.whole_lab()),
        "list" => set_lab(words, named()?.lab),
        "shop" => {
            for word in words {
                *word = names::find(workbook, word)?.whole_lab().name.clone();
            }
        }
        _ => {}
    }
    Ok(exact)
}

/// Whether `test LAB WORD` takes the word for a test. That command also reports a word that is neither a test nor a stage.
fn is_test(named: Named<'_>, word: &str) -> bool {
    let mut tests = named.lab.stages.iter().flat_map(Stage::all_tests);
    named.stage.is_none()
        && (tests.any(|test| test.is_called(word)) || names::find_stage(named.lab, word).is_none())
}

fn set_lab(words: &mut [String], lab: &Lab) {
    words[0].clone_from(&lab.name);
}

/// For words that begin with `LAB [STAGE]`, or with a stage in the place of both.
fn set_stage(words: &mut Vec<String>, named: Named<'_>) -> Result<(), Error> {
    set_lab(words, named.lab);
    if let Some(stage) = named.stage {
        words.insert(1, stage.number().to_string());
    } else if let Some(word) = words.get_mut(1) {
        *word = names::stage(named.lab, word)?.number().to_string();
    }
    Ok(())
}
