//! Writes a key to etcd, and reads it back.

use etcd_client::Client;

#[tokio::main]
async fn main() -> anyhow::Result<()> {
    let mut etcd = Client::connect(["127.0.0.1:2379"], None).await?;

    etcd.put("six-patterns/greeting", "hello", None).await?;

    let found = etcd.get("six-patterns/greeting", None).await?;
    for entry in found.kvs() {
        println!("{}", entry.value_str()?);
    }
    Ok(())
}
