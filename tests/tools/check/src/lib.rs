//! `cargo lab check`: for authors and CI. Skeletons are derived and red, references green, bugs killed, links whole.

mod anchors;
mod args;
mod chosen;
mod costs;
mod diffs;
mod foreign;
mod further;
mod generated;
mod hunts;
mod kills;
mod layout;
mod links;
mod mutants;
mod raw_markdown;
mod release;
mod scopes;
mod short;
mod spoilers;
mod stages;
mod tasks;
mod traces;
mod wrong;

pub use links::anchors_of;

use args::{Check, Labs};
use chosen::Chosen;
use costs::Measured;
use lab::command_line::CommandLine;
use lab::error::Error;
use lab::style;
use lab::{markers, skeleton};
use lab_core::build::cargo::{Built, Package};
use lab_core::names::{self, Named};
use lab_core::run::testing::{self, Settings};
use lab_core::source::backup;
use lab_core::source::learner_sources;
use lab_core::source::scratch::Scratch;
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::{self, Lab, Stage};
use lab_core::workbook::standing;
use lab_core::workbook::verdict::{StageResult, TestResult, Verdict};
use std::collections::BTreeSet;
use std::fs;
use std::sync::atomic::AtomicBool;
use std::time::Instant;
use traces::Traces;

/// Runs `cargo lab check` or `cargo lab release`, and returns its exit code.
pub fn run(line: &CommandLine) -> Result<u8, Error> {
    let workbook = &Workbook::open()?;
    if line.command.name == "release" {
        return release::make::command(workbook, line).map(lab::error::code);
    }
    let ok = match line.read(Check::parse)? {
        Check::Labs(_)
        | Check::Files { .. }
        | Check::Stages { .. }
        | Check::Tasks { .. }
        | Check::Short { .. }
        | Check::Hunts { .. }
        | Check::Mutants { .. }
        | Check::Further { .. }
        | Check::Variants { .. }
            if lab::root::is_handed_out(&workbook.root) =>
        {
            return Err(Error::Usage(
                "this check needs a lab's reference solution and its bugs, and a handout has neither. \
                 To test your code, run `cargo lab test`"
                    .into(),
            ));
        }
        Check::Labs(args) => check_labs(workbook, &args),
        Check::Files { write } => check_files(workbook, write),
        Check::Links => links::check(workbook),
        Check::Generated { write } => generated::check_all(workbook, write),
        Check::Release { write } => release::check(workbook, write),
        Check::Stages { words } => stages::check(workbook, &Chosen::with_stages(workbook, &words)?),
        Check::Tasks { words } => tasks::check(workbook, &Chosen::with_stages(workbook, &words)?),
        Check::Short { words } => short::check(workbook, &Chosen::new(workbook, &words)?),
        Check::Hunts { words } => hunts::check(workbook, &Chosen::new(workbook, &words)?),
        Check::Mutants { words } => mutants::check(workbook, &Chosen::new(workbook, &words)?),
        Check::Further { words, seeds } => {
            further::check(workbook, &Chosen::new(workbook, &words)?, seeds)
        }
        Check::Foreign {
            words,
            seeds,
            screens,
        } => foreign::check(
            workbook,
            &Chosen::new(workbook, &words)?,
            seeds,
            screens.as_deref(),
        ),
        Check::Variants { words, seeds } => {
            kills::check_variants(workbook, &Chosen::new(workbook, &words)?, seeds)
        }
    };
    ok.map(lab::error::code)
}

