//! Reads the log of one `cargo lab grade` process, which has the output of the compiler and of the
//! student's code.

use lab_base::error::Error;
use lab_base::style;
use std::fs;
use std::path::Path;

const MAX_LOG_BYTES: usize = 512 << 10;

/// Returns the last line that isn't blank, to quote in an error message.
pub fn last_line(log: &str) -> &str {
    log.lines()
        .rev()
        .map(str::trim)
        .find(|line| !line.is_empty())
        .unwrap_or("the log is empty")
}

/// Reads the log as text that's safe to print. If it's longer than [`MAX_LOG_BYTES`], the middle is
/// cut out.
pub fn read(path: &Path) -> Result<String, Error> {
    let bytes = fs::read(path).map_err(Error::file("read", path))?;
    let text = style::visible(&style::without_colors(&String::from_utf8_lossy(&bytes)));
    if text.len() <= MAX_LOG_BYTES {
        return Ok(text);
    }

    let head_end = text.floor_char_boundary(MAX_LOG_BYTES / 2);
    let tail_start = text.ceil_char_boundary(text.len() - MAX_LOG_BYTES / 2);
    let omitted = tail_start - head_end;
    Ok(format!(
        "{}\n… ({omitted} bytes left out) …\n{}",
        &text[..head_end],
        &text[tail_start..]
    ))
}
