//! The coordinator's permanent name and its participants' numbers, and the checks that its data
//! directory is complete.
//!
//! The name and the numbers are part of every prepared transaction's name, so they're never
//! reassigned. We store them in the file `identity`:
//!
//! ```text
//! owner tx-5f0c2a91d3b47e68
//! 1 bank_a
//! 2 bank_b
//! ```
//!
//! A coordinator that lost its decisions could roll back half of a committed transaction. Empty
//! marker files let us tell a lost file from one that was never created.

use crate::bank::{claim_directory, route};
use dist_commit::{DECISION_FILE, EPOCH_FILE};
use node::Addr;
use node::shell::{FolderLock, ShellError, create_directory, sync_path};
use std::fs::{self, File};
use std::hash::{BuildHasher, Hasher, RandomState};
use std::io::{self, Write};
use std::path::{Path, PathBuf};

const IDENTITY_FILE: &str = "identity";
/// The subdirectory for the files of the lab's coordinator.
pub const LOG: &str = "log";
/// The marker that says that [`DECISION_FILE`] has been created.
const HAS_DECISIONS: &str = "has-decisions";
/// The marker that says that the coordinator uses [`EPOCH_FILE`].
const HAS_EPOCH: &str = "has-epoch";

/// The coordinator's name, and the numbers of its participants.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Identity {
    /// The name that marks this coordinator's transactions.
    pub owner: String,
    /// Every schema that we've ever been started with, in the order of their numbers.
    schemas: Vec<String>,
}

impl Identity {
    /// Creates an identity with a random name.
    pub fn new() -> Identity {
        Identity {
            owner: format!("tx-{:016x}", random()),
            schemas: Vec::new(),
        }
    }

    /// Locks `dir` and loads its identity, or creates one. Any new `schemas` get the next numbers.
    /// Fails if part of the directory has been lost.
    pub fn open(dir: &Path, schemas: &[String]) -> Result<(Identity, FolderLock), ShellError> {
        let open_error =
            |err: io::Error| ShellError::Open(dir.join(IDENTITY_FILE), err.to_string());
        create_directory(dir)?;
        let lock = FolderLock::take(dir)?;
        claim_directory(dir, IDENTITY_FILE)?;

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

    /// Returns a participant's number, counting from 1. Without a data directory, nothing is
    /// stored, so the number follows from the participant's `index`.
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

    /// Atomically replaces the identity file.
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

/// Returns the path of a file that should exist in the data directory, but doesn't.
///
/// The epoch must exist if its marker does, and stored decisions need an identity. An identity
/// needs a marked decision file to exist. It also needs an epoch, unless the decision file has its
/// marker and is still empty.
fn find_missing_file(dir: &Path) -> Option<PathBuf> {
    let identity = dir.join(IDENTITY_FILE);
    let log = dir.join(LOG);
    let decision_bytes = fs::metadata(log.join(DECISION_FILE))
        .map(|file| file.len())
        .ok();
    let has_decision_marker = dir.join(HAS_DECISIONS).exists();
    let has_decided = decision_bytes > Some(0);
    if dir.join(HAS_EPOCH).exists() && !log.join(EPOCH_FILE).exists() {
        return Some(log.join(EPOCH_FILE));
    }

    // A learner may have chosen another name for the epoch file, so any other file counts. On the
    // whole route, the epoch may also be a record among the decisions.
    let mut files = fs::read_dir(&log).into_iter().flatten().flatten();
    let has_epoch = (route() == "whole" && has_decided)
        || files.any(|file| file.file_name() != DECISION_FILE && file.file_name() != "lock~");

    if !identity.exists() {
        return has_decided.then_some(identity);
    }
    if has_decision_marker && decision_bytes.is_none() {
        return Some(log.join(DECISION_FILE));
    }
    (!has_epoch && (has_decided || !has_decision_marker)).then(|| log.join(EPOCH_FILE))
}

/// Creates the decision file if necessary, and then its marker, so that we can detect its loss.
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

/// Creates the marker for [`EPOCH_FILE`] if the coordinator has written that file, so that we can
/// detect its loss.
pub fn note_epoch(dir: &Path) -> Result<(), ShellError> {
    let log = dir.join(LOG);
    let marker = dir.join(HAS_EPOCH);
    if marker.exists() || !log.join(EPOCH_FILE).exists() {
        return Ok(());
    }

    // Sync first, or a power failure could keep the marker and lose the file.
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

/// Returns an unpredictable number.
pub fn random() -> u64 {
    // The standard library seeds every `RandomState` with random keys.
    RandomState::new().build_hasher().finish()
}
