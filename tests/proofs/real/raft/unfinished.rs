//! The server on a lab whose stages 5 and 6 are still `todo!`.

use super::copy::RaftCopy;
use crate::outcome::{Checked, Outcome, ensure};
use crate::raft::cluster::{Cluster, Kind};
use crate::raft::ctl::Ctl;
use crate::servers::{Build, Folder, free_port};
use std::path::Path;
use std::process::Command;

/// The files with the tasks of stages 5 and 6 that `Raft` calls.
const LATER_FILES: [&str; 5] = [
    "snapshot.rs",
    "membership.rs",
    "prevote.rs",
    "transfer.rs",
    "lease.rs",
];

/// `put`, `get` and a killed leader work, and everything from a later stage is refused.
pub fn after_stage_4() -> Checked {
    let copy = RaftCopy::new("raft-stage-4")?;
    for file in LATER_FILES {
        copy.use_skeleton(file)?;
    }
    let program = copy.build(4)?;

    let mut cluster = Cluster::start_program(&program)?;
    survives_a_killed_leader(&mut cluster)?;
    refuses_later_calls(&cluster)?;
    refuses_later_options(&program)?;

    // The learner finishes the lab, and restarts two of the members with the new server.
    let leader = cluster.leader()?;
    cluster.kill(leader);
    let follower = (leader + 1) % 3;
    cluster.kill(follower);
    cluster.program = Kind::Ours(Build::Dev).program()?;
    cluster.up(leader)?;
    cluster.up(follower)?;
    cluster.wait_for_leader()?;
    expect(&cluster.endpoints(), &["get", "colour"], "blue")?;

    for at in 0..3 {
        let log = cluster.log(at);
        ensure(!log.contains("panicked"), || log)?;
    }
    Ok("put, get and kill -9 work, and later stages are refused by name".into())
}

/// Runs `etcdctl`, which has to print `text`.
pub fn expect(endpoints: &str, words: &[&str], text: &str) -> Result<(), Outcome> {
    let said = Ctl::of(endpoints).run(words)?;
    ensure(said.text.contains(text), || {
        format!("`{}` printed {:?}", words.join(" "), said.text)
    })
}

/// Writes before and after a `kill -9` of the leader, and reads from it after its restart.
pub fn survives_a_killed_leader(cluster: &mut Cluster) -> Result<(), Outcome> {
    expect(&cluster.endpoints(), &["put", "colour", "green"], "OK")?;
    let leader = cluster.leader()?;
    cluster.kill(leader);
    cluster.wait_for_leader()?;
    expect(&cluster.running(), &["get", "colour"], "green")?;
    expect(&cluster.running(), &["put", "colour", "blue"], "OK")?;

    cluster.up(leader)?;
    cluster.wait_for_leader()?;
    let restarted = format!("127.0.0.1:{}", cluster.members[leader].client);
    expect(&restarted, &["get", "colour"], "blue")
}

fn refuses_later_calls(cluster: &Cluster) -> Result<(), Outcome> {
    let endpoints = cluster.endpoints();
    let url = format!("--peer-urls=http://127.0.0.1:{}", cluster.members[0].client);
    let follower = ((cluster.leader()? + 1) % 3 + 1).to_string();
    let calls: [(&[&str], &str); 4] = [
        (&["defrag"], "needs stage 5"),
        (&["member", "add", "fourth", &url], "needs stage 6"),
        (&["member", "remove", &follower], "needs stage 6"),
        (&["move-leader", &follower], "needs stage 6"),
    ];
    for (words, text) in calls {
        expect(&endpoints, words, text)?;
    }
    Ok(())
}

fn refuses_later_options(program: &Path) -> Result<(), Outcome> {
    let folder = Folder::new()?;
    let peers = format!(
        "--peers=1=127.0.0.1:{},2=127.0.0.1:{}",
        free_port()?,
        free_port()?
    );
    let options = [
        ("--restore=backup.db", "needs stage 5"),
        ("--join", "needs stage 6"),
        ("--lease-reads", "needs stage 6"),
    ];
    for (option, text) in options {
        // `--listen` has no port, so the server exits even if it accepts the option.
        let output = Command::new(program)
            .args(["--id=1", &peers])
            .args(["--listen=127.0.0.1", "--data=data", option])
            .current_dir(folder.path())
            .output()?;
        let errors = String::from_utf8_lossy(&output.stderr);
        ensure(errors.contains(text), || format!("{option}: {errors}"))?;
    }
    Ok(())
}
