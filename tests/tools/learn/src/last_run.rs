//! Reads the traces that tests write, and shows them on the replay page or in the terminal.
//!
//! The replay page reads two files in `.lab/traces`. `last.json` is the run to show. `beside.json`
//! is an optional *baseline*, an earlier failure to compare it with: either the same faults on
//! older code, or the same code before the learner turned off a fault or took over.

mod outline;

use crate::args::StepFilter;
use crate::diagnosis::stored::Stored;
use lab_base::error::Error;
use lab_base::sources;
use lab_base::style;
use lab_core::build::paths;
use lab_core::console;
use lab_core::exec::temporary;
use lab_core::report::readable::print_wrapped;
use lab_core::run::trace::{failures_dir, remove_stale};
use lab_core::workbook::{Workbook, durable};
use lab_debugger::{Run, Selection, Story, Trace, TraceFile, states, states_text};
use std::collections::BTreeMap;
use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

/// Returns the path of the JSON file `name` in `.lab/traces`, and creates that directory.
pub fn trace_path(workbook: &Workbook, name: &str) -> Result<PathBuf, Error> {
    let dir = workbook.own_folder().join("traces");
    fs::create_dir_all(&dir).map_err(Error::file("create", &dir))?;
    Ok(dir.join(name).with_extension("json"))
}

/// Returns the trace of `test`'s last failure, which was recorded without details.
pub fn failure(workbook: &Workbook, lab: &str, test: &str) -> Result<Option<Trace>, Error> {
    Ok(read_failure(workbook, lab, test)?.map(|file| file.trace))
}

/// Returns the trace that `test` left in the directory `failures`, exactly as it wrote it.
pub fn failure_in(failures: &Path, test: &str) -> Result<Option<Trace>, Error> {
    let file = read(&failures.join(format!("{test}.json")))?;
    Ok(file.map(|file| file.trace))
}

/// Reads the trace of `test`'s last failure, and prepares it for display.
pub fn read_failure(
    workbook: &Workbook,
    lab: &str,
    test: &str,
) -> Result<Option<TraceFile>, Error> {
    let path = failures_dir(workbook, lab)?.join(format!("{test}.json"));
    read_from_test(workbook, &path)
}

/// Reads the learner's code for `lab`, to store in [`TraceFile::sources`].
pub fn read_sources(workbook: &Workbook, lab: &str) -> BTreeMap<String, String> {
    sources::read(&workbook.root, &workbook.lab_folder(lab).join("src"))
}

/// Hands the traces to the replay page. `None` deletes the corresponding file.
pub fn publish(
    workbook: &Workbook,
    trace: Option<&TraceFile>,
    baseline: Option<&TraceFile>,
) -> Result<(), Error> {
    // The order matters, because the page reloads both files when `last.json` changes.
    for (name, trace) in [("beside", baseline), ("last", trace)] {
        match trace {
            Some(trace) => {
                durable::replace(&trace_path(workbook, name)?, trace.to_json().as_bytes())?
            }
            None => remove_stale(&trace_path(workbook, name)?)?,
        }
    }
    Ok(())
}

/// Calls `run` with a temporary path. Returns its result, and the trace if it wrote one there.
pub fn record<T>(
    workbook: &Workbook,
    run: impl FnOnce(&Path) -> Result<T, Error>,
) -> Result<(T, Option<TraceFile>), Error> {
    // A replay and a diagnosis can run at the same time.
    let path = trace_path(workbook, &format!("replay-{}", temporary::random_hex()))?;
    let result = run(&path);
    let trace = read_from_test(workbook, &path);
    remove_stale(&path)?;
    Ok((result?, trace?))
}

/// Returns the published failure of `test` with this seed and these faults, if there is one. Runs
/// that were changed with `--from` or `--without` don't count.
pub fn previously_shown(
    workbook: &Workbook,
    lab: &str,
    test: &str,
    seed: Option<u64>,
    keep: Option<&str>,
) -> Result<Option<TraceFile>, Error> {
    let is_same_failure = |file: &TraceFile| {
        let trace = &file.trace;
        let is_unchanged = trace
            .replay
            .as_ref()
            .is_some_and(|replay| replay.from.is_none() && replay.without.is_none());
        trace.lab == lab
            && trace.test == test
            && trace.seed == seed
            && file.trace.has_keys(keep.unwrap_or("none"))
            && trace.violation.is_some()
            && is_unchanged
    };

    for name in ["last", "beside"] {
        // Ignore a damaged file, which is about to be replaced anyway.
        if let Ok(Some(trace)) = read(&trace_path(workbook, name)?)
            && is_same_failure(&trace)
        {
            return Ok(Some(trace));
        }
    }
    Ok(None)
}

/// Reads a trace that a test wrote, and prepares it for display.
fn read_from_test(workbook: &Workbook, path: &Path) -> Result<Option<TraceFile>, Error> {
    let Some(mut file) = read(path)? else {
        return Ok(None);
    };

    // The page uses this name to run the test again.
    if let Some(hunt) = &workbook.hunt {
        file.trace.lab.clone_from(&hunt.name);
    }

    // Shorten the file paths that `dbg!` printed.
    for event in &mut file.trace.events {
        if event.m.starts_with('[')
            && let Some(short) = paths::with_short_dbg(&event.m)
        {
            event.m = short;
        }
    }

    file.outline = outline::outline(workbook, &file.trace);
    if let Some(diagnosis) = Stored::load(workbook, &file.trace.lab)? {
        diagnosis.mark(&mut file);
    }
    Ok(Some(file))
}

/// Reads a trace, or returns `None` if the file doesn't exist.
pub fn read(path: &Path) -> Result<Option<TraceFile>, Error> {
    let text = match fs::read_to_string(path) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
        read => read.map_err(Error::file("read", path))?,
    };
    TraceFile::from_json(&text)
        .map(Some)
        .map_err(|error| Error::Manifest {
            file: path.to_path_buf(),
            line: 1,
            message: error.to_string(),
        })
}

/// Prints the story of a run or, with `--at`, one step and the nodes' fields after it.
pub fn print(
    trace: TraceFile,
    baseline: Option<TraceFile>,
    filter: &StepFilter,
) -> Result<(), Error> {
    let run = Run::new(trace);
    let baseline = baseline.map(Run::new);

    let text = match filter.at {
        Some(number) => {
            let Some(nodes) = states(&run, number) else {
                return Err(Error::Usage(format!(
                    "--at {number}: this run only has steps 1 to {}",
                    run.length()
                )));
            };
            format!(
                "{}\n  After this step:\n{}",
                lab_debugger::step_text(&run, number),
                states_text(&nodes)
            )
        }
        None => {
            let selection = Selection {
                whole: filter.whole,
                only: filter.only.clone().unwrap_or_default(),
                ..Selection::default()
            };
            Story::of(&run, baseline.as_ref(), &selection).text_within(console::width())
        }
    };
    print_wrapped(&style::visible(&text));
    Ok(())
}
