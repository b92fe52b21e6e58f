//! Scans the submissions directory. Each entry either becomes a student's upload, or is skipped for
//! a reason that we report.
//!
//! An entry can also be a course system's download of the whole class, such as Canvas's
//! `submissions.zip`. We then unpack it and scan its entries instead. If no naming scheme applies
//! to an entry, its name is the student's, so `ann.zip` belongs to `ann`.

use super::archive::{self, PathParts, Visitor};
use super::pattern::Pattern;
use super::skeleton::Skeleton;
use super::{
    Identity, Sender, Sequence, Student, Upload, decode_name, digest, download, gradescope, tree,
};
use lab_base::error::Error;
use lab_core::exec::temporary::PrivateDir;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io::{BufReader, Read};
use std::path::{Path, PathBuf};

/// Limits for the download of a whole class, which we unpack into a temporary directory.
const MAX_DOWNLOAD_BYTES: u64 = 16 << 30;
const MAX_DOWNLOAD_FILES: usize = 1_000_000;
/// How many levels of directories and archives may be wrapped around a download.
const MAX_WRAPPERS: usize = 4;
/// A directory with a lower number, such as `submission_2`, isn't evidence of a Gradescope export.
const MIN_GRADESCOPE_ID: u64 = 1000;

/// An entry that doesn't belong to any student.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Skipped {
    pub entry: String,
    pub reason: String,
}

pub struct Inventory {
    pub students: Vec<Student>,
    pub skipped: Vec<Skipped>,
    /// The unpacked downloads, which are deleted on drop. The uploads point into them, so the
    /// inventory has to outlive `students`.
    _unpacked: Vec<PrivateDir>,
}

/// Scans `source`, which is a directory or an archive. `instructor_files` are paths to skip, each
/// with the reason. `known_digests` identify the uploads that earlier runs found.
pub fn take(
    source: &Path,
    pattern: Option<&Pattern>,
    instructor_files: &[(&Path, &str)],
    skeleton: &Skeleton,
    known_digests: &BTreeSet<String>,
) -> Result<Inventory, Error> {
    let resolved = instructor_files
        .iter()
        .filter_map(|(path, reason)| Some((fs::canonicalize(path).ok()?, reason.to_string())));
    let mut scan = Scan {
        pattern,
        skeleton,
        known_digests,
        instructor_files: resolved.collect(),
        uploads: Vec::new(),
        skipped: Vec::new(),
        unpacked: Vec::new(),
    };

    let dir = if source.is_file() {
        without_wrapper(scan.unpack(source)?)?
    } else {
        source.to_path_buf()
    };
    let is_lab = dir.join("src/lib.rs").is_file() && !dir.join("src/src").exists();
    if is_lab || dir.join("tests/graded").is_dir() {
        return Err(Error::Usage(format!(
            "{} is one student's work, not a whole class's: put it in a directory, and pass that \
             directory",
            source.display()
        )));
    }

    scan.scan_dir(&dir, "", 0)?;
    let mut students = super::group_by_sender(scan.uploads);
    for student in &mut students {
        read_receipt(student);
    }
    Ok(Inventory {
        students,
        skipped: scan.skipped,
        _unpacked: scan.unpacked,
    })
}

struct Scan<'a> {
    pattern: Option<&'a Pattern>,
    skeleton: &'a Skeleton,
    known_digests: &'a BTreeSet<String>,
    instructor_files: BTreeMap<PathBuf, String>,
    uploads: Vec<(Sender, Upload)>,
    skipped: Vec<Skipped>,
    unpacked: Vec<PrivateDir>,
}

