//! Terminal support for Linux and macOS, built on termios.

use super::Size;
use rustix::termios::{self, InputModes, LocalModes, OptionalActions, Termios};
use std::time::Duration;
use std::{io, thread};

/// Longer than the gaps within a paste, but shorter than those between the repeats of a held key.
const PASTE_GAP: Duration = Duration::from_millis(10);

/// Returns the terminal's size, or `None` if standard output isn't a terminal.
pub fn size() -> Option<Size> {
    let size = termios::tcgetwinsize(io::stdout()).ok()?;
    Some(Size {
        columns: size.ws_col,
        rows: size.ws_row,
    })
}

/// Does nothing, because escape codes are always enabled on these systems.
pub fn enable_escape_codes() -> io::Result<()> {
    Ok(())
}

/// Waits a moment, and returns whether there's unread input by then.
pub fn more_input_follows() -> bool {
    thread::sleep(PASTE_GAP);
    rustix::io::ioctl_fionread(io::stdin()).is_ok_and(|bytes| bytes > 0)
}

/// A snapshot of the terminal's input settings. It takes effect when you call [`Self::apply`].
pub struct InputMode(Termios);

impl InputMode {
    pub fn current() -> io::Result<InputMode> {
        Ok(InputMode(termios::tcgetattr(io::stdin())?))
    }

    /// Returns a mode in which every key, including Ctrl-C, arrives immediately and isn't echoed.
    pub fn with_single_keys(&self) -> InputMode {
        let mut mode = self.0.clone();
        mode.local_modes
            .remove(LocalModes::ICANON | LocalModes::ECHO | LocalModes::ISIG);
        // With flow control on, Ctrl-S would freeze the screen until Ctrl-Q.
        mode.input_modes.remove(InputModes::IXON);
        InputMode(mode)
    }

    pub fn apply(&self) -> io::Result<()> {
        termios::tcsetattr(io::stdin(), OptionalActions::Now, &self.0).map_err(io::Error::from)
    }
}
