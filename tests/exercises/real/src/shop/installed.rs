//! Starts the real systems that are installed on this machine. Each function returns an address, or `NotRun` if the system is
//! missing.

#[path = "../log/kafka.rs"]
#[allow(dead_code)] // the labs' exercises use the rest of these four files
pub mod kafka;
#[path = "../tx/postgres.rs"]
#[allow(dead_code)]
pub mod postgres;
#[path = "../ring/registry.rs"]
#[allow(dead_code)]
pub mod registry;
#[path = "../tx/sql.rs"]
#[allow(dead_code)]
mod sql;

use super::supervisor::Supervisor;
use crate::outcome::Outcome;
use crate::servers::{GET_ETCD, GET_MEMCACHED, GET_REDIS, free_port};
use crate::tools::require;
use std::fs::create_dir;
use std::process::Command;

/// Starts three etcd members, so that a kill can cause an election. Returns their addresses, separated by commas.
pub fn etcd(supervisor: &Supervisor) -> Result<String, Outcome> {
    require("etcd", "--version", GET_ETCD)?;
    let mut members = Vec::new();
    for number in 1..=3 {
        let peer = format!("http://127.0.0.1:{}", free_port()?);
        members.push((format!("etcd-{number}"), peer));
    }
    let cluster = members.iter().map(|(name, peer)| format!("{name}={peer}"));
    let cluster = cluster.collect::<Vec<_>>().join(",");
    let mut addresses = Vec::new();
    for (name, peer) in members {
        let port = free_port()?;
        let words = format!(
            "--name {name} --initial-cluster {cluster} \
             --listen-client-urls http://127.0.0.1:{port} --advertise-client-urls http://127.0.0.1:{port} \
             --listen-peer-urls {peer} --initial-advertise-peer-urls {peer}"
        );
        let mut etcd = command("etcd", &words);
        // Versions before 3.4 refuse these two as options, but not as variables.
        etcd.envs([("ETCD_LOGGER", "zap"), ("ETCD_LOG_LEVEL", "error")]);
        etcd.arg("--data-dir").arg(supervisor.folder(&name));
        addresses.push(start(supervisor, &name, etcd, port)?);
    }
    Ok(addresses.join(","))
}

/// A server for one bank. Returns the URL of its database.
pub fn postgres(supervisor: &Supervisor, name: &str) -> Result<String, Outcome> {
    postgres::programs()?;
    let (folder, port) = (supervisor.folder(name), free_port()?);
    create_dir(&folder)?;
    postgres::initdb(&folder)?;
    // Its shared memory is then in its folder, and goes with it.
    let settings = ["dynamic_shared_memory_type=mmap".into()];
    let server = postgres::server(&folder, port, &settings)?;
    let address = start(supervisor, name, server, port)?;
    Ok(format!("postgres://postgres@{address}/postgres"))
}

/// Starts a Redis that syncs each write before it answers. Otherwise a restart could repeat a fencing token.
pub fn redis(supervisor: &Supervisor) -> Result<String, Outcome> {
    require("redis-server", "--version", GET_REDIS)?;
    let (folder, port) = (supervisor.folder("redis"), free_port()?);
    create_dir(&folder)?;
    let words = format!("--bind 127.0.0.1 --port {port} --appendonly yes --appendfsync always");
    let mut redis = command("redis-server", &words);
    redis.args(["--save", "", "--dir"]).arg(folder);
    start(supervisor, "redis", redis, port)
}

/// One broker. It does not sync its log, so the log survives a kill of the process, but not a power failure.
pub fn kafka(supervisor: &Supervisor, more: &[&str]) -> Result<String, Outcome> {
    kafka::require_java()?;
    let (folder, port) = (supervisor.folder("kafka"), free_port()?);
    create_dir(&folder)?;
    // After a kill, the new process can register only when the session of the old one has expired.
    let settings = [
        "broker.session.timeout.ms=4000",
        "broker.heartbeat.interval.ms=500",
    ];
    let mut broker = kafka::broker(&folder, port, &[&settings, more].concat())?;
    // The process lives for less than a minute, and Java's optimising compiler would take most of its processor time.
    broker.env("JDK_JAVA_OPTIONS", "-XX:TieredStopAtLevel=1");
    start(supervisor, "kafka", broker, port)
}

/// Starts a memcached, which loses all items in a kill.
pub fn memcached(supervisor: &Supervisor) -> Result<String, Outcome> {
    require("memcached", "-V", GET_MEMCACHED)?;
    let port = free_port()?;
    let words = format!("-u nobody -l 127.0.0.1 -U 0 -p {port}");
    start(supervisor, "memcached", command("memcached", &words), port)
}

/// Starts a Consul, which loses all instances in a kill.
pub fn consul(supervisor: &Supervisor) -> Result<String, Outcome> {
    let (mut consul, port) = (Command::new(registry::consul()?), free_port()?);
    consul.args(registry::agent(port)?.split_whitespace());
    start(supervisor, "consul", consul, port)
}

fn command(program: &str, words: &str) -> Command {
    let mut command = Command::new(program);
    command.args(words.split_whitespace());
    command
}

fn start(
    supervisor: &Supervisor,
    name: &str,
    command: Command,
    port: u16,
) -> Result<String, Outcome> {
    supervisor.start(name, command, port)?;
    Ok(format!("127.0.0.1:{port}"))
}
