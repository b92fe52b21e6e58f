//! Connects the lab's watcher to a real registry, which can be `ring-server` or Consul.
//!
//! The watcher sends messages to [`REGISTRY`], as it does in the simulator. We turn each one into
//! an HTTP request for `/v1/health/service/NAME`, and deliver the response as a message.

use super::REGISTRY;
use crate::client::{Client, ClientError, Told};
use hash_ring::{Index, Instance, Known, Member, Msg, Reply, Request, Service, Status};
use node::shell::{Route, Shell, ShellConfig, ShellError};
use node::{Addr, Node};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde::Deserialize;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use tokio::sync::mpsc;

/// Larger weights are reduced to this. More points for one member would only slow down the ring.
const MAX_WEIGHT: u32 = 100;

/// The configuration of the connection to a registry.
#[derive(Clone, Debug)]
pub struct RegistryConfig {
    /// The registry's `host:port`.
    pub address: String,
    /// The token for `X-Consul-Token`, if the registry needs one.
    pub token: Option<String>,
    /// Called with a message when the registry fails or recovers, and when an instance has no port.
    pub log: fn(&str),
}

impl RegistryConfig {
    /// Creates a configuration without a token or logging.
    pub fn new(address: impl Into<String>) -> RegistryConfig {
        RegistryConfig {
            address: address.into(),
            token: None,
            log: |_| {},
        }
    }
}

/// Starts a `Watcher`, or a `Balancer` that contains one, and forwards its queries for [`REGISTRY`]
/// to `registry`.
pub fn boot<N: Node<Msg = Msg>>(
    registry: &RegistryConfig,
    node: Arc<N::Config>,
) -> Result<Shell<N>, ShellError> {
    let (sender, queries) = mpsc::unbounded_channel();
    let route: Route<N> = Box::new(move |msg| {
        let _ = sender.send(msg);
    });
    let shell = Shell::boot_with(ShellConfig::new(Addr(0)), node, [(REGISTRY, route)])?;
    tokio::task::spawn_local(forward_queries(
        shell.clone(),
        RegistryClient::new(registry),
        queries,
    ));
    Ok(shell)
}

/// Forwards queries until the channel closes. A watcher only has one query at a time, so a new one
/// cancels the one in flight.
async fn forward_queries<N: Node<Msg = Msg>>(
    shell: Shell<N>,
    mut client: RegistryClient,
    mut queries: mpsc::UnboundedReceiver<Msg>,
) {
    let mut next = queries.recv().await;
    while let Some(msg) = next.take() {
        let Msg::Ask(id, request) = msg else {
            next = queries.recv().await;
            continue;
        };
        tokio::select! {
            biased;
            newer = queries.recv() => {
                next = newer;
                continue;
            }
            reply = client.ask(&request) => shell.deliver(REGISTRY, Msg::Tell(id, reply)),
        }
        next = queries.recv().await;
    }
}

/// Sends the queries, and logs each problem once.
struct RegistryClient {
    http: Client,
    log: fn(&str),
    /// The error of the last query, if it failed.
    last_error: Option<String>,
    /// The instances without a port that we've already logged.
    portless: BTreeSet<Member>,
}

impl RegistryClient {
    fn new(registry: &RegistryConfig) -> RegistryClient {
        RegistryClient {
            http: Client::new(&registry.address).with_token(registry.token.as_deref()),
            log: registry.log,
            last_error: None,
            portless: BTreeSet::new(),
        }
    }

    /// Sends a query over HTTP. Any error becomes [`Reply::Unknown`], which the watcher treats as a
    /// failure.
    async fn ask(&mut self, request: &Request) -> Reply {
        let Some(target) = request_target(request) else {
            return Reply::NotHere;
        };
        let response = self.http.ask("GET", &target, "").await;
        let reply = parse_response(response);
        self.log_changes(reply.as_ref());
        reply.unwrap_or(Reply::Unknown)
    }

