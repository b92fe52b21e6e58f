//! Detects changes to source files that cargo would miss.
//!
//! Cargo only recompiles a file that's *newer* than the last build. If a learner restores a backup
//! with `mv` or `cp -p`, or if the clock changes, the tests would run the old code.
//!
//! To prevent that, [`before_build`] and [`after_build`] record a hash of each source file. If a
//! file has changed but isn't newer than the last build, we run `cargo clean` on its packages. An
//! ordinary save in an editor is newer, so it doesn't need that.

use crate::build_folder;
use crate::cargo;
use crate::error::Error;
use std::collections::BTreeMap;
use std::fs::{self, File, Metadata};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::io::{self, Read};
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

/// A group of source files that are compiled together.
#[derive(Clone, Debug)]
pub struct Part {
    /// The name of the file in which their hashes are recorded.
    pub name: String,
    /// Files, or directories to search recursively.
    pub paths: Vec<PathBuf>,
    /// The cargo packages to clean if cargo would miss a change.
    pub packages: Vec<String>,
    /// Whether these are the learner's own tests, which nothing else depends on.
    pub is_own_tests: bool,
}

impl Part {
    /// Returns the part for the `sim` and `node` crates of the workbook at `root`.
    pub fn simulator(root: &Path) -> Part {
        let all = [
            ("node", "labs/node/src"),
            ("sim", "tests/sim/src"),
            ("sim-trace", "tests/sim/trace/src"),
        ];
        let existing = all.iter().filter(|(_, path)| root.join(path).is_dir());
        Part {
            name: "kit".into(),
            paths: existing.clone().map(|(_, path)| root.join(path)).collect(),
            packages: existing.map(|(name, _)| name.to_string()).collect(),
            is_own_tests: false,
        }
    }

    /// Returns everything that `lab`'s tests are compiled from. The code under test is `package`,
    /// which is in `dir`.
    pub fn for_lab(root: &Path, lab: &str, package: &str, dir: &Path) -> Vec<Part> {
        let simulator = Part::simulator(root);
        let graded = root.join("tests/graded").join(lab);
        let world = Part::world(root, lab, &graded);
        let dependencies = world.as_ref().unwrap_or(&simulator);
        let own_paths = [dir.join("src"), graded];

        let code_and_graded_tests = Part {
            name: package.into(),
            // With unreliable timestamps, cargo can't tell whether a package is older than its
            // dependencies. Listing their sources here makes us clean both together.
            paths: [&dependencies.paths[..], &own_paths].concat(),
            packages: vec![package.to_string()],
            is_own_tests: false,
        };
        let own_tests = Part {
            name: format!("{package}-mine"),
            paths: vec![root.join("labs").join(lab).join("tests")],
            packages: vec![package.to_string()],
            is_own_tests: true,
        };

        let mut parts = vec![simulator, code_and_graded_tests, own_tests];
        parts.extend(world);
        parts
    }

    /// Returns the part for the capstone's simulated world and services, or `None` for other labs.
    fn world(root: &Path, lab: &str, graded: &Path) -> Option<Part> {
        let own = [graded.join("world/src"), root.join("labs/services/src")];
        own[0].is_dir().then(|| Part {
            name: format!("{lab}-world"),
            paths: [&Part::simulator(root).paths[..], &own].concat(),
            packages: vec![format!("{lab}-world"), "services".into()],
            is_own_tests: false,
        })
    }
}

/// The current state of a part's source files, keyed by the names that [`files`] gives them.
type Snapshot = BTreeMap<String, Source>;

struct Source {
    hashes: Hashes,
    time: Option<SystemTime>,
}

#[derive(Clone, Copy)]
struct Hashes {
    content: u64,
    /// The hash of the canonical path. If a symlink is redirected, cargo keeps watching its old
    /// target.
    real_path: u64,
}

/// A larger file is identified by its length and modification time instead of its contents.
const MAX_HASHED_BYTES: u64 = 64 << 20;

/// Hashes a part's sources. Fails with a message for the user if one isn't a regular file.
fn take_snapshot(part: &Part) -> Result<Snapshot, String> {
    let mut snapshot = BTreeMap::new();
    for (name, path) in files(&part.paths) {
        let Ok(metadata) = fs::metadata(&path) else {
            // The path is missing, or it's a dangling symlink.
            continue;
        };
        if !metadata.is_file() {
            return Err(format!(
                "{} is a pipe or a device, not a regular file: remove it",
                path.display()
            ));
        }

        let mut content = DefaultHasher::new();
        let time = mtime(&metadata);
        if metadata.len() > MAX_HASHED_BYTES {
            (time, metadata.len()).hash(&mut content);
        } else {
            // The compiler will report an unreadable file.
            let _ = hash_contents(&path, &mut content);
        }
        let mut real_path = DefaultHasher::new();
        fs::canonicalize(&path).ok().hash(&mut real_path);

        let hashes = Hashes {
            content: content.finish(),
            real_path: real_path.finish(),
        };
        snapshot.insert(format!("{name:?}"), Source { hashes, time });
    }
    Ok(snapshot)
}

