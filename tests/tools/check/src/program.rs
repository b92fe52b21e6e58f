//! Builds a lab's graded tests against modified copies of its reference solution, and runs them.
//!
//! A check hands all of its copies to [`Builds::new`] up front, so that the ones that only change
//! function bodies can share one run of the compiler. It then asks for each copy's [`TestProgram`]
//! by index.

use lab_base::error::Error;
use lab_base::style;
use lab_core::build::cargo::{Built, Package};
use lab_core::build::schemata::Copies;
use lab_core::build::scratch::Scratch;
use lab_core::run::testing::{self, Settings, Side};
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::{Lab, Stage};
use lab_core::workbook::verdict::{StageResult, TestResult, Verdict};
use lab_source::skeleton::Sources;
use std::sync::atomic::AtomicBool;

/// The cancellation flag for every build and test run. Nothing sets it.
pub static NEVER_CANCEL: AtomicBool = AtomicBool::new(false);

/// A lab's tests, compiled against one version of its code.
pub struct TestProgram<'a> {
    pub lab: &'a Lab,
    pub package: Package,
    pub built: Built,
}

impl TestProgram<'_> {
    /// Runs the tests of `stages` that `settings` selects, and returns one result per stage.
    pub fn run(&self, stages: &[&Stage], settings: &Settings) -> Result<Vec<StageResult>, Error> {
        testing::run_built(
            &self.package,
            self.lab,
            stages,
            &self.built,
            settings,
            &NEVER_CANCEL,
            |_| (),
        )
    }

    /// Runs every stage with the default settings.
    pub fn run_all(&self) -> Result<Vec<StageResult>, Error> {
        let stages: Vec<&Stage> = self.lab.stages.iter().collect();
        self.run(&stages, &Settings::default())
    }
}

/// A copy's program, or the reason that its diff didn't apply or its code didn't compile.
pub type BuildResult<'a> = Result<TestProgram<'a>, String>;

/// The test programs for a list of modified copies of a reference.
pub struct Builds<'a> {
    lab: &'a Lab,
    copies: Copies<'a>,
}

impl<'a> Builds<'a> {
    /// Compiles the copies that can share an executable. An `Err` in `sources` keeps its index, and
    /// [`Builds::program`] returns it.
    pub fn new(
        scratch: &'a Scratch,
        lab: &'a Lab,
        sources: impl Iterator<Item = Result<Sources, String>>,
    ) -> Result<Self, Error> {
        let copies = Copies::new(scratch, sources, Box::new(|package| build(package, lab)))?;
        if let Some(err) = &copies.combined_error {
            style::put(&format!(
                "compiling each one separately, because together they fail: {err}\n"
            ));
        }
        Ok(Builds { lab, copies })
    }

    /// Returns the program for the copy at `index`. A copy that isn't in the shared executable is
    /// compiled now.
    pub fn program(&self, index: usize) -> Result<BuildResult<'a>, Error> {
        let result = self.copies.program(index)?;
        Ok(result.map(|(package, built)| TestProgram {
            lab: self.lab,
            package,
            built,
        }))
    }

    /// Returns the program for the unmodified reference, which is the copy at `index`. If that
    /// isn't in the shared executable, this builds the reference's own package instead.
    pub fn reference(&self, workbook: &Workbook, index: usize) -> Result<TestProgram<'a>, Error> {
        match self.program(index)? {
            Ok(program) if program.package.planted.is_some() => Ok(program),
            _ => {
                let package = testing::package(workbook, self.lab, Side::Reference);
                let built = build(&package, self.lab)?;
                Ok(TestProgram {
                    lab: self.lab,
                    package,
                    built,
                })
            }
        }
    }
}

fn build(package: &Package, lab: &Lab) -> Result<Built, Error> {
    let stages: Vec<&Stage> = lab.stages.iter().collect();
    testing::build(package, &stages, &NEVER_CANCEL)
}

/// Returns the tests that didn't pass, for whatever reason.
pub fn not_passed<'t>(tests: impl IntoIterator<Item = &'t TestResult>) -> Vec<&'t TestResult> {
    tests
        .into_iter()
        .filter(|test| test.verdict != Verdict::Passed)
        .collect()
}