    fn log_changes(&mut self, reply: Result<&Reply, &String>) {
        let address = self.http.address();
        match reply {
            Err(err) if self.last_error.as_ref() != Some(err) => {
                (self.log)(&format!(
                    "the registry at {address} didn't return a list ({err}); retrying, and \
                     meanwhile using the last known instances, if any"
                ));
                self.last_error = Some(err.clone());
            }
            Ok(_) if self.last_error.take().is_some() => {
                (self.log)(&format!("the registry at {address} answers again"));
            }
            _ => {}
        }

        let Ok(Reply::Instances { list, .. }) = reply else {
            return;
        };
        let portless: BTreeSet<Member> = list
            .iter()
            .filter(|known| known.instance.port == 0)
            .map(|known| known.instance.id.clone())
            .collect();
        for id in portless.difference(&self.portless) {
            (self.log)(&format!(
                "{id} is registered without a port, so it gets no requests: register it with its \
                 \"Port\""
            ));
        }
        self.portless = portless;
    }
}

/// Returns the path and query string for a `Health` request, which is the only kind we forward.
fn request_target(request: &Request) -> Option<String> {
    let Request::Health {
        service,
        passing,
        index,
        wait,
    } = request
    else {
        return None;
    };

    let service = utf8_percent_encode(service.as_str(), NON_ALPHANUMERIC);
    let mut target = format!("/v1/health/service/{service}?");
    if *passing {
        target.push_str("passing=1&");
    }
    if *index != Index::NONE {
        target.push_str(&format!("index={}&", index.0));
        if let Some(wait) = wait {
            target.push_str(&format!("wait={}ms&", wait.as_millis()));
        }
    }
    // Remove the trailing `?` or `&`.
    target.pop();
    Some(target)
}

fn parse_response(response: Result<Told, ClientError>) -> Result<Reply, String> {
    let response = response.map_err(|err| err.to_string())?;
    if response.status != 200 {
        let hint = match response.status {
            401 | 403 => "; it needs a different token",
            _ => "",
        };
        return Err(format!(
            "{} {}{hint}",
            response.status,
            response.text().trim()
        ));
    }

    let entries = serde_json::from_slice(&response.body)
        .map_err(|_| "its answer is not a list of instances")?;
    Ok(Reply::Instances {
        index: Index(response.index.unwrap_or(0)),
        list: sort_by_unique_id(entries),
    })
}

/// Returns the instances in a response from `/v1/health/service/NAME`, sorted by ID, or `None` if
/// the response is malformed.
///
/// An ID is only unique on its agent, so if two agents use the same one, we prefix it with the
/// node's name (`a/web`). An instance without a valid port gets port 0 and weight 0, which keeps it
/// in the list without sending it requests.
pub fn list(response: &Value) -> Option<Vec<Known>> {
    Vec::deserialize(response).ok().map(sort_by_unique_id)
}

/// One element of the registry's list. A [`Value`] takes about ten times as much memory as its
/// text, so we convert each element as soon as it's parsed.
#[derive(Deserialize)]
#[serde(try_from = "Value")]
struct Entry {
    node: String,
    known: Known,
}

impl TryFrom<Value> for Entry {
    type Error = &'static str;

    fn try_from(entry: Value) -> Result<Entry, Self::Error> {
        Ok(Entry {
            node: entry["Node"]["Node"].as_str().unwrap_or_default().into(),
            known: parse_instance(&entry).ok_or("it isn't an instance")?,
        })
    }
}

/// Makes the IDs unique, and sorts the instances by them.
fn sort_by_unique_id(entries: Vec<Entry>) -> Vec<Known> {
    let mut id_counts = BTreeMap::new();
    for entry in &entries {
        *id_counts
            .entry(entry.known.instance.id.clone())
            .or_insert(0) += 1;
    }

    let mut list = Vec::with_capacity(entries.len());
    for Entry { node, mut known } in entries {
        let id = &mut known.instance.id;
        if id_counts[&*id] > 1 {
            *id = Member::new(format!("{node}/{}", id.as_str()));
        }
        list.push(known);
    }
    list.sort_by(|a, b| a.instance.id.cmp(&b.instance.id));
    list
}

