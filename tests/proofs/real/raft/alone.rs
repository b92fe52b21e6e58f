//! A member alone, ours or etcd's.

use crate::outcome::{Outcome, ensure};
use crate::raft::cluster::Kind;
use crate::servers::GET_ETCD;
use crate::servers::{Build, Process, free_port, spawn};
use crate::tools::{runs, text, tool};
use std::path::Path;
use std::process::{Command, Stdio};

/// An etcd with this data folder. `restore` is a snapshot that it is to begin with.
pub fn etcd(data: &Path, restore: Option<&Path>) -> Result<Process, Outcome> {
    let client = free_port()?;
    let peer = format!("http://127.0.0.1:{}", free_port()?);
    let clients = format!("http://127.0.0.1:{client}");
    let cluster = format!("m1={peer}");
    let folder = data.display().to_string();
    let who = [
        "--name",
        "m1",
        "--data-dir",
        &folder,
        "--initial-cluster",
        &cluster,
    ];
    let peers = ["--initial-advertise-peer-urls", &peer];
    if let Some(file) = restore {
        offline_snapshot("restore", file, &[&who[..], &peers].concat())?;
    }
    let mut command = Command::new("etcd");
    command
        .args(who)
        .args(peers)
        .args([
            "--listen-client-urls",
            &clients,
            "--advertise-client-urls",
            &clients,
        ])
        .args(["--listen-peer-urls", &peer])
        .args(["--logger", "zap", "--log-level", "panic"])
        .stderr(Stdio::null());
    spawn(&mut command, client).map_err(|_| Outcome::not_run("etcd", GET_ETCD))
}

/// A `raft-server` with this data folder. `restore` is a snapshot that it is to begin with.
pub fn ours(data: &Path, restore: Option<&Path>) -> Result<Process, Outcome> {
    server(&Kind::Ours(Build::Dev).program()?, data, restore)
}

/// Starts `program`, which is a `raft-server` on any Raft, as the only member of its cluster.
pub fn server(program: &Path, data: &Path, restore: Option<&Path>) -> Result<Process, Outcome> {
    let client = free_port()?;
    let mut command = Command::new(program);
    command
        .args(["--id", "1", "--peers", "1=127.0.0.1:0"])
        .args(["--listen", &format!("127.0.0.1:{client}")])
        .arg("--data")
        .arg(data);
    if let Some(file) = restore {
        command.arg("--restore").arg(file);
    }
    spawn(&mut command, client)
}

/// Runs a `snapshot` command that needs no server, and returns its output. etcd 3.4 only has these
/// in `etcdctl`, and 3.6 only in `etcdutl`.
pub fn offline_snapshot(action: &str, file: &Path, options: &[&str]) -> Result<String, Outcome> {
    let program = if runs("etcdutl", "version") {
        "etcdutl"
    } else {
        "etcdctl"
    };
    let mut command = Command::new(program);
    command.args(["snapshot", action]).arg(file).args(options);
    let output = tool(&mut command, GET_ETCD)?;
    ensure(output.status.success(), || {
        format!("{program} snapshot {action}: {}", text(&output.stderr))
    })?;
    Ok(text(&output.stdout))
}
