//! A JSON response body whose lists are built while they're being written.
//!
//! A `serde_json::Value` takes about ten times as much memory as its text, so we only build one
//! element of a list at a time.

use crate::consul::filter::Filter;
use serde::{Serialize, Serializer};
use serde_json::Value;
use serde_json::ser::PrettyFormatter;
use std::cell::RefCell;

/// An iterator in a `RefCell`, because `Serialize` has to consume it through `&self`.
type Lazy<'a, T> = RefCell<Box<dyn Iterator<Item = T> + 'a>>;

/// A JSON value that can only be serialized once.
pub(super) enum Json<'a> {
    Value(Value),
    List(Lazy<'a, Value>),
    Object(Lazy<'a, (&'a str, Json<'a>)>),
}

impl<'a> Json<'a> {
    /// Creates an array of the `elements` that pass the filter.
    pub fn list(elements: impl Iterator<Item = Value> + 'a, filter: Option<&'a Filter>) -> Self {
        let matching = elements.filter(move |value| passes(value, filter));
        Json::List(RefCell::new(Box::new(matching)))
    }

    /// Creates an object of the `elements` that pass the filter, keyed by their IDs.
    pub fn by_id(
        elements: impl Iterator<Item = (&'a str, Value)> + 'a,
        filter: Option<&'a Filter>,
    ) -> Self {
        let matching = elements.filter(move |(_, value)| passes(value, filter));
        Json::object(matching.map(|(id, value)| (id, Json::Value(value))))
    }

    pub fn object(fields: impl Iterator<Item = (&'a str, Json<'a>)> + 'a) -> Self {
        Json::Object(RefCell::new(Box::new(fields)))
    }

    /// Serializes the value. With `pretty`, each value gets its own line.
    pub fn into_text(self, pretty: bool) -> serde_json::Result<Vec<u8>> {
        if !pretty {
            return serde_json::to_vec(&self);
        }

        let mut text = Vec::new();
        let formatter = PrettyFormatter::with_indent(b"    ");
        let mut serializer = serde_json::Serializer::with_formatter(&mut text, formatter);
        self.serialize(&mut serializer)?;
        text.push(b'\n');
        Ok(text)
    }
}

fn passes(value: &Value, filter: Option<&Filter>) -> bool {
    filter.is_none_or(|filter| filter.keeps(value))
}

impl Serialize for Json<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self {
            Json::Value(value) => value.serialize(serializer),
            Json::List(elements) => serializer.collect_seq(&mut *elements.borrow_mut()),
            Json::Object(fields) => serializer.collect_map(&mut *fields.borrow_mut()),
        }
    }
}
