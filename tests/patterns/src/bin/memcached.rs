//! Reads through memcached, and fills a miss under a lease. A file stands for the database.

use anyhow::{Context, Result, bail};
use memcache::exp::{AsyncMetaClient, Ttl};
use std::{env, io, time::Duration};
use tokio::time::{sleep, timeout};
use tokio::{fs, task::spawn_blocking};

const CALL_TIMEOUT: Duration = Duration::from_secs(2);
/// Must be longer than a load. Here that includes your wait before Enter.
const LEASE_SECONDS: u32 = 60;
const VALUE_SECONDS: u32 = 300;
const DATABASE: &str = "six-patterns-price.txt";

#[derive(Clone)]
struct Cache(AsyncMetaClient);

impl Cache {
    async fn connect(address: &str) -> Result<Self> {
        let client = AsyncMetaClient::builder()
            .connect_timeout(Some(CALL_TIMEOUT))
            .io_timeout(Some(CALL_TIMEOUT));
        // This only looks up the name, which the two timeouts above do not cover.
        let client = timeout(CALL_TIMEOUT, client.connect_async(address)).await??;
        Ok(Self(client))
    }

    /// Returns the cached value, or else calls `load`, which needs its own deadline.
    async fn get(&self, key: &str, load: impl AsyncFnOnce() -> Result<Vec<u8>>) -> Result<Vec<u8>> {
        for _ in 0..10 {
            // On a miss, memcached stores a placeholder, and only this client wins the lease.
            let found = match self.0.get(key).lease_ttl(LEASE_SECONDS).send().await {
                Ok(found) => found,
                Err(error) => {
                    eprintln!("cannot use memcached: {error}");
                    break;
                }
            };
            if found.won_lease() {
                let lease = found.item.cas.context("memcached sent no CAS value")?;
                let loaded = load().await;
                if let Err(error) = self.fill(key, lease, loaded.as_deref().ok()).await {
                    eprintln!("the cache may stay empty: {error}");
                }
                return loaded;
            }
            if let Some(value) = found.value {
                return Ok(value);
            }
            sleep(Duration::from_millis(100)).await; // another client is loading
        }
        load().await // without a lease, we must not fill
    }

    /// Replaces our placeholder with the value. After a failed load, gives the lease back.
    async fn fill(&self, key: &str, lease: u64, value: Option<&[u8]>) -> Result<()> {
        let Some(value) = value else {
            self.0.delete(key).compare_cas(lease).send().await?;
            return Ok(());
        };
        let set = self.0.set(key, value).ttl(Ttl::secs(VALUE_SECONDS));
        let set = set.compare_cas(lease);
        if !set.send().await?.applied() {
            eprintln!("memcached has refused the late fill");
        }
        Ok(())
    }

    /// Deletes the value or its lease. Call it after the database has committed. Safe to repeat.
    async fn invalidate(&self, key: &str) -> Result<()> {
        let deleted = self.0.delete(key).send().await;
        deleted.context("cannot use memcached, which may still have the old value")?;
        Ok(())
    }
}

async fn load_price() -> Result<Vec<u8>> {
    let price = fs::read(DATABASE).await.context("cannot read the price")?;
    println!("read the database. Press Enter to continue");
    spawn_blocking(|| io::stdin().read_line(&mut String::new())).await??;
    Ok(price)
}

#[tokio::main]
async fn main() -> Result<()> {
    let address = env::var("MEMCACHED").unwrap_or("127.0.0.1:11211".into());
    let cache = Cache::connect(&address).await;
    let cache = cache.context("cannot use memcached")?;
    let key = "six-patterns:price";
    let args: Vec<String> = env::args().skip(1).collect();
    match args.as_slice() {
        [command] if command == "get" => {
            let price = cache.get(key, load_price).await?;
            println!("the price is {}", String::from_utf8_lossy(&price));
            Ok(())
        }
        [command, price] if command == "set" => {
            fs::write(DATABASE, price).await?;
            cache.invalidate(key).await
        }
        _ => bail!("usage: get | set PRICE"),
    }
}
