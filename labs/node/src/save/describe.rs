//! Formats a saved value for a replay, in the style of `Debug`: `Vote { term: 3, to: Some(n2) }`.
//!
//! This has to go through `Serialize`, because a saved value doesn't have to implement `Debug`.
//! JSON wouldn't work either, since it can't represent a map with tuples as keys.

use serde::ser::{self, Serialize};
use std::fmt::{Debug, Error};

pub(super) fn describe(value: &impl Serialize) -> String {
    let mut printer = Printer::default();
    match value.serialize(&mut printer) {
        Ok(()) => printer.out,
        Err(_) => "(its `Serialize` has failed)".into(),
    }
}

#[derive(Default)]
struct Printer {
    out: String,
    /// The stack of open brackets. Each entry is the closing text, and whether an item was written.
    open: Vec<(&'static str, bool)>,
}

impl Printer {
    fn write(&mut self, write: &str) -> Result<(), Error> {
        self.out.push_str(write);
        Ok(())
    }

    fn plain(&mut self, value: &dyn Debug) -> Result<(), Error> {
        self.write(&format!("{value:?}"))
    }

    fn begin(&mut self, name: &str, [open, close]: [&'static str; 2]) -> Result<&mut Self, Error> {
        self.out.extend([name, open]);
        self.open.push((close, false));
        Ok(self)
    }

    /// Writes what goes before an item: a comma if needed, and `field: ` unless `field` is empty.
    fn item(&mut self, field: &str) -> &mut Self {
        if let Some((_, has_items)) = self.open.last_mut()
            && std::mem::replace(has_items, true)
        {
            self.out.push_str(", ");
        }
        if !field.is_empty() {
            self.out.extend([field, ": "]);
        }
        self
    }

    fn close(&mut self) -> Result<(), Error> {
        let (close, _) = self.open.pop().ok_or(Error)?;
        self.write(close)
    }

    /// Writes `name(value)`, for a newtype or a `Some`.
    fn wrapped<T: Serialize + ?Sized>(&mut self, name: &str, value: &T) -> Result<(), Error> {
        if name == "Addr" {
            // Match the `Debug` of `Addr`, which prints `n2` instead of `Addr(2)`.
            self.begin("", ["n", ""])?;
        } else {
            self.begin(name, TUPLE)?;
        }
        value.serialize(&mut *self)?;
        self.close()
    }
}

const TUPLE: [&str; 2] = ["(", ")"];
const FIELDS: [&str; 2] = [" { ", " }"];
type Name = &'static str;

/// Defines `Serializer` methods from lines like `name(arguments) => body`. They return
/// `Result<$ok, Error>`, and the bodies call `self` by the name `$printer`.
macro_rules! methods {
    ($printer:ident -> $ok:ty; $($method:ident($($argument:tt: $type:ty),*) => $body:expr,)*) => {
        $(fn $method(self, $($argument: $type),*) -> Result<$ok, Error> {
            let $printer = self;
            $body
        })*
    };
}

/// Defines the `Serializer` methods for primitives, which are printed with `Debug`.
macro_rules! plain {
    ($($method:ident: $type:ty),*) => {
        methods! { printer -> (); $($method(value: $type) => printer.plain(&value),)* }
    };
}

impl ser::Serializer for &mut Printer {
    type Ok = ();
    type Error = Error;
    type SerializeSeq = Self;
    type SerializeTuple = Self;
    type SerializeTupleStruct = Self;
    type SerializeTupleVariant = Self;
    type SerializeMap = Self;
    type SerializeStruct = Self;
    type SerializeStructVariant = Self;

    plain! {
        serialize_bool: bool, serialize_char: char, serialize_str: &str, serialize_bytes: &[u8],
        serialize_i8: i8, serialize_i16: i16, serialize_i32: i32, serialize_i64: i64,
        serialize_u8: u8, serialize_u16: u16, serialize_u32: u32, serialize_u64: u64,
        serialize_i128: i128, serialize_u128: u128, serialize_f32: f32, serialize_f64: f64
    }

