//! `cargo lab real challenges` and `cargo lab real shards` run a solution to a challenge, or the
//! sharded bank, as real processes.
//!
//! This module compiles `tests/exercises/cluster` against the learner's code or ours, and hands
//! over to it with the options as JSON.

use crate::args;
use crate::exercises::{self, CHALLENGES, SHARDS};
use lab_base::build_folder;
use lab_base::error::Error;
use lab_base::machine::advice_after_build;
use lab_base::portable::read_text;
use lab_core::build::cargo;
use lab_core::workbook::design_costs::REFERENCE;
use lab_core::workbook::manifest::{Lab, Stage};
use lab_core::workbook::{Workbook, results, standing};
use serde_json::json;
use std::hash::{BuildHasher, RandomState};
use std::process::Command;

/// How many stages of the Raft lab the sharded bank needs.
const RAFT_STAGES: usize = 5;

const DEFAULT_PORT: u16 = 4300;

const DEFAULT_LOAD_SECS: u64 = 30;
/// A longer load could fill the cluster's history of operations.
const MAX_LOAD_SECS: u64 = 240;

/// Returns true if `cargo lab real` runs this lab as a cluster.
pub fn supports(lab: &str) -> bool {
    [CHALLENGES, SHARDS].contains(&lab)
}

pub fn command(workbook: &Workbook, args: &args::Real) -> Result<u8, Error> {
    let lab = workbook.lab(&args.lab)?;
    let stage = select_stage(workbook, lab, args)?;
    let seconds = args.seconds.unwrap_or(DEFAULT_LOAD_SECS);
    if !(1..=MAX_LOAD_SECS).contains(&seconds) {
        return Err(Error::Usage(format!(
            "--seconds needs a whole number from 1 to {MAX_LOAD_SECS}"
        )));
    }

    let mut used = vec!["solution", "check", "seed", "port", "no-open"];
    used.extend(args.check.then_some("seconds"));
    used.extend((lab.name == SHARDS).then_some("own-raft"));
    args.only(&used);
    if uses_own_raft(args) {
        require_raft(workbook)?;
    }

    let options = json!({
        "challenge": if lab.name == SHARDS { 1 } else { stage.number() },
        "test_command": format!("cargo lab test {} {}", lab.name, stage.number()),
        "data": ".lab/cluster",
        "check": args.check,
        "seconds": seconds,
        "seed": args.seed.unwrap_or_else(|| RandomState::new().hash_one(0) % 10_000),
        "port": args.page.port.unwrap_or(DEFAULT_PORT),
        "open": args.page.may_open,
        "costs": costs(workbook, lab, stage, args.solution),
    });
    let mut program = build(workbook, lab, args)?;
    program
        .args(["--options", &options.to_string()])
        .current_dir(&workbook.root);
    exercises::hand_over(program)
}

fn uses_own_raft(args: &args::Real) -> bool {
    args.own_raft && args.lab == SHARDS
}

/// Returns the last stage of `shards`, or the challenge that was named or else tested last.
fn select_stage<'w>(
    workbook: &'w Workbook,
    lab: &'w Lab,
    args: &args::Real,
) -> Result<&'w Stage, Error> {
    if lab.name == SHARDS {
        return Ok(lab.stages.last().expect("a lab has stages"));
    }
    match (&args.stage, results::last_tested(workbook)) {
        (Some(stage), _) => workbook.stage(lab, stage),
        (None, Some((last, stage))) if last.name == CHALLENGES => Ok(stage),
        _ => Err(Error::Usage(
            "give the number of a challenge, as in `cargo lab real challenges 4`".into(),
        )),
    }
}

/// Fails unless the learner's Raft is complete enough for `--own-raft`.
fn require_raft(workbook: &Workbook) -> Result<(), Error> {
    workbook.require_routes()?;
    let Ok(raft) = workbook.lab("raft") else {
        return Err(Error::Environment(
            "this handout doesn't include the Raft lab, so you can't use --own-raft".into(),
        ));
    };

    let progress = standing::load(workbook)?;
    let mut stages = raft.stages.iter().take(RAFT_STAGES);
    match stages.find(|stage| !progress.is_passing(&raft.name, stage)) {
        None => workbook.require_lib(&raft.name),
        Some(stage) => Err(Error::Usage(format!(
            "--own-raft needs stages 1 to {RAFT_STAGES} of the Raft lab, but stage {0} doesn't \
             pass yet: run `cargo lab test raft {0}`",
            stage.number()
        ))),
    }
}

/// Compiles the cluster's program, and returns a command that starts it.
fn build(workbook: &Workbook, lab: &Lab, args: &args::Real) -> Result<Command, Error> {
    let fail = |message: &str| Err(Error::Environment(message.into()));
    let (feature, library) = match lab.name.as_str() {
        SHARDS if args.solution => ("shards-reference", "shards_solution"),
        SHARDS => ("shards-learner", "shards_lab"),
        _ if args.solution => ("reference", "challenges_solution"),
        _ => ("learner", "challenges_lab"),
    };
    let path = workbook.root.join("tests/exercises/cluster/Cargo.toml");
    let manifest = read_text(&path)?;
    if !exercises::has_feature(&manifest, feature) {
        return fail(
            "this handout doesn't include the reference solution, so you can't use --solution",
        );
    }
    workbook.require_lib(&lab.name)?;

    let dir = build_folder::for_workbook(&workbook.root);
    let program = build_folder::programs(&dir).join(format!("cluster-{feature}"));
    if !program.is_file() {
        eprintln!(
            "note: the first run has to compile the network code and the web server, which takes \
             about a minute"
        );
    }

    let mut command = cargo::allowing_warnings();
    command.args([
        "build",
        "--quiet",
        "--package",
        "cluster",
        "--no-default-features",
        "--features",
        feature,
    ]);
    if uses_own_raft(args) {
        command.args(["--features", &format!("{library}/own-raft")]);
    }
    // Favor compile time. The nodes mostly wait for the disk, so they don't need optimizing.
    for setting in [
        "opt-level=0",
        "package.sim.opt-level=0",
        "package.cluster.debug=false",
    ] {
        command.args(["--config", &format!("profile.runner.{setting}")]);
    }
    command.current_dir(&workbook.root);
    cargo::build_in(&mut command, &dir);

    let status = cargo::with_lock(&workbook.root, &lab.name, || {
        command.status().map_err(exercises::cannot_start_cargo)
    })?;
    if !status.success() {
        return fail(&format!(
            "the code didn't compile; see cargo's errors above. {}",
            advice_after_build(&dir)
        ));
    }
    Ok(Command::new(program))
}

/// Returns a title and the costs that the simulator measured in the learner's last test. Uses our
/// solution's costs instead if there are none, or if `solution` is set.
fn costs(
    workbook: &Workbook,
    lab: &Lab,
    stage: &Stage,
    solution: bool,
) -> (&'static str, Vec<(String, f64)>) {
    let tested = results::latest(workbook, lab, stage).filter(|_| !solution);
    let yours: Vec<_> = tested
        .iter()
        .flat_map(|result| result.all())
        .flat_map(|test| &test.costs)
        .map(|cost| (cost.name.clone(), cost.seen))
        .collect();
    if !yours.is_empty() {
        return ("Your last test in the simulator", yours);
    }

    let ours = stage
        .all_tests()
        .filter_map(|test| lab.costs.0.get(&test.name)?.get(REFERENCE).cloned())
        .flatten()
        .collect();
    ("Our solution in the simulator", ours)
}
