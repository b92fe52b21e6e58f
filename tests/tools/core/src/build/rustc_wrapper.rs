//! Wraps the compiler to limit its time and memory, because some code never finishes compiling. The
//! wrapper also removes flags that turn warnings into errors, since warnings don't cost points.
//!
//! [`install_wrapper`] points `RUSTC_WRAPPER` at our own executable. Cargo then starts us with the
//! compiler's command line, and `main` calls [`run`].

use crate::exec::guard::Guard;
use crate::exec::process::End;
use crate::exec::{launcher, process, sandbox};
use crate::limits::Limits;
use crate::workbook::verdict::machine;
use serde_json::json;
use std::ffi::OsString;
use std::path::PathBuf;
use std::process::Command;

/// The environment variable that holds the compiler's limits, as JSON. It's only set in a build.
const LIMITS_VAR: &str = "LAB_COMPILER";

/// The error code that we report when the compiler hits a limit.
pub const LIMIT_ERROR_CODE: &str = "limit";

/// Our exit code if we had to stop the compiler.
const STOPPED: u8 = 2;

/// The lints that stay errors.
const ALWAYS_FORBIDDEN: [&str; 2] = ["unsafe_code", "unsafe-code"];

/// Makes `cargo` start the compiler through this program. The `limits` only apply to the package
/// being built, and not to its dependencies.
pub fn install_wrapper(cargo: &mut Command, limits: Option<&Limits>) {
    // If cargo has replaced our executable, we can still reach it through `/proc`.
    let executable = std::env::current_exe()
        .ok()
        .filter(|path| path.is_file())
        .unwrap_or_else(|| PathBuf::from(format!("/proc/{}/exe", std::process::id())));
    let limits = serde_json::to_string(&limits).unwrap_or_default();
    cargo
        .env("RUSTC_WRAPPER", executable)
        .env(LIMITS_VAR, limits);
}

/// Returns true if cargo started this process as its rustc wrapper.
pub fn is_active() -> bool {
    std::env::var_os(LIMITS_VAR).is_some()
}

/// Runs the compiler, whose path is the first argument, and returns its exit code.
pub fn run(arguments: &[OsString]) -> u8 {
    let Some((compiler, rest)) = arguments.split_first() else {
        return launcher::NOT_STARTED;
    };
    let mut command = Command::new(compiler);
    command.args(without_denials(rest)).env_remove(LIMITS_VAR);

    // Cargo only sets this for the lab's package. Dependencies are compiled without limits.
    if std::env::var_os("CARGO_PRIMARY_PACKAGE").is_none() {
        return launcher::exec_or_report(&mut command);
    }
    let limits = std::env::var(LIMITS_VAR).unwrap_or_default();
    let limits = serde_json::from_str(&limits).unwrap_or_else(|_| Some(Limits::default()));
    let Some(limits) = limits else {
        return launcher::exec_or_report(&mut command);
    };
    launcher::limit_self(&limits);

    compile(command, &limits).unwrap_or_else(|reason| {
        eprintln!("error: {reason}");
        launcher::NOT_STARTED
    })
}

/// Runs the compiler within `limits`, and returns its exit code.
fn compile(command: Command, limits: &Limits) -> Result<u8, String> {
    let compiler = command.get_program().to_owned();
    let command = sandbox::wrap_compiler(command).map_err(sandbox::describe_error)?;
    let guard = Guard {
        limits: Some(limits),
        // The linker would inherit a limit on address space, and mold 2.42 reserves 8 GiB of that.
        max_memory_bytes: Some(limits.memory_bytes),
        ..Guard::default()
    };

    let (ended, status) = guard
        .run(command)
        .map_err(|error| format!("cannot start {compiler:?}: {error}"))?;
    if let Some(reason) = stop_reason(sandbox::translate_end(ended.end), limits) {
        eprintln!("{}", error_json(&reason));
    }
    Ok(status.map_or(STOPPED, launcher::exit_code))
}

/// Explains why the compiler was stopped, or returns `None` if it exited or was canceled.
fn stop_reason(end: End, limits: &Limits) -> Option<String> {
    let seconds = limits.cpu_seconds;
    let memory_mib = limits.memory_bytes >> 20;
    let stopped = match end {
        End::Exited(_) | End::Cancelled => return None,
        End::WallLimit | End::CpuLimit => {
            return Some(format!(
                "{} after {seconds} s of CPU time or waiting. Look for an infinite loop in a \
                 constant, a macro that expands forever, or a pipe where a file should be.",
                machine::COMPILER_SLOW
            ));
        }
        End::OutputLimit => {
            return Some(
                "the compiler was stopped: it wrote a file that's too large. Look for a very large \
                 static."
                .to_string(),
            );
        }
        End::MemoryLimit => "the compiler was stopped: it used too much memory".to_string(),
        End::Signalled(process::SIGKILL) => machine::COMPILER_KILLED.to_string(),
        End::Signalled(signal) => format!("the compiler was stopped: signal {signal} ended it"),
    };
    Some(format!(
        "{stopped}. Its memory limit is {memory_mib} MiB. Look for a very large static, a macro \
         that expands forever, or very deep nesting."
    ))
}

/// Formats an error in the JSON that cargo expects from the compiler.
fn error_json(text: &str) -> String {
    json!({
        "$message_type": "diagnostic",
        "message": text,
        "code": { "code": LIMIT_ERROR_CODE, "explanation": null },
        "level": "error",
        "spans": [],
        "children": [],
        "rendered": format!("error: {text}\n\n"),
    })
    .to_string()
}

/// Removes the arguments that turn warnings into errors, such as `-D warnings` and
/// `--forbid=unused`.
fn without_denials(arguments: &[OsString]) -> Vec<OsString> {
    let mut kept = Vec::new();
    let mut arguments = arguments.iter();
    while let Some(argument) = arguments.next() {
        let text = argument.to_string_lossy();
        let lint = if ["-D", "-F", "--deny", "--forbid"].contains(&&*text) {
            arguments.next().map(|lint| lint.to_string_lossy())
        } else {
            let flags = ["--deny=", "--forbid=", "-D", "-F"];
            flags
                .iter()
                .find_map(|flag| text.strip_prefix(flag))
                .map(|lint| lint.to_string().into())
        };

        match lint {
            None => kept.push(argument.clone()),
            Some(lint) if ALWAYS_FORBIDDEN.contains(&&*lint) => {
                kept.push(format!("--forbid={lint}").into())
            }
            Some(_) => {}
        }
    }
    kept
}

#[cfg(test)]
mod tests {
    use super::without_denials;
    use std::ffi::OsString;

    #[test]
    fn deny_flags_are_removed_except_for_unsafe_code() {
        let line = "--crate-name a --forbid=unsafe_code --deny=unused_mut -Wmissing_docs -D \
                    warnings -Dunused -F x -C opt-level=1 --deny y";
        let arguments: Vec<OsString> = line.split(' ').map(OsString::from).collect();
        let kept: Vec<String> = without_denials(&arguments)
            .iter()
            .map(|word| word.to_string_lossy().into_owned())
            .collect();
        let expected = "--crate-name a --forbid=unsafe_code -Wmissing_docs -C opt-level=1";
        assert_eq!(kept.join(" "), expected);
    }
}
