//! `balance --watch`, which reports a service's instances instead of forwarding requests to them.

use crate::proxy::{RegistryConfig, boot};
use hash_ring::{Watcher, WatcherConfig};
use node::shell::{Asked, ShellError};
use serde_json::{Map, Value, json};
use std::sync::Arc;
use tokio::task::LocalSet;

/// Calls `on_change` whenever the passing instances change, with an object such as
/// `{"web-1": "10.0.0.1:80"}`. Only returns if the watcher has to stop.
pub async fn run(
    registry: RegistryConfig,
    config: WatcherConfig,
    on_change: impl Fn(&Value),
) -> Result<(), ShellError> {
    let watching = async {
        let shell = boot::<Watcher>(&registry, Arc::new(config))?;
        let Asked::Waits(mut lists) = shell.ask(())? else {
            return Ok(());
        };

        while let Some(list) = lists.next().await? {
            let to_entry = |known: hash_ring::Known| {
                let instance = known.instance;
                let address = format!("{}:{}", instance.host, instance.port);
                (instance.id.to_string(), json!(address))
            };
            let addresses: Map<_, _> = list.into_iter().map(to_entry).collect();
            on_change(&Value::Object(addresses));
        }
        Ok(())
    };
    LocalSet::new().run_until(watching).await
}
