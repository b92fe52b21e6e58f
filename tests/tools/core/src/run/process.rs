//! Portable helpers for killing a process and its group, and for telling how a process ended.

use crate::run::guard::Ended;
use crate::run::launcher::{self, Limits};
use crate::run::temporary;
use lab::error::Error;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::fs::{self, File, OpenOptions};
use std::io::Read;
use std::path::{Path, PathBuf};
use std::process::{Child, ExitStatus, Stdio};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Mutex, PoisonError};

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
    /// The caller canceled the run.
    Cancelled,
}

pub struct ProcessOutput {
    pub end: End,
    /// Standard output and standard error, up to the limit, with invalid UTF-8 replaced.
    pub output: String,
    pub seconds: f64,
}

/// The directories in which this process has created temporary files.
static USED_DIRS: Mutex<BTreeSet<PathBuf>> = Mutex::new(BTreeSet::new());

fn name_prefix() -> String {
    format!("lab-{}-", std::process::id())
}

/// Returns the path prefixes that a guard has to remove if the runner is killed.
pub fn leftovers() -> Vec<PathBuf> {
    let dirs = USED_DIRS.lock().unwrap_or_else(PoisonError::into_inner);
    dirs.iter().map(|dir| dir.join(name_prefix())).collect()
}

/// Returns a new path in `dir` that no other process uses, and registers it with [`leftovers`].
pub fn unique_path(dir: &Path) -> PathBuf {
    static COUNT: AtomicU64 = AtomicU64::new(0);
    let mut dirs = USED_DIRS.lock().unwrap_or_else(PoisonError::into_inner);
    dirs.insert(dir.to_path_buf());
    let count = COUNT.fetch_add(1, Ordering::Relaxed);
    dir.join(format!("{}{count}-{}", name_prefix(), random_hex()))
}

/// A temporary directory that only this user can access. It's removed on drop.
pub struct PrivateFolder {
    path: PathBuf,
}

impl PrivateFolder {
    pub fn new() -> Result<PrivateFolder, Error> {
        let path = unique_path(&temporary::dir()?);
        private_dir_builder()
            .create(&path)
            .map_err(|error| temporary::write_error(&path, error))?;
        Ok(PrivateFolder { path })
    }

    pub fn join(&self, name: &str) -> PathBuf {
        self.path.join(name)
    }
}

impl Drop for PrivateFolder {
    fn drop(&mut self) {
        // A leftover in the system's temporary directory is harmless.
        let _ = fs::remove_dir_all(&self.path);
    }
}

#[cfg(unix)]
fn private_dir_builder() -> fs::DirBuilder {
    let mut builder = fs::DirBuilder::new();
    std::os::unix::fs::DirBuilderExt::mode(&mut builder, 0o700);
    builder
}

/// On Windows, a user's temporary directory is already private.
#[cfg(not(unix))]
fn private_dir_builder() -> fs::DirBuilder {
    fs::DirBuilder::new()
}

/// A hard link to a program, so that the next build can't replace it while its tests are running.
pub struct PinnedProgram {
    program: PathBuf,
    is_link: bool,
}

impl PinnedProgram {
    /// Creates the link, or falls back to the original path if the file system doesn't allow it.
    pub fn new(program: &Path) -> PinnedProgram {
        let link = unique_path(program.parent().unwrap_or(program))
            .with_extension(std::env::consts::EXE_EXTENSION);
        let is_link = fs::hard_link(program, &link).is_ok();
        PinnedProgram {
            program: if is_link { link } else { program.into() },
            is_link,
        }
    }

    pub fn path(&self) -> &Path {
        &self.program
    }
}

impl Drop for PinnedProgram {
    fn drop(&mut self) {
        if self.is_link {
            // A leftover only takes up space until the next `cargo clean`.
            let _ = fs::remove_file(&self.program);
        }
    }
}

/// Returns 64 bits that another process can't guess. They come from a `RandomState`, which the
/// standard library seeds from the operating system.
pub fn random_hex() -> String {
    use std::hash::{BuildHasher, Hasher, RandomState};
    format!("{:016x}", RandomState::new().build_hasher().finish())
}

/// Runs `program` until it exits, hits a limit or is canceled. `configure` sets its arguments,
/// working directory and environment.
pub fn run(
    program: &Path,
    limits: &Limits,
    cancel: &AtomicBool,
    configure: impl FnOnce(&mut std::process::Command),
) -> Result<ProcessOutput, Error> {
    let dir = PrivateFolder::new()?;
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
    let report = launcher::while_wanted(&mut guard, cancel, || {
        let mut text = String::new();
        // A truncated report won't parse, so it's treated as missing below.
        let _ = stdout.as_mut().map(|pipe| pipe.read_to_string(&mut text));
        text
    });
    let status = guard.wait().map_err(Error::file("wait for", program))?;

    let output = read_capped(&path, limits.output_bytes);
    if status.code() == Some(launcher::NOT_STARTED.into()) {
        return Err(Error::Environment(output.trim().to_string()));
    }
    let ended = serde_json::from_str(&report).unwrap_or(Ended {
        // Without a report, the program must have killed its own guard.
        end: classify_exit(status),
        seconds: 0.0,
    });

    // Don't blame the program if the disk was too full for it to write its results.
    if ended.end != End::Cancelled {
        temporary::has_room(temporary::MIN_FREE_BYTES_FOR_TEST)?;
    }
    Ok(ProcessOutput {
        end: ended.end,
        output,
        seconds: ended.seconds,
    })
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

fn read_capped(path: &Path, max_bytes: u64) -> String {
    let mut bytes = Vec::new();
    if let Ok(file) = File::open(path) {
        // If reading fails, we make do with what we have.
        let _ = file.take(max_bytes).read_to_end(&mut bytes);
    }
    String::from_utf8_lossy(&bytes).into_owned()
}
