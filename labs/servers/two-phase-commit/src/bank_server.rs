//! The command line of `bank-server`, a bank that speaks PostgreSQL's protocol. This file parses
//! the options and binds the socket. See `bank.rs` for the server itself.

// The library shares these modules, and this program doesn't use all of their items.
#![allow(dead_code, unused_imports)]

mod bank;
mod sql;
mod wire;

use bank::{BankConfig, Server};
use node::shell::{BadOptions, Options, Stop, listen, program};
use std::error::Error;
use std::process::ExitCode;
use tokio::task::LocalSet;

const USAGE: &str = "\
A bank that speaks PostgreSQL's protocol: one table, accounts (id, balance), and transactions
that can be prepared.

usage: bank-server [--listen HOST:PORT] [--data DIR] [--schema NAME] [--no-wait]

  --listen HOST:PORT  address to listen on (default 127.0.0.1:5433); there are no passwords,
                      so anyone who can reach this address can use the server
  --data DIR          keep everything in DIR: commits and prepared transactions survive a
                      crash (default: in memory)
  --schema NAME       the schema of the table (default public)
  --no-wait           reject a statement right away if another transaction has locked the account
                      (55P03). This only needs stage 1 of the lab, while waiting needs stage 4";

fn main() -> ExitCode {
    program("bank-server", USAGE, parse_arguments, serve)
}

/// Returns the address to listen on, and the bank's configuration.
fn parse_arguments(options: &mut Options) -> Result<(String, BankConfig), BadOptions> {
    let mut address = "127.0.0.1:5433".to_string();
    let mut config = BankConfig::default();
    while let Some(option) = options.next()? {
        match option.as_str() {
            "--listen" => address = options.text()?,
            "--data" => config.data = Some(options.value()?.into()),
            "--schema" => config.schema = options.text()?,
            "--no-wait" => config.waits = false,
            _ => return Err(options.unknown()),
        }
    }
    Ok((address, config))
}

async fn serve((address, config): (String, BankConfig), stop: Stop) -> Result<(), Box<dyn Error>> {
    let listener = listen(&address).await?;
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
