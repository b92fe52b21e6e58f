//! The command line of `ring-server`, a service registry with Consul's HTTP API. The server itself
//! starts in `net.rs`.

#![allow(dead_code)] // the library is compiled from the same files, and its tests use the rest
#![allow(unused_imports)] // the same is true of the exports of `consul.rs`

mod consul;
mod net;
mod patient;

use net::{NetConfig, run};
use node::shell::{BadOptions, Options, Stop, Storage, listen, program};
use std::error::Error;
use std::process::ExitCode;

const USAGE: &str = "\
A service registry with Consul's HTTP interface: instances with TTL checks, maintenance,
blocking queries, sessions, keys and values. If a request needs a part of Consul that isn't
supported here, the error says which.

usage: ring-server [--listen HOST:PORT] [--node NAME] [--data DIR | --in-memory]

  --listen HOST:PORT  address to listen on (default 127.0.0.1:8500). There is no access control:
                      every program that can reach this address can change the registry
  --node NAME         name of this agent in responses (default ring-server)
  --data DIR          keep keys, sessions and locks in DIR, so that they survive a crash (default
                      .lab/servers/PROGRAM-PORT in the workbook that you start it in). Instances
                      have to register again after a restart
  --in-memory         don't store anything: a restart forgets the locks, and reuses indexes

Each waiting client needs an open file. For thousands of clients, raise the limit (`ulimit -n`).";

fn main() -> ExitCode {
    program("ring-server", USAGE, parse_options, serve)
}

/// Returns the address to listen on, where to keep the data, and the rest of the configuration.
fn parse_options(options: &mut Options) -> Result<(String, Storage, NetConfig), BadOptions> {
    let mut address = "127.0.0.1:8500".to_string();
    let mut storage = Storage::Default;
    let mut config = NetConfig::default();
    while let Some(option) = options.next()? {
        match option.as_str() {
            "--listen" => address = options.text()?,
            "--node" => config.consul.identity.node = options.text()?,
            "--data" => storage.choose(Storage::Directory(options.value()?.into()))?,
            "--in-memory" => storage.choose(Storage::Memory)?,
            _ => return Err(options.unknown()),
        }
    }
    Ok((address, storage, config))
}

async fn serve(
    (address, storage, mut config): (String, Storage, NetConfig),
    stop: Stop,
) -> Result<(), Box<dyn Error>> {
    let listener = listen(&address).await?;
    config.data = storage.prepare(env!("CARGO_BIN_NAME"), &address)?;
    let storage = match &config.data {
        Some(dir) => format!("keys and sessions are on disk in {}", dir.display()),
        None => "in memory".into(),
    };
    let address = listener.local_addr()?;
    println!("ring-server: listening on {address}, {storage}");
    Ok(run(listener, config, stop).await?)
}
