//! Three members as processes, ours or etcd's.

use super::ctl::Ctl;
use super::proxy::Links;
use crate::outcome::{Outcome, ensure, fail};
use crate::servers::{Build, Folder, GET_ETCD, built_with, free_port};
use rustix::process::{Pid, Signal, kill_process};
use std::fs::File;
use std::net::TcpStream;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

/// How many members.
pub const MEMBERS: usize = 3;

/// The server that the members run.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Kind {
    /// Our `raft-server`, over the reference.
    Ours(Build),
    /// The same server over the learner's Raft.
    Yours,
    /// The etcd on the `PATH`.
    Etcd,
}

impl Kind {
    /// Its name in tables.
    pub fn name(self) -> &'static str {
        match self {
            Kind::Ours(_) => "ours",
            Kind::Yours => "yours",
            Kind::Etcd => "etcd",
        }
    }

    /// Builds the server if it's not etcd, and returns its path.
    pub fn program(self) -> Result<PathBuf, Outcome> {
        match self {
            Kind::Ours(build) => built_with(
                "raft-solution",
                "raft-server",
                "raft-solution/server",
                build,
            ),
            Kind::Yours => built_with("raft-lab", "raft-server-lab", "server", Build::Dev),
            Kind::Etcd => Ok("etcd".into()),
        }
    }
}

/// One member.
pub struct Member {
    /// Its process, while it runs.
    child: Option<Child>,
    /// Where clients reach it.
    pub client: u16,
    /// Where it listens for the others.
    pub peer: u16,
    words: Vec<String>,
    log: PathBuf,
}

/// Three members, killed when this is dropped.
pub struct Cluster {
    /// The server that the members run.
    pub kind: Kind,
    /// The executable that [`Cluster::up`] starts.
    pub program: PathBuf,
    /// The members; the first is member 1.
    pub members: Vec<Member>,
    /// The links between them, if they can be cut.
    pub links: Option<Links>,
    folder: Folder,
}

impl Cluster {
    /// Starts three members with empty folders, and waits until they have a leader.
    pub fn start(kind: Kind) -> Result<Cluster, Outcome> {
        Cluster::launch(kind, kind.program()?, false)
    }

    /// As [`Cluster::start`], with links that can be cut.
    pub fn start_with_links(kind: Kind) -> Result<Cluster, Outcome> {
        Cluster::launch(kind, kind.program()?, true)
    }

    /// Starts three members of a learner's server that's already built.
    pub fn start_program(program: &Path) -> Result<Cluster, Outcome> {
        Cluster::launch(Kind::Yours, program.into(), false)
    }

    fn launch(kind: Kind, program: PathBuf, with_links: bool) -> Result<Cluster, Outcome> {
        let folder = Folder::new()?;
        let mut ports = Vec::new();
        for _ in 0..MEMBERS {
            ports.push((free_port()?, free_port()?));
        }
        let peers: Vec<u16> = ports.iter().map(|(_, peer)| *peer).collect();
        let links = with_links.then(|| Links::open(kind, &peers)).transpose()?;
        let mut members = Vec::new();
        for (at, (client, peer)) in ports.iter().enumerate() {
            let seen = match &links {
                Some(links) => links.seen_by(at),
                None => peers.clone(),
            };
            let data = folder.path().join(format!("member{}", at + 1));
            let words = match kind {
                Kind::Ours(_) | Kind::Yours => ours(at, &seen, *client, &data),
                Kind::Etcd => etcd(at, &seen, *client, *peer, &data),
            };
            members.push(Member {
                child: None,
                client: *client,
                peer: *peer,
                words,
                log: folder.path().join(format!("log{}", at + 1)),
            });
        }
        let mut cluster = Cluster {
            kind,
            program,
            members,
            links,
            folder,
        };
        for at in 0..MEMBERS {
            cluster.up(at)?;
        }
        cluster.wait_for_leader()?;
        Ok(cluster)
    }

    /// The folder of a member's files.
    pub fn data(&self, at: usize) -> PathBuf {
        self.folder.path().join(format!("member{}", at + 1))
    }

    /// All that a member has printed.
    pub fn log(&self, at: usize) -> String {
        std::fs::read_to_string(&self.members[at].log).unwrap_or_default()
    }

    /// Starts a member.
    pub fn up(&mut self, at: usize) -> Result<(), Outcome> {
        let member = &mut self.members[at];
        let log = File::options()
            .create(true)
            .append(true)
            .open(&member.log)?;
        let child = Command::new(&self.program)
            .args(&member.words)
            .stdout(Stdio::from(log.try_clone()?))
            .stderr(Stdio::from(log))
            .spawn();
        match child {
            Ok(child) => member.child = Some(child),
            Err(why) if why.kind() == std::io::ErrorKind::NotFound => {
                return Err(Outcome::not_run("etcd", GET_ETCD));
            }
            Err(why) => return fail(format!("can't start a member: {why}")),
        }
        Ok(())
    }

    /// `kill -9`.
    pub fn kill(&mut self, at: usize) {
        if let Some(mut child) = self.members[at].child.take() {
            let _ = child.kill();
            let _ = child.wait();
        }
    }

    /// Waits until a member exits, and returns whether its exit status is a success.
    pub fn ended(&mut self, at: usize, within: Duration) -> Result<bool, Outcome> {
        let until = Instant::now() + within;
        let Some(child) = &mut self.members[at].child else {
            return fail("that member isn't running");
        };
        while Instant::now() < until {
            if let Some(status) = child.try_wait()? {
                self.members[at].child = None;
                return Ok(status.success());
            }
            std::thread::sleep(Duration::from_millis(20));
        }
        fail(format!("member {} didn't exit within {within:?}", at + 1))
    }

