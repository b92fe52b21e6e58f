//! Runs `cargo lab` on behalf of a page, and turns its output into a response.

use super::Site;
use super::http::{JSON, Response};
use serde_json::{Value, json};
use std::env;
use std::process::{Command, Output};

/// Returns a `cargo lab` command for the workbook. If `cargo lab` started this server, it passed
/// its own executable in `LAB_RUNNER`, so we don't have to go through cargo.
pub fn command(site: &Site) -> Command {
    command_from_env("LAB_RUNNER", site)
}

/// Returns a command for the executable in the environment variable `variable`, or for `cargo lab`
/// if that isn't set. It runs in the workbook's directory.
pub fn command_from_env(variable: &str, site: &Site) -> Command {
    let mut command = match env::var_os(variable) {
        Some(executable) => Command::new(executable),
        None => {
            let mut cargo = Command::new(env::var_os("CARGO").unwrap_or("cargo".into()));
            cargo.arg("lab");
            cargo
        }
    };
    command.current_dir(&site.root);
    command
}

/// Returns true if `name` looks like a lab's name, which makes it safe to use in a path or as an
/// argument.
pub fn is_lab_name(name: &str) -> bool {
    !name.is_empty()
        && !name.starts_with('-')
        && name.chars().all(|c| c.is_ascii_lowercase() || c == '-')
}

/// Forwards the JSON that a command printed. If it didn't print any, its stderr is the error.
pub fn json_response(output: &Output) -> Response {
    match serde_json::from_slice::<Value>(&output.stdout) {
        Ok(value) => Response::new(200, JSON, value.to_string()),
        Err(_) => error_response(String::from_utf8_lossy(&output.stderr).trim()),
    }
}

pub fn error_response(message: &str) -> Response {
    Response::new(502, JSON, json!({ "error": message }).to_string())
}
