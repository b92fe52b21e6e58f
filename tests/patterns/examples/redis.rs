//! Writes a key to Redis, and reads it back.

use redis::{AsyncTypedCommands, Client};

#[tokio::main]
async fn main() -> anyhow::Result<()> {
    let client = Client::open("redis://127.0.0.1:6379")?;
    let mut redis = client.get_multiplexed_async_connection().await?;

    redis.set("six-patterns:greeting", "hello").await?;

    let greeting = redis.get("six-patterns:greeting").await?;
    println!("{greeting:?}");
    Ok(())
}
