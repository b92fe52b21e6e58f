//! Implements `cargo lab check referee`, which tests the rules of a lab's referee from both sides.
//!
//! Each rule needs a mistake that breaks it, in our solution for the whole route. That mistake has
//! to fail a test of the rule's own task, and the learner's first screen has to name the rule. The
//! [`audit`] is the other side: on a correct solution, the referee has to stay silent.
//!
//! The mistakes for the rules in `invariants/referee/TOPIC.rs` are in `referee/TOPIC.md` among the
//! lab's proofs, in the format of [`wrong`]. A mistake's ID is the name of its rule's constant. If a
//! rule has more than one, the others end in `-2`, `-3` and so on.

pub mod audit;
mod rules;

use crate::chosen::Chosen;
use crate::output::{Outcome, report};
use crate::program::{Builds, TestProgram};
use crate::wrong::{self, WrongSolution};
use lab_base::error::Error;
use lab_base::portable::read_text;
use lab_base::style;
use lab_core::build::scratch::Scratch;
use lab_core::run::regressions::{best_failure, direct_failure, found_a_bug};
use lab_core::run::testing::{Filter, Referee, Settings};
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::{Kind, Lab};
use lab_core::workbook::verdict::TestResult;
use lab_source::route::Route;
use rules::Rule;
use std::slice;

/// A rule, and the mistakes that break it.
struct Case {
    rule: Rule,
    mistakes: Vec<WrongSolution>,
}

/// Reads the lab's rules, each with its mistakes.
fn read_cases(workbook: &Workbook, lab: &Lab) -> Result<Vec<Case>, Error> {
    let mut cases = Vec::new();
    for (topic, rules) in rules::read(workbook, lab)? {
        let file = workbook
            .proofs_folder(&lab.name)
            .join(format!("referee/{topic}.md"));
        let mut mistakes = Vec::new();
        if file.is_file() {
            mistakes = wrong::parse_for_lab(&read_text(&file)?, &file, lab)?;
        }

        for rule in rules {
            let breaks_it =
                |mistake: &mut WrongSolution| mistake.id.split('-').next() == Some(&rule.name);
            let mistakes = mistakes.extract_if(.., breaks_it).collect();
            cases.push(Case { rule, mistakes });
        }
        if let Some(mistake) = mistakes.first() {
            return Err(Error::Manifest {
                file,
                line: mistake.line,
                message: format!("{topic}.rs has no rule for the ID {}", mistake.id),
            });
        }
    }
    Ok(cases)
}

/// Checks that each rule has a task and a mistake that still applies, without building anything.
pub fn check_files(workbook: &Workbook, lab: &Lab) -> Result<bool, Error> {
    let cases = read_cases(workbook, lab)?;
    if cases.is_empty() {
        return Ok(true);
    }
    let whole = &workbook.read_lab(&lab.name, Route::Whole)?;
    let guided = &workbook.read_lab(&lab.name, Route::Guided)?;
    let reference = workbook.reference(whole)?;

    let mut problems = Vec::new();
    for Case { rule, mistakes } in &cases {
        let exists = |task: &String| {
            let mut stages = whole.stages.iter().chain(&guided.stages);
            stages.any(|stage| stage.tasks.contains(task))
        };
        if !rule.tasks.iter().all(exists) || rule.task_in(whole).is_none() {
            problems.push(format!("{rule} has the wrong tasks"));
        }
        if mistakes.is_empty() {
            problems.push(format!("{rule} has no mistake"));
        }
        for mistake in mistakes {
            if let Err(err) = mistake.apply(&reference) {
                problems.push(format!("{}: {err}", mistake.id));
            }
        }
    }

    let message = if problems.is_empty() {
        format!("each of the {} rules has a mistake", cases.len())
    } else {
        problems.join("; ")
    };
    let name = &lab.name;
    Ok(report(
        problems.is_empty(),
        "referee",
        &format!("{name}: {message}"),
    ))
}

