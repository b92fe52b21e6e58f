//! `kill -9` loses nothing but the cache: programs that read through it go on, and are never told anything wrong.

use crate::cache::client::{self, Client, ours};
use crate::draw::Draw;
use crate::outcome::{Checked, Outcome, ensure, fail};
use crate::servers::{self, Build, Process};
use std::process::Command;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering::Relaxed};
use std::time::Duration;

const KILLS: u32 = 8;
const PROGRAMS: u64 = 4;
const ROWS: u64 = 50;

/// What a program has seen.
#[derive(Default)]
struct Seen {
    hits: u64,
    misses: u64,
    /// Times that the cache could not be asked.
    down: u64,
}

/// Each round: programs read and write their rows until the server is killed and started again.
pub fn rounds() -> Checked {
    let (running, hits) = (AtomicBool::new(true), AtomicU32::new(0));
    let mut server = ours(Build::Dev, &[])?;
    let (address, port) = (server.address(), server.port);
    let seen = std::thread::scope(|scope| {
        let start = |number| {
            let (address, running, hits) = (&address, &running, &hits);
            scope.spawn(move || program(number, address, running, hits))
        };
        let programs: Vec<_> = (0..PROGRAMS).map(start).collect();
        let killed = kill_again_and_again(&mut server, port, &hits);
        running.store(false, Relaxed);
        let seen = programs.into_iter().map(|program| match program.join() {
            Ok(seen) => seen,
            Err(_) => fail("a program panicked"),
        });
        killed.and(seen.collect::<Result<Vec<_>, _>>())
    })?;
    let sum = |of: fn(&Seen) -> u64| seen.iter().map(of).sum::<u64>();
    let (hits, misses, down) = (sum(|s| s.hits), sum(|s| s.misses), sum(|s| s.down));
    ensure(hits > 0 && down > 0, || {
        format!("{hits} hits, {down} times down")
    })?;
    Ok(format!(
        "{KILLS} kills: {hits} hits, {misses} misses, {down} times not there; no row was ever read wrong"
    ))
}

fn kill_again_and_again(server: &mut Process, port: u16, hits: &AtomicU32) -> Result<(), Outcome> {
    for _ in 0..KILLS {
        // It is not killed before it has been of use.
        let before = hits.load(Relaxed);
        while hits.load(Relaxed) < before + 1000 {
            std::thread::sleep(Duration::from_millis(5));
        }
        server.kill();
        let mut command = Command::new(client::program(Build::Dev)?);
        command.args(["--listen", &format!("127.0.0.1:{port}")]);
        // On the same port, at once.
        *server = servers::spawn(&mut command, port)?;
        let items = Client::connect(&server.address())?.stat("limit_maxbytes")?;
        ensure(items > 0, || "not served after a start".into())?;
    }
    Ok(())
}

/// Reads and writes rows of its own through the cache; the truth stands in `rows`.
fn program(
    number: u64,
    address: &str,
    running: &AtomicBool,
    hits: &AtomicU32,
) -> Result<Seen, Outcome> {
    let (mut rows, mut seen) = ([0_u64; ROWS as usize], Seen::default());
    let mut draw = Draw::new(number);
    let mut cache: Option<Client> = None;
    while running.load(Relaxed) {
        let row = draw.below(ROWS) as usize;
        let key = format!("{number}:{row}");
        let writes = draw.below(10) == 0;
        if writes {
            rows[row] += 1;
        }
        let asked = match &mut cache {
            None => Client::connect(address).map(|client| {
                cache = Some(client);
                None
            }),
            Some(client) if writes => client.ask(format!("delete {key}\r\n")).map(|_| None),
            Some(client) => client.get(&key),
        };
        match asked {
            // A server that is gone has no old copies either.
            Err(_) => {
                cache = None;
                seen.down += 1;
                std::thread::sleep(Duration::from_millis(1));
            }
            Ok(Some(copy)) => {
                seen.hits += 1;
                hits.fetch_add(1, Relaxed);
                ensure(copy == rows[row].to_string().as_bytes(), || {
                    format!(
                        "row {row} is {}, and the cache says {}",
                        rows[row],
                        copy.escape_ascii()
                    )
                })?;
            }
            Ok(None) if !writes => {
                seen.misses += 1;
                // If this fails, the next request shows it.
                let filled = cache
                    .as_mut()
                    .map(|c| c.set(&key, rows[row].to_string().as_bytes()));
                if !matches!(filled, Some(Ok(()))) {
                    cache = None;
                }
            }
            Ok(None) => {}
        }
    }
    Ok(seen)
}
