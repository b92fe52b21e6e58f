//! Starts a new cluster from a backup that `etcdctl snapshot save` took of this server or of etcd.
//!
//! Every member gets the same file before its first start. [`restore`] sends the file's keys and
//! leases to Raft as a leader's snapshot at entry 1, and puts the files that Raft writes into the
//! data directory. All the members then start with the same log without exchanging anything. The
//! old cluster's members, alarms and sequence numbers are dropped.
//!
//! A member that got a different file would silently disagree with the others, so the upper half of
//! the cluster's number is a hash of the file and the member IDs ([`Store::fits_backup`]). The
//! first leader picks the lower half at random, because two restores from the same file are still
//! two different clusters.

use super::format::{self, RaftFiles, Sample};
use super::member::inner_raft::{DIR, admission};
use super::member::{BOOT_FILE, boot_shell};
use super::net::NetConfig;
use super::stage::Stage;
use super::store::Store;
use dist_raft::{Index, Term};
use node::shell::{Shell, ShellConfig, ShellError};
use node::{Addr, Ctx, LocalTime, Node, OpId};
use sha2::{Digest, Sha256};
use std::fmt;
use std::path::{Path, PathBuf};
use tokio::task::LocalSet;

/// The reason that a restore failed.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum RestoreError {
    /// The backup file can't be read.
    Read(PathBuf, String),
    /// The file isn't a backup, or is damaged.
    Broken(PathBuf, String),
    /// The data directory already belongs to a member.
    Taken(PathBuf),
    /// Raft didn't keep the snapshot.
    NotStored(PathBuf),
    /// The data directory can't be written.
    Folder(ShellError),
}

impl fmt::Display for RestoreError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            RestoreError::Read(path, err) => write!(f, "cannot read {}: {err}", path.display()),
            RestoreError::Broken(path, err) => write!(
                f,
                "{} cannot be restored: {err}; give a file that `etcdctl snapshot save` wrote",
                path.display()
            ),
            RestoreError::Taken(path) => write!(
                f,
                "{} already has a member's files, which were left untouched: to start that \
                 member, leave out --restore; to restore the snapshot, pass a new directory to \
                 --data",
                path.display()
            ),
            RestoreError::NotStored(path) => write!(
                f,
                "{} cannot be restored: this server's Raft was sent it in one InstallSnapshot, but \
                 didn't report it after a restart; run `cargo lab test raft 5`",
                path.display()
            ),
            RestoreError::Folder(err) => err.fmt(f),
        }
    }
}

impl std::error::Error for RestoreError {}

/// Initializes the directory `data` from the backup in `file`.
pub async fn restore(file: &Path, data: &Path, config: &NetConfig) -> Result<(), RestoreError> {
    if data.join(BOOT_FILE).exists() {
        return Err(RestoreError::Taken(data.into()));
    }

    let bytes =
        std::fs::read(file).map_err(|err| RestoreError::Read(file.into(), err.to_string()))?;
    let members: Vec<u32> = config.peers.keys().copied().collect();
    let store =
        decode_backup(&bytes, &members).map_err(|err| RestoreError::Broken(file.into(), err))?;
    drop(bytes);

    let voters: Vec<Addr> = members.into_iter().map(Addr).collect();
    let files = to_raft_files(store, Addr(config.id), &voters)
        .ok_or_else(|| RestoreError::NotStored(file.into()))?;

    let mut shell_config = ShellConfig::new(Addr(config.id));
    shell_config.data = Some(data.into());
    let write = async {
        let shell: Shell<InitialFiles> =
            boot_shell(shell_config, (config.stage, files), config.stage)?;
        shell.shutdown().await
    };
    LocalSet::new()
        .run_until(write)
        .await
        .map_err(RestoreError::Folder)
}

/// Returns the files in which Raft stores `store` as its snapshot, if it also reads that back.
fn to_raft_files(store: Store, me: Addr, voters: &[Addr]) -> Option<RaftFiles> {
    let image = store.to_image();
    drop(store);

    // No member has the ID 0, so a single member gets the snapshot from there.
    let other = voters.iter().copied().find(|voter| *voter != me);
    let snapshot = format::first_snapshot(voters, image.clone());
    let files = format::write(me, voters, other.unwrap_or(Addr(0)), vec![snapshot]);

    let (index, term, stored) = format::read(me, voters, &files).snapshot?;
    (index == Index(1) && term == Term(1) && stored.bytes() == image).then_some(files)
}

/// Verifies a backup, and returns the initial store for a cluster of `members`.
fn decode_backup(bytes: &[u8], members: &[u32]) -> Result<Store, String> {
    const CHECKSUM_LEN: usize = 32;
    const MIN_PAGE_LEN: usize = 512;
    // A backup consists of whole pages, followed by their SHA-256.
    if bytes.len() % MIN_PAGE_LEN != CHECKSUM_LEN {
        return Err("it does not end with a checksum".into());
    }
    let (body, checksum) = bytes.split_at(bytes.len() - CHECKSUM_LEN);
    if *Sha256::digest(body) != *checksum {
        return Err("its checksum is wrong: it is damaged or incomplete".into());
    }

    // Earlier versions of this server made backups in the format of Raft's snapshots.
    let mut store = if Store::is_image(body) {
        Store::from_image(body).map_err(|err| err.to_string())?
    } else {
        Store::from_backup(body).map_err(|err| err.to_string())?
    };

    let mut hasher = Sha256::new_with_prefix(checksum);
    for member in members {
        hasher.update(member.to_be_bytes());
    }
    let number = hasher.finalize().first_chunk().copied();
    let last_member = members.iter().max().copied().unwrap_or(0);
    store.begin_cluster(number.map_or(0, u64::from_be_bytes), last_member.into());
    Ok(store)
}

/// A node that only writes Raft's initial files when it boots.
#[derive(Clone, PartialEq, Eq, Hash)]
struct InitialFiles;

impl Node for InitialFiles {
    type Config = (Stage, RaftFiles);
    type Msg = ();
    type Timer = ();
    type Op = ();
    type Ret = ();
    type View = ();

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        let (stage, files) = cx.cfg();
        Sample::new(*stage).save(cx);
        // Raft's files alone would look like those of a member that has already been admitted.
        admission::Record::default().save(cx);
        for (name, bytes) in files {
            let name = format!("{DIR}{name}");
            cx.disk().replace(&name, bytes);
            cx.disk().sync(&name);
        }
        InitialFiles
    }

    fn on_message(&mut self, _: &mut Ctx<'_, Self>, _: Addr, (): ()) {}
    fn on_timer(&mut self, _: &mut Ctx<'_, Self>, (): ()) {}
    fn on_op(&mut self, _: &mut Ctx<'_, Self>, _: OpId, (): ()) {}
    fn view(&self, _: LocalTime) {}
}
