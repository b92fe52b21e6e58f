//! Reads and writes the fields of a message's body.
//!
//! Integers are big-endian, and strings end with a zero byte. A SQL value starts with a 4-byte
//! length, and a list starts with a 2-byte count.

use super::{Format, WireError};
use bytes::{BufMut, BytesMut};

/// The length that stands for SQL's `null`. It's -1 on the wire.
const NULL_LENGTH: u32 = u32::MAX;

/// A cursor that holds the unread part of a body.
pub(super) struct Fields<'a>(pub &'a [u8]);

impl<'a> Fields<'a> {
    fn take(&mut self, length: usize) -> Result<&'a [u8], WireError> {
        let (taken, rest) = self
            .0
            .split_at_checked(length)
            .ok_or(WireError::Malformed("a message ends too early"))?;
        self.0 = rest;
        Ok(taken)
    }

    fn array<const N: usize>(&mut self) -> Result<[u8; N], WireError> {
        let mut array = [0; N];
        array.copy_from_slice(self.take(N)?);
        Ok(array)
    }

    pub fn u8(&mut self) -> Result<u8, WireError> {
        Ok(self.array::<1>()?[0])
    }

    pub fn u16(&mut self) -> Result<u16, WireError> {
        Ok(u16::from_be_bytes(self.array()?))
    }

    pub fn u32(&mut self) -> Result<u32, WireError> {
        Ok(u32::from_be_bytes(self.array()?))
    }

    pub fn string(&mut self) -> Result<&'a str, WireError> {
        let end = self
            .0
            .iter()
            .position(|byte| *byte == 0)
            .ok_or(WireError::Malformed("a text in a message has no end"))?;
        let text = self.take(end + 1)?;
        std::str::from_utf8(&text[..end]).map_err(|_| WireError::NotUtf8)
    }

    pub fn format(&mut self) -> Result<Format, WireError> {
        match self.u16()? {
            0 => Ok(Format::Text),
            1 => Ok(Format::Binary),
            _ => Err(WireError::Malformed(
                "a format is neither 0 (text) nor 1 (binary)",
            )),
        }
    }

    /// Reads a SQL value, or `None` for `null`.
    pub fn value(&mut self) -> Result<Option<&'a [u8]>, WireError> {
        match self.u32()? {
            NULL_LENGTH => Ok(None),
            length => self.take(length as usize).map(Some),
        }
    }

    pub fn list<T>(
        &mut self,
        mut read_item: impl FnMut(&mut Self) -> Result<T, WireError>,
    ) -> Result<Vec<T>, WireError> {
        let count = self.u16()?;
        (0..count).map(|_| read_item(self)).collect()
    }

    /// Fails if any bytes are left.
    pub fn expect_end(self) -> Result<(), WireError> {
        match self.0 {
            [] => Ok(()),
            _ => Err(WireError::Malformed("a message has bytes behind its end")),
        }
    }
}

/// Appends a complete message: its type byte, its length and its body.
pub(super) fn put_message(out: &mut BytesMut, kind: u8, write_body: impl FnOnce(&mut BytesMut)) {
    out.put_u8(kind);
    put_length_prefixed(out, write_body);
}

/// Appends a body with its length in front. The length includes its own four bytes.
pub(super) fn put_length_prefixed(out: &mut BytesMut, write_body: impl FnOnce(&mut BytesMut)) {
    let start = out.len();
    out.put_u32(0);
    write_body(out);
    let length = (out.len() - start) as u32;
    out[start..start + 4].copy_from_slice(&length.to_be_bytes());
}

/// Appends a string. Any zero bytes in it are dropped, because they would end it early.
pub(super) fn put_string(out: &mut BytesMut, text: &str) {
    out.extend(text.bytes().filter(|byte| *byte != 0));
    out.put_u8(0);
}

pub(super) fn put_format(out: &mut BytesMut, format: Format) {
    out.put_u16(match format {
        Format::Text => 0,
        Format::Binary => 1,
    });
}

pub(super) fn put_value(out: &mut BytesMut, value: Option<&[u8]>) {
    match value {
        None => out.put_u32(NULL_LENGTH),
        Some(value) => {
            out.put_u32(value.len() as u32);
            out.put_slice(value);
        }
    }
}

/// Appends a list, which must have at most 65,535 items.
pub(super) fn put_list<T>(
    out: &mut BytesMut,
    items: &[T],
    mut write_item: impl FnMut(&mut BytesMut, &T),
) {
    out.put_u16(items.len() as u16);
    for item in items {
        write_item(out, item);
    }
}
