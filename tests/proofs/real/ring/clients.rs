//! Consul's own clients on our server: two Python libraries and the program `consul`.

use crate::outcome::{Checked, Outcome, ensure, fail};
use crate::ring::registry::{Kind, Registry, consul, register};
use crate::servers::Build;
use crate::tools::{install, text, tool, workplace};
use std::io::{BufRead, BufReader};
use std::process::{Child, Command, Stdio};

fn python(library: &str, version: &str) -> Checked {
    let place = workplace("consul-python")?;
    let get = "install Python 3 with venv and pip, and let pip reach a registry";
    // Both libraries have the same name inside.
    let venv = place.join(format!("venv-{library}"));
    if !venv.join("bin/pip").exists() {
        let mut command = Command::new("python3");
        command.args(["-m", "venv"]).arg(&venv);
        install(&mut command, "Python's venv", get)?;
    }
    let mut packages = Command::new(venv.join("bin/pip"));
    let requirements = format!("requirements-{library}.txt");
    packages.args(["install", "--quiet", "-r", &requirements]);
    install(packages.current_dir(&place), library, get)?;
    let registry = Registry::start(Kind::Ours(Build::Dev))?;
    let mut program = Command::new(venv.join("bin/python"));
    program.args(["check.py", &registry.port.to_string(), library, version]);
    let output = tool(program.current_dir(&place), get)?;
    match output.status.success() {
        true => Ok(text(&output.stdout)),
        false => fail(format!("{} {}", text(&output.stdout), text(&output.stderr))),
    }
}

/// python-consul, unchanged since 2018.
pub fn python_consul() -> Checked {
    python("python-consul", "1.1.0")
}

/// py-consul, its successor.
pub fn py_consul() -> Checked {
    python("py-consul", "1.9.0")
}

/// `consul` as a client of one registry.
struct Cli<'r> {
    registry: &'r Registry,
}

impl Cli<'_> {
    fn command(&self, words: &[&str]) -> Result<Command, Outcome> {
        let mut command = Command::new(consul()?);
        command
            .env("CONSUL_HTTP_ADDR", self.registry.address())
            .args(words);
        Ok(command)
    }

    /// Runs a command, which must succeed; what it printed.
    fn run(&self, words: &[&str]) -> Result<String, Outcome> {
        let output = self.command(words)?.output()?;
        let said = String::from_utf8_lossy(&output.stdout).trim().to_string();
        if output.status.success() {
            return Ok(said);
        }
        fail(format!(
            "consul {}: {said} {}",
            words.join(" "),
            text(&output.stderr)
        ))
    }

    /// Runs a command, which must print this.
    fn says(&self, words: &[&str], expected: &str) -> Result<(), Outcome> {
        let said = self.run(words)?;
        ensure(said.contains(expected), || {
            format!("consul {}: {said:?}, not {expected:?}", words.join(" "))
        })
    }
}

/// `consul services`, `catalog`, `kv`, `lock`, `watch`.
pub fn cli() -> Checked {
    let registry = Registry::start(Kind::Ours(Build::Dev))?;
    let cli = Cli {
        registry: &registry,
    };
    cli.says(
        &[
            "services",
            "register",
            "-name=db",
            "-id=db-1",
            "-port=5432",
            "-tag=a",
        ],
        "Registered",
    )?;
    cli.says(&["catalog", "services", "-tags"], "db")?;
    cli.says(&["catalog", "nodes"], "ring-server")?;
    cli.says(&["services", "deregister", "-id=db-1"], "Deregistered")?;
    ensure(!cli.run(&["catalog", "services"])?.contains("db"), || {
        "db is still listed".into()
    })?;
    cli.says(&["kv", "put", "dir/a", "one"], "Success")?;
    cli.says(&["kv", "get", "dir/a"], "one")?;
    cli.says(&["kv", "get", "-keys", "dir/"], "dir/a")?;
    ensure(
        cli.run(&["kv", "put", "-cas", "-modify-index=1", "dir/a", "two"])
            .is_err(),
        || "a write with a wrong index was taken".into(),
    )?;
    cli.says(&["kv", "delete", "-recurse", "dir"], "Success")?;
    ensure(cli.run(&["kv", "get", "dir/a"]).is_err(), || {
        "a deleted key is there".into()
    })?;
    locks(&cli)?;
    watches(&cli)?;
    Ok("services, catalog, kv, lock (one waits for another, and a semaphore of 2), watch".into())
}

/// One holds the lock until its input ends; another gets it then, and not before.
fn locks(cli: &Cli<'_>) -> Result<(), Outcome> {
    cli.says(&["lock", "-n=2", "several", "echo", "inside"], "inside")?;
    let mut first = cli.command(&["lock", "-pass-stdin", "one", "echo first; cat"])?;
    let mut first = first
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::null())
        .spawn()?;
    expect_line(&mut first, "first")?;
    let refused = cli.run(&["lock", "-try=1s", "one", "echo", "second"]);
    let second = cli
        .command(&["lock", "one", "echo", "second"])?
        .stdout(Stdio::piped())
        .spawn()?;
    // Its input ends, and so does the first.
    drop(first.stdin.take());
    first.wait()?;
    let second = second.wait_with_output()?;
    ensure(refused.is_err(), || "two had one lock".into())?;
    let said = String::from_utf8_lossy(&second.stdout).into_owned();
    ensure(second.status.success() && said.contains("second"), || {
        format!("the second said {said:?}")
    })
}

/// `consul watch` runs its handler at the start, and again when the service has really changed.
fn watches(cli: &Cli<'_>) -> Result<(), Outcome> {
    let words = [
        "watch",
        "-type=service",
        "-service=web",
        "-passingonly=true",
        "cat; echo",
    ];
    let mut watch = cli
        .command(&words)?
        .stdout(Stdio::piped())
        .stderr(Stdio::null())
        .spawn()?;
    let watched = (|| {
        expect_line(&mut watch, "[]")?;
        crate::block_on::block_on(async {
            register(&mut cli.registry.client(), "web", "web-1", 80).await
        })?;
        expect_line(&mut watch, "\"ID\":\"web-1\"")
    })();
    let _ = watch.kill();
    let _ = watch.wait();
    watched
}

/// Reads lines until one contains this.
fn expect_line(child: &mut Child, part: &str) -> Result<(), Outcome> {
    let Some(stdout) = child.stdout.take() else {
        return fail("a program without an output");
    };
    let mut lines = BufReader::with_capacity(1, stdout);
    let mut line = String::new();
    while lines.read_line(&mut line)? > 0 {
        if line.contains(part) {
            child.stdout = Some(lines.into_inner());
            return Ok(());
        }
        line.clear();
    }
    fail(format!("a program ended without saying {part:?}"))
}
