//! Terminal support for Windows. The constants are flags for `SetConsoleMode`.

use super::Size;
use crossterm_winapi::{ConsoleMode, Handle, ScreenBuffer};
use std::io;

const ENABLE_PROCESSED_INPUT: u32 = 0x1;
const ENABLE_LINE_INPUT: u32 = 0x2;
const ENABLE_ECHO_INPUT: u32 = 0x4;

const ENABLE_PROCESSED_OUTPUT: u32 = 0x1;
const ENABLE_VIRTUAL_TERMINAL_PROCESSING: u32 = 0x4;

/// Returns the window's size, or `None` if standard output isn't a console.
pub fn size() -> Option<Size> {
    let screen = ScreenBuffer::from(Handle::output_handle().ok()?);
    let window = screen.info().ok()?.terminal_window();
    Some(Size {
        columns: u16::try_from(window.right - window.left + 1).ok()?,
        rows: u16::try_from(window.bottom - window.top + 1).ok()?,
    })
}

/// Makes the console interpret escape codes. Fails if it can only print them as text.
pub fn enable_escape_codes() -> io::Result<()> {
    let Ok(screen) = Handle::current_out_handle() else {
        // This process has no console.
        return Ok(());
    };
    let console = ConsoleMode::from(screen);
    console.set_mode(console.mode()? | ENABLE_PROCESSED_OUTPUT | ENABLE_VIRTUAL_TERMINAL_PROCESSING)
}

/// Always returns false, so a burst of input is whatever one read returns. We can't go by the
/// console's queue, because releasing a key adds to it too.
pub fn more_input_follows() -> bool {
    false
}

/// A snapshot of the console's input settings. It takes effect when you call [`Self::apply`].
pub struct InputMode(u32);

impl InputMode {
    pub fn current() -> io::Result<InputMode> {
        input()?.mode().map(InputMode)
    }

    /// Returns a mode in which every key, including Ctrl-C, arrives immediately and isn't echoed.
    pub fn with_single_keys(&self) -> InputMode {
        InputMode(self.0 & !(ENABLE_LINE_INPUT | ENABLE_ECHO_INPUT | ENABLE_PROCESSED_INPUT))
    }

    pub fn apply(&self) -> io::Result<()> {
        input()?.set_mode(self.0)
    }
}

fn input() -> io::Result<ConsoleMode> {
    Handle::input_handle().map(ConsoleMode::from)
}
