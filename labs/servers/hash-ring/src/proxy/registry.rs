//! The queries of a watcher, over HTTP: to our `ring-server` or to a real Consul.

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

/// The configuration of the connection to a registry.
#[derive(Clone, Debug)]
pub struct RegistryConfig {
    /// `host:port` of the registry.
    pub address: String,
    /// The token for `X-Consul-Token`, if the registry needs one.
    pub token: Option<String>,
    /// Receives a line when the registry stops answering, and another one when it answers again.
    pub log: fn(&str),
}

impl RegistryConfig {
    /// A registry that needs no token, without a log.
    pub fn new(address: impl Into<String>) -> RegistryConfig {
        RegistryConfig {
            address: address.into(),
            token: None,
            log: |_| {},
        }
    }
}

/// Starts a node that sends the queries of a watcher to [`REGISTRY`] (a `Watcher`, or a `Balancer`,
/// which contains one), and forwards these queries to that registry.
pub fn boot<N: Node<Msg = Msg>>(
    registry: &RegistryConfig,
    node: Arc<N::Config>,
) -> Result<Shell<N>, ShellError> {
    let (questions, asked) = mpsc::unbounded_channel();
    let ask: Route<N> = Box::new(move |msg| {
        let _stopped = questions.send(msg);
    });
    let shell = Shell::boot_with(ShellConfig::new(Addr(0)), node, [(REGISTRY, ask)])?;
    tokio::task::spawn_local(carry(shell.clone(), Asker::new(registry), asked));
    Ok(shell)
}

/// Forwards the queries. A watcher has only one query at a time, so a new one replaces the old one.
async fn carry<N: Node<Msg = Msg>>(
    shell: Shell<N>,
    mut asker: Asker,
    mut asked: mpsc::UnboundedReceiver<Msg>,
) {
    let mut next = asked.recv().await;
    while let Some(msg) = next.take() {
        let Msg::Ask(id, request) = msg else {
            next = asked.recv().await;
            continue;
        };
        tokio::select! {
            biased;
            newer = asked.recv() => {
                next = newer;
                continue;
            }
            reply = asker.ask(&request) => shell.deliver(REGISTRY, Msg::Tell(id, reply)),
        }
        next = asked.recv().await;
    }
}

/// Sends the queries, and writes important events to the log.
struct Asker {
    client: Client,
    log: fn(&str),
    /// The reason why the last query has failed, if it has.
    trouble: Option<String>,
    /// The instances without a port that are already in the log.
    portless: BTreeSet<Member>,
}

impl Asker {
    fn new(registry: &RegistryConfig) -> Asker {
        Asker {
            client: Client::new(&registry.address).with_token(registry.token.as_deref()),
            log: registry.log,
            trouble: None,
            portless: BTreeSet::new(),
        }
    }

    /// Sends a query over HTTP. If the answer is not a list, the result is [`Reply::Unknown`],
    /// which a watcher treats as a failure.
    async fn ask(&mut self, request: &Request) -> Reply {
        let Some(target) = target(request) else {
            return Reply::NotHere;
        };
        let told = self.client.ask("GET", &target, "").await;
        let reply = read(told);
        self.note(reply.as_ref());
        reply.unwrap_or(Reply::Unknown)
    }

    fn note(&mut self, reply: Result<&Reply, &String>) {
        let address = self.client.address();
        match reply {
            Err(why) if self.trouble.as_ref() != Some(why) => {
                (self.log)(&format!(
                    "the registry at {address} didn't return a list ({why}); retrying, and meanwhile using the last known \
                     instances, if any"
                ));
                self.trouble = Some(why.clone());
            }
            Ok(_) if self.trouble.take().is_some() => {
                (self.log)(&format!("the registry at {address} answers again"));
            }
            _ => {}
        }
        let Ok(Reply::Instances { list, .. }) = reply else {
            return;
        };
        let portless = list.iter().filter(|known| known.instance.port == 0);
        let portless: BTreeSet<Member> = portless.map(|k| k.instance.id.clone()).collect();
        for id in portless.difference(&self.portless) {
            (self.log)(&format!(
                "{id} is registered without a port, so it gets no requests: register it with its \"Port\""
            ));
        }
        self.portless = portless;
    }
}

fn target(request: &Request) -> Option<String> {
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
    target.pop();
    Some(target)
}

