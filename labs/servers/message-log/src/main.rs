//! The command line of `log-server`, a broker that speaks Kafka's protocol. This file parses the
//! options and binds the sockets. The server itself starts in `net.rs`.

#![allow(dead_code)] // The library shares these modules, and only its tests use some items.

mod api;
mod broker;
mod cluster;
mod logs;
mod net;

use dist_message_log::Flush;
use net::{NetConfig, run};
use node::shell::{BadOptions, Options, Stop, Storage, listen, program};
use std::collections::BTreeMap;
use std::error::Error;
use std::process::ExitCode;

const USAGE: &str = "\
A broker that speaks Kafka's protocol, either alone or as part of a cluster.

usage: log-server [--listen HOST:PORT] [--data DIR | --in-memory] [--fsync]
                  [--id N --peers 1=HOST:PORT,2=HOST:PORT,…]

  --listen HOST:PORT  the address for clients (default 127.0.0.1:9092); there are no passwords,
                      so anyone who can reach this address can use the broker
  --data DIR          keep everything in DIR: acknowledged records survive a crash of this
                      process (default .lab/servers/PROGRAM-PORT in the workbook that you start
                      it in)
  --in-memory         don't store anything: a restart forgets all topics and records
  --fsync             records also survive a machine crash, but writes take longer
  --id N              this broker's number in --peers
  --peers 1=…,2=…     the addresses that a cluster's brokers use to reach each other; this broker
                      listens on its own entry. A cluster needs --data, and works as long as more
                      than half of its brokers are up. A broker with a new directory waits until
                      all the others have answered it. You can't add or remove brokers later,
                      only change their addresses

Each client needs an open file, and so does each partition that is written to. For 1,000 or
more, raise the limit (`ulimit -n`).

The first of three brokers on one machine:

  log-server --listen 127.0.0.1:9091 --data broker1 --id 1 \\
             --peers 1=127.0.0.1:7001,2=127.0.0.1:7002,3=127.0.0.1:7003";

struct Arguments {
    listen: String,
    storage: Storage,
    config: NetConfig,
}

fn main() -> ExitCode {
    program("log-server", USAGE, parse_arguments, serve)
}

fn parse_arguments(options: &mut Options) -> Result<Arguments, BadOptions> {
    let mut config = NetConfig::default();
    let mut listen = "127.0.0.1:9092".to_string();
    let mut storage = Storage::Default;
    let mut id = None;
    while let Some(option) = options.next()? {
        match option.as_str() {
            "--listen" => listen = options.text()?,
            "--data" => storage.choose(Storage::Directory(options.value()?.into()))?,
            "--in-memory" => storage.choose(Storage::Memory)?,
            "--fsync" => config.flush = Flush::Synced,
            "--id" => id = Some(options.parse("a number")?),
            "--peers" => config.peers = parse_peers(&options.text()?)?,
            _ => return Err(options.unknown()),
        }
    }

    match id {
        Some(id) if config.peers.contains_key(&id) => config.id = id,
        Some(id) => {
            let message = format!("--id is {id}, but --peers doesn't list that broker");
            return Err(message.into());
        }
        None if config.peers.is_empty() => {}
        None => return Err("--id is missing: pass this broker's number in --peers".into()),
    }
    if !config.peers.is_empty() && !matches!(storage, Storage::Directory(_)) {
        return Err("--data is missing: a broker in a cluster needs a data directory".into());
    }
    Ok(Arguments {
        listen,
        storage,
        config,
    })
}

/// Parses `1=HOST:PORT,2=HOST:PORT,…` into each broker's address. IDs start at 1.
fn parse_peers(text: &str) -> Result<BTreeMap<u32, String>, String> {
    let mut peers = BTreeMap::new();
    for entry in text.split(',') {
        let bad_format =
            || format!("--peers needs 1=HOST:PORT,2=HOST:PORT and so on, not {entry:?}");
        let (id, address) = entry.split_once('=').ok_or_else(bad_format)?;
        let id = id
            .parse()
            .ok()
            .filter(|id| *id > 0)
            .ok_or_else(bad_format)?;
        let (host, port) = address.rsplit_once(':').ok_or_else(bad_format)?;
        if host.is_empty() || port.parse::<u16>().unwrap_or(0) == 0 {
            return Err(bad_format());
        }
        if peers.insert(id, address.to_string()).is_some() {
            return Err(format!("--peers names broker {id} twice"));
        }
    }
    Ok(peers)
}

/// Binds the listeners for clients and for the other brokers, and runs the server until `stop`.
async fn serve(arguments: Arguments, stop: Stop) -> Result<(), Box<dyn Error>> {
    let Arguments {
        listen: address,
        storage,
        mut config,
    } = arguments;
    let clients = listen(&address).await?;
    let members = match config.peers.get(&config.id) {
        Some(peer_address) => Some(listen(peer_address).await?),
        None => None,
    };

    config.data = storage.prepare(env!("CARGO_BIN_NAME"), &address)?;
    let storage = match &config.data {
        Some(dir) => format!("in {}", dir.display()),
        None => "in memory".into(),
    };
    let brokers = config.peers.len();
    let quorum_note = match brokers {
        0 | 1 => String::new(),
        _ => format!(
            "; it needs {} of {brokers} brokers to be running, and all of them if its directory \
             is new",
            brokers / 2 + 1
        ),
    };
    let address = clients.local_addr()?;
    println!("log-server: listening on {address}, {storage}{quorum_note}");

    Ok(run(clients, members, config, stop).await?)
}
