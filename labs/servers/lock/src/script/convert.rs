//! Converts between Lua values and RESP by Redis's rules: a script's arguments become a command,
//! the command's reply becomes a Lua value, and the script's result becomes the client's reply.

use super::MAX_MEMORY;
use super::number::format_g;
use crate::wire::{Frame, Pipeline, Protocol};
use mlua::{Lua, Table, Value};
use std::cell::Cell;

/// How deeply tables may be nested in a script's result.
const MAX_DEPTH: usize = 16;
/// The limit on a script's reply, counting its strings plus an overhead for each element.
const MAX_REPLY_BYTES: usize = 1 << 20;
const ELEMENT_OVERHEAD_BYTES: usize = 16;
/// The number of significant digits that's enough to represent any `f64`.
const F64_DIGITS: usize = 17;

/// Builds a command from the arguments of `redis.call`.
pub(super) fn command(args: &[Value]) -> Result<Pipeline, Frame> {
    let type_error =
        || Frame::error("ERR Lua redis lib command arguments must be strings or integers");
    let mut bytes = Vec::with_capacity(args.len());
    let mut size = 0;
    for arg in args {
        // Lua stores a string once, however often a script passes it, but we make a copy each time.
        size += arg.as_string().map_or(0, |text| text.as_bytes().len());
        if size > MAX_MEMORY {
            return Err(Frame::error(format!(
                "ERR a script's command has at most {MAX_MEMORY} bytes"
            )));
        }
        bytes.push(match arg {
            Value::String(text) => text.as_bytes().to_vec(),
            Value::Integer(n) => n.to_string().into_bytes(),
            Value::Number(n) => format_g(*n, F64_DIGITS).into_bytes(),
            _ => return Err(type_error()),
        });
    }
    Ok(Pipeline::of(bytes))
}

/// Converts a command's reply to a Lua value. A status becomes `{ok = …}` and an error `{err = …}`.
/// A null becomes `false`, or `nil` after `redis.setresp(3)`.
pub(super) fn to_lua(lua: &Lua, frame: Frame, script_protocol: Protocol) -> mlua::Result<Value> {
    let table = |field: &str, value: Value| -> mlua::Result<Value> {
        let table = lua.create_table()?;
        table.raw_set(field, value)?;
        Ok(Value::Table(table))
    };
    let string = |text: &[u8]| lua.create_string(text).map(Value::String);
    let is_resp3 = script_protocol == Protocol::Resp3;

    match frame {
        Frame::Simple(text) => table("ok", string(&text)?),
        Frame::Error(text) => table("err", string(&text)?),
        Frame::Integer(n) => Ok(Value::Number(n as f64)),
        Frame::Boolean(flag) => Ok(Value::Number(f64::from(u8::from(flag)))),
        Frame::Null if is_resp3 => Ok(Value::Nil),
        Frame::Null => Ok(Value::Boolean(false)),
        Frame::Bulk(text) | Frame::Double(text) | Frame::BigNumber(text) => string(&text),
        // Skip the format prefix, such as `txt:`.
        Frame::Verbatim(text) => string(text.get(4..).unwrap_or(&text)),
        Frame::Array(items) | Frame::Set(items) | Frame::Push(items) => {
            let items: mlua::Result<Vec<_>> = items
                .into_iter()
                .map(|item| to_lua(lua, item, script_protocol))
                .collect();
            Ok(Value::Table(lua.create_sequence_from(items?)?))
        }
        Frame::Map(pairs) => {
            let flat = pairs
                .into_iter()
                .flat_map(|(key, value)| [key, value])
                .collect();
            to_lua(lua, Frame::Array(flat), script_protocol)
        }
    }
}

/// Converts a script's result to a reply, within the limits on depth and size.
pub(super) struct ReplyBuilder {
    /// True if both the script and the client use RESP3, which has a boolean type.
    has_booleans: bool,
    /// How much the reply may still grow. 0 means that it exceeded one of the limits.
    bytes_left: Cell<usize>,
}

