//! The command line of `lock-server`, a lock server that speaks Redis's protocol. The server itself
//! starts in `net.rs`.

#![allow(dead_code)] // The library shares these modules, and its tests use the rest.

mod net;
mod resp;
mod script;
mod wire;

use net::{NetConfig, run};
use node::shell::{BadOptions, Options, Stop, Storage, listen, program};
use std::error::Error;
use std::process::ExitCode;

const USAGE: &str = "\
A lock server that speaks Redis's protocol (RESP2 and RESP3).

usage: lock-server [--listen HOST:PORT] [--data DIR | --in-memory]

  --listen HOST:PORT  address to listen on (default 127.0.0.1:6390); there are no passwords,
                      so anyone who can reach this address can use the server
  --data DIR          keep locks and tokens in DIR: every change is on disk before it's
                      acknowledged, so it survives a crash (default .lab/servers/PROGRAM-PORT
                      in the workbook that you start it in)
  --in-memory         don't store anything: a restart forgets the locks, and reuses tokens";

fn main() -> ExitCode {
    program("lock-server", USAGE, parse_options, serve)
}

/// Returns the address to listen on and where to keep the data.
fn parse_options(options: &mut Options) -> Result<(String, Storage), BadOptions> {
    let mut address = "127.0.0.1:6390".to_string();
    let mut storage = Storage::Default;
    while let Some(option) = options.next()? {
        match option.as_str() {
            "--listen" => address = options.text()?,
            "--data" => storage.choose(Storage::Directory(options.value()?.into()))?,
            "--in-memory" => storage.choose(Storage::Memory)?,
            _ => return Err(options.unknown()),
        }
    }
    Ok((address, storage))
}

async fn serve((address, storage): (String, Storage), stop: Stop) -> Result<(), Box<dyn Error>> {
    let listener = listen(&address).await?;
    let config = NetConfig {
        data: storage.prepare(env!("CARGO_BIN_NAME"), &address)?,
        ..NetConfig::default()
    };
    let storage = match &config.data {
        Some(dir) => format!("every change is on disk in {}", dir.display()),
        None => "in memory".into(),
    };
    println!(
        "lock-server: listening on {}, {storage}",
        listener.local_addr()?
    );
    Ok(run(listener, config, stop).await?)
}
