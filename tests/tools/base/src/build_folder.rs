//! The directory that `cargo lab` builds in, and the lock on it.
//!
//! Cargo can't tell apart two clones that share a build directory, and it only runs one build at a
//! time in a directory. We therefore give each workbook a directory that neither an editor nor a
//! plain `cargo test` uses: `lab/KEY`, inside the user's target directory.

use crate::error::Error;
use crate::stamp;
use std::fs::{self, File, TryLockError};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::{Duration, SystemTime};

/// The cargo profile for the tools and the labs' tests. The alias in `.cargo/config.toml` uses it
/// for `lab` itself, too.
pub const PROFILE: &str = "runner";

/// The file that a command locks while it builds.
const LOCK_FILE: &str = "turn";

/// The file that describes the last command to take the lock.
const HOLDER_FILE: &str = "builder";

/// The file with the path of the workbook that owns the directory.
const OWNER_FILE: &str = "workbook";

/// How far a file's time can be from the clock, on the coarsest file systems.
const FILE_TIME_PRECISION: Duration = Duration::from_secs(2);

/// Returns the build directory of the workbook at `root`.
pub fn for_workbook(root: &Path) -> PathBuf {
    target_dir(root).join("lab").join(key(root))
}

/// Returns the build directory for the book and its diagrams. It's separate so that the learner's
/// tests don't have to wait for cargo's lock while the book compiles.
pub fn for_book(root: &Path) -> PathBuf {
    for_workbook(root).join("book")
}

/// Returns the subdirectories that cargo created in `dir` because the user set `build.target`. Each
/// is named after a target triple.
pub fn platforms(dir: &Path) -> Vec<PathBuf> {
    // Our own subdirectories either have no hyphen in their name or don't contain a profile.
    let is_platform = |entry: &fs::DirEntry| {
        entry.file_name().to_string_lossy().contains('-') && entry.path().join(PROFILE).is_dir()
    };
    let entries = fs::read_dir(dir).into_iter().flatten().flatten();
    entries
        .filter(is_platform)
        .map(|entry| entry.path())
        .collect()
}

/// Returns where cargo puts the executables that it builds in `dir`. That's `PLATFORM/PROFILE` if
/// the running program is in such a directory, and `PROFILE` otherwise.
pub fn programs(dir: &Path) -> PathBuf {
    let program = std::env::current_exe().unwrap_or_default();
    let own_platform = program.ancestors().nth(2).and_then(Path::file_name);
    platforms(dir)
        .into_iter()
        .find(|platform| platform.file_name() == own_platform)
        .unwrap_or_else(|| dir.to_path_buf())
        .join(PROFILE)
}

/// Returns the name of the build directory for the workbook at `root`, which is a hash of its path.
pub fn key(root: &Path) -> String {
    let canonical = fs::canonicalize(root).unwrap_or_else(|_| root.to_path_buf());
    let mut hasher = DefaultHasher::new();
    canonical.hash(&mut hasher);
    format!("{:016x}", hasher.finish())
}

/// Returns the user's target directory. The environment or any cargo config can set it, so we
/// usually work it out from the path of the running program.
fn target_dir(root: &Path) -> PathBuf {
    let from_env = std::env::var_os("CARGO_TARGET_DIR").map(PathBuf::from);
    let program = std::env::current_exe().unwrap_or_default();
    // A program is at most two levels (`PLATFORM/PROFILE`) below the lock file of its build.
    let ancestor_with = |lock: &str| {
        program
            .ancestors()
            .skip(1)
            .take(3)
            .find(|dir| dir.join(lock).is_file())
    };

    // The programs that `lab` builds are below our lock, but `lab` itself is next to cargo's.
    let from_our_lock = ancestor_with(LOCK_FILE).and_then(|dir| {
        dir.ancestors()
            .find(|parent| parent.ends_with("lab"))?
            .parent()
    });
    let from_program = from_our_lock.or_else(|| ancestor_with(".cargo-lock")?.parent());

    match (from_env, from_program) {
        (Some(from_env), _) if from_env.is_absolute() => from_env,
        (_, Some(from_program)) => from_program.to_path_buf(),
        _ => root.join("target"),
    }
}

