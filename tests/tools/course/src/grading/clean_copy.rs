//! A clean copy of the release for each student, with everything compiled that all students share.
//!
//! It consists of two folders. `clean` is the template, which is made once for each set of stages. `now` is copied from the template for each student and
//! removed afterwards. The template is compiled under the name `now`, so cargo finds its own paths in each copy. Several graders on
//! one machine each have their own pair of folders.

use super::hidden::HiddenTests;
use super::program;
use lab::archive;
use lab::error::Error;
use lab_core::build::build_folder;
use lab_core::source::learner_sources::Files;
use lab_core::source::scratch::read_table;
use lab_core::workbook::Workbook;
use lab_core::workbook::checksums::{self, baseline::Baseline};
use lab_core::workbook::durable::{self, Claim};
use lab_core::workbook::stage_set::StageSet;
use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::time::SystemTime;

pub struct CleanCopy {
    dir: PathBuf,
    /// Whether a student's code can write to the compiled files. If it cannot, large files are hard links to the template.
    pub is_writable: bool,
    lab: String,
    stages: StageSet,
    _claim: Option<File>,
}

/// The parts of the workbook that grading needs.
const RELEASE_PATHS: [&str; 9] = [
    "Cargo.toml",
    "Cargo.lock",
    archive::PIN,
    archive::LEGACY_PIN,
    ".cargo/config.toml",
    archive::LABS_CONFIG,
    "labs",
    "solutions",
    "tests",
];

impl CleanCopy {
    /// Claims the first pair of folders that no other grader uses.
    pub fn claim(workbook: &Workbook, lab: &str, stages: &StageSet) -> Result<CleanCopy, Error> {
        let all = build_folder::of(&workbook.root).join("course");
        let copy = |name: String, claim| CleanCopy {
            dir: all.join(name),
            is_writable: true,
            lab: lab.to_string(),
            stages: stages.clone(),
            _claim: claim,
        };
        for number in 1.. {
            let name = format!("{lab}-{number}");
            let dir = all.join(&name);
            fs::create_dir_all(&dir).map_err(Error::file("create", &dir))?;
            match durable::claim(&dir.join("taken")) {
                Claim::Mine(file) => return Ok(copy(name, Some(file))),
                Claim::Taken => {}
                // This file system has no locks, so the folder may be in use.
                Claim::Unknown => break,
            }
        }
        let own = copy(format!("{lab}-process-{}", std::process::id()), None);
        fs::create_dir_all(&own.dir).map_err(Error::file("create", &own.dir))?;
        Ok(own)
    }

