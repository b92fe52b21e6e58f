//! The hidden subcommand `__launch`, through which the runner starts tests and builds.
//!
//! Resource limits have to be set between fork and exec. To do that without `unsafe`, the runner
//! starts a second copy of itself, which sets its own limits and then runs the program. In the
//! first two of these modes, that copy stays around as the program's [`guard`]:
//!
//! ```text
//! __launch test LIMITS OUTPUT_FILE LEFTOVERS… -- PROGRAM ARGS…
//! __launch child LEFTOVERS… -- PROGRAM ARGS…
//! __launch background PROGRAM ARGS…
//! ```

use crate::exec::guard::{self, Guard};
use crate::exec::{process, sandbox, temporary};
use crate::limits::Limits;
use lab_base::error::Error;
#[cfg(unix)]
use rustix::process::{Resource, Rlimit, setrlimit};
use std::ffi::OsString;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::thread;
use std::time::Duration;

pub const SUBCOMMAND: &str = "__launch";

/// The launcher's exit code if the program can't be started, as in a shell. The `child` mode also
/// uses it after it has stopped its program.
pub const NOT_STARTED: u8 = 127;

/// Returns a command that runs `program` under `limits`, and prints how it ended as JSON. All of
/// the program's own output goes to standard error, which the caller must redirect to `output`.
pub fn command(program: &Path, limits: &Limits, output: &Path) -> Result<Command, Error> {
    let limits = serde_json::to_string(limits)
        .map_err(|error| Error::Environment(format!("cannot write the limits: {error}")))?;
    let mut command = Command::new(current_exe()?);
    command.args([SUBCOMMAND, TEST_MODE, &limits]).arg(output);
    command
        .args(temporary::leftovers())
        .arg(SEPARATOR)
        .arg(program);
    Ok(command)
}

/// Wraps `program` so that it runs at low priority (on Unix) and dies with its parent (on Linux).
pub fn background(program: &Command) -> Result<Command, Error> {
    wrap(program, BACKGROUND_MODE)
}

/// Wraps `program` in a guard, so that [`with_cancellation`] can stop it and its descendants.
pub fn guarded(program: &Command) -> Result<Command, Error> {
    wrap(program, CHILD_MODE)
}

fn wrap(program: &Command, mode: &str) -> Result<Command, Error> {
    let mut command = Command::new(current_exe()?);
    command.args([SUBCOMMAND, mode]);
    if mode == CHILD_MODE {
        command.args(temporary::leftovers()).arg(SEPARATOR);
    }

    command.arg(program.get_program());
    for (name, value) in program.get_envs() {
        match value {
            Some(value) => command.env(name, value),
            None => command.env_remove(name),
        };
    }
    command.args(program.get_args());
    Ok(command)
}

const TEST_MODE: &str = "test";
const BACKGROUND_MODE: &str = "background";
const CHILD_MODE: &str = "child";

/// Separates the guard's arguments from the program's.
const SEPARATOR: &str = "--";

/// Calls `work`, and meanwhile tells `guard` to stop its program as soon as `cancel` is set. The
/// guard's standard input must be a pipe, and `work` must return when the guard exits.
pub fn with_cancellation<T>(guard: &mut Child, cancel: &AtomicBool, work: impl FnOnce() -> T) -> T {
    let mut stdin = guard.stdin.take();
    let (working, is_done) = mpsc::channel::<()>();
    thread::scope(|scope| {
        scope.spawn(move || {
            let period = Duration::from_millis(5);
            while let Err(RecvTimeoutError::Timeout) = is_done.recv_timeout(period) {
                if cancel.load(Ordering::Relaxed)
                    && let Some(mut stdin) = stdin.take()
                {
                    // This fails if the guard has already exited.
                    let _ = stdin.write_all(&guard::STOP);
                }
            }
        });

        let result = work();
        drop(working);
        result
    })
}

/// Returns the path of this executable. On Linux that's the link in `/proc`, which still works
/// after cargo has replaced the file.
pub fn current_exe() -> Result<OsString, Error> {
    if cfg!(target_os = "linux") {
        return Ok("/proc/self/exe".into());
    }
    std::env::current_exe()
        .map(OsString::from)
        .map_err(|error| {
            Error::Environment(format!(
                "can't find this program's own executable ({error}): run it as `cargo lab`"
            ))
        })
}

/// Runs the launcher with the arguments after [`SUBCOMMAND`], and returns its exit code.
pub fn main(arguments: &[OsString]) -> u8 {
    let result = match arguments.split_first() {
        Some((mode, rest)) if mode == BACKGROUND_MODE => Err(exec_in_background(rest)),
        Some((mode, rest)) if mode == CHILD_MODE => guard_child(rest),
        Some((mode, rest)) if mode == TEST_MODE => guard_test(rest),
        _ => Err(format!(
            "`{SUBCOMMAND}` is an internal command: use `cargo lab`"
        )),
    };
    result.unwrap_or_else(|reason| {
        eprintln!("error: {reason}");
        NOT_STARTED
    })
}

fn exec_in_background(program: &[OsString]) -> String {
    lower_priority();
    die_with_parent();
    match program.split_first() {
        Some((name, rest)) => exec(Command::new(name).args(rest)),
        None => "no program".to_string(),
    }
}

