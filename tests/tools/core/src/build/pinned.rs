//! Copies test programs out of cargo's directories, so that a later build can't change or delete one
//! while we still need it.
//!
//! Cargo may empty a program's directory before it compiles the program again. A hard link in
//! another directory wouldn't be enough either, because some linkers, such as mold, write over the
//! old file. Each program therefore gets a copy, in a directory of its own:
//!
//! ```text
//! pinned/lab-PID-…/s1_table-HASH   the copy, under the name that cargo gave it
//! pinned/lab-PID-…/in-use          locked for as long as a process needs the copy
//! ```

use crate::exec::temporary;
use crate::workbook::durable::{self, Claim};
use lab_base::error::Error;
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};

const IN_USE_FILE: &str = "in-use";

/// Returns the directory below `build_dir` that has the copies.
pub fn dir(build_dir: &Path) -> PathBuf {
    build_dir.join("pinned")
}

/// A copy of a program that cargo built. No build touches it while this value exists.
pub struct PinnedProgram {
    path: PathBuf,
    /// Holds a shared lock. It's only `None` while we're being dropped.
    in_use: Option<File>,
    is_kept: AtomicBool,
}

impl PinnedProgram {
    /// Copies `original` to a new directory below `build_dir`, which is deleted on drop. Also deletes
    /// the copies that no process uses anymore.
    pub(super) fn new(original: &Path, build_dir: &Path) -> Result<PinnedProgram, Error> {
        let parent = dir(build_dir);
        // Without this lock, another process could delete our directory before it's marked as used.
        let lock = durable::lock(&parent)?;
        remove_unused(&parent);
        let own_dir = temporary::unique_path(&parent);
        fs::create_dir(&own_dir).map_err(Error::file("create", &own_dir))?;
        let pinned = Self::mark_as_used(own_dir.join(original.file_name().unwrap_or_default()))?;
        drop(lock);

        copy_executable(original, &pinned.path).map_err(Error::file("create", &pinned.path))?;
        // Microsoft's linker puts the line numbers for a backtrace in this file.
        let symbols = original.with_extension("pdb");
        if symbols.is_file() {
            let copy = pinned.path.with_extension("pdb");
            fs::copy(&symbols, &copy).map_err(Error::file("create", &copy))?;
        }
        Ok(pinned)
    }

    /// Lets the copy outlive this value, so that another process can [`reopen`](Self::reopen) it.
    /// A later build deletes it, unless it's in use at that moment.
    pub fn keep(&self) {
        self.is_kept.store(true, Ordering::Relaxed);
    }

    /// Pins a copy that was [kept](Self::keep) at `path`. Returns `None` if it's no longer there.
    pub fn reopen(path: PathBuf, build_dir: &Path) -> Result<Option<PinnedProgram>, Error> {
        let parent = dir(build_dir);
        let _lock = durable::lock(&parent)?;
        if !path.starts_with(&parent) || !path.is_file() {
            return Ok(None);
        }

        let pinned = Self::mark_as_used(path)?;
        pinned.keep();
        Ok(Some(pinned))
    }

    fn mark_as_used(path: PathBuf) -> Result<PinnedProgram, Error> {
        let marker = path.with_file_name(IN_USE_FILE);
        // On NFS, a shared lock needs a file that's open for reading.
        let mut options = File::options();
        options.create(true).truncate(false).read(true).write(true);
        let in_use = options
            .open(&marker)
            .map_err(Error::file("open", &marker))?;
        // If the file system doesn't support locks, `remove_unused` leaves every copy alone.
        let _ = in_use.lock_shared();

        Ok(PinnedProgram {
            path,
            in_use: Some(in_use),
            is_kept: AtomicBool::new(false),
        })
    }

    /// Returns the path of the copy, which may be gone once `self` is dropped.
    pub fn path(&self) -> &Path {
        &self.path
    }
}

impl Drop for PinnedProgram {
    fn drop(&mut self) {
        // On NFS, we can't delete a directory while a file in it is open.
        drop(self.in_use.take());
        if !self.is_kept.load(Ordering::Relaxed) {
            // If this fails, the next build tries again.
            let _ = self.path.parent().map(fs::remove_dir_all);
        }
    }
}

/// Deletes the copies that were kept, or whose process was killed, unless they're in use.
fn remove_unused(parent: &Path) {
    for entry in fs::read_dir(parent).into_iter().flatten().flatten() {
        let is_unused = matches!(
            durable::claim(&entry.path().join(IN_USE_FILE)),
            Claim::Mine(_)
        );
        if is_unused {
            // A failure only wastes disk space until the next build tries again.
            let _ = fs::remove_dir_all(entry.path());
        }
    }
}

