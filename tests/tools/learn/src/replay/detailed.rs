//! Reruns a test with detailed tracing, and shows the run.
//!
//! `--without` and `--from` refer to the faults and steps of a trace. So we first repeat the run as
//! it was, and then run it again with the change, keeping the original as a baseline to compare
//! with.

use super::{NO_TRACE, replaces_shown_run};
use crate::diagnosis::stored::{Stored, carry_marks};
use crate::{args, last_run, opening, own_tests, test_run};
use lab_base::error::Error;
use lab_base::style::{self, Color, paint};
use lab_core::build::cargo::Package;
use lab_core::report::readable::print_wrapped;
use lab_core::report::screen;
use lab_core::run::regressions;
use lab_core::run::testing::{self, Referee, Settings, Side};
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::{Lab, Stage};
use lab_core::workbook::verdict::{TestResult, Verdict};
use lab_debugger::format::Replay;
use lab_debugger::{Run, Trace, TraceFile, name_of};

const OPTIONS_HELP: &str = "takes --at STEP for all fields, --only TEXT for the steps that mention \
    a value, --whole,\n  --without FAULT, --from STEP to take over, and --open for a diagram.\n";
const STUCK_PATH: &str =
    "  your code can't follow this path to its end, so the bug may still be there\n";

/// Reruns the test `name` by calling `run_test`, publishes its trace, and prints or saves the run.
/// `stage` is `None` for one of the learner's own tests or saved paths. Returns `None` if there's
/// no such test.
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
    settings.referee = Referee::Explains;
    settings.passed_before = test_run::passed_before(workbook, lab)?;
    // Read these before the build, so that an edit during the run shows up as an edit.
    let sources = last_run::read_sources(workbook, &lab.name);
    let mut run = |settings: &mut Settings| {
        let (result, mut trace) = last_run::record(workbook, |path| {
            settings.trace = Some(path.to_path_buf());
            run_test(&package, settings)
        })?;
        // Only the first run shows the compiler's output.
        package.quiet = true;
        if let Some(file) = &mut trace {
            file.trace.replay = Some(replay_info(workbook, lab, stage, &file.trace));
            file.sources.clone_from(&sources);
            if let Some(result) = &result {
                opening::keep_reported_finding(file, result);
            }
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

    // Recording details is slow, so only do it for the part of the test that failed last time. If
    // the trace turns out to be from another part, run again for that one.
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

    if let (Some(old), Some(new)) = (&baseline, &mut trace)
        && Stored::load(workbook, &lab.name)?.is_none()
    {
        carry_marks(old, new);
    }

    // A baseline is only useful if it's a different run of the same part.
    baseline = baseline.filter(|old| {
        trace
            .as_ref()
            .is_some_and(|new| new.trace != old.trace && new.trace.part == old.trace.part)
    });

    if let Some(number) = args.without
        && let Some(original) = &trace
    {
        leave_out_fault(number, &original.trace, &mut settings)?;
        baseline = trace;
        (result, trace) = run(&mut settings)?;
    }
    if let Some(step) = args.from
        && let Some(original) = &trace
    {
        take_over(step, &args.choices, original, &mut settings)?;
        // With `--without` too, keep comparing with the run that had all of its faults.
        if args.without.is_none() {
            baseline = trace;
        }
        (result, trace) = run(&mut settings)?;
    }

    let Some(mut result) = result else {
        return Ok(None);
    };
    if let Some(TraceFile { trace, .. }) = &mut trace {
        record_changes(args, trace, &mut result)?;
    }
    if replaces_shown_run(args, &result, trace.is_some()) {
        last_run::publish(workbook, trace.as_ref(), baseline.as_ref())?;
    }
    match (&args.save, trace) {
        (Some(name), Some(file)) => own_tests::save_run(workbook, lab, stage, &file.trace, name)?,
        (_, Some(_)) if args.is_quiet => {}
        (_, trace) => print(lab, stage, trace, baseline, &result, args)?,
    }
    Ok(Some(result))
}

/// Returns the questions and actions that the replay page can offer for `trace`.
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

/// Records the learner's changes in `trace`, and rejects a choice that's out of range. A run that's
/// waiting for a choice is marked as passed.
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

    // The run stopped to wait for the next choice, which isn't a failure.
    result.verdict = Verdict::Passed;
    match args.choices.get(trace.chosen.len()) {
        Some(number) => Err(Error::Usage(format!(
            "--choose {number}: at that point, the choices are 1 to {}",
            trace.offers.len()
        ))),
        None => Ok(()),
    }
}

/// Prints the run, followed by its result or by what to try next.
fn print(
    lab: &Lab,
    stage: Option<&Stage>,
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
            print_wrapped(&format!("\n  Continue with --choose {earlier}NUMBER\n"));
            return Ok(());
        }
        Some(head) if head.violation.is_some() && result.verdict != Verdict::Todo => {
            style::put(&screen::printed(result));
            let help = format!("  `{}` {OPTIONS_HELP}", super::command_for(lab));
            print_wrapped(&format!("\n{}", paint(Color::Dim, &help)));
            return Ok(());
        }
        _ => style::put(&screen::single_test(result)),
    }

    let has_seed = head.as_ref().is_some_and(|head| head.seed.is_some());
    let is_stuck = head
        .as_ref()
        .is_some_and(|head| head.is_path_stuck == Some(true));
    match result.verdict {
        Verdict::Passed if is_stuck => print_wrapped(&paint(Color::Yellow, STUCK_PATH)),
        // A saved path whose scene is gone passes without being played.
        Verdict::Passed if stage.is_none() && head.is_none() => {}
        Verdict::Passed => {
            print_wrapped(&paint(Color::Green, &success_message(lab, args, has_seed)))
        }
        Verdict::NotBuilt => {}
        _ if head.is_none() => style::put(NO_TRACE),
        _ => {}
    }
    Ok(())
}

fn success_message(lab: &Lab, args: &args::Replay, has_seed: bool) -> String {
    match args.without {
        Some(number) => format!("  without fault {number}, the run passes\n"),
        None if has_seed => format!(
            "  this run passes, but your change might only avoid the fault. Check with \
             `cargo lab test {}`\n",
            lab.name
        ),
        None => "  the failure is gone: this run passes now\n".into(),
    }
}

/// Makes `settings` repeat the run in `trace`, with only the `kept` faults.
fn pin_run(trace: &Trace, kept: &[String], settings: &mut Settings) {
    settings.keep = trace.seed.map(|_| regressions::keep_option(kept));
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

/// Makes `settings` repeat the run in `file` up to `step`, and then follow `choices`.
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
