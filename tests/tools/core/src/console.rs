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
