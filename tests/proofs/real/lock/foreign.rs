//! Client libraries of other languages. They come from their registries into `target/real`, once;
//! what runs is their own code (`tests/proofs/real/clients`).

use crate::outcome::{Checked, fail};
use crate::servers::{self, Build};
use crate::tools::{install, text, tool, workplace};
use std::process::Command;

/// Runs the check itself, against a server of its own.
fn check(command: &mut Command) -> Checked {
    let output = tool(command, "")?;
    if output.status.success() {
        return Ok(text(&output.stdout));
    }
    fail(format!("{} {}", text(&output.stdout), text(&output.stderr)))
}

fn python(library: &str) -> Checked {
    let place = workplace("python")?;
    let get = "install Python 3 with venv and pip, and let pip reach a registry";
    let pip = place.join("venv/bin/pip");
    if !pip.exists() {
        let mut venv = Command::new("python3");
        venv.args(["-m", "venv", "venv"]).current_dir(&place);
        install(&mut venv, "Python's venv", get)?;
    }
    let mut packages = Command::new(pip);
    packages.args(["install", "--quiet", "-r", "requirements.txt"]);
    install(packages.current_dir(&place), "redis-py", get)?;
    let server = servers::ours(Build::Dev, None)?;
    let mut program = Command::new(place.join("venv/bin/python"));
    program.args(["check.py", &server.port.to_string(), library]);
    check(program.current_dir(&place))
}

/// redis-py's `Lock`: acquire, extend, reacquire, release, a lost lock, a wait.
pub fn redis_py() -> Checked {
    python("redis-py")
}

/// pottery's `Redlock`.
pub fn pottery() -> Checked {
    python("pottery")
}

/// redlock for Node.js, over ioredis.
pub fn redlock_js() -> Checked {
    let place = workplace("javascript")?;
    let get = "install Node.js with npm, and let npm reach a registry";
    if !place.join("node_modules/redlock").exists() {
        let mut packages = Command::new("npm");
        packages.args(["install", "--no-audit", "--no-fund", "--silent"]);
        install(packages.current_dir(&place), "redlock", get)?;
    }
    let server = servers::ours(Build::Dev, None)?;
    let mut program = Command::new("node");
    program.args(["check.js", &server.port.to_string()]);
    check(program.current_dir(&place))
}

fn go(library: &str) -> Checked {
    let place = workplace("go")?;
    let get = "install Go 1.27, and let it reach a module proxy";
    let mut build = Command::new("go");
    build
        .args(["build", "-o", "check", "."])
        .current_dir(&place);
    install(&mut build, "redsync or redislock", get)?;
    let server = servers::ours(Build::Dev, None)?;
    check(Command::new(place.join("check")).args([&server.port.to_string(), library]))
}

/// redsync for Go.
pub fn redsync() -> Checked {
    go("redsync")
}

/// bsm/redislock for Go.
pub fn redislock() -> Checked {
    go("redislock")
}
