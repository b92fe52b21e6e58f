//! Servers as processes of their own, killed when they are dropped.

use crate::locked::locked;
use crate::outcome::{Outcome, fail};
use std::ffi::{OsStr, OsString};
use std::io::{BufRead, BufReader};
use std::net::{TcpListener, TcpStream};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::Mutex;
use std::time::{Duration, Instant};

/// How to get Redis.
pub const GET_REDIS: &str =
    "install it: `apt-get install redis-server redis-tools`, `brew install redis`";

/// How to get etcd.
pub const GET_ETCD: &str =
    "install it: `apt-get install etcd-server etcd-client`, `brew install etcd`";

/// How to get memcached.
pub const GET_MEMCACHED: &str =
    "install it: `apt-get install memcached libmemcached-tools`, `brew install memcached`";

/// A server's process.
pub struct Process {
    child: Child,
    /// Where it listens.
    pub port: u16,
    /// Its folder, removed with it.
    _folder: Folder,
}

impl Process {
    /// `127.0.0.1:PORT`.
    pub fn address(&self) -> String {
        format!("127.0.0.1:{}", self.port)
    }
    /// Its process id.
    pub fn pid(&self) -> u32 {
        self.child.id()
    }
    /// `kill -9`, and nothing more: its files stay.
    pub fn kill(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.kill();
    }
}

/// A temporary folder, which is removed when this is dropped.
pub use tempfile::TempDir as Folder;

/// Starts a `redis-server` of our own: a free port, an empty folder, nothing kept, or with
/// `durable` an append-only file synced at each write.
pub fn redis(durable: bool) -> Result<Process, Outcome> {
    let port = free_port()?;
    let folder = Folder::new()?;
    let appends = if durable { "yes" } else { "no" };
    let child = Command::new("redis-server")
        .args(["--port", &port.to_string(), "--bind", "127.0.0.1"])
        .args([
            "--save",
            "",
            "--appendonly",
            appends,
            "--appendfsync",
            "always",
        ])
        .args(["--maxclients", "15000", "--loglevel", "warning"])
        .arg("--dir")
        .arg(folder.path())
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .spawn();
    let child = match child {
        Ok(child) => child,
        Err(why) if why.kind() == std::io::ErrorKind::NotFound => {
            return Err(Outcome::not_run("redis-server", GET_REDIS));
        }
        Err(why) => return fail(format!("can't start redis-server: {why}")),
    };
    let process = Process {
        child,
        port,
        _folder: folder,
    };
    wait_for(process)
}

/// Starts a `memcached` of our own on a free port, with these arguments besides.
pub fn memcached(arguments: &[&str]) -> Result<Process, Outcome> {
    let port = free_port()?;
    let mut command = Command::new("memcached");
    // As root, memcached needs a user to switch to. Otherwise it ignores `-u`.
    command.args(["-u", "nobody", "-l", "127.0.0.1", "-U", "0"]);
    command.args(["-p", &port.to_string()]).args(arguments);
    match command.spawn() {
        Err(why) if why.kind() == std::io::ErrorKind::NotFound => {
            Err(Outcome::not_run("memcached", GET_MEMCACHED))
        }
        Err(why) => fail(format!("can't start memcached: {why}")),
        Ok(child) => wait_for(Process {
            child,
            port,
            _folder: Folder::new()?,
        }),
    }
}

/// Starts a server that will listen on `port`, and waits until it does.
pub fn spawn(command: &mut Command, port: u16) -> Result<Process, Outcome> {
    let child = command.stdout(Stdio::null()).spawn()?;
    let process = Process {
        child,
        port,
        _folder: Folder::new()?,
    };
    wait_for(process)
}

/// Which build of our server to start.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Build {
    /// As tests are built.
    Dev,
    /// As it would be used; for measurements.
    Release,
}

/// Starts our own `lock-server` on a free port, in memory or on a folder.
pub fn ours(build: Build, data: Option<&Path>) -> Result<Process, Outcome> {
    let port = free_port()?;
    let mut command = Command::new(lock_server(build)?);
    command.args(["--listen", &format!("127.0.0.1:{port}")]);
    match data {
        Some(data) => command.arg("--data").arg(data),
        None => command.arg("--in-memory"),
    };
    let child = command.stdout(Stdio::null()).spawn()?;
    let process = Process {
        child,
        port,
        _folder: Folder::new()?,
    };
    wait_for(process)
}

/// Builds `lock-server`, once, and says where it is.
pub fn lock_server(build: Build) -> Result<PathBuf, Outcome> {
    built_with(
        "lock-solution",
        "lock-server",
        "lock-solution/server",
        build,
    )
}

/// Builds a package's binary with these features, once, and says where it is.
pub fn built_with(
    package: &str,
    bin: &'static str,
    features: &str,
    build: Build,
) -> Result<PathBuf, Outcome> {
    static BUILT: Mutex<Vec<(&str, Build, PathBuf)>> = Mutex::new(Vec::new());
    let mut built = locked(&BUILT);
    if let Some((.., path)) = built.iter().find(|(n, b, _)| *n == bin && *b == build) {
        return Ok(path.clone());
    }
    let path = build_all(&[(package, bin, features)], build)?.remove(0);
    built.push((bin, build, path.clone()));
    Ok(path)
}

