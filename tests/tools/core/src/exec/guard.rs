//! Supervises a program that the runner started: enforces its limits, and cleans up after it.
//!
//! The guard runs in a separate process, because a runner that gets killed can't clean up. If it's
//! listening to the runner ([`Guard::stops_on_request`]) and the runner disappears, it kills the
//! program and its descendants, and removes the temporary files. On Linux that includes processes
//! that started a new session, because orphans are reparented to the guard.

use crate::exec::process::{self, End, classify_exit, kill_group_by_id, own_group};
use crate::exec::usage;
use crate::limits::Limits;
use serde::{Deserialize, Serialize};
use std::fs;
use std::io::{self, Read};
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus};
use std::sync::mpsc::{self, Receiver, RecvTimeoutError};
use std::thread;
use std::time::{Duration, Instant};

/// How a guarded program ended.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Ended {
    pub end: End,
    pub seconds: f64,
}

/// The runner writes this to the guard's standard input to stop the program. If the input closes
/// without it, the runner is gone.
pub const STOP: [u8; 1] = *b"s";

const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// Memory is checked less often, because that reads a file for every process on the machine.
const MEMORY_POLL_INTERVAL: Duration = Duration::from_millis(200);

/// What the guard watches and cleans up.
#[derive(Default)]
pub struct Guard<'a> {
    pub limits: Option<&'a Limits>,
    /// The memory that the program and its descendants may use together. Only Linux enforces it.
    pub max_memory_bytes: Option<u64>,
    /// The file that the program's output goes to, if any.
    pub output: Option<&'a Path>,
    /// Whether the runner can send [`STOP`] on standard input.
    pub stops_on_request: bool,
    /// The prefixes of the paths to remove if the runner is gone.
    pub leftovers: &'a [PathBuf],
}

/// Why the guard killed its program.
#[derive(Clone, Copy)]
enum StopReason {
    Limit(End),
    Requested,
    RunnerGone,
}

impl Guard<'_> {
    /// Runs `program` until it exits, hits a limit or is canceled. The exit status is `None` if the
    /// guard killed it.
    pub fn run(&self, mut program: Command) -> io::Result<(Ended, Option<ExitStatus>)> {
        adopt_orphans();
        own_group(&mut program);
        let start = Instant::now();
        let mut child = program.spawn()?;
        let pid = child.id();

        let (running, has_ended) = mpsc::channel::<()>();
        let (status, stop) = thread::scope(|scope| {
            let watcher = scope.spawn(move || self.watch(pid, start, &has_ended));
            let status = child.wait();
            drop(running);
            (status, watcher.join().ok().flatten())
        });
        let seconds = start.elapsed().as_secs_f64();

        // Windows can only find the descendants of a process that's still running.
        if cfg!(unix) {
            kill_group_by_id(pid);
        }
        kill_descendants();
        if let Some(StopReason::RunnerGone) = stop {
            self.remove_leftovers();
        }

        let status = status?;
        let end = match stop {
            None => classify_exit(status),
            Some(StopReason::Limit(end)) => end,
            Some(StopReason::Requested | StopReason::RunnerGone) => End::Cancelled,
        };
        Ok((Ended { end, seconds }, stop.is_none().then_some(status)))
    }

    /// Polls until `has_ended` disconnects. If the program has to stop before that, kills it and
    /// returns the reason.
    fn watch(&self, pid: u32, start: Instant, has_ended: &Receiver<()>) -> Option<StopReason> {
        let requests = self.stops_on_request.then(listen_for_stop);
        let mut deadline = self.limits.map(Deadline::new);
        let mut memory_measured_at = start;
        loop {
            if has_ended.recv_timeout(POLL_INTERVAL) != Err(RecvTimeoutError::Timeout) {
                return None;
            }

            let request = requests
                .as_ref()
                .and_then(|requests| requests.try_recv().ok());
            let has_expired = |deadline: &mut Deadline| deadline.has_expired(start.elapsed(), pid);
            let stop = if request.is_some() {
                request
            } else if deadline.as_mut().is_some_and(has_expired) {
                Some(StopReason::Limit(End::WallLimit))
            } else if self.has_written_too_much() {
                Some(StopReason::Limit(End::OutputLimit))
            } else if memory_measured_at.elapsed() >= MEMORY_POLL_INTERVAL {
                memory_measured_at = Instant::now();
                self.uses_too_much_memory(pid)
                    .then_some(StopReason::Limit(End::MemoryLimit))
            } else {
                None
            };

            if stop.is_some() {
                process::kill(pid);
                return stop;
            }
        }
    }

    fn has_written_too_much(&self) -> bool {
        let (Some(limits), Some(output)) = (self.limits, self.output) else {
            return false;
        };
        fs::metadata(output).is_ok_and(|file| file.len() > limits.output_bytes)
    }

    fn uses_too_much_memory(&self, pid: u32) -> bool {
        self.max_memory_bytes
            .is_some_and(|max| usage::memory_bytes(pid).is_some_and(|used| used > max))
    }

    fn remove_leftovers(&self) {
        for prefix in self.leftovers {
            let (Some(parent), Some(name)) = (prefix.parent(), prefix.file_name()) else {
                continue;
            };
            for entry in fs::read_dir(parent).into_iter().flatten().flatten() {
                let found = entry.file_name();
                if found
                    .to_string_lossy()
                    .starts_with(&*name.to_string_lossy())
                {
                    // It could be a file or a directory, and another guard may have removed it.
                    let _ = fs::remove_file(entry.path());
                    let _ = fs::remove_dir_all(entry.path());
                }
            }
        }
    }
}

