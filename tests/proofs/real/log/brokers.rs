//! Our `log-server` as processes that can be killed and started again.

use crate::outcome::Outcome;
use crate::servers::{self, Build, Folder, Process, free_port};
use std::fs::File;
use std::path::PathBuf;
use std::process::Command;

/// Starts our `log-server` in memory on a free port.
pub fn ours(build: Build) -> Result<Process, Outcome> {
    let port = free_port()?;
    let mut command = Command::new(program(build)?);
    servers::spawn(command.args(["--in-memory", "--listen", &at(port)]), port)
}

/// Builds `log-server`, once, and says where it is.
pub fn program(build: Build) -> Result<PathBuf, Outcome> {
    servers::built_with(
        "message-log-solution",
        "log-server",
        "message-log-solution/server",
        build,
    )
}

fn at(port: u16) -> String {
    format!("127.0.0.1:{port}")
}

/// A broker that keeps its data, or a cluster of them.
pub struct Brokers {
    program: PathBuf,
    /// Where clients reach each of them.
    ports: Vec<u16>,
    /// What each is started with.
    words: Vec<Vec<String>>,
    /// Those that run.
    running: Vec<Option<Process>>,
    folder: Folder,
}

impl Brokers {
    /// Starts so many with empty folders: one alone, or a cluster.
    pub fn start(count: usize) -> Result<Brokers, Outcome> {
        let folder = Folder::new()?;
        let (mut ports, mut peers) = (Vec::new(), Vec::new());
        for number in 1..=count {
            ports.push(free_port()?);
            peers.push(format!("{number}={}", at(free_port()?)));
        }
        let words = (1..).zip(&ports).map(|(number, port): (usize, _)| {
            let data = folder.path().join(format!("broker{number}"));
            let mut words = vec!["--listen".into(), at(*port), "--data".into()];
            words.push(data.display().to_string());
            if count > 1 {
                words.extend(["--id".into(), number.to_string()]);
                words.extend(["--peers".into(), peers.join(",")]);
            }
            words
        });
        let mut brokers = Brokers {
            program: program(Build::Dev)?,
            words: words.collect(),
            running: ports.iter().map(|_| None).collect(),
            ports,
            folder,
        };
        (0..count).try_for_each(|broker| brokers.up(broker))?;
        Ok(brokers)
    }

    /// How many there are.
    pub fn count(&self) -> usize {
        self.ports.len()
    }

    /// Starts a broker, again with the same port and the same folder.
    pub fn up(&mut self, broker: usize) -> Result<(), Outcome> {
        let log = File::options()
            .create(true)
            .append(true)
            .open(self.messages(broker))?;
        let mut command = Command::new(&self.program);
        command.args(&self.words[broker]).stderr(log);
        self.running[broker] = Some(servers::spawn(&mut command, self.ports[broker])?);
        Ok(())
    }

    /// `kill -9`.
    pub fn kill(&mut self, broker: usize) {
        self.running[broker] = None;
    }

    /// Where clients reach them.
    pub fn addresses(&self) -> Vec<String> {
        self.ports.iter().copied().map(at).collect()
    }

    /// The folder with a broker's files.
    pub fn data(&self, broker: usize) -> PathBuf {
        self.folder.path().join(format!("broker{}", broker + 1))
    }

    /// All that a broker has said of errors.
    pub fn said(&self, broker: usize) -> String {
        std::fs::read_to_string(self.messages(broker)).unwrap_or_default()
    }

    fn messages(&self, broker: usize) -> PathBuf {
        self.folder.path().join(format!("said{}", broker + 1))
    }
}
