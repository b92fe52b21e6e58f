//! The command line of `raft-server`, one member of a cluster that speaks part of etcd's v3 API.
//! The server itself starts in `net.rs`.

// The library shares these modules, and its tests use the rest.
#![allow(dead_code, unused_imports)]

mod api;
mod bolt;
mod bridge;
mod command;
mod config;
mod convert;
mod error;
mod format;
mod member;
mod message;
mod net;
mod pb;
mod request;
mod restore;
mod services;
mod size;
mod stage;
mod store;

use net::{NetConfig, run};
use node::shell::{BadOptions, Options, Stop, listen, program};
use restore::restore;
use stage::Stage;
use std::collections::BTreeMap;
use std::error::Error;
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;
use tokio::net::TcpListener;

const USAGE: &str = "\
One member of a cluster that speaks part of etcd's v3 API.

usage: raft-server --id N --peers 1=HOST:PORT,2=HOST:PORT,… --data DIR
                   [--listen HOST:PORT] [--join] [--name NAME] [--advertise URL]
                   [--restore FILE] [--election-ms MS] [--heartbeat-ms MS] [--quota-mb MB]
                   [--lease-reads]

  --id N              this member's number in --peers
  --peers 1=…,2=…     the addresses that the members use to reach each other. This member listens
                      on its own entry. There are no passwords, so anyone who can reach these
                      addresses can use them. A member with a new directory waits until all the
                      others have answered it. To add members later, see --join
  --data DIR          the directory for this member's log. Acknowledged writes are on disk
  --listen HOST:PORT  the address for clients (default 127.0.0.1:2379): etcd's API, and the
                      pages /health, /version and /metrics
  --join              joins a running cluster. First run `etcdctl member add --learner`, which
                      prints the ID. Then start this member with all members in --peers and a
                      new --data directory, and run `etcdctl member promote`. To replace a member
                      that lost its data, also remove the old one: `etcdctl member remove`
  --name NAME         the name in `member list` (default raft-N)
  --advertise URL,…   the addresses that clients are told to use (default: the --listen address,
                      or the host in --peers if --listen covers all of the machine's addresses)
  --restore FILE      starts a new cluster with the keys and leases of a snapshot, a file from
                      `etcdctl snapshot save` of this server or of etcd. Start every member with
                      the same FILE, the same --peers and a new --data directory. Leave out
                      --restore when you restart
  --election-ms MS    the minimum election timeout: a member that doesn't hear from a leader
                      for this long, or up to twice as long, starts an election (default 1000)
  --heartbeat-ms MS   the time between the leader's heartbeats (default 100)
  --quota-mb MB       the maximum total size of keys and values (default 2048). Once it's reached,
                      writes are rejected: delete keys, compact, and run `etcdctl alarm disarm`
  --lease-reads       the leader answers reads without contacting the others while it has a
                      lease. This is safe only if all clocks run at nearly the same rate, and all
                      members have the same --election-ms. Members with another one ignore this
                      member. Stop all members before you change --election-ms";

struct Arguments {
    config: NetConfig,
    listen: String,
    restore: Option<PathBuf>,
}

/// The options as they were given, before validation and defaults.
#[derive(Default)]
struct RawOptions {
    id: Option<u32>,
    peers: Option<BTreeMap<u32, String>>,
    data: Option<PathBuf>,
    listen: Option<String>,
    join: bool,
    name: Option<String>,
    advertise: Vec<String>,
    restore: Option<PathBuf>,
    election: Option<Duration>,
    heartbeat: Option<Duration>,
    quota: Option<u64>,
    lease_reads: bool,
}

fn main() -> ExitCode {
    program("raft-server", USAGE, parse_options, serve)
}

fn parse_options(options: &mut Options) -> Result<Arguments, BadOptions> {
    let mut raw = RawOptions::default();
    while let Some(option) = options.next()? {
        match option.as_str() {
            "--id" => raw.id = Some(options.parse("a number")?),
            "--peers" => raw.peers = Some(parse_peers(&options.text()?)?),
            "--listen" => raw.listen = Some(options.text()?),
            "--name" => raw.name = Some(options.text()?),
            "--advertise" => raw.advertise = parse_urls(&options.text()?)?,
            "--restore" => raw.restore = Some(options.value()?.into()),
            "--election-ms" => raw.election = Some(parse_millis(options)?),
            "--heartbeat-ms" => raw.heartbeat = Some(parse_millis(options)?),
            "--quota-mb" => raw.quota = Some(options.parse("a number")?),
            "--data" => raw.data = Some(options.value()?.into()),
            "--join" => raw.join = true,
            "--lease-reads" => raw.lease_reads = true,
            _ => return Err(options.unknown()),
        }
    }
    raw.validate()
}

fn parse_millis(options: &mut Options) -> Result<Duration, BadOptions> {
    match options.parse("a number of milliseconds")? {
        0 => Err(options.needs("at least 1")),
        millis => Ok(Duration::from_millis(millis)),
    }
}

fn parse_peers(text: &str) -> Result<BTreeMap<u32, String>, String> {
    let mut peers = BTreeMap::new();
    for part in text.split(',') {
        let malformed = || format!("--peers needs 1=HOST:PORT,2=HOST:PORT and so on, not {part:?}");
        let (id, socket) = part.split_once('=').ok_or_else(malformed)?;
        let id = id.parse().ok().filter(|id| *id > 0).ok_or_else(malformed)?;
        let (host, port) = socket.rsplit_once(':').ok_or_else(malformed)?;
        if host.is_empty() || port.parse::<u16>().is_err() {
            return Err(malformed());
        }
        if peers.insert(id, socket.to_string()).is_some() {
            return Err(format!("--peers names member {id} twice"));
        }
    }
    Ok(peers)
}

fn parse_urls(text: &str) -> Result<Vec<String>, String> {
    let urls = text.split(',').map(|url| {
        let rest = url.strip_prefix("http://").or(url.strip_prefix("https://"));
        match rest {
            Some(rest) if !rest.is_empty() => Ok(url.to_string()),
            _ => Err(format!("--advertise needs http://HOST:PORT, not {url:?}")),
        }
    });
    urls.collect()
}

impl RawOptions {
    fn validate(self) -> Result<Arguments, BadOptions> {
        let id = self
            .id
            .ok_or("--id is missing: pass this member's number in --peers")?;
        let peers = self.peers.ok_or("--peers is missing")?;
        if !peers.contains_key(&id) {
            return Err(format!("--id is {id}, but --peers doesn't list that member").into());
        }
        if self.join && peers.len() < 2 {
            return Err("--join needs the existing members in --peers".into());
        }
        let without_port = peers.iter().find(|(_, address)| address.ends_with(":0"));
        if let Some((id, address)) = without_port.filter(|_| peers.len() > 1) {
            return Err(format!(
                "--peers gives {address} for member {id}: the others need its real port"
            )
            .into());
        }
        if self.join && self.restore.is_some() {
            return Err(
                "--restore starts a new cluster, and --join joins an existing one: use only one \
                 of them"
                    .into(),
            );
        }
        let data = self
            .data
            .ok_or("--data is missing: a member without a disk forgets its votes")?;

        let mut config = NetConfig::new(id, peers);
        config.data = Some(data);
        config.join = self.join;
        config.lease_reads = self.lease_reads;
        config.name = self.name.unwrap_or(config.name);
        config.client_urls = self.advertise;
        config.election_timeout = self.election.unwrap_or(config.election_timeout);
        config.heartbeat = self.heartbeat.unwrap_or(config.heartbeat);
        if config.heartbeat * 2 > config.election_timeout {
            return Err("--heartbeat-ms must be at most half of --election-ms".into());
        }
        if let Some(quota) = self.quota {
            config.limits.quota = quota.saturating_mul(1 << 20);
        }

        Ok(Arguments {
            config,
            listen: self.listen.unwrap_or_else(|| "127.0.0.1:2379".into()),
            restore: self.restore,
        })
    }
}

/// Listens on `HOST:PORT`. Also returns the address with the actual port, in case `PORT` was 0.
async fn bind(address: &str) -> Result<(TcpListener, String), Box<dyn Error>> {
    let listener = listen(address).await?;
    let port = listener.local_addr()?.port();
    let host = address.rsplit_once(':').map_or(address, |(host, _)| host);
    Ok((listener, format!("{host}:{port}")))
}

/// Returns the URL to advertise without `--advertise`. If we listen for clients on a wildcard
/// address, the host comes from the peer address instead.
fn default_client_url(client_address: &str, peer_address: &str) -> String {
    let is_wildcard =
        |address: &str| address.starts_with("0.0.0.0:") || address.starts_with("[::]:");
    if is_wildcard(client_address) && is_wildcard(peer_address) {
        eprintln!(
            "raft-server: clients are told to use http://{client_address}, which isn't a \
             machine's address: set the right one with --advertise"
        );
    }

    let host_source = if is_wildcard(client_address) {
        peer_address
    } else {
        client_address
    };
    let (host, _) = host_source.rsplit_once(':').unwrap_or_default();
    let (_, port) = client_address.rsplit_once(':').unwrap_or_default();
    format!("http://{host}:{port}")
}

/// Fails if an option needs a stage of the lab that this server was built without.
fn check_stage(arguments: &Arguments) -> Result<(), String> {
    let config = &arguments.config;
    let options = [
        ("--restore", arguments.restore.is_some(), Stage::Snapshots),
        ("--join", config.join, Stage::Membership),
        ("--lease-reads", config.lease_reads, Stage::Membership),
    ];
    for (option, is_given, needed) in options {
        if is_given && let Err(reason) = config.stage.require(needed) {
            return Err(format!("{option}: {reason}"));
        }
    }
    Ok(())
}

async fn serve(arguments: Arguments, stop: Stop) -> Result<(), Box<dyn Error>> {
    check_stage(&arguments)?;
    let Arguments {
        mut config,
        listen: client_address,
        restore: backup,
    } = arguments;

    let (clients, client_address) = bind(&client_address).await?;
    let (members, peer_address) = bind(&config.peers[&config.id]).await?;
    if config.client_urls.is_empty() {
        config.client_urls = vec![default_client_url(&client_address, &peer_address)];
    }
    config.peers.insert(config.id, peer_address);

    if let (Some(file), Some(data)) = (&backup, &config.data) {
        restore(file, data, &config).await?;
        println!("raft-server: {} is restored", file.display());
    }

    println!(
        "raft-server: member {} listens for clients on {client_address}",
        config.id
    );
    Ok(run(clients, members, config, stop).await?)
}