/// Hashes the contents of all `parts` except the learner's own tests. Returns `None` if a source
/// isn't a regular file.
pub fn content_hash(parts: &[Part]) -> Option<u64> {
    let mut hasher = DefaultHasher::new();
    for part in parts.iter().filter(|part| !part.is_own_tests) {
        for (name, source) in take_snapshot(part).ok()? {
            (name, source.hashes.content).hash(&mut hasher);
        }
    }
    Some(hasher.finish())
}

/// Hashes the paths, modification times and sizes of the files under `paths`, without reading them.
pub fn metadata_hash(paths: &[PathBuf]) -> u64 {
    let mut hasher = DefaultHasher::new();
    for (_, path) in files(paths) {
        let metadata = fs::metadata(&path).ok();
        let time_and_size = metadata.map(|metadata| (mtime(&metadata), metadata.len()));
        (path, time_and_size).hash(&mut hasher);
    }
    hasher.finish()
}

fn mtime(metadata: &Metadata) -> Option<SystemTime> {
    metadata.modified().ok()
}

fn hash_contents(path: &Path, hasher: &mut DefaultHasher) -> io::Result<()> {
    let mut file = File::open(path)?;
    let mut bytes = vec![0; 1 << 16];
    loop {
        match file.read(&mut bytes)? {
            0 => return Ok(()),
            count => hasher.write(&bytes[..count]),
        }
    }
}

/// Returns the sorted `(name, path)` of each file under `paths`, skipping hidden files and
/// Markdown. A name starts with an index into `paths`, as in `0/table.rs`.
fn files(paths: &[PathBuf]) -> Vec<(PathBuf, PathBuf)> {
    let mut files = Vec::new();
    let mut pending: Vec<(PathBuf, PathBuf)> = paths
        .iter()
        .enumerate()
        .map(|(index, path)| (index.to_string().into(), path.clone()))
        .collect();
    let mut visited = Vec::new();
    while let Some((name, path)) = pending.pop() {
        if !path.is_dir() {
            files.push((name, path));
            continue;
        }

        // Symlinks can form a cycle.
        let real_path = fs::canonicalize(&path).unwrap_or_default();
        if visited.contains(&real_path) {
            continue;
        }
        visited.push(real_path);

        for entry in fs::read_dir(&path).into_iter().flatten().flatten() {
            let file = entry.file_name();
            let text = file.to_string_lossy();
            if !text.starts_with('.') && !text.ends_with(".md") {
                pending.push((name.join(&file), entry.path()));
            }
        }
    }

    files.sort();
    files
}

/// The sources of a part as of its last build. They're stored in `built-from/PART` in the build
/// directory, with a line `CONTENT_HASH PATH_HASH NAME` for each.
struct Record {
    file: PathBuf,
    /// The hashes by name, including those of deleted files. `None` if the record doesn't parse.
    hashes: Option<BTreeMap<String, Hashes>>,
    /// When the last build started or ended, or `None` before the first one.
    written: Option<SystemTime>,
}

impl Record {
    fn read(dir: &Path, part: &Part) -> Record {
        let file = dir.join("built-from").join(&part.name);
        let text = fs::read_to_string(&file).unwrap_or_default();
        let parse_line = |line: &str| {
            let mut words = line.splitn(3, ' ');
            let mut number = || words.next()?.parse().ok();
            let hashes = Hashes {
                content: number()?,
                real_path: number()?,
            };
            Some((words.next()?.to_string(), hashes))
        };
        Record {
            hashes: text.lines().map(parse_line).collect(),
            written: fs::metadata(&file).ok().as_ref().and_then(mtime),
            file,
        }
    }

    /// Returns the modification time of each file that differs from the record. `None`, which sorts
    /// before any time, stands for a change that cargo may miss regardless of its time.
    fn mtimes_of_changed(&self, snapshot: &Snapshot) -> Vec<Option<SystemTime>> {
        let Some(recorded) = &self.hashes else {
            return vec![None];
        };

        let mut mtimes = Vec::new();
        for (name, now) in snapshot {
            match recorded.get(name) {
                Some(before) if before.real_path != now.hashes.real_path => mtimes.push(None),
                Some(before) if before.content != now.hashes.content => mtimes.push(now.time),
                // The file is unchanged or new.
                _ => {}
            }
        }
        mtimes
    }

