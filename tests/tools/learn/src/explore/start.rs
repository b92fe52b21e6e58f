//! Determines where the explorer starts: at a stage's scene, a schedule in a file, the last
//! failure, or a run from the book.

use crate::args;
use lab_base::error::Error;
use lab_base::portable::read_text;
use lab_core::run::regressions;
use lab_core::run::testing::{self, Filter, Settings, Side};
use lab_core::run::trace;
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::{Lab, Stage};
use lab_core::workbook::results;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use std::fs;
use std::path::PathBuf;
use std::sync::atomic::AtomicBool;

/// Returns the URL fragment that tells the page where to start, which may be empty. `stage` is the
/// one that the user named, if any.
pub fn fragment(
    workbook: &Workbook,
    lab: &Lab,
    stage: Option<&Stage>,
    args: &args::Explore,
) -> Result<String, Error> {
    if let Some(from) = &args.from {
        return Ok(format!("#from={}", percent_encode(from)));
    }
    if let Some(file) = &args.schedule {
        let in_workbook = workbook.root.join(file);
        let file = if file.is_file() { file } else { &in_workbook };
        let text = read_text(file)?;
        return Ok(schedule_fragment(&text));
    }

    let tested = results::last_tested(workbook).filter(|(tested, _)| tested.name == lab.name);
    let stage = stage.or(tested.map(|(_, stage)| stage));
    Ok(match stage.and_then(|stage| stage.scene.as_ref()) {
        Some(scene) => format!("#scene={}", percent_encode(scene)),
        None => String::new(),
    })
}

/// Converts a schedule, with one event per line, to a fragment such as `#scene=plain&step=tick`.
fn schedule_fragment(text: &str) -> String {
    let mut parts = Vec::new();
    for line in text.trim_start_matches('\u{feff}').lines().map(str::trim) {
        // The explorer prints numbered steps, such as `3  deliver …`.
        let line = line.trim_start_matches(|c: char| c.is_ascii_digit()).trim();
        match line.strip_prefix("scene ") {
            Some(scene) => parts.insert(0, format!("scene={}", percent_encode(scene))),
            None if line.is_empty() || line.starts_with('#') => {}
            None => parts.push(format!("step={}", percent_encode(line))),
        }
    }
    format!("#{}", parts.join("&"))
}

fn percent_encode(text: &str) -> String {
    const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC
        .remove(b'-')
        .remove(b'_')
        .remove(b'.')
        .remove(b'~')
        .remove(b'/');
    utf8_percent_encode(text, ESCAPED).to_string()
}

/// Returns the trace file for `from`, which is `last` or the name of a run in the book. The inner
/// error is a message for the page.
pub fn trace(workbook: &Workbook, lab: &Lab, from: &str) -> Result<Result<PathBuf, String>, Error> {
    if from == "last" {
        return rerun_last_failure(workbook, lab);
    }

    let is_safe = |c: char| c.is_ascii_alphanumeric() || "-_/".contains(c);
    let traces = workbook.root.join("book/src/assets/traces");
    let path = traces.join(format!("{from}.json"));
    Ok(if from.chars().all(is_safe) && path.is_file() {
        Ok(path)
    } else {
        Err(format!("the book has no run {from:?}"))
    })
}

/// Reruns the test that failed last, to record its trace.
fn rerun_last_failure(workbook: &Workbook, lab: &Lab) -> Result<Result<PathBuf, String>, Error> {
    let last = regressions::last_failure(workbook).filter(|last| last.lab == lab.name);
    let Some(last) = last else {
        return Ok(Err(format!(
            "no failure has been recorded: run `cargo lab test {}` first",
            lab.name
        )));
    };

    let dir = workbook.own_folder().join("traces");
    fs::create_dir_all(&dir).map_err(Error::file("create", &dir))?;
    let path = dir.join("explored.json");
    trace::remove_stale(&path)?;
    let settings = Settings {
        seed: last.seed,
        keep: last.seed.map(|_| regressions::keep_option(&last.keep)),
        trace: Some(path.clone()),
        filter: Filter::Named(last.test.clone()),
        ..Settings::default()
    };

    let stage = workbook.stage(lab, &last.stage.to_string())?;
    let mut package = testing::package(workbook, lab, Side::Learner);
    package.quiet = true;
    let never_cancel = AtomicBool::new(false);
    let (_, built) =
        testing::run_stages(&package, lab, &[stage], &settings, &never_cancel, |_| ())?;

    if built.program(&stage.target()).is_none() {
        let error = built.error_for(&stage.target());
        return Ok(Err(format!(
            "the last test that failed, `{}`, doesn't compile: {error}",
            last.test
        )));
    }
    Ok(if path.is_file() {
        Ok(path)
    } else {
        Err(format!(
            "the last test that failed, `{}`, has no run to follow: either it only calls \
             functions, or it stops at a `todo!`",
            last.test
        ))
    })
}

#[cfg(test)]
mod tests {
    use super::{percent_encode, schedule_fragment};

    #[test]
    fn spaces_and_punctuation_are_percent_encoded() {
        let step = "deliver 1>2 Vote { term: 1 } | cut 2";
        let text = percent_encode(step);
        assert_eq!(
            text,
            "deliver%201%3E2%20Vote%20%7B%20term%3A%201%20%7D%20%7C%20cut%202"
        );
    }

    #[test]
    fn a_schedule_is_read_as_the_explorer_prints_it() {
        let text = "\u{feff}# mine\r\n\n   1  ask 0@1 Lock\n  12  tick\nscene plain\n";
        let expected = "#scene=plain&step=ask%200%401%20Lock&step=tick";
        assert_eq!(schedule_fragment(text), expected);
    }
}
