//! `cargo lab live LAB yours`: the learner's code answers the questions of the book's pictures, one on each line.
//!
//! When a source has changed, `program.rs` builds the lab's scenes or figures against a copy of the learner's code. As in
//! `cargo lab explore`, each question then gets a process of its own, within limits. `live::yours` is that process.
//!
//! There is one more question than in the protocol: `{"ask":"build","of":"figure"}` waits until questions of that kind can be
//! answered. Its answer is `{}`, or the compiler's error.

mod functions;
mod program;

use lab::error::Error;
use lab::style;
use lab_core::build::paths;
use lab_core::run::channel;
use lab_core::run::evidence::TestFolder;
use lab_core::run::launcher::Limits;
use lab_core::run::process::{self, End, ProcessOutput};
use lab_core::source::learner_sources;
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::Lab;
use program::{Content, Program};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::path::Path;
use std::sync::atomic::AtomicBool;
use std::time::Duration;
use std::{fs, io};

/// How many of the last printed lines the page shows.
const MAX_PRINTED_LINES: usize = 40;

/// Answers until standard input ends. What is wrong with the learner's code is an answer too.
pub fn serve(workbook: &Workbook, lab: &Lab) -> Result<(), Error> {
    workbook.require_lib(&lab.name)?;
    let mut builds = BTreeMap::new();
    for request in io::stdin().lines() {
        let request = request.map_err(Error::file("read", Path::new("standard input")))?;
        // The program says what is wrong with a malformed question.
        let fields: Value = serde_json::from_str(&request).unwrap_or_default();
        let content = if fields["ask"] == "figure" || fields["of"] == "figure" {
            Content::Figures
        } else {
            Content::Scenes
        };

        let sources = learner_sources::with_unused_texts(&workbook.lab_folder(&lab.name));
        let built = match builds.remove(&content) {
            Some((built_from, built)) if built_from == sources => built,
            _ => program::build(workbook, lab, content, &sources)?,
        };

        let response = match &built {
            Ok(_) if fields["ask"] == "build" => json!({}),
            Ok(program) => handle(workbook, lab, program, &request)?,
            Err(error) => error_response(&format!("Your code doesn't compile: {error}"), None),
        };
        style::put(&format!("{response}\n"));
        builds.insert(content, (sources, built));
    }
    Ok(())
}

fn handle(
    workbook: &Workbook,
    lab: &Lab,
    program: &Program,
    request: &str,
) -> Result<Value, Error> {
    let dir = TestFolder::new()?;
    let file = dir.join("question");
    fs::write(&file, request).map_err(Error::file("write", &file))?;
    let limits = Limits {
        wall: Duration::from_secs(10),
        cpu_seconds: 4,
        ..lab.limits()
    };
    let finished = process::run(&program.file, &limits, &AtomicBool::new(false), |command| {
        dir.give_to(command, &workbook.lab_folder(&lab.name));
        command.args(file.parent());
    })?;

    let read_json = |name| serde_json::from_slice::<Value>(&fs::read(dir.join(name)).ok()?).ok();
    let mut response = match (read_json("answer"), read_json("panic")) {
        (Some(response), Some(panic)) if response["error"]["kind"] == "panic" => {
            let at = response["error"]["at"].as_u64();
            let mut response = error_response(&describe_panic(&panic, lab, program), at);
            if panic["todo"].is_string() {
                response["error"]["kind"] = "todo".into();
            }
            response
        }
        (Some(response), _) => response,
        (None, _) => {
            let function = read_json("stuck").and_then(|number| program.function(&number));
            error_response(&describe_exit(&finished, function), None)
        }
    };

    let lines: Vec<&str> = finished.output.lines().collect();
    let tail = &lines[lines.len().saturating_sub(MAX_PRINTED_LINES)..];
    response["printed"] = channel::short(&tail.join("\n")).into();
    Ok(response)
}

fn error_response(message: &str, at: Option<u64>) -> Value {
    json!({ "error": { "kind": "yours", "message": message, "at": at } })
}

fn describe_panic(panic: &Value, lab: &Lab, program: &Program) -> String {
    let message = channel::short(panic["message"].as_str().unwrap_or_default());
    let panic_location = panic["location"].as_str().unwrap_or_default();
    let function = program.function(&panic["function"]);
    let subject = functions::subject(function);

    let location = match (function, paths::in_lab(panic_location, &lab.name)) {
        (Some(function), Some(line)) => format!("in {}, at {line}", function.name),
        // A line of the standard library would tell the learner nothing.
        (Some(function), None) => format!("in {function}"),
        (None, Some(line)) => format!("at {line}"),
        (None, None) => return format!("The diagram can't use a result from your code: {message}"),
    };

    if panic["todo"].is_string() {
        format!("This diagram needs code that you haven't written yet, {location}.")
    } else {
        format!("{subject} panicked {location}: {message}")
    }
}

/// Says why the program has ended without an answer.
fn describe_exit(finished: &ProcessOutput, function: Option<&functions::Function>) -> String {
    let (_, reason) = channel::judge(finished, None);
    let subject = functions::subject(function);
    match (finished.end, function) {
        (End::CpuLimit | End::WallLimit, Some(function)) => {
            format!("{subject} never returns from {function}. Look for an infinite loop.")
        }
        (End::CpuLimit | End::WallLimit, None) => "Your code takes too long. Look for a timer of \
            0 ms, messages that multiply, or a print that runs very often."
            .to_owned(),
        (_, Some(function)) => format!("{subject} was stopped in {function}: {reason}"),
        (_, None) => format!("Your code was stopped: {reason}"),
    }
}
