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

/// The folder for the workbook at `root`.
pub fn of(root: &Path) -> PathBuf {
    chosen(root).join("lab").join(key(root))
}

/// The folder for all that the book and its pictures need. Cargo locks the folder that it builds in, so a learner's tests would
/// wait if it were theirs.
pub fn of_book(root: &Path) -> PathBuf {
    of(root).join("book")
}

/// The folders in `folder` that cargo has made for a `build.target` of the user's settings. Each is named after its platform.
pub fn platforms(folder: &Path) -> Vec<PathBuf> {
    // The runner's own subfolders have names of one word, or no profile's folder.
    let is_platform = |entry: &fs::DirEntry| {
        entry.file_name().to_string_lossy().contains('-') && entry.path().join(PROFILE).is_dir()
    };
    let entries = fs::read_dir(folder).into_iter().flatten().flatten();
    entries.filter(is_platform).map(|it| it.path()).collect()
}

/// Where cargo puts the programs that it builds in `folder`: `PLATFORM/PROFILE` if this program lies in such a folder, or `PROFILE`.
pub fn programs(folder: &Path) -> PathBuf {
    let program = std::env::current_exe().unwrap_or_default();
    let own_platform = program.ancestors().nth(2).and_then(Path::file_name);
    platforms(folder)
        .into_iter()
        .find(|platform| platform.file_name() == own_platform)
        .unwrap_or_else(|| folder.to_path_buf())
        .join(PROFILE)
}

/// The name of the folder for the workbook at `root`.
pub fn key(root: &Path) -> String {
    let place = fs::canonicalize(root).unwrap_or_else(|_| root.to_path_buf());
    let mut hasher = DefaultHasher::new();
    place.hash(&mut hasher);
    format!("{:016x}", hasher.finish())
}

/// The user's target folder. The environment or a cargo config at any level can name it, so this program's own path tells it.
fn chosen(root: &Path) -> PathBuf {
    let named = std::env::var_os("CARGO_TARGET_DIR").map(PathBuf::from);
    let program = std::env::current_exe().unwrap_or_default();
    // The program's folder is `PROFILE` or `PLATFORM/PROFILE`, in the folder that has the lock file.
    let above = |lock: &str| {
        program
            .ancestors()
            .skip(1)
            .take(3)
            .find(|folder| folder.join(lock).is_file())
    };
    let behind_the_door =
        above(TURN).and_then(|folder| folder.ancestors().find(|it| it.ends_with("lab"))?.parent());
    let target = behind_the_door.or_else(|| above(".cargo-lock")?.parent());
    match (named, target) {
        (Some(named), _) if named.is_absolute() => named,
        (_, Some(target)) => target.to_path_buf(),
        _ => root.join("target"),
    }
}

/// The file that a command locks while it builds.
const TURN: &str = "turn";

/// Records which workbook owns the folder, and removes the folders of workbooks that were moved or deleted.
pub fn begin(folder: &Path, root: &Path) {
    let others = folder.parent().and_then(|all| fs::read_dir(all).ok());
    for other in others.into_iter().flatten().flatten() {
        let place = fs::read_to_string(other.path().join(OWNER));
        if place.is_ok_and(|place| !Path::new(&place).is_dir()) {
            // What stays costs space only.
            let _ = fs::remove_dir_all(other.path());
        }
    }
    let _ = fs::write(folder.join(OWNER), root.display().to_string());
}

/// The file that names the workbook.
const OWNER: &str = "workbook";

/// The lock of a build folder. It is released when it is dropped, or when the process ends.
pub struct BuildLock {
    _lock: Option<File>,
}

/// Waits for the folder's lock, and prints which command holds it. Returns `None` if `cancel` is set first.
pub fn lock(folder: &Path, cancel: &AtomicBool) -> Result<Option<BuildLock>, Error> {
    let lock = open(folder)?;
    let mut has_told = false;
    let lock = loop {
        match lock.try_lock() {
            Ok(()) => break Some(lock),
            Err(TryLockError::WouldBlock) if cancel.load(Ordering::Relaxed) => return Ok(None),
            Err(TryLockError::WouldBlock) => {
                if !std::mem::replace(&mut has_told, true) {
                    eprintln!("waiting for {}, which is compiling …", holder(folder));
                }
                thread::sleep(Duration::from_millis(20));
            }
            // Some file systems know no locks; cargo then goes without, too.
            Err(TryLockError::Error(_)) => break None,
        }
    };
    // Only a person reads it.
    let _ = fs::write(folder.join("builder"), own_name());
    Ok(Some(BuildLock { _lock: lock }))
}

/// Which other command is building there, if one is.
pub fn builder(folder: &Path) -> Option<String> {
    let lock = File::open(folder.join(TURN)).ok()?;
    let is_taken = matches!(lock.try_lock(), Err(TryLockError::WouldBlock));
    is_taken.then(|| holder(folder))
}

fn open(folder: &Path) -> Result<File, Error> {
    fs::create_dir_all(folder).map_err(Error::file("create", folder))?;
    let path = folder.join(TURN);
    let mut options = File::options();
    options.create(true).truncate(false).write(true);
    options.open(&path).map_err(Error::file("open", &path))
}

fn own_name() -> String {
    let words: Vec<String> = std::env::args().skip(1).collect();
    let line = format!("cargo lab {}", words.join(" "));
    format!("`{}` (process {})", line.trim_end(), std::process::id())
}

fn holder(folder: &Path) -> String {
    let name = fs::read_to_string(folder.join("builder")).unwrap_or_default();
    match name.is_empty() {
        true => "another `cargo lab`".to_string(),
        false => name,
    }
}
