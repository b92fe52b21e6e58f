//! Changes a setting in etcd by compare-and-swap, and watches it.

use anyhow::{Context, Result, anyhow, bail, ensure};
use etcd_client::{Client, Compare, CompareOp, ConnectOptions, Txn, TxnOp, WatchOptions};
use std::{env, io, time::Duration};
use tokio::task::spawn_blocking;
use tokio::time::{Instant, sleep, timeout};

const CALL_TIMEOUT: Duration = Duration::from_secs(2);
/// Long enough for an election.
const RETRY_PERIOD: Duration = Duration::from_secs(8);

struct Setting {
    /// Empty if the key is missing.
    value: String,
    /// The revision of the key's last change, or 0 if the key is missing.
    changed_at: i64,
    /// The revision of the whole store.
    read_at: i64,
}

enum Swap {
    Done,
    /// Another client has changed the key. This swap has had no effect.
    Conflict,
    /// The swap may have taken effect, or may still do so.
    Unknown(anyhow::Error),
}

/// One client for each member, because `etcd-client` keeps sending calls to a dead one.
#[derive(Clone)]
struct Etcd {
    members: Vec<Client>,
}

impl Etcd {
    async fn connect(addresses: &str) -> Result<Self> {
        // These end a watch if its member is frozen, or is cut off from the leader.
        let options = ConnectOptions::new()
            .with_keep_alive(Duration::from_secs(10), CALL_TIMEOUT)
            .with_keep_alive_while_idle(false)
            .with_require_leader(true);
        let mut members = Vec::new();
        for address in addresses.split(',') {
            members.push(Client::connect([address], Some(options.clone())).await?);
        }
        Ok(Self { members })
    }

    /// Tries one member after the other. The call must be safe to repeat.
    async fn retry<T, F>(&mut self, mut call: impl FnMut(Client) -> F) -> Result<T>
    where
        F: Future<Output = Result<T, etcd_client::Error>>,
    {
        let deadline = Instant::now() + RETRY_PERIOD;
        loop {
            let error = match timeout(CALL_TIMEOUT, call(self.members[0].clone())).await {
                Ok(Ok(answer)) => return Ok(answer),
                Ok(Err(error)) => error.to_string(),
                Err(elapsed) => elapsed.to_string(),
            };
            self.members.rotate_left(1);
            ensure!(Instant::now() < deadline, "cannot use etcd: {error}");
            sleep(Duration::from_millis(200)).await;
        }
    }

    async fn read(&mut self, key: &str) -> Result<Setting> {
        let get = |mut member: Client| async move { member.get(key, None).await };
        let answer = self.retry(get).await?;
        let found = answer.kvs().first();
        Ok(Setting {
            value: found.map_or(Ok(""), |kv| kv.value_str())?.into(),
            changed_at: found.map_or(0, |kv| kv.mod_revision()),
            read_at: answer.header().context("etcd sent no header")?.revision(),
        })
    }

    /// Stores the value if the key is still as in `old`. If cancelled, the outcome is unknown.
    async fn swap(&mut self, key: &str, old: &Setting, value: &str) -> Swap {
        let txn = Txn::new()
            .when([Compare::mod_revision(key, CompareOp::Equal, old.changed_at)])
            .and_then([TxnOp::put(key, value, None)]);
        let mut attempts = 0;
        let answer = self.retry(|mut member| {
            attempts += 1;
            let txn = txn.clone();
            async move { member.txn(txn).await }
        });
        match answer.await {
            Ok(answer) if answer.succeeded() => Swap::Done,
            Ok(_) if attempts == 1 => Swap::Conflict,
            // A retry also fails the comparison if our own earlier attempt has succeeded.
            Ok(_) => Swap::Unknown(anyhow!("a retry has found the key changed")),
            Err(error) => Swap::Unknown(error),
        }
    }

    /// Reports the value, and then each change. Fails when no member is usable.
    async fn watch(&mut self, key: &str, mut report: impl FnMut(&str)) -> Result<()> {
        'read: loop {
            let setting = self.read(key).await?;
            report(&setting.value);
            let mut seen = setting.read_at;
            loop {
                let open = |mut member: Client| async move {
                    let options = WatchOptions::new().with_start_revision(seen + 1);
                    member.watch(key, Some(options)).await
                };
                let mut stream = self.retry(open).await?;
                while let Ok(Some(answer)) = stream.message().await {
                    if answer.compact_revision() > 0 {
                        continue 'read; // etcd has discarded the changes that we have missed
                    }
                    ensure!(!answer.canceled(), "no watch: {}", answer.cancel_reason());
                    for kv in answer.events().iter().filter_map(|event| event.kv()) {
                        report(kv.value_str()?);
                        seen = kv.mod_revision();
                    }
                }
                eprintln!("the watch broke, and continues after revision {seen}");
                sleep(Duration::from_millis(200)).await;
            }
        }
    }
}

async fn raise(etcd: &mut Etcd, key: &str) -> Result<()> {
    loop {
        let old = etcd.read(key).await?;
        let limit: u64 = match old.value.as_str() {
            "" => 0,
            value => value.parse().context("the limit is not a number")?,
        };
        println!("read {limit}. Press Enter to add 10");
        spawn_blocking(|| io::stdin().read_line(&mut String::new())).await??;
        match etcd.swap(key, &old, &(limit + 10).to_string()).await {
            Swap::Done => return Ok(()),
            Swap::Conflict => println!("another client was faster"),
            // Starting again could add 10 twice.
            Swap::Unknown(error) => bail!("the outcome is unknown: {error}"),
        }
    }
}

#[tokio::main]
async fn main() -> Result<()> {
    let local = "127.0.0.1:2379,127.0.0.1:22379,127.0.0.1:32379";
    let mut etcd = Etcd::connect(&env::var("ETCD").unwrap_or(local.into())).await?;
    let key = "six-patterns/limit";
    let command = env::args().nth(1);
    match command.as_deref() {
        Some("raise") => raise(&mut etcd, key).await,
        Some("watch") => etcd.watch(key, |value| println!("limit {value:?}")).await,
        _ => bail!("usage: raise | watch"),
    }
}
