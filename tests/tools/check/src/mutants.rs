//! Implements `cargo lab check mutants`, which is mutation testing for the code that learners
//! write.
//!
//! A test has to catch each mutation that compiles ([`kills`] says which tests count). If none can,
//! the lab's `survivors.md` must explain why, in a list item that starts with the mutation's
//! [description](Mutation::description) in backticks.
//!
//! We only use cargo-mutants to list the mutations. Compiling them into one program and running
//! them ourselves takes minutes instead of hours.

use crate::chosen::Chosen;
use crate::kills;
use crate::output::report;
use crate::program::Builds;
use lab_base::error::Error;
use lab_base::portable::read_text;
use lab_base::style;
use lab_core::build::cargo;
use lab_core::build::scratch::Scratch;
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::{Lab, Stage};
use lab_source::skeleton;
use serde::Deserialize;
use std::path::Path;

/// An entry in the output of `cargo mutants --list --json`.
#[derive(Deserialize)]
struct Mutation {
    /// The location and the change, such as `src/log.rs:7:9: replace > with >= in Log::append`.
    name: String,
    span: Span,
    replacement: String,
}

#[derive(Deserialize)]
struct Span {
    start: LineColumn,
    end: LineColumn,
}

/// A position in a file. Both fields count from 1, and `column` counts characters.
#[derive(Deserialize)]
struct LineColumn {
    line: usize,
    column: usize,
}

impl LineColumn {
    /// Returns the byte offset of this position in `text`.
    fn offset(&self, text: &str) -> usize {
        let start: usize = text
            .split_inclusive('\n')
            .take(self.line - 1)
            .map(str::len)
            .sum();
        text[start..]
            .char_indices()
            .nth(self.column - 1)
            .map_or(text.len(), |(in_line, _)| start + in_line)
    }
}

impl Mutation {
    /// Returns the name without the location, which changes whenever the file is edited.
    fn description(&self) -> &str {
        self.name
            .split_once(": ")
            .map_or(&self.name, |(_, description)| description)
    }

    fn apply(&self, text: &str) -> String {
        let before = &text[..self.span.start.offset(text)];
        let after = &text[self.span.end.offset(text)..];
        [before, &self.replacement, after].concat()
    }
}

/// Checks the chosen files, whose IDs are paths such as `src/log.rs`.
pub fn check(workbook: &Workbook, chosen: &Chosen<'_>) -> Result<bool, Error> {
    let mut ok = true;
    for lab in &chosen.labs {
        let mut files: Vec<(&Stage, &str)> = Vec::new();
        for stage in &lab.stages {
            for file in stage.files.iter().filter(|file| chosen.includes(file)) {
                // If stages share a file, the first one catches the most mutations.
                if !files.iter().any(|(_, other)| other == file) {
                    files.push((stage, file));
                }
            }
        }
        chosen.require_found(files.iter().map(|(_, file)| *file))?;
        ok &= check_lab(workbook, lab, &files)?;
    }
    Ok(ok)
}

/// Mutates `files`, each of which comes with the stage to test first.
fn check_lab(workbook: &Workbook, lab: &Lab, files: &[(&Stage, &str)]) -> Result<bool, Error> {
    let scratch = Scratch::open(workbook, &lab.name)?;
    let mut known_survivors = String::new();
    for file in workbook.proofs(&lab.name, "survivors.md") {
        known_survivors += &read_text(&file)?;
    }

    let mut mutations = Vec::new();
    let mut copies = Vec::new();
    for (stage, file) in files {
        let path = Path::new(file);
        let Some(text) = scratch.reference().get(path) else {
            continue;
        };
        let is_learners = skeleton::is_learners(text);
        for mutation in list_mutations(workbook, lab, file)? {
            if is_learners(mutation.span.start.offset(text)) {
                let mut sources = scratch.reference().clone();
                sources.insert(path.to_path_buf(), mutation.apply(text));
                copies.push(Ok(sources));
                mutations.push((stage.number(), mutation));
            }
        }
    }
    let builds = Builds::new(&scratch, lab, copies.into_iter())?;

    let mut caught = 0;
    let mut not_built = 0;
    let mut explained = 0;
    let mut unexplained = 0;
    for (index, (stage, mutation)) in mutations.iter().enumerate() {
        let Ok(program) = builds.program(index)? else {
            not_built += 1;
            continue;
        };
        if kills::find_catching_test(&program, lab.stages.iter(), *stage)?.is_some() {
            caught += 1;
        } else if known_survivors.contains(&format!("- `{}`", mutation.description())) {
            explained += 1;
        } else {
            unexplained += 1;
            style::put(&format!("SURVIVED {}\n", mutation.name));
        }
    }

    let message = format!(
        "{}: of {} small changes, {caught} are caught, {not_built} don't compile, {explained} \
         survive for a known reason, {unexplained} survive without one",
        lab.name,
        mutations.len()
    );
    // If nothing was caught, the check hasn't proved anything.
    Ok(report(unexplained == 0 && caught > 0, "mutants", &message))
}

fn list_mutations(workbook: &Workbook, lab: &Lab, file: &str) -> Result<Vec<Mutation>, Error> {
    let listing_error = |err: &str| {
        Error::Environment(format!(
            "cargo-mutants didn't list any changes ({err}). If it isn't installed, `cargo jobs \
             --missing mutants` shows how to install it"
        ))
    };
    let output = cargo::cargo()
        .current_dir(&workbook.root)
        .args(["mutants", "--list", "--json", "--package"])
        .arg(format!("{}-solution", lab.name))
        .arg("--file")
        .arg(format!("solutions/{}/{file}", lab.name))
        .output()
        .map_err(|error| listing_error(&error.to_string()))?;

    let stderr = String::from_utf8_lossy(&output.stderr);
    serde_json::from_slice(&output.stdout)
        .map_err(|_| listing_error(stderr.lines().next().unwrap_or("it printed nothing")))
}
