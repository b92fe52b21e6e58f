//! Short names inside fault keys. A name doesn't allocate, and can be passed to a shell without
//! quotes.

use crate::digest::Digest;
use std::fmt::{self, Write};
use std::hash::Hasher;

const MAX_LEN: usize = 24;
/// How many characters of a name that's too long stay readable. A hash replaces the rest.
const PREFIX_LEN: usize = 16;

/// The textual part of a fault key. It usually identifies a handler's input other than a message: a
/// timer, a client such as `client0`, or `boot`. A search also stores its tags here.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct Name([u8; MAX_LEN]);

impl Name {
    /// The empty name.
    pub const NONE: Name = Name([0; MAX_LEN]);

    /// Returns whether this is [`Name::NONE`].
    pub fn is_none(self) -> bool {
        self == Name::NONE
    }

    /// Converts any text to a name. For example, `Retry { id: 3 }` becomes `Retry.id.3`.
    ///
    /// ASCII letters, digits and `-` are kept, and each run of other characters between them
    /// becomes a dot. If the result is too long, its end is replaced with a hash.
    pub fn of(text: &str) -> Self {
        let mut name = String::new();
        for ch in text.chars() {
            if ch.is_ascii_alphanumeric() || ch == '-' {
                name.push(ch);
            } else if !name.ends_with('.') {
                name.push('.');
            }
        }

        let name = name.trim_matches('.');
        if name.len() <= MAX_LEN {
            return Name::from_sanitized(name);
        }
        let number = hash(name.as_bytes()) & 0xff_ffff;
        Name::from_sanitized(&format!("{}-{number:06x}", &name[..PREFIX_LEN]))
    }

    /// Parses the output of `Display`. Returns `None` for any other text.
    pub fn parse(text: &str) -> Option<Self> {
        let name = Name::of(text);
        (!text.is_empty() && name.to_string() == text).then_some(name)
    }

    fn from_sanitized(text: &str) -> Self {
        let mut name = Name::NONE;
        name.0[..text.len()].copy_from_slice(text.as_bytes());
        name
    }

    /// Returns the number that represents the name in a draw, or 0 if there is no name.
    pub(crate) fn number(self) -> u32 {
        if self.is_none() {
            return 0;
        }
        // The top bit keeps this apart from 0 and from addresses.
        1 << 31 | (hash(&self.0) >> 33) as u32
    }
}

fn hash(bytes: &[u8]) -> u64 {
    let mut digest = Digest::default();
    digest.write(bytes);
    digest.value()
}

impl fmt::Display for Name {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0
            .iter()
            .take_while(|byte| **byte != 0)
            .try_for_each(|&byte| f.write_char(byte.into()))
    }
}

impl fmt::Debug for Name {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?}", self.to_string())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_sanitized_and_round_trip_through_text() {
        assert_eq!(
            Name::of("Retry { id: 3, to: n2 }").to_string(),
            "Retry.id.3.to.n2"
        );
        assert_eq!(Name::of("Offset(-4)").to_string(), "Offset.-4");
        let long = |n: u32| Name::of(&format!("Heartbeat {{ shard: 12, replica: {n} }}"));
        assert_ne!(long(1), long(2));
        for name in [Name::of("Election"), long(1), Name::of("a.b")] {
            assert_eq!(Name::parse(&name.to_string()), Some(name));
        }
        for bad in ["", "a b", ".a", "a..b", "a#1"] {
            assert_eq!(Name::parse(bad), None, "{bad:?}");
        }
    }
}
