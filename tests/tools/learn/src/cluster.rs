//! `cargo lab real challenges`: compiles the program in `tests/exercises/cluster`, and hands over to it.

use crate::{args, real, shop};
use lab::error::Error;
use lab_core::build::build_folder;
use lab_core::build::cargo;
use lab_core::run::testing::{self, Side};
use lab_core::workbook::design_costs::REFERENCE;
use lab_core::workbook::manifest::{Lab, Stage};
use lab_core::workbook::{Workbook, results};
use serde_json::json;
use std::fs;
use std::hash::{BuildHasher, RandomState};
use std::process::Command;
use std::sync::atomic::AtomicBool;

/// The lab whose stages run in this way.
pub const LAB: &str = "challenges";

pub fn command(workbook: &Workbook, args: &args::Cluster) -> Result<u8, Error> {
    let lab = workbook.lab(LAB)?;
    let stage = match (&args.stage, results::last_tested(workbook)) {
        (Some(stage), _) => workbook.stage(lab, stage)?,
        (None, Some((last, stage))) if last.name == LAB => stage,
        _ => {
            return Err(Error::Usage(
                "name the challenge by its number: `cargo lab real challenges 4`".into(),
            ));
        }
    };
    let options = json!({
        "challenge": stage.number(),
        "data": ".lab/cluster",
        "check": args.check,
        "seconds": args.seconds,
        "seed": args.seed.unwrap_or_else(|| RandomState::new().hash_one(0) % 10_000),
        "port": args.page.port.unwrap_or(4300),
        "open": args.page.may_open,
        "costs": costs(workbook, (lab, stage), args.solution),
    });
    let mut program = build(workbook, lab, args.solution)?;
    program
        .args(["--options", &options.to_string()])
        .current_dir(&workbook.root);
    shop::hand_over(program)
}

fn build(workbook: &Workbook, lab: &Lab, solution: bool) -> Result<Command, Error> {
    let refuse = |why: &str| Err(Error::Environment(why.into()));
    let feature = if solution { "reference" } else { "learner" };
    let manifest = workbook.root.join("tests/exercises/cluster/Cargo.toml");
    if !real::has_feature(
        &fs::read_to_string(&manifest).map_err(Error::file("read", &manifest))?,
        feature,
    ) {
        return refuse("this workbook was handed out without the reference: leave --solution out");
    }
    workbook.require_lib(LAB)?;
    let folder = build_folder::of(&workbook.root);
    let program = build_folder::programs(&folder).join(format!("cluster-{feature}"));
    if !program.is_file() {
        eprintln!(
            "note: the first start compiles the network code and the page's server, which takes about a minute"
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
    // The learner waits for the compiler, and the nodes wait for the disk.
    for setting in [
        "opt-level=0",
        "package.sim.opt-level=0",
        "package.cluster.debug=false",
    ] {
        command.args(["--config", &format!("profile.runner.{setting}")]);
    }
    command.current_dir(&workbook.root);
    cargo::build_in(&mut command, &folder);
    let package = testing::package(workbook, lab, Side::Learner);
    match cargo::with_lock(&package, &folder, &AtomicBool::new(false), || {
        command.status().map_err(shop::no_cargo)
    })? {
        Ok(status) if status.success() => Ok(Command::new(program)),
        Ok(_) => refuse("the challenges could not be compiled; cargo's errors stand above"),
        Err(refused) => refuse(&refused.said),
    }
}

/// What the simulator has counted in the learner's last test, or else for the reference, under a title that says which.
fn costs(
    workbook: &Workbook,
    (lab, stage): (&Lab, &Stage),
    solution: bool,
) -> (&'static str, Vec<(String, f64)>) {
    let tested = results::of_stage(workbook, lab, stage).filter(|_| !solution);
    let own = tested
        .iter()
        .flat_map(|it| it.all())
        .flat_map(|it| &it.costs);
    let own = Vec::from_iter(own.map(|it| (it.name.clone(), it.seen)));
    if !own.is_empty() {
        return ("Your last test in the simulator", own);
    }
    let figures = stage
        .all_tests()
        .filter_map(|it| lab.costs.0.get(&it.name)?.get(REFERENCE).cloned());
    (
        "The reference in the simulator",
        figures.flatten().collect(),
    )
}
