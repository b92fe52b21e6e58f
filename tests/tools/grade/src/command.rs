//! Implements `cargo lab grade`, which runs all the tests of the chosen stages and prints a
//! [`Report`]. The points come from this run. Saved progress only supplies the hints to deduct for.

use crate::seed_key::SeedKey;
use crate::{Baseline, Release, Report, junit};
use lab_base::error::{Error, code};
use lab_base::style;
use lab_core::build::cargo::{Built, Package};
use lab_core::build::crates;
use lab_core::limits::Enforced;
use lab_core::report::readable::wrap_to_terminal;
use lab_core::report::{learner_tests, screen};
use lab_core::run::testing::{self, Referee, Settings, Side};
use lab_core::source::rules::Violations;
use lab_core::workbook::manifest::{Lab, Stage, Test};
use lab_core::workbook::points::Points;
use lab_core::workbook::stage_set::StageSet;
use lab_core::workbook::verdict::{
    LabResult, StageResult, TestResult, Verdict, percent_after_hints,
};
use lab_core::workbook::{Workbook, checksums, git, results};
use lab_core::{names, short};
use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::sync::atomic::AtomicBool;

/// The environment variable in which `cargo lab course` names a test target that has all stages.
pub const ALL_STAGES_VAR: &str = "LAB_TOGETHER";

/// Why we don't grade a stage that has *lent* tasks, which the short course filled in with our
/// code.
pub const LENT_MESSAGE: &str =
    "the short course filled in some tasks. To remove our code, run `cargo lab short --leave`";

/// How many changed files the text report lists.
const MAX_CHANGES_SHOWN: usize = 10;

