//! Runs a test with all details: as it was, without one fault, or with the reader's own choices.

use super::NO_TRACE;
use crate::{args, last_run, own_tests};
use lab::error::Error;
use lab::style::{self, Color, paint};
use lab_core::build::cargo::Package;
use lab_core::report::readable::say;
use lab_core::report::screen;
use lab_core::run::regressions;
use lab_core::run::testing::{self, Settings, Side};
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::{Lab, Stage};
use lab_core::workbook::verdict::{TestResult, Verdict};
use lab_debugger::format::Replay;
use lab_debugger::{Run, Trace, TraceFile, name_of};

const OPTIONS_HELP: &str = "takes --at STEP for all fields, --only TEXT for the steps that mention \
    a value, --whole,\n  --without FAULT, --from STEP to take over, and --open for a diagram.\n";

/// Runs a test of the learner's code, and prints what happened and how it ended. An own test has no stage.
pub(super) fn rerun(
    workbook: &Workbook,
    lab: &Lab,
    stage: Option<&Stage>,
    name: &str,
    mut settings: Settings,
    args: &args::Replay,
    run_test: impl Fn(&Package, &Settings) -> Result<Option<TestResult>, Error>,
) -> Result<Option<TestResult>, Error> {
    workbook.require_lib(&lab.name)?;
    let mut package = testing::package(workbook, lab, Side::Learner);
    settings.detailed = true;
    settings.locates_fault = true;
    let mut run = |settings: &mut Settings| {
        let (result, mut trace) = last_run::record(workbook, |path| {
            settings.trace = Some(path.to_path_buf());
            run_test(&package, settings)
        })?;
        package.quiet = true;
        if let Some(TraceFile { trace, .. }) = &mut trace {
            trace.replay = Some(replay_info(workbook, lab, stage, trace));
        }
        Ok::<_, Error>((result, trace))
    };
    let mut baseline = last_run::previously_shown(
        workbook,
        &lab.name,
        name,
        settings.seed,
        settings.keep.as_deref(),
    )?;

    // Details are slow, so only the script or swarm that has failed gets them.
    let failed = last_run::failure(workbook, &lab.name, name)?
        .filter(|trace| trace.seed.is_none() && settings.seed.is_none());
    settings.part = failed
        .iter()
        .chain(baseline.as_ref().map(|file| &file.trace))
        .map(|trace| trace.part)
        .find(|part| *part > 0);
    let (mut result, mut trace) = run(&mut settings)?;
    if let Some(file) = &trace
        && settings.part.is_some_and(|part| part != file.trace.part)
    {
        settings.part = Some(file.trace.part);
        (result, trace) = run(&mut settings)?;
    }
    baseline = baseline.filter(|old| {
        trace
            .as_ref()
            .is_some_and(|new| new.trace != old.trace && new.trace.part == old.trace.part)
    });

    if let Some((number, original)) = args.without.zip(trace.as_ref()) {
        leave_out_fault(number, &original.trace, &mut settings)?;
        baseline = trace;
        (result, trace) = run(&mut settings)?;
    }
    if let Some((step, original)) = args.from.zip(trace.as_ref()) {
        take_over(step, &args.choices, original, &mut settings)?;
        baseline = baseline.filter(|_| args.without.is_some()).or(trace);
        (result, trace) = run(&mut settings)?;
    }

    let Some(mut result) = result else {
        return Ok(None);
    };
    if let Some(TraceFile { trace, .. }) = &mut trace {
        record_changes(args, trace, &mut result)?;
    }
    // The page keeps its run while the code does not compile.
    if trace.is_some() {
        last_run::publish(workbook, trace.as_ref(), baseline.as_ref())?;
    }
    match (&args.save, trace) {
        (Some(name), Some(file)) => own_tests::save_run(workbook, lab, stage, &file.trace, name)?,
        (_, Some(_)) if args.is_quiet => {}
        (_, trace) => print(lab, trace, baseline, &result, args)?,
    }
    Ok(Some(result))
}

