//! The command line of `balance`, a reverse proxy in front of the instances in a registry. The
//! proxy itself is in `proxy.rs`.

#![allow(dead_code)] // the library is compiled from the same files, and its tests use the rest
#![allow(unused_imports)] // the same is true of the exports of `proxy.rs`

mod client;
mod patient;
mod proxy;
mod watch;

use node::shell::{BadOptions, Options, Stop, listen, program};
use proxy::{KeyBy, Mode, ProxyConfig, run};
use std::error::Error;
use std::process::ExitCode;
use std::time::Duration;

const USAGE: &str = "\
A reverse proxy. It watches a service in a registry (ring-server or Consul), and spreads the
requests over the passing instances, using a hash ring with bounded loads.

usage: balance [--registry URL] [--token-file FILE] [--service NAME] [--wait SECONDS]
               [--listen HOST:PORT] [--key path|FIELD] [--timeout SECONDS] [--tcp]
       balance --watch [--registry URL] [--token-file FILE] [--service NAME] [--wait SECONDS]

  --registry URL      address of the registry (default http://127.0.0.1:8500)
  --token-file FILE   file with the token for a registry with access control (default: the value of
                      the environment variable CONSUL_HTTP_TOKEN, if it is set)
  --service NAME      service whose instances get the requests (default web)
  --wait SECONDS      timeout for each query to the registry, from 1 to 600 (default 300)
  --listen HOST:PORT  address to listen on (default 127.0.0.1:8080)
  --key path|FIELD    key that determines the instance for a request: its path, or a header field
                      such as X-User (default path)
  --timeout SECONDS   how long an instance has to start responding, from 1 to 86400 (default 30)
  --tcp               forward any TCP connection instead of HTTP/1.1; the key is the client's address
  --watch             don't forward anything; print the instances and their addresses on each change

Requests can upgrade to WebSocket, but not to any other protocol. The proxy logs a line to standard
error when the registry stops responding, and another when it's back.";

fn main() -> ExitCode {
    program("balance", USAGE, parse_options, serve)
}

struct Arguments {
    listen: String,
    service: String,
    /// Whether to only print the instances, instead of forwarding requests.
    watch: bool,
    config: ProxyConfig,
}

fn parse_options(options: &mut Options) -> Result<Arguments, BadOptions> {
    let mut listen = "127.0.0.1:8080".to_string();
    let mut service = "web".to_string();
    let mut watch = false;
    let mut wait = None;
    let mut config = ProxyConfig::new("127.0.0.1:8500", &service);
    config.registry.token = std::env::var("CONSUL_HTTP_TOKEN").ok();
    config.registry.log = |line| eprintln!("balance: {line}");

    while let Some(option) = options.next()? {
        match option.as_str() {
            "--registry" => {
                let url = options.text()?;
                if url.starts_with("https:") {
                    return Err("--registry: https is not supported".into());
                }
                let address = url.trim_prefix("http://");
                config.registry.address = address.trim_end_matches('/').into();
            }
            "--token-file" => {
                let file = options.text()?;
                let token = std::fs::read_to_string(&file)
                    .map_err(|err| format!("--token-file {file}: {err}"))?;
                config.registry.token = Some(token.trim().into());
            }
            "--service" => service = options.text()?,
            "--wait" => wait = Some(parse_seconds(options, 600)?),
            "--timeout" => config.answer_timeout = parse_seconds(options, 86_400)?,
            "--listen" => listen = options.text()?,
            "--key" => {
                config.key = match options.text()? {
                    path if path == "path" => KeyBy::Path,
                    field => KeyBy::Field(field),
                };
            }
            "--tcp" => config.mode = Mode::Tcp,
            "--watch" => watch = true,
            _ => return Err(options.unknown()),
        }
    }

    config.registry.token = config.registry.token.filter(|token| !token.is_empty());
    let watcher = &mut config.balancer.watcher;
    watcher.service = service.as_str().into();
    if let Some(wait) = wait {
        watcher.wait = wait;
        // A short wait also calls for a short backoff after failures.
        watcher.backoff_max = watcher.backoff_max.min(wait);
    }

    Ok(Arguments {
        listen,
        service,
        watch,
        config,
    })
}

/// Parses the current option's value as 1 to `max` seconds.
fn parse_seconds(options: &mut Options, max: u64) -> Result<Duration, BadOptions> {
    let expected = format!("a number of seconds from 1 to {max}");
    let seconds: u64 = options.parse(&expected)?;
    if !(1..=max).contains(&seconds) {
        return Err(options.needs(&expected));
    }
    Ok(Duration::from_secs(seconds))
}

async fn serve(arguments: Arguments, stop: Stop) -> Result<(), Box<dyn Error>> {
    let Arguments {
        listen: address,
        service,
        watch,
        config,
    } = arguments;

    if watch {
        let watching = watch::run(config.registry, config.balancer.watcher, |list| {
            println!("{list}");
        });
        tokio::select! {
            result = watching => return Ok(result?),
            () = stop => return Ok(()),
        }
    }

    let listener = listen(&address).await?;
    let registry = &config.registry.address;
    let address = listener.local_addr()?;
    println!("balance: listening on {address} for {service} of {registry}");
    Ok(run(listener, config, stop).await?)
}
