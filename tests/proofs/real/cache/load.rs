//! Load for a cache server: one thread, many connections.
//!
//! A request costs it two system calls and a copy, which is less than it costs any server that also has to find out which
//! connection has spoken: so the server is what is measured.

use crate::cache::client::Client;
use crate::draw::Draw;
use crate::outcome::{Outcome, ensure};
use rand_distr::Distribution;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::time::{Duration, Instant};

/// Bytes of a value.
pub const VALUE: usize = 100;
/// Bytes of a key.
pub const KEY: usize = 9;
const STORED: usize = "STORED\r\n".len();
/// Of so many requests one stores, the others read.
const SETS: u64 = 10;

fn get(key: u64) -> String {
    format!("get k{key:08}\r\n")
}

fn set(key: u64, noreply: &str) -> String {
    format!("set k{key:08} 0 0 {VALUE}{noreply}\r\n{:x<VALUE$}\r\n", "")
}

/// Bytes of the answer to a `get` that finds something.
fn found() -> usize {
    format!("VALUE k{:08} 0 {VALUE}\r\n{:x<VALUE$}\r\nEND\r\n", 0, "").len()
}

/// What is asked.
#[derive(Clone, Copy)]
pub struct Load {
    /// Each waits for its answers before it asks again.
    pub connections: usize,
    /// Requests that one of them sends at once.
    pub at_once: usize,
    /// Different keys, which are all there.
    pub keys: u64,
    /// For how long.
    pub time: Duration,
}

/// What came of it.
pub struct Ran {
    /// Requests that were answered.
    pub operations: u64,
    /// Of a hundred requests of one more connection, which sends one at a time, 99 took no longer.
    pub p99: Duration,
}

/// Stores every key.
pub fn fill(address: &str, keys: u64) -> Result<(), Outcome> {
    let mut client = Client::connect(address)?;
    for first in (0..keys).step_by(500) {
        let sets = (first..keys.min(first + 500)).map(|key| set(key, " noreply"));
        client.send(sets.collect::<String>())?;
    }
    let said = client.ask("mn\r\n")?;
    ensure(said == "MN", || format!("after the sets: {said}"))
}

/// Nine reads to one write, for some time.
pub fn run(address: &str, load: Load) -> Result<Ran, Outcome> {
    let over = AtomicBool::new(false);
    std::thread::scope(|scope| {
        let probe = scope.spawn(|| probe(address, load.keys, &over));
        let operations = push(address, load);
        over.store(true, Relaxed);
        let p99 = probe
            .join()
            .map_err(|_| Outcome::Failed("the probe panicked".into()))?;
        Ok(Ran {
            operations: operations?,
            p99: p99?,
        })
    })
}

fn push(address: &str, load: Load) -> Result<u64, Outcome> {
    let connect = |_| {
        let stream = TcpStream::connect(address)?;
        stream.set_nodelay(true)?;
        Ok(stream)
    };
    let mut streams: Vec<TcpStream> = (0..load.connections)
        .map(connect)
        .collect::<std::io::Result<_>>()?;
    let mut draw = Draw::new(7);
    // Made beforehand, so that they cost nothing during the run: requests, and the length of their answers.
    let mut batches = Vec::new();
    for _ in 0..20_000 / load.at_once {
        let (mut requests, mut answers) = (String::new(), 0);
        for _ in 0..load.at_once {
            let (key, sets) = (draw.below(load.keys), draw.below(SETS) == 0);
            requests += &if sets { set(key, "") } else { get(key) };
            answers += if sets { STORED } else { found() };
        }
        batches.push((requests, answers));
    }
    let mut answer = vec![0; load.at_once * found()];
    let (started, mut operations) = (Instant::now(), 0);
    for first in (0..batches.len()).cycle().step_by(load.connections) {
        let batch = |number: usize| &batches[(first + number) % batches.len()];
        for (number, stream) in streams.iter_mut().enumerate() {
            stream.write_all(batch(number).0.as_bytes())?;
        }
        for (number, stream) in streams.iter_mut().enumerate() {
            let answer = &mut answer[..batch(number).1];
            stream.read_exact(answer)?;
            ensure(answer.ends_with(b"\r\n"), || {
                format!(
                    "not all is there that was stored: {}",
                    answer.escape_ascii()
                )
            })?;
        }
        operations += (load.connections * load.at_once) as u64;
        if started.elapsed() > load.time {
            break;
        }
    }
    Ok(operations)
}

fn probe(address: &str, keys: u64, over: &AtomicBool) -> Result<Duration, Outcome> {
    let (mut client, mut draw) = (Client::connect(address)?, Draw::new(8));
    let mut times = Vec::new();
    while !over.load(Relaxed) {
        let key = format!("k{:08}", draw.below(keys));
        let started = Instant::now();
        client.get(&key)?;
        times.push(started.elapsed());
    }
    times.sort_unstable();
    let p99 = times.get(times.len() * 99 / 100).copied();
    p99.ok_or_else(|| Outcome::Failed("no request was timed".into()))
}

/// Keys whose ranks follow Zipf's law: the n-th most popular is asked for in proportion to 1/n.
pub struct Zipf(rand_distr::Zipf<f64>);

impl Zipf {
    /// For this number of keys, which is at least 1.
    pub fn new(keys: u64) -> Zipf {
        Zipf(rand_distr::Zipf::new(keys as f64, 1.0).expect("there are keys"))
    }

    fn draw(&self, draw: &mut Draw) -> u64 {
        self.0.sample(&mut draw.0) as u64 - 1
    }
}

/// Reads so many keys, and stores what is missing, as programs do that read through a cache. Returns the share that was
/// there in the second half; in the first the cache fills.
pub fn read_through(address: &str, zipf: &Zipf, requests: usize) -> Result<f64, Outcome> {
    const AT_ONCE: usize = 100;
    let stream = TcpStream::connect(address)?;
    stream.set_nodelay(true)?;
    let (mut answers, mut stream) = (BufReader::new(stream.try_clone()?), stream);
    let mut draw = Draw::new(9);
    let (mut hits, mut counted, mut value) = (0, 0, vec![0; found()]);
    for round in 0..requests / AT_ONCE {
        let keys: Vec<u64> = (0..AT_ONCE).map(|_| zipf.draw(&mut draw)).collect();
        let gets: String = keys.iter().copied().map(get).collect();
        stream.write_all(gets.as_bytes())?;
        let mut sets = String::new();
        let before = hits;
        for key in keys {
            match answers.fill_buf()?.first() {
                Some(b'V') => {
                    answers.read_exact(&mut value)?;
                    hits += 1;
                }
                Some(b'E') => {
                    answers.read_exact(&mut value["END\r\n".len()..][..5])?;
                    sets += &set(key, " noreply");
                }
                other => return crate::outcome::fail(format!("an answer begins with {other:?}")),
            }
        }
        if round < requests / AT_ONCE / 2 {
            hits = before;
        } else {
            counted += AT_ONCE;
        }
        stream.write_all(sets.as_bytes())?;
    }
    Ok(hits as f64 / counted as f64)
}
