//! Ten thousand idle connections, or as many as the file limit allows; the client is a process of its own, so that each side
//! has the limit for itself.

use crate::cache::client::{Client, ours};
use crate::measure::{raise_limit, resident_kib};
use crate::outcome::{Checked, ensure, fail};
use crate::servers::Build;
use std::io::{BufRead, BufReader, Write};
use std::process::{Command, ExitCode, Stdio};
use std::time::Instant;

const WANTED: u64 = 10_000;
/// Files that a process needs for itself.
const OWN: u64 = 64;
/// The most that an idle connection may cost.
const EACH_KIB: f64 = 8.0;

/// Opens them, asks on another connection, asks on each of them, closes them.
pub fn ten_thousand() -> Checked {
    let count = raise_limit()?.saturating_sub(OWN).min(WANTED);
    let server = ours(Build::Dev, &[])?;
    let before = resident_kib(server.pid())?;
    let mut holder = Command::new(std::env::current_exe()?)
        .args(["cache", "hold", &server.address(), &count.to_string()])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()?;
    let (Some(mut input), Some(output)) = (holder.stdin.take(), holder.stdout.take()) else {
        return fail("the client process has no pipes");
    };
    let mut lines = BufReader::new(output).lines();
    let mut heard = |expected: String| match lines.next() {
        Some(Ok(line)) if line == expected => Ok(()),
        other => fail(format!(
            "the client process said {other:?} instead of {expected:?}"
        )),
    };
    heard(format!("open {count}"))?;
    let each = (resident_kib(server.pid())? - before) as f64 / count as f64;
    let mut other = Client::connect(&server.address())?;
    let started = Instant::now();
    for number in 0..1000 {
        other.set("k", number.to_string().as_bytes())?;
    }
    let per_call = started.elapsed() / 1000;
    input.write_all(b"again\n")?;
    heard(format!("again {count}"))?;
    let after = (resident_kib(server.pid())? - before) as f64 / count as f64;
    drop(input);
    holder.wait()?;
    ensure(other.ask("mn\r\n")? == "MN", || {
        "not served afterwards".into()
    })?;
    ensure(each.max(after) <= EACH_KIB, || {
        format!("{count} open, {each:.1} KiB each at first, {after:.1} after a second request")
    })?;
    Ok(format!(
        "{count} open, {after:.1} KiB each in the server; meanwhile a set took {per_call:?} on another"
    ))
}

/// The client process: opens so many, then asks on each of them for every line that it is given.
pub fn hold(address: &str, count: &str) -> ExitCode {
    match hold_open(address, count.parse().unwrap_or(0)) {
        Ok(()) => ExitCode::SUCCESS,
        Err(why) => {
            println!("{why}");
            ExitCode::FAILURE
        }
    }
}

fn hold_open(address: &str, count: usize) -> std::io::Result<()> {
    let mut clients = Vec::with_capacity(count);
    let ask = |client: &mut Client| match client.ask("mn\r\n")?.as_str() {
        "MN" => Ok(()),
        other => Err(std::io::Error::other(format!(
            "mn was answered with {other}"
        ))),
    };
    for _ in 0..count {
        let mut client = Client::connect(address)?;
        ask(&mut client)?;
        clients.push(client);
    }
    println!("open {}", clients.len());
    for line in std::io::stdin().lines() {
        line?;
        clients.iter_mut().try_for_each(ask)?;
        println!("again {}", clients.len());
    }
    Ok(())
}
