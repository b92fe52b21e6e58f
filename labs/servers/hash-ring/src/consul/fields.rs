//! Reads the JSON body of a request as leniently as Consul does.
//!
//! Keys are case-insensitive, because clients write `ID`, `id` and `Id`. Some keys also have a
//! snake case form, such as `deregister_critical_service_after`. A `null` is the same as a missing
//! key.

use super::duration;
use super::refused::Refused;
use serde_json::Value;
use std::collections::BTreeMap;
use std::time::Duration;

/// A JSON object from a request.
///
/// Each getter removes its key, and fails with status 400 if the value has the wrong type. Call
/// [`Fields::finish`] at the end to reject the keys that nobody asked for.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct Fields {
    /// Maps each normalized key to its original spelling and its value.
    values: BTreeMap<String, (String, Value)>,
}

/// The keys that can also be written with underscores.
const WITH_UNDERSCORES: [&str; 11] = [
    "deregister_critical_service_after",
    "disable_redirects",
    "docker_container_id",
    "enable_tag_override",
    "grpc_use_tls",
    "h2ping_use_tls",
    "script_args",
    "service_id",
    "tagged_addresses",
    "tls_server_name",
    "tls_skip_verify",
];

fn normalize(key: &str) -> String {
    if WITH_UNDERSCORES.contains(&key) {
        return key.replace('_', "");
    }
    key.to_lowercase()
}

fn type_error(key: &str, expected: &str, got: &Value) -> Refused {
    let got = match got {
        Value::Null => "nothing",
        Value::Bool(_) => "a boolean",
        Value::Number(_) => "a number",
        Value::String(_) => "a text",
        Value::Array(_) => "a list",
        Value::Object(_) => "an object",
    };
    Refused::bad(format!("{key} must be {expected}, and is {got}"))
}

impl Fields {
    /// Parses a request body. An empty body counts as an empty object.
    pub fn parse(body: &[u8]) -> Result<Fields, Refused> {
        if body.iter().all(u8::is_ascii_whitespace) {
            return Ok(Fields::default());
        }
        match serde_json::from_slice(body) {
            Ok(value) => Fields::from_value("the body", value),
            Err(err) => Err(Refused::bad(format!("the body is no JSON: {err}"))),
        }
    }

    fn from_value(what: &str, value: Value) -> Result<Fields, Refused> {
        let Value::Object(object) = value else {
            return Err(type_error(what, "an object", &value));
        };
        let values = object
            .into_iter()
            .map(|(key, value)| (normalize(&key), (key, value)));
        Ok(Fields {
            values: values.collect(),
        })
    }

    fn take(&mut self, key: &str) -> Option<Value> {
        let (_, value) = self.values.remove(&normalize(key))?;
        (!value.is_null()).then_some(value)
    }

    /// Returns true if all the remaining values are null, false, zero or empty.
    pub fn is_blank(&self) -> bool {
        self.values.values().all(|(_, value)| is_blank(value))
    }

    /// Removes `key`, and returns true if it had a value other than null, false, zero or empty.
    pub fn says(&mut self, key: &str) -> bool {
        self.take(key).is_some_and(|value| !is_blank(&value))
    }

    /// Removes `keys`, so that [`Fields::finish`] doesn't reject them.
    pub(super) fn ignore(&mut self, keys: &[&str]) {
        for key in keys {
            self.take(key);
        }
    }

    /// Fails if there's a key left, and names it in the error.
    pub fn finish(&self) -> Result<(), Refused> {
        match self.values.values().next() {
            None => Ok(()),
            Some((key, _)) => Err(Refused::bad(format!(
                "Request decode failed: json: unknown field {key:?}"
            ))),
        }
    }

    /// Takes a string, which defaults to empty.
    pub fn text(&mut self, key: &str) -> Result<String, Refused> {
        match self.take(key) {
            None => Ok(String::new()),
            Some(Value::String(text)) => Ok(text),
            Some(other) => Err(type_error(key, "a text", &other)),
        }
    }

    /// Takes a boolean, which defaults to false.
    pub fn flag(&mut self, key: &str) -> Result<bool, Refused> {
        match self.take(key) {
            None => Ok(false),
            Some(Value::Bool(flag)) => Ok(flag),
            Some(other) => Err(type_error(key, "true or false", &other)),
        }
    }

    /// Takes an integer in `0..=max`.
    pub fn number(&mut self, key: &str, max: u64) -> Result<Option<u64>, Refused> {
        let Some(value) = self.take(key) else {
            return Ok(None);
        };
        match value.as_u64() {
            Some(number) if number <= max => Ok(Some(number)),
            _ => Err(Refused::bad(format!(
                "{key} must be a whole number from 0 to {max}"
            ))),
        }
    }

    /// Takes a list of strings, which defaults to empty.
    pub fn texts(&mut self, key: &str) -> Result<Vec<String>, Refused> {
        self.texts_if_any(key).map(Option::unwrap_or_default)
    }

    /// Takes a list of strings, for callers that treat a missing list differently from an empty
    /// one.
    pub fn texts_if_any(&mut self, key: &str) -> Result<Option<Vec<String>>, Refused> {
        let text = |value| match value {
            Value::String(text) => Ok(text),
            other => Err(type_error(key, "a list of texts", &other)),
        };
        self.list(key)?
            .map(|values| values.into_iter().map(text).collect())
            .transpose()
    }

