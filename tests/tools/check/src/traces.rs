//! Keeps the traces in `book/src/assets/traces` identical to what the simulator writes. They're
//! never edited by hand.
//!
//! The test that catches a bug, unless it's a unit test, is recorded with the bug (`d4-bug.json`),
//! and also on the reference (`d4.json`) if a page includes that trace. Each `[[figure]]` in
//! `lab.toml` names another test to record on the reference.

use crate::output::report;
use crate::program::TestProgram;
use lab_base::error::Error;
use lab_core::exec::temporary::PrivateDir;
use lab_core::run::testing::{Filter, Settings};
use lab_core::workbook::Workbook;
use lab_core::workbook::bugs::Bug;
use lab_core::workbook::manifest::{Figure, Lab, Stage};
use std::fs;
use std::path::PathBuf;

/// Compares one lab's traces with those in the book. Call [`Traces::add_bug`] for each bug, and
/// then [`Traces::finish`].
pub struct Traces<'a> {
    lab: &'a Lab,
    dir: PathBuf,
    root: PathBuf,
    /// Whether to overwrite the traces that differ.
    write: bool,
    reference: TestProgram<'a>,
    compared: usize,
    differing: Vec<String>,
    /// The traces that no test wrote. `--write` can't fix those.
    missing: Vec<String>,
}

impl<'a> Traces<'a> {
    pub fn new(workbook: &Workbook, reference: TestProgram<'a>, write: bool) -> Self {
        let lab = reference.lab;
        Traces {
            lab,
            dir: workbook.root.join("book/src/assets/traces").join(&lab.name),
            root: workbook.root.clone(),
            write,
            reference,
            compared: 0,
            differing: Vec::new(),
            missing: Vec::new(),
        }
    }

    /// Records and compares the traces of `test`, which catches `bug` in `mutant`.
    pub fn add_bug(
        &mut self,
        bug: &Bug,
        stage: &Stage,
        test: &str,
        mutant: &TestProgram<'_>,
    ) -> Result<(), Error> {
        let name = bug.id.to_lowercase();
        let title = match &bug.name {
            Some(name) => format!("“{name}”"),
            None => bug.id.clone(),
        };
        let titled = Settings {
            bug: Some(title),
            ..Settings::default()
        };
        let with_bug = record(mutant, stage, test, titled)?;
        self.compare_or_write(&format!("{name}-bug"), with_bug)?;
        if !self.is_included(&name)? {
            return Ok(());
        }

        // A test may play several scripts. The mutant stops at the first that fails, but the
        // reference goes on to the last.
        let same_script = Settings {
            part: find_failing_script(mutant, stage, test)?,
            ..Settings::default()
        };
        let without_bug = record(&self.reference, stage, test, same_script)?;
        self.compare_or_write(&name, without_bug)
    }

    /// Returns true if a page of the book or a bug's page includes the trace `name`.
    fn is_included(&self, name: &str) -> Result<bool, Error> {
        let path = format!("traces/{}/{name}.", self.lab.name);
        let graded = format!("tests/graded/{}", self.lab.name);
        let pages = lab_pages::markdown::pages(&self.root, &["book/src", &graded])?;
        Ok(pages
            .iter()
            .any(|page| fs::read_to_string(page).is_ok_and(|text| text.contains(&path))))
    }

    /// Compares the lab's figures, and then reports the result for all of its traces.
    pub fn finish(mut self) -> Result<bool, Error> {
        for Figure { name, test } in &self.lab.figures {
            let stage = self
                .lab
                .stages
                .iter()
                .find(|stage| stage.tests().iter().any(|other| other.name == *test));
            let trace = match stage {
                Some(stage) => record(&self.reference, stage, test, Settings::default())?,
                None => None,
            };
            self.compare_or_write(name, trace)?;
        }
        Ok(self.report())
    }

    /// Prints the result, and returns true if the check passed.
    fn report(&self) -> bool {
        let lab = &self.lab.name;
        // A new lab has no traces until its author generates them. If a page needs one, the link
        // check fails instead.
        let may_differ = self.write || !self.dir.exists();
        let ok = self.missing.is_empty() && (self.differing.is_empty() || may_differ);
        let message = if !self.missing.is_empty() {
            format!("{lab}: no test wrote {}", self.missing.join(", "))
        } else if self.differing.is_empty() {
            let count = self.compared;
            format!("{lab}: {count} traces match what the simulator writes")
        } else if self.write {
            format!("{lab}: {} traces written", self.differing.len())
        } else if may_differ {
            format!(
                "{lab}: the book has no traces; run `cargo lab check {lab} --write` to generate \
                 them"
            )
        } else {
            format!(
                "{lab}: {} differ from what the simulator writes; run `cargo lab check {lab} \
                 --write`, or tests/proofs/scripts/traces.sh for all labs",
                self.differing.join(", ")
            )
        };
        report(ok, "traces", &message)
    }

    /// Compares `trace` with the book's copy, which it replaces if `write` is set.
    fn compare_or_write(&mut self, name: &str, trace: Option<Vec<u8>>) -> Result<(), Error> {
        self.compared += 1;
        let path = self.dir.join(format!("{name}.json"));
        let Some(trace) = trace else {
            self.missing.push(name.to_string());
            return Ok(());
        };
        if fs::read(&path).is_ok_and(|stored| stored == trace) {
            return Ok(());
        }

        self.differing.push(name.to_string());
        if self.write {
            fs::create_dir_all(&self.dir).map_err(Error::file("create", &self.dir))?;
            fs::write(&path, trace).map_err(Error::file("write", &path))?;
        }
        Ok(())
    }
}

/// Runs `test`, and returns its trace as JSON if it wrote one.
fn record(
    program: &TestProgram<'_>,
    stage: &Stage,
    test: &str,
    settings: Settings,
) -> Result<Option<Vec<u8>>, Error> {
    let temp_dir = PrivateDir::new()?;
    let file = temp_dir.join("trace.json");
    let settings = Settings {
        trace: Some(file.clone()),
        filter: Filter::Named(test.to_string()),
        ..settings
    };
    program.run(&[stage], &settings)?;
    Ok(fs::read(&file).ok())
}

/// Returns the number of the script at which `test` stops. That takes another run, because only a
/// trace for the debugger has this number.
fn find_failing_script(
    mutant: &TestProgram<'_>,
    stage: &Stage,
    test: &str,
) -> Result<Option<usize>, Error> {
    let failures = PrivateDir::new()?;
    let for_debugger = Settings {
        failures: Some(failures.join("")),
        ..Settings::default()
    };
    let Some(json) = record(mutant, stage, test, for_debugger)? else {
        return Ok(None);
    };

    let trace: serde_json::Value = serde_json::from_slice(&json)
        .map_err(|err| Error::Environment(format!("the trace of {test}: {err}")))?;
    Ok(trace["part"].as_u64().map(|part| part as usize))
}
