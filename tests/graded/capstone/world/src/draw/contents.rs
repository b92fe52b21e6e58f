//! [`Contents`] reconstructs what each service holds from the calls that have taken effect. A
//! replay shows this instead of a node's fields.

use crate::address::Service;
use crate::call::{Call, Reply};
use services::{Posted, Receipt};
use sim::internal::trace::{Detail, Fields, clock_text};
use std::collections::BTreeMap;
use std::time::Duration;

#[derive(Default)]
pub(super) struct Contents(BTreeMap<Service, (BTreeMap<String, String>, Fields)>);

impl Contents {
    /// Applies a call that has taken effect at the time `t`, and notes in `detail` what it has
    /// changed.
    pub(super) fn apply(&mut self, t: u64, (call, reply): (&Call, &Reply), detail: &mut Detail) {
        let until = |ttl: &Duration| clock_text(t + ttl.as_micros() as u64);
        let (entries, _) = self.0.entry(call.service()).or_default();
        let mut key = call.key().to_string();
        let value = match (call, reply) {
            (_, Reply::Whether(false)) => return,
            (Call::Put { value, .. } | Call::Swap { to: value, .. }, _) => Some(plain(value)),
            (Call::Post { transfer: it, .. }, Reply::Posted(Posted::Now)) => {
                Some(format!("{} moved from {} to {}", it.amount, it.from.name, it.to.name))
            }
            (Call::Void { .. }, Reply::Receipt(Some(Receipt::Void))) => Some("voided".into()),
            (Call::Acquire { ttl, .. }, Reply::Token(Some(token)))
            | (Call::Renew { token, ttl, .. }, _) => {
                Some(format!("token {} until {}", token.0, until(ttl)))
            }
            (Call::Release { token, .. }, _)
                if entries
                    .get(&key)
                    .is_some_and(|it| it.starts_with(&format!("token {} ", token.0))) =>
            {
                None
            }
            (Call::Publish { value, .. }, Reply::Published(offset)) => {
                key = format!("offset {offset}");
                Some(plain(value))
            }
            (Call::CachePut { value, ttl, .. }, _) => {
                Some(format!("{{expires: {}, value: {}}}", until(ttl), plain(value)))
            }
            (Call::Register { .. } | Call::Beat { .. }, _) => {
                Some(format!("last seen at {}", clock_text(t)))
            }
            (Call::CacheDelete { .. } | Call::Deregister { .. }, _) => None,
            _ => return,
        };
        let key = if key.contains(':') { format!("{key:?}") } else { key };
        match value {
            Some(value) => entries.insert(key, value),
            None => entries.remove(&key),
        };
        self.show(call.service(), detail);
    }

    /// Records that a service started. The locks, the cache and the registry start out empty.
    pub(super) fn start(&mut self, service: Service, detail: &mut Detail) {
        if matches!(service, Service::Locks | Service::Cache | Service::Registry) {
            self.0.entry(service).or_default().0.clear();
        }
        self.show(service, detail);
    }

    fn show(&mut self, service: Service, detail: &mut Detail) {
        let (entries, fields) = self.0.entry(service).or_default();
        if fields.is_empty() {
            fields.update("{}".into(), detail);
        }
        let entries = Vec::from_iter(entries.iter().map(|(key, value)| format!("{key}: {value}")));
        fields.update(format!("{{{}}}", entries.join(", ")), detail);
    }
}

/// Formats JSON without the quotes around its keys, and any other value as a string.
pub(super) fn plain(value: &str) -> String {
    fn text(value: &serde_json::Value) -> String {
        match value {
            serde_json::Value::Array(items) => {
                format!("[{}]", Vec::from_iter(items.iter().map(text)).join(", "))
            }
            serde_json::Value::Object(fields) => {
                let fields = fields.iter().map(|(name, value)| format!("{name}: {}", text(value)));
                format!("{{{}}}", Vec::from_iter(fields).join(", "))
            }
            other => other.to_string(),
        }
    }
    serde_json::from_str(value).map_or_else(|_| format!("{value:?}"), |json| text(&json))
}
