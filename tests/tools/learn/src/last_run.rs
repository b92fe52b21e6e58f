//! Shows a run: puts its trace where the book's replay page looks, and prints it. The sentences are the simulator's own; where
//! there are none, the events are listed as they stand.

use lab::error::Error;
use lab_core::report::readable;
use lab_core::run::trace::{folder_of_failures, forget, sentences};
use lab_core::workbook::Workbook;
use serde_json::Value;
use std::fmt::Write;
use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

/// Puts the kept trace of a failed test where the book's replay page looks, and returns whether there was one.
pub fn publish_failure(workbook: &Workbook, lab: &str, test: &str) -> Result<bool, Error> {
    let kept = folder_of_failures(workbook, lab)?.join(format!("{test}.json"));
    let path = published(workbook);
    forget(&path)?;
    for (from, to) in [(&kept, &path), (&sentences(&kept), &sentences(&path))] {
        if from.is_file() {
            fs::copy(from, to).map_err(Error::file("copy", from))?;
        }
    }
    Ok(path.is_file())
}

/// As [`publish_failure`], and prints the run too.
pub fn show_failure(workbook: &Workbook, lab: &str, test: &str) -> Result<bool, Error> {
    Ok(of(workbook, |_| publish_failure(workbook, lab, test))?.1)
}

fn published(workbook: &Workbook) -> PathBuf {
    workbook.own_folder().join("traces/last.json")
}

/// Calls a function that records a run for the book's replay page, and prints that run. Also returns whether a run was recorded.
pub fn of<T>(
    workbook: &Workbook,
    run: impl FnOnce(&Path) -> Result<T, Error>,
) -> Result<(T, bool), Error> {
    let folder = workbook.own_folder().join("traces");
    fs::create_dir_all(&folder).map_err(Error::file("create", &folder))?;
    let path = published(workbook);
    forget(&path)?;
    let result = run(&path)?;
    let told = tell(&path)?;
    readable::say(&readable::without_codes(
        told.as_deref().unwrap_or_default(),
    ));
    Ok((result, told.is_some()))
}

/// The run as text, if it left a trace.
fn tell(trace: &Path) -> Result<Option<String>, Error> {
    if let Ok(text) = fs::read_to_string(sentences(trace)) {
        return Ok(Some(text));
    }
    let text = match fs::read_to_string(trace) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
        read => read.map_err(Error::file("read", trace))?,
    };
    let value: Value = serde_json::from_str(&text).map_err(|error| Error::Manifest {
        file: trace.to_path_buf(),
        line: error.line(),
        message: format!("this is no trace ({error}): run `cargo lab replay` again"),
    })?;
    Ok(Some(listing(&value)))
}

fn listing(trace: &Value) -> String {
    let name = |id: &Value| {
        let nodes = trace["nodes"]
            .as_array()
            .map(Vec::as_slice)
            .unwrap_or_default();
        let node = nodes.iter().find(|node| node["id"] == *id);
        node.and_then(|node| node["name"].as_str())
            .unwrap_or("?")
            .to_string()
    };
    let mut text = format!("  {}\n", trace["title"].as_str().unwrap_or("a run"));
    for event in trace["events"]
        .as_array()
        .map(Vec::as_slice)
        .unwrap_or_default()
    {
        let micros = event["t"].as_u64().unwrap_or(0);
        let time = format!("{}.{:03} ms", micros / 1000, micros % 1000);
        // Writing to a String does not fail.
        let _ = write!(
            text,
            "  {time:>14}  {:<10} {:<7}",
            name(&event["n"]),
            event["k"].as_str().unwrap_or("?")
        );
        if let Some(said) = event["m"].as_str() {
            let _ = write!(text, " {said}");
        }
        if !event["to"].is_null() {
            let _ = write!(text, " → {}", name(&event["to"]));
        }
        if !event["s"].is_null() {
            let _ = write!(text, "   {}", event["s"]);
        }
        text.push('\n');
    }
    if let Some(invariant) = trace["violation"]["invariant"].as_str() {
        let message = trace["violation"]["message"].as_str().unwrap_or_default();
        let _ = writeln!(text, "  BROKEN: {invariant}: {message}");
    }
    text
}
