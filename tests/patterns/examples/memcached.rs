//! Caches a value in memcached for a minute, and reads it back.

use memcache::exp::{AsyncMetaClient, Ttl};

#[tokio::main]
async fn main() -> anyhow::Result<()> {
    let cache = AsyncMetaClient::connect("127.0.0.1:11211").await?;

    let set = cache.set("six-patterns:greeting", "hello");
    set.ttl(Ttl::secs(60)).send().await?;

    let found = cache.get("six-patterns:greeting").send().await?;
    println!("{:?}", found.value.map(String::from_utf8).transpose()?);
    Ok(())
}
