//! Checks that a deterministic test kills each small change that cargo-mutants makes to the learner's tasks. For each survivor,
//! the lab's `survivors.md` must say why no test can kill it.
//!
//! cargo-mutants finds the changes; they are compiled as one program and run here, in minutes instead of hours.

use super::{Chosen, further, kills, say};
use lab::error::Error;
use lab::skeleton;
use lab::style;
use lab_core::build::cargo;
use lab_core::source::scratch::Scratch;
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::{Lab, Stage};
use serde::Deserialize;
use std::fs;
use std::path::Path;

/// A change, as `cargo mutants --list --json` reports it.
#[derive(Deserialize)]
struct Mutant {
    /// The place and the change, such as `src/log.rs:7:9: replace > with >= in Log::append`.
    name: String,
    span: Span,
    replacement: String,
}

#[derive(Deserialize)]
struct Span {
    start: LineColumn,
    end: LineColumn,
}

/// Counted from 1, in lines and characters.
#[derive(Deserialize)]
struct LineColumn {
    line: usize,
    column: usize,
}

impl LineColumn {
    /// The byte offset of this position in `text`.
    fn offset(&self, text: &str) -> usize {
        let before = text.split_inclusive('\n').take(self.line - 1);
        let start = before.map(str::len).sum::<usize>();
        let mut line = text[start..].char_indices();
        line.nth(self.column - 1)
            .map_or(text.len(), |(inside, _)| start + inside)
    }
}

impl Mutant {
    /// The mutant's name without its line and column, which change when the file grows.
    fn what(&self) -> &str {
        self.name
            .split_once(": ")
            .map_or(&self.name, |(_, what)| what)
    }
}

/// `cargo lab check mutants [LAB [FILE…]]`, a file as `src/log.rs`; true if every change is noticed or accounted for.
pub fn check(workbook: &Workbook, chosen: &Chosen<'_>) -> Result<bool, Error> {
    let mut good = true;
    for lab in &chosen.labs {
        let mut files: Vec<(&Stage, &str)> = Vec::new();
        for stage in &lab.stages {
            for file in stage.files.iter().filter(|file| chosen.takes(file)) {
                // The first stage that has a file notices most.
                if !files.iter().any(|(_, other)| other == file) {
                    files.push((stage, file));
                }
            }
        }
        let found: Vec<&str> = files.iter().map(|(_, file)| *file).collect();
        chosen.all_found(&found)?;
        good &= check_lab(workbook, lab, &files)?;
    }
    Ok(good)
}

fn check_lab(workbook: &Workbook, lab: &Lab, files: &[(&Stage, &str)]) -> Result<bool, Error> {
    let scratch = Scratch::of(workbook, &lab.name)?;
    let mut known = String::new();
    for file in workbook.proofs(&lab.name, "survivors.md") {
        known += &fs::read_to_string(&file).map_err(Error::file("read", &file))?;
    }
    let (mut mutants, mut changed) = (Vec::new(), Vec::new());
    for (stage, file) in files {
        let path = Path::new(file);
        let Some(text) = scratch.reference().get(path) else {
            continue;
        };
        let is_learners = skeleton::is_learners(text);
        for mutant in list(workbook, lab, file)? {
            let (from, to) = (mutant.span.start.offset(text), mutant.span.end.offset(text));
            if is_learners(from) {
                let mut sources = scratch.reference().clone();
                let text = [&text[..from], &mutant.replacement, &text[to..]].concat();
                sources.insert(path.to_path_buf(), text);
                changed.push(Ok(sources));
                mutants.push((stage.number(), mutant));
            }
        }
    }
    let copies = kills::copies(&scratch, lab, changed.into_iter())?;
    let (mut noticed, mut not_built, mut accounted, mut alive) = (0, 0, 0, 0);
    for (index, (stage, mutant)) in mutants.iter().enumerate() {
        let Ok((package, built)) = copies.program(index)? else {
            not_built += 1;
            continue;
        };
        let stages = lab.stages.iter();
        if further::who_notices(&package, &built, lab, stages, *stage)?.is_some() {
            noticed += 1;
        } else if known.contains(&format!("- `{}`", mutant.what())) {
            accounted += 1;
        } else {
            alive += 1;
            style::put(&format!("SURVIVED {}\n", mutant.name));
        }
    }
    let text = format!(
        "{}: of {} small changes, {noticed} are caught, {not_built} don't compile, {accounted} survive for a known reason, {alive} survive without one",
        lab.name,
        mutants.len()
    );
    // If no mutant was killed, the check has proved nothing.
    Ok(say(alive == 0 && noticed > 0, "mutants", &text))
}

fn list(workbook: &Workbook, lab: &Lab, file: &str) -> Result<Vec<Mutant>, Error> {
    let missing = |why: &str| {
        Error::Environment(format!(
            "cargo-mutants didn't list any changes ({why}). If it isn't installed, `cargo jobs --missing mutants` shows how to install it"
        ))
    };
    let output = cargo::cargo()
        .current_dir(&workbook.root)
        .args(["mutants", "--list", "--json", "--package"])
        .arg(format!("{}-solution", lab.name))
        .arg("--file")
        .arg(format!("solutions/{}/{file}", lab.name))
        .output()
        .map_err(|error| missing(&error.to_string()))?;
    let said = String::from_utf8_lossy(&output.stderr);
    serde_json::from_slice(&output.stdout)
        .map_err(|_| missing(said.lines().next().unwrap_or("it printed nothing")))
}
