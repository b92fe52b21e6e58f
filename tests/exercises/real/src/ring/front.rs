//! What stands in front of backends: our `balance`, or HAProxy; and the backends.

use crate::outcome::{Outcome, fail};
use crate::servers::{Build, Folder, Process, built_with, free_port, spawn};
use std::path::PathBuf;
use std::process::{Command, Stdio};

/// How to get HAProxy and wrk.
pub const GET_HAPROXY: &str = "install it: `apt-get install haproxy`";
/// How to get the load generator.
pub const GET_WRK: &str = "install it: `apt-get install wrk`";

/// A backend that answers with so many bytes.
pub fn backend(name: &str, bytes: usize) -> Result<Process, Outcome> {
    let port = free_port()?;
    let mut command = Command::new(std::env::current_exe()?);
    command.args(["backend", &port.to_string(), name, &bytes.to_string()]);
    spawn(&mut command, port)
}

/// The program `balance`, over the reference's nodes or over the learner's.
pub fn program(solution: bool, build: Build) -> Result<PathBuf, Outcome> {
    let (package, name) = match solution {
        true => ("hash-ring-solution", "balance"),
        false => ("hash-ring-lab", "balance-lab"),
    };
    built_with(package, name, &format!("{package}/server"), build)
}

/// Our balancer, for the service `web` of a registry.
pub fn balance(build: Build, registry: &str) -> Result<Process, Outcome> {
    start_balance(program(true, build)?, registry)
}

/// Starts such a program.
pub fn start_balance(program: PathBuf, registry: &str) -> Result<Process, Outcome> {
    let port = free_port()?;
    let mut command = Command::new(program);
    let url = format!("http://{registry}");
    command.args(["--registry", &url, "--service", "web", "--timeout", "20"]);
    command.args(["--listen", &format!("127.0.0.1:{port}")]);
    spawn(&mut command, port)
}

/// HAProxy with one thread before the same backends, by consistent hashing of the path with bounded
/// loads, as ours.
pub fn haproxy(backends: &[Process]) -> Result<(Process, Folder), Outcome> {
    if Command::new("haproxy")
        .arg("-v")
        .stdout(Stdio::null())
        .status()
        .is_err()
    {
        return Err(Outcome::not_run("haproxy", GET_HAPROXY));
    }
    let port = free_port()?;
    let mut config = format!(
        "global\n  nbthread 1\n  maxconn 4000\n\
         defaults\n  mode http\n  timeout connect 1s\n  timeout client 60s\n  timeout server 30s\n  retries 3\n\
         \x20 option redispatch\n  option forwardfor\n  http-reuse always\n\
         frontend f\n  bind 127.0.0.1:{port}\n  default_backend b\n\
         backend b\n  balance uri path-only\n  hash-type consistent\n  hash-balance-factor 125\n"
    );
    for (number, backend) in backends.iter().enumerate() {
        config.push_str(&format!("  server web-{number} {}\n", backend.address()));
    }
    let folder = Folder::new()?;
    let path = folder.path().join("haproxy.cfg");
    std::fs::write(&path, config)?;
    let mut command = Command::new("haproxy");
    command.args(["-db", "-q", "-f"]).arg(&path);
    Ok((spawn(&mut command, port)?, folder))
}

/// What `wrk` has measured.
#[derive(Clone, Copy, Debug)]
pub struct Load {
    /// Answers.
    pub requests: u64,
    /// Connections that failed, and answers other than 2xx and 3xx.
    pub failed: u64,
    /// The 99th percentile of the latency, in milliseconds.
    pub p99_ms: f64,
}

/// Starts `wrk`: `connections` that each ask again when they are answered, for many paths.
pub fn wrk(port: u16, connections: usize, seconds: u64) -> Result<std::process::Child, Outcome> {
    let script = Folder::new()?;
    let path = script.path().join("paths.lua");
    std::fs::write(&path, SCRIPT)?;
    let child = Command::new("wrk")
        .args(["-t1", &format!("-c{connections}"), &format!("-d{seconds}s")])
        .arg("-s")
        .arg(&path)
        .arg(format!("http://127.0.0.1:{port}"))
        .stdout(Stdio::piped())
        .spawn();
    // Give `wrk` time to read its script.
    std::thread::sleep(std::time::Duration::from_millis(200));
    child.map_err(|_| Outcome::not_run("wrk", GET_WRK))
}

/// Asks for many paths, and ends the output with a line of JSON.
const SCRIPT: &str = r#"
local n = 0
request = function()
  n = n + 1
  return wrk.format(nil, '/key/' .. (n % 10007))
end

done = function(summary, latency)
  local errors = summary.errors
  local failed = errors.connect + errors.read + errors.write + errors.status + errors.timeout
  print(string.format('[%d, %d, %d]', summary.requests, failed, latency:percentile(99)))
end
"#;

/// Waits for `wrk` to end, and reads its result.
pub fn loaded(child: std::process::Child) -> Result<Load, Outcome> {
    let output = child.wait_with_output()?;
    let text = String::from_utf8_lossy(&output.stdout);
    let last_line = text.lines().last().unwrap_or_default();
    let Ok([requests, failed, p99_micros]) = serde_json::from_str::<[u64; 3]>(last_line) else {
        return fail(format!("unexpected output from wrk: {text}"));
    };
    Ok(Load {
        requests,
        failed,
        p99_ms: p99_micros as f64 / 1000.0,
    })
}