    fn write(self, snapshot: Snapshot) -> Result<(), Error> {
        let mut all = self.hashes.unwrap_or_default();
        for (name, source) in snapshot {
            all.insert(name, source.hashes);
        }

        let lines = all
            .iter()
            .map(|(name, hashes)| format!("{} {} {name}\n", hashes.content, hashes.real_path));
        let dir = self.file.parent().unwrap_or(&self.file);
        fs::create_dir_all(dir).map_err(Error::file("create", dir))?;
        fs::write(&self.file, lines.collect::<String>()).map_err(Error::file("write", &self.file))
    }
}

/// Makes sure that the next build of the workspace `manifest` in `dir` recompiles every part that
/// changed. The inner error tells the user why the sources can't be built.
pub fn before_build(
    dir: &Path,
    manifest: &Path,
    parts: &[Part],
) -> Result<Result<(), String>, Error> {
    reset_future_mtimes(dir);
    for part in parts {
        let snapshot = match take_snapshot(part) {
            Ok(snapshot) => snapshot,
            Err(reason) => return Ok(Err(reason)),
        };

        let record = Record::read(dir, part);
        let is_missed = record
            .mtimes_of_changed(&snapshot)
            .iter()
            .any(|time| *time <= record.written);
        if is_missed && let Err(reason) = clean(dir, manifest, part) {
            return Ok(Err(reason));
        }

        // Write the record last, so that we clean again if we're interrupted before this point.
        record.write(snapshot)?;
    }
    Ok(Ok(()))
}

/// Updates the records after a build. Cargo will notice a file that was saved during the build,
/// unless its modification time is old or only has whole seconds.
pub fn after_build(dir: &Path, parts: &[Part]) -> Result<(), Error> {
    for part in parts {
        let record = Record::read(dir, part);
        let is_noticed = |time: &Option<SystemTime>| {
            let since = time.and_then(|time| time.duration_since(SystemTime::UNIX_EPOCH).ok());
            *time > record.written && since.is_some_and(|since| since.subsec_nanos() > 0)
        };
        match take_snapshot(part) {
            Ok(snapshot) if record.mtimes_of_changed(&snapshot).iter().all(is_noticed) => {
                record.write(snapshot)?
            }
            // Cargo may have compiled either version. An invalid record makes the next build clean
            // the part.
            _ => fs::write(&record.file, "unknown").map_err(Error::file("write", &record.file))?,
        }
    }
    Ok(())
}

/// The standard mark of a directory whose files can be rebuilt (<https://bford.info/cachedir/>).
const CACHE_TAG: &str = "Signature: 8a477f597d28d172789f06886806bc55\n";

fn clean(dir: &Path, manifest: &Path, part: &Part) -> Result<(), String> {
    // Cargo only cleans a directory with this mark, and it only marks the directories that it
    // creates itself.
    let tag = dir.join("CACHEDIR.TAG");
    fs::write(&tag, CACHE_TAG).map_err(|error| Error::file("write", &tag)(error).to_string())?;

    let mut command = cargo::command();
    command.args(["clean", "--manifest-path"]).arg(manifest);
    command.args(part.packages.iter().flat_map(|name| ["--package", name]));
    // `cargo clean` overlooks what was built for the `build.target` of the user's settings, unless
    // an option names it.
    for platform in build_folder::platforms(dir) {
        command.arg("--target").args(platform.file_name());
    }
    cargo::build_in(&mut command, dir);

    match command.output() {
        Ok(output) if output.status.success() => Ok(()),
        Ok(output) => Err(format!(
            "`cargo clean` failed: {}",
            String::from_utf8_lossy(&output.stderr).trim()
        )),
        Err(error) => Err(format!(
            "cannot start cargo ({error}): install Rust from https://rustup.rs"
        )),
    }
}

fn entries(dir: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(dir).into_iter().flatten().flatten();
    entries.map(|entry| entry.path()).collect()
}

/// Resets the modification times in `dir` that are in the future, if a [`Record`] shows that the
/// clock was set back. Otherwise cargo would rebuild everything every time.
fn reset_future_mtimes(dir: &Path) {
    let now = SystemTime::now();
    let is_in_future = |path: &PathBuf| {
        let time = fs::metadata(path).and_then(|file| file.modified());
        time.is_ok_and(|time| time > now + Duration::from_secs(2))
    };
    if !entries(&dir.join("built-from")).iter().any(is_in_future) {
        return;
    }

    let mut pending = entries(dir);
    while let Some(path) = pending.pop() {
        if path.is_dir() {
            pending.extend(entries(&path));
        } else if is_in_future(&path) {
            // If this fails, the file will be rebuilt every time.
            let file = File::options().append(true).open(&path);
            let _ = file.and_then(|file| file.set_modified(now));
        }
    }
}
