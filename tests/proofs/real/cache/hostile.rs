//! Clients that are slow, and clients that mean harm: the others are served, and memory stays within its bound.

use crate::cache::client::{Client, ours};
use crate::draw::Draw;
use crate::measure::{raise_limit, resident_kib};
use crate::outcome::{Checked, Outcome, ensure, fail};
use crate::servers::{Build, Process};
use std::io::{ErrorKind, Read, Write};
use std::net::{Shutdown, TcpStream};
use std::time::Duration;

/// Connections of each kind.
const EACH: usize = 300;
/// Requests of the client that means well.
const REQUESTS: usize = 2000;
const LIMIT_MIB: u64 = 64;
/// What half-sent requests and untaken answers take at most, of all connections together: `NetConfig::buffers_max`.
const BUFFERS_MIB: u64 = 64;
/// Damaged inputs.
const DAMAGED: usize = 1500;

/// Sends as much as the server takes, and does not wait.
fn push(address: &str, bytes: &[u8]) -> Result<TcpStream, Outcome> {
    let mut stream = TcpStream::connect(address)?;
    stream.set_nonblocking(true)?;
    let mut sent = 0;
    while sent < bytes.len() {
        match stream.write(&bytes[sent..]) {
            Ok(count) => sent += count,
            // Full, or closed by the server: either will do.
            Err(_) => break,
        }
    }
    Ok(stream)
}

/// Hundreds who read nothing, stop in the middle of a value, or send a line without an end.
pub fn slow() -> Checked {
    raise_limit()?;
    let server = ours(Build::Dev, &["--memory", &format!("{LIMIT_MIB}m")])?;
    let address = server.address();
    let mut good = Client::connect(&address)?;
    good.set("big", &vec![b'x'; 1_000_000])?;
    let greedy = "get big big big big\r\n".repeat(1000);
    let half = [b"set k 0 0 1000000\r\n", &vec![b'x'; 900_000][..]].concat();
    let endless = vec![b'x'; 900_000];
    let mut held = Vec::new();
    for round in 0..EACH {
        for bytes in [greedy.as_bytes(), &half, &endless] {
            held.push(push(&address, bytes)?);
        }
        for _ in 0..REQUESTS / EACH {
            good.set("mine", round.to_string().as_bytes())?;
            let found = good.get("mine")?;
            ensure(found == Some(round.to_string().into_bytes()), || {
                format!("round {round}: {found:?}")
            })?;
        }
    }
    let resident = resident_kib(server.pid())? >> 10;
    let most = LIMIT_MIB * 13 / 10 + 32 + BUFFERS_MIB + ((held.len() as u64 * 8) >> 10);
    ensure(resident <= most, || {
        format!("{resident} MiB resident, {most} allowed")
    })?;
    drop(held);
    ensure(good.ask("mn\r\n")? == "MN", || {
        "not served afterwards".into()
    })?;
    Ok(format!(
        "{EACH} each of greedy, half-sent and endless clients: {resident} MiB resident ({most} allowed), the others served"
    ))
}

const CORPUS: [&[u8]; 16] = [
    b"set k 0 0 5\r\nhello\r\n",
    b"get k\r\n",
    b"gets k other\r\n",
    b"add k 1 10 2 noreply\r\nab\r\n",
    b"cas k 0 0 1 7\r\nx\r\n",
    b"append k 0 0 1\r\nx\r\n",
    b"incr n 18446744073709551615\r\n",
    b"delete k noreply\r\n",
    b"touch k -1\r\n",
    b"gat 10 k\r\n",
    b"mg k N30 t c v k q O123\r\n",
    b"ms k 2 T10 C5 I c\r\nab\r\n",
    b"ms a2V5 2 b F1\r\nab\r\n",
    b"ma n N0 J5 D2 v\r\n",
    b"md k I T30 q\r\nmn\r\n",
    b"me k\r\nstats\r\nflush_all 1 noreply\r\nverbosity 1\r\n",
];

fn damaged(draw: &mut Draw) -> Vec<u8> {
    let mut bytes = Vec::new();
    for _ in 0..1 + draw.below(4) {
        bytes.extend(CORPUS[draw.below(CORPUS.len() as u64) as usize]);
    }
    for _ in 0..draw.below(6) {
        let telling = b"\r\n 0129-kmNTCIvqb\0\xff";
        let (at, other) = (
            draw.below(bytes.len() as u64) as usize,
            telling[draw.below(telling.len() as u64) as usize],
        );
        match draw.below(5) {
            0 => bytes[at] = draw.next() as u8,
            1 => bytes[at] = other,
            2 if bytes.len() > 1 => drop(bytes.remove(at)),
            3 => bytes.insert(at, other),
            _ => bytes.truncate(at + 1),
        }
    }
    bytes
}

/// Known requests with bytes changed, removed, added and cut off: each is answered in its own protocol, and the server goes on.
pub fn mutate() -> Checked {
    let server = ours(Build::Dev, &["--memory", "16m"])?;
    let mut draw = Draw::new(0x5eed);
    for _ in 0..DAMAGED {
        throw(&server, &damaged(&mut draw))?;
    }
    let mut client = Client::connect(&server.address())?;
    client.set("k", b"x")?;
    ensure(client.get("k")? == Some(b"x".to_vec()), || {
        "not served afterwards".into()
    })?;
    Ok(format!("{DAMAGED} damaged inputs (seed 0x5eed)"))
}

/// Once we have ended our side, it must answer what it has and end its own.
fn throw(server: &Process, bytes: &[u8]) -> Result<(), Outcome> {
    let mut stream = TcpStream::connect(server.address())?;
    stream.set_read_timeout(Some(Duration::from_secs(20)))?;
    stream.write_all(bytes)?;
    stream.shutdown(Shutdown::Write)?;
    let mut said = Vec::new();
    match stream.read_to_end(&mut said) {
        Ok(_) => {}
        Err(why) if why.kind() == ErrorKind::ConnectionReset => {}
        Err(why) => return fail(format!("{why} after {}", bytes.escape_ascii())),
    }
    // A first byte of the binary protocol is refused in that protocol: a header of 24 bytes, and as much text as it says.
    let whole = match bytes.first() {
        Some(0x80) => said.len() > 24 && said.len() == 24 + usize::from(said[11]),
        _ => said.ends_with(b"\r\n"),
    };
    ensure(said.is_empty() || whole, || {
        format!(
            "{} answered with {}",
            bytes.escape_ascii(),
            said.escape_ascii()
        )
    })
}