fn read(told: Result<Told, ClientError>) -> Result<Reply, String> {
    let told = told.map_err(|why| why.to_string())?;
    if told.status != 200 {
        let hint = match told.status {
            401 | 403 => "; it needs a different token",
            _ => "",
        };
        return Err(format!("{} {}{hint}", told.status, told.text().trim()));
    }
    let entries = serde_json::from_slice(&told.body);
    let entries = entries.map_err(|_| "its answer is not a list of instances")?;
    Ok(Reply::Instances {
        index: Index(told.index.unwrap_or(0)),
        list: by_id(entries),
    })
}

/// The instances in an answer of `/v1/health/service/NAME`, in the order of their ids; `None` if
/// the answer has another form.
///
/// An id is unique only on its agent. If two agents use the same id, the name of the node is put
/// before it. An instance without a valid port has port 0 and weight 0: it is in the list, but gets
/// no requests.
pub fn list(answer: &Value) -> Option<Vec<Known>> {
    Vec::deserialize(answer).ok().map(by_id)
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
            known: known(&entry).ok_or("it isn't an instance")?,
        })
    }
}

/// Makes the IDs unique, and sorts the instances by them.
fn by_id(entries: Vec<Entry>) -> Vec<Known> {
    let mut times = BTreeMap::new();
    for entry in &entries {
        *times.entry(entry.known.instance.id.clone()).or_insert(0) += 1;
    }
    let mut list = Vec::with_capacity(entries.len());
    for Entry { node, mut known } in entries {
        let id = &mut known.instance.id;
        if times[&*id] > 1 {
            *id = Member::new(format!("{node}/{}", id.as_str()));
        }
        list.push(known);
    }
    list.sort_by(|one, other| one.instance.id.cmp(&other.instance.id));
    list
}

fn known(entry: &Value) -> Option<Known> {
    let service = &entry["Service"];
    let text = |value: &Value| value.as_str().unwrap_or_default().to_string();
    let number = |value: &Value| Index(value.as_u64().unwrap_or(0));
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
        weight: u32::try_from(weight).unwrap_or(u32::MAX).min(MOST_WEIGHT),
        tags: tags.map(text).collect(),
        meta: meta
            .map(|(key, value)| (key.clone(), text(value)))
            .collect(),
    };
    let checks = entry["Checks"].as_array().into_iter().flatten();
    let worst = checks.map(|check| match check["Status"].as_str() {
        Some("passing") => Status::Passing,
        Some("warning") => Status::Warning,
        _ => Status::Critical,
    });
    Some(Known {
        instance,
        status: worst.max().unwrap_or(Status::Passing),
        created: number(&service["CreateIndex"]),
        modified: number(&service["ModifyIndex"]),
    })
}

/// The largest weight. More points for one member would make the ring slow, without any use.
const MOST_WEIGHT: u32 = 100;

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;
    use std::time::Duration;

    #[test]
    fn a_question_without_an_index_does_not_wait() {
        let question = |index| Request::Health {
            service: "my web".into(),
            passing: true,
            index: Index(index),
            wait: Some(Duration::from_secs(5)),
        };
        let asked = |index| target(&question(index)).unwrap_or_default();
        assert_eq!(asked(0), "/v1/health/service/my%20web?passing=1");
        assert_eq!(
            asked(7),
            "/v1/health/service/my%20web?passing=1&index=7&wait=5000ms"
        );
    }

    #[test]
    fn an_instance_is_where_its_node_is_unless_it_says_another_place() {
        let answer = json!([
            {"Node": {"Node": "b", "Address": "10.0.0.2"},
             "Service": {"ID": "web", "Service": "web", "Port": 81, "Tags": null, "Meta": null},
             "Checks": [{"Status": "passing"}, {"Status": "warning"}]},
            {"Node": {"Node": "a", "Address": "10.0.0.1"},
             "Service": {"ID": "web", "Service": "web", "Port": 80, "Address": "h", "Weights": {"Passing": 3}},
             "Checks": [{"Status": "passing"}]},
            {"Node": {"Node": "a", "Address": "10.0.0.1"}, "Service": {"ID": "x", "Service": "web"}, "Checks": []},
        ]);
        let list = list(&answer).expect("a list");
        let shown = |k: &Known| {
            format!(
                "{} {}:{} x{} {}",
                k.instance.id, k.instance.host, k.instance.port, k.instance.weight, k.status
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
