//! Handles one request from the explorer's page, by running the learner's code in a separate
//! process with resource limits.

use super::program::{self, Build, CompilerOutput};
use super::{saved, start};
use lab_base::error::Error;
use lab_core::exec::{capture, temporary};
use lab_core::limits::Limits;
use lab_core::run::channel;
use lab_core::run::evidence::TestDir;
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::Lab;
use lab_core::workbook::verdict::Output;
use serde::Deserialize;
use serde_json::{Value, json};
use std::fs;
use std::io::Read;
use std::path::{Path, PathBuf};
use std::sync::atomic::AtomicBool;
use std::time::Duration;

/// The ignored test in the lab's `explore` target that serves a request.
const TEST: &str = "by_hand";
const MAX_REQUEST_BYTES: u64 = 1 << 20;
/// The limit on both wall time and CPU time, unless the lab's own limits are lower.
const MAX_RUN_SECS: u64 = 10;
/// How much output from the compiler or the learner's code the page shows.
const MAX_OUTPUT_BYTES: usize = 20_000;

#[derive(Deserialize)]
#[serde(expecting = "struct Question")]
struct Request {
    #[serde(default)]
    scene: String,
    /// The events that the learner has chosen so far.
    #[serde(default)]
    path: Vec<String>,
    /// Show what changed in this many steps at the end of the path.
    #[serde(default)]
    newest: usize,
    /// The run to start from: `last` for the last failure, or the name of a trace in the book.
    #[serde(default)]
    from: Option<String>,
    /// Save the path as a regression test.
    #[serde(default)]
    save: bool,
}

/// Reads a request from standard input, and returns the response. A problem with the learner's code
/// is reported in the response, not as an error.
pub fn handle_request(workbook: &Workbook, lab: &Lab) -> Result<Value, Error> {
    let request = read_request().map_err(|reason| {
        Error::Usage(format!(
            "`explore --format json` is for the explorer's page, and expects a request \
             on standard input ({reason})"
        ))
    })?;

    let program = match program::ensure_built(workbook, lab, CompilerOutput::Hidden)? {
        Build::Ready(program) => program,
        Build::Failed { compiler_output } => {
            return Ok(json!({ "not_built": tail(&compiler_output) }));
        }
    };
    let trace = match &request.from {
        None => None,
        Some(from) => match start::trace(workbook, lab, from)? {
            Ok(path) => Some(path),
            Err(reason) => return Ok(json!({ "error": reason })),
        },
    };

    let mut response = run_scene(workbook, lab, program.file.path(), &request, trace)?;
    let scene = response["frame"]["scene"]
        .as_str()
        .unwrap_or(&request.scene);
    if let Some(error) = program.left_out.get(scene) {
        return Ok(json!({ "not_built": error, "scenes": response["scenes"] }));
    }
    if request.save {
        response["saved"] = saved::save(workbook, lab, &response)?;
    }
    Ok(response)
}

fn read_request() -> Result<Request, Box<dyn std::error::Error>> {
    let text = std::io::read_to_string(std::io::stdin().take(MAX_REQUEST_BYTES))?;
    Ok(serde_json::from_str(&text)?)
}

/// Runs `program` on `request`, and returns its response along with what it printed. The request
/// and the response are passed in files, and the response has to repeat the request's nonce.
fn run_scene(
    workbook: &Workbook,
    lab: &Lab,
    program: &Path,
    request: &Request,
    trace: Option<PathBuf>,
) -> Result<Value, Error> {
    let dir = TestDir::new()?;
    let file = dir.join("question.json");
    let nonce = temporary::random_hex();
    let text = json!({
        "nonce": nonce,
        "scene": request.scene,
        "path": request.path,
        "newest": request.newest,
        "trace": trace,
    });
    fs::write(&file, text.to_string()).map_err(Error::file("write", &file))?;

    let lab_limits = lab.limits();
    let limits = Limits {
        wall: lab_limits.wall.min(Duration::from_secs(MAX_RUN_SECS)),
        cpu_seconds: lab_limits.cpu_seconds.min(MAX_RUN_SECS),
        ..lab_limits
    };
    let outcome = capture::run(program, &limits, &AtomicBool::new(false), |command| {
        dir.configure(command, &workbook.lab_folder(&lab.name));
        command
            .args(["--ignored", "--exact", TEST, "--nocapture"])
            .arg("--test-threads=1")
            .env("LAB_INTERACTIVE", &file);
    })?;

    let output = Output::parse(&outcome.output, TEST, &lab.name).printed;
    let mut response = fs::read_to_string(dir.join("question.answer"))
        .ok()
        .and_then(|text| serde_json::from_str::<Value>(&text).ok())
        .filter(|response| response["nonce"] == nonce.as_str())
        .unwrap_or_else(|| {
            // The process ended before it could answer, so report how it ended.
            let (verdict, message) = channel::judge(&outcome, None);
            json!({ "ended": { "verdict": verdict.label(), "message": message } })
        });
    response["output"] = tail(&output).into();
    Ok(response)
}

/// Returns at most the last [`MAX_OUTPUT_BYTES`] of `text`.
fn tail(text: &str) -> &str {
    let start = text.len().saturating_sub(MAX_OUTPUT_BYTES);
    &text[text.ceil_char_boundary(start)..]
}