/// Spawns a thread that waits for [`STOP`] or the end of standard input.
fn listen_for_stop() -> Receiver<StopReason> {
    let (sender, requests) = mpsc::channel();
    thread::spawn(move || {
        let mut request = [0];
        let reason = match io::stdin().read(&mut request) {
            Ok(1) if request == STOP => StopReason::Requested,
            _ => StopReason::RunnerGone,
        };
        // The program may have exited in the meantime.
        let _ = sender.send(reason);
    });
    requests
}

#[cfg(target_os = "linux")]
fn adopt_orphans() {
    use rustix::process::{getpid, set_child_subreaper};
    // If this fails, we can still kill the process group.
    let _ = set_child_subreaper(Some(getpid()));
}

#[cfg(not(target_os = "linux"))]
fn adopt_orphans() {}

/// Kills and reaps every process that the program left behind, even outside its process group.
#[cfg(target_os = "linux")]
fn kill_descendants() {
    use rustix::io::Errno;
    use rustix::process::{Pid, Signal, WaitOptions, kill_process, wait};

    let start = Instant::now();
    // Give up eventually, because a process that's stuck on an unresponsive disk can't be killed.
    while start.elapsed() < Duration::from_secs(5) {
        match wait(WaitOptions::NOHANG) {
            Ok(Some(_)) | Err(Errno::INTR) => {}
            Ok(None) => {
                for child in children().into_iter().filter_map(Pid::from_raw) {
                    let _ = kill_process(child, Signal::KILL);
                }
                thread::sleep(Duration::from_millis(1));
            }
            Err(_) => return,
        }
    }
}

#[cfg(not(target_os = "linux"))]
fn kill_descendants() {}

/// Returns the IDs of this process's children.
#[cfg(target_os = "linux")]
fn children() -> Vec<i32> {
    let our_pid = std::process::id().to_string();
    let processes = fs::read_dir("/proc").into_iter().flatten().flatten();
    let is_child = |pid: &i32| {
        let stat = fs::read_to_string(format!("/proc/{pid}/stat")).unwrap_or_default();
        // The name can contain anything. It's followed by the state and the parent's ID.
        let fields = stat.rsplit(") ").next().unwrap_or_default();
        fields.split(' ').nth(1) == Some(&our_pid)
    };
    processes
        .filter_map(|entry| entry.file_name().to_str()?.parse().ok())
        .filter(is_child)
        .collect()
}

/// A wall-clock deadline that's extended, up to a point, while the process keeps using CPU time.
/// That way a blocked process times out, but one on a busy machine gets longer. We can only measure
/// CPU time on Linux, so there are no extensions elsewhere.
struct Deadline {
    /// The wall-clock limit, which is also the length of each extension.
    wall: Duration,
    /// The current deadline, measured from the start of the process.
    until: Duration,
    /// The CPU time that the process had used at the previous deadline.
    cpu_time: Duration,
}

/// Extensions stop at this multiple of the wall-clock limit.
const MAX_WALL_FACTOR: u32 = 10;

impl Deadline {
    fn new(limits: &Limits) -> Deadline {
        Deadline {
            wall: limits.wall,
            until: limits.wall,
            cpu_time: Duration::ZERO,
        }
    }

    fn has_expired(&mut self, elapsed: Duration, pid: u32) -> bool {
        if elapsed <= self.until {
            return false;
        }

        let before = self.cpu_time;
        self.cpu_time = usage::cpu_time(pid).unwrap_or(before);
        self.until += self.wall;

        // A busy process still gets 1/50 of the time if it shares two CPUs with a hundred others.
        let is_computing = self.cpu_time > before + self.wall / 50;
        !is_computing || elapsed > self.wall * MAX_WALL_FACTOR
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn deadline() -> Deadline {
        Deadline::new(&Limits {
            wall: Duration::from_millis(1),
            ..Limits::default()
        })
    }

    #[test]
    fn an_idle_process_gets_no_extension() {
        let mut deadline = deadline();
        assert!(!deadline.has_expired(Duration::from_millis(1), u32::MAX));
        assert!(deadline.has_expired(Duration::from_millis(2), u32::MAX));
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn a_busy_process_gets_a_limited_extension() {
        let our_pid = std::process::id();
        let busy = Instant::now();
        while usage::cpu_time(our_pid).unwrap() < Duration::from_millis(20) {
            assert!(busy.elapsed() < Duration::from_secs(60));
        }
        assert!(!deadline().has_expired(Duration::from_millis(2), our_pid));
        assert!(deadline().has_expired(Duration::from_millis(11), our_pid));
    }
}
