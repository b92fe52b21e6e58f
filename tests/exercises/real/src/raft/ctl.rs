//! `etcdctl`, one command after the other.

use crate::outcome::{Outcome, ensure, fail};
use crate::servers::GET_ETCD;
use crate::tools::text;
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use serde_json::Value;
use std::io::{ErrorKind, Read, Write};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

/// How long a command that goes on may take for what it should print.
const PATIENCE: Duration = Duration::from_secs(20);

/// An `etcdctl` for one cluster.
pub struct Ctl {
    endpoints: String,
}

/// What a command said.
pub struct Said {
    /// Whether it says that all was well.
    pub ok: bool,
    /// What it printed, errors behind the rest.
    pub text: String,
}

impl Ctl {
    /// For these addresses.
    pub fn of(endpoints: &str) -> Ctl {
        Ctl {
            endpoints: endpoints.into(),
        }
    }

    fn command(&self, words: &[&str]) -> Command {
        let mut command = Command::new("etcdctl");
        command
            // Version 3 is the default, and a current `etcdctl` warns about the variable.
            .env_remove("ETCDCTL_API")
            .args(["--dial-timeout", "2s", "--command-timeout", "8s"])
            .arg(format!("--endpoints={}", self.endpoints))
            .args(words);
        command
    }

    /// Runs a command to its end.
    pub fn run(&self, words: &[&str]) -> Result<Said, Outcome> {
        self.run_with(words, "")
    }

    /// Runs a command with this at its standard input.
    pub fn run_with(&self, words: &[&str], input: &str) -> Result<Said, Outcome> {
        let mut child = self.spawn(words)?;
        if let Some(mut stdin) = child.stdin.take() {
            stdin.write_all(input.as_bytes())?;
        }
        let output = child.wait_with_output()?;
        let mut text = String::from_utf8_lossy(&output.stdout).into_owned();
        text.push_str(&String::from_utf8_lossy(&output.stderr));
        Ok(Said {
            ok: output.status.success(),
            text,
        })
    }

    /// Runs a command, and returns its result as JSON. Use this to read a value, because the
    /// default output's columns change from one version to the next. Fails if the command does.
    pub fn json(&self, words: &[&str]) -> Result<Value, Outcome> {
        let output = self
            .spawn(&[words, &["--write-out=json"]].concat())?
            .wait_with_output()?;
        ensure(output.status.success(), || {
            format!("etcdctl {}: {}", words.join(" "), text(&output.stderr))
        })?;
        Ok(serde_json::from_slice(&output.stdout)?)
    }

    /// Returns how many of the endpoints say that they lead. Fails if one doesn't respond.
    pub fn count_leaders(&self) -> Result<usize, Outcome> {
        let endpoints = self.json(&["endpoint", "status"])?;
        let statuses = endpoints.as_array().into_iter().flatten();
        let leaders = statuses
            .map(|endpoint| &endpoint["Status"])
            .filter(|status| status["leader"].is_u64())
            .filter(|status| status["leader"] == status["header"]["member_id"]);
        Ok(leaders.count())
    }

    /// Begins a command that goes on: a watch, a lock.
    pub fn begin(&self, words: &[&str]) -> Result<Going, Outcome> {
        self.spawn(words).map(Going)
    }

    fn spawn(&self, words: &[&str]) -> Result<Child, Outcome> {
        let child = self
            .command(words)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn();
        match child {
            Ok(child) => Ok(child),
            Err(why) if why.kind() == ErrorKind::NotFound => {
                Err(Outcome::not_run("etcdctl", GET_ETCD))
            }
            Err(why) => fail(format!("can't start etcdctl: {why}")),
        }
    }
}

/// A command that goes on. It is killed when this is dropped, so that it cannot give back what it
/// holds.
pub struct Going(Child);

impl Going {
    /// Reads until it has printed this; answers all that was read.
    pub fn wait_for(&mut self, text: &str) -> Result<String, Outcome> {
        let Some(stdout) = self.0.stdout.as_mut() else {
            return fail("a command has no output");
        };
        let until = Instant::now() + PATIENCE;
        let mut seen = Vec::new();
        let mut byte = [0];
        while !seen.ends_with(text.as_bytes()) {
            let left = Timespec::try_from(until.saturating_duration_since(Instant::now()))?;
            let mut fds = [PollFd::new(&*stdout, PollFlags::IN)];
            if poll(&mut fds, Some(&left))? == 0 || stdout.read(&mut byte)? == 0 {
                let seen = String::from_utf8_lossy(&seen);
                self.0.kill()?;
                let mut why = String::new();
                if let Some(stderr) = self.0.stderr.as_mut() {
                    stderr.read_to_string(&mut why)?;
                }
                return fail(format!("waited for {text:?} and saw {seen:?} {why}"));
            }
            seen.push(byte[0]);
        }
        Ok(String::from_utf8_lossy(&seen).into_owned())
    }

    /// Whether it still goes on.
    pub fn goes_on(&mut self) -> Result<bool, Outcome> {
        Ok(self.0.try_wait()?.is_none())
    }

    /// Kills the command after `time`, and returns what it has printed.
    pub fn printed_within(mut self, time: Duration) -> Result<String, Outcome> {
        std::thread::sleep(time);
        self.0.kill()?;
        let mut text = String::new();
        if let Some(mut stdout) = self.0.stdout.take() {
            stdout.read_to_string(&mut text)?;
        }
        Ok(text)
    }
}

impl Drop for Going {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}
