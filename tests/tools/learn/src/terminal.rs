//! Terminal handling for the interactive `cargo lab`: reading single keys and clearing the screen.

mod input;

pub use input::Input;

use lab_base::style;
use lab_core::console::{self, InputMode};
use std::sync::mpsc::Sender;
use std::thread;

/// These turn bracketed paste on and off. While it's on, the terminal marks where pasted text
/// starts and ends.
const MARK_PASTES: &str = "\x1b[?2004h";
const STOP_MARKING_PASTES: &str = "\x1b[?2004l";

pub const ERASE_TO_END_OF_ROW: &str = "\x1b[K";
const MOVE_TO_TOP_AND_ERASE: &str = "\x1b[H\x1b[J";

/// Keeps the terminal in single-key mode, and restores it when dropped. In that mode, keys arrive
/// without Enter, aren't echoed, and can't pause the output.
pub struct Keys {
    original_mode: Option<InputMode>,
    needs_enter: bool,
}

/// Ctrl-C arrives as a key instead of a signal, so that we can stop our child processes and restore
/// the terminal before we exit.
pub const CTRL_C: u8 = 3;
pub const CTRL_D: u8 = 4;
/// Ctrl-Z arrives as a key too, so that we can restore the terminal before we [`Keys::suspend`].
pub const CTRL_Z: u8 = 26;
pub const QUIT: u8 = b'q';

impl Keys {
    /// Starts a thread that sends each input to `sender`. It stops after a key that quits.
    pub fn listen<T: Send + 'static>(
        sender: Sender<T>,
        to_event: impl Fn(Input) -> T + Send + 'static,
    ) -> Keys {
        let mut keys = Keys {
            original_mode: InputMode::current().ok(),
            needs_enter: false,
        };
        let needs_enter = !keys.enable_single_keys();
        keys.needs_enter = needs_enter;

        thread::spawn(move || {
            while let Some(input) = input::read(needs_enter) {
                // A read that is still pending when the process ends can block the console for the
                // shell.
                let is_last = matches!(input, Input::Key(QUIT | CTRL_C | CTRL_D));
                if sender.send(to_event(input)).is_err() || is_last {
                    break;
                }
            }
        });
        keys
    }

    /// Whether this terminal only sends whole lines, so that the user has pressed Enter after each
    /// key.
    pub fn needs_enter(&self) -> bool {
        self.needs_enter
    }

    /// Switches the terminal to single keys, and returns whether that worked.
    fn enable_single_keys(&self) -> bool {
        let is_enabled = self
            .original_mode
            .as_ref()
            .is_some_and(|mode| mode.with_single_keys().apply().is_ok());
        if is_enabled {
            style::put(MARK_PASTES);
        }
        is_enabled
    }

    fn restore(&self) {
        // This fails only if the terminal is gone.
        if self
            .original_mode
            .as_ref()
            .is_some_and(|mode| mode.apply().is_ok())
        {
            style::put(STOP_MARKING_PASTES);
        }
    }

    /// Suspends the job as Ctrl-Z normally would, and returns when the shell resumes it.
    #[cfg(unix)]
    pub fn suspend(&self) {
        use rustix::process::{Signal, kill_current_process_group};
        self.restore();
        // Stop the whole process group, like the terminal does.
        let _ = kill_current_process_group(Signal::TSTP);
        self.enable_single_keys();
    }

    /// Does nothing, because Windows shells can't suspend a job.
    #[cfg(not(unix))]
    pub fn suspend(&self) {}
}

impl Drop for Keys {
    fn drop(&mut self) {
        self.restore();
    }
}

/// Returns output that clears the screen, after scrolling its contents into the terminal's history.
pub fn clear_screen() -> String {
    let lines = height() - 1;
    "\n".repeat(lines) + MOVE_TO_TOP_AND_ERASE
}

/// Returns the terminal's number of rows, or 24 if it's unknown.
pub fn height() -> usize {
    match console::size() {
        Some(size) if size.rows > 0 => size.rows.into(),
        _ => 24,
    }
}
