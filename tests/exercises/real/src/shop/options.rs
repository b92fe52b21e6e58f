//! The options of `cargo lab real capstone`.

use super::adapters::Machine;
use super::systems::{Choice, System};
use services::{CALL_TIMEOUT, Host};
use std::time::Duration;

/// The longest run. The shows have seats for this time.
pub const MAX_SECONDS: u64 = 180;

pub struct Options {
    /// Whether the shop is the reference instead of the learner's.
    pub solution: bool,
    pub choice: Choice,
    /// The buyers buy at least this long.
    pub time: Duration,
    pub seed: u64,
    /// The time limit of the shop's calls. No option sets it.
    pub call_timeout: Duration,
}

impl Options {
    /// The error says which word is wrong.
    pub fn parse(words: &[String]) -> Result<Options, String> {
        let mut options = Options {
            solution: false,
            choice: Choice::default(),
            time: Duration::from_secs(30),
            seed: Machine.random() % 1_000_000,
            call_timeout: CALL_TIMEOUT,
        };
        let mut words = words.iter();
        while let Some(word) = words.next() {
            let mut value = || words.next().ok_or(format!("{word} needs a value"));
            match word.as_str() {
                "--solution" => options.solution = true,
                "--ours" => options.choice.ours = true,
                "--seed" => {
                    let seed = value()?.parse();
                    options.seed = seed.map_err(|_| "--seed takes a whole number")?;
                }
                "--seconds" => match value()?.parse() {
                    Ok(seconds @ 1..=MAX_SECONDS) => options.time = Duration::from_secs(seconds),
                    _ => return Err(format!("--seconds takes a number from 1 to {MAX_SECONDS}")),
                },
                _ => {
                    let system = System::ALL.into_iter().find(|one| one.option() == *word);
                    let system = system.ok_or(format!("there is no option {word}"))?;
                    let address = address(system, value()?.trim());
                    let address = address.map_err(|why| format!("{word} {why}"))?;
                    options.choice.given.insert(system, address);
                }
            }
        }
        Ok(options)
    }
}

/// What the user has typed, as the adapter or `tx-server` needs it.
fn address(system: System, text: &str) -> Result<String, &'static str> {
    let several = matches!(system, System::Etcd | System::Kafka);
    match system {
        System::Postgres => postgres_url(text),
        _ if text.contains(',') && !several => Err("takes one address"),
        _ => {
            let each = text.split(',').map(|one| host_and_port(one.trim()));
            Ok(each.collect::<Result<Vec<_>, _>>()?.join(","))
        }
    }
}

fn postgres_url(text: &str) -> Result<String, &'static str> {
    const USAGE: &str = "takes a URL: postgres://USER@HOST:PORT/DATABASE";
    let Some(("postgres" | "postgresql", rest)) = text.split_once("://") else {
        return Err(USAGE);
    };
    let config: tokio_postgres::Config = text.parse().map_err(|_| USAGE)?;
    if config.get_password().is_some() {
        return Err(
            "has a password, which any user of this machine can read on a command line: \
                    put it in the environment variable PGPASSWORD",
        );
    }
    Ok(format!("postgres://{rest}"))
}

/// `HOST:PORT`, which may have come as a URL.
fn host_and_port(text: &str) -> Result<&str, &'static str> {
    let (scheme, rest) = text.split_once("://").unwrap_or(("tcp", text));
    let plain = ["tcp", "http", "redis", "memcache", "kafka", "plaintext"];
    if !plain.contains(&scheme.to_lowercase().as_str()) || rest.contains('@') {
        return Err(
            "takes HOST:PORT; this exercise doesn't support TLS or a password for this system",
        );
    }
    let rest = rest.trim_end_matches('/');
    match rest.rsplit_once(':') {
        Some((host, port)) if !host.is_empty() && port.parse::<u16>().is_ok() => Ok(rest),
        _ => Err("takes HOST:PORT, such as 127.0.0.1:4000"),
    }
}
