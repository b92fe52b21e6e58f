//! Changes a setting in etcd with compare-and-swap, and watches it for changes.

use anyhow::{Context, Result, anyhow, bail, ensure};
use etcd_client::{
    Client, Compare, CompareOp, ConnectOptions, EventType, Txn, TxnOp, WatchOptions,
};
use std::{convert::Infallible, env, io, sync::LazyLock, thread, time::Duration};
use tokio::time::{Instant, sleep, timeout};
use tokio_util::sync::CancellationToken;
use tonic::Code;

const CALL_TIMEOUT: Duration = Duration::from_secs(2);
/// How long we keep retrying a call. It has to be long enough for an election.
const RETRY_PERIOD: Duration = Duration::from_secs(8);

/// Ctrl-C and SIGTERM cancel this token.
static STOP: LazyLock<CancellationToken> = LazyLock::new(CancellationToken::new);

/// `None` if the key is missing.
type Value = Option<Vec<u8>>;

struct Setting {
    value: Value,
    /// The revision of the key's last change, or 0 if the key is missing.
    changed_at: i64,
    /// The revision of the whole store at the time of the read.
    read_at: i64,
}

enum Swap {
    Done,
    /// Another client changed the key, so this swap had no effect.
    Conflict,
    /// The swap may have taken effect already, or it may still take effect later.
    Unknown(anyhow::Error),
}

/// Talks to one member at a time. If we gave `etcd-client` all of them, it would keep sending calls
/// to a dead one.
#[derive(Clone)]
struct Etcd {
    members: Vec<String>,
    options: ConnectOptions,
    /// The client for the first member in `members`, or `None` if we need to connect.
    client: Option<Client>,
}

impl Etcd {
    fn from_env() -> Result<Self> {
        let local = "127.0.0.1:2379,127.0.0.1:22379,127.0.0.1:32379";
        let members = env::var("ETCD").unwrap_or(local.into());
        ensure!(!members.contains('@'), "a login belongs in ETCDCTL_USER");
        // These options end a watch if its member freezes or is cut off from the leader.
        let mut options = ConnectOptions::new()
            .with_keep_alive(Duration::from_secs(10), CALL_TIMEOUT)
            .with_keep_alive_while_idle(false)
            .with_require_leader(true);
        if let Ok(user) = env::var("ETCDCTL_USER") {
            let password = env::var("ETCDCTL_PASSWORD").unwrap_or_default();
            let (name, password) = user.split_once(':').unwrap_or((&user, &password));
            options = options.with_user(name, password);
        }
        Ok(Self {
            members: members.split(',').map(String::from).collect(),
            options: options.with_auto_token_refresh(true),
            client: None,
        })
    }

    /// Tries the call on one member after another, so the call must be safe to repeat.
    async fn retry<T, F>(&mut self, mut call: impl FnMut(Client) -> F) -> Result<T>
    where
        F: Future<Output = Result<T, etcd_client::Error>>,
    {
        let deadline = Instant::now() + RETRY_PERIOD;
        loop {
            let attempt = async {
                // With a login, `connect` makes a call of its own, which fails at a dead member.
                let client = match self.client.take() {
                    Some(client) => client,
                    None => Client::connect(&self.members[..1], Some(self.options.clone())).await?,
                };
                let answer = call(client.clone()).await?;
                self.client = Some(client);
                anyhow::Ok(answer)
            };
            let error = match timeout(CALL_TIMEOUT, attempt).await {
                Ok(Ok(answer)) => return Ok(answer),
                Ok(Err(error)) => error,
                Err(elapsed) => elapsed.into(),
            };
            if is_refusal(&error) || Instant::now() > deadline {
                return Err(error.context("cannot use etcd"));
            }
            eprintln!("{} has failed: {error}", self.members[0]);
            self.members.rotate_left(1);
            sleep(Duration::from_millis(400)).await;
        }
    }

    async fn read(&mut self, key: &str) -> Result<Setting> {
        let get = |mut member: Client| async move { member.get(key, None).await };
        let answer = self.retry(get).await?;
        let found = answer.kvs().first();
        Ok(Setting {
            value: found.map(|kv| kv.value().into()),
            changed_at: found.map_or(0, |kv| kv.mod_revision()),
            read_at: answer.header().context("etcd sent no header")?.revision(),
        })
    }

