//! Turns the node's [`Reply`] into an HTTP status, headers and a body, in the form that Consul
//! uses. Fields for features that we don't have get constant values.

mod json;
mod services;

use super::answer::{Answer, Instance, Reply, SessionState};
use super::decode::NODE_CHECK;
use super::filter::Filter;
use super::kv::KvEntry;
use super::request::{Behavior, OfAgent, Status};
use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use json::Json;
use serde_json::{Value, json};
use services::{agent_service, catalog_service, check, health, local_check, node, node_check};
use std::collections::BTreeMap;

/// The only datacenter.
pub const DATACENTER: &str = "dc1";
/// The version of Consul that we imitate.
const VERSION: &str = "1.12.9";
const DEFAULT_HTTP_PORT: u16 = 8500;

/// How this agent describes itself to clients.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Identity {
    /// The node's name.
    pub node: String,
    /// The node's ID, which is a UUID.
    pub id: String,
    /// The node's address, without a port.
    pub address: String,
    /// The `host:port` that clients connect to.
    pub listen: String,
}

/// An HTTP response.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Encoded {
    /// The HTTP status.
    pub status: u16,
    /// The content type.
    pub kind: &'static str,
    /// The body.
    pub body: Vec<u8>,
    /// The value for `X-Consul-Index`.
    pub index: Option<u64>,
    /// Any additional headers.
    pub fields: Vec<(&'static str, String)>,
}

const JSON: &str = "application/json";
const TEXT: &str = "text/plain; charset=utf-8";

impl Encoded {
    fn new(status: u16, kind: &'static str, body: impl Into<Vec<u8>>) -> Encoded {
        Encoded {
            status,
            kind,
            body: body.into(),
            index: None,
            fields: Vec::new(),
        }
    }

    fn with_header(mut self, name: &'static str, value: impl Into<String>) -> Encoded {
        self.fields.push((name, value.into()));
        self
    }

    /// Adds the reason for the status, unless it has characters that can't go in a header.
    fn with_reason(self, reason: String) -> Encoded {
        if reason.chars().all(|c| c.is_ascii_graphic() || c == ' ') {
            self.with_header("x-consul-reason", reason)
        } else {
            self
        }
    }

    fn json(status: u16, body: Json<'_>, pretty: bool) -> Encoded {
        match body.into_text(pretty) {
            Ok(text) => Encoded::new(status, JSON, text),
            Err(err) => Encoded::new(500, TEXT, err.to_string()),
        }
    }
}

/// Encodes a reply, leaving out the elements that don't match `filter`. With `pretty`, each JSON
/// value gets its own line.
pub fn encode(
    identity: &Identity,
    reply: &Reply,
    filter: Option<&Filter>,
    pretty: bool,
) -> Encoded {
    let mut encoded = match &reply.answer {
        Err(err) => {
            let encoded = Encoded::new(err.status, TEXT, err.text.clone());
            match err.allowed {
                Some(methods) => encoded.with_header("allow", methods),
                None => encoded,
            }
        }
        Ok(Answer::Done) => Encoded::new(200, TEXT, ""),
        Ok(Answer::Methods(methods)) => Encoded::new(200, TEXT, "").with_header("allow", *methods),
        Ok(Answer::NoKey) => Encoded::new(404, TEXT, ""),
        // These headers keep a browser from running a stored value as a web page.
        Ok(Answer::Raw(entry)) => Encoded::new(200, TEXT, &*entry.value)
            .with_header("x-content-type-options", "nosniff")
            .with_header("content-security-policy", "sandbox"),
        Ok(Answer::AgentService(service, hash)) => {
            let mut value = agent_service(service);
            value["ContentHash"] = json!(hash);
            Encoded::json(200, Json::Value(value), pretty).with_header("x-consul-contenthash", hash)
        }
        Ok(Answer::AgentHealth { of, found, text }) => {
            agent_health(identity, of, found, *text, pretty)
        }
        Ok(answer) => Encoded::json(200, body(identity, answer, filter), pretty),
    };
    encoded.index = reply.index;
    encoded
}

