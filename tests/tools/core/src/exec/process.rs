//! Portable helpers for killing a process and its group, and for telling how a process ended.

use serde::{Deserialize, Serialize};
use std::fs;
use std::process::{Child, ExitStatus};

/// The signal that Linux sends to a process when the system runs out of memory.
pub(crate) const SIGKILL: i32 = 9;

/// The exit code of a Rust program that panicked, and of a test program in which a test failed.
pub(crate) const PANIC_EXIT_CODE: i32 = 101;

/// How a process ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum End {
    Exited(i32),
    Signalled(i32),
    WallLimit,
    #[cfg_attr(not(unix), allow(dead_code, reason = "only a signal tells it"))]
    CpuLimit,
    MemoryLimit,
    OutputLimit,
    /// The runner canceled the run, or went away.
    Cancelled,
}

/// Makes `command` start in a new process group.
#[cfg(unix)]
pub fn own_group(command: &mut std::process::Command) {
    std::os::unix::process::CommandExt::process_group(command, 0);
}

/// Does nothing. On Windows, Ctrl-C reaches every process in the console, so each exits by itself.
#[cfg(not(unix))]
pub fn own_group(_command: &mut std::process::Command) {}

/// Describes the load average if it's far above the number of CPUs. This only works on Linux.
pub fn overload() -> Option<String> {
    let load = fs::read_to_string("/proc/loadavg").ok()?;
    let load: f64 = load.split(' ').next()?.parse().ok()?;
    let processors = std::thread::available_parallelism().map_or(1, usize::from);
    (load > 3.0 * processors as f64).then(|| format!("a load of {load:.0} on {processors} CPUs"))
}

/// Kills the child's process group.
pub fn kill_group(child: &Child) {
    kill_group_by_id(child.id());
}

#[cfg(unix)]
pub fn kill_group_by_id(id: u32) {
    use rustix::process::{Pid, Signal, kill_process_group};
    if let Some(pid) = i32::try_from(id).ok().and_then(Pid::from_raw) {
        let _ = kill_process_group(pid, Signal::KILL);
    }
}

/// Kills a process and its group, even if the process has left that group. The process must not
/// have been waited for yet.
pub fn kill(id: u32) {
    kill_group_by_id(id);
    #[cfg(unix)]
    if let Some(pid) = i32::try_from(id)
        .ok()
        .and_then(rustix::process::Pid::from_raw)
    {
        let _ = rustix::process::kill_process(pid, rustix::process::Signal::KILL);
    }
}

#[cfg(not(unix))]
pub fn kill_group_by_id(id: u32) {
    // `/T` includes its descendants.
    let mut kill = std::process::Command::new("taskkill");
    let _ = kill.args(["/F", "/T", "/PID", &id.to_string()]).output();
}

/// Interprets an exit status. The signals for too much CPU time or too large a file become limits.
#[cfg(unix)]
pub fn classify_exit(status: ExitStatus) -> End {
    use rustix::process::Signal;
    use std::os::unix::process::ExitStatusExt;
    match (status.code(), status.signal()) {
        (Some(code), _) => End::Exited(code),
        (None, Some(signal)) if signal == Signal::XCPU.as_raw() => End::CpuLimit,
        (None, Some(signal)) if signal == Signal::XFSZ.as_raw() => End::OutputLimit,
        (None, signal) => End::Signalled(signal.unwrap_or(0)),
    }
}

#[cfg(not(unix))]
pub fn classify_exit(status: ExitStatus) -> End {
    // A Rust panic exits with 101, while an abort has a system status code outside this range.
    match status.code() {
        Some(code) if (0..=255).contains(&code) => End::Exited(code),
        code => End::Signalled(code.unwrap_or(0)),
    }
}
