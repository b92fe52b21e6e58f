//! `etcdctl` while one member after the other is killed and started again: with two of three, all that
//! programs and operators ask goes on.

use super::kill::equal;
use crate::outcome::{Checked, Outcome, ensure, fail};
use crate::raft::cluster::{Cluster, Kind};
use crate::raft::ctl::{Ctl, Going};
use crate::servers::{Build, free_port};
use serde_json::Value;

/// Watches that stand when a member is killed: each client chooses the member that it is told by.
const WATCHES: usize = 3;
/// Puts while a member is down.
const PUTS: usize = 5;

/// One round: who asks, and what for.
struct Round {
    number: usize,
    victim: usize,
    ctl: Ctl,
    done: usize,
}

impl Round {
    /// Runs a command, which must succeed; answers what it said.
    fn ask(&mut self, words: &[&str], input: &str) -> Result<String, Outcome> {
        let said = self.ctl.run_with(words, input)?;
        let victim = self.victim + 1;
        ensure(said.ok, || {
            format!(
                "member {victim} is down, {}: {}",
                words.join(" "),
                said.text
            )
        })?;
        self.done += 1;
        Ok(said.text)
    }

    fn ask_json(&mut self, words: &[&str]) -> Result<Value, Outcome> {
        self.done += 1;
        self.ctl.json(words)
    }

    /// Keys, transactions, leases, locks.
    fn programs(&mut self) -> Result<(), Outcome> {
        let granted = self.ask_json(&["lease", "grant", "60"])?;
        let lease = format!("--lease={}", hex(&granted["ID"])?);
        for n in 0..PUTS {
            let (key, value) = (format!("down{}.{n}", self.number), n.to_string());
            self.ask(&["put", &key, "v", &lease], "")?;
            self.ask(&["put", &format!("seen{}", self.number), &value], "")?;
            self.ask(&["get", &key], "")?;
            let txn = format!("value(\"{key}\") = \"v\"\n\nput {key} w\n\nput {key} x\n\n");
            let said = self.ask(&["txn"], &txn)?;
            ensure(said.starts_with("SUCCESS"), || format!("txn: {said}"))?;
            self.ask(&["lock", "down", "true"], "")?;
            let said = self.ask(&["del", &key], "")?;
            ensure(said.trim() == "1", || format!("del {key}: {said}"))?;
        }
        let post = format!("post{}", self.number);
        self.ctl.begin(&["elect", &post, "me"])?.wait_for("me\n")?;
        self.done += 1;
        Ok(())
    }

    /// The members: who they are, how they are, one that comes and goes.
    fn operators(&mut self, cluster: &Cluster) -> Result<(), Outcome> {
        self.ask(&["member", "list"], "")?;
        let url = format!("--peer-urls=http://127.0.0.1:{}", free_port()?);
        let added = self.ask_json(&["member", "add", "late", "--learner", &url])?;
        self.ask(&["member", "remove", &hex(&added["member"]["ID"])?], "")?;
        // It tells of all or fails, so it is asked of those that run.
        cluster.leader()?;
        let ctl = std::mem::replace(&mut self.ctl, Ctl::of(&cluster.running()));
        let said = self.ask(&["endpoint", "status"], "")?;
        self.ctl = ctl;
        ensure(said.lines().count() == 2, || {
            format!("endpoint status: {said}")
        })
    }
}

/// Formats an ID the way that `etcdctl` takes it.
fn hex(id: &Value) -> Result<String, Outcome> {
    match id.as_u64() {
        Some(id) => Ok(format!("{id:x}")),
        None => fail(format!("{id} isn't an ID")),
    }
}

/// Watches a key, and has been told its first value.
fn watch(ctl: &Ctl, key: &str) -> Result<Going, Outcome> {
    let mut watch = ctl.begin(&["watch", key, "--rev=1"])?;
    watch.wait_for(&format!("PUT\n{key}\nfirst\n"))?;
    Ok(watch)
}

/// What was put while a member was down, each once and in order, also where the client had to go to
/// another member.
fn told(mut watch: Going, key: &str) -> Result<(), Outcome> {
    let expected: String = (0..PUTS).map(|n| format!("PUT\n{key}\n{n}\n")).collect();
    let seen = watch.wait_for(&format!("\n{}\n", PUTS - 1))?;
    ensure(seen == expected, || {
        format!("a watch saw {seen:?}, not {expected:?}")
    })
}

/// Three rounds; in the first the leader is killed.
pub fn while_one_is_down() -> Checked {
    let mut cluster = Cluster::start(Kind::Ours(Build::Dev))?;
    let mut done = 0;
    for number in 0..3 {
        let victim = match number {
            0 => cluster.leader()?,
            _ => number,
        };
        let ctl = Ctl::of(&cluster.endpoints());
        let key = format!("seen{number}");
        let said = ctl.run(&["put", &key, "first"])?;
        ensure(said.ok, || said.text.clone())?;
        let watches = (0..WATCHES).map(|_| watch(&ctl, &key));
        let watches = watches.collect::<Result<Vec<Going>, Outcome>>()?;
        cluster.kill(victim);
        let mut round = Round {
            number,
            victim,
            ctl,
            done: 0,
        };
        round.programs()?;
        round.operators(&cluster)?;
        cluster.up(victim)?;
        for watch in watches {
            told(watch, &key)?;
        }
        cluster.wait_for_leader()?;
        done += round.done;
    }
    equal(&cluster)?;
    Ok(format!(
        "{done} commands while one of three was down, {} watches that missed nothing; then all equal",
        3 * WATCHES
    ))
}
