//! Decodes and validates the JSON bodies that register services and checks.

use super::MAX_NAME;
use crate::consul::fields::Fields;
use crate::consul::refused::Refused;
use crate::consul::request::{CheckKind, CheckSpec, Registration, Request, Status, parse_status};
use std::collections::BTreeMap;
use std::time::Duration;

/// The maximum number of tags, and of checks, in one request.
pub const MAX_PARTS: usize = 256;
const MAX_META_PAIRS: usize = 64;
const MAX_META_KEY_LEN: usize = 128;
const MAX_META_VALUE_LEN: usize = 512;
const MAX_WEIGHT: u64 = 65_535;
/// The limit on `SuccessBeforePassing`, `FailuresBeforeWarning` and `FailuresBeforeCritical`.
const MAX_THRESHOLD: u64 = 1_000;
/// A shorter `DeregisterCriticalServiceAfter` is raised to this.
const MIN_DEREGISTER_AFTER: Duration = Duration::from_secs(60);
/// How much of a check's output we keep, unless `OutputMaxSize` is lower.
const MAX_OUTPUT_BYTES: usize = 4096;

/// The fields that select a kind of check that the agent would have to run itself.
const UNSUPPORTED_KINDS: [&str; 10] = [
    "HTTP",
    "TCP",
    "GRPC",
    "H2PING",
    "Args",
    "ScriptArgs",
    "Shell",
    "DockerContainerID",
    "AliasNode",
    "AliasService",
];

/// Fields that mean nothing for a TTL check. Consul ignores them too.
const IGNORED_FIELDS: [&str; 12] = [
    "Body",
    "DisableRedirects",
    "GRPCUseTLS",
    "H2PingUseTLS",
    "Header",
    "Method",
    "ProxyGRPC",
    "ProxyHTTP",
    "ServiceID",
    "TLSServerName",
    "TLSSkipVerify",
    "Timeout",
];

fn check_name_length(name: &str) -> Result<(), Refused> {
    if name.len() <= MAX_NAME {
        return Ok(());
    }
    Err(Refused::bad(format!(
        "a name is longer than {MAX_NAME} bytes"
    )))
}

/// Decodes an instance and its checks. With `replace`, the request also removes any other checks
/// that the instance has.
pub fn registration(fields: &mut Fields, replace: bool) -> Result<Request, Refused> {
    let name = fields.text("Name")?;
    let id = fields.text("ID")?;
    let id = if id.is_empty() { name.clone() } else { id };
    let service = Registration {
        tags: fields.texts("Tags")?,
        address: fields.text("Address")?,
        port: take_port(fields)?,
        socket: fields.text("SocketPath")?,
        addresses: take_addresses(fields)?,
        meta: take_meta(fields)?,
        tag_override: fields.flag("EnableTagOverride")?,
        weights: take_weights(fields)?,
        id,
        name,
    };

    if service.name.is_empty() {
        return Err(Refused::bad("Missing service name"));
    }
    if ["0.0.0.0", "::", "[::]"].contains(&service.address.as_str()) {
        return Err(Refused::bad("Invalid service address"));
    }
    let _token = fields.text("Token")?;
    for key in ["Kind", "Connect", "Proxy"] {
        if fields.says(key) {
            return Err(Refused::bad(format!(
                "{key} belongs to Consul's service mesh, which is not served here"
            )));
        }
    }

    let single_check = fields.object("Check")?.filter(|check| !check.is_blank());
    let check_list = fields.objects("Checks")?;
    fields.finish()?;
    check_name_length(&service.id)?;
    check_name_length(&service.name)?;
    let count = usize::from(single_check.is_some()) + check_list.len();
    if service.tags.len().max(count) > MAX_PARTS {
        return Err(Refused::bad(format!(
            "more than {MAX_PARTS} tags, or checks"
        )));
    }

    let mut checks = Vec::new();
    for (index, mut fields) in single_check.into_iter().chain(check_list).enumerate() {
        let mut check = check_spec(&mut fields, "CheckID")?;
        if check.id.is_empty() {
            check.id = match count {
                1 => format!("service:{}", service.id),
                _ => format!("service:{}:{}", service.id, index + 1),
            };
        }
        if check.name.is_empty() {
            check.name = format!("Service '{}' check", service.name);
        }
        checks.push(check);
    }
    Ok(Request::Register {
        service: service.into(),
        checks,
        replace,
    })
}

/// Takes `Port`, which defaults to 0.
fn take_port(fields: &mut Fields) -> Result<u16, Refused> {
    Ok(fields.number("Port", u16::MAX.into())?.unwrap_or(0) as u16)
}

/// Returns the weights for the statuses `passing` and `warning`.
fn take_weights(fields: &mut Fields) -> Result<(u32, u32), Refused> {
    let Some(mut weights) = fields.object("Weights")? else {
        return Ok((1, 1));
    };
    let mut weight = |key: &str| {
        weights
            .number(key, MAX_WEIGHT)
            .map(|weight| weight.unwrap_or(0) as u32)
    };
    let passing = weight("Passing")?;
    let warning = weight("Warning")?;
    weights.finish()?;
    if passing == 0 {
        return Err(Refused::bad(
            "Invalid Weights: Passing must be greater than 0",
        ));
    }
    Ok((passing, warning))
}

