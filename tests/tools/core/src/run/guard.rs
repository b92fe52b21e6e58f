//! The guard: a process that supervises each program that the runner starts, and cleans up after it.
//!
//! A killed runner cannot clean up, so the guard does. When the runner is gone, the guard kills the program and its descendants,
//! and removes the temporary folders. On Linux this includes processes in another session, because orphans become children of the
//! guard.

use crate::run::launcher::Limits;
use crate::run::process::{self, End, classify_exit, kill_group_by_id, own_group};
use crate::run::usage;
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

/// What the runner writes to the guard's input to stop the program. If the input ends without it, the runner is gone.
pub const STOP: [u8; 1] = *b"s";

/// How often the limits are looked at.
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// How often the memory is measured, which means reading a file for each process on the machine.
const MEMORY_POLL_INTERVAL: Duration = Duration::from_millis(200);

/// What the guard watches and cleans up.
#[derive(Default)]
pub struct Guard<'a> {
    pub limits: Option<&'a Limits>,
    /// The memory that the program and its descendants may use together. Only Linux enforces it.
    pub max_memory_bytes: Option<u64>,
    /// Where the program writes its output to, if that is a file.
    pub output: Option<&'a Path>,
    /// Whether the runner can send [`STOP`] on standard input.
    pub stops_on_request: bool,
    /// The prefixes of the paths to remove if the runner is gone.
    pub leftovers: &'a [PathBuf],
}

/// Why a program was ended.
#[derive(Clone, Copy)]
enum StopReason {
    Limit(End),
    Requested,
    RunnerGone,
}

impl Guard<'_> {
    /// Runs `program` to its end, to a limit, or until the runner no longer wants it. The status is that of a program that ended
    /// by itself.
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

        // Windows finds descendants only through a process that still runs.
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

    /// Waits for the program, and returns the reason if it had to be killed.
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
                    // It is a file or a folder; another guard may have been faster.
                    let _ = fs::remove_file(entry.path());
                    let _ = fs::remove_dir_all(entry.path());
                }
            }
        }
    }
}

/// Reads the runner's orders in a thread that lives as long as the process.
fn listen_for_stop() -> Receiver<StopReason> {
    let (sender, requests) = mpsc::channel();
    thread::spawn(move || {
        let mut request = [0];
        let reason = match io::stdin().read(&mut request) {
            Ok(1) if request == STOP => StopReason::Requested,
            _ => StopReason::RunnerGone,
        };
        // The program may have ended meanwhile.
        let _ = sender.send(reason);
    });
    requests
}

#[cfg(target_os = "linux")]
fn adopt_orphans() {
    use rustix::process::{getpid, set_child_subreaper};
    // Where that is refused, the process group is what can be ended.
    let _ = set_child_subreaper(Some(getpid()));
}

#[cfg(not(target_os = "linux"))]
fn adopt_orphans() {}

/// Ends every process that the program has left, wherever it moved to.
#[cfg(target_os = "linux")]
fn kill_descendants() {
    use rustix::io::Errno;
    use rustix::process::{Pid, Signal, WaitOptions, kill_process, wait};

    let start = Instant::now();
    // One that the system cannot end, because its disk does not answer, is left to the system.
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

/// The processes whose parent this one is.
#[cfg(target_os = "linux")]
fn children() -> Vec<i32> {
    let our_pid = std::process::id().to_string();
    let processes = fs::read_dir("/proc").into_iter().flatten().flatten();
    let is_child = |pid: &i32| {
        let stat = fs::read_to_string(format!("/proc/{pid}/stat")).unwrap_or_default();
        // After the name, which may hold anything, come the state and the parent.
        let fields = stat.rsplit(") ").next().unwrap_or_default();
        fields.split(' ').nth(1) == Some(&our_pid)
    };
    processes
        .filter_map(|entry| entry.file_name().to_str()?.parse().ok())
        .filter(is_child)
        .collect()
}

/// The wall-clock deadline of a process. The deadline is extended while the process uses processor time, up to its limit of
/// processor time. So a busy machine causes no timeout, but a blocked process does.
struct Deadline {
    wall: Duration,
    until: Duration,
    cpu_time: Duration,
}

/// The deadline is at most this multiple of the limit.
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

        // A fiftieth of the time is what a computing process gets among a hundred others on two processors.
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
    fn a_process_that_does_not_compute_has_had_its_time_at_the_limit() {
        let mut deadline = deadline();
        assert!(!deadline.has_expired(Duration::from_millis(1), u32::MAX));
        assert!(deadline.has_expired(Duration::from_millis(2), u32::MAX));
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn a_process_that_computes_gets_more_but_not_for_ever() {
        let our_pid = std::process::id();
        let busy = Instant::now();
        while usage::cpu_time(our_pid).unwrap() < Duration::from_millis(20) {
            assert!(busy.elapsed() < Duration::from_secs(60));
        }
        assert!(!deadline().has_expired(Duration::from_millis(2), our_pid));
        assert!(deadline().has_expired(Duration::from_millis(11), our_pid));
    }
}
