//! Takes a lock in Redis, and uses a resource that checks the lock's fencing token.

use anyhow::{Context, Result, ensure};
use redis::Script;
use redis::aio::{ConnectionManager, ConnectionManagerConfig};
use std::{env, io, time::Duration};
use tokio::task::spawn_blocking;
use tokio::time::{Instant, sleep};

const CALL_TIMEOUT: Duration = Duration::from_secs(2);
const LEASE_MILLIS: u64 = 10_000;

// Redis runs no other command in the middle of a script.
const ACQUIRE: &str = "
    if not redis.call('SET', KEYS[1], ARGV[1], 'NX', 'PX', ARGV[2]) then return nil end
    return redis.call('INCR', KEYS[2])";
const SET_EXPIRY: &str = "
    if redis.call('GET', KEYS[1]) ~= ARGV[1] then return 0 end
    return redis.call('PEXPIRE', KEYS[1], ARGV[2])";
const ACCESS: &str = "
    local highest = tonumber(redis.call('HGET', KEYS[1], 'token') or 0)
    if tonumber(ARGV[1]) < highest then return nil end
    redis.call('HSET', KEYS[1], 'token', ARGV[1])
    if ARGV[2] then redis.call('HSET', KEYS[1], 'value', ARGV[2]) end
    return redis.call('HGET', KEYS[1], 'value') or 0";

/// A lock that is dropped without `release` stays taken until its lease expires.
struct Lock {
    redis: ConnectionManager,
    key: String,
    owner: String,
    token: u64,
}

impl Lock {
    async fn acquire(mut redis: ConnectionManager, key: &str, wait: Duration) -> Result<Self> {
        let owner = uuid::Uuid::new_v4().to_string();
        let deadline = Instant::now() + wait;
        loop {
            let token: Option<u64> = Script::new(ACQUIRE)
                .key((key, format!("{key}:token")))
                .arg((&owner, LEASE_MILLIS))
                .invoke_async(&mut redis)
                .await
                .context("it is unknown whether the lock was taken; if so, it will expire")?;
            if let Some(token) = token {
                return Ok(Self {
                    redis,
                    key: key.into(),
                    owner,
                    token,
                });
            }
            ensure!(Instant::now() < deadline, "another client holds {key}");
            sleep(Duration::from_millis(200)).await;
        }
    }

    /// After an error, the holder must stop its work.
    async fn renew(&mut self) -> Result<()> {
        ensure!(self.set_expiry(LEASE_MILLIS).await?, "the lock has expired");
        Ok(())
    }

    /// An expiry of 0 deletes the key.
    async fn release(mut self) -> Result<()> {
        self.set_expiry(0).await.map(drop)
    }

    /// Returns false, and changes nothing, if the lock is no longer ours.
    async fn set_expiry(&mut self, millis: u64) -> Result<bool> {
        Script::new(SET_EXPIRY)
            .key(&self.key)
            .arg((&self.owner, millis))
            .invoke_async(&mut self.redis)
            .await
            .context("it is unknown whether the lock is still ours")
    }
}

/// The resource: reads or writes a counter. A read stores the token too, or else an old holder
/// could still write between the new holder's read and write.
async fn access(redis: &mut ConnectionManager, token: u64, write: Option<u64>) -> Result<u64> {
    let value: Option<u64> = Script::new(ACCESS)
        .key("six-patterns:counter")
        .arg((token, write))
        .invoke_async(redis)
        .await
        .context("the outcome at the counter is unknown")?;
    value.with_context(|| format!("the counter refuses the old token {token}"))
}

async fn issue_invoices(redis: &mut ConnectionManager, lock: &mut Lock) -> Result<()> {
    for _ in 0..2 {
        lock.renew().await?;
        let next = access(redis, lock.token, None).await? + 1;
        println!("token {}. Press Enter to issue invoice {next}", lock.token);
        spawn_blocking(|| io::stdin().read_line(&mut String::new())).await??;
        access(redis, lock.token, Some(next)).await?;
        println!("issued invoice {next}");
    }
    Ok(())
}

#[tokio::main]
async fn main() -> Result<()> {
    let url = env::var("REDIS").unwrap_or("redis://127.0.0.1:6379".into());
    let config = ConnectionManagerConfig::new()
        .set_connection_timeout(Some(CALL_TIMEOUT))
        .set_response_timeout(Some(CALL_TIMEOUT))
        .set_number_of_retries(1);
    let connecting = ConnectionManager::new_with_config(redis::Client::open(url)?, config);
    let mut redis = connecting.await.context("cannot use Redis")?;

    println!("waiting for the lock");
    let wait = Duration::from_secs(30);
    let mut lock = Lock::acquire(redis.clone(), "six-patterns:lock", wait).await?;
    let result = issue_invoices(&mut redis, &mut lock).await;
    if let Err(error) = lock.release().await {
        eprintln!("leaving the lock to expire: {error:#}");
    }
    result
}
