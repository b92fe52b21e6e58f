//! Our own servers as processes, over the reference.

use crate::outcome::Outcome;
use crate::servers::{self, Build, Process, free_port};
use std::ffi::OsStr;
use std::path::Path;
use std::process::Command;

const PACKAGE: &str = "two-phase-commit-solution";
const SERVER: &str = "two-phase-commit-solution/server";

/// A `bank-server` in memory.
pub fn bank_server() -> Result<Process, Outcome> {
    bank(free_port()?, &["--in-memory".as_ref()])
}

/// A `bank-server` at this port whose table is in this schema. It keeps everything in this folder.
pub fn bank_server_in(data: &Path, schema: &str, port: u16) -> Result<Process, Outcome> {
    let words = ["--schema".as_ref(), schema.as_ref(), "--data".as_ref()];
    bank(port, &[&words[..], &[data.as_os_str()]].concat())
}

fn bank(port: u16, words: &[&OsStr]) -> Result<Process, Outcome> {
    let program = servers::built_with(PACKAGE, "bank-server", SERVER, Build::Dev)?;
    let listen = format!("127.0.0.1:{port}");
    let mut command = Command::new(program);
    servers::spawn(command.args(["--listen", &listen]).args(words), port)
}

/// A `tx-server` with its log in this folder, over these databases, each with its schema.
pub fn tx_server<'a>(
    build: Build,
    data: &Path,
    databases: impl IntoIterator<Item = (&'a str, &'a super::sql::Place)>,
) -> Result<Process, Outcome> {
    let port = free_port()?;
    let program = servers::built_with(PACKAGE, "tx-server", SERVER, build)?;
    let mut command = Command::new(program);
    command
        .args(["--listen", &format!("127.0.0.1:{port}"), "--data"])
        .arg(data);
    for (schema, place) in databases {
        command.args(["--participant", &format!("{schema}={}", place.url())]);
    }
    servers::spawn(&mut command, port)
}
