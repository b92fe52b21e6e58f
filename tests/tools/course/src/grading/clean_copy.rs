//! Gives each student a fresh copy of the workbook, in which the shared code is already compiled.
//!
//! Each grader on a machine claims its own directory:
//!
//! ```text
//! LAB-1/taken               the lock file
//! LAB-1/stages-1-3/clean/   the template, built once for each set of stages
//! LAB-1/stages-1-3/ready    the hash of the release that it was built from
//! LAB-1/now/                the current student's copy of the template
//! ```
//!
//! The template is compiled in `now` and then moved, so the paths that cargo recorded are valid in
//! every student's copy.

use super::hidden::HiddenTests;
use super::program;
use lab_base::build_folder;
use lab_base::error::Error;
use lab_core::build::pinned;
use lab_core::exec::sandbox::{self, Sandbox};
use lab_core::exec::temporary;
use lab_core::source::learner_sources::Files;
use lab_core::workbook::durable::{self, Claim};
use lab_core::workbook::stage_set::StageSet;
use lab_core::workbook::tables::read_table;
use lab_core::workbook::{Workbook, checksums};
use lab_source::contents;
use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::time::SystemTime;

pub struct CleanCopy {
    dir: PathBuf,
    /// Whether we hard-link libraries and incremental caches to the template instead of copying
    /// them. That's only safe if a student's code can't write to them, and if we don't change their
    /// owner.
    can_link: bool,
    lab: String,
    stages: StageSet,
    _lock: Option<File>,
}

/// The parts of the workbook that grading needs.
const RELEASE_PATHS: [&str; 9] = [
    "Cargo.toml",
    "Cargo.lock",
    contents::PIN,
    contents::LEGACY_PIN,
    ".cargo/config.toml",
    contents::LABS_CONFIG,
    "labs",
    "solutions",
    "tests",
];

impl CleanCopy {
    /// Claims the first directory that no other grader is using.
    pub fn claim(
        workbook: &Workbook,
        lab: &str,
        stages: &StageSet,
        sandbox: Option<&Sandbox>,
    ) -> Result<CleanCopy, Error> {
        let switches_users = sandbox.is_some_and(Sandbox::switches_users);
        let parent = if switches_users {
            // Those users can't enter the workbook or its build directory.
            let temp = temporary::dir()?;
            let temp = fs::canonicalize(&temp).map_err(Error::file("find", &temp))?;
            temp.join(format!("course-{}", build_folder::key(&workbook.root)))
        } else {
            build_folder::for_workbook(&workbook.root).join("course")
        };
        let new_copy = |name: String, claim| CleanCopy {
            dir: parent.join(name),
            can_link: sandbox.is_some() && !switches_users,
            lab: lab.to_string(),
            stages: stages.clone(),
            _lock: claim,
        };

        for number in 1.. {
            let name = format!("{lab}-{number}");
            let dir = parent.join(&name);
            fs::create_dir_all(&dir).map_err(Error::file("create", &dir))?;
            match durable::claim(&dir.join("taken")) {
                Claim::Mine(file) => return Ok(new_copy(name, Some(file))),
                Claim::Taken => {}
                // This file system doesn't support locks, so the directory may be in use.
                Claim::Unknown => break,
            }
        }

        let unlocked = new_copy(format!("{lab}-process-{}", std::process::id()), None);
        fs::create_dir_all(&unlocked.dir).map_err(Error::file("create", &unlocked.dir))?;
        Ok(unlocked)
    }

    fn student_dir(&self) -> PathBuf {
        self.dir.join("now")
    }

    pub fn workbook_dir(&self) -> PathBuf {
        self.dir.join("now/workbook")
    }

    pub fn target_dir(&self) -> PathBuf {
        self.dir.join("now/target")
    }

    pub fn temp_dir(&self) -> PathBuf {
        self.dir.join("now/tmp")
    }

    /// Returns the path of the log, which is outside the directory that a student's code can write
    /// to.
    pub fn log_path(&self) -> PathBuf {
        self.dir.join("log.txt")
    }

    /// Returns the parent of `clean` and `ready`. There's one for each set of stages, so a late
    /// submission can still use the template of an earlier assignment.
    fn cache_dir(&self) -> PathBuf {
        self.dir.join(format!("stages-{}", self.stages))
    }

    /// Returns true if the template was built from the release with this [`release_hash`].
    pub fn is_ready(&self, release: &str) -> bool {
        fs::read_to_string(self.cache_dir().join("ready")).is_ok_and(|ready| ready == release)
    }

