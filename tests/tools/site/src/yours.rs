//! Implements `cargo lab live LAB yours`, which runs the book's interactive diagrams on the
//! learner's code. It reads one JSON request per line from stdin, and writes one response per line.
//!
//! If a source file has changed when a request arrives, [`program`] rebuilds the lab's scenes or
//! figures against a copy of the learner's code. As in `cargo lab explore`, each request then runs
//! in its own process, with resource limits. That process runs `live::yours`.
//!
//! We add one request to the protocol: `{"ask":"build","of":"figure"}` waits until requests of that
//! kind can be served. The response is `{}`, or the compiler's error.

mod functions;
mod program;

use lab_base::error::Error;
use lab_base::style;
use lab_core::build::lab_copy::LearnerFiles;
use lab_core::build::paths;
use lab_core::exec::capture::{self, ProcessOutput};
use lab_core::exec::process::End;
use lab_core::limits::Limits;
use lab_core::run::channel;
use lab_core::run::evidence::TestDir;
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::Lab;
use program::{Content, Program};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::path::Path;
use std::sync::atomic::AtomicBool;
use std::time::Duration;
use std::{fs, io};

/// The page shows this many lines from the end of the learner's output.
const MAX_PRINTED_LINES: usize = 40;

/// Serves requests until stdin is closed. If the learner's code doesn't compile, panics or hangs,
/// that becomes a response, not an `Err`.
pub fn serve(workbook: &Workbook, lab: &Lab) -> Result<(), Error> {
    workbook.require_lib(&lab.name)?;
    let mut builds = BTreeMap::new();
    for request in io::stdin().lines() {
        let request = request.map_err(Error::file("read", Path::new("standard input")))?;
        // A malformed request is passed on, and the program explains what's wrong with it.
        let fields: Value = serde_json::from_str(&request).unwrap_or_default();
        let content = if fields["ask"] == "figure" || fields["of"] == "figure" {
            Content::Figures
        } else {
            Content::Scenes
        };

        let sources = LearnerFiles::read(&workbook.lab_folder(&lab.name));
        let built = match builds.remove(&content) {
            Some((built_from, built)) if built_from == sources => built,
            _ => match &sources {
                Ok(files) => program::build(workbook, lab, content, files)?,
                Err(reason) => Err(reason.clone()),
            },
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

/// Runs `program` on one request.
///
/// The two processes talk through files in a temporary directory. We write `question`, and the
/// program writes `answer`. It may also leave the details of a panic in `panic`, or the number of
/// the function that it was running in `stuck`.
fn handle(
    workbook: &Workbook,
    lab: &Lab,
    program: &Program,
    request: &str,
) -> Result<Value, Error> {
    let dir = TestDir::new()?;
    let file = dir.join("question");
    fs::write(&file, request).map_err(Error::file("write", &file))?;
    let limits = Limits {
        wall: Duration::from_secs(10),
        cpu_seconds: 4,
        ..lab.limits()
    };
    let executable = program.file.path();
    let process = capture::run(executable, &limits, &AtomicBool::new(false), |command| {
        dir.configure(command, &workbook.lab_folder(&lab.name));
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
            error_response(&describe_exit(&process, function), None)
        }
    };

    let lines: Vec<&str> = process.output.lines().collect();
    let tail = &lines[lines.len().saturating_sub(MAX_PRINTED_LINES)..];
    response["printed"] = channel::sanitize_message(&tail.join("\n")).into();
    Ok(response)
}

/// Returns an error that's blamed on the learner's code. `at` is the simulated time of a panic.
fn error_response(message: &str, at: Option<u64>) -> Value {
    json!({ "error": { "kind": "yours", "message": message, "at": at } })
}

fn describe_panic(panic: &Value, lab: &Lab, program: &Program) -> String {
    let message = channel::sanitize_message(panic["message"].as_str().unwrap_or_default());
    let panic_location = panic["location"].as_str().unwrap_or_default();
    let function = program.function(&panic["function"]);
    let subject = functions::subject(function);

    let location = match (function, paths::in_lab(panic_location, &lab.name)) {
        (Some(function), Some(line)) => format!("in {}, at {line}", function.name),
        // A line in the standard library wouldn't help the learner, so give the function's
        // location.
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

/// Explains why the program exited without a response.
fn describe_exit(process: &ProcessOutput, function: Option<&functions::Function>) -> String {
    let (_, reason) = channel::judge(process, None);
    let subject = functions::subject(function);
    match (process.end, function) {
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
