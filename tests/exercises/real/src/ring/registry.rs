//! A registry as a process of its own, ours or a real Consul: started, killed, started again.

use crate::consent::refuses;
use crate::outcome::{Outcome, fail};
use crate::servers::{Build, Folder, built_with, free_port};
use crate::tools::{folder, install, require, runs};
use hash_ring_server::client::{Client, Told};
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

/// How to get Consul.
const GET_CONSUL: &str = "install Consul, or Go 1.20 or newer and let it reach a module proxy";
/// The timeout of a registry's start.
const PATIENCE: Duration = Duration::from_secs(30);

/// The program that provides the registry.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Kind {
    /// `consul agent -dev`.
    Consul,
    /// Our `ring-server`, which is in memory too.
    Ours(Build),
}

/// A registry.
pub struct Registry {
    /// Where its HTTP interface is.
    pub port: u16,
    child: Option<Child>,
    program: PathBuf,
    words: Vec<String>,
    _folder: Folder,
}

/// Whether Consul would have to be built first, and the user refuses that.
pub fn is_refused() -> Result<bool, Outcome> {
    let is_there = runs("consul", "version") || folder("consul")?.join("consul").exists();
    let work = "download its sources and build it with Go, which takes several minutes";
    Ok(!is_there && runs("go", "version") && refuses("Consul", work, "ring-server"))
}

/// The program `consul`: that of the system, or else built from its module, once.
pub fn consul() -> Result<PathBuf, Outcome> {
    if runs("consul", "version") {
        return Ok("consul".into());
    }
    let program = folder("consul")?.join("consul");
    if !program.exists() {
        require("go", "version", GET_CONSUL)?;
        println!("building Consul from source (several minutes, first run only)");
        let mut build = Command::new("go");
        build.args(["build", "-o"]).arg(&program).arg(".");
        build.current_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/consul"));
        install(&mut build, "Consul", GET_CONSUL)?;
    }
    Ok(program)
}

/// The arguments of a Consul that keeps everything in memory, with its HTTP interface at this port.
pub fn agent(port: u16) -> Result<String, Outcome> {
    let (server, serf) = (free_port()?, free_port()?);
    Ok(format!(
        "agent -dev -client 127.0.0.1 -bind 127.0.0.1 -log-level warn -http-port {port} \
         -server-port {server} -serf-lan-port {serf} -serf-wan-port -1 -dns-port -1 -grpc-port -1"
    ))
}

impl Registry {
    /// Starts one on free ports, and waits until it answers.
    pub fn start(kind: Kind) -> Result<Registry, Outcome> {
        let port = free_port()?;
        let folder = Folder::new()?;
        let (program, words) = match kind {
            Kind::Ours(build) => {
                let package = "hash-ring-solution";
                let program =
                    built_with(package, "ring-server", "hash-ring-solution/server", build)?;
                (program, format!("--in-memory --listen 127.0.0.1:{port}"))
            }
            Kind::Consul => (consul()?, agent(port)?),
        };
        let words = words.split_whitespace().map(str::to_string).collect();
        let mut registry = Registry {
            port,
            child: None,
            program,
            words,
            _folder: folder,
        };
        registry.up()?;
        Ok(registry)
    }

    /// `host:port`.
    pub fn address(&self) -> String {
        format!("127.0.0.1:{}", self.port)
    }

    /// Its process id.
    pub fn pid(&self) -> u32 {
        self.child.as_ref().map_or(0, Child::id)
    }

    /// A client of it.
    pub fn client(&self) -> Client {
        Client::new(self.address())
    }

    /// `kill -9`.
    pub fn kill(&mut self) {
        if let Some(mut child) = self.child.take() {
            let _ = child.kill();
            let _ = child.wait();
        }
    }

    /// Starts it, again perhaps, on the same port; it has forgotten everything.
    pub fn up(&mut self) -> Result<(), Outcome> {
        let child = Command::new(&self.program)
            .args(&self.words)
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn()?;
        self.child = Some(child);
        let started = Instant::now();
        while started.elapsed() < PATIENCE {
            if crate::block_on::block_on(leads(self.client())) {
                return Ok(());
            }
            if let Some(Ok(Some(status))) = self.child.as_mut().map(Child::try_wait) {
                return fail(format!("the registry exited right away with {status}"));
            }
            std::thread::sleep(Duration::from_millis(20));
        }
        fail(format!("the registry did not answer within {PATIENCE:?}"))
    }
}

impl Drop for Registry {
    fn drop(&mut self) {
        self.kill();
    }
}

/// Whether it has a leader, and itself in the catalog.
async fn leads(mut client: Client) -> bool {
    let leader = client.ask("GET", "/v1/status/leader", "").await;
    let nodes = client.ask("GET", "/v1/catalog/nodes", "").await;
    leader.is_ok_and(|told| told.body.len() > 4)
        && nodes.is_ok_and(|told| told.text().contains("Node"))
}

/// Sends a request, and fails unless the answer has the status 200.
pub async fn done(
    client: &mut Client,
    method: &str,
    target: &str,
    body: &str,
) -> Result<Told, Outcome> {
    let told = client.ask(method, target, body.as_bytes().to_vec()).await?;
    if told.status == 200 {
        return Ok(told);
    }
    fail(format!(
        "{method} {target} returned {}: {}",
        told.status,
        told.text()
    ))
}

/// Registers an instance of a service with a check that lasts long, and passes it.
pub async fn register(
    client: &mut Client,
    service: &str,
    id: &str,
    port: u16,
) -> Result<(), Outcome> {
    let body = format!(
        r#"{{"Name":"{service}","ID":"{id}","Address":"127.0.0.1","Port":{port},"Check":{{"TTL":"10m"}}}}"#
    );
    done(client, "PUT", "/v1/agent/service/register", &body).await?;
    done(
        client,
        "PUT",
        &format!("/v1/agent/check/pass/service:{id}"),
        "",
    )
    .await?;
    Ok(())
}
