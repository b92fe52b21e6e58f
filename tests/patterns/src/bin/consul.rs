//! Registers backends with Consul, and uses a hash ring to route keys to the healthy ones.

use anyhow::{Context, Result, bail, ensure};
use reqwest::{RequestBuilder, Response, Url};
use serde::Deserialize;
use std::{collections::BTreeMap, env, io, net::SocketAddr, sync::LazyLock, time::Duration};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio::time::{sleep, timeout};
use tokio_util::sync::CancellationToken;
use xxhash_rust::xxh3::xxh3_64;

const SERVICE: &str = "six-patterns-web";
const CALL_TIMEOUT: Duration = Duration::from_secs(3);
const REGISTER_INTERVAL: Duration = Duration::from_secs(5);
/// With one point each, a backend could own most of the ring by chance. Many points even that out.
const POINTS_PER_BACKEND: u32 = 200;

/// Ctrl-C and SIGTERM cancel this token.
static STOP: LazyLock<CancellationToken> = LazyLock::new(CancellationToken::new);

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Entry {
    node: Node,
    service: Backend,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Node {
    node: String,
    address: String,
}

#[derive(Clone, Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Backend {
    #[serde(rename = "ID")]
    id: String,
    address: String,
    /// If the backend didn't register a port, Consul sends 0 or nothing, depending on its version.
    #[serde(default)]
    port: u16,
}

/// Every router has to compute the same hashes. We don't use `DefaultHasher`, because its results
/// may change between Rust versions.
struct Ring(BTreeMap<u64, Backend>);

