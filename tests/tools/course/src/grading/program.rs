//! Combines the assigned stages into a single test program in the clean copy.
//!
//! Learners have a program for each stage, because saving a file only rebuilds one stage. A grader
//! builds all stages at once, and with a single program it only has to compile the simulator's
//! generic code once.

use super::hidden::{self, HiddenTests};
use lab_base::build_folder::PROFILE;
use lab_base::error::Error;
use lab_base::portable::read_text;
use lab_core::workbook::generated::programs;
use lab_core::workbook::manifest::Lab;
use lab_core::workbook::stage_set::StageSet;
use std::fs;
use std::path::Path;

/// The name of the program's test target.
pub const TARGET: &str = "submission";

/// Returns the files that [`add`] writes, relative to the workbook as in a report.
pub fn patched_files(lab: &str) -> [String; 3] {
    ["Cargo.toml", &format!("{TARGET}.rs"), "lab.toml"]
        .map(|file| format!("tests/graded/{lab}/{file}"))
}

/// Adds the program and another for the hidden tests to the workbook at `root`, and writes a cargo
/// configuration into its parent directory.
pub fn add(lab: &Lab, assigned: &StageSet, hidden: &HiddenTests, root: &Path) -> Result<(), Error> {
    let [cargo_toml, program, lab_toml] = patched_files(&lab.name).map(|file| root.join(file));
    let test_target =
        |name: &str, path: &str| format!("\n[[test]]\nname = \"{name}\"\npath = \"{path}\"\n");

    let assigned = lab
        .stages
        .iter()
        .filter(|stage| assigned.contains(stage.number()));
    let modules =
        programs::combined_program(assigned.collect(), program.parent().unwrap_or(root), "");
    append(&cargo_toml, &test_target(TARGET, &format!("{TARGET}.rs")))?;
    if !hidden.is_empty() {
        let name = HiddenTests::target(lab);
        append(&cargo_toml, &test_target(&name, hidden::SOURCE))?;
        append(&lab_toml, &hidden.stage_toml(lab))?;
    }
    fs::write(&program, modules).map_err(Error::file("write", &program))?;

    let config_dir = root.with_file_name(".cargo");
    fs::create_dir_all(&config_dir).map_err(Error::file("create", &config_dir))?;
    let config = config_dir.join("config.toml");
    fs::write(&config, profile(&lab.name)).map_err(Error::file("write", &config))
}

fn append(path: &Path, suffix: &str) -> Result<(), Error> {
    let text = read_text(path)?;
    fs::write(path, text + suffix).map_err(Error::file("write", path))
}

/// Returns the cargo profile for submissions, which don't need debug information.
///
/// Below optimization level 2, the tests reuse instances of generic functions from the student's
/// library, so every new submission would recompile most of them.
fn profile(lab: &str) -> String {
    format!(
        "[profile.{PROFILE}]\n\
         debug = false\n\n\
         [profile.{PROFILE}.package.{lab}-lab]\n\
         opt-level = 2\n"
    )
}