impl Scan<'_> {
    /// Adds the entries of `dir`. Their labels start with `prefix`, and `depth` counts the
    /// downloads around them.
    fn scan_dir(&mut self, dir: &Path, prefix: &str, depth: usize) -> Result<(), Error> {
        let entries = entries(dir)?;
        let submitters = read_submitters(dir, prefix)?;
        let false_ids = false_canvas_ids(&entries);

        for (name, path) in entries {
            let label = format!("{prefix}{name}");
            if let Some(reason) = self.reason_to_skip(&name, &path) {
                self.skipped.push(Skipped {
                    entry: label,
                    reason,
                });
                continue;
            }

            let digest = digest::compute(&path, &label, self.skeleton);
            let is_known = digest
                .as_ref()
                .is_some_and(|digest| self.known_digests.contains(digest));
            let upload = Upload {
                digest,
                path,
                label,
                file_name: name.clone(),
                sequence: Sequence::Unknown,
                is_late: false,
            };
            let parsed = download::parse(&name)
                .filter(|parsed| !false_ids.contains(&parsed.sender.identity.canvas_id));

            if let Some(people) = submitters.get(&name).filter(|people| !people.is_empty()) {
                self.add_submitters(people, upload);
            } else if parsed.is_none()
                && !is_known
                && depth < MAX_WRAPPERS
                && is_download(&name, &upload.path)
            {
                let inner = if upload.path.is_dir() {
                    upload.path
                } else {
                    self.unpack(&upload.path)?
                };
                self.scan_dir(&inner, &format!("{}/", upload.label), depth + 1)?;
            } else {
                self.add(parsed, upload);
            }
        }
        Ok(())
    }

    fn reason_to_skip(&self, name: &str, path: &Path) -> Option<String> {
        let resolved = fs::canonicalize(path).unwrap_or_default();
        if let Some(reason) = self.instructor_files.get(&resolved) {
            return Some(reason.clone());
        }

        let is_readme = ["readme", "readme.md", "readme.txt"].contains(&&*name.to_lowercase());
        let reason = if name == gradescope::METADATA {
            "it is Gradescope's list of submitters"
        } else if is_system_file(name) {
            "it is a hidden file or an operating system file"
        } else if path.join("course.json").is_file() && path.join("course.csv").is_file() {
            "it holds the results of an earlier run"
        } else if is_readme && path.is_file() {
            "it is a README file"
        } else {
            return None;
        };
        Some(reason.to_string())
    }

    /// Adds a Gradescope submission to each of its submitters.
    fn add_submitters(&mut self, people: &[Identity], mut upload: Upload) {
        let number = gradescope::number(&upload.file_name);
        upload.sequence = number.map_or(Sequence::Unknown, Sequence::Attempt);
        for person in people {
            // A student number is typed in by hand, and may be a placeholder that several students
            // share.
            let key = if person.email.is_empty() && person.number.is_empty() {
                format!("gradescope {} {}", upload.label, person.name)
            } else {
                format!(
                    "gradescope {} {} {}",
                    person.email, person.number, person.name
                )
            };
            let identity = person.clone();
            self.uploads
                .push((Sender { key, identity }, upload.clone()));
        }
    }

    /// Works out who sent `upload`. A course system's ID is what tells students apart, but if
    /// `--names` matches, it provides the name and the attempt.
    fn add(&mut self, parsed: Option<download::Name>, mut upload: Upload) {
        let stem = stem(&upload).to_string();
        let captures = self.pattern.and_then(|pattern| pattern.captures(&stem));
        // `hw_1_4711_ann.zip` looks like a Canvas name, but the pattern can show that `hw` isn't
        // the student.
        let contradicts = |parsed: &download::Name| {
            let identity = &parsed.sender.identity;
            let is_other = |name: &String| !stem.starts_with(name) && *name != identity.canvas_id;
            parsed.is_canvas()
                && captures
                    .as_ref()
                    .is_some_and(|found| is_other(&found.student))
        };

        let mut sender = match parsed.filter(|parsed| !contradicts(parsed)) {
            Some(name) => {
                upload.file_name = name.file_name;
                upload.sequence = name.sequence;
                upload.is_late = name.is_late;
                name.sender
            }
            None => {
                let name = captures
                    .as_ref()
                    .map_or(stem, |found| found.student.clone());
                Sender {
                    key: format!("name {name}"),
                    identity: Identity {
                        name,
                        ..Identity::default()
                    },
                }
            }
        };
        if let Some(found) = captures {
            sender.identity.name = found.student;
            upload.sequence = found.attempt.map_or(upload.sequence, Sequence::Attempt);
        }
        self.uploads.push((sender, upload));
    }

    /// Unpacks a download into a temporary directory, and returns that directory.
    fn unpack(&mut self, path: &Path) -> Result<PathBuf, Error> {
        let private = PrivateDir::new()?;
        let mut unpacker = Unpacker {
            dest: private.join("download"),
            bytes: 0,
            files: 0,
        };
        fs::create_dir(&unpacker.dest).map_err(Error::file("create", &unpacker.dest))?;

        let file = File::open(path).map_err(Error::file("read", path))?;
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        archive::visit(BufReader::new(file), &name, &mut unpacker).map_err(|reason| {
            Error::Usage(format!(
                "cannot unpack {}: {reason}. Download it again, or unpack it yourself and pass \
                 the directory",
                path.display()
            ))
        })?;
        self.unpacked.push(private);
        Ok(unpacker.dest)
    }
}

