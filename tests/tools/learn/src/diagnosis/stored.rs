//! Remembers the last diagnosis in `.lab/traces/diagnosis.json`, so that a replay can use it
//! without repeating the experiments. It only applies while the code stays the same.

use super::own_code::Function;
use lab_base::error::Error;
use lab_base::portable::slashed;
use lab_core::run::testing::{self, Side};
use lab_core::workbook::verdict::TestResult;
use lab_core::workbook::{Workbook, durable};
use lab_debugger::{Trace, TraceFile};
use lab_source::rust_text::tokens;
use serde::{Deserialize, Serialize};
use std::fs;
use std::hash::{DefaultHasher, Hash, Hasher};

const NAME: &str = "diagnosis";

#[derive(Serialize, Deserialize)]
pub struct Stored {
    /// The `Package::code_hash` of the code that was tested.
    code: Option<u64>,
    /// The tests that failed because of the functions.
    tests: Vec<String>,
    /// The file and the first line of each faulty function.
    functions: Vec<(String, usize)>,
    first_wrong_step: Option<StepInRun>,
}

#[derive(Serialize, Deserialize)]
struct StepInRun {
    /// The [`digest`] of the run.
    run: u64,
    step: usize,
}

impl Stored {
    pub(super) fn new(
        code: Option<u64>,
        lab: &str,
        failed: &[&TestResult],
        functions: &[&Function],
    ) -> Stored {
        let location = |function: &&Function| {
            let file = format!("labs/{lab}/{}", slashed(&function.file));
            (file, function.lines.start)
        };
        Stored {
            code,
            tests: failed.iter().map(|test| test.name.clone()).collect(),
            functions: functions.iter().map(location).collect(),
            first_wrong_step: None,
        }
    }

    pub(super) fn set_first_wrong_step(&mut self, trace: &Trace, step: usize) {
        let run = digest(trace);
        self.first_wrong_step = Some(StepInRun { run, step });
    }

    pub(super) fn save(&self, workbook: &Workbook) -> Result<(), Error> {
        let json = serde_json::to_vec(self).expect("a diagnosis is plain data");
        durable::replace(&crate::last_run::trace_path(workbook, NAME)?, &json)
    }

    /// Returns the diagnosis of the code that's now in `lab`, if there is one.
    pub fn load(workbook: &Workbook, lab: &str) -> Result<Option<Stored>, Error> {
        // A missing or damaged file is replaced by the next test run that finds the function.
        let stored = fs::read(crate::last_run::trace_path(workbook, NAME)?)
            .ok()
            .and_then(|json| serde_json::from_slice::<Stored>(&json).ok());
        let (Some(stored), Ok(lab)) = (stored, workbook.lab(lab)) else {
            return Ok(None);
        };
        let code = testing::package(workbook, lab, Side::Learner).code_hash();
        Ok((code.is_some() && code == stored.code).then_some(stored))
    }

    /// Makes the faulty functions the only suspects in `file`, if it's from one of their tests. If
    /// it has the run that we compared with ours, this also marks the step.
    pub fn mark(&self, file: &mut TraceFile) {
        if !self.tests.contains(&file.trace.test) {
            return;
        }
        for function in &mut file.outline {
            let location = (function.file.clone(), function.first_line);
            function.is_suspect = self.functions.contains(&location);
        }
        file.first_wrong_step = self
            .first_wrong_step
            .as_ref()
            .filter(|known| known.run == digest(&file.trace))
            .map(|known| known.step);
    }
}

/// Copies the marks that [`Stored::mark`] left in `old` to `new`, a rerun of the same failure, if
/// the learner has only changed comments or whitespace since. The replay page reruns a failure
/// right after a save, before there's a diagnosis of the new code.
pub fn carry_marks(old: &TraceFile, new: &mut TraceFile) {
    if old.trace.part != new.trace.part || !code_tokens(old).eq(code_tokens(new)) {
        return;
    }

    // The same tokens make the same run, and the same functions in the same order.
    new.first_wrong_step = old.first_wrong_step;
    for (function, old_function) in new.outline.iter_mut().zip(&old.outline) {
        function.is_suspect = old_function.is_suspect;
    }
}

fn code_tokens(file: &TraceFile) -> impl Iterator<Item = &[u8]> {
    file.sources.values().flat_map(|text| {
        let ranges = tokens(text).into_iter();
        ranges.map(|range| &text.as_bytes()[range])
    })
}

/// Returns a hash that tells runs apart. Step numbers only mean the same in equal runs.
fn digest(trace: &Trace) -> u64 {
    let mut hasher = DefaultHasher::new();
    for event in &trace.events {
        (event.k, event.t, event.n, &event.m).hash(&mut hasher);
    }
    hasher.finish()
}
