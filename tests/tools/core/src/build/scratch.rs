//! Builds modified copies of a lab's guided reference solution, such as the ones with a bug.
//!
//! They all use the same [workspace](super::workspace), so from one bug to the next, cargo only
//! recompiles the lab's crate and its tests.

use crate::build::lab_copy;
use crate::build::package::{Code, Package};
use crate::build::workspace::Workspace;
use crate::text::patch::Patch;
use crate::workbook::Workbook;
use crate::workbook::tables::set;
use lab_base::build_folder::{self, PROFILE};
use lab_base::error::Error;
use lab_source::route::{self, Route};
use lab_source::skeleton::{self, Sources};
use std::collections::BTreeMap;
use std::sync::Arc;

/// One lab's reference, and what it takes to test a copy of it.
pub struct Scratch {
    /// Has everything but the code.
    tests: Workspace,
    package: Package,
    sources: Sources,
}

impl Scratch {
    /// Reads `lab`, with its graded tests and the learner's own tests (as the target `mine`).
    pub fn open(workbook: &Workbook, lab: &str) -> Result<Scratch, Error> {
        let solution = workbook.solution_folder(lab);
        let name = format!("{lab}-solution");

        let mut tests = lab_copy::with_tests(&workbook.root, lab, &name, &code_dir(lab))?;
        let own_tests = lab_copy::read_files(&workbook.lab_folder(lab), &["tests", "README.md"]);
        tests.add_files(
            &format!("labs/{lab}"),
            own_tests.map_err(Error::Environment)?,
        );

        // A learner's code doesn't have the reference's assertions, so the tests have to catch each
        // bug without them. Nobody debugs a mutant, and linking takes most of its build time.
        let settings = toml::toml! {
            debug = false
            debug-assertions = false
        };
        set(&mut tests.profiles, &[PROFILE, "package", &name], settings);

        Ok(Scratch {
            tests,
            sources: Route::Guided.select(skeleton::read_sources(&solution)?),
            package: Package {
                name,
                root: workbook.root.clone(),
                compiler_limits: workbook.lab(lab)?.compiler_limits(),
                dir: solution,
                code: Code::InPlace,
                build_dir: build_folder::for_workbook(&workbook.root),
                single_program: true,
                quiet: true,
                planted: None,
                features: BTreeMap::new(),
                independent: Vec::new(),
                settings: Vec::new(),
            },
        })
    }

    /// Returns true if this will be the first build, which takes minutes on a busy machine.
    pub fn is_new(&self) -> bool {
        !self.package.copy_dir().exists()
    }

    pub fn reference(&self) -> &Sources {
        &self.sources
    }

    /// Overlays `files` on the reference, so that another solution takes its place.
    pub fn with_files(mut self, files: Sources) -> Scratch {
        self.sources = route::overlay(&self.sources, files);
        self
    }

    /// Returns the reference with `patch` applied, or the reason why it doesn't apply.
    pub fn patched(&self, patch: &Patch) -> Result<Sources, String> {
        let mut sources = self.sources.clone();
        patch.apply(&mut sources).map(|()| sources)
    }

    /// Returns the package that has `sources` in place of the reference.
    pub fn package(&self, sources: &Sources) -> Package {
        let mut workspace = self.tests.clone();
        workspace.add_sources(&code_dir(self.package.lab()), sources.clone(), &[]);
        Package {
            code: Code::Prepared(Arc::new(workspace)),
            ..self.package.clone()
        }
    }
}

fn code_dir(lab: &str) -> String {
    format!("solutions/{lab}")
}
