//! Decodes the JSON body of `PUT /v1/session/create`, with Consul's defaults and limits.

use super::specs::MAX_PARTS;
use crate::consul::duration;
use crate::consul::fields::Fields;
use crate::consul::refused::Refused;
use crate::consul::request::{Behavior, SessionChecks, SessionSpec};
use std::time::Duration;

const DEFAULT_LOCK_DELAY: Duration = Duration::from_secs(15);
const MIN_TTL: Duration = Duration::from_secs(10);
const MAX_TTL: Duration = Duration::from_hours(24);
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
    let ttl = parse_ttl(&ttl_text)?;

    let checks = session_checks(fields)?;
    let lock_delay = take_lock_delay(fields)?;
    let spec = SessionSpec {
        name: fields.text("Name")?,
        node: fields.text("Node")?,
        lock_delay,
        behavior,
        ttl,
        ttl_text,
        checks,
    };

    // A client may send back the fields that it got in a response.
    fields.ignore(&["ID", "CreateIndex", "ModifyIndex"]);
    fields.finish()?;
    Ok(spec)
}

fn parse_ttl(text: &str) -> Result<Option<Duration>, Refused> {
    if text.is_empty() {
        return Ok(None);
    }
    match duration::parse("TTL", text).map_err(|err| Refused::failed(err.text))? {
        Duration::ZERO => Ok(None),
        ttl if (MIN_TTL..=MAX_TTL).contains(&ttl) => Ok(Some(ttl)),
        _ => Err(Refused::failed(
            "Invalid Session TTL, must be between [10s=24h0m0s]",
        )),
    }
}

/// Takes `LockDelay`, where a number below 1000 means seconds instead of nanoseconds.
fn take_lock_delay(fields: &mut Fields) -> Result<Duration, Refused> {
    let delay = fields.duration("LockDelay")?.unwrap_or(DEFAULT_LOCK_DELAY);
    Ok(match delay.as_nanos() {
        seconds @ ..1000 => Duration::from_secs(seconds as u64),
        _ => delay,
    })
}

/// Decodes the checks that a session depends on.
///
/// `NodeChecks` and the older `Checks` both default to [`NODE_CHECK`], but we only keep the default
/// of `NodeChecks`. An empty list for either one clears both.
fn session_checks(fields: &mut Fields) -> Result<SessionChecks, Refused> {
    let default_checks = || vec![NODE_CHECK.to_string()];
    let mut older = fields
        .texts_if_any("Checks")?
        .unwrap_or_else(default_checks);
    let mut node = fields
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

    if older.is_empty() {
        node.clear();
    } else if node.is_empty() || older == [NODE_CHECK] {
        older.clear();
    }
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