/// Encodes the health of the instances in `found`. The least healthy one determines the HTTP
/// status.
fn agent_health(
    identity: &Identity,
    of: &OfAgent,
    found: &[Instance],
    text: bool,
    pretty: bool,
) -> Encoded {
    let info = |instance: &Instance| {
        let checks = instance
            .checks
            .iter()
            .map(|check| local_check(identity, check));
        json!({
            "AggregatedStatus": instance.aggregated(),
            "Service": agent_service(&instance.service),
            "Checks": checks.collect::<Vec<Value>>(),
        })
    };

    let worst = found.iter().max_by_key(|instance| instance.status());
    let (status, reason) = match (worst, of) {
        (Some(instance), _) => {
            let status = match instance.status() {
                Status::Passing => 200,
                Status::Warning => 429,
                Status::Critical => 503,
            };
            (status, instance.aggregated())
        }
        (None, OfAgent::Instance(id)) => (404, format!("ServiceId {id} not found")),
        (None, OfAgent::Service(name)) => (404, format!("ServiceName {name} Not Found")),
    };

    if text {
        return Encoded::new(status, "text/plain", reason.clone()).with_reason(reason);
    }
    let body = match (of, found) {
        (OfAgent::Service(_), found) => Json::list(found.iter().map(info), None),
        (OfAgent::Instance(_), [instance, ..]) => Json::Value(info(instance)),
        (OfAgent::Instance(_), []) => {
            Json::Value(json!({ "AggregatedStatus": "critical", "Service": null, "Checks": null }))
        }
    };
    Encoded::json(status, body, pretty).with_reason(reason)
}

fn body<'a>(identity: &'a Identity, answer: &'a Answer, filter: Option<&'a Filter>) -> Json<'a> {
    let instance_list = |list: &'a [Instance], encode: fn(&Identity, &Instance) -> Value| {
        Json::list(
            list.iter().map(move |instance| encode(identity, instance)),
            filter,
        )
    };
    match answer {
        Answer::Yes(flag) => Json::Value(Value::Bool(*flag)),
        Answer::Agent => Json::Value(agent(identity)),
        Answer::AgentServices(list) => Json::by_id(
            list.iter()
                .map(|service| (&*service.id, agent_service(service))),
            filter,
        ),
        Answer::AgentChecks(list) => Json::by_id(
            list.iter()
                .map(|state| (&*state.spec.id, check(identity, state))),
            filter,
        ),
        Answer::Members => Json::Value(json!([member(identity)])),
        Answer::Nodes => Json::list([node(identity)].into_iter(), filter),
        Answer::Services(services) => Json::by_id(
            services.iter().map(|(name, tags)| (&**name, json!(tags))),
            filter,
        ),
        Answer::Service(list) => instance_list(list, catalog_service),
        Answer::Health(list) => instance_list(list, health),
        Answer::Checks { own, list } => {
            let own = own.then_some((NODE_CHECK, None));
            let checks = list
                .iter()
                .map(|state| (state.spec.id.as_str(), Some(state)));
            let by_id: BTreeMap<_, _> = own.into_iter().chain(checks).collect();
            let checks = by_id.into_values().map(|state| match state {
                Some(state) => check(identity, state),
                None => node_check(identity),
            });
            Json::list(checks, filter)
        }
        Answer::NodeServices { instances, list } => {
            let services = instances
                .iter()
                .map(|instance| (&*instance.service.id, services::definition(instance)));
            let services = if *list {
                Json::list(services.map(|(_, service)| service), filter)
            } else {
                Json::by_id(services, filter)
            };
            Json::object(
                [
                    ("Node", Json::Value(node(identity))),
                    ("Services", services),
                ]
                .into_iter(),
            )
        }
        Answer::NoNode { list: true } => Json::Value(json!({ "Node": null, "Services": null })),
        Answer::Leader => Json::Value(json!(raft_address(identity))),
        Answer::Peers => Json::Value(json!([raft_address(identity)])),
        Answer::Datacenters => Json::Value(json!([DATACENTER])),
        Answer::SessionCreated(id) => Json::Value(json!({ "ID": id })),
        Answer::Sessions(list) => {
            Json::list(list.iter().map(|state| session(identity, state)), filter)
        }
        Answer::Entries(list) => Json::list(list.iter().map(entry), filter),
        Answer::Keys(keys) => Json::list(keys.iter().map(|key| json!(key)), filter),
        // `NoNode` really is `null` here. `WaitEnded` is never sent, and `encode` handles the
        // others itself.
        Answer::Done
        | Answer::WaitEnded { .. }
        | Answer::Methods(_)
        | Answer::NoKey
        | Answer::Raw(_)
        | Answer::NoNode { .. }
        | Answer::AgentService(..)
        | Answer::AgentHealth { .. } => Json::Value(Value::Null),
    }
}

