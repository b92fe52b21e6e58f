//! The command line of `bank-server`, a bank that speaks PostgreSQL's protocol. This file parses
//! the options and binds the socket. See `bank.rs` for the server itself.

// The library shares these modules, and this program doesn't use all of their items.
#![allow(dead_code, unused_imports)]

mod bank;
mod sql;
mod wire;

use bank::{BankConfig, Server};
use node::shell::{BadOptions, Options, Stop, Storage, listen, program};
use std::error::Error;
use std::process::ExitCode;
use tokio::task::LocalSet;

const USAGE: &str = "\
A bank that speaks PostgreSQL's protocol: one table, accounts (id, balance), and transactions
that can be prepared.

usage: bank-server [--listen HOST:PORT] [--data DIR | --in-memory] [--schema NAME] [--no-wait]

  --listen HOST:PORT  address to listen on (default 127.0.0.1:5433); there are no passwords,
                      so anyone who can reach this address can use the server
  --data DIR          keep everything in DIR: commits and prepared transactions survive a
                      crash (default .lab/servers/PROGRAM-PORT in the workbook that you start it in)
  --in-memory         don't store anything: a restart forgets them
  --schema NAME       the schema of the table (default public)
  --no-wait           reject a statement right away if another transaction has locked the account
                      (55P03). This only needs stage 1 of the lab, while waiting needs stage 4";

struct Arguments {
    address: String,
    storage: Storage,
    config: BankConfig,
}

fn main() -> ExitCode {
    program("bank-server", USAGE, parse_arguments, serve)
}

fn parse_arguments(options: &mut Options) -> Result<Arguments, BadOptions> {
    let mut address = "127.0.0.1:5433".to_string();
    let mut storage = Storage::Default;
    let mut config = BankConfig::default();
    while let Some(option) = options.next()? {
        match option.as_str() {
            "--listen" => address = options.text()?,
            "--data" => storage.choose(Storage::Directory(options.value()?.into()))?,
            "--in-memory" => storage.choose(Storage::Memory)?,
            "--schema" => config.schema = options.text()?,
            "--no-wait" => config.waits = false,
            _ => return Err(options.unknown()),
        }
    }
    Ok(Arguments {
        address,
        storage,
        config,
    })
}

async fn serve(arguments: Arguments, stop: Stop) -> Result<(), Box<dyn Error>> {
    let Arguments {
        address,
        storage,
        mut config,
    } = arguments;
    let listener = listen(&address).await?;
    config.data = storage.prepare(env!("CARGO_BIN_NAME"), &address)?;
    let address = listener.local_addr()?;
    let storage = match &config.data {
        Some(dir) => format!("in {}", dir.display()),
        None => "in memory".into(),
    };
    let table = format!("{}.accounts", config.schema);

    let run = async {
        // Start first, so that whoever sees the message knows that the data directory is open and
        // locked.
        let server = Server::start(config)?;
        println!("bank-server: listening on {address}, {table} {storage}");
        server.serve(listener, stop).await
    };
    Ok(LocalSet::new().run_until(run).await?)
}