/// Copies a program, and returns once the copy can be started.
fn copy_executable(from: &Path, to: &Path) -> io::Result<()> {
    let mut original = File::open(from)?;
    let mut copy = File::create_new(to)?;
    io::copy(&mut original, &mut copy)?;
    copy.set_permissions(original.metadata()?.permissions())?;

    // Linux won't start a file that's open for writing, and a child that another thread is spawning
    // right now has inherited our handle. That child shares the handle's lock, so we can wait for
    // it. Some file systems don't support locks.
    if copy.lock().is_ok() {
        drop(copy);
        File::open(to)?.lock_shared()?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::exec::temporary::PrivateDir;

    /// Writes a program where cargo would, and returns its path.
    fn compile(build_dir: &Path, contents: &str) -> PathBuf {
        let out = build_dir.join("runner/build/toy-lab/1/out");
        fs::create_dir_all(&out).unwrap();
        fs::write(out.join("s1-1.exe"), contents).unwrap();
        out.join("s1-1.exe")
    }

    #[test]
    fn a_copy_survives_whatever_the_next_build_does() {
        let temp = PrivateDir::new().unwrap();
        let build_dir = temp.join("build");
        let old = PinnedProgram::new(&compile(&build_dir, "old"), &build_dir).unwrap();

        // The linker writes over the file, and later cargo deletes all of its output.
        let new = PinnedProgram::new(&compile(&build_dir, "new"), &build_dir).unwrap();
        fs::remove_dir_all(build_dir.join("runner")).unwrap();

        assert_eq!(fs::read_to_string(old.path()).unwrap(), "old");
        assert_eq!(fs::read_to_string(new.path()).unwrap(), "new");
    }

    #[test]
    fn the_symbols_stay_next_to_the_program_under_their_name() {
        let temp = PrivateDir::new().unwrap();
        let build_dir = temp.join("build");
        let original = compile(&build_dir, "program");
        fs::write(original.with_file_name("s1-1.pdb"), "symbols").unwrap();

        let pinned = PinnedProgram::new(&original, &build_dir).unwrap();

        let symbols = pinned.path().with_file_name("s1-1.pdb");
        assert_eq!(fs::read_to_string(symbols).unwrap(), "symbols");
    }

    #[test]
    fn no_copy_stays_behind_even_if_its_process_was_killed() {
        let temp = PrivateDir::new().unwrap();
        let build_dir = temp.join("build");
        let abandoned = dir(&build_dir).join("lab-1-0-0");
        fs::create_dir_all(&abandoned).unwrap();
        fs::write(abandoned.join(IN_USE_FILE), "").unwrap();

        let pinned = PinnedProgram::new(&compile(&build_dir, "program"), &build_dir).unwrap();
        assert!(!abandoned.exists());

        let own_dir = pinned.path().parent().unwrap().to_owned();
        drop(pinned);
        assert!(!own_dir.exists());
    }

    #[test]
    fn a_kept_copy_can_be_reopened_and_then_survives_a_build() {
        let temp = PrivateDir::new().unwrap();
        let build_dir = temp.join("build");
        let first = PinnedProgram::new(&compile(&build_dir, "old"), &build_dir).unwrap();
        first.keep();
        let path = first.path().to_owned();
        drop(first);

        let reopened = PinnedProgram::reopen(path.clone(), &build_dir).unwrap();
        let original = compile(&build_dir, "new");
        PinnedProgram::new(&original, &build_dir).unwrap();

        assert_eq!(reopened.as_ref().map(PinnedProgram::path), Some(&*path));
        assert_eq!(fs::read_to_string(path).unwrap(), "old");
        // An older release stored the path of cargo's own file.
        assert!(
            PinnedProgram::reopen(original, &build_dir)
                .unwrap()
                .is_none()
        );
    }

    /// Without the wait in `copy_executable`, a few starts in a hundred fail.
    #[cfg(target_os = "linux")]
    #[test]
    fn a_copy_starts_while_other_threads_spawn_processes() {
        let temp = PrivateDir::new().unwrap();
        let build_dir = temp.join("build");
        let copy_and_start = || {
            for _ in 0..100 {
                let pinned = PinnedProgram::new(Path::new("/bin/sh"), &build_dir).unwrap();
                let mut shell = std::process::Command::new(pinned.path());
                assert!(shell.args(["-c", "exit"]).status().unwrap().success());
            }
        };
        std::thread::scope(|scope| {
            for _ in 0..4 {
                scope.spawn(copy_and_start);
            }
        });
    }
}