/// Parses `LEFTOVERS… -- PROGRAM ARGS…`. For the first part, see [`Guard::leftovers`].
fn parse_guard_args(arguments: &[OsString]) -> Option<(Vec<PathBuf>, Command)> {
    let end = arguments.iter().position(|word| word == SEPARATOR)?;
    let (name, rest) = arguments[end + 1..].split_first()?;
    let mut program = Command::new(name);
    program.args(rest).stdin(Stdio::null());
    Some((
        arguments[..end].iter().map(PathBuf::from).collect(),
        program,
    ))
}

fn guard_child(arguments: &[OsString]) -> Result<u8, String> {
    let (leftovers, program) = parse_guard_args(arguments).ok_or("no program")?;
    let guard = Guard {
        stops_on_request: true,
        leftovers: &leftovers,
        ..Guard::default()
    };
    let (_, status) = run(&guard, program)?;
    Ok(status.map_or(NOT_STARTED, exit_code))
}

fn guard_test(arguments: &[OsString]) -> Result<u8, String> {
    let [limits, output, rest @ ..] = arguments else {
        return Err("no limits".to_string());
    };
    let limits: Limits = serde_json::from_str(&limits.to_string_lossy())
        .map_err(|error| format!("the limits cannot be read: {error}"))?;
    let (leftovers, program) = parse_guard_args(rest).ok_or("no program")?;

    let mut program = sandbox::wrap_test(program).map_err(sandbox::describe_error)?;
    program.stdout(std::io::stderr());
    let guard = Guard {
        limits: Some(&limits),
        max_memory_bytes: None,
        output: Some(Path::new(output)),
        stops_on_request: true,
        leftovers: &leftovers,
    };

    limit_self(&limits);
    limit_address_space(limits.memory_bytes);
    let (mut ended, _) = run(&guard, program)?;
    sandbox::collect_outputs().map_err(sandbox::describe_error)?;
    ended.end = sandbox::translate_end(ended.end);
    println!("{}", serde_json::to_string(&ended).unwrap_or_default());
    Ok(0)
}

fn run(guard: &Guard<'_>, program: Command) -> Result<(guard::Ended, Option<ExitStatus>), String> {
    let name = program.get_program().to_os_string();
    guard
        .run(program)
        .map_err(|error| format!("cannot start {name:?}: {error}; run the command again"))
}

/// Replaces this process with `program`. If that fails, prints the error and returns an exit code.
pub fn exec_or_report(program: &mut Command) -> u8 {
    eprintln!("error: {}", exec(program));
    NOT_STARTED
}

/// Returns the exit code as a shell would report it, which is 128 + N for signal N. The signals for
/// an exceeded limit give 1 instead.
pub fn exit_code(status: ExitStatus) -> u8 {
    let code = match process::classify_exit(status) {
        process::End::Exited(code) => code,
        process::End::Signalled(signal) => 128 + signal,
        _ => 1,
    };
    u8::try_from(code).unwrap_or(1)
}

/// Limits the CPU time and file size of this process and its future children.
#[cfg(unix)]
pub fn limit_self(limits: &Limits) {
    // The soft limit comes first, because its signal (SIGXCPU) tells us the cause.
    set_limit(Resource::Cpu, limits.cpu_seconds, limits.cpu_seconds + 2);
    set_limit(Resource::Fsize, limits.output_bytes, limits.output_bytes);
    set_limit(Resource::Core, 0, 0);
}

#[cfg(not(unix))]
pub fn limit_self(_limits: &Limits) {}

#[cfg(target_os = "linux")]
fn limit_address_space(bytes: u64) {
    set_limit(Resource::As, bytes, bytes);
}

#[cfg(not(target_os = "linux"))]
fn limit_address_space(_bytes: u64) {}

#[cfg(unix)]
fn set_limit(resource: Resource, soft: u64, hard: u64) {
    let limit = Rlimit {
        current: Some(soft),
        maximum: Some(hard),
    };
    // This only fails if we inherited a lower hard limit, which then applies anyway.
    let _ = setrlimit(resource, limit);
}

#[cfg(unix)]
fn lower_priority() {
    // A background build shouldn't slow down the one that the learner is waiting for.
    let _ = rustix::process::nice(10);
}

#[cfg(not(unix))]
fn lower_priority() {}

/// Makes the system kill this process when its parent ends.
#[cfg(target_os = "linux")]
fn die_with_parent() {
    use rustix::process::{Signal, set_parent_process_death_signal};
    let _ = set_parent_process_death_signal(Some(Signal::KILL));
}

#[cfg(not(target_os = "linux"))]
fn die_with_parent() {}

/// Replaces this process with `command`, and only returns (with a message) if that fails.
#[cfg(unix)]
fn exec(command: &mut Command) -> String {
    use std::os::unix::process::CommandExt;
    let error = command.exec();
    format!("cannot start {:?}: {error}", command.get_program())
}

#[cfg(not(unix))]
fn exec(command: &mut Command) -> String {
    match command.status() {
        Ok(status) => std::process::exit(status.code().unwrap_or(101)),
        Err(error) => format!("cannot start {:?}: {error}", command.get_program()),
    }
}