    /// Starts a new template by copying the release into `now`. The caller may compile it, and then
    /// calls [`Self::save_as_template`].
    pub fn create(&self, workbook: &Workbook, hidden: &HiddenTests) -> Result<(), Error> {
        let cache = self.cache_dir();
        fs::create_dir_all(&cache).map_err(Error::file("create", &cache))?;
        for path in [cache.join("ready"), cache.join("clean"), self.student_dir()] {
            remove(&path)?;
        }

        let root = self.workbook_dir();
        for file in release_files(workbook)? {
            let relative = file.strip_prefix(&workbook.root).unwrap_or(&file);
            // If no hidden tests run, the student gets to read the log, so we leave their files
            // out.
            if !(hidden.is_empty() && contents::is_hidden_test(relative)) {
                copy(&file, &root.join(relative), &|_| false)?;
            }
        }

        program::add(workbook.lab(&self.lab)?, &self.stages, hidden, &root)?;
        let temp = self.temp_dir();
        fs::create_dir_all(&temp).map_err(Error::file("create", &temp))
    }

    /// Makes `now` the template for all students.
    pub fn save_as_template(&self, release: &str) -> Result<(), Error> {
        self.remove_unneeded_output()?;
        for scratch in [self.workbook_dir().join(".lab"), self.temp_dir()] {
            remove(&scratch)?;
        }

        let now = self.student_dir();
        let clean = self.cache_dir().join("clean");
        lab_base::portable::rename(&now, &clean).map_err(Error::file("keep", &now))?;
        durable::replace(&self.cache_dir().join("ready"), release.as_bytes())
    }

    /// Removes the compiled reference solution, which a student's code could include. Also removes
    /// the executables, and the incremental caches of `sim` and `node`, which students don't
    /// change.
    fn remove_unneeded_output(&self) -> Result<(), Error> {
        let library_prefix = format!("lib{}-", self.library_name()?);

        let targets = entries(&self.target_dir().join("lab"));
        for target in &targets {
            remove(&pinned::dir(target))?;
            remove(&sandbox::library_cache(target))?;
        }

        let platform_targets = targets
            .iter()
            .flat_map(|target| build_folder::platforms(target));
        for target in platform_targets.chain(targets.clone()) {
            let output = target.join(build_folder::PROFILE);
            for cache in entries(&output.join("incremental")) {
                let name = cache.file_name().unwrap_or_default().to_string_lossy();
                if name.starts_with("sim-") || name.starts_with("node-") {
                    remove(&cache)?;
                }
            }

            for file in checksums::files_below(&[output.join("build")])? {
                let name = file.file_name().unwrap_or_default().to_string_lossy();
                if name.starts_with(&library_prefix) || is_executable(&file) {
                    remove(&file)?;
                }
            }
        }
        Ok(())
    }

    fn library_name(&self) -> Result<String, Error> {
        let package = self.workbook_dir().join("tests/graded").join(&self.lab);
        let manifest = read_table(&package.join("Cargo.toml"))?;
        let name = manifest
            .get("lib")
            .and_then(|lib| lib.get("name")?.as_str());
        Ok(match name {
            Some(name) => name.to_string(),
            None => format!("{}_lab", self.lab.replace('-', "_")),
        })
    }

    fn lab_dir(&self) -> PathBuf {
        self.workbook_dir().join("labs").join(&self.lab)
    }

    /// Copies the template to `now`, for the next student.
    pub fn reset(&self) -> Result<(), Error> {
        self.clear()?;
        let should_link = |file: &Path| self.can_link && is_safe_to_link(file);
        copy(
            &self.cache_dir().join("clean"),
            &self.student_dir(),
            &should_link,
        )?;
        let temp = self.temp_dir();
        fs::create_dir_all(&temp).map_err(Error::file("create", &temp))
    }

    /// Replaces the lab's code with a student's files. Our README stays, because they may include
    /// it as documentation.
    pub fn write_submission(&self, submission: &Files) -> Result<(), Error> {
        let dir = self.lab_dir();
        for entry in entries(&dir) {
            if !entry.ends_with("README.md") {
                remove(&entry)?;
            }
        }
        for (relative, bytes) in submission {
            let path = dir.join(relative);
            let parent = path.parent().unwrap_or(&dir);
            fs::create_dir_all(parent).map_err(Error::file("create", parent))?;
            fs::write(&path, bytes).map_err(Error::file("write", &path))?;
        }
        Ok(())
    }

    /// Deletes everything that the last student left behind.
    pub fn clear(&self) -> Result<(), Error> {
        remove(&self.student_dir())
    }
}

/// Lists a directory, ignoring errors.
fn entries(dir: &Path) -> Vec<PathBuf> {
    fs::read_dir(dir)
        .into_iter()
        .flatten()
        .flatten()
        .map(|entry| entry.path())
        .collect()
}

fn release_files(workbook: &Workbook) -> Result<Vec<PathBuf>, Error> {
    let paths = RELEASE_PATHS.map(|name| workbook.root.join(name));
    let existing: Vec<PathBuf> = paths.into_iter().filter(|path| path.exists()).collect();
    checksums::files_below(&existing)
}

