//! Encodes nodes, services and checks as JSON. Consul's agent, catalog and health endpoints each
//! have their own form of the same data, so there's a function for each form.

use super::{DATACENTER, Identity};
use crate::consul::answer::{CheckState, Instance};
use crate::consul::decode::NODE_CHECK;
use crate::consul::request::Registration;
use serde_json::{Map, Value, json};

fn node_addresses(identity: &Identity) -> Value {
    let address = &identity.address;
    json!({ "lan": address, "lan_ipv4": address, "wan": address, "wan_ipv4": address })
}

/// Encodes this server's node, which is the only one.
pub fn node(identity: &Identity) -> Value {
    json!({
        "ID": identity.id,
        "Node": identity.node,
        "Address": identity.address,
        "Datacenter": DATACENTER,
        "TaggedAddresses": node_addresses(identity),
        "Meta": { "consul-network-segment": "" },
        "CreateIndex": 1,
        "ModifyIndex": 1,
    })
}

fn weights(service: &Registration) -> Value {
    let (passing, warning) = service.weights;
    json!({ "Passing": passing, "Warning": warning })
}

/// Returns the fields that the agent's and the catalog's forms of a service share.
fn common_service_fields(service: &Registration) -> Map<String, Value> {
    let fields = [
        ("ID", json!(service.id)),
        ("Service", json!(service.name)),
        ("Tags", json!(service.tags)),
        ("Address", json!(service.address)),
        ("Meta", json!(service.meta)),
        ("Port", json!(service.port)),
        ("Weights", weights(service)),
        ("EnableTagOverride", json!(service.tag_override)),
    ];
    let mut fields: Map<String, Value> = fields
        .into_iter()
        .map(|(key, value)| (key.to_string(), value))
        .collect();

    if !service.addresses.is_empty() {
        fields.insert("TaggedAddresses".into(), tagged_addresses(service));
    }
    if !service.socket.is_empty() {
        fields.insert("SocketPath".into(), json!(service.socket));
    }
    fields
}

fn tagged_addresses(service: &Registration) -> Value {
    let to_entry = |(name, (address, port)): (&String, &(String, u16))| {
        (name.clone(), json!({ "Address": address, "Port": port }))
    };
    Value::Object(service.addresses.iter().map(to_entry).collect())
}

/// Encodes a service for the `/v1/agent` endpoints.
pub fn agent_service(registration: &Registration) -> Value {
    let mut fields = common_service_fields(registration);
    fields.insert("Datacenter".into(), json!(DATACENTER));
    Value::Object(fields)
}

/// Returns the service mesh settings that Consul reports for a service outside the mesh.
fn no_proxy() -> Value {
    json!({ "Mode": "", "MeshGateway": {}, "Expose": {} })
}

/// Encodes a service as it appears inside a response about a node or about health.
pub fn definition(instance: &Instance) -> Value {
    let mut fields = common_service_fields(&instance.service);

    // This is how Consul reports these fields if the client didn't set them.
    if instance.service.meta.is_empty() {
        fields.insert("Meta".into(), Value::Null);
    }
    if instance.service.port == 0 {
        fields.remove("Port");
    }

    fields.insert("Proxy".into(), no_proxy());
    fields.insert("Connect".into(), json!({}));
    fields.insert("CreateIndex".into(), json!(instance.created));
    fields.insert("ModifyIndex".into(), json!(instance.modified));
    Value::Object(fields)
}

pub fn check(identity: &Identity, check: &CheckState) -> Value {
    json!({
        "Node": identity.node,
        "CheckID": check.spec.id,
        "Name": check.spec.name,
        "Status": check.status.to_string(),
        "Notes": check.spec.notes,
        "Output": check.output,
        "ServiceID": check.of.id,
        "ServiceName": check.of.name,
        "ServiceTags": check.of.tags,
        "Type": check.spec.kind.name(),
        "Interval": check.spec.interval,
        "Timeout": check.spec.interval,
        "ExposedPort": 0,
        "Definition": {},
        "CreateIndex": check.created,
        "ModifyIndex": check.modified,
    })
}

/// Encodes a check for `/v1/agent/health`, where Consul lists every field of the check's
/// definition, whatever its kind.
pub fn local_check(identity: &Identity, check: &CheckState) -> Value {
    json!({
        "Node": identity.node,
        "CheckID": check.spec.id,
        "Name": check.spec.name,
        "Status": check.status.to_string(),
        "Notes": check.spec.notes,
        "Output": check.output,
        "ServiceID": check.of.id,
        "ServiceName": check.of.name,
        "ServiceTags": (!check.of.tags.is_empty()).then_some(&check.of.tags),
        "Type": "",
        "Definition": {
            "HTTP": "",
            "Header": null,
            "Method": "",
            "Body": "",
            "TLSServerName": "",
            "TLSSkipVerify": false,
            "TCP": "",
            "GRPC": "",
            "GRPCUseTLS": false,
            "Interval": "0s",
            "Timeout": "0s",
            "DeregisterCriticalServiceAfter": "0s",
        },
        "CreateIndex": 0,
        "ModifyIndex": 0,
    })
}

/// Encodes the node's built-in check, which passes as long as the node can respond.
pub fn node_check(identity: &Identity) -> Value {
    json!({
        "Node": identity.node,
        "CheckID": "serfHealth",
        "Name": "Serf Health Status",
        "Status": "passing",
        "Notes": "",
        "Output": "Agent alive and reachable",
        "ServiceID": "",
        "ServiceName": "",
        "ServiceTags": [],
        "Type": "",
        "Interval": "",
        "Timeout": "",
        "ExposedPort": 0,
        "Definition": {},
        "CreateIndex": 1,
        "ModifyIndex": 1,
    })
}

/// Encodes an instance with its node and its checks, for `/v1/health/service`.
pub fn health(identity: &Identity, instance: &Instance) -> Value {
    // The node's checks come first, and each group is sorted by ID.
    let checks = instance.checks.iter().map(|state| {
        (
            !state.of.id.is_empty(),
            state.spec.id.as_str(),
            check(identity, state),
        )
    });
    let built_in = (false, NODE_CHECK, node_check(identity));
    let mut checks: Vec<_> = [built_in].into_iter().chain(checks).collect();
    checks.sort_by_key(|(is_service_check, id, _)| (*is_service_check, *id));
    let checks: Vec<Value> = checks.into_iter().map(|(.., check)| check).collect();

    json!({ "Node": node(identity), "Service": definition(instance), "Checks": checks })
}

/// Encodes an instance and its node as one flat object, for `/v1/catalog/service`.
pub fn catalog_service(identity: &Identity, instance: &Instance) -> Value {
    let service = &instance.service;
    let mut fields = json!({
        "ID": identity.id,
        "Node": identity.node,
        "Address": identity.address,
        "Datacenter": DATACENTER,
        "TaggedAddresses": node_addresses(identity),
        "NodeMeta": { "consul-network-segment": "" },
        "ServiceKind": "",
        "ServiceID": service.id,
        "ServiceName": service.name,
        "ServiceTags": service.tags,
        "ServiceAddress": service.address,
        "ServiceWeights": weights(service),
        "ServiceMeta": service.meta,
        "ServicePort": service.port,
        "ServiceSocketPath": service.socket,
        "ServiceEnableTagOverride": service.tag_override,
        "ServiceProxy": no_proxy(),
        "ServiceConnect": {},
        "CreateIndex": instance.created,
        "ModifyIndex": instance.modified,
    });
    if !service.addresses.is_empty() {
        fields["ServiceTaggedAddresses"] = tagged_addresses(service);
    }
    fields
}
