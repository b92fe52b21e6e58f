//! Hosts the replay page from `lab-replay` inside the book.
//!
//! When the page needs a test to run again, for example to answer a "what if" question, we run
//! `cargo lab` with the same options that a learner could type.

use super::frame::render_in_book;
use super::http::{Request, Response};
use super::{Site, runner};
use lab_base::error::USAGE;
use lab_replay::Trace;
use lab_replay::page::{BODY, Change, Task, TaskResult, Tests};
use std::path::Path;
use std::process::{Output, Stdio};

/// Handles `request` if it belongs to the replay page.
pub fn respond(request: &Request, site: &Site) -> Option<Response> {
    match (request.method.as_str(), request.path.as_str()) {
        ("GET" | "HEAD", "/replay.html") => Some(render_in_book(site, "Replay", BODY)),
        _ => site.replay_page.handle(request, site),
    }
}

impl Tests for Site {
    fn root(&self) -> &Path {
        &self.root
    }

    fn trace(&self) -> &Path {
        &self.trace
    }

    fn run(&self, task: Task<'_>) -> Result<TaskResult, String> {
        let mut command = runner::command(self);
        match task {
            Task::Again(failed, change) => command
                .args(["replay", &failed.trace.lab, &failed.trace.test])
                .args(replay_options(&failed.trace, change)),
            Task::All(trace) => {
                let stage = trace.replay.as_ref().and_then(|replay| replay.stage);
                command
                    .args(["test", &trace.lab])
                    .arg(stage.map_or("--mine".into(), |stage| stage.to_string()))
            }
            Task::Newest => command.arg("replay"),
        };

        let output = command
            .stdin(Stdio::null())
            .output()
            .map_err(|error| format!("`cargo lab` didn't start: {error}"))?;
        Ok(TaskResult {
            code: output.status.code(),
            output: message_for_page(&output),
        })
    }
}

/// Returns what `cargo lab` printed. An error about an option, such as `error: --save: …`, is cut
/// down to its reason, because the reader never typed that option.
fn message_for_page(output: &Output) -> String {
    let is_rejected = output.status.code() == Some(USAGE.into());
    if !is_rejected && !output.stdout.is_empty() {
        return String::from_utf8_lossy(&output.stdout).into();
    }

    let errors = String::from_utf8_lossy(&output.stderr);
    let reason = errors
        .rsplit_once("error: --")
        .and_then(|(_, rest)| Some(rest.split_once(": ")?.1));
    reason.unwrap_or(&errors).into()
}

/// Returns the options that make `cargo lab replay` repeat the `failed` run with `change` applied.
fn replay_options(failed: &Trace, change: Change) -> impl Iterator<Item = String> {
    let kept_faults = if failed.kept.is_empty() {
        "none".into()
    } else {
        failed.kept.join(",")
    };
    let choices: Vec<String> = change.choices.iter().map(usize::to_string).collect();

    let options = [
        failed.seed.map(|seed| format!("--seed={seed}")),
        failed.seed.map(|_| format!("--keep={kept_faults}")),
        change.without.map(|fault| format!("--without={fault}")),
        change.from.map(|step| format!("--from={step}")),
        (!choices.is_empty()).then(|| format!("--choose={}", choices.join(","))),
        change.save.map(|name| format!("--save={name}")),
    ];
    options.into_iter().flatten()
}
