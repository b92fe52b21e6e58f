//! [`Name`]: a short name inside a key, without an allocation, that a shell takes without quotes.

use crate::digest::Digest;
use std::fmt::{self, Write};
use std::hash::Hasher;

const MAX_LEN: usize = 24;
/// The number of characters of a longer name that stay readable. A hash follows them, and distinguishes the name from
/// others.
const PREFIX_LEN: usize = 16;

/// What a handler runs for, unless it is a message: a timer's name, `client0`, `boot`.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct Name([u8; MAX_LEN]);

impl Name {
    /// No name.
    pub const NONE: Name = Name([0; MAX_LEN]);

    /// True if there is none.
    pub fn is_none(self) -> bool {
        self == Name::NONE
    }

    /// Letters, digits and `-` stay; everything else between them becomes one dot. Of a long text the beginning is kept,
    /// with a hash of the whole text.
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

    /// Reads what [`Name`] shows.
    pub fn parse(text: &str) -> Option<Self> {
        let name = Name::of(text);
        (!text.is_empty() && name.to_string() == text).then_some(name)
    }

    fn from_sanitized(text: &str) -> Self {
        let mut name = Name::NONE;
        name.0[..text.len()].copy_from_slice(text.as_bytes());
        name
    }

    /// The number that represents the name in a draw; 0 if there is no name.
    pub(crate) fn number(self) -> u32 {
        if self.is_none() {
            return 0;
        }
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
    fn a_name_is_short_and_reads_back() {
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