/// Hashes the names and contents of the release's files, together with `extra`.
pub fn release_hash(workbook: &Workbook, extra: &[&str]) -> Result<String, Error> {
    let mut listing = String::new();
    for file in release_files(workbook)? {
        let bytes = fs::read(&file).map_err(Error::file("read", &file))?;
        let name = file.strip_prefix(&workbook.root).unwrap_or(&file);
        listing.push_str(&format!(
            "{}  {}\n",
            checksums::hash_of(&bytes),
            lab_base::portable::slashed(name)
        ));
    }
    listing.push_str(&extra.join("\n"));
    Ok(checksums::hash_of(listing.as_bytes()))
}

/// Returns true if `file` is a compiled program other than a build script.
fn is_executable(file: &Path) -> bool {
    let name = file.file_stem().unwrap_or_default().to_string_lossy();
    // Executables only have an extension on Windows. The compiler writes a `.d` file next to each.
    file.extension().is_none_or(|extension| extension == "exe")
        && file.with_extension("d").is_file()
        && !name.starts_with("build_script_")
}

/// Returns true for libraries and incremental caches. The compiler replaces those instead of
/// writing into them, so it can't change the template through a hard link.
fn is_safe_to_link(file: &Path) -> bool {
    let extension = file.extension().unwrap_or_default().to_string_lossy();
    let is_library = ["rlib", "rmeta", "so"].contains(&&*extension);
    is_library || file.iter().any(|part| part == "incremental")
}

/// Copies a file or a directory tree, hard-linking the files that `should_link` accepts. Preserves
/// modification times, because cargo recompiles anything that's newer than its last build. Only
/// their owner can read the copies.
fn copy(from: &Path, to: &Path, should_link: &dyn Fn(&Path) -> bool) -> Result<(), Error> {
    let metadata = fs::symlink_metadata(from).map_err(Error::file("read", from))?;
    if metadata.is_dir() {
        fs::create_dir_all(to).map_err(Error::file("create", to))?;
        for entry in fs::read_dir(from).map_err(Error::file("read", from))? {
            let entry = entry.map_err(Error::file("read", from))?;
            copy(&entry.path(), &to.join(entry.file_name()), should_link)?;
        }
        return Ok(());
    }

    if !from.is_file() {
        return Ok(());
    }
    if should_link(from) && fs::hard_link(from, to).is_ok() {
        return Ok(());
    }

    let parent = to.parent().unwrap_or(to);
    fs::create_dir_all(parent)
        .and_then(|()| fs::copy(from, to))
        .and_then(|_| fs::metadata(from)?.modified())
        .and_then(|mtime| set_mtime(to, mtime))
        .and_then(|()| make_private(to))
        .map_err(Error::file("copy", from))
}

#[cfg(unix)]
fn make_private(file: &Path) -> io::Result<()> {
    use std::os::unix::fs::PermissionsExt;
    let mode = fs::metadata(file)?.permissions().mode();
    fs::set_permissions(file, fs::Permissions::from_mode(mode & 0o700))
}

#[cfg(not(unix))]
fn make_private(_file: &Path) -> io::Result<()> {
    Ok(())
}

fn set_mtime(file: &Path, time: SystemTime) -> io::Result<()> {
    // Windows needs write access to set the time.
    let file = File::options().read(true).write(cfg!(windows)).open(file)?;
    file.set_modified(time)
}

/// Removes a file or a directory if it exists, even if a student's code made it read-only.
fn remove(path: &Path) -> Result<(), Error> {
    let try_remove = || match fs::symlink_metadata(path) {
        Ok(metadata) if metadata.is_dir() => fs::remove_dir_all(path),
        Ok(_) => fs::remove_file(path),
        Err(error) => Err(error),
    };
    let result = match try_remove() {
        Err(error) if error.kind() == ErrorKind::PermissionDenied => {
            make_writable(path);
            try_remove()
        }
        result => result,
    };
    match result {
        Err(error) if error.kind() != ErrorKind::NotFound => {
            Err(Error::file("remove", path)(error))
        }
        _ => Ok(()),
    }
}

#[cfg(unix)]
fn make_writable(dir: &Path) {
    use std::os::unix::fs::PermissionsExt;
    // If this fails, the removal fails too and reports the error.
    let _ = fs::set_permissions(dir, fs::Permissions::from_mode(0o700));
    for entry in fs::read_dir(dir).into_iter().flatten().flatten() {
        if entry.file_type().is_ok_and(|kind| kind.is_dir()) {
            make_writable(&entry.path());
        }
    }
}

#[cfg(not(unix))]
fn make_writable(_dir: &Path) {}
