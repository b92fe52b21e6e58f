//! Works out which Cargo package to build for a lab, and with which settings.

use crate::build::build_folder;
use crate::build::cargo::Package;
use crate::build::freshness::Part;
use crate::build::package::Module;
use crate::hunt::Hunt;
use crate::workbook::Workbook;
use crate::workbook::manifest::Lab;
use std::collections::BTreeMap;

/// Whose code is under test.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Side {
    Learner,
    Reference,
}

/// Returns the package that tests one `side` of `lab`. In a hunt, that's the hunt's package.
pub fn package(workbook: &Workbook, lab: &Lab, side: Side) -> Package {
    let (suffix, dir) = match side {
        Side::Learner => ("lab", workbook.lab_folder(&lab.name)),
        Side::Reference => ("solution", workbook.solution_folder(&lab.name)),
    };

    let name = format!("{}-{suffix}", lab.name);
    let package = Package {
        parts: Part::for_lab(&workbook.root, &lab.name, &name, &dir),
        name,
        compiler_limits: lab.compiler_limits(),
        root: workbook.root.clone(),
        dir,
        workspace: workbook.root.join("Cargo.toml"),
        // The reference uses the same directory as a plain `cargo test`, and shares its crates.
        build_dir: (side == Side::Learner).then(|| build_folder::for_workbook(&workbook.root)),
        single_program: side == Side::Reference,
        quiet: false,
        planted: None,
        features: features(lab),
        independent: Module::for_lab(lab),
        settings: Vec::new(),
    };

    match &workbook.hunt {
        Some(hunt) => for_hunt(hunt, package),
        None => package,
    }
}

/// Adapts the learner's package for a hunt, which is built the same way but in its own workspace.
fn for_hunt(hunt: &Hunt, base: Package) -> Package {
    let name = hunt.package_name();
    let dir = hunt.package_dir(&base.root);
    let mut parts = Part::for_lab(&base.root, &hunt.lab, &name, &base.dir);
    parts.retain(|part| !part.is_own_tests);
    Package {
        name,
        parts,
        workspace: dir.join("Cargo.toml"),
        dir,
        ..base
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
