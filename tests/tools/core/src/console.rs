//! A small portable interface to the terminal: its size, single key presses and escape codes.

#[cfg(unix)]
mod unix;
#[cfg(windows)]
mod windows;

#[cfg(unix)]
pub use unix::{InputMode, enable_escape_codes, more_input_follows, size};
#[cfg(windows)]
pub use windows::{InputMode, enable_escape_codes, more_input_follows, size};

/// The visible part of a terminal, in characters. A terminal that doesn't know its size reports 0.
#[derive(Clone, Copy, Debug)]
pub struct Size {
    pub columns: u16,
    pub rows: u16,
}

/// Returns the terminal's width, or `usize::MAX` if it's unknown or the output is redirected.
pub fn width() -> usize {
    match size() {
        Some(size) if size.columns > 0 => size.columns.into(),
        _ => usize::MAX,
    }
}

/// Truncates `line` to `width` columns, ending it with `…`. Tabs become four spaces, and a
/// truncated line loses its colors.
pub fn truncate(line: &str, width: usize) -> String {
    let line = line.replace('\t', "    ");
    let plain = lab_base::style::without_colors(&line);
    if plain.chars().count() <= width {
        return line;
    }
    plain
        .chars()
        .take(width.saturating_sub(1))
        .chain(['…'])
        .collect()
}