/// Every check of every lab, or of one; true if nothing is wrong.
fn check_labs(workbook: &Workbook, args: &Labs) -> Result<bool, Error> {
    let only = args
        .lab
        .as_ref()
        .map(|name| names::find(workbook, name).map(Named::whole_lab))
        .transpose()?;
    let mut ok = true;
    for lab in &workbook.labs {
        if only.is_none_or(|only| only.name == lab.name) {
            let start = Instant::now();
            let lab_good = check_lab(workbook, lab, args)?;
            let text = format!("{}: {:.0} s", lab.name, start.elapsed().as_secs_f64());
            ok &= report(lab_good, "lab", &text);
        }
    }
    if only.is_none() {
        ok &= links::check(workbook)?;
        ok &= spoilers::check(workbook)?;
        ok &= release::check_between_releases(workbook)?;
    }
    Ok(ok)
}

/// Every check that compiles nothing.
fn check_files(workbook: &Workbook, write: bool) -> Result<bool, Error> {
    let mut ok = true;
    for lab in &workbook.labs {
        ok &= check_lab_files(workbook, lab, write)?;
        ok &= check_skeleton(workbook, lab, write)?;
    }
    ok &= links::check(workbook)?;
    ok &= spoilers::check(workbook)?;
    ok &= release::check_between_releases(workbook)?;
    Ok(ok)
}

/// Whether the lab's diffs apply, and its manifests, points and tasks agree with each other.
fn check_lab_files(workbook: &Workbook, lab: &Lab, write: bool) -> Result<bool, Error> {
    let mut ok = diffs::check(workbook, lab, write)?;
    ok &= generated::check(workbook, lab, write)?;
    ok &= foreign::check_diffs(workbook, lab)?;
    ok &= hunts::check_files(workbook, lab)?;
    tasks::check_diffs(workbook, lab)?;
    ok &= check_points(workbook, lab);
    ok &= check_tasks(workbook, lab)?;
    ok &= check_own_tests(workbook, lab);
    ok &= layout::check(workbook, lab)?;
    Ok(ok)
}

fn check_lab(workbook: &Workbook, lab: &Lab, args: &Labs) -> Result<bool, Error> {
    // What cannot be read is told before anything is built.
    let mut ok = check_lab_files(workbook, lab, args.write)?;
    let pages = kills::read(workbook, lab)?;
    let further = match args.sample {
        true => further::sample(workbook, lab)?,
        false => Vec::new(),
    };
    let in_sync = check_skeleton(workbook, lab, args.write)?;
    ok &= in_sync;
    let scratch = Scratch::of(workbook, &lab.name)?;
    let skeleton = skeleton::derive(&workbook.solution_folder(&lab.name))?;
    let untouched = [skeleton, scratch.reference().clone()].map(Ok);
    let changed = untouched.into_iter().chain(pages.patched(&scratch));
    let first_further = 2 + pages.ids().count();
    let changed = changed.chain(further.iter().map(|wrong| wrong.apply(scratch.reference())));
    let copies = kills::copies(&scratch, lab, changed)?;
    if in_sync {
        ok &= check_red(copies.program(0)?, lab)?;
    }
    let reference = kills::reference(workbook, lab, &copies, 1)?;
    let results = run_stages(&reference.0, &reference.1, lab)?;
    let green = check_green(&results, lab);
    ok &= green;
    if green {
        ok &= scopes::check(workbook, lab)?;
        let traces = Traces::of(workbook, lab, reference, args.write);
        let mut costs = Measured::of_reference(lab, &results);
        let seeds = kills::Seeds {
            rates: args.seeds,
            // These two forms prove that each variant passes the runs that a learner gets.
            variants: args.seeds.filter(|_| !args.write && !args.sample),
        };
        ok &= kills::check(lab, &pages, (&copies, 2), traces, &mut costs, seeds)?;
        ok &= costs.check(workbook, args.write)?;
        if !further.is_empty() {
            ok &= further::kill(lab, &further, &scratch, (&copies, first_further), None)?;
        }
    }
    Ok(ok)
}

/// Prints one line with the check's name and its result, and returns the result.
pub fn report(ok: bool, what: &str, text: &str) -> bool {
    let word = match ok {
        true => style::paint(style::Color::Green, "ok    "),
        false => style::paint(style::Color::Red, "FAILED"),
    };
    style::put(&format!("{word}  {what:<10} {text}\n"));
    ok
}