    /// The folder of the student who is being graded.
    pub fn student_dir(&self) -> PathBuf {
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

    /// The log lies outside of the folder that the student's code can write to.
    pub fn log_path(&self) -> PathBuf {
        self.dir.join("log.txt")
    }

    /// Holds `clean` and `ready`. Each assignment keeps its own, for late hand-ins.
    fn cache_dir(&self) -> PathBuf {
        self.dir.join(format!("stages-{}", self.stages))
    }

    /// Whether the template is compiled for the release with this hash.
    pub fn is_ready(&self, release: &str) -> bool {
        fs::read_to_string(self.cache_dir().join("ready")).is_ok_and(|ready| ready == release)
    }

    /// Removes the template, and copies the release into `now`.
    pub fn create(&self, workbook: &Workbook, hidden: &HiddenTests) -> Result<(), Error> {
        let shared = self.cache_dir();
        fs::create_dir_all(&shared).map_err(Error::file("create", &shared))?;
        for path in [
            shared.join("ready"),
            shared.join("clean"),
            self.student_dir(),
        ] {
            remove(&path)?;
        }
        let root = self.workbook_dir();
        let never = |_: &Path| false;
        for file in release_files(workbook)? {
            let relative = file.strip_prefix(&workbook.root).unwrap_or(&file);
            // Hidden tests that do not run stay out, because the log is then not private.
            if !(hidden.is_empty() && archive::is_hidden_test(relative)) {
                copy(&file, &root.join(relative), &never)?;
            }
        }
        Baseline::of(&workbook.root)?.write_into(&root)?;
        program::add(workbook.lab(&self.lab)?, &self.stages, hidden, &root)?;
        let temporary = self.temp_dir();
        fs::create_dir_all(&temporary).map_err(Error::file("create", &temporary))
    }

    /// Makes `now` the template for all students.
    pub fn save_as_template(&self, release: &str) -> Result<(), Error> {
        self.remove_unneeded_output()?;
        for own in [self.workbook_dir().join(".lab"), self.temp_dir()] {
            remove(&own)?;
        }
        let (now, clean) = (self.dir.join("now"), self.cache_dir().join("clean"));
        lab::portable::rename(&now, &clean).map_err(Error::file("keep", &now))?;
        durable::replace(&self.cache_dir().join("ready"), release.as_bytes())
    }

    /// Removes the compiled reference, which a student's code could include, and the incremental caches of the crates that no student changes.
    fn remove_unneeded_output(&self) -> Result<(), Error> {
        let entries = |dir: &Path| {
            let found = fs::read_dir(dir).into_iter().flatten().flatten();
            found.map(|entry| entry.path()).collect::<Vec<_>>()
        };
        let manifest = read_table(
            &self
                .workbook_dir()
                .join("tests/graded")
                .join(&self.lab)
                .join("Cargo.toml"),
        )?;
        let library = manifest
            .get("lib")
            .and_then(|lib| lib.get("name")?.as_str());
        let library = library.map_or_else(
            || format!("{}_lab", self.lab.replace('-', "_")),
            str::to_string,
        );
        let dirs = entries(&self.target_dir().join("lab"));
        let of_platforms = dirs.iter().flat_map(|it| build_folder::platforms(it));
        for built in of_platforms.chain(dirs.clone()) {
            let built = built.join(build_folder::PROFILE);
            for kept in entries(&built.join("incremental")) {
                let name = kept.file_name().unwrap_or_default().to_string_lossy();
                if ["sim-", "node-"]
                    .iter()
                    .any(|start| name.starts_with(start))
                {
                    remove(&kept)?;
                }
            }
            let library = format!("lib{library}-");
            // Older versions of cargo compile into `deps`, and newer ones into `build/PACKAGE/HASH/out`.
            for file in checksums::files_below(&[built.join("deps"), built.join("build")])? {
                let name = file.file_name().unwrap_or_default().to_string_lossy();
                if name.starts_with(&library) || is_executable(&file) {
                    remove(&file)?;
                }
            }
        }
        Ok(())
    }

    fn lab_dir(&self) -> PathBuf {
        self.workbook_dir().join("labs").join(&self.lab)
    }

    /// Copies the template to `now`, for the next student.
    pub fn reset(&self) -> Result<(), Error> {
        self.clear()?;
        let is_linked = |file: &Path| !self.is_writable && is_safe_to_link(file);
        copy(
            &self.cache_dir().join("clean"),
            &self.dir.join("now"),
            &is_linked,
        )?;
        let temporary = self.temp_dir();
        fs::create_dir_all(&temporary).map_err(Error::file("create", &temporary))
    }

    /// Replaces the lab's folder with a student's files. A file that equals the template's keeps its modification time, so that
    /// cargo does not compile it again.
    pub fn write_submission(&self, student: &Files) -> Result<(), Error> {
        let dir = self.lab_dir();
        let time_of_same = |path: &Path, bytes: &[u8]| {
            let is_same = fs::read(path).is_ok_and(|old| old == bytes);
            is_same.then(|| fs::metadata(path).ok()?.modified().ok())?
        };
        let files = student.iter().map(|(path, bytes)| (dir.join(path), bytes));
        let files: Vec<_> = files
            .map(|(path, bytes)| (time_of_same(&path, bytes), path, bytes))
            .collect();
        remove(&dir)?;
        for (time, path, bytes) in files {
            let parent = path.parent().unwrap_or(&dir);
            fs::create_dir_all(parent).map_err(Error::file("create", parent))?;
            fs::write(&path, bytes).map_err(Error::file("write", &path))?;
            if let Some(time) = time {
                set_mtime(&path, time).map_err(Error::file("write", &path))?;
            }
        }
        Ok(())
    }

    /// Removes all that the last student has left.
    pub fn clear(&self) -> Result<(), Error> {
        remove(&self.dir.join("now"))
    }
}

/// The files of the release.
fn release_files(workbook: &Workbook) -> Result<Vec<PathBuf>, Error> {
    let places = RELEASE_PATHS.map(|name| workbook.root.join(name));
    let there: Vec<PathBuf> = places.into_iter().filter(|place| place.exists()).collect();
    checksums::files_below(&there)
}

/// A hash of the release's files and of `more`.
pub fn release_hash(workbook: &Workbook, more: &[&str]) -> Result<String, Error> {
    let mut all = String::new();
    for file in release_files(workbook)? {
        let bytes = fs::read(&file).map_err(Error::file("read", &file))?;
        let name = file.strip_prefix(&workbook.root).unwrap_or(&file);
        all.push_str(&format!(
            "{}  {}\n",
            checksums::hash_of(&bytes),
            lab::portable::slashed(name)
        ));
    }
    all.push_str(&more.join("\n"));
    Ok(checksums::hash_of(all.as_bytes()))
}

/// Whether this is a compiled program other than a build script.
fn is_executable(file: &Path) -> bool {
    let name = file.file_stem().unwrap_or_default().to_string_lossy();
    // A program has no file ending, except on Windows. The compiler lists its sources next to it.
    file.extension().is_none_or(|extension| extension == "exe")
        && file.with_extension("d").is_file()
        && !name.starts_with("build_script_")
}

/// Whether the compiler only ever replaces this file, and never writes into it. This is true of libraries and incremental caches.
fn is_safe_to_link(file: &Path) -> bool {
    let end = file.extension().unwrap_or_default().to_string_lossy();
    let is_library = ["rlib", "rmeta", "so"].contains(&&*end);
    is_library || file.iter().any(|part| part == "incremental")
}

/// Copies a file or a folder; where `is_linked` is true, it makes a hard link. Modification times are kept, because cargo
/// compiles every file that is newer than its last build.
fn copy(from: &Path, to: &Path, is_linked: &dyn Fn(&Path) -> bool) -> Result<(), Error> {
    let kind = fs::symlink_metadata(from).map_err(Error::file("read", from))?;
    if kind.is_dir() {
        fs::create_dir_all(to).map_err(Error::file("create", to))?;
        for entry in fs::read_dir(from).map_err(Error::file("read", from))? {
            let entry = entry.map_err(Error::file("read", from))?;
            copy(&entry.path(), &to.join(entry.file_name()), is_linked)?;
        }
        return Ok(());
    }
    if !from.is_file() {
        return Ok(());
    }
    if is_linked(from) && fs::hard_link(from, to).is_ok() {
        return Ok(());
    }
    let parent = to.parent().unwrap_or(to);
    let copied = fs::create_dir_all(parent).and_then(|()| fs::copy(from, to));
    copied.map_err(Error::file("copy", from))?;
    let time = fs::metadata(from).and_then(|file| file.modified());
    time.and_then(|time| set_mtime(to, time))
        .map_err(Error::file("copy", from))
}

fn set_mtime(file: &Path, time: SystemTime) -> io::Result<()> {
    // Windows needs write access to set the time.
    let mut options = File::options();
    let file = options.read(true).write(cfg!(windows)).open(file)?;
    file.set_modified(time)
}

/// Removes a file or a folder, even if a student's code has made it read-only.
fn remove(path: &Path) -> Result<(), Error> {
    let removed = || match fs::symlink_metadata(path) {
        Ok(kind) if kind.is_dir() => fs::remove_dir_all(path),
        Ok(_) => fs::remove_file(path),
        Err(error) => Err(error),
    };
    let again = match removed() {
        Err(error) if error.kind() == ErrorKind::PermissionDenied => {
            make_writable(path);
            removed()
        }
        done => done,
    };
    match again {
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
fn make_writable(_folder: &Path) {}
