//! Decodes the JSON body of `PUT /v1/session/create`, with Consul's defaults and limits.

use super::specs::MAX_PARTS;
use crate::consul::duration;
use crate::consul::fields::Fields;
use crate::consul::refused::Refused;
use crate::consul::request::{Behavior, SessionChecks, SessionSpec};
use std::time::Duration;

const DEFAULT_LOCK_DELAY: Duration = Duration::from_secs(15);
const MIN_TTL: Duration = Duration::from_secs(10);
const MAX_TTL: Duration = Duration::from_secs(86_400);
/// The ID of the node's built-in health check.
pub const NODE_CHECK: &str = "serfHealth";

/// Decodes and validates a session's settings. A TTL of zero means that the session doesn't have
/// one.
pub fn session_spec(fields: &mut Fields) -> Result<SessionSpec, Refused> {
    let behavior = match fields.text("Behavior")?.as_str() {
        "" | "release" => Behavior::Release,
        "delete" => Behavior::Delete,
        other => {
            return Err(Refused::failed(format!(
                "Invalid Behavior setting '{other}': it is release or delete"
            )));
        }
    };

    let ttl_text = fields.text("TTL")?;
    let ttl = match ttl_text.as_str() {
        "" => None,
        text => Some(duration::parse("TTL", text).map_err(|err| Refused::failed(err.text))?),
    };
    let ttl = ttl.filter(|ttl| !ttl.is_zero());
    if ttl.is_some_and(|ttl| !(MIN_TTL..=MAX_TTL).contains(&ttl)) {
        return Err(Refused::failed(
            "Invalid Session TTL, must be between [10s=24h0m0s]",
        ));
    }

    let checks = session_checks(fields)?;
    let delay = fields.duration("LockDelay")?.unwrap_or(DEFAULT_LOCK_DELAY);
    // A number below 1000 means seconds instead of nanoseconds.
    let is_seconds = delay.as_nanos() < 1000;
    let spec = SessionSpec {
        name: fields.text("Name")?,
        node: fields.text("Node")?,
        lock_delay: if is_seconds {
            Duration::from_secs(delay.as_nanos() as u64)
        } else {
            delay
        },
        behavior,
        ttl,
        ttl_text,
        checks,
    };

    // A client may send back the fields that it got in a response. `says` consumes them, so that
    // `finish` doesn't reject them.
    for ignored in ["ID", "CreateIndex", "ModifyIndex"] {
        fields.says(ignored);
    }
    fields.finish()?;
    Ok(spec)
}

/// Decodes the checks that a session depends on.
///
/// `NodeChecks` and the older `Checks` both default to [`NODE_CHECK`]. If the client sends an empty
/// list for either one, the session doesn't depend on that check.
fn session_checks(fields: &mut Fields) -> Result<SessionChecks, Refused> {
    let default_checks = || vec![NODE_CHECK.to_string()];
    let older = fields
        .texts_if_any("Checks")?
        .unwrap_or_else(default_checks);
    let node = fields
        .texts_if_any("NodeChecks")?
        .unwrap_or_else(default_checks);
    let service = match fields.objects_if_any("ServiceChecks")? {
        None => None,
        Some(list) => {
            let ids = list.into_iter().map(|mut check| {
                let id = check.text("ID")?;
                let _namespace = check.text("Namespace")?;
                check.finish()?;
                Ok(id)
            });
            Some(ids.collect::<Result<Vec<String>, Refused>>()?)
        }
    };

    let (node, older) = if older.is_empty() {
        (Vec::new(), older)
    } else if older == [NODE_CHECK] || node.is_empty() {
        (node, Vec::new())
    } else {
        (node, older)
    };
    let checks = SessionChecks {
        node,
        service,
        older,
    };
    if checks.all().count() > MAX_PARTS {
        return Err(Refused::bad(format!("more than {MAX_PARTS} checks")));
    }
    Ok(checks)
}
