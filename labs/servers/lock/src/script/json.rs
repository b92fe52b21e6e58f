//! The `cjson` library for scripts. Encoding is written by hand so that the output matches
//! lua-cjson's, while decoding uses `serde_json`.

use super::MAX_MEMORY;
use super::number::format_g;
use mlua::{Lua, MultiValue, Table, Value};
use serde::de::{DeserializeSeed, Deserializer, Error, MapAccess, SeqAccess, Visitor};
use std::fmt;

type CallResult = Result<Value, String>;

/// How deeply tables may be nested.
const MAX_DEPTH: usize = 128;
/// An array that goes beyond this index can't have more holes than elements.
const MAX_SPARSE_INDEX: f64 = 10.0;
const SIGNIFICANT_DIGITS: usize = 14;
const BACKSPACE: u8 = 0x08;
const FORM_FEED: u8 = 0x0c;

fn only_arg(name: &str, args: &MultiValue) -> CallResult {
    match args.len() {
        1 => Ok(args[0].clone()),
        _ => Err(format!("bad argument #1 to '{name}' (expected 1 argument)")),
    }
}

/// `cjson.encode(value)`
pub(super) fn encode(lua: &Lua, args: MultiValue) -> CallResult {
    let mut out = Vec::new();
    write_value(&only_arg("encode", &args)?, 0, &mut out)?;
    lua.create_string(out)
        .map(Value::String)
        .map_err(|err| err.to_string())
}

fn write_value(value: &Value, depth: usize, out: &mut Vec<u8>) -> Result<(), String> {
    // A table can be referenced many times, so its JSON can be far larger than its memory in Lua.
    if out.len() > MAX_MEMORY {
        return Err("not enough memory".into());
    }

    match value {
        Value::Nil => out.extend(b"null"),
        value if value.is_null() => out.extend(b"null"),
        Value::Boolean(flag) => out.extend(flag.to_string().bytes()),
        Value::Integer(n) => out.extend(format_number(*n as f64)?.bytes()),
        Value::Number(n) => out.extend(format_number(*n)?.bytes()),
        Value::String(text) => write_string(&text.as_bytes(), out),
        Value::Table(table) => return write_table(table, depth + 1, out),
        other => {
            let kind = other.type_name();
            return Err(format!("Cannot serialise {kind}: type not supported"));
        }
    }
    Ok(())
}

fn format_number(n: f64) -> Result<String, String> {
    if n.is_finite() {
        Ok(format_g(n, SIGNIFICANT_DIGITS))
    } else {
        Err("Cannot serialise number: must not be NaN or Inf".into())
    }
}

fn write_string(text: &[u8], out: &mut Vec<u8>) {
    out.push(b'"');
    for byte in text {
        match *byte {
            b'"' | b'\\' | b'/' => out.extend([b'\\', *byte]),
            BACKSPACE => out.extend(b"\\b"),
            b'\t' => out.extend(b"\\t"),
            b'\n' => out.extend(b"\\n"),
            FORM_FEED => out.extend(b"\\f"),
            b'\r' => out.extend(b"\\r"),
            _ if byte.is_ascii_control() => out.extend(format!("\\u{byte:04x}").bytes()),
            _ => out.push(*byte),
        }
    }
    out.push(b'"');
}

fn write_table(table: &Table, depth: usize, out: &mut Vec<u8>) -> Result<(), String> {
    if depth > MAX_DEPTH {
        return Err(format!("Cannot serialise, excessive nesting ({depth})"));
    }

    match array_length(table)? {
        Some(length) => write_array(table, length, depth, out),
        None => write_object(table, depth, out),
    }
}

fn write_array(table: &Table, length: i64, depth: usize, out: &mut Vec<u8>) -> Result<(), String> {
    out.push(b'[');
    for index in 1..=length {
        if index > 1 {
            out.push(b',');
        }
        let value = table.raw_get(index).unwrap_or(Value::Nil);
        write_value(&value, depth, out)?;
    }
    out.push(b']');
    Ok(())
}

