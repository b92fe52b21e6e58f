//! memcached's own tools and client libraries on our server, unchanged.

use crate::cache::client::ours;
use crate::outcome::{Checked, Outcome, ensure};
use crate::servers::{Build, GET_MEMCACHED};
use crate::tools::{install, text, tool, workplace};
use std::process::Command;

/// The tests that `memccapable` has for the text protocol.
const TESTS: usize = 27;

/// Runs one of libmemcached's tools; returns all that it said.
fn run(command: &mut Command) -> Result<String, Outcome> {
    let output = tool(command, GET_MEMCACHED)?;
    let all = [output.stdout, output.stderr].concat();
    let said = String::from_utf8_lossy(&all).into_owned();
    let name = command.get_program().to_string_lossy();
    ensure(output.status.success(), || {
        format!("{name} failed: {}", text(&all))
    })?;
    Ok(said)
}

/// All tests of the text protocol.
pub fn memccapable() -> Checked {
    let server = ours(Build::Dev, &[])?;
    let port = server.port.to_string();
    let said = run(Command::new("memccapable").args(["-h", "127.0.0.1", "-p", &port, "-a"]))?;
    let passed = said.matches("[pass]").count();
    ensure(passed == TESTS && said.contains("All tests passed"), || {
        format!("{passed} of {TESTS} passed: {said}")
    })?;
    Ok(format!("all {TESTS} tests pass"))
}

/// Each of its tests, with and without buffered and unanswered requests.
pub fn memcslap() -> Checked {
    let server = ours(Build::Dev, &[])?;
    let servers = format!("--servers={}", server.address());
    let ways: [&[&str]; 4] = [&[], &["--noreply"], &["--buffer"], &["--non-blocking"]];
    for test in ["get", "set", "mget"] {
        for way in ways {
            let mut command = Command::new("memcslap");
            command.args([&servers, "--concurrency=4", "--execute-number=500"]);
            command.arg(format!("--test={test}")).args(way);
            let said = run(&mut command)?;
            let bad = said.to_ascii_lowercase();
            ensure(!bad.contains("error") && !bad.contains("fail"), || {
                format!("{test} {way:?}: {said}")
            })?;
        }
    }
    Ok("get, set, mget; with noreply, buffered, non-blocking".into())
}

/// Sets and gets, each value compared with what was stored.
pub fn memcaslap() -> Checked {
    let server = ours(Build::Dev, &[])?;
    let mut command = Command::new("memcaslap");
    command.args([
        "-s",
        &server.address(),
        "-T",
        "2",
        "-c",
        "16",
        "-x",
        "100000",
    ]);
    // Small windows are filled soon; then come gets, of which all are verified.
    command.args(["-w", "1k", "-v", "1.0", "-d", "4"]);
    let said = run(&mut command)?;
    let number = |name: &str| -> u64 {
        let line = said.lines().find_map(|line| line.strip_prefix(name));
        line.and_then(|rest| rest.trim().parse().ok())
            .unwrap_or(u64::MAX)
    };
    let (gets, bad) = (number("cmd_get:"), number("verify_failed:"));
    ensure(gets > 0 && gets < u64::MAX && bad == 0, || {
        format!(
            "{gets} gets, {bad} other values than were stored: {}",
            text(said.as_bytes())
        )
    })?;
    let errors = said.matches("ERROR").count();
    ensure(errors == 0, || {
        format!("{errors} errors: {}", text(said.as_bytes()))
    })?;
    Ok(format!("{gets} gets, each verified"))
}

/// pymemcache: its plain, pooled and hashing clients.
pub fn pymemcache() -> Checked {
    let place = workplace("memcached-python")?;
    let get = "install Python 3 with venv and pip, and let pip reach a registry";
    let pip = place.join("venv/bin/pip");
    if !pip.exists() {
        let mut venv = Command::new("python3");
        venv.args(["-m", "venv", "venv"]).current_dir(&place);
        install(&mut venv, "Python's venv", get)?;
    }
    let mut packages = Command::new(pip);
    packages.args(["install", "--quiet", "-r", "requirements.txt"]);
    install(packages.current_dir(&place), "pymemcache", get)?;
    let server = ours(Build::Dev, &[])?;
    let mut program = Command::new(place.join("venv/bin/python"));
    program.args(["check.py", &server.port.to_string()]);
    Ok(run(program.current_dir(&place))?.trim().to_string())
}

/// The crate `memcache`.
pub fn memcache_crate() -> Checked {
    let server = ours(Build::Dev, &[])?;
    let url = format!("memcache://{}?protocol=ascii", server.address());
    let client = memcache::connect(url)?;
    client.flush()?;
    client.set("k", "1", 0)?;
    // It says nothing of an `add` that finds an item; the value does.
    client.add("k", "2", 0)?;
    let value: Option<u64> = client.get("k")?;
    ensure(value == Some(1), || format!("add over 1: {value:?}"))?;
    client.replace("k", "7", 100)?;
    let counted = (client.increment("k", 10)?, client.decrement("k", 1)?);
    ensure(counted == (17, 16), || format!("counted {counted:?}"))?;
    client.append("k", "b")?;
    client.prepend("k", "a")?;
    let value: Option<String> = client.get("k")?;
    ensure(value.as_deref() == Some("a16b"), || format!("{value:?}"))?;
    let read: Option<(String, u32, Option<u64>)> = client.get("k")?;
    let Some((_, _, Some(unique))) = read else {
        return crate::outcome::fail(format!("gets: {read:?}"));
    };
    let both = (
        client.cas("k", "x", 0, unique)?,
        client.cas("k", "y", 0, unique)?,
    );
    ensure(both == (true, false), || format!("cas, cas: {both:?}"))?;
    let gone = (
        client.touch("k", 10)?,
        client.delete("k")?,
        client.delete("k")?,
    );
    ensure(gone == (true, true, false), || {
        format!("touch, delete, delete: {gone:?}")
    })?;
    let version = client.version()?;
    ensure(!version.is_empty(), || "no version".into())?;
    Ok("set, add, replace, counters, append, cas, touch, delete".into())
}
