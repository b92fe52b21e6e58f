//! Runs a program under a guard with resource limits, and captures its output and how it ended.

use crate::exec::guard::Ended;
use crate::exec::launcher;
use crate::exec::process::{End, classify_exit, own_group};
use crate::exec::temporary::{self, PrivateDir};
use crate::limits::Limits;
use lab_base::error::Error;
use std::fs::{File, OpenOptions};
use std::io::Read;
use std::path::Path;
use std::process::Stdio;
use std::sync::atomic::AtomicBool;

pub struct ProcessOutput {
    pub end: End,
    /// Standard output and standard error, up to the limit, with invalid UTF-8 replaced.
    pub output: String,
    pub seconds: f64,
}

/// Runs `program` until it exits, hits a limit or is canceled. `configure` sets its arguments,
/// working directory and environment.
pub fn run(
    program: &Path,
    limits: &Limits,
    cancel: &AtomicBool,
    configure: impl FnOnce(&mut std::process::Command),
) -> Result<ProcessOutput, Error> {
    let dir = PrivateDir::new()?;
    let path = dir.join("output");
    // Both streams share a file, which keeps them in order. Unlike with a pipe, we don't have to
    // wait for a grandchild to close it. It's readable because the simulator reads and truncates it
    // to keep only a failing run's lines.
    let output = OpenOptions::new()
        .create_new(true)
        .read(true)
        .write(true)
        .open(&path)
        .map_err(|error| temporary::write_error(&path, error))?;

    let mut command = launcher::command(program, limits, &path)?;
    configure(&mut command);
    command
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(output);
    // Keep Ctrl-C from reaching the guard, which has to outlive the runner.
    own_group(&mut command);
    let mut guard = command.spawn().map_err(Error::file("start", program))?;

    let mut stdout = guard.stdout.take();
    let report = launcher::with_cancellation(&mut guard, cancel, || {
        let mut text = String::new();
        // A truncated report won't parse, so it's treated as missing below.
        let _ = stdout.as_mut().map(|pipe| pipe.read_to_string(&mut text));
        text
    });
    let status = guard.wait().map_err(Error::file("wait for", program))?;

    let output = read_capped(&path, limits.output_bytes);
    if status.code() == Some(launcher::NOT_STARTED.into()) {
        // The launcher printed this as an error, and so will our caller.
        let reason = output.trim().trim_start_matches("error: ");
        return Err(Error::Environment(reason.into()));
    }
    let ended = serde_json::from_str(&report).unwrap_or(Ended {
        // The guard died before it could report, perhaps because the program killed it.
        end: classify_exit(status),
        seconds: 0.0,
    });

    // Don't blame the program if the disk was too full for it to write its results.
    if ended.end != End::Cancelled {
        temporary::check_free_space(temporary::MIN_FREE_BYTES_FOR_TEST)?;
    }
    Ok(ProcessOutput {
        end: ended.end,
        output,
        seconds: ended.seconds,
    })
}

fn read_capped(path: &Path, max_bytes: u64) -> String {
    let mut bytes = Vec::new();
    if let Ok(file) = File::open(path) {
        // If reading fails, we make do with what we have.
        let _ = file.take(max_bytes).read_to_end(&mut bytes);
    }
    String::from_utf8_lossy_owned(bytes)
}