/// Returns the submitters of each entry if `dir` is a Gradescope export, and nothing otherwise.
fn read_submitters(dir: &Path, prefix: &str) -> Result<BTreeMap<String, Vec<Identity>>, Error> {
    let path = dir.join(gradescope::METADATA);
    if !path.exists() {
        return Ok(BTreeMap::new());
    }
    let metadata = fs::read(&path).map_err(Error::file("read", &path))?;
    let label = format!("{prefix}{}", gradescope::METADATA);
    gradescope::submitters(&String::from_utf8_lossy(&metadata))
        .map_err(|reason| Error::Usage(format!("fix {label}, or export it again: {reason}")))
}

/// Returns the name of an upload without its extension. A directory doesn't have one.
fn stem(upload: &Upload) -> &str {
    let name = upload.file_name.as_str();
    if upload.path.is_dir() {
        return name;
    }

    // A zip file named `ann.lee` has no extension to strip. Office documents are zip files too.
    let is_archive =
        File::open(&upload.path).is_ok_and(|file| archive::has_signature(&archive::head(file)));
    let is_office = [".docx", ".odt", ".xlsx", ".pptx"]
        .iter()
        .any(|extension| name.ends_with(extension));
    if let Some(stem) = archive::stem(name).or(name.strip_suffix(".rs.txt")) {
        stem
    } else if is_archive && !is_office {
        name
    } else {
        name.rsplit_once('.').map_or(name, |(stem, _)| stem)
    }
}

/// Takes the student's name and username from Blackboard's receipt, if there is one. The file names
/// alone don't show where the username starts.
fn read_receipt(student: &mut Student) {
    let is_receipt = |upload: &&Upload| upload.file_name.is_empty() && upload.path.is_file();
    let Some(receipt) = student.uploads.iter().find(is_receipt) else {
        return;
    };
    let text = match fs::read(&receipt.path) {
        Ok(bytes) => decode_name(&bytes),
        Err(error) => {
            student.doubt = Some(format!("{} cannot be read ({error})", receipt.label));
            return;
        }
    };

    if let Some((name, login)) = download::parse_receipt(&text)
        && receipt.label.contains(login)
    {
        student.identity.name = name.to_string();
        student.identity.login = login.to_string();
    }
}

fn is_system_file(name: &str) -> bool {
    name.starts_with('.') || ["__MACOSX", "Thumbs.db", "desktop.ini"].contains(&name)
}

/// Returns the name and path of each entry, sorted by name.
fn entries(dir: &Path) -> Result<Vec<(String, PathBuf)>, Error> {
    let mut entries = Vec::new();
    for entry in fs::read_dir(dir).map_err(Error::file("read", dir))? {
        let entry = entry.map_err(Error::file("read", dir))?;
        entries.push((
            decode_name(entry.file_name().as_encoded_bytes()),
            entry.path(),
        ));
    }
    entries.sort();
    Ok(entries)
}

/// Steps into the only directory of an unpacked archive, unless a course system named it after a
/// student.
fn without_wrapper(dir: PathBuf) -> Result<PathBuf, Error> {
    let mut entries = entries(&dir)?;
    entries.retain(|(name, _)| !is_system_file(name));
    Ok(match entries.as_slice() {
        [(name, only)] if only.is_dir() && download::parse(name).is_none() => only.clone(),
        _ => dir,
    })
}

/// Returns the numbers that only look like Canvas user IDs.
///
/// A real ID belongs to a single name, unlike the year in `ann_2026_10_lock.zip` and
/// `ben_2026_10_lock.zip`. Its files also have different file IDs, unlike `lock_2026_10_ann` and
/// `lock_2026_10_ben`.
fn false_canvas_ids(entries: &[(String, PathBuf)]) -> BTreeSet<String> {
    let visible = entries.iter().filter(|(name, _)| !is_system_file(name));
    let mut keys = BTreeMap::new();
    let mut files = BTreeMap::new();
    let mut false_ids = BTreeSet::new();
    for name in visible.filter_map(|(name, _)| download::parse(name)) {
        let Sender { key, identity } = name.sender;
        let id = identity.canvas_id;
        // The instructor may have unpacked an archive next to the original.
        let file = archive::stem(&name.file_name).unwrap_or(&name.file_name);
        let other_key = keys.insert(id.clone(), key.clone());
        let other_file = files.insert((id.clone(), name.sequence), file.to_string());
        let is_reused =
            name.sequence != Sequence::Unknown && other_file.is_some_and(|other| other != file);
        if !id.is_empty() && (is_reused || other_key.is_some_and(|other| other != key)) {
            false_ids.insert(id);
        }
    }
    false_ids
}