impl Ring {
    fn new(entries: &[serde_json::Value]) -> Self {
        let mut points = BTreeMap::new();
        for entry in entries {
            // Skip a bad registration, and keep the other backends.
            let Entry { node, mut service } = match Entry::deserialize(entry) {
                Ok(entry) => entry,
                Err(error) => {
                    eprintln!("skipping {}: {error}", entry["Service"]["ID"]);
                    continue;
                }
            };
            if service.port == 0 {
                eprintln!("skipping {:?}: it has no port", service.id);
                continue;
            }
            // If a backend didn't register an address, use its node's address.
            if service.address.is_empty() {
                service.address = node.address;
            }
            for point in 0..POINTS_PER_BACKEND {
                // An ID is only unique on its own node, so the label includes the node.
                let label = format!("{}/{}#{point}", node.node, service.id);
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
    url: Url,
    token: Option<String>,
}

impl Consul {
    fn url(&self, path: &str) -> Url {
        let mut url = self.url.clone();
        url.set_path(&format!("{}/v1/{path}", url.path().trim_end_matches('/')));
        url
    }

    /// Sends the request. Unlike `error_for_status`, this keeps the reason for an error, which
    /// Consul puts in the response body.
    async fn send(&self, mut request: RequestBuilder) -> Result<Response> {
        if let Some(token) = &self.token {
            request = request.bearer_auth(token);
        }
        let answer = request.send().await.context("cannot use Consul")?;
        let status = answer.status();
        if !status.is_success() {
            bail!("Consul answers {status}: {}", answer.text().await?.trim());
        }
        Ok(answer)
    }

    /// Registers a backend, with a health check that Consul runs every second. Safe to repeat.
    async fn register(&self, name: &str, address: SocketAddr) -> Result<()> {
        let service = serde_json::json!({
            "Name": SERVICE,
            "ID": format!("{SERVICE}-{name}"),
            "Address": address.ip(),
            "Port": address.port(),
            "Check": { "TCP": address, "Interval": "1s", "Timeout": "1s" },
        });
        let request = self.http.put(self.url("agent/service/register"));
        self.send(request.json(&service)).await.map(drop)
    }

    async fn deregister(&self, name: &str) -> Result<()> {
        let url = self.url(&format!("agent/service/deregister/{SERVICE}-{name}"));
        self.send(self.http.put(url)).await.map(drop)
    }

    /// Waits for a change after `index`, or doesn't wait if `index` is 0. Returns the ring of
    /// healthy backends and the index for the next call.
    async fn healthy(&self, index: u64) -> Result<(Ring, u64)> {
        // We ask Consul to wait 30 seconds, and it may add up to a sixteenth of that.
        let wait = Duration::from_secs(if index == 0 { 0 } else { 32 });
        let url = self.url(&format!("health/service/{SERVICE}"));
        let request = self
            .http
            .get(url)
            .query(&[("wait", "30s")])
            .query(&[("passing", true)])
            .query(&[("index", index)])
            .timeout(wait + CALL_TIMEOUT);
        let answer = self.send(request).await?;
        let header = answer.headers().get("X-Consul-Index");
        let next: u64 = header.context("Consul sent no index")?.to_str()?.parse()?;
        // The index can go backward, for example after a restore. If it does, we start over.
        let next = if next < index { 0 } else { next.max(1) };
        let entries: Vec<_> = answer.json().await?;
        if entries.is_empty() {
            // If the token is missing a permission, Consul leaves out the entries without an error.
            eprintln!("no backend is healthy, or the token lacks service:read or node:read");
        }
        Ok((Ring::new(&entries), next))
    }

    /// Keeps a ring up to date in the background, until every receiver has been dropped.
    async fn follow(self) -> Result<watch::Receiver<Ring>> {
        let (ring, mut index) = self.healthy(0).await?;
        let (sender, receiver) = watch::channel(ring);
        tokio::spawn(async move {
            while !sender.is_closed() {
                match self.healthy(index).await {
                    // An agent that restarted without its data lists no backends until they
                    // register again. They're still running, so we keep routing to them.
                    Ok((ring, next)) if ring.0.is_empty() => {
                        eprintln!("keeping the last ring, because the new one is empty");
                        index = next;
                    }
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

/// Replies to each connection with the backend's name.
async fn answer(listener: TcpListener, name: String) {
    loop {
        let result = match listener.accept().await {
            Ok((mut stream, _)) => stream.write_all(name.as_bytes()).await,
            Err(error) => Err(error),
        };
        if let Err(error) = result {
            eprintln!("cannot answer: {error}");
            sleep(Duration::from_millis(100)).await; // we may have run out of file descriptors
        }
    }
}

async fn serve(consul: Consul, name: &str) -> Result<()> {
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let address = listener.local_addr()?;
    tokio::spawn(answer(listener, name.into()));
    consul.register(name, address).await?;
    println!("{name} is registered");
    // If the Consul agent restarts without its data, it forgets us, so we keep registering.
    while timeout(REGISTER_INTERVAL, STOP.cancelled()).await.is_err() {
        if let Err(error) = consul.register(name, address).await {
            eprintln!("cannot register again: {error:#}");
        }
    }
    consul.deregister(name).await.context("cannot deregister")?;
    sleep(Duration::from_secs(2)).await; // keep serving until the routers have the new list
    Ok(())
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
        let mut names = Vec::new();
        for user in 1..=12 {
            let key = format!("user-{user}");
            let name = timeout(CALL_TIMEOUT, ask(&ring, &key)).await;
            let name = name.unwrap_or_else(|elapsed| Err(elapsed.into()));
            let name = name.inspect_err(|error| eprintln!("{key}: {error}"));
            names.push(name.unwrap_or("-".into()));
        }
        println!("{}", names.join(" "));
        sleep(Duration::from_secs(1)).await;
    }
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
    let url = env::var("CONSUL").unwrap_or("http://127.0.0.1:8500".into());
    let http = reqwest::Client::builder().no_proxy().timeout(CALL_TIMEOUT);
    let consul = Consul {
        http: http.build()?,
        url: url.parse().context("CONSUL is not a URL")?,
        token: env::var("CONSUL_HTTP_TOKEN").ok(),
    };
    ensure!(consul.url.has_host(), "CONSUL must begin with http(s)://");
    let args: Vec<String> = env::args().skip(1).collect();
    match args.as_slice() {
        [command, name] if command == "serve" => serve(consul, name).await,
        [command] if command == "route" => {
            let ended = STOP.run_until_cancelled(route(consul)).await;
            ended.unwrap_or(Ok(()))
        }
        _ => bail!("usage: serve NAME | route"),
    }
}
