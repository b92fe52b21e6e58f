//! Registers backends at Consul, and routes keys to the healthy ones by a hash ring.

use anyhow::{Context, Result, bail};
use serde::Deserialize;
use std::{collections::BTreeMap, env, net::SocketAddr, time::Duration};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio::time::{sleep, timeout};
use xxhash_rust::xxh3::xxh3_64;

const SERVICE: &str = "six-patterns-web";
const CALL_TIMEOUT: Duration = Duration::from_secs(3);

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Entry {
    node: Node,
    service: Backend,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Node {
    address: String,
}

#[derive(Clone, Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Backend {
    #[serde(rename = "ID")]
    id: String,
    address: String,
    port: u16,
}

/// All routers must hash alike, which `DefaultHasher` does not promise across Rust versions.
struct Ring(BTreeMap<u64, Backend>);

impl Ring {
    fn new(entries: Vec<Entry>) -> Self {
        let mut points = BTreeMap::new();
        for Entry { node, mut service } in entries {
            // A backend that has registered no address has that of its machine.
            if service.address.is_empty() {
                service.address = node.address;
            }
            for point in 0..200 {
                let label = format!("{}#{point}", service.id);
                points.insert(xxh3_64(label.as_bytes()), service.clone());
            }
        }
        Self(points)
    }

    fn owner(&self, key: &str) -> Option<Backend> {
        let mut clockwise = self.0.range(xxh3_64(key.as_bytes())..).chain(&self.0);
        clockwise.next().map(|(_, backend)| backend.clone())
    }
}

struct Consul {
    http: reqwest::Client,
    url: String,
}

impl Consul {
    /// Consul tests the address each second. It is safe to repeat a registration.
    async fn register(&self, name: &str, address: SocketAddr) -> Result<()> {
        let service = serde_json::json!({
            "Name": SERVICE,
            "ID": format!("{SERVICE}-{name}"),
            "Address": address.ip(),
            "Port": address.port(),
            "Check": { "TCP": address, "Interval": "1s", "Timeout": "1s" },
        });
        let url = format!("{}/v1/agent/service/register", self.url);
        let request = self.http.put(url).json(&service).timeout(CALL_TIMEOUT);
        let answer = request.send().await.context("cannot use Consul")?;
        answer.error_for_status()?;
        Ok(())
    }

    /// Waits for a change after `index`, unless that is 0. Returns the ring and the next index.
    async fn healthy(&self, index: u64) -> Result<(Ring, u64)> {
        // Consul adds up to a sixteenth to the 30 seconds.
        let wait = Duration::from_secs(if index == 0 { 0 } else { 32 });
        let request = self
            .http
            .get(format!("{}/v1/health/service/{SERVICE}?wait=30s", self.url))
            .query(&[("passing", true)])
            .query(&[("index", index)])
            .timeout(wait + CALL_TIMEOUT);
        let answer = request.send().await.context("cannot use Consul")?;
        let answer = answer.error_for_status()?;
        let header = answer.headers().get("X-Consul-Index");
        let next: u64 = header.context("Consul sent no index")?.to_str()?.parse()?;
        // An index can go back, for example after a restore. Then we start again.
        let next = if next < index { 0 } else { next.max(1) };
        Ok((Ring::new(answer.json().await?), next))
    }

    /// Keeps a ring up to date in the background, as long as it has a receiver.
    async fn follow(self) -> Result<watch::Receiver<Ring>> {
        let (ring, mut index) = self.healthy(0).await?;
        let (sender, receiver) = watch::channel(ring);
        tokio::spawn(async move {
            while !sender.is_closed() {
                match self.healthy(index).await {
                    Ok((ring, next)) => {
                        sender.send_replace(ring);
                        index = next;
                    }
                    Err(error) => {
                        eprintln!("keeping the last ring: {error:#}");
                        index = 0;
                    }
                }
                sleep(Duration::from_secs(1)).await; // limits the load on Consul
            }
        });
        Ok(receiver)
    }
}

/// A backend that answers each connection with its name.
async fn serve(consul: Consul, name: &str) -> Result<()> {
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    consul.register(name, listener.local_addr()?).await?;
    println!("{name} is registered");
    loop {
        let (mut stream, _) = listener.accept().await?;
        // The health check hangs up without reading, so an error is normal here.
        let _ = timeout(CALL_TIMEOUT, stream.write_all(name.as_bytes())).await;
    }
}

async fn ask(ring: &watch::Receiver<Ring>, key: &str) -> Result<String> {
    let backend = ring.borrow().owner(key).context("no backend is healthy")?;
    let mut stream = TcpStream::connect((backend.address, backend.port)).await?;
    let mut name = String::new();
    stream.read_to_string(&mut name).await?;
    Ok(name)
}

async fn route(consul: Consul) -> Result<()> {
    let ring = consul.follow().await?;
    loop {
        for user in 1..=12 {
            match timeout(CALL_TIMEOUT, ask(&ring, &format!("user-{user}"))).await {
                Ok(Ok(name)) => print!("{name} "),
                _ => print!("- "),
            }
        }
        println!();
        sleep(Duration::from_secs(1)).await;
    }
}

#[tokio::main]
async fn main() -> Result<()> {
    let consul = Consul {
        http: reqwest::Client::builder().no_proxy().build()?,
        url: env::var("CONSUL").unwrap_or("http://127.0.0.1:8500".into()),
    };
    let args: Vec<String> = env::args().skip(1).collect();
    match args.as_slice() {
        [command, name] if command == "serve" => serve(consul, name).await,
        [command] if command == "route" => route(consul).await,
        _ => bail!("usage: serve NAME | route"),
    }
}