fn write_object(table: &Table, depth: usize, out: &mut Vec<u8>) -> Result<(), String> {
    out.push(b'{');
    for (index, pair) in table.pairs::<Value, Value>().enumerate() {
        let (key, value) = pair.map_err(|err| err.to_string())?;
        if index > 0 {
            out.push(b',');
        }
        match key {
            Value::String(text) => write_string(&text.as_bytes(), out),
            Value::Integer(n) => write_string(n.to_string().as_bytes(), out),
            Value::Number(n) => write_string(format_number(n)?.as_bytes(), out),
            other => {
                let kind = other.type_name();
                return Err(format!(
                    "Cannot serialise {kind}: table key must be a number or string"
                ));
            }
        }
        out.push(b':');
        write_value(&value, depth, out)?;
    }
    out.push(b'}');
    Ok(())
}

/// Returns the highest index if all of the table's keys are positive integers. Otherwise, or if the
/// table is empty, returns `None`, and the table is encoded as an object.
fn array_length(table: &Table) -> Result<Option<i64>, String> {
    let mut max_index = 0.0_f64;
    let mut count = 0.0;
    for pair in table.pairs::<Value, Value>() {
        let (key, _) = pair.map_err(|err| err.to_string())?;
        let index = match key {
            Value::Integer(n) => Some(n as f64),
            Value::Number(n) => Some(n),
            _ => None,
        };
        let Some(index) = index.filter(|n| *n >= 1.0 && n.fract() == 0.0) else {
            return Ok(None);
        };
        max_index = max_index.max(index);
        count += 1.0;
    }

    if max_index > 2.0 * count && max_index > MAX_SPARSE_INDEX {
        return Err("Cannot serialise table: excessively sparse array".into());
    }
    Ok((count > 0.0).then_some(max_index as i64))
}

/// `cjson.decode(text)`
pub(super) fn decode(lua: &Lua, args: MultiValue) -> CallResult {
    let value = only_arg("decode", &args)?;
    let Some(text) = lua.coerce_string(value.clone()).ok().flatten() else {
        let got = value.type_name();
        return Err(format!(
            "bad argument #1 to 'decode' (string expected, got {got})"
        ));
    };

    let text = text.as_bytes();
    let mut json = serde_json::Deserializer::from_slice(&text);
    ToLua(lua)
        .deserialize(&mut json)
        .and_then(|value| json.end().map(|()| value))
        .map_err(|err| err.to_string())
}

/// Builds Lua values straight from the text, so that they count against the script's memory. A
/// `serde_json::Value` in between wouldn't, and it can be 80 times as large as the text.
#[derive(Clone, Copy)]
struct ToLua<'l>(&'l Lua);

impl<'de> DeserializeSeed<'de> for ToLua<'_> {
    type Value = Value;

    fn deserialize<D: Deserializer<'de>>(self, json: D) -> Result<Value, D::Error> {
        json.deserialize_any(self)
    }
}

impl<'de> Visitor<'de> for ToLua<'_> {
    type Value = Value;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("JSON")
    }

    fn visit_unit<E>(self) -> Result<Value, E> {
        Ok(Value::NULL)
    }

    fn visit_bool<E>(self, flag: bool) -> Result<Value, E> {
        Ok(Value::Boolean(flag))
    }

    fn visit_i64<E>(self, n: i64) -> Result<Value, E> {
        Ok(Value::Number(n as f64))
    }

    fn visit_u64<E>(self, n: u64) -> Result<Value, E> {
        Ok(Value::Number(n as f64))
    }

    fn visit_f64<E>(self, n: f64) -> Result<Value, E> {
        Ok(Value::Number(n))
    }

    fn visit_str<E: Error>(self, text: &str) -> Result<Value, E> {
        self.0
            .create_string(text)
            .map(Value::String)
            .map_err(E::custom)
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<Value, A::Error> {
        let table = self.0.create_table().map_err(Error::custom)?;
        while let Some(item) = items.next_element_seed(self)? {
            table.raw_push(item).map_err(Error::custom)?;
        }
        Ok(Value::Table(table))
    }

    fn visit_map<A: MapAccess<'de>>(self, mut fields: A) -> Result<Value, A::Error> {
        let table = self.0.create_table().map_err(Error::custom)?;
        while let Some((name, value)) = fields.next_entry_seed(self, self)? {
            table.raw_set(name, value).map_err(Error::custom)?;
        }
        Ok(Value::Table(table))
    }
}