/// Records that the workbook at `root` owns `dir`, and deletes the build directories of workbooks
/// that were moved or deleted.
pub fn claim(dir: &Path, root: &Path) {
    let others = dir.parent().and_then(|parent| fs::read_dir(parent).ok());
    for other in others.into_iter().flatten().flatten() {
        let owner = fs::read_to_string(other.path().join(OWNER_FILE));
        if owner.is_ok_and(|owner| !Path::new(&owner).is_dir()) {
            // A failure only wastes disk space.
            let _ = fs::remove_dir_all(other.path());
        }
    }

    let _ = fs::write(dir.join(OWNER_FILE), root.display().to_string());
}

/// The lock on a build directory. It's released when this is dropped or the process exits.
pub struct BuildLock {
    _lock: Option<File>,
}

/// Waits for the lock on `dir`, and tells the user which command is in the way. Returns `None` if
/// `cancel` is set while we wait.
pub fn lock(dir: &Path, cancel: &AtomicBool) -> Result<Option<BuildLock>, Error> {
    let lock = open_lock_file(dir)?;
    let mut has_printed = false;
    let lock = loop {
        match lock.try_lock() {
            Ok(()) => break Some(lock),
            Err(TryLockError::WouldBlock) if cancel.load(Ordering::Relaxed) => return Ok(None),
            Err(TryLockError::WouldBlock) => {
                if !std::mem::replace(&mut has_printed, true) {
                    eprintln!("waiting for {}, which is compiling …", holder(dir));
                }
                thread::sleep(Duration::from_millis(20));
            }
            // Some file systems don't support locks. Cargo goes ahead without one there, too.
            Err(TryLockError::Error(_)) => break None,
        }
    };

    reset_future_times(dir);
    // This file only improves messages and build times, so a failure is harmless.
    let _ = fs::write(dir.join(HOLDER_FILE), describe_this_command());
    Ok(Some(BuildLock { _lock: lock }))
}

/// If the clock was set back since the last build, sets the times in `dir` that are now in the
/// future to a moment ago. Otherwise cargo would take every file that we write for an old one.
fn reset_future_times(dir: &Path) {
    let now = SystemTime::now();
    let is_in_future = |time: Option<SystemTime>| time > Some(now + FILE_TIME_PRECISION);
    let last_build = stamp::file(&dir.join(HOLDER_FILE));
    if !last_build.iter().any(|(_, _, time)| is_in_future(*time)) {
        return;
    }

    // A file that we write next can get a time from before `now`, and it still has to look newer.
    let past = now - FILE_TIME_PRECISION;
    for (path, _, time) in stamp::all_below(dir) {
        if is_in_future(time) {
            // This fails for a program that's running, which cargo doesn't compare anything with.
            let file = File::options().append(true).open(&path);
            let _ = file.and_then(|file| file.set_modified(past));
        }
    }
}

/// Describes the command that's building in `dir`, or returns `None` if the lock is free.
pub fn builder(dir: &Path) -> Option<String> {
    let lock = File::open(dir.join(LOCK_FILE)).ok()?;
    let is_taken = matches!(lock.try_lock(), Err(TryLockError::WouldBlock));
    is_taken.then(|| holder(dir))
}

fn open_lock_file(dir: &Path) -> Result<File, Error> {
    fs::create_dir_all(dir).map_err(Error::file("create", dir))?;
    let path = dir.join(LOCK_FILE);
    let mut options = File::options();
    options.create(true).truncate(false).write(true);
    options.open(&path).map_err(Error::file("open", &path))
}

fn describe_this_command() -> String {
    let words: Vec<String> = std::env::args().skip(1).collect();
    let line = format!("cargo lab {}", words.join(" "));
    format!("`{}` (process {})", line.trim_end(), std::process::id())
}

fn holder(dir: &Path) -> String {
    let name = fs::read_to_string(dir.join(HOLDER_FILE)).unwrap_or_default();
    if name.is_empty() {
        "another `cargo lab`".to_string()
    } else {
        name
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_written_right_after_a_reset_is_newer_than_the_last_build() {
        let dir = std::env::temp_dir().join(format!("future-build-{}", std::process::id()));
        fs::create_dir_all(&dir).unwrap();
        let built = File::create(dir.join(HOLDER_FILE)).unwrap();
        let future = SystemTime::now() + Duration::from_secs(7200);
        built.set_modified(future).unwrap();

        reset_future_times(&dir);

        // The file system's clock may lag behind ours, or round down to the second.
        let next_write = SystemTime::now() - Duration::from_secs(1);
        assert!(built.metadata().unwrap().modified().unwrap() < next_write);
        fs::remove_dir_all(dir).unwrap();
    }
}