fn take_addresses(fields: &mut Fields) -> Result<BTreeMap<String, (String, u16)>, Refused> {
    let mut addresses = BTreeMap::new();
    for (name, mut address) in fields.objects_by_name("TaggedAddresses")? {
        let port = take_port(&mut address)?;
        addresses.insert(name, (address.text("Address")?, port));
        address.finish()?;
    }
    Ok(addresses)
}

fn take_meta(fields: &mut Fields) -> Result<BTreeMap<String, String>, Refused> {
    let meta = fields.map("Meta")?;
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || c == '-' || c == '_';
    for (key, value) in &meta {
        let problem = if key.is_empty() {
            "Key cannot be blank".into()
        } else if !key.chars().all(is_allowed) {
            format!("Key {key:?} contains invalid characters")
        } else if key.len() > MAX_META_KEY_LEN {
            format!("Key is too long (limit: {MAX_META_KEY_LEN} characters)")
        } else if key.starts_with("consul-") {
            "Key prefix 'consul-' is reserved for internal use".into()
        } else if value.len() > MAX_META_VALUE_LEN {
            format!("Value of {key:?} is too long (limit: {MAX_META_VALUE_LEN} characters)")
        } else {
            continue;
        };
        return Err(Refused::bad(format!("Invalid Service Meta: {problem}")));
    }

    if meta.len() > MAX_META_PAIRS {
        return Err(Refused::bad(format!(
            "Invalid Service Meta: more than {MAX_META_PAIRS} key/value pairs"
        )));
    }
    Ok(meta)
}

/// Decodes a check that's registered on its own, for an instance or for the node.
pub fn standalone_check(fields: &mut Fields) -> Result<Request, Refused> {
    let service = Some(fields.text("ServiceID")?).filter(|id| !id.is_empty());
    let _token = fields.text("Token")?;
    let mut check = check_spec(fields, "ID")?;

    if check.name.is_empty() {
        return Err(Refused::bad("Missing check name"));
    }
    if check.id.is_empty() {
        check.id.clone_from(&check.name);
    }
    check.interval = "0s";
    Ok(Request::CheckRegister {
        check: check.into(),
        service,
    })
}

/// Decodes a TTL check. `id_key` is the JSON key of its ID, which depends on the endpoint.
fn check_spec(fields: &mut Fields, id_key: &str) -> Result<CheckSpec, Refused> {
    for kind in UNSUPPORTED_KINDS {
        if fields.says(kind) {
            return Err(Refused::bad(format!(
                "checks of the kind {kind} are not served here: give the check a TTL, and report \
                 to /v1/agent/check/pass/ID"
            )));
        }
    }
    fields.ignore(&IGNORED_FIELDS);

    let ttl = fields.duration("TTL")?.unwrap_or_default();
    if !fields.duration("Interval")?.unwrap_or_default().is_zero() {
        return Err(Refused::bad(
            "Invalid check: Interval and TTL cannot both be specified, and checks with an \
             Interval are not served here",
        ));
    }

    let deregister_after = fields
        .duration("DeregisterCriticalServiceAfter")?
        .filter(|delay| !delay.is_zero());
    let mut threshold = |key: &str| {
        fields
            .number(key, MAX_THRESHOLD)
            .map(|n| n.unwrap_or(0) as u32)
    };
    let success_before_passing = threshold("SuccessBeforePassing")?;
    let failures_before_critical = threshold("FailuresBeforeCritical")?;
    let failures_before_warning = match threshold("FailuresBeforeWarning")? {
        0 => failures_before_critical,
        number => number,
    };
    let max_output = fields
        .number("OutputMaxSize", u64::from(u32::MAX))?
        .filter(|bytes| *bytes > 0);
    let status = fields.text("Status")?;

    let check = CheckSpec {
        id: fields.text(id_key)?,
        name: fields.text("Name")?,
        notes: fields.text("Notes")?,
        kind: CheckKind::Ttl(ttl),
        status: match status.as_str() {
            "" => Status::Critical,
            status => parse_status(status).ok_or_else(|| {
                Refused::bad(format!(
                    "Status for checks must 'passing', 'warning', 'critical', and is {status:?}"
                ))
            })?,
        },
        deregister_after: deregister_after.map(|delay| delay.max(MIN_DEREGISTER_AFTER)),
        success_before_passing,
        failures_before_warning,
        failures_before_critical,
        longest_output: max_output.map_or(MAX_OUTPUT_BYTES, |bytes| {
            MAX_OUTPUT_BYTES.min(bytes as usize)
        }),
        interval: "",
    };

    fields.finish()?;
    check_name_length(&check.id)?;
    check_name_length(&check.name)?;
    if ttl.is_zero() {
        return Err(Refused::bad(
            "Invalid check: TTL must be > 0 for TTL checks, such as \"TTL\": \"10s\"",
        ));
    }
    if check.failures_before_warning > check.failures_before_critical {
        return Err(Refused::bad(
            "Invalid check: FailuresBeforeWarning can't be higher than FailuresBeforeCritical",
        ));
    }
    Ok(check)
}
