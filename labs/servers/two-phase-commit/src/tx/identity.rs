//! What a coordinator must know of itself at each start: the name that marks its transactions, and a number for each
//! participant.
//!
//! Both are in the names under which participants prepare transactions, so they are never given to another one. They are in
//! the file `identity` of the data folder, a line each: `owner tx-…`, then `1 bank_a`, `2 bank_b`.

use dist_commit::{DECISION_FILE, EPOCH_FILE};
use node::Addr;
use node::shell::{FolderLock, ShellError, create_directory, sync_path};
use std::fs::{self, File};
use std::hash::{BuildHasher, Hasher, RandomState};
use std::io::{self, Write};
use std::path::{Path, PathBuf};

const IDENTITY_FILE: &str = "identity";
/// The folder of the coordinator's own files, in the data folder.
pub const LOG: &str = "log";
/// An empty file, which says that the file of decisions has been created. Without it, that file may still be missing.
const HAS_DECISIONS: &str = "has-decisions";
/// An empty file, which says that the coordinator uses [`EPOCH_FILE`].
const HAS_EPOCH: &str = "has-epoch";

/// The coordinator's name, and the numbers of its participants.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Identity {
    /// Marks this coordinator's transactions.
    pub owner: String,
    schemas: Vec<String>,
}

impl Identity {
    /// A new name.
    pub fn new() -> Identity {
        Identity {
            owner: format!("tx-{:016x}", random()),
            schemas: Vec::new(),
        }
    }

    /// The identity in this folder, with a number for each of `schemas`. The lock keeps others from using the folder.
    pub fn open(dir: &Path, schemas: &[String]) -> Result<(Identity, FolderLock), ShellError> {
        let open_error =
            |err: io::Error| ShellError::Open(dir.join(IDENTITY_FILE), err.to_string());
        create_directory(dir)?;
        let lock = FolderLock::take(dir)?;

        if let Some(missing) = find_missing_file(dir) {
            let message = "it is missing, and without it a committed transaction may be rolled \
                           back. Restore it from a copy that has all decisions, or end the \
                           transactions in pg_prepared_xacts by hand and start with an empty \
                           directory";
            return Err(ShellError::Open(missing, message.into()));
        }
        create_decision_file(dir).map_err(open_error)?;
        note_epoch(dir)?;

        let stored = match fs::read_to_string(dir.join(IDENTITY_FILE)) {
            Ok(text) => Identity::parse(&text).ok_or_else(|| {
                open_error(io::Error::other(
                    "it is damaged: restore only this file, from a copy that lists all schemas. An \
                     old copy of the whole directory is not safe, because it's missing decisions",
                ))
            })?,
            Err(err) if err.kind() == io::ErrorKind::NotFound => Identity::new(),
            Err(err) => return Err(open_error(err)),
        };

        let mut identity = stored.clone();
        let is_new = |schema: &&String| !stored.schemas.contains(schema);
        identity
            .schemas
            .extend(schemas.iter().filter(is_new).cloned());
        identity.save(dir).map_err(open_error)?;
        Ok((identity, lock))
    }

    /// The participant's number, from 1. Without a data folder it is its place in `schemas`.
    pub fn number(&self, schema: &str, index: usize) -> Addr {
        let known = self.schemas.iter().position(|known| known == schema);
        Addr(known.unwrap_or(index) as u32 + 1)
    }

    fn parse(text: &str) -> Option<Identity> {
        let mut lines = text.lines();
        let owner = lines.next()?.strip_prefix("owner ")?.to_string();
        let schemas = lines
            .enumerate()
            .map(|(index, line)| {
                let (number, schema) = line.split_once(' ')?;
                (number.parse() == Ok(index + 1)).then(|| schema.to_string())
            })
            .collect::<Option<_>>()?;
        text.ends_with('\n').then_some(Identity { owner, schemas })
    }

    /// Replaces the file; a crash leaves the old one or the new one.
    fn save(&self, dir: &Path) -> io::Result<()> {
        let mut text = format!("owner {}\n", self.owner);
        for (index, schema) in self.schemas.iter().enumerate() {
            text += &format!("{} {schema}\n", index + 1);
        }

        let temporary = dir.join("identity.new~");
        let mut file = File::create(&temporary)?;
        file.write_all(text.as_bytes())?;
        file.sync_all()?;
        drop(file);
        fs::rename(&temporary, dir.join(IDENTITY_FILE))?;
        sync_path(dir)
    }
}

/// The part of a used data folder that is missing, if one is.
fn find_missing_file(dir: &Path) -> Option<PathBuf> {
    let identity = dir.join(IDENTITY_FILE);
    let log = dir.join(LOG);
    let length = fs::metadata(log.join(DECISION_FILE))
        .map(|file| file.len())
        .ok();
    let has_marker = dir.join(HAS_DECISIONS).exists();
    let has_decided = length > Some(0);
    if dir.join(HAS_EPOCH).exists() && !log.join(EPOCH_FILE).exists() {
        return Some(log.join(EPOCH_FILE));
    }

    // A learner may have chosen another name for the file with the number of the last start.
    let mut files = fs::read_dir(&log).into_iter().flatten().flatten();
    let has_epoch =
        files.any(|file| file.file_name() != DECISION_FILE && file.file_name() != "lock~");

    if !identity.exists() {
        return has_decided.then_some(identity);
    }
    if has_marker && length.is_none() {
        return Some(log.join(DECISION_FILE));
    }
    (!has_epoch && (has_decided || !has_marker)).then(|| log.join(EPOCH_FILE))
}

/// Creates the file of decisions if there is none, so that its loss can be noticed.
fn create_decision_file(dir: &Path) -> io::Result<()> {
    let log = dir.join(LOG);
    fs::create_dir_all(&log)?;
    File::options()
        .create(true)
        .append(true)
        .open(log.join(DECISION_FILE))?;
    sync_path(&log)?;
    sync_path(dir)?;
    File::create(dir.join(HAS_DECISIONS)).map(|_| ())
}

/// If the coordinator has written [`EPOCH_FILE`], remembers that, so that its loss can be noticed.
pub fn note_epoch(dir: &Path) -> Result<(), ShellError> {
    let log = dir.join(LOG);
    let marker = dir.join(HAS_EPOCH);
    if marker.exists() || !log.join(EPOCH_FILE).exists() {
        return Ok(());
    }

    // Otherwise a power cut could keep the mark and lose the file.
    sync_path(&log)
        .and_then(|()| File::create(&marker))
        .and_then(|_| sync_path(dir))
        .map_err(|err| ShellError::Open(marker, err.to_string()))
}

impl Default for Identity {
    fn default() -> Self {
        Identity::new()
    }
}

/// A number that nobody can guess.
pub fn random() -> u64 {
    // The standard library's hash maps begin with random keys.
    RandomState::new().build_hasher().finish()
}
