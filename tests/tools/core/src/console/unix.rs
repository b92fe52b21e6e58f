//! The terminal of Linux and macOS.

use super::Size;
use rustix::termios::{self, InputModes, LocalModes, OptionalActions, Termios};
use std::time::Duration;
use std::{io, thread};

/// Longer than the gaps within a paste, but shorter than those between the repeats of a held key.
const PASTE_GAP: Duration = Duration::from_millis(10);

/// The size of standard output, if that is a terminal.
pub fn size() -> Option<Size> {
    let size = termios::tcgetwinsize(io::stdout()).ok()?;
    Some(Size {
        columns: size.ws_col,
        rows: size.ws_row,
    })
}

/// These terminals need no switch.
pub fn enable_escape_codes() -> io::Result<()> {
    Ok(())
}

/// Waits a moment, and returns whether there's unread input by then.
pub fn more_input_follows() -> bool {
    thread::sleep(PASTE_GAP);
    rustix::io::ioctl_fionread(io::stdin()).is_ok_and(|bytes| bytes > 0)
}

/// How the terminal treats what the user types.
pub struct InputMode(Termios);

impl InputMode {
    pub fn current() -> io::Result<InputMode> {
        Ok(InputMode(termios::tcgetattr(io::stdin())?))
    }

    /// In this mode each key arrives at once and without an echo, also Ctrl-C.
    pub fn with_single_keys(&self) -> InputMode {
        let mut mode = self.0.clone();
        mode.local_modes
            .remove(LocalModes::ICANON | LocalModes::ECHO | LocalModes::ISIG);
        // With flow control Ctrl-S would freeze the screen until Ctrl-Q.
        mode.input_modes.remove(InputModes::IXON);
        InputMode(mode)
    }

    pub fn apply(&self) -> io::Result<()> {
        termios::tcsetattr(io::stdin(), OptionalActions::Now, &self.0).map_err(io::Error::from)
    }
}
