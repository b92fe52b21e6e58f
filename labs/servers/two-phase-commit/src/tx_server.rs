//! The command line of `tx-server`, which makes several databases look like one PostgreSQL. This
//! file parses the options and binds the socket. See `tx.rs` for the server itself.

// The library shares these modules, and this program doesn't use all of their items.
#![allow(dead_code, unused_imports)]

mod bank;
mod sql;
mod tx;
mod wire;

use node::shell::{BadOptions, Options, Stop, Storage, listen, program};
use std::error::Error;
use std::process::ExitCode;
use tx::TxConfig;
use tx::participant::Participant;

const USAGE: &str = "\
Makes several databases look like one PostgreSQL server. A transaction that changes several of
them commits in all of them or in none.

usage: tx-server --data DIR --participant SCHEMA=URL [--participant SCHEMA=URL …]
                 [--listen HOST:PORT] [--max-clients N]
       tx-server --demo [--data DIR | --in-memory] [--listen HOST:PORT]

  --participant SCHEMA=postgres://USER@HOST:PORT/DATABASE
                      the tables of this schema are in this database. PostgreSQL needs the
                      setting max_prepared_transactions (its default is 0). The password comes
                      from PGPASSWORD_SCHEMA (in uppercase) or PGPASSWORD in the environment
  --data DIR          the log of decisions. Never lose it or share it, because it determines the
                      outcome of transactions that a crash interrupted
  --listen HOST:PORT  address to listen on (default 127.0.0.1:6432). If a database asks for a
                      password, clients need the first participant's password. Otherwise anyone
                      who can reach this address can use the server
  --max-clients N     maximum number of sessions, each with a connection to every database
                      (default 1000)
  --demo              start two banks in this process: bank_a.accounts and bank_b.accounts.
                      The default for --data is then .lab/servers/PROGRAM-PORT in the workbook
                      that you start it in
  --in-memory         with --demo, don't store anything: a restart resets the banks

In a transaction, \"select tx_id()\" returns its identifier. Later, on any connection,
\"select tx_outcome('ID')\" returns its outcome.

A statement that waits for a lock for a minute fails, because no single database can see a
deadlock that spans several. \"set lock_timeout\" changes the limit, and a database's own
lock_timeout replaces it.";

struct Arguments {
    address: String,
    storage: Storage,
    config: TxConfig,
    demo: bool,
}

fn main() -> ExitCode {
    program("tx-server", USAGE, parse_arguments, serve)
}

fn parse_arguments(options: &mut Options) -> Result<Arguments, BadOptions> {
    let mut address = "127.0.0.1:6432".to_string();
    let mut storage = Storage::Default;
    let mut config = TxConfig::new(Vec::new());
    let mut demo = false;
    while let Some(option) = options.next()? {
        match option.as_str() {
            "--listen" => address = options.text()?,
            "--data" => storage.choose(Storage::Directory(options.value()?.into()))?,
            "--in-memory" => storage.choose(Storage::Memory)?,
            "--max-clients" => config.max_clients = options.parse("a number")?,
            "--demo" => demo = true,
            "--participant" => {
                let participant = Participant::parse(&options.text()?)
                    .map_err(|err| format!("--participant {err}"))?;
                let has_same_schema = |other: &Participant| other.schema == participant.schema;
                if config.participants.iter().any(has_same_schema) {
                    let message = format!(
                        "--participant names the schema {} twice",
                        participant.schema
                    );
                    return Err(message.into());
                }
                config.participants.push(participant);
            }
            _ => return Err(options.unknown()),
        }
    }

    if demo {
        if !config.participants.is_empty() {
            return Err("--demo has its own participants: leave --participant out".into());
        }
    } else if config.participants.is_empty() {
        return Err("--participant is missing: pass at least one, or use --demo".into());
    } else if !matches!(storage, Storage::Directory(_)) {
        return Err("--data is missing: a coordinator without a log forgets its decisions".into());
    }
    Ok(Arguments {
        address,
        storage,
        config,
        demo,
    })
}

async fn serve(arguments: Arguments, stop: Stop) -> Result<(), Box<dyn Error>> {
    let Arguments {
        address,
        storage,
        mut config,
        demo,
    } = arguments;
    let listener = listen(&address).await?;
    config.data = storage.prepare(env!("CARGO_BIN_NAME"), &address)?;
    let address = listener.local_addr()?;

    if demo {
        let storage = match &config.data {
            Some(dir) => format!("in {}", dir.display()),
            None => "in memory".into(),
        };
        println!("tx-server: listening on {address}, with the banks bank_a and bank_b {storage}");
        println!(
            "try: psql -h {} -p {} -U postgres",
            address.ip(),
            address.port()
        );
        println!("     update bank_a.accounts set balance = balance - 10 where id = 'alice';");
        return tx::demo::run(listener, config.data, stop).await;
    }

    let schemas: Vec<&str> = config
        .participants
        .iter()
        .map(|participant| participant.schema.as_str())
        .collect();
    println!(
        "tx-server: listening on {address}, for {}",
        schemas.join(", ")
    );
    Ok(tx::run(listener, config, stop).await?)
}