    /// Takes an object of strings, which defaults to empty. Its keys keep their case.
    pub fn map(&mut self, key: &str) -> Result<BTreeMap<String, String>, Refused> {
        let object = match self.take(key) {
            None => return Ok(BTreeMap::new()),
            Some(Value::Object(object)) => object,
            Some(other) => return Err(type_error(key, "an object of texts", &other)),
        };
        object
            .into_iter()
            .map(|(name, value)| match value {
                Value::String(text) => Ok((name, text)),
                other => Err(type_error(key, "an object of texts", &other)),
            })
            .collect()
    }

    /// Takes a nested object.
    pub fn object(&mut self, key: &str) -> Result<Option<Fields>, Refused> {
        self.take(key)
            .map(|value| Fields::from_value(key, value))
            .transpose()
    }

    /// Takes a list of objects, which defaults to empty.
    pub fn objects(&mut self, key: &str) -> Result<Vec<Fields>, Refused> {
        self.objects_if_any(key).map(Option::unwrap_or_default)
    }

    /// Takes a list of objects, or returns `None` if the key is missing.
    pub fn objects_if_any(&mut self, key: &str) -> Result<Option<Vec<Fields>>, Refused> {
        self.list(key)?
            .map(|values| {
                values
                    .into_iter()
                    .map(|value| Fields::from_value(key, value))
                    .collect()
            })
            .transpose()
    }

    /// Takes an object of objects, which defaults to empty. Its keys keep their case.
    pub fn objects_by_name(&mut self, key: &str) -> Result<Vec<(String, Fields)>, Refused> {
        let object = match self.take(key) {
            None => return Ok(Vec::new()),
            Some(Value::Object(object)) => object,
            Some(other) => return Err(type_error(key, "an object of objects", &other)),
        };
        object
            .into_iter()
            .map(|(name, value)| Ok((name, Fields::from_value(key, value)?)))
            .collect()
    }

    /// Takes a duration, which is either a string such as `10s` or a number of nanoseconds.
    pub fn duration(&mut self, key: &str) -> Result<Option<Duration>, Refused> {
        match self.take(key) {
            None => Ok(None),
            Some(Value::String(text)) => duration::parse(key, &text).map(Some),
            Some(Value::Number(number)) if number.is_i64() => {
                duration::from_nanos(key, number.as_i64().unwrap_or_default()).map(Some)
            }
            Some(other) => Err(type_error(key, "a duration such as 10s", &other)),
        }
    }

    fn list(&mut self, key: &str) -> Result<Option<Vec<Value>>, Refused> {
        match self.take(key) {
            None => Ok(None),
            Some(Value::Array(values)) => Ok(Some(values)),
            Some(other) => Err(type_error(key, "a list", &other)),
        }
    }
}

fn is_blank(value: &Value) -> bool {
    match value {
        Value::Null => true,
        Value::Bool(flag) => !flag,
        Value::Number(number) => number.as_f64() == Some(0.0),
        Value::String(text) => text.is_empty(),
        Value::Array(list) => list.is_empty(),
        Value::Object(object) => object.values().all(is_blank),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn fields(text: &str) -> Fields {
        Fields::parse(text.as_bytes()).expect("JSON")
    }

    #[test]
    fn a_key_is_found_whatever_its_case() {
        let mut body = fields(r#"{"id":"a","NAME":"b","deregister_critical_service_after":"1m"}"#);
        assert_eq!(body.text("ID"), Ok("a".into()));
        assert_eq!(body.text("Name"), Ok("b".into()));
        let after = body.duration("DeregisterCriticalServiceAfter");
        assert_eq!(after, Ok(Some(Duration::from_secs(60))));
    }

    #[test]
    fn finish_reports_an_unknown_key() {
        let mut body = fields(r#"{"Name":"a","TTTL":"10s"}"#);
        assert_eq!(body.text("Name"), Ok("a".into()));
        let err = body.finish().expect_err("a mistake");
        assert!(err.status == 400 && err.text.ends_with("\"TTTL\""), "{err}");
    }

    #[test]
    fn null_is_as_good_as_absent() {
        let mut body = fields(r#"{"Tags":null,"Port":null}"#);
        assert_eq!(body.texts("Tags"), Ok(vec![]));
        assert_eq!(body.number("Port", 65_535), Ok(None));
    }

    #[test]
    fn wrong_types_and_malformed_bodies_are_rejected() {
        let err = fields(r#"{"Name":5}"#).text("Name").expect_err("no text");
        assert_eq!(
            (err.status, err.text.as_str()),
            (400, "Name must be a text, and is a number")
        );
        assert!(fields(r#"{"Port":70000}"#).number("Port", 65_535).is_err());
        assert!(fields(r#"{"Port":-1}"#).number("Port", 65_535).is_err());
        assert!(Fields::parse(b"[1]").is_err());
        assert!(Fields::parse(b"{").is_err());
        assert!(Fields::parse(&b"[".repeat(100_000)).is_err());
    }
}
