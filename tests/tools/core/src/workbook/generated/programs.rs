//! Generates the root files of a lab's test programs, which declare modules but contain no tests.
//!
//! A learner has one program per stage, so a save has little to build, and a stage compiles without
//! the tests of later stages. The reference solution has one program for all stages, so the
//! simulator and `support` are only compiled once.

use crate::workbook::manifest::{Lab, Stage};
use std::collections::BTreeSet;
use std::path::Path;

const GENERATED_NOTICE: &str =
    "//! Generated from `lab.toml` by `cargo lab check generated --write`.";

/// The submodule of `support` whose items are re-exported as `support::*`.
const COMMON: &str = "common";

/// Returns the root file of the stage's own program, relative to the lab's graded tests.
pub fn root_of(stage: &Stage) -> String {
    match stage.support {
        Some(_) => format!("s{}.rs", stage.number()),
        None => format!("{}.rs", stage.target()),
    }
}

/// Returns the name and contents of each root file. `graded` is the directory of the lab's graded
/// tests.
pub fn all(lab: &Lab, graded: &Path) -> Vec<(String, String)> {
    let mut files = Vec::new();
    for stage in lab.stages.iter().filter(|stage| stage.support.is_some()) {
        let header = format!("//! Stage {} as a program of its own.", stage.number());
        let modules = stage_module(stage) + &support_module(&[stage], graded);
        files.push((
            root_of(stage),
            format!("{header}\n{GENERATED_NOTICE}\n\n{modules}"),
        ));
    }
    let stages_are_modules = !files.is_empty();

    let common = graded.join("support").join(COMMON).with_extension("rs");
    if common.is_file() && stages_are_modules {
        files.push(("support.rs".into(), shared_support_file(graded)));
    }

    // If the stages are modules, the explorer's scenes are a program in `tests/proofs/labs`.
    let candidates: &[&str] = if stages_are_modules {
        &["own_tests"]
    } else {
        &["explore", "own_tests"]
    };
    let others: String = candidates
        .iter()
        .filter(|name| graded.join(format!("{name}.rs")).is_file())
        .map(|name| declare_module(name, !stages_are_modules))
        .collect();
    let header = "//! All stages as one program, so that the reference and its changed copies \
                  compile the simulator once.";
    let modules = combined_program(lab.stages.iter().collect(), graded, &others);
    files.push((
        "stages.rs".into(),
        format!("{header}\n{GENERATED_NOTICE}\n\n{modules}"),
    ));
    files
}

/// Returns the declarations for a single program with all these `stages`. `others` holds any
/// additional declarations.
pub fn combined_program(mut stages: Vec<&Stage>, graded: &Path, others: &str) -> String {
    // rustfmt puts `s10` before `s1_`.
    stages.sort_by_key(|stage| stage.target());

    let mut text = String::new();
    if stages.iter().any(|stage| stage.support.is_none()) {
        text += "// Each stage brings its own copy of the shared modules, as it does in its own \
                 program.\n";
        text += "#![allow(clippy::duplicate_mod)]\n\n";
    }
    text += others;
    for stage in &stages {
        text.extend(stage.features.iter().map(|feature| feature_gate(feature)));
        text += &stage_module(stage);
    }
    text + &support_module(&stages, graded)
}

fn stage_module(stage: &Stage) -> String {
    let is_program = stage.support.is_none();
    declare_module(&stage.target(), is_program)
}

fn feature_gate(feature: &str) -> String {
    format!("#[cfg(feature = \"{feature}\")]\n")
}

/// Returns a `mod` declaration. A file that's also a program's root expects its submodules next to
/// it, which `#[path]` preserves.
fn declare_module(name: &str, is_program: bool) -> String {
    if is_program {
        format!("#[path = \"{name}.rs\"]\nmod {name};\n")
    } else {
        format!("mod {name};\n")
    }
}

/// Declares the `support` module, with only the submodules that `stages` use.
fn support_module(stages: &[&Stage], graded: &Path) -> String {
    let names: BTreeSet<&str> = stages
        .iter()
        .flat_map(|stage| stage.support.iter().flatten())
        .map(String::as_str)
        .collect();

    // If only one stage uses a submodule, the submodule may need that stage's features too.
    let gates = |name: &str| {
        let uses = |stage: &&&Stage| stage.support.iter().flatten().any(|used| used == name);
        match stages.iter().filter(uses).collect::<Vec<_>>()[..] {
            [only] if stages.len() > 1 => only
                .features
                .iter()
                .map(|feature| format!("    {}", feature_gate(feature)))
                .collect(),
            _ => String::new(),
        }
    };
    declare_support(&names, graded, gates)
}

/// Declares `support` with the submodules in `names`. `gates` returns the attributes for each.
fn declare_support(
    names: &BTreeSet<&str>,
    graded: &Path,
    gates: impl Fn(&str) -> String,
) -> String {
    if names.is_empty() {
        return String::new();
    }

    let mut text = String::from("\n");
    let has_common = names.contains(COMMON);
    if has_common && graded.join("invariants").is_dir() {
        text += "mod invariants;\n";
    }

    text += "mod support {\n";
    for name in names {
        let visibility = if *name == COMMON { "" } else { "pub " };
        text += &format!("{}    {visibility}mod {name};\n", gates(name));
    }
    if has_common && names.len() > 1 {
        // The other submodules refer to `super::support`, which also works when a hidden test
        // includes them next to `support.rs`.
        text += "    #[allow(unused_imports)]\n    use super::support;\n";
    }
    if has_common {
        text += &format!("    pub use {COMMON}::*;\n");
    }
    text + "}\n"
}

fn shared_support_file(graded: &Path) -> String {
    let modules = declare_support(&BTreeSet::from([COMMON]), graded, |_| String::new());
    format!(
        "//! What the graded tests share, for your own tests and for hidden tests. They include \
this file by its path.\n{GENERATED_NOTICE}\n\n\
         #![allow(clippy::module_inception, unused_imports)]\n{modules}\npub use support::*;\n"
    )
}
