//! An instructor's secret key, from which the seeds for grading are derived.
//!
//! A report identifies the key by an ID that doesn't reveal it.

use lab_base::error::Error;
use lab_base::style;
use lab_core::exec::temporary::random_hex;
use lab_source::file_list::sha256;
use std::fs;
use std::path::Path;

const MIN_KEY_BYTES: usize = 8;
const ID_HEX_DIGITS: usize = 12;
const KEY_HEX_DIGITS: usize = 16;

pub struct SeedKey {
    id: String,
    value: Option<String>,
}

impl SeedKey {
    /// Selects the public seeds, which don't need a secret.
    pub fn public() -> SeedKey {
        SeedKey {
            id: "public".into(),
            value: None,
        }
    }

    /// Derives a key from any file that has at least 8 bytes after normalization.
    pub fn read(path: &Path) -> Result<SeedKey, Error> {
        let bytes = fs::read(path).map_err(Error::file("read", path))?;
        let content = normalize(&bytes);
        if content.len() < MIN_KEY_BYTES {
            return Err(Error::Usage(format!(
                "{} contains {}, but a seed key needs at least {MIN_KEY_BYTES} (ideally 32 random \
                 bytes)",
                path.display(),
                style::count(content.len(), "byte")
            )));
        }
        Ok(SeedKey::from_content(&content))
    }

    /// Returns a random key, and the contents of a file from which [`SeedKey::read`] derives it.
    pub fn generate() -> (SeedKey, String) {
        let content = random_hex() + &random_hex();
        (SeedKey::from_content(content.as_bytes()), content + "\n")
    }

    fn from_content(content: &[u8]) -> SeedKey {
        // The hashes are separate, so that nobody can derive the key from the ID.
        SeedKey {
            id: digest(b"id", content)[..ID_HEX_DIGITS].to_string(),
            value: Some(digest(b"key", content)[..KEY_HEX_DIGITS].to_string()),
        }
    }

    pub fn id(&self) -> &str {
        &self.id
    }

    /// Returns the 16 hex digits for `LAB_SEED_KEY`, or `None` for the public seeds.
    pub fn value(&self) -> Option<&str> {
        self.value.as_deref()
    }
}

/// Trims whitespace from both ends. For text, it also undoes what editors change on their own: a
/// byte order mark, UTF-16, carriage returns, blank lines and trailing spaces.
fn normalize(bytes: &[u8]) -> Vec<u8> {
    let decode_utf16 = |rest: &[u8], unit: fn([u8; 2]) -> u16| {
        let (pairs, _) = rest.as_chunks();
        let units: Vec<u16> = pairs.iter().copied().map(unit).collect();
        // Random bytes can happen to start with a byte order mark.
        String::from_utf16(&units)
            .ok()
            .filter(|text| text.is_ascii())
    };
    let text = match bytes {
        [0xff, 0xfe, rest @ ..] => decode_utf16(rest, u16::from_le_bytes),
        [0xfe, 0xff, rest @ ..] => decode_utf16(rest, u16::from_be_bytes),
        [0xef, 0xbb, 0xbf, rest @ ..] | rest => String::from_utf8(rest.to_vec()).ok(),
    };
    let Some(text) = text else {
        return bytes.trim_ascii().to_vec();
    };

    let lines: Vec<&str> = text
        .trim_ascii()
        .lines()
        .map(str::trim_ascii_end)
        .filter(|line| !line.is_empty())
        .collect();
    lines.join("\n").into_bytes()
}

/// Hashes `content` with SHA-256. Each `purpose` gives an unrelated hash.
fn digest(purpose: &[u8], content: &[u8]) -> String {
    sha256(&[b"workbook seed key ", purpose, &[0], content].concat())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_editor_does_not_change_the_key() {
        let typed = "\u{feff}\r\ncorrect horse \r\n\r\nbattery\t\r\n\r\n";
        let utf16: Vec<u8> = typed.encode_utf16().flat_map(u16::to_le_bytes).collect();
        for file in [b"correct horse\nbattery\n", typed.as_bytes(), &utf16] {
            assert_eq!(normalize(file), b"correct horse\nbattery");
        }
        let random = b"\xff\xfe\x91 \r\n\n\x80\x03\x04";
        assert_eq!(normalize(random), random);
    }

    #[test]
    fn the_key_and_its_id_are_different_hashes_of_the_content() {
        let key = SeedKey::from_content(b"correct horse battery staple");
        let other = SeedKey::from_content(b"correct horse battery stapler");
        assert_eq!(key.value().map(str::len), Some(16));
        assert_ne!(key.value(), other.value());
        assert_ne!(key.id(), other.id());
        assert!(!key.value().unwrap().starts_with(&key.id()[..6]));
        assert_eq!(SeedKey::public().value(), None);
    }
}
