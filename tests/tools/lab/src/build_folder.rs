//! The runner's own build folder for this workbook, and its lock.
//!
//! Cargo cannot distinguish two clones that build into one folder, and it allows only one build at a time in a folder. So each
//! workbook has its own folder, which no editor and no plain `cargo test` uses. The folder is inside the user's target folder.

use crate::error::Error;
use std::fs::{self, File, TryLockError};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::Duration;

/// The profile of all that is built there, and of the runner itself, by the alias in `.cargo/config.toml`.
pub const PROFILE: &str = "runner";

/// The file that a command locks while it builds.
const LOCK_FILE: &str = "turn";

/// The file that describes the last command to take the lock.
const HOLDER_FILE: &str = "builder";

/// The file with the path of the workbook that owns the directory.
const OWNER_FILE: &str = "workbook";

/// The folder for the workbook at `root`.
pub fn of(root: &Path) -> PathBuf {
    target_dir(root).join("lab").join(key(root))
}

/// The folder for all that the book and its pictures need. Cargo locks the folder that it builds in, so a learner's tests would
/// wait if it were theirs.
pub fn of_book(root: &Path) -> PathBuf {
    of(root).join("book")
}

/// The folders in `dir` that cargo has made for a `build.target` of the user's settings. Each is named after its platform.
pub fn platforms(dir: &Path) -> Vec<PathBuf> {
    // The runner's own subfolders have names of one word, or no profile's folder.
    let is_platform = |entry: &fs::DirEntry| {
        entry.file_name().to_string_lossy().contains('-') && entry.path().join(PROFILE).is_dir()
    };
    let entries = fs::read_dir(dir).into_iter().flatten().flatten();
    entries
        .filter(is_platform)
        .map(|entry| entry.path())
        .collect()
}

/// Where cargo puts the programs that it builds in `dir`: `PLATFORM/PROFILE` if this program lies in such a folder, or `PROFILE`.
pub fn programs(dir: &Path) -> PathBuf {
    let program = std::env::current_exe().unwrap_or_default();
    let own_platform = program.ancestors().nth(2).and_then(Path::file_name);
    platforms(dir)
        .into_iter()
        .find(|platform| platform.file_name() == own_platform)
        .unwrap_or_else(|| dir.to_path_buf())
        .join(PROFILE)
}

/// The name of the folder for the workbook at `root`.
pub fn key(root: &Path) -> String {
    let canonical = fs::canonicalize(root).unwrap_or_else(|_| root.to_path_buf());
    let mut hasher = DefaultHasher::new();
    canonical.hash(&mut hasher);
    format!("{:016x}", hasher.finish())
}

/// The user's target folder. The environment or a cargo config at any level can name it, so this program's own path tells it.
fn target_dir(root: &Path) -> PathBuf {
    let from_env = std::env::var_os("CARGO_TARGET_DIR").map(PathBuf::from);
    let program = std::env::current_exe().unwrap_or_default();
    // The program's folder is `PROFILE` or `PLATFORM/PROFILE`, in the folder that has the lock file.
    let ancestor_with = |lock: &str| {
        program
            .ancestors()
            .skip(1)
            .take(3)
            .find(|dir| dir.join(lock).is_file())
    };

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

/// Records which workbook owns the folder, and removes the folders of workbooks that were moved or deleted.
pub fn begin(dir: &Path, root: &Path) {
    let others = dir.parent().and_then(|parent| fs::read_dir(parent).ok());
    for other in others.into_iter().flatten().flatten() {
        let owner = fs::read_to_string(other.path().join(OWNER_FILE));
        if owner.is_ok_and(|owner| !Path::new(&owner).is_dir()) {
            // What stays costs space only.
            let _ = fs::remove_dir_all(other.path());
        }
    }

    let _ = fs::write(dir.join(OWNER_FILE), root.display().to_string());
}

/// The lock of a build folder. It is released when it is dropped, or when the process ends.
pub struct BuildLock {
    _lock: Option<File>,
}

/// Waits for the folder's lock, and prints which command holds it. Returns `None` if `cancel` is set first.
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
            // Some file systems know no locks; cargo then goes without, too.
            Err(TryLockError::Error(_)) => break None,
        }
    };

    // Only a person reads it.
    let _ = fs::write(dir.join(HOLDER_FILE), describe_this_command());
    Ok(Some(BuildLock { _lock: lock }))
}

/// Which other command is building there, if one is.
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