fn replay_info(workbook: &Workbook, lab: &Lab, stage: Option<&Stage>, trace: &Trace) -> Replay {
    let questions = trace
        .violation
        .as_ref()
        .and_then(|violation| lab.questions.get(name_of(&violation.invariant)));
    Replay {
        stage: stage.map(Stage::number),
        questions: questions.cloned().unwrap_or_default(),
        // A takeover counts the events before it, so the trace must have them all.
        can_take_over: !workbook.has_world(&lab.name) && trace.folded == 0,
        can_keep: own_tests::are_ungraded(workbook, lab) && stage.is_some() && trace.seed.is_some(),
        ..Replay::default()
    }
}

/// Writes into the trace what the reader has changed. A run that waits for the reader's next choice has not failed.
fn record_changes(
    args: &args::Replay,
    trace: &mut Trace,
    result: &mut TestResult,
) -> Result<(), Error> {
    let replay = trace.replay.get_or_insert_default();
    replay.without = args.without;
    replay.from = args.from;
    replay.choices = args.choices.clone();
    if trace.offers.is_empty() {
        return Ok(());
    }

    result.verdict = Verdict::Passed;
    match args.choices.get(trace.chosen.len()) {
        Some(number) => Err(Error::Usage(format!(
            "--choose {number}: at that point, the choices are 1 to {}",
            trace.offers.len()
        ))),
        None => Ok(()),
    }
}

fn print(
    lab: &Lab,
    trace: Option<TraceFile>,
    baseline: Option<TraceFile>,
    result: &TestResult,
    args: &args::Replay,
) -> Result<(), Error> {
    let head = trace.as_ref().map(|file| file.trace.head());
    if let Some(trace) = trace {
        last_run::print(trace, baseline, &args.steps)?;
    }

    match &head {
        Some(head) if !head.offers.is_empty() => {
            let earlier: String = args
                .choices
                .iter()
                .map(|choice| format!("{choice},"))
                .collect();
            say(&format!("\n  Continue with --choose {earlier}NUMBER\n"));
            return Ok(());
        }
        Some(head) if head.violation.is_some() && result.verdict != Verdict::Todo => {
            style::put(&screen::printed(result));
            let help = format!("  `{}` {OPTIONS_HELP}", super::command_for(lab));
            say(&format!("\n{}", paint(Color::Dim, &help)));
            return Ok(());
        }
        _ => style::put(&screen::one(result)),
    }

    let success_message = match (args.without, head.as_ref().and_then(|head| head.seed)) {
        (Some(number), _) => format!("  without fault {number}, the run passes\n"),
        (_, Some(_)) => format!(
            "  this run passes, but your change might only avoid the fault. Check with \
             `cargo lab test {}`\n",
            lab.name
        ),
        _ => "  the failure is gone: this run passes now\n".into(),
    };
    match result.verdict {
        Verdict::Passed => say(&paint(Color::Green, &success_message)),
        _ if head.is_none() => style::put(NO_TRACE),
        _ => {}
    }
    Ok(())
}

/// Changes the settings to those of this very run, with these faults.
fn pin_run(trace: &Trace, kept: &[String], settings: &mut Settings) {
    settings.keep = trace.seed.map(|_| regressions::keep_of(kept));
    settings.seed = trace.seed;
    settings.part = Some(trace.part);
}

fn leave_out_fault(number: usize, trace: &Trace, settings: &mut Settings) -> Result<(), Error> {
    let others = trace
        .kept_without(number)
        .map_err(|reason| Error::Usage(format!("--without {number}: {reason}")))?;
    pin_run(trace, &others, settings);
    Ok(())
}

fn take_over(
    step: usize,
    choices: &[usize],
    file: &TraceFile,
    settings: &mut Settings,
) -> Result<(), Error> {
    let trace = &file.trace;
    if !trace
        .replay
        .as_ref()
        .is_some_and(|replay| replay.can_take_over)
    {
        return Err(Error::Usage(
            "--from: you can't take over a run of async code, or a replay that follows only some \
             of the nodes. You can still turn off a fault with --without"
                .into(),
        ));
    }

    let run = Run::new(file.clone());
    let Some(events) = run.events_until(step) else {
        return Err(Error::Usage(format!(
            "--from {step}: this run only has steps 1 to {}",
            run.length()
        )));
    };
    pin_run(trace, &trace.kept, settings);
    settings.takeover = [&[events], choices].concat();
    Ok(())
}
