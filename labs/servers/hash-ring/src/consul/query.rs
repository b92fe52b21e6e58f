//! Parses a request's query string, such as `index=7&wait=5s`.

use super::duration;
use super::refused::Refused;
use super::request::Blocking;
use std::time::Duration;

/// How long a blocking query waits if `wait` is missing or zero.
pub const DEFAULT_WAIT: Duration = Duration::from_secs(300);
/// A longer `wait` is reduced to this.
pub const MAX_WAIT: Duration = Duration::from_secs(600);
const MAX_PARAMETERS: usize = 64;

/// A request's parameters, percent-decoded and in their original order.
pub struct Query {
    pairs: Vec<(String, String)>,
}

impl Query {
    /// Parses the part of a URL after the `?`.
    pub fn parse(text: &str) -> Result<Query, Refused> {
        let pairs: Vec<_> = form_urlencoded::parse(text.as_bytes())
            .take(MAX_PARAMETERS + 1)
            .map(|(key, value)| (key.into_owned(), value.into_owned()))
            .collect();
        if pairs.len() > MAX_PARAMETERS {
            return Err(Refused::bad(format!(
                "more than {MAX_PARAMETERS} parameters"
            )));
        }

        let query = Query { pairs };
        query.reject_unsupported()?;
        Ok(query)
    }

    /// Rejects the parameters that we don't support, where ignoring them would give a wrong
    /// response.
    fn reject_unsupported(&self) -> Result<(), Refused> {
        if let Some(other) = self
            .text("dc")
            .filter(|dc| !dc.is_empty() && *dc != super::DATACENTER)
        {
            return Err(Refused::failed(format!("No path to datacenter {other:?}")));
        }
        for (name, feature) in [("ns", "Namespaces"), ("partition", "Partitions")] {
            if self.text(name).is_some_and(|text| !text.is_empty()) {
                return Err(Refused::bad(format!(
                    "Invalid query parameter: {name:?} - {feature} are a Consul Enterprise feature"
                )));
            }
        }
        for name in ["node-meta", "peer"] {
            if self.text(name).is_some_and(|text| !text.is_empty()) {
                return Err(Refused::bad(format!(
                    "the parameter {name} is not served here"
                )));
            }
        }
        if self.has("stale") && self.has("consistent") {
            return Err(Refused::bad("stale and consistent exclude each other"));
        }
        Ok(())
    }

    /// Returns the first value of the parameter `name`.
    pub fn text(&self, name: &str) -> Option<&str> {
        self.pairs
            .iter()
            .find(|(key, _)| key == name)
            .map(|(_, value)| value.as_str())
    }

    /// Returns all the values of the parameter `name`.
    pub fn texts(&self, name: &str) -> Vec<String> {
        self.pairs
            .iter()
            .filter(|(key, _)| key == name)
            .map(|(_, value)| value.clone())
            .collect()
    }

    /// Removes all the values of the parameter `name`.
    pub fn remove(&mut self, name: &str) {
        self.pairs.retain(|(key, _)| key != name);
    }

    /// Returns true if the parameter is present, whatever its value.
    pub fn has(&self, name: &str) -> bool {
        self.text(name).is_some()
    }

    /// Parses a boolean. A missing parameter is false, and one without a value (`?passing`) is
    /// true.
    pub fn flag(&self, name: &str) -> Result<bool, Refused> {
        match self.text(name) {
            None => Ok(false),
            Some("" | "1" | "t" | "T" | "true" | "True" | "TRUE") => Ok(true),
            Some("0" | "f" | "F" | "false" | "False" | "FALSE") => Ok(false),
            Some(other) => Err(Refused::bad(format!(
                "{name} must be true or false, not {other:?}"
            ))),
        }
    }

    pub fn number(&self, name: &str) -> Result<Option<u64>, Refused> {
        let Some(text) = self.text(name) else {
            return Ok(None);
        };
        text.parse()
            .map_err(|_| {
                Refused::bad(format!(
                    "{name} must be a whole number below 2^64, not {text:?}"
                ))
            })
            .map(Some)
    }

    /// Parses `index` and `wait`, the parameters of a blocking query.
    pub fn blocking(&self) -> Result<Blocking, Refused> {
        let index = match self.text("index") {
            None | Some("") => 0,
            Some(_) => self.number("index")?.unwrap_or(0),
        };
        let wait = match self.text("wait") {
            None | Some("") => DEFAULT_WAIT,
            Some(text) => match duration::parse("wait", text)? {
                Duration::ZERO => DEFAULT_WAIT,
                wait => wait.min(MAX_WAIT),
            },
        };
        Ok(Blocking { index, wait })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn blocking(text: &str) -> Result<(u64, u64), u16> {
        let query = Query::parse(text).map_err(|err| err.status)?;
        let blocking = query.blocking().map_err(|err| err.status)?;
        Ok((blocking.index, blocking.wait.as_millis() as u64))
    }

    #[test]
    fn a_wait_has_a_default_and_a_limit() {
        assert_eq!(blocking("index=7"), Ok((7, 300_000)));
        assert_eq!(blocking("index=7&wait=5s"), Ok((7, 5_000)));
        assert_eq!(blocking("index=7&wait=0s"), Ok((7, 300_000)));
        assert_eq!(blocking("index=7&wait=2h"), Ok((7, 600_000)));
        assert_eq!(blocking(""), Ok((0, 300_000)));
    }

    #[test]
    fn invalid_and_unsupported_parameters_are_rejected() {
        assert_eq!(blocking("index=x"), Err(400));
        assert_eq!(blocking("index=-1"), Err(400));
        assert_eq!(blocking("index=18446744073709551616"), Err(400));
        assert_eq!(blocking("index=1&wait=5"), Err(400));
        assert_eq!(blocking("dc=elsewhere"), Err(500));
        assert_eq!(blocking("node-meta=a:b"), Err(400));
        assert_eq!(blocking(&"a=b&".repeat(65)), Err(400));
    }
}
