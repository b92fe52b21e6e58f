//! A member that's started on the data directory of another cluster.

use crate::cluster::{Member, Sockets, folder, get, local, put, settled, start};
use crate::restore::{fixture, prepared, start_all, value};
use dist_raft::{Entry, Index, Payload, Term};
use node::Addr;
use raft_server::command::{Command, Envelope, encode};
use raft_server::net::NetConfig;
use std::fs;
use std::io::{BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::process::{self, Child, Stdio};

/// A member in a process of its own, so that a test can read what it prints.
struct Process(Child);

impl Process {
    fn start((sockets, config): (Sockets, NetConfig), data: &Path) -> Process {
        drop(sockets);
        let peers = config.peers.iter().map(|(id, at)| format!("{id}={at}"));
        let mut command = process::Command::new(env!("CARGO_BIN_EXE_raft-server-reference"));
        command.args(["--id", &config.id.to_string(), "--listen", "127.0.0.1:0"]);
        command.args(["--peers", &peers.collect::<Vec<_>>().join(",")]);
        command.arg("--data").arg(data);
        command.stdout(Stdio::null()).stderr(Stdio::piped());
        Process(command.spawn().expect("starts"))
    }

    /// Waits until it refuses a peer.
    async fn complaint(&mut self) -> String {
        let mut stderr = self.0.stderr.take().expect("is piped");
        let read = move || {
            let mut lines = BufReader::new(&mut stderr).lines();
            let line = lines.find(|line| line.as_ref().is_ok_and(|line| line.contains("refusing")));
            (line, stderr)
        };
        let (line, stderr) = tokio::task::spawn_blocking(read).await.expect("no panic");
        // The pipe has to stay open for its next complaint.
        self.0.stderr = Some(stderr);
        line.expect("it prints something").expect("is text")
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.0.kill().expect("can be killed");
        self.0.wait().expect("ends");
    }
}

/// The cluster's number, as this member tells it to clients.
async fn number(member: &Member) -> u64 {
    let found = member.kv().await.range(get("color")).await;
    let header = found.expect("is served").into_inner().header;
    header.expect("has one").cluster_id
}

/// Starts these members, writes `color`, and stops them. Returns their cluster's number.
async fn run_once(members: Vec<(Sockets, NetConfig)>, color: &str) -> u64 {
    let members = start_all(members);
    settled(&members).await;
    let done = members[0].kv().await.put(put("color", color)).await;
    done.expect("is served");
    let number = number(&members[0]).await;
    for member in members {
        member.stopped().await;
    }
    number
}

/// A new cluster acknowledges a write and restarts. Member 3 gets the old cluster's directory,
/// and the later term. Each cluster starts from a backup, if it has one.
fn the_old_member_is_refused(old_backup: Option<PathBuf>, new_backup: Option<PathBuf>) {
    let (old, new) = (folder(), folder());
    local(async {
        let members = prepared(&old, |_| old_backup.clone()).await;
        for (_, config) in &members {
            set_term(config, 50);
        }
        let old_number = run_once(members, "old").await;
        let new_number = run_once(prepared(&new, |_| new_backup.clone()).await, "new").await;

        let mut members = prepared(&new, |_| None).await;
        let directory = old.path().join("new3");
        let mut stranger = Process::start(members.remove(2), &directory);
        let members = start_all(members);
        let said = stranger.complaint().await;
        for wanted in [
            format!("belongs to cluster {new_number:x}, but"),
            format!("this member belongs to cluster {old_number:x}."),
            directory.display().to_string(),
        ] {
            assert!(said.contains(&wanted), "{wanted}: {said}");
        }
        settled(&members).await;
        for member in &members {
            assert_eq!(value(member, "color", 0).await, Some(b"new".to_vec()));
        }
    });
}

#[test]
fn a_member_of_an_earlier_cluster_is_refused() {
    the_old_member_is_refused(None, None);
}

#[test]
fn a_member_that_was_left_out_of_a_restore_is_refused() {
    the_old_member_is_refused(None, Some(fixture("etcd-3.4.23.db")));
}

#[test]
fn a_member_of_an_earlier_restore_from_the_same_backup_is_refused() {
    let backup = fixture("etcd-3.4.23.db");
    the_old_member_is_refused(Some(backup.clone()), Some(backup));
}

#[test]
fn a_restored_member_refuses_a_cluster_that_began_without_its_backup() {
    let folder = folder();
    local(async {
        let file = |id| (id == 1).then(|| fixture("etcd-3.4.23.db"));
        let mut members = prepared(&folder, file).await;
        let restored = members.remove(0);
        for (_, config) in &members {
            set_term(config, 1);
        }
        let others = start_all(members);
        settled(&others).await;
        let mut restored = Process::start(restored, &folder.path().join("new1"));
        let said = restored.complaint().await;
        let wanted = format!("belongs to cluster {:x}, but", number(&others[0]).await);
        assert!(said.contains(&wanted), "{said}");
        settled(&others).await;
    });
}

#[test]
fn a_member_whose_first_entry_looks_like_the_backup_stops() {
    let folder = folder();
    local(async {
        let file = |id| (id != 1).then(|| fixture("etcd-3.4.23.db"));
        let mut members = prepared(&folder, file).await;
        // It crashed in an earlier cluster, before that cluster's number had reached it.
        let (sockets, config) = members.remove(0);
        set_term(&config, 1);
        let (term, payload) = (Term(1), Payload::Empty);
        let log = node::record(&(Index(1), Entry { term, payload }));
        fs::write(folder.path().join("new1/raft/log"), log).expect("is written");

        for (_, config) in &members {
            set_term(config, 1);
        }
        let others = start_all(members);
        settled(&others).await;
        let why = start(sockets, config).ended().await.expect_err("stops");
        assert!(why.to_string().contains("the same snapshot"), "{why}");
    });
}

#[test]
fn a_member_whose_number_was_never_committed_takes_the_one_that_was() {
    let folder = folder();
    local(async {
        let mut members = prepared(&folder, |_| None).await;
        for (_, config) in &members {
            set_term(config, 1);
        }
        // It led term 1, and crashed before anyone had its entries. Release 0.5.0 puts other
        // commands in the same entry as the number.
        let (sockets, config) = members.remove(0);
        let envelope = Envelope {
            origin: 1,
            boot: 1,
            floor: 0,
            commands: vec![(0, Command::Found(77)), (1, Command::Compact(1))],
        };
        let payloads = [Payload::Empty, Payload::Command(encode(&[envelope]).into())];
        let records = (1..).zip(payloads).flat_map(|(index, payload)| {
            let term = Term(1);
            node::record(&(Index(index), Entry { term, payload }))
        });
        let log = folder.path().join("new1/raft/log");
        fs::write(log, records.collect::<Vec<u8>>()).expect("is written");

        let mut members = start_all(members);
        settled(&members).await;
        members.push(start(sockets, config));
        settled(&members).await;
        assert_eq!(number(&members[2]).await, number(&members[0]).await);
    });
}

/// Makes a member start in this term. It counts as one that has run before, so it waits for nobody.
pub fn set_term(config: &NetConfig, term: u64) {
    let raft = config.data.as_ref().expect("has a directory").join("raft");
    fs::create_dir_all(&raft).expect("is made");
    let vote = postcard::to_vec(&(Term(term), None::<Addr>)).expect("has an encoding");
    fs::write(raft.join("vote"), vote).expect("is written");
    if raft.join("started").exists() {
        fs::remove_file(raft.join("started")).expect("is removed");
    }
}
