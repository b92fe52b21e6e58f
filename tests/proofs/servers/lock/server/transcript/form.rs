//! How the recording of a Redis is written: each request with a line's end, each answer up to that of a second request, which tells
//! that the first one's is over.

use super::steps::unescape;

const LAST: &[u8] = b"$5\r\n(end)\r\n";

/// What is sent for a line of the file.
pub fn bytes(mut text: &str) -> Vec<u8> {
    let mut bytes = Vec::new();
    while let Some(first) = text.chars().next() {
        let length = match first {
            '\\' => {
                let (byte, length) = unescape(text);
                bytes.push(byte);
                length
            }
            _ => {
                bytes.extend_from_slice(&text.as_bytes()[..first.len_utf8()]);
                first.len_utf8()
            }
        };
        text = &text[length..];
    }
    bytes.extend_from_slice(b"\r\nECHO (end)\r\n");
    bytes
}

/// Whether all of an answer has come.
pub fn is_whole(answer: &[u8]) -> bool {
    answer.ends_with(LAST)
}

/// An answer as it stands in the file, on one line. One that is not whole ended with its connection.
pub fn told(answer: &[u8]) -> String {
    let (answer, closed) = match answer.strip_suffix(LAST) {
        Some(answer) => (answer, ""),
        None => (answer, "<closed>"),
    };
    // The number of the connection.
    let text = answer.escape_ascii().to_string() + closed;
    let Some((before, after)) = text.split_once("\\r\\nid\\r\\n:") else {
        return text;
    };
    let after = after.trim_start_matches(|digit: char| digit.is_ascii_digit());
    format!("{before}\\r\\nid\\r\\n:{after}")
}