#[derive(clap::Args)]
pub struct Args {
    /// Without a lab, it grades all of them
    lab: Option<String>,
    /// Grade only this stage
    #[arg(conflicts_with = "stages")]
    stage: Option<String>,
    /// The report's format
    #[arg(long, default_value = "text")]
    format: Format,
    /// Derive the seeds of the random tests from the secret in this file
    #[arg(long, value_name = "FILE")]
    seed_key: Option<PathBuf>,
    /// Grade only these stages of the lab
    #[arg(long, value_name = "1-3", requires = "lab")]
    stages: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
enum Format {
    Text,
    Json,
    Junit,
}

/// Runs the command, and returns its exit code, which is 0 if every point was earned.
pub fn command(args: &Args) -> Result<u8, Error> {
    let workbook = &Workbook::open()?.on_learners_routes();
    let named = args
        .lab
        .as_ref()
        .map(|lab| names::find_with_stage(workbook, lab, args.stage.as_deref()))
        .transpose()?;
    let key = match &args.seed_key {
        Some(path) => SeedKey::read(path)?,
        None => SeedKey::public(),
    };

    let labs = match named {
        Some(named) => {
            let stages = named
                .stages(args.stages.as_deref())?
                .unwrap_or_else(|| workbook.assigned(named.lab));
            vec![(named.lab, stages)]
        }
        None => {
            workbook.require_routes()?;
            let labs = workbook.labs.iter();
            labs.map(|lab| (lab, workbook.assigned(lab))).collect()
        }
    };
    grade(workbook, &labs, args.format, &key).map(code)
}

/// Grades the `chosen` stages and prints the report. Returns true if every point was earned.
fn grade(
    workbook: &Workbook,
    chosen: &[(&Lab, StageSet)],
    format: Format,
    key: &SeedKey,
) -> Result<bool, Error> {
    let mut labs = Vec::new();
    for (lab, stages) in chosen {
        labs.push(grade_lab(workbook, lab, stages, format, key)?);
    }

    let baseline = if checksums::has_list(&workbook.root) {
        Baseline::List
    } else {
        Baseline::Unknown
    };
    let report = Report {
        version: 1,
        workbook: Release {
            version: workbook.version(),
            commit: git::head(&workbook.root),
        },
        toolchain: toolchain(),
        seed_key_id: key.id().to_string(),
        points: labs.iter().map(|lab| lab.points).sum(),
        max: labs.iter().map(|lab| lab.max).sum(),
        baseline,
        changed: checksums::changed(workbook)?,
        limits: Enforced::on_this_system(),
        labs,
    };

    match format {
        Format::Text => style::put(&text_report(&report)),
        Format::Json => {
            let json = serde_json::to_string(&report)
                .map_err(|error| Error::Environment(format!("cannot write the report: {error}")))?;
            style::put(&format!("{json}\n"));
        }
        Format::Junit => style::put(&junit::report(&report)?),
    }
    Ok(report.points == report.max)
}

/// Tests the `chosen` stages of one lab, saves the learner's progress, and deducts for hints.
fn grade_lab(
    workbook: &Workbook,
    lab: &Lab,
    chosen: &StageSet,
    format: Format,
    key: &SeedKey,
) -> Result<LabResult, Error> {
    let violations = Violations::find(workbook, lab);
    let mut rejected = violations.by_stage();
    // In class the manifest is the instructor's, and the grader has added its own targets to it.
    if std::env::var_os(ALL_STAGES_VAR).is_none() {
        rejected.extend(crates::rejected_stages(workbook, lab)?);
    }
    let settings = Settings {
        seed_key: key.value().map(str::to_string),
        rejected,
        referee: Referee::Explains,
        ..Settings::default()
    };
    let package = testing::package(workbook, lab, Side::Learner);

    let mut stages: Vec<&Stage> = lab
        .stages
        .iter()
        .filter(|stage| chosen.contains(stage.number()))
        .collect();
    let lent = short::lent(workbook, lab);
    let has_lent = |stage: &mut &Stage| stage.tasks.iter().any(|task| lent.contains(task));
    let ungraded: Vec<_> = stages
        .extract_if(.., has_lent)
        .map(ungraded_result)
        .collect();

    let no_cancel = AtomicBool::new(false);
    let show = |result: &StageResult| {
        let outputs = result.tests.iter().map(screen::printed);
        match format {
            Format::Text => style::put(&screen::stage(&lab.name, result)),
            _ => eprint!("{}", outputs.collect::<String>()),
        }
    };
    // If every stage is rejected, we don't compile the code, so an error can't quote another file.
    let is_rejected = |stage: &&Stage| settings.rejected.contains_key(&stage.number());
    let (package, built) = if stages.iter().all(is_rejected) {
        (package, Built::default())
    } else {
        build(package, &stages, &no_cancel)?
    };
    let mut results =
        testing::run_built(&package, lab, &stages, &built, &settings, &no_cancel, show)?;

    // Save now. Checking the learner's own tests takes minutes, and Ctrl-C shouldn't lose results.
    results::record(workbook, lab, None, &results)?;
    learner_tests::grade(workbook, lab, &mut results)?;
    let progress = results::record(workbook, lab, None, &results)?;
    for result in &mut results {
        let hints = progress.stage(&lab.name, result.stage).hints_used;
        result.hints_used = hints;
        result.points = result.points.percent(percent_after_hints(hints));
    }

    if format == Format::Text && !ungraded.is_empty() {
        let stages = style::count(ungraded.len(), "stage");
        style::put(&wrap_to_terminal(&format!(
            "  {}   {stages} not graded: {LENT_MESSAGE}\n",
            lab.name
        )));
    }
    results.extend(ungraded);
    results.sort_by_key(|result| result.stage);

    Ok(LabResult {
        lab: lab.name.clone(),
        route: lab.route_name(),
        points: results.iter().map(|stage| stage.points).sum(),
        max: results.iter().map(|stage| stage.max).sum(),
        stages: results,
        real_clocks: violations.real_clocks(&stages),
    })
}

/// Returns the result for a stage in which the short course filled in our code. Its tests don't
/// run, so that nobody who reads the report counts them as passed.
fn ungraded_result(stage: &Stage) -> StageResult {
    let to_do = |(test, max): (&Test, Points)| TestResult {
        title: test.title.clone(),
        ..TestResult::blank(
            &test.name,
            &test.invariant,
            max,
            Verdict::Todo,
            LENT_MESSAGE.into(),
        )
    };
    let tests = stage.tests().iter().zip(stage.test_points());
    StageResult {
        stage: stage.number(),
        title: stage.title.clone(),
        points: Points::default(),
        max: stage.points(),
        hints_used: 0,
        tests: tests.map(to_do).collect(),
        stars: Vec::new(),
    }
}

/// Builds the stages, and returns the package as it was configured for that build.
///
/// If [`ALL_STAGES_VAR`] names a program with all stages, we try that first. If it doesn't compile,
/// we build one program per stage, so that the stages that do compile still count.
fn build(
    package: Package,
    stages: &[&Stage],
    no_cancel: &AtomicBool,
) -> Result<(Package, Built), Error> {
    if let Ok(target) = std::env::var(ALL_STAGES_VAR) {
        let combined = Package {
            single_program: true,
            quiet: true,
            ..package.clone()
        };
        // We can ignore an `Err`, because the second build will hit the same problem.
        if let Ok(built) = testing::build_together(&combined, &target, stages, no_cancel)
            && !built.programs.is_empty()
        {
            eprint!("{}", built.output);
            return Ok((combined, built));
        }
    }

    let built = testing::build(&package, stages, no_cancel)?;
    Ok((package, built))
}

fn text_report(report: &Report) -> String {
    let mut text = String::from("\n");
    for lab in &report.labs {
        if let Some(route) = &lab.route {
            text.push_str(&format!("  {}, on the {route} route:\n", lab.lab));
        }
        for stage in &lab.stages {
            let hints = match percent_after_hints(stage.hints_used) {
                100 => String::new(),
                percent => format!("   ({percent}% after hint H{})", stage.hints_used),
            };
            text.push_str(&format!(
                "  {} {}  {:<28} {:>7} of {}{hints}\n",
                lab.lab,
                stage.stage,
                stage.title,
                stage.points.to_string(),
                stage.max
            ));
        }
    }

    let total = format!("{} of {} points", report.points, report.max);
    text.push_str(&format!("  {}\n", style::paint(style::Color::Bold, &total)));
    text.push_str(&changed_files_note(report));
    text.push_str(&screen::limits_note());
    text
}

/// Returns a line about the provided files that were changed, or nothing if we know that none were.
fn changed_files_note(report: &Report) -> String {
    if !report.changed.is_empty() {
        let shown: Vec<&str> = report
            .changed
            .iter()
            .take(MAX_CHANGES_SHOWN)
            .map(String::as_str)
            .collect();
        let rest = match report.changed.len() - shown.len() {
            0 => String::new(),
            more => format!(" and {more} more; `--format json` lists them all"),
        };
        format!("  changed since the release: {}{rest}\n", shown.join(", "))
    } else if report.baseline == Baseline::Unknown {
        "  can't tell whether any provided files changed: this copy has no list of them\n".into()
    } else {
        String::new()
    }
}

/// Returns the output of `rustc --version`, or "unknown".
pub fn toolchain() -> String {
    let rustc = std::env::var_os("RUSTC").unwrap_or_else(|| "rustc".into());
    first_line(Command::new(rustc).arg("--version")).unwrap_or_else(|| "unknown".into())
}

fn first_line(command: &mut Command) -> Option<String> {
    let output = command.stderr(Stdio::null()).output().ok()?;
    let text = String::from_utf8(output.stdout).ok()?;
    let line = text.lines().next()?.trim().to_string();
    (output.status.success() && !line.is_empty()).then_some(line)
}