    /// Stores the value if the key hasn't changed since we read `old`. An error means that nothing
    /// was stored. If this future is canceled, the outcome is unknown.
    async fn swap(&mut self, key: &str, old: &Setting, value: &str) -> Result<Swap> {
        // Find a working member with a read first, because a failed read does no harm.
        self.read(key).await?;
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
            Ok(answer) if answer.succeeded() => Ok(Swap::Done),
            Ok(_) if attempts == 1 => Ok(Swap::Conflict),
            // The comparison may have failed because our own earlier attempt succeeded.
            Ok(_) => Ok(Swap::Unknown(anyhow!("a retry has found the key changed"))),
            Err(error) if attempts == 1 && is_refusal(&error) => Err(error),
            Err(error) => Ok(Swap::Unknown(error)),
        }
    }

    /// Reports the current value and then every change, until the watch breaks.
    async fn follow(&mut self, key: &str, mut report: impl FnMut(Value)) -> Result<Infallible> {
        let setting = self.read(key).await?;
        report(setting.value);
        let open = |mut member: Client| async move {
            let options = WatchOptions::new().with_start_revision(setting.read_at + 1);
            member.watch(key, Some(options)).await
        };
        let mut stream = self.retry(open).await?;
        loop {
            let answer = stream.message().await?.context("etcd has closed it")?;
            ensure!(answer.compact_revision() == 0, "its revision is compacted");
            ensure!(!answer.canceled(), "cancelled: {}", answer.cancel_reason());
            for event in answer.events() {
                let put = event.kv().filter(|_| event.event_type() == EventType::Put);
                report(put.map(|kv| kv.value().into()));
            }
        }
    }

    /// Watches the key, and only fails if the first read does. When the watch breaks, we read the
    /// key again instead of resuming. The old revision is useless after a compaction or a restore,
    /// and the changes we missed may not fit into one message.
    async fn watch(&mut self, key: &str, mut report: impl FnMut(Value)) -> Result<()> {
        self.read(key).await?;
        loop {
            let Err(error) = self.follow(key, &mut report).await;
            eprintln!("the watch broke, so its value may be stale: {error:#}");
            self.client = None;
            sleep(Duration::from_secs(1)).await;
        }
    }
}

/// Whether every member would reject the call, because of a wrong login, a missing permission or a
/// bad request. `FailedPrecondition` doesn't count, because since etcd 3.6, that's how a member
/// responds while it's still a learner.
fn is_refusal(error: &anyhow::Error) -> bool {
    let Some(etcd_client::Error::GRpcStatus(status)) = error.downcast_ref() else {
        return false;
    };
    // A change to any user or role outdates a JSON Web Token. The retry logs in again.
    let token_outdated = status.message() == "etcdserver: revision of auth store is old";
    [Code::InvalidArgument, Code::PermissionDenied].contains(&status.code()) && !token_outdated
}

fn show(value: Value) {
    match value {
        Some(value) => println!("limit {:?}", String::from_utf8_lossy(&value)),
        None => println!("limit \"\": the key is missing"),
    }
}

async fn raise(etcd: &mut Etcd, key: &str) -> Result<()> {
    loop {
        let old = etcd.read(key).await?;
        let limit: u64 = match str::from_utf8(old.value.as_deref().unwrap_or_default())? {
            "" => 0,
            value => value.parse().context("the limit is not a number")?,
        };
        let raised = limit.checked_add(10).context("the limit is too high")?;
        println!("read {limit}. Press Enter to add 10");
        pause().await?;
        ensure!(!STOP.is_cancelled(), "stopped before the swap");
        match etcd.swap(key, &old, &raised.to_string()).await? {
            Swap::Done => return Ok(()),
            Swap::Conflict => println!("another client was faster"),
            // The swap may have succeeded, so starting over could add 10 twice.
            Swap::Unknown(error) => bail!("the outcome is unknown: {error:#}"),
        }
    }
}

/// Waits for Enter or a signal. This uses a plain thread, because `spawn_blocking` would keep the
/// program from exiting until someone pressed Enter.
async fn pause() -> Result<()> {
    let (sender, enter) = tokio::sync::oneshot::channel();
    thread::spawn(|| sender.send(io::stdin().read_line(&mut String::new())));
    if let Some(line) = STOP.run_until_cancelled(enter).await {
        line??;
    }
    Ok(())
}

fn handle_signals() -> io::Result<()> {
    #[cfg(unix)]
    let signals = {
        use tokio::signal::unix::{SignalKind, signal};
        [SignalKind::interrupt(), SignalKind::terminate()].map(signal)
    };
    #[cfg(windows)]
    let signals = [tokio::signal::windows::ctrl_c()];
    for signal in signals {
        let mut signal = signal?;
        tokio::spawn(async move { signal.recv().await.inspect(|()| STOP.cancel()) });
    }
    Ok(())
}

#[tokio::main]
async fn main() -> Result<()> {
    handle_signals()?;
    let mut etcd = Etcd::from_env()?;
    let key = "six-patterns/limit";
    let command = env::args().nth(1);
    match command.as_deref() {
        Some("raise") => raise(&mut etcd, key).await,
        Some("watch") => {
            let ended = STOP.run_until_cancelled(etcd.watch(key, show)).await;
            ended.unwrap_or(Ok(()))
        }
        _ => bail!("usage: raise | watch"),
    }
}
