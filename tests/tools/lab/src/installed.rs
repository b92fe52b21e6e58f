//! What an installed `lab` does differently, because it has a workbook built in and can run
//! anywhere.

use crate::program::Build;
use crate::{command_for, hand_over};
use lab_base::error::Error;
use lab_base::programs::{Invocation, Program, RELEASE_VAR};
use lab_base::{build_folder, notes, root};
use lab_new::embedded::Release;
use std::env;
use std::path::Path;
use std::process::Command;

/// Runs the command, and returns its exit code.
pub fn run(invocation: &Invocation, release: Release) -> Result<u8, Error> {
    let program = invocation.program();
    let wants_help = invocation.has("--help")
        || invocation.has("-h")
        || invocation.words().first() == Some(&"help");
    let command = match (program, root::enclosing()?) {
        (Program::New, _) => return lab_new::run(&invocation.arguments, Some(release)),
        (_, None) if wants_help => return lab_new::run(&["--help".into()], None),
        (Program::Update, _) => build_updater(invocation, release)?,
        (_, None) => return Err(root::no_workbook()),
        (_, Some(root)) if release.is_in(&root) => {
            command_for(&Build::new(program, &root, &root), invocation, &root)?
        }
        (_, Some(root)) => defer_to_workbook(invocation, &root),
    };
    hand_over(command)
}

/// Returns the built-in release's updater. We build it in the old workbook's build directory, so
/// that the workbook can reuse the compiled crates after the update.
fn build_updater(invocation: &Invocation, release: Release) -> Result<Command, Error> {
    let root = match crate::next_handout::named_workbook(invocation) {
        Some(dir) => root::named(dir)?,
        None => root::enclosing()?.ok_or_else(root::no_workbook)?,
    };

    let unpacked = build_folder::for_workbook(&root).join("release");
    release.unpack(&unpacked)?;
    let mut build = Build::new(Program::Update, &unpacked, &root);
    // The old workbook may pin a Rust that's too old for this release, so start outside of it.
    build.current_dir = env::current_exe().map_err(Error::file("find", Path::new("lab")))?;
    build.current_dir.pop();
    let mut command = command_for(&build, invocation, &root)?;
    command.env(RELEASE_VAR, unpacked);
    Ok(command)
}

/// Returns the workbook's own `cargo lab`, and tells the user why. A workbook from another release
/// needs its own tools, because they change together with the tests and their reports.
fn defer_to_workbook(invocation: &Invocation, root: &Path) -> Command {
    // A handout gets its updates from the course.
    let advice = if root::is_handed_out(root) {
        ""
    } else {
        ". Run `lab update` to bring the workbook up to date"
    };
    notes::say(&format!(
        "this workbook and the installed `lab` are from different releases, so the workbook's own \
         `cargo lab` will run instead{advice}"
    ));

    let mut command = Command::new("cargo");
    command.arg("lab").args(&invocation.arguments);
    command
}