/// Names this crate to cargo as it was built. What is built beside it uses its dependencies; alone it might want them with
/// other features, and all would be compiled a second time.
pub fn this_crate() -> Vec<String> {
    let features = [
        ("etcd-client", cfg!(feature = "etcd-client")),
        ("rdkafka", cfg!(feature = "rdkafka")),
        ("checks", cfg!(feature = "checks")),
        ("rpc", cfg!(feature = "rpc")),
        ("lock", cfg!(feature = "lock")),
        ("cache", cfg!(feature = "cache")),
        ("hash-ring", cfg!(feature = "hash-ring")),
        ("raft", cfg!(feature = "raft")),
        ("two-phase-commit", cfg!(feature = "two-phase-commit")),
        ("message-log", cfg!(feature = "message-log")),
        ("capstone", cfg!(feature = "capstone")),
        ("capstone-reference", cfg!(feature = "capstone-reference")),
    ];
    let on = features.iter().filter(|(_, on)| *on);
    let on: Vec<String> = on.map(|(name, _)| format!("real/{name}")).collect();
    let words = [
        "-p",
        "real",
        "--no-default-features",
        "--features",
        &on.join(","),
    ];
    words.map(String::from).into()
}

/// The folder in which cargo has built this program, and the profile: what is built beside it belongs there, too.
fn place(build: Build) -> Vec<OsString> {
    let program = std::env::current_exe().unwrap_or_default();
    let folder = program.parent().unwrap_or(Path::new(""));
    let profile = match (build, folder.file_name().and_then(OsStr::to_str)) {
        (Build::Release, _) => "release",
        (Build::Dev, None | Some("debug" | "release")) => "dev",
        (Build::Dev, Some(own)) => own,
    };
    let mut words = vec!["--profile".into(), profile.into()];
    if let Some(target) = folder.parent() {
        words.extend(["--target-dir".into(), target.into()]);
    }
    words
}

/// Builds each binary of a package with its features, all in one run of cargo. Returns their files in the same order.
pub fn build_all(wanted: &[(&str, &str, &str)], build: Build) -> Result<Vec<PathBuf>, Outcome> {
    let cargo = std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into());
    let mut command = Command::new(cargo);
    command.args([
        "build",
        "--quiet",
        "--message-format=json-render-diagnostics",
    ]);
    for (package, bin, features) in wanted {
        let reference = package.strip_suffix("-solution").map(|lab| {
            let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..");
            root.join("solutions").join(lab).join("Cargo.toml")
        });
        if reference.is_some_and(|manifest| !manifest.is_file()) {
            return Err(Outcome::not_run(
                "the reference solution",
                "your course's copy of the workbook doesn't include it, so ask your instructor",
            ));
        }
        command.args(["-p", package, "--bin", bin, "--features", features]);
    }
    command.args(this_crate()).args(place(build));
    let mut child = command
        .current_dir(env!("CARGO_MANIFEST_DIR"))
        .stdout(Stdio::piped())
        .spawn()?;
    let mut found = Vec::new();
    if let Some(stdout) = child.stdout.take() {
        for line in BufReader::new(stdout).lines() {
            found.extend(executable(&line?));
        }
    }
    let is_built = child.wait()?.success();
    let file = |(_, bin, _): &(&str, &str, &str)| {
        let is_it = |path: &&PathBuf| path.file_stem().is_some_and(|name| name == *bin);
        found.iter().find(is_it).cloned()
    };
    match wanted.iter().map(file).collect() {
        Some(files) if is_built => Ok(files),
        _ => {
            let names: Vec<&str> = wanted.iter().map(|(_, bin, _)| *bin).collect();
            fail(format!(
                "cargo could not build {} (see the errors above)",
                names.join(", ")
            ))
        }
    }
}

/// Returns the executable that one of cargo's messages names.
fn executable(line: &str) -> Option<PathBuf> {
    let message: serde_json::Value = serde_json::from_str(line).ok()?;
    Some(message["executable"].as_str()?.into())
}

/// An unused port that this function has not returned before.
pub fn free_port() -> std::io::Result<u16> {
    static GIVEN: Mutex<Vec<u16>> = Mutex::new(Vec::new());
    let mut given = locked(&GIVEN);
    loop {
        let port = TcpListener::bind("127.0.0.1:0")?.local_addr()?.port();
        if !given.contains(&port) {
            given.push(port);
            return Ok(port);
        }
    }
}

fn wait_for(mut process: Process) -> Result<Process, Outcome> {
    let started = Instant::now();
    while started.elapsed() < Duration::from_secs(20) {
        if TcpStream::connect(("127.0.0.1", process.port)).is_ok() {
            return Ok(process);
        }
        if let Some(status) = process.child.try_wait()? {
            return fail(format!("a server exited right away with {status}"));
        }
        std::thread::sleep(Duration::from_millis(10));
    }
    fail("a server didn't start listening within 20 s")
}
