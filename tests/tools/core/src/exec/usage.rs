//! Measures the CPU time and the memory of a process together with its descendants, such as a
//! program in a sandbox or a compiler's linker. It reads `/proc`, so it only works on Linux.

use std::fs;
use std::time::Duration;

/// Returns the CPU time used so far, or `None` if we can't find the process.
pub fn cpu_time(root: u32) -> Option<Duration> {
    let ticks: u64 = process_tree(root)?
        .iter()
        .map(|process| process.ticks)
        .sum();
    // Since Linux 2.6, a tick in `/proc` is a hundredth of a second.
    Some(Duration::from_millis(ticks * 10))
}

/// Returns how much memory the processes have written to, whether it's in RAM or swapped out.
/// Address space that's only reserved doesn't count, and neither do mapped files.
pub fn memory_bytes(root: u32) -> Option<u64> {
    let processes = process_tree(root)?;
    Some(processes.iter().map(Process::memory_kib).sum::<u64>() << 10)
}

/// Returns the process `root` and all its descendants.
fn process_tree(root: u32) -> Option<Vec<Process>> {
    let all: Vec<Process> = fs::read_dir("/proc")
        .ok()?
        .flatten()
        .filter_map(|entry| Process::read(entry.file_name().to_str()?.parse().ok()?))
        .collect();

    let mut tree = Vec::new();
    let mut unvisited = vec![all.iter().find(|process| process.id == root)?];
    while let Some(process) = unvisited.pop() {
        tree.push(*process);
        unvisited.extend(all.iter().filter(|child| child.parent == process.id));
    }
    Some(tree)
}

#[derive(Clone, Copy)]
struct Process {
    id: u32,
    parent: u32,
    /// CPU time in user mode plus kernel mode (`utime` and `stime` in `/proc/PID/stat`).
    ticks: u64,
}

impl Process {
    fn read(id: u32) -> Option<Process> {
        // These indexes count from the field after the name.
        const PARENT: usize = 1;
        const UTIME: usize = 11;
        const STIME: usize = 12;

        let stat = fs::read_to_string(format!("/proc/{id}/stat")).ok()?;
        // The second field is the name, which may contain anything but ends at the last `)`.
        let fields: Vec<&str> = stat.rsplit(") ").next()?.split(' ').collect();
        let number = |index: usize| fields.get(index)?.parse::<u64>().ok();
        Some(Process {
            id,
            parent: u32::try_from(number(PARENT)?).ok()?,
            ticks: number(UTIME)? + number(STIME)?,
        })
    }

    /// Returns 0 if the process has exited in the meantime.
    fn memory_kib(&self) -> u64 {
        let status = fs::read_to_string(format!("/proc/{}/status", self.id)).unwrap_or_default();
        status
            .lines()
            .filter_map(|line| line.split_once(':'))
            .filter(|(name, _)| ["RssAnon", "VmSwap"].contains(name))
            .filter_map(|(_, size)| size.trim().strip_suffix(" kB")?.parse::<u64>().ok())
            .sum()
    }
}
