//! Snapshots that `etcdctl` saves: of etcd for ours, and of ours for etcd.

use super::alone;
use crate::outcome::{Checked, Outcome, ensure};
use crate::raft::ctl::Ctl;
use crate::servers::{Folder, Process};
use std::path::Path;

fn ask(server: &Process, words: &[&str]) -> Result<String, Outcome> {
    let said = Ctl::of(&server.address()).run(words)?;
    ensure(said.ok, || format!("{}: {}", words.join(" "), said.text))?;
    Ok(said.text)
}

/// All keys, now and at revision 8, without the head that names the cluster.
fn keys(server: &Process) -> Result<Vec<String>, Outcome> {
    let mut all = Vec::new();
    for at in ["--rev=0", "--rev=8"] {
        let said = ask(server, &["get", "", "--prefix", "-w", "json", at])?;
        let (_, kvs) = said.split_once("\"kvs\"").unwrap_or_default();
        all.push(kvs.to_string());
    }
    Ok(all)
}

/// Saves a snapshot and has etcd's tool look at it; answers its line: checksum, revision, keys, size.
fn save(server: &Process, to: &Path) -> Result<String, Outcome> {
    let file = to.display().to_string();
    ask(server, &["snapshot", "save", &file])?;
    alone::offline_snapshot("status", to, &[])
}

/// etcd's snapshot begins a cluster of ours, and what that one saves begins one of etcd.
pub fn both_ways() -> Checked {
    let folder = Folder::new()?;
    let at = |name: &str| folder.path().join(name);
    let etcd = alone::etcd(&at("etcd"), None)?;
    for n in 0..12 {
        let (key, value) = (format!("key{}", n % 5), n.to_string());
        ask(&etcd, &["put", &key, &value])?;
    }
    ask(&etcd, &["del", "key3"])?;
    ask(&etcd, &["compaction", "7"])?;
    let first = save(&etcd, &at("first"))?;
    let ours = alone::ours(&at("ours"), Some(&at("first")))?;
    let expected = keys(&etcd)?;
    let found = keys(&ours)?;
    ensure(found == expected && found[0].contains("a2V5"), || {
        format!("etcd has {expected:?}, and ours, restored from it, {found:?}")
    })?;
    ask(&ours, &["put", "key3", "again"])?;
    let second = save(&ours, &at("second"))?;
    let again = alone::etcd(&at("again"), Some(&at("second")))?;
    let expected = keys(&ours)?;
    let found = keys(&again)?;
    ensure(found == expected, || {
        format!("ours has {expected:?}, and etcd, restored from it, {found:?}")
    })?;
    Ok(format!("etcd's: {}; ours: {}", first.trim(), second.trim()))
}