/// Returns the address that Consul's servers would use among themselves. We don't listen on it.
fn raft_address(identity: &Identity) -> String {
    format!("{}:8300", identity.address)
}

fn port(identity: &Identity) -> u16 {
    identity
        .listen
        .rsplit_once(':')
        .and_then(|(_, port)| port.parse().ok())
        .unwrap_or(DEFAULT_HTTP_PORT)
}

fn agent(identity: &Identity) -> Value {
    json!({
        "Config": {
            "Datacenter": DATACENTER,
            "PrimaryDatacenter": DATACENTER,
            "NodeName": identity.node,
            "NodeID": identity.id,
            "Revision": "",
            "Server": true,
            "Version": VERSION,
        },
        "DebugConfig": {
            "HTTPPort": port(identity),
            "ACLDatacenter": DATACENTER,
        },
        "Coord": {},
        "Member": member(identity),
        "Stats": {
            "agent": {},
            "consul": { "known_datacenters": "1", "leader": "true", "server": "true" },
        },
        "Meta": {},
    })
}

fn member(identity: &Identity) -> Value {
    json!({
        "Name": identity.node,
        "Addr": identity.address,
        "Port": 8301,
        "Tags": {
            "dc": DATACENTER,
            "id": identity.id,
            "role": "consul",
            "port": "8300",
            "build": format!("{VERSION}:"),
        },
        "Status": 1,
        "ProtocolMin": 1,
        "ProtocolMax": 5,
        "ProtocolCur": 2,
        "DelegateMin": 2,
        "DelegateMax": 5,
        "DelegateCur": 4,
    })
}

fn session(identity: &Identity, session: &SessionState) -> Value {
    let spec = &session.spec;
    let behavior = match spec.behavior {
        Behavior::Release => "release",
        Behavior::Delete => "delete",
    };
    let service_checks = spec.checks.service.as_ref().map(|ids| {
        let check = |id: &String| json!({ "ID": id, "Namespace": "" });
        ids.iter().map(check).collect::<Vec<Value>>()
    });

    let mut fields = json!({
        "ID": session.id,
        "Name": spec.name,
        "Node": identity.node,
        "LockDelay": u64::try_from(spec.lock_delay.as_nanos()).unwrap_or(u64::MAX),
        "Behavior": behavior,
        "TTL": spec.ttl_text,
        "NodeChecks": spec.checks.node,
        "ServiceChecks": service_checks,
        "CreateIndex": session.created,
        "ModifyIndex": session.created,
    });
    if !spec.checks.older.is_empty() {
        fields["Checks"] = json!(spec.checks.older);
    }
    fields
}

fn entry(entry: &KvEntry) -> Value {
    let value = match &*entry.value {
        [] => Value::Null,
        bytes => json!(BASE64_STANDARD.encode(bytes)),
    };
    let mut fields = json!({
        "LockIndex": entry.locks,
        "Key": entry.key,
        "Flags": entry.flags,
        "Value": value,
        "CreateIndex": entry.created,
        "ModifyIndex": entry.modified,
    });
    if let (Some(session), Some(fields)) = (&entry.session, fields.as_object_mut()) {
        fields.insert("Session".into(), json!(session));
    }
    fields
}
