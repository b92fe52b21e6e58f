//! Detects changes that cargo misses. Cargo compiles a file again only if it is *newer* than the last build. After `mv` from a
//! backup, `cp -p` or a change of the clock, the tests would run the old code.
//!
//! So this module records a hash of the sources of each build, and removes cargo's fingerprint of a package when the hash
//! differs. The compiler's incremental caches stay, because they depend on content.

use crate::build_folder::PROFILE;
use crate::error::Error;
use std::fs::{self, File, Metadata};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::io::{self, Read};
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

/// Sources that are compiled together.
#[derive(Clone, Debug)]
pub struct Part {
    /// The record's name.
    pub name: String,
    /// Files and folders.
    pub paths: Vec<PathBuf>,
    /// The packages that are compiled from them, as cargo names them.
    pub packages: Vec<String>,
    /// The only target that is compiled from these sources, if there is only one.
    pub target: Option<&'static str>,
}

impl Part {
    /// The simulator and `labs/node` of the workbook at `root`.
    pub fn kit(root: &Path) -> Part {
        Part {
            name: "kit".into(),
            paths: vec![root.join("labs/node/src"), root.join("tests/sim/src")],
            packages: vec!["node".into(), "sim".into()],
            target: None,
        }
    }

    /// Everything that a lab's tests are compiled from: `package` in `folder`, on the kit of the workbook at `root`.
    pub fn all_of(root: &Path, lab: &str, package: &str, folder: &Path) -> Vec<Part> {
        let kit = Part::kit(root);
        let graded = root.join("tests/graded").join(lab);
        let world = Part::world(root, lab, &graded);
        let below = world.as_ref().unwrap_or(&kit);
        let own = [folder.join("src"), graded];
        let part = |name: String, paths: Vec<PathBuf>, packages: &[&str], target| Part {
            name,
            paths,
            packages: packages.iter().map(|name| name.to_string()).collect(),
            target,
        };
        let mut parts = vec![
            kit.clone(),
            // Of two programs that were linked at odd times cargo cannot tell which one is older: what uses the kit follows it.
            part(
                package.into(),
                [&below.paths[..], &own].concat(),
                &[package],
                None,
            ),
            part(
                format!("{package}-mine"),
                vec![root.join("labs").join(lab).join("tests")],
                &[package],
                Some("mine"),
            ),
        ];
        parts.extend(world);
        parts
    }

    /// The capstone's simulated world and its services, which follow the kit. Other labs have none.
    fn world(root: &Path, lab: &str, graded: &Path) -> Option<Part> {
        let own = [graded.join("world/src"), root.join("labs/services/src")];
        own[0].is_dir().then(|| Part {
            name: format!("{lab}-world"),
            paths: [&Part::kit(root).paths[..], &own].concat(),
            packages: vec![format!("{lab}-world"), "services".into()],
            target: None,
        })
    }
}

/// The sources of a part at one moment.
#[derive(PartialEq, Eq)]
pub struct Snapshot {
    content: u64,
    /// A hash of all modification times, which reveals a file that changed during a build.
    times: u64,
}

/// A file with more bytes than this is identified by its length and time, not by its content.
const LARGE: u64 = 64 << 20;

/// Hashes a part's sources, or says why they cannot be compiled.
pub fn look(part: &Part) -> Result<Snapshot, String> {
    let (mut content, mut times) = (DefaultHasher::new(), DefaultHasher::new());
    for (name, path) in files(&part.paths) {
        let Ok(file) = fs::metadata(&path) else {
            // A link that leads nowhere.
            continue;
        };
        if !file.is_file() {
            return Err(format!(
                "{} is no file but a pipe or a device: remove it",
                path.display()
            ));
        }
        name.hash(&mut content);
        (&name, time_of(&file), file.len()).hash(&mut times);
        match file.len() > LARGE {
            true => (time_of(&file), file.len()).hash(&mut content),
            // The compiler will say that it cannot be read.
            false => read_into(&path, &mut content).unwrap_or_default(),
        }
    }
    Ok(Snapshot {
        content: content.finish(),
        times: times.finish(),
    })
}

/// The content that every program of a package is compiled from, as one number.
pub fn number(parts: &[Part]) -> Option<u64> {
    let mut hasher = DefaultHasher::new();
    for part in parts.iter().filter(|part| part.target.is_none()) {
        look(part).ok()?.content.hash(&mut hasher);
    }
    Some(hasher.finish())
}

/// The names, times and sizes of the files below `paths`, as one number. It reads no file.
pub fn times(paths: &[PathBuf]) -> u64 {
    let mut hasher = DefaultHasher::new();
    for (_, path) in files(paths) {
        let file = fs::metadata(&path).ok();
        (path, file.map(|file| (time_of(&file), file.len()))).hash(&mut hasher);
    }
    hasher.finish()
}

fn time_of(file: &Metadata) -> Option<SystemTime> {
    file.modified().ok()
}

fn read_into(path: &Path, hasher: &mut DefaultHasher) -> io::Result<()> {
    let mut file = File::open(path)?;
    let mut bytes = vec![0; 1 << 16];
    loop {
        match file.read(&mut bytes)? {
            0 => return Ok(()),
            count => hasher.write(&bytes[..count]),
        }
    }
}

