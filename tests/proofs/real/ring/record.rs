//! What the real Consul answers to the requests of a file: recorded, and compared with the recording.

use crate::outcome::{Checked, Outcome, fail};
use crate::ring::registry::{Kind, Registry};
use hash_ring_server::client::Client;
use serde_json::{Value, json};
use std::path::PathBuf;
use std::time::{Duration, Instant};
use transcript::play;

/// The same file plays the requests for the server's own tests.
#[path = "../../servers/hash-ring/server/transcript.rs"]
mod transcript;

/// How long Consul may take to register its own node.
const PATIENCE: Duration = Duration::from_secs(30);

fn file(name: &str) -> PathBuf {
    crate::checks::of_servers("hash-ring/server").join(name)
}

/// `hash-ring record --write`: asks a real Consul, and writes what it answers.
pub fn write() -> Checked {
    let recorded = record()?;
    let lines: Vec<String> = recorded.iter().map(Value::to_string).collect();
    std::fs::write(
        file("recorded.json"),
        format!("[\n{}\n]\n", lines.join(",\n")),
    )?;
    Ok(format!("{} answers written", recorded.len()))
}

/// The real Consul still answers as it is recorded.
pub fn same() -> Checked {
    let kept: Vec<Value> = serde_json::from_slice(&std::fs::read(file("recorded.json"))?)?;
    let now = record()?;
    let other = kept.iter().zip(&now).find(|(kept, now)| kept != now);
    let what = match other {
        None if kept.len() == now.len() => {
            return Ok(format!("{} requests answered as recorded", now.len()));
        }
        None => format!("{} answers, and {} now", kept.len(), now.len()),
        Some((kept, now)) => format!("{kept}, and now {now}"),
    };
    fail(format!(
        "the recording is of another time: {what}; `cargo run -p real -- hash-ring record --write`"
    ))
}

/// Consul's own node, once the agent has given it its metadata and the leader has given it the service `consul`.
async fn complete_node(client: &mut Client) -> Result<Value, Outcome> {
    let started = Instant::now();
    loop {
        let told = client.ask("GET", "/v1/health/service/consul", "").await?;
        let Ok(instances) = serde_json::from_slice::<Value>(&told.body) else {
            return fail(format!("Consul's answer is not JSON: {}", told.text()));
        };
        let node = &instances[0]["Node"];
        if node["Meta"].is_object() {
            return Ok(node.clone());
        }
        if started.elapsed() > PATIENCE {
            return fail(format!(
                "Consul's own node is not complete after {PATIENCE:?}: {instances}"
            ));
        }
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
}

/// The agent and the leader register the node in either order. Only if the leader is first does the node's `ModifyIndex` differ
/// from its `CreateIndex`. So this changes the node and changes it back, and every recording starts from the same state.
async fn modify(client: &mut Client, node: &Value) -> Result<(), Outcome> {
    for meta in [&json!({ "changed": "once" }), &node["Meta"]] {
        let request = json!({
            "ID": node["ID"],
            "Node": node["Node"],
            "Address": node["Address"],
            "TaggedAddresses": node["TaggedAddresses"],
            "NodeMeta": meta,
        });
        let told = client.ask("PUT", "/v1/catalog/register", request.to_string());
        let told = told.await?;
        if told.status != 200 {
            return fail(format!(
                "Consul refuses to change its node: {}",
                told.text()
            ));
        }
    }
    Ok(())
}

fn record() -> Result<Vec<Value>, Outcome> {
    let registry = Registry::start(Kind::Consul)?;
    let requests = std::fs::read_to_string(file("requests.txt"))?;
    crate::block_on::block_on(async {
        let mut client = registry.client();
        let node = complete_node(&mut client).await?;
        modify(&mut client, &node).await?;
        Ok(play(&registry.address(), &requests).await?)
    })
}