/// Tries the mistakes of the chosen rules. A topic's name chooses all of its rules.
pub fn check(workbook: &Workbook, chosen: &Chosen<'_>) -> Result<bool, Error> {
    let mut ok = true;
    for lab in &chosen.labs {
        let cases = read_cases(workbook, lab)?;
        let rules = cases.iter().map(|case| &case.rule);
        chosen.require_found(rules.flat_map(|rule| [&*rule.topic, &*rule.name]))?;
        if cases.is_empty() {
            style::put(&format!("{}: there is no referee\n", lab.name));
            continue;
        }
        let lab = &workbook.read_lab(&lab.name, Route::Whole)?;
        ok &= check_lab(workbook, lab, &cases, chosen)?;
    }
    Ok(ok)
}

fn check_lab(
    workbook: &Workbook,
    lab: &Lab,
    cases: &[Case],
    chosen: &Chosen<'_>,
) -> Result<bool, Error> {
    let mistakes: Vec<(&Rule, &WrongSolution)> = cases
        .iter()
        .flat_map(|case| case.mistakes.iter().map(|mistake| (&case.rule, mistake)))
        .collect();
    let scratch = Scratch::open(workbook, &lab.name)?.with_files(workbook.reference(lab)?);
    // Compile every mistake, so that choosing a different one next time doesn't need a new build.
    let copies = mistakes
        .iter()
        .map(|(_, mistake)| mistake.apply(scratch.reference()));
    let builds = Builds::new(&scratch, lab, copies)?;

    let mut tried = 0;
    let mut missed = Vec::new();
    for (index, (rule, mistake)) in mistakes.iter().enumerate() {
        if !chosen.includes(&rule.topic) && !chosen.includes(&rule.name) {
            continue;
        }
        let Outcome { ok, message } = match builds.program(index)? {
            Ok(program) => try_mistake(&program, rule)?,
            Err(err) => Outcome::fail(format!("DOES NOT APPLY OR COMPILE: {err}")),
        };
        let id = format!("{}::{}", rule.topic, mistake.id);
        style::put(&format!("{id} {message}\n"));
        tried += 1;
        if !ok {
            missed.push(id);
        }
    }

    let message = if missed.is_empty() {
        format!("{tried} mistakes fail in their own task, and each is named")
    } else {
        format!("of {tried} mistakes, see {}", missed.join(", "))
    };
    let name = &lab.name;
    Ok(report(
        missed.is_empty(),
        "referee",
        &format!("{name}: {message}"),
    ))
}

/// Runs the unit tests and the scripts of the rule's stage. A search would take longer, and a
/// random run might only find the mistake by luck.
fn try_mistake(program: &TestProgram<'_>, rule: &Rule) -> Result<Outcome, Error> {
    let Some((stage, task_index)) = rule.task_in(program.lab) else {
        return Ok(Outcome::fail("HAS NO TASK on the whole route".to_string()));
    };
    let task = &stage.tasks[task_index];
    let names = stage
        .tests()
        .iter()
        .filter(|test| matches!(test.kind, Kind::Unit | Kind::Scripted) && !test.has_zero_points())
        .map(|test| test.name.clone());
    let settings = Settings {
        filter: Filter::Among(names.collect()),
        referee: Referee::Explains,
        ..Settings::default()
    };
    let result = program.run(&[stage], &settings)?.remove(0);

    let replayed = best_failure(slice::from_ref(&result)).map(|(_, test)| test);
    let Some(shown) = direct_failure(&result).or(replayed) else {
        return Ok(Outcome::fail(format!("PASSES stage {}", stage.number())));
    };
    let is_own_failure = |test: &TestResult| test.task_index == task_index && found_a_bug(test);
    if !result.tests.iter().any(is_own_failure) {
        let first = &stage.tasks[shown.task_index];
        let message = format!("PASSES task {task}, and fails {} ({first})", shown.name);
        return Ok(Outcome::fail(message));
    }

    Ok(match &shown.broken_rule {
        Some(broken) if broken.rule == rule.requires && broken.task == *task => {
            Outcome::pass(format!("fails {}: {}", shown.name, broken.sentence()))
        }
        Some(broken) => Outcome::fail(format!(
            "GETS ANOTHER RULE in {}: {}",
            shown.name,
            broken.sentence()
        )),
        None => Outcome::fail(format!(
            "GETS NO RULE in {} (task {}): {}",
            shown.name, stage.tasks[shown.task_index], shown.message
        )),
    })
}
