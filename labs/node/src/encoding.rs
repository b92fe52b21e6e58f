//! Turns values into bytes and back, in the format of messages and saved values.
//!
//! That's [postcard's format](https://docs.rs/postcard). The labs' provided code calls these
//! functions instead of that crate, because learners and students keep their copies of that code,
//! which have to compile with the crate's next version too.

use postcard::{DeserializerError, SerializerError, UnexpectedEnd};
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::any::type_name;
use std::fmt;

/// Returns the bytes of `value`. They don't include field names, a length or a checksum.
///
/// # Panics
///
/// Panics if the format doesn't support the type.
#[track_caller]
pub fn encode<T: Serialize + ?Sized>(value: &T) -> Vec<u8> {
    match postcard::to_vec(value) {
        Ok(bytes) => bytes,
        Err(err) => panic!(
            "postcard can't encode a `{}`, because {}. Look for `#[serde(flatten)]`",
            type_name::<T>(),
            Error::from(err)
        ),
    }
}

/// Appends the bytes of `value` to `bytes`. After an error, `bytes` may end with a part of them.
pub fn encode_into<T: Serialize + ?Sized>(value: &T, bytes: &mut Vec<u8>) -> Result<(), Error> {
    Ok(postcard::to_extend(value, bytes)?)
}

/// Decodes bytes that are exactly one `T`.
pub fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, Error> {
    match decode_prefix(bytes)? {
        (value, []) => Ok(value),
        // A file of zeros starts with a valid value of many types.
        (_, rest) => Err(Error::Remainder(rest.len())),
    }
}

/// Decodes the `T` at the start of `bytes`, and returns it with the remaining bytes.
pub fn decode_prefix<T: DeserializeOwned>(bytes: &[u8]) -> Result<(T, &[u8]), Error> {
    Ok(postcard::take_from_bytes(bytes)?)
}

/// The reason why a value can't be encoded or decoded. Its `Display` is a clause that can follow
/// "because". postcard's own errors only print a name, such as `Pop`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Error {
    /// The type has a list or a map that doesn't know its length, as with `#[serde(flatten)]`.
    UnknownLength,
    /// The type needs a self-describing format, as with `#[serde(untagged)]`.
    NeedsNames,
    /// The bytes end in the middle of the value.
    Truncated,
    /// This many bytes are left over after the value.
    Remainder(usize),
    /// Some part isn't a value of its type, such as a `bool` that's 2 or an unknown variant.
    Invalid,
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Error::UnknownLength => f.write_str("a list or a map doesn't know its length"),
            Error::NeedsNames => f.write_str("the format doesn't store field or type names"),
            Error::Truncated => f.write_str("the bytes end in the middle of the value"),
            Error::Remainder(count) => write!(f, "{count} bytes are left over after the value"),
            Error::Invalid => f.write_str("a part of the value isn't valid for its type"),
        }
    }
}

impl std::error::Error for Error {}

impl From<SerializerError<!, !>> for Error {
    fn from(err: SerializerError<!, !>) -> Error {
        match err {
            SerializerError::SeqLengthUnknown => Error::UnknownLength,
            _ => Error::Invalid,
        }
    }
}

impl From<DeserializerError<UnexpectedEnd, !>> for Error {
    fn from(err: DeserializerError<UnexpectedEnd, !>) -> Error {
        match err {
            DeserializerError::UnsupportedDeserAny
            | DeserializerError::UnsupportedDeserIdent
            | DeserializerError::UnsupportedDeserIgnoredAny => Error::NeedsNames,
            DeserializerError::Decode(postcard::DecodeError::Pop(_)) => Error::Truncated,
            _ => Error::Invalid,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_error_says_what_is_wrong_with_the_bytes() {
        let reason = |bytes| decode::<(u8, bool)>(bytes).unwrap_err().to_string();
        assert_eq!(reason(&[7]), "the bytes end in the middle of the value");
        assert_eq!(
            reason(&[7, 2]),
            "a part of the value isn't valid for its type"
        );
        assert_eq!(
            reason(&[7, 1, 0, 0]),
            "2 bytes are left over after the value"
        );
    }
}