/// Returns true if a directory or a zip archive holds a course system's download of a whole class.
fn is_download(name: &str, path: &Path) -> bool {
    let mut paths = if path.is_dir() {
        wrapped_entries(path, 0)
    } else if path.is_file()
        && let Ok(file) = File::open(path)
    {
        archive::zip_index(BufReader::new(file))
    } else {
        return false;
    };
    paths.retain(|path| !path.iter().any(|part| is_system_file(part)));

    for depth in 0..MAX_WRAPPERS {
        let names: BTreeSet<&String> = paths.iter().filter_map(|path| path.get(depth)).collect();
        if has_download_names(name, &names) {
            return true;
        }
        if names.len() != 1 {
            break;
        }
    }
    false
}

/// Returns true if a course system seems to have chosen `names`, which are entries of `outer_name`.
fn has_download_names(outer_name: &str, names: &BTreeSet<&String>) -> bool {
    let (canvas, moodle_or_blackboard): (Vec<_>, Vec<_>) = names
        .iter()
        .filter_map(|name| download::parse(name))
        .partition(download::Name::is_canvas);

    // A student's own file name can look like Canvas's, so one sender isn't enough by itself.
    let senders: BTreeSet<&String> = canvas
        .iter()
        .map(|name| &name.sender.identity.name)
        .collect();
    let is_canvas = senders.len() > 1
        || (!senders.is_empty() && outer_name.to_lowercase().starts_with("submissions"));

    let gradescope_dirs = names
        .iter()
        .filter_map(|name| gradescope::number(name))
        .filter(|number| *number >= MIN_GRADESCOPE_ID);
    let is_gradescope =
        names.iter().any(|name| *name == gradescope::METADATA) || gradescope_dirs.count() > 1;

    is_canvas || is_gradescope || !moodle_or_blackboard.is_empty()
}

/// Lists the entries of `dir` as relative paths. If the only entry is a directory, lists its
/// entries instead.
fn wrapped_entries(dir: &Path, depth: usize) -> Vec<PathParts> {
    let mut entries = entries(dir).unwrap_or_default();
    entries.retain(|(name, path)| !is_system_file(name) && !path.is_symlink());
    match entries.as_slice() {
        [(name, only)] if only.is_dir() && depth < MAX_WRAPPERS => wrapped_entries(only, depth + 1)
            .into_iter()
            .map(|path| [vec![name.clone()], path].concat())
            .collect(),
        _ => entries.into_iter().map(|(name, _)| vec![name]).collect(),
    }
}

struct Unpacker {
    dest: PathBuf,
    bytes: u64,
    files: usize,
}

impl Visitor for Unpacker {
    fn wants(&mut self, path: &[String]) -> bool {
        // We unpack everything near the top, so that each entry gets accounted for.
        path.len() <= 2 || !tree::is_generated(&path[1..])
    }

    fn file(&mut self, path: PathParts, size: u64, content: &mut dyn Read) -> Result<(), String> {
        self.bytes = self.bytes.saturating_add(size);
        self.files += 1;
        if self.bytes > MAX_DOWNLOAD_BYTES || self.files > MAX_DOWNLOAD_FILES {
            return Err("it holds more than 16 GiB or a million files".into());
        }

        let dest = self.dest.join(path.iter().collect::<PathBuf>());
        fs::create_dir_all(dest.parent().unwrap_or(&self.dest))
            // A file system may treat two names as the same, and overwriting would lose a file.
            .and_then(|()| File::create_new(&dest))
            .map_err(|error| error.to_string())
            .and_then(|mut file| archive::copy(content, size, &mut file))
            .map_err(|reason| format!("{}: {reason}", lab_base::style::visible(&path.join("/"))))
    }
}
