//! Decodes a text file that an instructor saved, such as a roster. Spreadsheets write UTF-8, UTF-16
//! or Windows-1252, so we detect the encoding from the bytes.

use unicode_normalization::UnicodeNormalization;

/// The characters for the bytes 0x80 to 0x9f. All other bytes mean the same as in Latin-1.
const WINDOWS_1252: &str = "€\u{81}‚ƒ„…†‡ˆ‰Š‹Œ\u{8d}Ž\u{8f}\u{90}‘’“”•–—˜™š›œ\u{9d}žŸ";

/// A byte order mark, a zero-width space, DOS's end-of-file marker, and NUL.
const INVISIBLE: [char; 4] = ['\u{feff}', '\u{200b}', '\u{1a}', '\0'];

/// Returns the text in Unicode's composed form (NFC), with Unix line endings and without the
/// [`INVISIBLE`] characters. Fails for a binary spreadsheet.
pub fn decode(bytes: &[u8]) -> Result<String, String> {
    let text = match bytes {
        // The signatures of `.xlsx` (a zip archive) and `.xls`.
        [b'P', b'K', 3, 4, ..] | [0xd0, 0xcf, 0x11, 0xe0, ..] => {
            return Err("it is in a spreadsheet format: save it as CSV".into());
        }
        // UTF-16 starts with a byte order mark, or with a character that has one zero byte.
        [0xff, 0xfe, ..] | [1..=255, 0, ..] => decode_utf16(bytes, u16::from_le_bytes),
        [0xfe, 0xff, ..] | [0, 1..=255, ..] => decode_utf16(bytes, u16::from_be_bytes),
        _ => decode_utf8_or_windows(bytes),
    };

    let text = text.replace("\r\n", "\n").replace('\r', "\n");
    Ok(text.replace(INVISIBLE, "").nfc().collect())
}

fn decode_utf16(bytes: &[u8], to_code_unit: fn([u8; 2]) -> u16) -> String {
    let (pairs, _odd_byte) = bytes.as_chunks();
    let units: Vec<u16> = pairs.iter().copied().map(to_code_unit).collect();
    String::from_utf16_lossy(&units)
}

/// Decodes UTF-8, and falls back on Windows-1252 for each invalid byte.
fn decode_utf8_or_windows(bytes: &[u8]) -> String {
    let mut text = String::new();
    for chunk in bytes.utf8_chunks() {
        text.push_str(chunk.valid());
        text.extend(chunk.invalid().iter().copied().map(windows_char));
    }
    text
}

fn windows_char(byte: u8) -> char {
    byte.checked_sub(0x80)
        .and_then(|i| WINDOWS_1252.chars().nth(usize::from(i)))
        .unwrap_or(char::from(byte))
}
