//! The server on our whole Raft, whose disk format differs from the guided one.

use super::alone;
use super::copy::RaftCopy;
use super::unfinished::{expect, survives_a_killed_leader};
use crate::outcome::{Checked, Outcome, ensure, fail};
use crate::raft::cluster::{Cluster, Kind};
use crate::servers::{Build, Folder};
use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// A killed leader and `--restore` work, and neither Raft starts on the other's directory.
pub fn whole() -> Checked {
    let whole = build_whole()?;
    let guided = Kind::Ours(Build::Dev).program()?;

    let mut cluster = Cluster::start_program(&whole)?;
    survives_a_killed_leader(&mut cluster)?;
    restores_a_backup(&cluster)?;
    refuses_directory(&mut cluster, &guided)?;
    refuses_lost_directory(&mut cluster)?;

    let mut cluster = Cluster::start(Kind::Ours(Build::Dev))?;
    expect(&cluster.endpoints(), &["put", "colour", "blue"], "OK")?;
    refuses_directory(&mut cluster, &whole)?;
    // Earlier releases didn't write this file.
    fs::remove_file(cluster.data(0).join("formats"))?;
    refuses_directory(&mut cluster, &whole)?;
    Ok("kill -9 and --restore work, and the other route's directory is refused".into())
}

fn build_whole() -> Result<PathBuf, Outcome> {
    let copy = RaftCopy::new("raft-whole")?;
    let lib = fs::read_to_string(copy.source("lib.rs"))?;
    let (Some((shared, _)), Some((_, whole))) = (
        lib.split_once("\n// route: guided"),
        lib.split_once("\n/* route: whole"),
    ) else {
        return fail("our lib.rs doesn't have the guided route switched on");
    };
    let whole = whole.replace("route: end */", "");
    fs::write(copy.source("lib.rs"), format!("{shared}{whole}"))?;
    copy.build(6)
}

fn restores_a_backup(cluster: &Cluster) -> Result<(), Outcome> {
    let folder = Folder::new()?;
    let backup = folder.path().join("backup.db");
    // A linearizable read makes sure that this member has the last write.
    let first = format!("127.0.0.1:{}", cluster.members[0].client);
    expect(&first, &["get", "colour"], "blue")?;
    let save = ["snapshot", "save", &backup.display().to_string()];
    expect(&first, &save, "saved")?;

    let restored = alone::server(&cluster.program, &folder.path().join("data"), Some(&backup))?;
    expect(&restored.address(), &["get", "colour"], "blue")
}

/// Restarts the first member with the program `other`, and then with its own again.
fn refuses_directory(cluster: &mut Cluster, other: &Path) -> Result<(), Outcome> {
    cluster.kill(0);
    let own = std::mem::replace(&mut cluster.program, other.into());
    exits_with(cluster, "another disk format")?;

    cluster.program = own;
    cluster.up(0)?;
    cluster.wait_for_leader()?;
    expect(&cluster.endpoints(), &["get", "colour"], "blue")
}

fn refuses_lost_directory(cluster: &mut Cluster) -> Result<(), Outcome> {
    cluster.kill(0);
    fs::remove_dir_all(cluster.data(0))?;
    exits_with(cluster, "has run before")
}

/// Starts the first member, which has to fail with `text` in its last line.
fn exits_with(cluster: &mut Cluster, text: &str) -> Result<(), Outcome> {
    cluster.up(0)?;
    let succeeded = cluster.ended(0, Duration::from_secs(30))?;
    let log = cluster.log(0);
    let last = log.lines().last().unwrap_or_default();
    ensure(!succeeded && last.contains(text), || {
        format!("a member wasn't refused with {text:?}: {log}")
    })
}
