//! Works out which Cargo package to build for a lab, and with which settings.

use crate::build::cargo::Package;
use crate::build::package::{Code, Module};
use crate::workbook::Workbook;
use crate::workbook::manifest::Lab;
use lab_base::build_folder;
use std::collections::BTreeMap;

/// Whose code is under test.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Side {
    Learner,
    Reference,
}

/// Returns the package that tests one `side` of `lab`. In a hunt, that's the hunt's package.
pub fn package(workbook: &Workbook, lab: &Lab, side: Side) -> Package {
    let (suffix, dir, code) = match side {
        Side::Learner => (
            "lab",
            workbook.lab_folder(&lab.name),
            Code::Learner(format!("labs/{}", lab.name)),
        ),
        Side::Reference => (
            "solution",
            workbook.solution_folder(&lab.name),
            Code::InPlace,
        ),
    };

    let package = Package {
        name: format!("{}-{suffix}", lab.name),
        compiler_limits: lab.compiler_limits(),
        root: workbook.root.clone(),
        dir,
        code,
        build_dir: build_folder::for_workbook(&workbook.root),
        single_program: side == Side::Reference,
        quiet: false,
        planted: None,
        features: features(lab),
        independent: Module::for_lab(lab),
        settings: Vec::new(),
    };

    match &workbook.hunt {
        Some(hunt) => Package {
            name: hunt.package_name(),
            dir: hunt.package_dir(&workbook.root),
            code: Code::Learner(hunt.code_dir()),
            ..package
        },
        None => package,
    }
}

/// Returns the features that each test target needs, or nothing if no stage has any.
fn features(lab: &Lab) -> BTreeMap<String, Vec<String>> {
    if lab.stages.iter().all(|stage| stage.features.is_empty()) {
        return BTreeMap::new();
    }
    lab.stages
        .iter()
        .map(|stage| (stage.target(), stage.features.clone()))
        .chain([("explore".into(), Vec::new())])
        .collect()
}

/// Returns the `lab-proofs` package, which has the authors' extra tests, configured for `lab`.
pub fn proofs(workbook: &Workbook, lab: &Lab) -> Package {
    Package {
        name: "lab-proofs".into(),
        compiler_limits: lab.compiler_limits().times(10),
        features: BTreeMap::new(),
        // Optimize, because `cargo lab check` runs the long tests that `cargo proofs` skips.
        settings: vec!["profile.dev.package.lab-proofs.opt-level=1"],
        ..package(workbook, lab, Side::Reference)
    }
}