impl ReplyBuilder {
    pub fn new(script_protocol: Protocol, client_protocol: Protocol) -> ReplyBuilder {
        ReplyBuilder {
            has_booleans: script_protocol == Protocol::Resp3 && client_protocol == Protocol::Resp3,
            bytes_left: Cell::new(MAX_REPLY_BYTES),
        }
    }

    pub fn reply(&self, value: &Value) -> Frame {
        let frame = self.frame(value, 0);
        match self.bytes_left.get() {
            0 => Frame::error("ERR the script's reply is too deep or too long"),
            _ => frame,
        }
    }

    /// Counts `size` more bytes. Returns false if the reply has become too long.
    fn charge(&self, size: usize) -> bool {
        self.bytes_left
            .set(self.bytes_left.get().saturating_sub(size));
        self.bytes_left.get() > 0
    }

    fn frame(&self, value: &Value, depth: usize) -> Frame {
        let size = match value {
            Value::String(text) => ELEMENT_OVERHEAD_BYTES + text.as_bytes().len(),
            _ => ELEMENT_OVERHEAD_BYTES,
        };
        if depth > MAX_DEPTH || !self.charge(size) {
            self.bytes_left.set(0);
            return Frame::Null;
        }

        match value {
            Value::Boolean(flag) if self.has_booleans => Frame::Boolean(*flag),
            Value::Boolean(true) => Frame::Integer(1),
            Value::Integer(n) => Frame::Integer(*n),
            Value::Number(n) => Frame::Integer(truncate_to_i64(*n)),
            Value::String(text) => Frame::bulk(text.as_bytes()),
            Value::Table(table) => self.table(table, depth),
            _ => Frame::Null,
        }
    }

    /// Converts a table. A special field such as `err` or `map` selects the reply's type. Any other
    /// table is an array that ends at its first `nil`.
    fn table(&self, table: &Table, depth: usize) -> Frame {
        let field = |name: &str| table.raw_get(name).unwrap_or(Value::Nil);
        let text = |name: &str| match field(name) {
            Value::String(text) if self.charge(text.as_bytes().len()) => {
                Some(text.as_bytes().to_vec())
            }
            _ => None,
        };

        if let Some(error) = text("err") {
            return Frame::Error(error);
        }
        if let Some(status) = text("ok") {
            return Frame::Simple(status);
        }
        match field("double") {
            Value::Number(n) => return Frame::Double(format_g(n, F64_DIGITS).into_bytes()),
            Value::Integer(n) => return Frame::Double(n.to_string().into_bytes()),
            _ => {}
        }
        if let Value::Table(map) = field("map") {
            return Frame::Map(self.pairs(&map, depth));
        }
        if let Value::Table(set) = field("set") {
            let members = self.pairs(&set, depth).into_iter();
            return Frame::Set(members.map(|(member, _)| member).collect());
        }
        if let Some(digits) = text("big_number") {
            return Frame::BigNumber(digits);
        }
        if let Value::Table(parts) = field("verbatim_string")
            && let (Ok(kind), Ok(text)) =
                (parts.get::<String>("format"), parts.get::<String>("string"))
            && self.charge(text.len())
        {
            return Frame::Verbatim(format!("{kind:3.3}:{text}").into_bytes());
        }

        let mut items = Vec::new();
        for index in 1.. {
            match table.raw_get(index) {
                Ok(Value::Nil) | Err(_) => break,
                Ok(_) if self.bytes_left.get() == 0 => break,
                Ok(value) => items.push(self.frame(&value, depth + 1)),
            }
        }
        Frame::Array(items)
    }

    fn pairs(&self, table: &Table, depth: usize) -> Vec<(Frame, Frame)> {
        let frame = |value: &Value| self.frame(value, depth + 1);
        table
            .pairs::<Value, Value>()
            .filter_map(Result::ok)
            .take_while(|_| self.bytes_left.get() > 0)
            .map(|(key, value)| (frame(&key), frame(&value)))
            .collect()
    }
}

/// Drops the fraction. As in Redis, a number that's out of range becomes `i64::MIN`.
fn truncate_to_i64(n: f64) -> i64 {
    let end = i64::MAX as f64;
    if (-end..end).contains(&n) {
        n as i64
    } else {
        i64::MIN
    }
}