    methods! { printer -> ();
        serialize_none() => printer.write("None"),
        serialize_unit() => printer.write("()"),
        serialize_unit_struct(name: Name) => printer.write(name),
        serialize_unit_variant(_: Name, _: u32, name: Name) => printer.write(name),
    }

    methods! { printer -> Self;
        serialize_seq(_: Option<usize>) => printer.begin("", ["[", "]"]),
        serialize_map(_: Option<usize>) => printer.begin("", ["{", "}"]),
        serialize_tuple(_: usize) => printer.begin("", TUPLE),
        serialize_tuple_struct(name: Name, _: usize) => printer.begin(name, TUPLE),
        serialize_tuple_variant(_: Name, _: u32, name: Name, _: usize) =>
            printer.begin(name, TUPLE),
        serialize_struct(name: Name, _: usize) => printer.begin(name, FIELDS),
        serialize_struct_variant(_: Name, _: u32, name: Name, _: usize) =>
            printer.begin(name, FIELDS),
    }

    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> Result<(), Error> {
        self.wrapped("Some", value)
    }

    fn serialize_newtype_struct<T: Serialize + ?Sized>(
        self,
        name: Name,
        value: &T,
    ) -> Result<(), Error> {
        self.wrapped(name, value)
    }

    fn serialize_newtype_variant<T: Serialize + ?Sized>(
        self,
        _: Name,
        _: u32,
        name: Name,
        value: &T,
    ) -> Result<(), Error> {
        self.wrapped(name, value)
    }
}

/// Implements serde's traits for sequences and structs. Only the latter pass a field name.
macro_rules! compounds {
    ($($trait:ident: $method:ident($($field:ident)?),)*) => {
        $(impl ser::$trait for &mut Printer {
            type Ok = ();
            type Error = Error;

            fn $method<T: Serialize + ?Sized>(
                &mut self,
                $($field: Name,)?
                value: &T,
            ) -> Result<(), Error> {
                // The array's first item is the field's name if there is one, and otherwise "".
                value.serialize(self.item([$($field,)? ""][0]))
            }

            fn end(self) -> Result<(), Error> {
                self.close()
            }
        })*
    };
}

compounds! {
    SerializeSeq: serialize_element(),
    SerializeTuple: serialize_element(),
    SerializeTupleStruct: serialize_field(),
    SerializeTupleVariant: serialize_field(),
    SerializeStruct: serialize_field(field),
    SerializeStructVariant: serialize_field(field),
}

impl ser::SerializeMap for &mut Printer {
    type Ok = ();
    type Error = Error;

    fn serialize_key<T: Serialize + ?Sized>(&mut self, key: &T) -> Result<(), Error> {
        key.serialize(self.item(""))?;
        self.write(": ")
    }

    fn serialize_value<T: Serialize + ?Sized>(&mut self, value: &T) -> Result<(), Error> {
        value.serialize(&mut **self)
    }

    fn end(self) -> Result<(), Error> {
        self.close()
    }
}

#[cfg(test)]
mod tests {
    use crate::Addr;
    use std::collections::BTreeMap;

    #[derive(Debug, serde::Serialize)]
    enum Phase {
        Idle,
        Voted(Addr),
        Both(u8, char),
        Led { term: i64, log: Vec<String> },
    }

    #[test]
    fn a_value_reads_as_its_debug_text() {
        let log = vec!["a \"b\"".to_string(), String::new()];
        let phases = [
            Phase::Idle,
            Phase::Voted(Addr(2)),
            Phase::Both(1, '}'),
            Phase::Led { term: -3, log },
        ];
        let value: BTreeMap<_, _> = (0..)
            .zip(phases)
            .map(|(n, phase)| ((Addr(n), true), Some(phase)))
            .collect();
        assert_eq!(super::describe(&value), format!("{value:?}"));
    }
}
