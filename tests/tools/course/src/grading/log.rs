//! The log of one `cargo lab grade`: what the compiler and the student's code have printed.

use lab::error::Error;
use lab::style;
use std::fs;
use std::path::Path;

const MAX_BYTES: usize = 512 << 10;

pub fn last_line(log: &str) -> &str {
    let mut lines = log.lines().rev().map(str::trim);
    lines
        .find(|line| !line.is_empty())
        .unwrap_or("the log is empty")
}

/// The log as text. Of a long log, only the beginning and the end are kept.
pub fn read(path: &Path) -> Result<String, Error> {
    let bytes = fs::read(path).map_err(Error::file("read", path))?;
    let text = style::visible(&style::without_colors(&String::from_utf8_lossy(&bytes)));
    if text.len() <= MAX_BYTES {
        return Ok(text);
    }
    let (mut head, mut tail) = (MAX_BYTES / 2, text.len() - MAX_BYTES / 2);
    while !text.is_char_boundary(head) {
        head -= 1;
    }
    while !text.is_char_boundary(tail) {
        tail += 1;
    }
    let left_out = tail - head;
    Ok(format!(
        "{}\n… ({left_out} bytes left out) …\n{}",
        &text[..head],
        &text[tail..]
    ))
}
