//! `cargo lab real LAB` builds and runs the lab's exercise with a real system.
//!
//! The exercises are a separate program, `tests/exercises/real`, which depends on the real systems'
//! client crates.

use crate::{args, doctor, exercises, shop};
use lab_base::build_folder;
use lab_base::error::Error;
use lab_base::machine::advice_after_build;
use lab_core::build::cargo;
use lab_core::report::readable::print_wrapped;
use lab_core::run::testing::{self, Settings, Side};
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::Lab;
use lab_core::workbook::verdict::StageResult;
use std::sync::atomic::AtomicBool;

/// Returns the names of the options that the exercise of `lab` takes.
fn options_of(lab: &str) -> &'static [&'static str] {
    match lab {
        "capstone" => &[
            "yes",
            "solution",
            "ours",
            "seconds",
            "seed",
            "etcd",
            "postgres",
            "redis",
            "kafka",
            "memcached",
            "consul",
        ],
        "raft" => &["yes", "solution"],
        _ => &["yes"],
    }
}

/// Runs the exercise, and returns its exit code: 0 if it showed what it should, 1 if it didn't, and
/// 3 if the real system isn't installed.
pub fn command(workbook: &Workbook, args: &args::Real) -> Result<u8, Error> {
    let name = args.lab.as_str();
    let lab = workbook.lab(name)?;
    workbook.require_lib(&lab.name)?;
    let manifest = workbook.root.join("tests/exercises/real/Cargo.toml");
    if !manifest.is_file() {
        return Err(Error::Environment(
            "tests/exercises/real is missing: you can get the exercises with real systems from the \
             workbook's repository".into(),
        ));
    }

    let arguments = [vec![args.lab.clone()], args.only(options_of(name))].concat();
    if name == "capstone" {
        return shop::run(workbook, args.solution, &arguments);
    }
    if !exercises::has_exercise(workbook, &lab.name) {
        return Err(Error::Environment(format!(
            "`{name}` has no exercise with a real system in this workbook; to test the lab, run \
             `cargo lab test {name}`"
        )));
    }
    doctor::report_missing_systems(lab);
    let server_stage = match lab.server_stage {
        Some(first) if !args.solution => Some(find_server_stage(workbook, lab, first)?),
        _ => None,
    };
    build_and_run(workbook, lab, &arguments, server_stage)
}

/// Returns the last stage of the learner's code that the server may use, which is at least `first`.
///
/// We run the tests instead of reading the progress, which may be about other code. The learner
/// could have switched routes or reset a stage since then.
fn find_server_stage(workbook: &Workbook, lab: &Lab, first: u32) -> Result<u32, Error> {
    eprintln!("note: testing which stages of your code the server can use");
    let package = testing::package(workbook, lab, Side::Learner);
    let settings = Settings::default();
    let never_cancel = AtomicBool::new(false);

    let mut passed = None;
    for stage in lab.stages.iter().filter(|stage| stage.number() >= first) {
        let (results, _) =
            testing::run_stages(&package, lab, &[stage], &settings, &never_cancel, |_| {})?;
        if !results.first().is_some_and(StageResult::all_passed) {
            break;
        }
        passed = Some(stage.number());
    }

    let last = passed.ok_or_else(|| {
        Error::Usage(format!(
            "the server needs stages 1 to {first} of your code, but stage {first} doesn't pass \
             yet: run `cargo lab test {} {first}`",
            lab.name
        ))
    })?;
    if lab.stage(last + 1).is_some() {
        print_wrapped(&format!(
            "Stage {} doesn't pass yet, so the server only uses stages 1 to {last}.\n",
            last + 1
        ));
    }
    Ok(last)
}

fn build_and_run(
    workbook: &Workbook,
    lab: &Lab,
    arguments: &[String],
    server_stage: Option<u32>,
) -> Result<u8, Error> {
    let name = lab.name.as_str();
    let dir = build_folder::for_workbook(&workbook.root);
    let program = format!("real{}", std::env::consts::EXE_SUFFIX);
    if !build_folder::programs(&dir).join(program).is_file() {
        eprintln!("note: the first run has to compile the exercise, which takes about a minute");
    }

    // Only enable this lab's feature, or we'd compile the clients for every lab.
    let feature_args = ["--no-default-features", "--features", name];
    let run_cargo = |subcommand: &str, arguments: &[&str]| {
        let mut command = cargo::allowing_warnings();
        command.arg(subcommand).arg("--manifest-path");
        command.arg(workbook.root.join("Cargo.toml"));
        cargo::build_in(&mut command, &dir);
        command
            .args(["--package", "real"])
            .args(feature_args)
            .args(arguments);
        // The exercise compiles the server, whose `stage.rs` reads this.
        command.envs(server_stage.map(|stage| ("LAB_SERVER_STAGE", stage.to_string())));
        exercises::disable_prompts_unless_interactive(&mut command);
        command
            .current_dir(&workbook.root)
            .status()
            .map_err(exercises::cannot_start_cargo)
    };

    // Build in a separate step, so that we don't hold the lock while the exercise runs.
    let status = cargo::with_lock(&workbook.root, name, || run_cargo("build", &[]))?;
    if !status.success() {
        return Err(Error::Environment(format!(
            "the exercise didn't compile; see cargo's errors above. {}",
            advice_after_build(&dir)
        )));
    }

    let arguments: Vec<&str> = ["--"]
        .into_iter()
        .chain(arguments.iter().map(String::as_str))
        .collect();
    match run_cargo("run", &arguments)?.code() {
        Some(code @ 0..=3) => Ok(code as u8),
        Some(exercises::INTERRUPTED) | None => Err(Error::Interrupted),
        Some(_) => Err(Error::Environment(
            "the exercise stopped early; see its output above".into(),
        )),
    }
}