    /// Sends a member a signal.
    pub fn signal(&self, at: usize, signal: Signal) -> Result<(), Outcome> {
        let pid = self.members[at].child.as_ref().map(Child::id);
        let pid = pid.and_then(|pid| Pid::from_raw(pid as i32));
        match pid {
            Some(pid) => Ok(kill_process(pid, signal)?),
            None => fail("that member isn't running"),
        }
    }

    /// The process ids of the members that run.
    pub fn pids(&self) -> Vec<u32> {
        let running = self.members.iter().filter_map(|m| m.child.as_ref());
        running.map(Child::id).collect()
    }

    /// The clients' addresses, as `etcdctl --endpoints` takes them.
    pub fn endpoints(&self) -> String {
        endpoints(self.members.iter())
    }

    /// The same, of the members that run.
    pub fn running(&self) -> String {
        endpoints(self.members.iter().filter(|m| m.child.is_some()))
    }

    /// Waits until a write succeeds through each running member. A member that knows no leader would refuse a watch.
    pub fn wait_for_leader(&mut self) -> Result<(), Outcome> {
        let until = Instant::now() + Duration::from_secs(30);
        for at in 0..self.members.len() {
            if self.members[at].child.is_none() {
                continue;
            }
            let port = self.members[at].client;
            while TcpStream::connect(("127.0.0.1", port)).is_err() {
                self.still_runs(at)?;
                ensure(Instant::now() < until, || {
                    "a member didn't start listening within 30 s".into()
                })?;
                std::thread::sleep(Duration::from_millis(20));
            }
            let ctl = Ctl::of(&endpoints([&self.members[at]].into_iter()));
            loop {
                for other in 0..self.members.len() {
                    self.still_runs(other)?;
                }
                let said = ctl.run(&["put", "is-there-a-leader", "yes"])?;
                if said.ok {
                    ctl.run(&["del", "is-there-a-leader"])?;
                    break;
                }
                ensure(Instant::now() < until, || {
                    format!(
                        "member {} found no leader within 30 s: {}",
                        at + 1,
                        said.text
                    )
                })?;
            }
        }
        Ok(())
    }

    /// Fails with the member's last message if its process has exited.
    fn still_runs(&mut self, at: usize) -> Result<(), Outcome> {
        let Some(child) = &mut self.members[at].child else {
            return Ok(());
        };
        let Some(status) = child.try_wait()? else {
            return Ok(());
        };
        let said = self.log(at);
        // Prefer the server's own error message to the last line of its output.
        let own = said.lines().rfind(|line| line.starts_with("raft-server: "));
        let last = own.or(said.lines().last()).unwrap_or("nothing");
        fail(format!(
            "member {} exited unexpectedly ({status}). Its last message was:\n         {last}",
            at + 1,
        ))
    }

    /// Which member leads; the answer may be old when it is here.
    pub fn leader(&self) -> Result<usize, Outcome> {
        let until = Instant::now() + Duration::from_secs(20);
        let mut last_error = String::new();
        while Instant::now() < until {
            for (at, member) in self.members.iter().enumerate() {
                if member.child.is_none() {
                    continue;
                }
                match Ctl::of(&format!("127.0.0.1:{}", member.client)).count_leaders() {
                    Ok(0) => {}
                    Ok(_) => return Ok(at),
                    // The member may still be starting.
                    Err(Outcome::Failed(err)) => last_error = format!(". {err}"),
                    Err(other) => return Err(other),
                }
            }
        }
        let name = self.kind.name();
        fail(format!(
            "the cluster \"{name}\" elected no leader within 20 s{last_error}"
        ))
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        for at in 0..self.members.len() {
            self.kill(at);
        }
    }
}

fn endpoints<'m>(members: impl Iterator<Item = &'m Member>) -> String {
    let each = members.map(|member| format!("127.0.0.1:{}", member.client));
    each.collect::<Vec<_>>().join(",")
}

fn ours(at: usize, seen: &[u16], client: u16, data: &Path) -> Vec<String> {
    let peers = seen.iter().enumerate();
    let peers: Vec<String> = peers
        .map(|(at, port)| format!("{}=127.0.0.1:{port}", at + 1))
        .collect();
    let words = [
        "--id".into(),
        (at + 1).to_string(),
        "--peers".into(),
        peers.join(","),
        "--listen".into(),
        format!("127.0.0.1:{client}"),
        "--data".into(),
        data.display().to_string(),
    ];
    words.into()
}

fn etcd(at: usize, seen: &[u16], client: u16, peer: u16, data: &Path) -> Vec<String> {
    let first = seen.iter().enumerate();
    let first: Vec<String> = first
        .map(|(at, port)| format!("m{}=http://127.0.0.1:{port}", at + 1))
        .collect();
    let client = format!("http://127.0.0.1:{client}");
    let words = [
        "--name".into(),
        format!("m{}", at + 1),
        "--data-dir".into(),
        data.display().to_string(),
        "--listen-client-urls".into(),
        client.clone(),
        "--advertise-client-urls".into(),
        client,
        "--listen-peer-urls".into(),
        format!("http://127.0.0.1:{peer}"),
        "--initial-advertise-peer-urls".into(),
        format!("http://127.0.0.1:{}", seen[at]),
        "--initial-cluster".into(),
        first.join(","),
        "--logger".into(),
        "zap".into(),
        "--log-level".into(),
        "error".into(),
    ];
    words.into()
}
