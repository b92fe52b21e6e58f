//! Reads through memcached, and fills the cache under a lease after a miss. A file stands in for
//! the database.

use anyhow::{Context, Result, bail, ensure};
use memcache::exp::{AsyncMetaClient, Ttl};
use std::sync::{Arc, LazyLock};
use std::{collections::HashMap, env, io, thread, time::Duration};
use tokio::time::{sleep, timeout};
use tokio::{fs, sync::Mutex};
use tokio_util::sync::CancellationToken;
use xxhash_rust::xxh3::xxh3_64;

const CALL_TIMEOUT: Duration = Duration::from_secs(2);
/// Must be longer than a load takes, which here includes waiting for you to press Enter.
const LEASE_SECONDS: u32 = 60;
const VALUE_SECONDS: u32 = 300;
const DATABASE: &str = "six-patterns-price.txt";

/// Ctrl-C and SIGTERM cancel this token.
static STOP: LazyLock<CancellationToken> = LazyLock::new(CancellationToken::new);

#[derive(Clone)]
struct Cache {
    addresses: Vec<String>,
    /// Each address gets its own client. We couldn't create a client for all the servers while the
    /// name of any one of them doesn't resolve.
    clients: Arc<Mutex<HashMap<String, AsyncMetaClient>>>,
}

impl Cache {
    /// Every client has to pick the same server. The crate's own choice uses `DefaultHasher`, whose
    /// results may change between Rust versions.
    fn server_for(&self, key: &str) -> Option<&String> {
        let score = |address: &&String| xxh3_64(format!("{address}/{key}").as_bytes());
        self.addresses.iter().max_by_key(score)
    }

    /// Runs a request on the key's server, and replaces that client after any error. A client only
    /// looks up the server's name once, and a restarted server may have a new IP address.
    async fn call<T, F>(&self, key: &str, request: impl FnOnce(AsyncMetaClient) -> F) -> Result<T>
    where
        F: Future<Output = memcache::exp::Result<T>>,
    {
        let address = self.server_for(key).context("there is no server")?;
        let known = self.clients.lock().await.get(address).cloned();
        let attempt = async {
            let client = match known {
                Some(client) => client,
                None => {
                    let client = AsyncMetaClient::builder()
                        .connect_timeout(Some(CALL_TIMEOUT))
                        .io_timeout(Some(CALL_TIMEOUT))
                        .connect_async(address.as_str())
                        .await?;
                    let mut clients = self.clients.lock().await;
                    clients.insert(address.clone(), client.clone());
                    client
                }
            };
            anyhow::Ok(request(client).await?)
        };
        // The client's own two timeouts don't cover the name lookup.
        let result = timeout(2 * CALL_TIMEOUT, attempt).await;
        let result = result.unwrap_or_else(|elapsed| Err(elapsed.into()));
        if result.is_err() {
            self.clients.lock().await.remove(address);
        }
        result.with_context(|| format!("cannot use memcached at {address}"))
    }

    /// Returns the cached value, or calls `load` if there isn't one. `load` needs its own timeout.
    async fn get(&self, key: &str, load: impl AsyncFnOnce() -> Result<Vec<u8>>) -> Result<Vec<u8>> {
        // On a miss, memcached stores a placeholder and gives the lease to only one client.
        let get =
            async |client: AsyncMetaClient| client.get(key).lease_ttl(LEASE_SECONDS).send().await;
        // If we don't get the lease, we may load the value, but we must not fill the cache.
        for _ in 0..10 {
            let found = match self.call(key, get).await {
                Ok(found) => found,
                Err(error) => {
                    eprintln!("{error:#}");
                    return load().await;
                }
            };
            if found.won_lease() {
                let Some(lease @ 1..) = found.item.cas else {
                    eprintln!("leases need CAS values: start memcached without -C");
                    return load().await;
                };
                let loaded = load().await;
                if let Err(error) = self.fill(key, lease, loaded.as_deref().ok()).await {
                    eprintln!("the cache may stay empty: {error:#}");
                }
                return loaded;
            }
            if let Some(value) = found.value {
                return Ok(value);
            }
            sleep(Duration::from_millis(100)).await; // another client is loading
        }
        eprintln!("another reader still holds the lease on {key}");
        load().await
    }

    /// Replaces our placeholder with the value. If the load failed, gives the lease back instead.
    async fn fill(&self, key: &str, lease: u64, value: Option<&[u8]>) -> Result<()> {
        let answer = self.call(key, async |client| {
            let Some(value) = value else {
                return client.delete(key).compare_cas(lease).send().await;
            };
            let set = client.set(key, value).ttl(Ttl::secs(VALUE_SECONDS));
            let set = set.compare_cas(lease);
            set.send().await
        });
        if !answer.await?.applied() && value.is_some() {
            eprintln!("memcached has refused the late fill");
        }
        Ok(())
    }

    /// Deletes the value or revokes its lease. Call this after the database has committed. It's
    /// safe to repeat.
    async fn invalidate(&self, key: &str) -> Result<()> {
        let delete = async |client: AsyncMetaClient| client.delete(key).send().await;
        for attempt in 1..=3 {
            match self.call(key, delete).await {
                Ok(_) => return Ok(()),
                Err(error) => eprintln!("attempt {attempt} to delete {key}: {error:#}"),
            }
            sleep(Duration::from_millis(200)).await;
        }
        bail!("memcached may keep a stale value of {key} for {VALUE_SECONDS} s: delete it again")
    }
}

async fn load_price() -> Result<Vec<u8>> {
    let price = fs::read(DATABASE).await.context("cannot read the price")?;
    println!("read the database. Press Enter to continue");
    pause().await?;
    ensure!(!STOP.is_cancelled(), "stopped during the load");
    Ok(price)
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
    let servers = env::var("MEMCACHED").unwrap_or("127.0.0.1:11211".into());
    ensure!(!servers.contains('@'), "this client cannot log in");
    let cache = Cache {
        addresses: servers.split(',').map(String::from).collect(),
        clients: Arc::default(),
    };
    let key = "six-patterns:price";
    let args: Vec<String> = env::args().skip(1).collect();
    match args.as_slice() {
        [command] if command == "get" => {
            let price = cache.get(key, load_price).await?;
            println!("the price is {}", String::from_utf8_lossy(&price));
            Ok(())
        }
        [command, price] if command == "set" => {
            // If a signal ended the program between these two lines, the cache would stay stale.
            fs::write(DATABASE, price).await?;
            cache.invalidate(key).await
        }
        _ => bail!("usage: get | set PRICE"),
    }
}
