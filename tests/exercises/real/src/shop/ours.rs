//! The workbook's servers as the shop's services, and the shop's own processes behind `balance`.

use super::process::Setup;
use super::supervisor::Supervisor;
use super::wire::TRY_SECONDS;
use crate::outcome::{Outcome, fail};
use crate::servers::{Build, build_all, free_port};
use services::shop::{SERVICE, to_json};
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::process::Command;

/// The names of the shop's processes.
pub const SHOPS: [&str; 2] = ["shop-1", "shop-2"];
/// The names of the store's members. The first has no number, because scripts address it as `store`.
pub const STORES: [&str; 3] = ["store", "store-2", "store-3"];

/// The lab of each server, the server's name, and its name over the learner's code.
pub const PROGRAMS: [(&str, &str, &str); 8] = [
    ("raft", "raft-server", "raft-server-lab"),
    ("two-phase-commit", "bank-server", "bank-server-lab"),
    ("two-phase-commit", "tx-server", "tx-server-lab"),
    ("lock", "lock-server", "lock-server-lab"),
    ("message-log", "log-server", "log-server-lab"),
    ("cache", "cache-server", "cache-server-lab"),
    ("hash-ring", "ring-server", "ring-server-lab"),
    ("hash-ring", "balance", "balance-lab"),
];

/// The compiled servers. Each method starts a service on a free port, and returns its address.
pub struct Servers(BTreeMap<&'static str, PathBuf>);

impl Servers {
    /// Compiles all servers: those of the labs in `mine` over the learner's code, the others over the reference.
    pub fn build(mine: &[String]) -> Result<Servers, Outcome> {
        let choices = PROGRAMS.map(|(lab, name, learners)| {
            let (package, bin) = match mine.iter().any(|one| one == lab) {
                true => (format!("{lab}-lab"), learners),
                false => (format!("{lab}-solution"), name),
            };
            (format!("{package}/server"), package, bin)
        });
        let wanted = choices
            .each_ref()
            .map(|(features, package, bin)| (&**package, *bin, &**features));
        eprintln!("building the {} servers", wanted.len());
        let names = PROGRAMS.map(|(_, name, _)| name);
        Ok(Servers(
            names
                .into_iter()
                .zip(build_all(&wanted, Build::Dev)?)
                .collect(),
        ))
    }

    /// A Raft cluster of three members. Their addresses are separated by commas.
    pub fn store(&self, supervisor: &Supervisor) -> Result<String, Outcome> {
        let mut peers = Vec::new();
        for id in 1..=STORES.len() {
            peers.push(format!("{id}=127.0.0.1:{}", free_port()?));
        }
        let mut addresses = Vec::new();
        for (id, name) in (1..).zip(STORES) {
            let mut command = self.with_data("raft-server", supervisor, name);
            command.args(["--id", &id.to_string(), "--peers", &peers.join(",")]);
            addresses.push(start(supervisor, name, command)?);
        }
        Ok(addresses.join(","))
    }

    /// A bank whose table is in `schema`. Returns its URL.
    pub fn bank(&self, supervisor: &Supervisor, schema: &str) -> Result<String, Outcome> {
        let name = format!("bank-{}", schema.rsplit('_').next().unwrap_or(schema));
        let mut command = self.with_data("bank-server", supervisor, &name);
        command.args(["--schema", schema]);
        let address = start(supervisor, &name, command)?;
        Ok(format!("postgres://postgres@{address}/postgres"))
    }

    /// The coordinator in front of these databases, each with its schema and its URL.
    pub fn ledger(
        &self,
        supervisor: &Supervisor,
        databases: &[(String, String)],
    ) -> Result<String, Outcome> {
        let mut command = self.with_data("tx-server", supervisor, "ledger");
        for (schema, url) in databases {
            command.args(["--participant", &format!("{schema}={url}")]);
        }
        start(supervisor, "ledger", command)
    }

    pub fn locks(&self, supervisor: &Supervisor) -> Result<String, Outcome> {
        let command = self.with_data("lock-server", supervisor, "locks");
        start(supervisor, "locks", command)
    }

    pub fn log(&self, supervisor: &Supervisor) -> Result<String, Outcome> {
        let command = self.with_data("log-server", supervisor, "log");
        start(supervisor, "log", command)
    }

    pub fn cache(&self, supervisor: &Supervisor) -> Result<String, Outcome> {
        start(supervisor, "cache", Command::new(&self.0["cache-server"]))
    }

    pub fn registry(&self, supervisor: &Supervisor) -> Result<String, Outcome> {
        let mut command = Command::new(&self.0["ring-server"]);
        command.arg("--in-memory");
        start(supervisor, "registry", command)
    }

    /// Two processes of the shop, and `balance` in front of them. `balance` learns of the two a moment later.
    pub fn shops(&self, supervisor: &Supervisor, setup: &Setup) -> Result<String, Outcome> {
        for name in SHOPS {
            let mut command = Command::new(std::env::current_exe()?);
            command.args(["shop-process", name, &to_json(setup)]);
            start(supervisor, name, command)?;
        }
        let mut command = Command::new(&self.0["balance"]);
        command.args(["--registry", &setup.addresses.registry]);
        command.args(["--service", &setup.addresses.service(SERVICE)]);
        // A short wait also shortens the pauses after the registry was down.
        command.args(["--wait", "2", "--timeout", &TRY_SECONDS.to_string()]);
        start(supervisor, "balance", command)
    }

    fn with_data(&self, program: &str, supervisor: &Supervisor, name: &str) -> Command {
        let mut command = Command::new(&self.0[program]);
        command.arg("--data").arg(supervisor.folder(name));
        command
    }
}

/// Starts a program that takes `--listen`, and returns its address.
fn start(supervisor: &Supervisor, name: &str, mut command: Command) -> Result<String, Outcome> {
    let port = match free_port() {
        Ok(port) => port,
        Err(why) => return fail(format!("there is no free port for {name}: {why}")),
    };
    let address = format!("127.0.0.1:{port}");
    command.args(["--listen", &address]);
    supervisor.start(name, command, port)?;
    Ok(address)
}
