//! Encodes and decodes saved values with postcard, and explains failures in terms that help a
//! learner fix their type.

use serde::Serialize;
use serde::de::DeserializeOwned;

#[track_caller]
pub(super) fn encode<T: Serialize>(value: &T) -> Vec<u8> {
    match postcard::to_stdvec(value) {
        Ok(bytes) => bytes,
        Err(err) => panic!(
            "postcard can't save a `{}` ({err}). Look for `#[serde(flatten)]`",
            std::any::type_name::<T>()
        ),
    }
}

/// The reason why some bytes can't be decoded as the requested type.
pub(super) enum Unreadable {
    /// The type needs a self-describing format, which postcard isn't.
    Unsupported,
    /// This many bytes are left over after the value.
    Remainder(usize),
    Mismatch(postcard::Error),
}

pub(super) fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, Unreadable> {
    match postcard::take_from_bytes(bytes) {
        Ok((value, [])) => Ok(value),
        // postcard would ignore trailing bytes. We don't, because a file of zeros starts with a
        // valid value of many types.
        Ok((_, rest)) => Err(Unreadable::Remainder(rest.len())),
        Err(postcard::Error::WontImplement) => Err(Unreadable::Unsupported),
        Err(err) => Err(Unreadable::Mismatch(err)),
    }
}

impl Unreadable {
    pub(super) fn explain(&self, file: &str, type_name: &str) -> String {
        let cause = match self {
            Unreadable::Unsupported => format!("file {file:?} doesn't store field or type names"),
            Unreadable::Remainder(count) => {
                format!("{count} bytes are left over after the value in file {file:?}")
            }
            Unreadable::Mismatch(err) => format!("file {file:?} doesn't decode ({err})"),
        };
        format!("postcard can't read a `{type_name}`, because {cause}")
    }

    /// Suggests a fix, assuming that the file isn't corrupt.
    pub(super) fn advice(&self) -> &'static str {
        match self {
            Unreadable::Unsupported => {
                "Remove `untagged` or `tag` from `#[serde(..)]`, and don't save a JSON `Value`"
            }
            _ => {
                "Read the same type that `save` or `append_record` wrote, and don't use \
                 `skip_serializing_if`"
            }
        }
    }
}