fn parse_instance(entry: &Value) -> Option<Known> {
    let service = &entry["Service"];
    let text = |value: &Value| value.as_str().unwrap_or_default().to_string();
    let index = |value: &Value| Index(value.as_u64().unwrap_or(0));

    let host = match text(&service["Address"]) {
        host if host.is_empty() => text(&entry["Node"]["Address"]),
        host => host,
    };
    let tags = service["Tags"].as_array().into_iter().flatten();
    let meta = service["Meta"].as_object().into_iter().flatten();
    // Consul leaves the port out if it is 0.
    let port = service["Port"].as_u64().unwrap_or(0);
    let port = u16::try_from(port).unwrap_or(0);
    let weight = match port {
        0 => 0,
        _ => service["Weights"]["Passing"].as_u64().unwrap_or(1),
    };
    let instance = Instance {
        id: Member::new(service["ID"].as_str()?),
        service: Service::new(service["Service"].as_str()?),
        host,
        port,
        weight: u32::try_from(weight).unwrap_or(u32::MAX).min(MAX_WEIGHT),
        tags: tags.map(text).collect(),
        meta: meta
            .map(|(key, value)| (key.clone(), text(value)))
            .collect(),
    };

    let checks = entry["Checks"].as_array().into_iter().flatten();
    let statuses = checks.map(|check| match check["Status"].as_str() {
        Some("passing") => Status::Passing,
        Some("warning") => Status::Warning,
        _ => Status::Critical,
    });
    Some(Known {
        instance,
        status: statuses.max().unwrap_or(Status::Passing),
        created: index(&service["CreateIndex"]),
        modified: index(&service["ModifyIndex"]),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;
    use std::time::Duration;

    #[test]
    fn a_query_without_an_index_does_not_wait() {
        let query = |index| Request::Health {
            service: "my web".into(),
            passing: true,
            index: Index(index),
            wait: Some(Duration::from_secs(5)),
        };
        let target_for = |index| request_target(&query(index)).unwrap_or_default();
        assert_eq!(target_for(0), "/v1/health/service/my%20web?passing=1");
        assert_eq!(
            target_for(7),
            "/v1/health/service/my%20web?passing=1&index=7&wait=5000ms"
        );
    }

    #[test]
    fn instances_get_unique_ids_and_default_to_the_node_address() {
        let response = json!([
            {"Node": {"Node": "b", "Address": "10.0.0.2"},
             "Service": {"ID": "web", "Service": "web", "Port": 81, "Tags": null, "Meta": null},
             "Checks": [{"Status": "passing"}, {"Status": "warning"}]},
            {"Node": {"Node": "a", "Address": "10.0.0.1"},
             "Service": {"ID": "web", "Service": "web", "Port": 80, "Address": "h",
                         "Weights": {"Passing": 3}},
             "Checks": [{"Status": "passing"}]},
            {"Node": {"Node": "a", "Address": "10.0.0.1"},
             "Service": {"ID": "x", "Service": "web"},
             "Checks": []},
        ]);
        let list = list(&response).expect("a list");
        let shown = |known: &Known| {
            format!(
                "{} {}:{} x{} {}",
                known.instance.id,
                known.instance.host,
                known.instance.port,
                known.instance.weight,
                known.status
            )
        };
        let shown: Vec<String> = list.iter().map(shown).collect();
        assert_eq!(
            shown,
            [
                "a/web h:80 x3 passing",
                "b/web 10.0.0.2:81 x1 warning",
                "x 10.0.0.1:0 x0 passing"
            ]
        );
        assert_eq!(super::list(&json!({})), None);
        assert_eq!(super::list(&json!([1])), None);
    }
}