fn check_points(workbook: &Workbook, lab: &Lab) -> bool {
    let file = workbook.graded_folder(&lab.name).join("lab.toml");
    match manifest::check_points(&file) {
        Ok(()) => report(
            true,
            "points",
            &format!("{}: {} points", lab.name, lab.points()),
        ),
        Err(error) => report(false, "points", &error.to_string()),
    }
}

/// `lab.toml` names exactly the tasks that the skeleton has. A task that changes a whole node has no function to label: for such a
/// task, a heading `Task 2.1` in the chapter counts.
fn check_tasks(workbook: &Workbook, lab: &Lab) -> Result<bool, Error> {
    let reference = skeleton::read_sources(&workbook.solution_folder(&lab.name))?;
    let has_markers = reference.values().any(|text| markers::any(text));
    let mut there = BTreeSet::new();
    for text in skeleton::derive(&workbook.solution_folder(&lab.name))?.values() {
        there.extend(skeleton::labels(text).map(str::to_string));
    }
    for stage in &lab.stages {
        let page = read_chapter(workbook, lab, stage).unwrap_or_default();
        let labels: Vec<&str> = page.lines().filter_map(task_of).collect();
        let tasks = stage.tasks.iter();
        there.extend(
            tasks
                .filter(|task| has_markers && labels.contains(&task.as_str()))
                .cloned(),
        );
    }
    let named: BTreeSet<String> = lab
        .stages
        .iter()
        .flat_map(|stage| stage.tasks.iter().cloned())
        .collect();
    let differing: Vec<String> = there.symmetric_difference(&named).cloned().collect();
    let text = match differing.is_empty() {
        true => format!(
            "{}: {} tasks, each named in lab.toml",
            lab.name,
            there.len()
        ),
        false => format!(
            "{}: lab.toml and the skeleton disagree about {}",
            lab.name,
            differing.join(", ")
        ),
    };
    Ok(report(differing.is_empty(), "tasks", &text))
}

/// The number in a heading such as "### Task 2.1: vote".
fn task_of(line: &str) -> Option<&str> {
    let heading = line.strip_prefix('#')?.trim_start_matches('#');
    heading.strip_prefix(" Task ")?.split([':', ' ']).next()
}

/// Whether the lab's `mine.rs` equals the copy that the book shows. The book needs a copy because learners change their file.
fn check_own_tests(workbook: &Workbook, lab: &Lab) -> bool {
    let shown = fs::read(workbook.graded_folder(&lab.name).join("mine.rs"));
    let given = fs::read(workbook.lab_folder(&lab.name).join("tests/mine.rs"));
    match (shown, given) {
        (Ok(shown), given) if !given.as_ref().is_ok_and(|given| *given == shown) => report(
            false,
            "own tests",
            &format!(
                "labs/{0}/tests/mine.rs differs from tests/graded/{0}/mine.rs, which the book shows. \
                 That's expected in a learner's copy. If you're the author, copy the correct one over the other",
                lab.name
            ),
        ),
        _ => true,
    }
}

fn check_skeleton(workbook: &Workbook, lab: &Lab, write: bool) -> Result<bool, Error> {
    let derived = skeleton::derive(&workbook.solution_folder(&lab.name))?;
    let folder = workbook.lab_folder(&lab.name);
    let read = || match folder.join("src").is_dir() {
        true => skeleton::read_sources(&folder),
        false => Ok(skeleton::Sources::new()),
    };
    if write && read()? != derived {
        // It may be a learner's work that is in the way.
        backup::replace(workbook, &lab.name, &learner_sources::files(&derived), true)?;
    }
    let here = read()?;
    let differing: Vec<String> = derived
        .keys()
        .chain(here.keys().filter(|path| !derived.contains_key(*path)))
        .filter(|path| derived.get(*path) != here.get(*path))
        .map(|path| format!("labs/{}/{}", lab.name, path.display()))
        .collect();
    let text = match differing.is_empty() {
        true => format!(
            "{}: {} files match what the reference generates",
            lab.name,
            here.len()
        ),
        false => format!(
            "{0}: {1} differ from what the reference generates. That's expected in a learner's copy. If you're the author, \
             regenerate them with `cargo lab check {0} --write`",
            lab.name,
            differing.join(", ")
        ),
    };
    Ok(report(differing.is_empty(), "skeleton", &text))
}

