//! Single keys from the terminal, a clean screen, and the terminal as it was afterwards.

use lab_core::console::{self, InputMode};
use std::io::{self, ErrorKind, Read};
use std::sync::mpsc::Sender;
use std::thread;

/// While this lives, keys come one by one, are not echoed, and none of them stops the output.
pub struct Keys {
    before: Option<InputMode>,
}

/// Ctrl-C and Ctrl-Z arrive as keys, so that the window can first stop its children and restore the terminal.
pub const CTRL_C: u8 = 3;
pub const CTRL_D: u8 = 4;
pub const CTRL_Z: u8 = 26;
pub const QUIT: u8 = b'q';

impl Keys {
    /// Starts a thread that reads keys from standard input and sends each to `send`, up to one that closes the window.
    pub fn listen<T: Send + 'static>(
        send: Sender<T>,
        wrap: impl Fn(u8) -> T + Send + 'static,
    ) -> Keys {
        let keys = Keys {
            before: InputMode::current().ok(),
        };
        let needs_enter = !keys.take();
        thread::spawn(move || {
            let mut is_new_line = true;
            while let Some(byte) = read_byte(needs_enter) {
                if needs_enter && !is_key(byte, &mut is_new_line) {
                    continue;
                }
                // A read that is still pending when the process ends can block the console for the shell.
                if send.send(wrap(byte)).is_err() || matches!(byte, QUIT | CTRL_C | CTRL_D) {
                    break;
                }
            }
        });
        keys
    }

    /// Switches the terminal to single keys, and returns whether that worked.
    fn take(&self) -> bool {
        self.before
            .as_ref()
            .is_some_and(|before| before.with_single_keys().apply().is_ok())
    }

    fn give_back(&self) {
        if let Some(before) = &self.before {
            // This fails only if the terminal is gone.
            let _ = before.apply();
        }
    }

    /// What Ctrl-Z does: the shell has the terminal until it brings this job back.
    #[cfg(unix)]
    pub fn suspend(&self) {
        use rustix::process::{Signal, kill_current_process_group};
        self.give_back();
        // The whole job, as the terminal does it. Returns when the job goes on.
        let _ = kill_current_process_group(Signal::TSTP);
        self.take();
    }

    /// The shells of Windows cannot suspend a job.
    #[cfg(not(unix))]
    pub fn suspend(&self) {}
}

/// The next byte that the user types, or `None` if the terminal is gone.
fn read_byte(needs_enter: bool) -> Option<u8> {
    let is_windows_console = cfg!(windows) && !needs_enter;
    let mut byte = [0];
    match io::stdin().read_exact(&mut byte) {
        Ok(()) => Some(byte[0]),
        // There, the standard library reports Ctrl-Z as the end of the input, although more keys can follow.
        Err(error) if is_windows_console && error.kind() == ErrorKind::UnexpectedEof => {
            InputMode::current().is_ok().then_some(CTRL_Z)
        }
        Err(_) => None,
    }
}

/// Whether `byte` counts as a key in a terminal where each key needs Enter. An Enter after a key does not count, but an Enter
/// alone does.
fn is_key(byte: u8, is_new_line: &mut bool) -> bool {
    let is_key = *is_new_line || !matches!(byte, b'\r' | b'\n');
    *is_new_line = byte == b'\n';
    is_key
}

impl Drop for Keys {
    fn drop(&mut self) {
        self.give_back();
    }
}

/// An empty screen. What stood on it moves up into the terminal's history, as if more lines had been printed.
pub fn clean_screen() -> String {
    let lines = height() - 1;
    format!("{}\x1b[H\x1b[J", "\n".repeat(lines))
}

/// The number of the terminal's rows.
pub fn height() -> usize {
    match console::size() {
        Some(size) if size.rows > 0 => size.rows.into(),
        _ => 24,
    }
}

#[cfg(test)]
mod tests {
    use super::is_key;

    #[test]
    fn enter_belongs_to_the_key_before_it_and_is_one_alone() {
        let mut is_new_line = true;
        let typed = b"r\r\n\r\nhh\r\nn\n\n";
        let keys = typed.iter().copied();
        let keys: Vec<u8> = keys
            .filter(|byte| is_key(*byte, &mut is_new_line))
            .collect();
        assert_eq!(keys, b"r\rhhn\n");
    }
}