/// The files below `paths`, sorted by name, without hidden files and Markdown.
fn files(paths: &[PathBuf]) -> Vec<(PathBuf, PathBuf)> {
    let mut files = Vec::new();
    let mut open: Vec<(PathBuf, PathBuf)> = Vec::new();
    let named = |path: &PathBuf| {
        (
            PathBuf::from(path.file_name().unwrap_or_default()),
            path.clone(),
        )
    };
    open.extend(paths.iter().map(named));
    let mut entered = Vec::new();
    while let Some((name, path)) = open.pop() {
        if !path.is_dir() {
            files.push((name, path));
            continue;
        }
        // A link may lead to a folder above it.
        let place = fs::canonicalize(&path).unwrap_or_default();
        if entered.contains(&place) {
            continue;
        }
        entered.push(place);
        for entry in fs::read_dir(&path).into_iter().flatten().flatten() {
            let file = entry.file_name();
            let text = file.to_string_lossy();
            if !text.starts_with('.') && !text.ends_with(".md") {
                open.push((name.join(&file), entry.path()));
            }
        }
    }
    files.sort();
    files
}

/// Call this before a build in `folder`. It makes cargo compile each part whose content has changed, and returns the parts'
/// hashes.
pub fn before(folder: &Path, parts: &[Part]) -> Result<Result<Vec<Snapshot>, String>, Error> {
    forget_the_future(folder);
    let mut all = Vec::new();
    for part in parts {
        let seen = match look(part) {
            Ok(seen) => seen,
            Err(why) => return Ok(Err(why)),
        };
        let record = record(folder, part);
        if fs::read_to_string(&record).ok() != Some(text(&seen)) {
            // The record last: a runner that is stopped between the two does it again.
            forget(folder, part)?;
            write(&record, &text(&seen))?;
        }
        all.push(seen);
    }
    Ok(Ok(all))
}

/// Call this after the build. It forgets each part that changed meanwhile, because cargo may have compiled either version.
pub fn after(folder: &Path, parts: &[Part], before: &[Snapshot]) {
    for (part, before) in parts.iter().zip(before) {
        if look(part).ok().as_ref() != Some(before) {
            // It is there: `before` has written it.
            let _ = fs::remove_file(record(folder, part));
        }
    }
}

/// Makes cargo compile the part in the next build, and again after the next call of [`before`].
pub fn discard(folder: &Path, part: &Part) -> Result<(), Error> {
    write(&record(folder, part), "")?;
    forget(folder, part)
}

fn record(folder: &Path, part: &Part) -> PathBuf {
    folder.join("built-from").join(&part.name)
}

fn text(seen: &Snapshot) -> String {
    format!("{:016x}\n", seen.content)
}

fn write(record: &Path, text: &str) -> Result<(), Error> {
    let folder = record.parent().unwrap_or(record);
    fs::create_dir_all(folder).map_err(Error::file("create", folder))?;
    fs::write(record, text).map_err(Error::file("write", record))
}

fn entries(folder: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(folder).into_iter().flatten().flatten();
    entries.map(|entry| entry.path()).collect()
}

/// Cargo's records of all packages (`…/.fingerprint/NAME-HASH`), below each profile and platform.
fn records(folder: &Path) -> Vec<PathBuf> {
    let profiles = entries(folder);
    let below = profiles.iter().flat_map(|profile| entries(profile));
    let all = profiles.iter().cloned().chain(below);
    all.flat_map(|place| entries(&place.join(".fingerprint")))
        .collect()
}

/// Removes cargo's records of the part's packages.
fn forget(folder: &Path, part: &Part) -> Result<(), Error> {
    let records = records(folder);
    let built = folder.join(PROFILE);
    if records.is_empty() && built.is_dir() {
        // A cargo that keeps its records elsewhere: everything is built again.
        return fs::remove_dir_all(&built).map_err(Error::file("remove", &built));
    }
    for record in records {
        let name = record.file_name().unwrap_or_default().to_string_lossy();
        let package = name.rsplit_once('-').map(|(package, _)| package);
        let is_ours = package.is_some_and(|package| part.packages.iter().any(|one| one == package));
        let is_target = part.target.is_none_or(|target| {
            let file = format!("test-integration-test-{target}");
            record.join(file).exists()
        });
        if is_ours && is_target {
            fs::remove_dir_all(&record).map_err(Error::file("remove", &record))?;
        }
    }
    Ok(())
}

/// Resets modification times that lie in the future. After the clock was set back, cargo would otherwise rebuild everything each
/// time.
fn forget_the_future(folder: &Path) {
    let now = SystemTime::now();
    let is_ahead = |path: &PathBuf| {
        let time = fs::metadata(path).and_then(|file| file.modified());
        time.is_ok_and(|time| time > now + Duration::from_secs(2))
    };
    let stamps = records(folder)
        .into_iter()
        .map(|record| record.join("invoked.timestamp"));
    if !stamps.into_iter().any(|stamp| is_ahead(&stamp)) {
        return;
    }
    let mut open = entries(folder);
    while let Some(path) = open.pop() {
        if path.is_dir() {
            open.extend(entries(&path));
        } else if is_ahead(&path) {
            // One that cannot be written to is built again each time.
            let file = File::options().append(true).open(&path);
            let _ = file.and_then(|file| file.set_modified(now));
        }
    }
}