/// Whether the skeleton compiles and passes no test.
fn check_red(skeleton: Result<(Package, Built), String>, lab: &Lab) -> Result<bool, Error> {
    let (package, built) = match skeleton {
        Ok(program) => program,
        Err(err) => return Ok(report(false, "red", &format!("{}: {err}", lab.name))),
    };
    let results = run_stages(&package, &built, lab)?;
    let all: Vec<&TestResult> = results.iter().flat_map(|stage| &stage.tests).collect();
    let bad = |test: &&TestResult| matches!(test.verdict, Verdict::Passed | Verdict::NotBuilt);
    let untouched: Vec<&TestResult> = all.iter().copied().filter(bad).collect();
    let todo = all
        .iter()
        .filter(|test| test.verdict == Verdict::Todo)
        .count();
    let text = match untouched.is_empty() {
        true => format!(
            "{}: {} tests, none passes untouched ({todo} to do)",
            lab.name,
            all.len()
        ),
        false => format!("{}: on the skeleton {}", lab.name, ends(&untouched)),
    };
    Ok(report(untouched.is_empty(), "red", &text))
}

fn check_green(results: &[StageResult], lab: &Lab) -> bool {
    let all: Vec<&TestResult> = results.iter().flat_map(StageResult::all).collect();
    let failed: Vec<&TestResult> = all
        .iter()
        .copied()
        .filter(|test| test.verdict != Verdict::Passed)
        .collect();
    let seconds: f64 = all.iter().map(|test| test.seconds).sum();
    let text = match failed.is_empty() {
        true => format!(
            "{}: {} tests pass on the reference ({seconds:.1} s)",
            lab.name,
            all.len()
        ),
        false => format!("{}: on the reference {}", lab.name, ends(&failed)),
    };
    report(failed.is_empty(), "green", &text)
}

fn run_stages(package: &Package, built: &Built, lab: &Lab) -> Result<Vec<StageResult>, Error> {
    let stages: Vec<&Stage> = lab.stages.iter().collect();
    let (settings, never) = (Settings::default(), AtomicBool::new(false));
    testing::run_built(package, lab, &stages, built, &settings, &never, |_| ())
}

/// Lists the verdicts: "a: passed; b and 3 more: not_built error: …". A build error that several tests share appears once.
fn ends(tests: &[&TestResult]) -> String {
    let each = tests.chunk_by(|a, b| a.is_unrun_like(b)).map(|group| {
        let first = group[0];
        let others = match group.len() - 1 {
            0 => String::new(),
            more => format!(" and {more} more"),
        };
        let verdict = first.verdict.name();
        format!("{}{others}: {verdict} {}", first.name, first.message)
    });
    each.collect::<Vec<String>>().join("; ")
}

/// A stage's chapter and the pages that continue it, as one text.
pub fn read_chapter(workbook: &Workbook, lab: &Lab, stage: &Stage) -> Result<String, Error> {
    let pages = standing::pages(lab, stage).into_iter();
    let texts = pages.map(|page| read_text(&workbook.root.join(page)));
    Ok(texts.collect::<Result<Vec<_>, _>>()?.join("\n"))
}

/// A page's text, for the checks that read the book.
fn read_text(path: &std::path::Path) -> Result<String, Error> {
    fs::read_to_string(path).map_err(Error::file("read", path))
}
