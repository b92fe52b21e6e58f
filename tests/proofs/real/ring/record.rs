//! What the real Consul answers to the requests of a file: recorded, and compared with the recording.

use crate::outcome::{Checked, Outcome, fail};
use crate::ring::registry::{Kind, Registry};
use hash_ring_server::client::Client;
use serde_json::Value;
use std::path::PathBuf;
use std::time::Duration;
use transcript::play;

/// The same file plays the requests for the server's own tests.
#[path = "../../servers/hash-ring/server/transcript.rs"]
mod transcript;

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

/// Whether the catalog has all that the agent says of its node.
async fn complete(client: &mut Client) -> Result<bool, Outcome> {
    let told = client.ask("GET", "/v1/catalog/nodes", "").await?;
    let nodes: Value = serde_json::from_slice(&told.body).unwrap_or_default();
    Ok(nodes[0]["Meta"].is_object())
}

fn record() -> Result<Vec<Value>, Outcome> {
    let registry = Registry::start(Kind::Consul)?;
    let requests = std::fs::read_to_string(file("requests.txt"))?;
    crate::block_on::block_on(async {
        let mut client = registry.client();
        // The agent tells the catalog more of its node a moment after the start.
        while !complete(&mut client).await? {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
        Ok(play(&registry.address(), &requests).await?)
    })
}
