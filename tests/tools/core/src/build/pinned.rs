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

/// The subdirectory of a build directory that has the copies.
const PINNED_DIR: &str = "pinned";

const IN_USE_FILE: &str = "in-use";

/// A private copy of a program that cargo built. It's deleted on drop.
pub struct PinnedProgram {
    path: PathBuf,
    original: PathBuf,
    _in_use: Claim,
}

impl PinnedProgram {
    /// Copies `original` to a new directory below `build_dir`. Also deletes the copies that killed
    /// processes left there.
    pub(super) fn new(original: &Path, build_dir: &Path) -> Result<PinnedProgram, Error> {
        let parent = build_dir.join(PINNED_DIR);
        // Without this lock, another process could take our directory for an abandoned one before
        // we've claimed it.
        let lock = durable::lock(&parent)?;
        remove_abandoned(&parent);
        let dir = temporary::unique_path(&parent);
        fs::create_dir(&dir).map_err(Error::file("create", &dir))?;
        let pinned = PinnedProgram {
            path: dir.join(original.file_name().unwrap_or_default()),
            original: original.into(),
            _in_use: durable::claim(&dir.join(IN_USE_FILE)),
        };
        drop(lock);

        copy_executable(original, &pinned.path).map_err(Error::file("copy", original))?;
        // Microsoft's linker puts the line numbers for a backtrace in this file.
        let symbols = original.with_extension("pdb");
        if symbols.is_file() {
            fs::copy(&symbols, pinned.path.with_extension("pdb"))
                .map_err(Error::file("copy", &symbols))?;
        }
        Ok(pinned)
    }

    /// Returns the path of the copy, which is only valid until `self` is dropped.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Returns the path of cargo's own file, which the next build of that target replaces.
    pub fn original(&self) -> &Path {
        &self.original
    }
}

impl Drop for PinnedProgram {
    fn drop(&mut self) {
        // If this fails, the next build deletes the directory as an abandoned one.
        let _ = self.path.parent().map(fs::remove_dir_all);
    }
}

fn remove_abandoned(parent: &Path) {
    for entry in fs::read_dir(parent).into_iter().flatten().flatten() {
        let dir = entry.path();
        if let Claim::Mine(_) = durable::claim(&dir.join(IN_USE_FILE)) {
            // A failure only wastes disk space until the next build tries again.
            let _ = fs::remove_dir_all(dir);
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
        let abandoned = build_dir.join(PINNED_DIR).join("lab-1-0-0");
        fs::create_dir_all(&abandoned).unwrap();
        fs::write(abandoned.join(IN_USE_FILE), "").unwrap();

        let pinned = PinnedProgram::new(&compile(&build_dir, "program"), &build_dir).unwrap();
        assert!(!abandoned.exists());

        let dir = pinned.path().parent().unwrap().to_owned();
        drop(pinned);
        assert!(!dir.exists());
    }
}
