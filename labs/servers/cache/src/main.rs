//! The command line of `cache-server`, a cache that speaks memcached's text protocol. This file
//! parses the options and binds the socket. The server itself starts in `net.rs`.

#![allow(dead_code)] // The library shares these modules, and only its tests use some items.

mod net;
mod serve;
mod shared;

use cache::PolicyKind;
use net::{NetConfig, run};
use node::shell::{BadOptions, Options, Stop, listen, program};
use std::error::Error;
use std::process::ExitCode;
use std::sync;

const USAGE: &str = "\
A cache that speaks memcached's text protocol and its meta commands.

usage: cache-server [--listen HOST:PORT] [--memory SIZE] [--threads N] [--policy NAME]

  --listen HOST:PORT  address to listen on (default 127.0.0.1:11211); there are no passwords, so every
                      client that can reach this address can read and write all items
  --memory SIZE       memory for all items, including all overhead: 64m, 2g (default 64m)
  --threads N         number of threads that serve clients (default 2)
  --policy NAME       which item to evict when the memory is full: fifo, clock, lru, sieve or s3-fifo
                      (default s3-fifo); with refuse, no item is evicted, and new items are rejected";

const POLICIES: [(&str, PolicyKind); 6] = [
    ("refuse", PolicyKind::Refuse),
    ("fifo", PolicyKind::Fifo),
    ("clock", PolicyKind::Clock),
    ("lru", PolicyKind::Lru),
    ("sieve", PolicyKind::Sieve),
    ("s3-fifo", PolicyKind::S3Fifo),
];

fn main() -> ExitCode {
    program("cache-server", USAGE, parse_arguments, serve)
}

/// Returns the address to listen on, and the server's configuration.
fn parse_arguments(options: &mut Options) -> Result<(String, NetConfig), BadOptions> {
    let mut address = "127.0.0.1:11211".to_string();
    let mut config = NetConfig::default();
    while let Some(option) = options.next()? {
        match option.as_str() {
            "--listen" => address = options.text()?,
            "--memory" => {
                config.store.memory = parse_size(&options.text()?)
                    .ok_or_else(|| options.needs("a size of at least 1m, such as 64m or 2g"))?;
            }
            "--threads" => {
                let expected = "a number from 1 to 256";
                config.threads = options.parse(expected)?;
                if !(1..=256).contains(&config.threads) {
                    return Err(options.needs(expected));
                }
            }
            "--policy" => {
                let name = options.text()?;
                let Some((_, policy)) = POLICIES.iter().find(|(known, _)| *known == name) else {
                    let names = POLICIES.map(|(name, _)| name).join(", ");
                    return Err(options.needs(&format!("one of {names}")));
                };
                config.store.policy = *policy;
            }
            _ => return Err(options.unknown()),
        }
    }
    Ok((address, config))
}

/// Parses a size such as `64m` or `2g` into bytes. The unit is required, because a bare number is
/// ambiguous.
fn parse_size(text: &str) -> Option<usize> {
    let (number, shift) = match text.as_bytes().last()? {
        b'm' | b'M' => (&text[..text.len() - 1], 20),
        b'g' | b'G' => (&text[..text.len() - 1], 30),
        _ => return None,
    };
    number
        .parse::<usize>()
        .ok()?
        .checked_mul(1 << shift)
        .filter(|bytes| *bytes > 0)
}

async fn serve((address, config): (String, NetConfig), stop: Stop) -> Result<(), Box<dyn Error>> {
    let listener = listen(&address).await?;
    println!(
        "cache-server: listening on {}, {} MiB for items, {} threads",
        listener.local_addr()?,
        config.store.memory >> 20,
        config.threads
    );
    Ok(run(listener, config, stop).await?)
}
