//! Decodes a text file that an instructor saved, such as a roster.

use unicode_normalization::UnicodeNormalization;

/// A byte order mark, a zero-width space, and DOS's end-of-file marker.
const INVISIBLE: [char; 3] = ['\u{feff}', '\u{200b}', '\u{1a}'];

/// The signatures of `.xlsx` (a zip archive) and `.xls`.
const SPREADSHEETS: [&[u8]; 2] = [b"PK\x03\x04", b"\xd0\xcf\x11\xe0"];

/// Returns the text in Unicode's composed form (NFC), with Unix line endings and without the
/// [`INVISIBLE`] characters. It has to be UTF-8, or UTF-16 with a byte order mark. We don't guess
/// at any other encoding, because a wrong guess would change students' names.
pub fn decode(bytes: &[u8]) -> Result<String, String> {
    if SPREADSHEETS
        .iter()
        .any(|signature| bytes.starts_with(signature))
    {
        return Err("it is in a spreadsheet format: save it as CSV UTF-8".into());
    }

    let (text, _, has_errors) = encoding_rs::UTF_8.decode(bytes);
    // Without its byte order mark, UTF-16 can pass for UTF-8 that's full of NULs.
    if has_errors || text.contains('\0') {
        return Err(
            "its encoding isn't UTF-8: save it as UTF-8, which Excel calls CSV UTF-8".into(),
        );
    }

    let text = text.replace("\r\n", "\n").replace('\r', "\n");
    Ok(text.replace(INVISIBLE, "").nfc().collect())
}
