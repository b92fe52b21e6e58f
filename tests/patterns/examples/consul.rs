//! Registers a service with Consul, and looks up its port.

use serde_json::{Value, json};

#[tokio::main]
async fn main() -> anyhow::Result<()> {
    let http = reqwest::Client::builder().no_proxy().build()?;
    let consul = "http://127.0.0.1:8500/v1";

    let service = json!({ "Name": "six-patterns-hello", "Port": 8080 });
    let register = http.put(format!("{consul}/agent/service/register"));
    register.json(&service).send().await?.error_for_status()?;

    let lookup = http.get(format!("{consul}/agent/service/six-patterns-hello"));
    let found: Value = lookup.send().await?.error_for_status()?.json().await?;
    println!("port {}", found["Port"]);
    Ok(())
}
