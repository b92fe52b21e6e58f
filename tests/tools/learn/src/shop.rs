//! `cargo lab shop` runs the capstone's ticket shop as real processes.
//!
//! This module decides whose shop and whose servers to use, and then builds `tests/exercises/real`
//! and hands over to it.

use crate::short::{self, ending};
use crate::{args, exercises};
use lab_base::build_folder;
use lab_base::cargo::BUILD_DIR_VAR;
use lab_base::error::Error;
use lab_base::machine::advice_after_build;
use lab_core::build::cargo;
use lab_core::report::readable::print_wrapped;
use lab_core::workbook::progress::Progress;
use lab_core::workbook::{Workbook, standing};
use std::fs;
use std::path::Path;
use std::process::Command;

/// The labs whose servers the shop uses.
const SERVER_LABS: [&str; 6] = [
    "lock",
    "hash-ring",
    "cache",
    "raft",
    "message-log",
    "two-phase-commit",
];

pub fn command(workbook: &Workbook, args: &args::Shop) -> Result<u8, Error> {
    let mut arguments = vec!["shop".to_string()];
    for lab in &args.mine {
        require_finished(workbook, lab)?;
        arguments.extend(["--mine".into(), lab.clone()]);
    }
    if let Some(port) = args.page.port {
        arguments.extend(["--port".into(), port.to_string()]);
    }

    let progress = standing::load(workbook)?;
    let is_ending = is_short_course_ending(workbook, &progress, args)?;
    if is_ending {
        short::test_unchecked_steps(workbook)?;
        let progress = standing::load(workbook)?;
        print_wrapped(&ending::unpassed_steps_warning(workbook, &progress));
        arguments.extend(ending::options(workbook, &progress));
    }

    let solution = args.solution || is_ending;
    if solution {
        arguments.push("--solution".into());
    } else if let Ok(capstone) = workbook.lab("capstone") {
        // Only enable the finished stages. A later stage's background work would bring down the
        // shop when it reached a `todo!()`.
        let done = capstone
            .stages
            .iter()
            .take_while(|stage| progress.is_done("capstone", stage))
            .count();
        arguments.extend(["--stages".into(), done.to_string()]);
    }
    arguments.extend(args.page.may_open.then(|| "--open".into()));
    run(workbook, solution, &arguments)
}

/// Returns true for a plain `cargo lab shop` on the short course, which runs our shop on the
/// learner's servers. A learner who has moved on to the capstone wants their own shop instead.
fn is_short_course_ending(
    workbook: &Workbook,
    progress: &Progress,
    args: &args::Shop,
) -> Result<bool, Error> {
    if workbook.steps.is_empty() || args.solution || !args.mine.is_empty() {
        return Ok(false);
    }
    let (lab, _) = standing::current(workbook, progress)?;
    Ok(lab.name != "capstone")
}

/// Builds the learner's shop, or ours if `solution` is set, and replaces this process with it.
pub fn run(workbook: &Workbook, solution: bool, arguments: &[String]) -> Result<u8, Error> {
    let feature = if solution {
        "capstone-reference"
    } else {
        "capstone"
    };
    require_parts(workbook, feature)?;
    if !solution {
        workbook.require_lib("capstone")?;
    }

    let dir = build_folder::for_workbook(&workbook.root).join("shop");
    // The program passes this directory to cargo with its symlinks resolved. If cargo gets two
    // names for one directory, it waits for its own lock.
    let resolved = fs::create_dir_all(&dir).and_then(|()| fs::canonicalize(&dir));
    let dir = resolved.map_err(Error::file("create", &dir))?;
    if !dir.join("debug/real").is_file() {
        eprintln!(
            "note: the first run has to compile the shop, plus the clients and servers of its six \
             services (about 200 crates).\nThis takes a few minutes. After that, only your changes \
             are recompiled."
        );
    }
    let built = cargo_for(workbook, "build", feature, &dir).status();
    if !built.map_err(exercises::cannot_start_cargo)?.success() {
        return Err(Error::Environment(format!(
            "the shop didn't compile; see cargo's errors above. {}",
            advice_after_build(&dir)
        )));
    }

    let mut command = cargo_for(workbook, "run", feature, &dir);
    command.args(["--quiet", "--"]).args(arguments);
    exercises::disable_prompts_unless_interactive(&mut command);
    exercises::hand_over(command)
}

/// Returns a cargo command for the shop. The settings go in the environment, so that they also
/// apply when the program runs cargo to build the servers.
fn cargo_for(workbook: &Workbook, subcommand: &str, feature: &str, dir: &Path) -> Command {
    let mut command = cargo::allowing_warnings();
    command.args([subcommand, "--package", "real", "--no-default-features"]);
    command.args(["--features", feature, "--target-dir"]);
    command.arg(dir).env(BUILD_DIR_VAR, dir);
    // Favor compile time over speed, as `tests/proofs/scripts/real.sh` does.
    command.env("CARGO_PROFILE_DEV_OPT_LEVEL", "0");
    command.env("CARGO_PROFILE_DEV_LTO", "false");
    command.current_dir(&workbook.root);
    command
}

/// Fails if this is a handout that leaves out something that the shop needs.
fn require_parts(workbook: &Workbook, feature: &str) -> Result<(), Error> {
    let has_server = |lab: &&str| {
        workbook.has_reference(lab) && workbook.root.join("labs/servers").join(lab).is_dir()
    };
    let missing_servers: Vec<&str> = SERVER_LABS
        .into_iter()
        .filter(|lab| !has_server(lab))
        .collect();

    let missing = if !missing_servers.is_empty() {
        format!("our servers for {}", missing_servers.join(", "))
    } else if exercises::has_exercise(workbook, feature) {
        return Ok(());
    } else if feature == "capstone-reference" {
        "our solution to the capstone".into()
    } else {
        "the capstone's part of tests/exercises/real".into()
    };
    Err(Error::Environment(format!(
        "can't start the shop, because this handout doesn't include {missing}: ask your instructor"
    )))
}

fn require_finished(workbook: &Workbook, name: &str) -> Result<(), Error> {
    if !SERVER_LABS.contains(&name) {
        return Err(Error::Usage(format!(
            "the shop doesn't use a server from `{name}`; --mine takes {}",
            SERVER_LABS.join(", ")
        )));
    }

    let lab = workbook.lab(name)?;
    let progress = standing::load(workbook)?;
    match lab
        .stages
        .iter()
        .find(|stage| !progress.is_passing(name, stage))
    {
        None => workbook.require_lib(name),
        Some(stage) => Err(Error::Usage(format!(
            "--mine {name} needs the finished lab, but stage {0} doesn't pass yet: run \
             `cargo lab test {name} {0}`, or leave out `{name}` to use our server",
            stage.number()
        ))),
    }
}
