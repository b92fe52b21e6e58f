//! Recognizes builds that failed because of the machine, and says what to do about it.

use std::path::Path;
use std::process::Command;

/// A reason for a failed build that has nothing to do with the code.
#[derive(Debug, PartialEq, Eq)]
pub struct Fault {
    /// What went wrong, usually as a line of cargo's output.
    pub cause: String,
    /// What to do, in words that can follow "To continue,".
    pub advice: &'static str,
}

/// How rustc reports that the linker started and then failed.
pub const LINK_FAILED: &str = "error: linking with `";

const FREE_SPACE: &str = "free up some space on that disk";
const FETCH: &str = "go online and run `cargo fetch` in the workbook's top directory";

/// Error texts that the code can't cause, each with advice. The first match counts.
const KNOWN_ERRORS: [(&str, &str); 12] = [
    ("No space left on device", FREE_SPACE),
    ("Disk quota exceeded", FREE_SPACE),
    ("Read-only file system", "make it writable"),
    (
        "couldn't create a temp dir",
        "set TMPDIR to a writable directory",
    ),
    (
        "linker `",
        "install a C linker (`cargo lab doctor` says how)",
    ),
    (
        "Too many open files",
        "raise the limit with `ulimit -n 4096`",
    ),
    (
        "can't find crate for `std`",
        "reinstall the toolchain or unset CARGO_BUILD_TARGET",
    ),
    ("Cannot allocate memory", "close some other programs"),
    ("failed to download", FETCH),
    ("download of ", FETCH),
    ("--offline", FETCH),
    ("offline mode", FETCH),
];

/// With less free space than this, we blame the disk for a failed link. The disk isn't quite full
/// by the time we look, because the linker's unfinished output has been deleted.
const MIN_MIB_TO_LINK: u64 = 100;

/// Looks for a problem with the machine in the `output` of a failed build into `directory`.
pub fn fault(output: &str, directory: &Path) -> Option<Fault> {
    let known = KNOWN_ERRORS.iter().find_map(|&(text, advice)| {
        let cause = output.lines().find(|line| line.contains(text))?;
        Some(Fault {
            cause: cause.trim().to_string(),
            advice,
        })
    });
    if known.is_some() || !output.contains(LINK_FAILED) {
        return known;
    }

    // A linker that maps its output into memory dies with "Bus error" when the disk fills up.
    let free = free_mib_if_low(directory)?;
    Some(Fault {
        cause: format!("the linker failed, and the disk has only {free} MiB free"),
        advice: FREE_SPACE,
    })
}

/// Returns advice for a failed build into `directory` whose output we can't search, because it went
/// straight to the terminal.
pub fn advice_after_build(directory: &Path) -> String {
    match free_mib_if_low(directory) {
        Some(free) => format!("The disk has only {free} MiB free, so free up some space"),
        None => format!("If a download failed, {FETCH}"),
    }
}

fn free_mib_if_low(directory: &Path) -> Option<u64> {
    free_mib(directory).filter(|&free| free < MIN_MIB_TO_LINK)
}

/// Returns the free disk space at `directory`, or `None` if we can't tell.
#[cfg(unix)]
pub fn free_mib(directory: &Path) -> Option<u64> {
    let output = Command::new("df").arg("-Pk").arg(directory).output().ok()?;
    let table = String::from_utf8_lossy(&output.stdout);
    // POSIX fixes the format of `-P`: name, size, used, available, percentage, mount point. Both the
    // name and the mount point can contain spaces, so we count from the percentage.
    let fields: Vec<&str> = table.lines().nth(1)?.split_whitespace().collect();
    let [available_kib, _] = fields
        .array_windows()
        .find(|[_, next]| next.ends_with('%'))?;
    available_kib.parse::<u64>().ok().map(|kib| kib / 1024)
}

/// Returns the free disk space at `directory`, or `None` if we can't tell.
#[cfg(windows)]
pub fn free_mib(directory: &Path) -> Option<u64> {
    let listing = Command::new("cmd")
        .args(["/d", "/c", "dir", "/-c"])
        .env_remove("DIRCMD")
        .current_dir(directory)
        .output()
        .ok()?;
    // The words depend on the system's language, but the last number is always the free bytes.
    let bytes: u64 = String::from_utf8_lossy(&listing.stdout)
        .split_whitespace()
        .rev()
        .find_map(|word| word.parse().ok())?;
    Some(bytes >> 20)
}
