//! The runner at a terminal of its own: keys in, the screen out.

use rustix::pty::{OpenptFlags, grantpt, openpt, ptsname, unlockpt};
use rustix::termios::{InputModes, LocalModes, Winsize, tcgetattr, tcsetwinsize};
use std::fs::File;
use std::io::{Read, Write};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::process::CommandExt;
use std::process::{Child, Command, ExitStatus, Stdio};
use std::sync::mpsc::Receiver;
use std::time::{Duration, Instant};

/// The last line of a screen that waits for a key.
pub const KEYS: &str = "p picture  r replay  i task  h hint  b book  l list  n next  q quit";

pub const ROWS: u16 = 24;

/// The runner at a terminal of its own.
pub struct Seat {
    keys: File,
    screen: Receiver<String>,
    terminal: File,
    pub child: Child,
    seen: String,
}

impl Seat {
    /// A terminal that does not tell its width, so that no line is broken.
    pub fn of(command: Command) -> Seat {
        Seat::with_columns(command, 0)
    }

    pub fn with_columns(mut command: Command, columns: u16) -> Seat {
        let keys = openpt(OpenptFlags::RDWR | OpenptFlags::NOCTTY).unwrap();
        grantpt(&keys).unwrap();
        unlockpt(&keys).unwrap();
        let name = ptsname(&keys, Vec::new()).unwrap();
        let path = std::ffi::OsStr::from_bytes(name.to_bytes());
        let terminal = File::options().read(true).write(true).open(path).unwrap();
        let end = || Stdio::from(terminal.try_clone().unwrap());
        if columns > 0 {
            resize(&terminal, columns);
        }
        // This terminal has colours, unless the test describes another one.
        for (name, value) in [("TERM", "xterm"), ("NO_COLOR", "")] {
            if command.get_envs().all(|(set, _)| set != name) {
                command.env(name, value);
            }
        }
        command.env_remove("DISPLAY");
        let child = command
            // A job of its own, as a shell makes one: Ctrl-Z stops it, and not these tests.
            .process_group(0)
            .stdin(end())
            .stdout(end())
            .stderr(end())
            .spawn()
            .unwrap();
        let keys = File::from(keys);
        Seat {
            screen: reader(keys.try_clone().unwrap()),
            keys,
            terminal,
            child,
            seen: String::new(),
        }
    }

    /// Reads on until `text` stands on the screen; what was read before it is forgotten.
    pub fn wait_for(&mut self, text: &str) -> String {
        loop {
            if let Some(at) = self.seen.find(text) {
                let rest = self.seen.split_off(at + text.len());
                return std::mem::replace(&mut self.seen, rest);
            }
            match self.screen.recv_timeout(PATIENCE) {
                Ok(more) => self.seen.push_str(&more),
                Err(_) => panic!("no {text:?} in {}", self.seen),
            }
        }
    }

    /// Polls until `poll` returns a value. After [`PATIENCE`], it panics with `what` and the unread output.
    pub fn wait_until<T>(&mut self, what: &str, poll: impl Fn(&mut Child) -> Option<T>) -> T {
        let start = Instant::now();
        loop {
            if let Some(value) = poll(&mut self.child) {
                return value;
            }
            assert!(start.elapsed() < PATIENCE, "no {what} after {}", self.seen);
            if let Ok(more) = self.screen.recv_timeout(Duration::from_millis(20)) {
                self.seen.push_str(&more);
            }
        }
    }

    pub fn wait_for_exit(&mut self) -> ExitStatus {
        self.wait_until("exit", |child| child.try_wait().unwrap())
    }

    /// All that the program still writes before it ends.
    pub fn wait_for_the_end(&mut self) -> String {
        const END: &str = "[the program has ended]";
        self.wait_for_exit();
        self.terminal.write_all(END.as_bytes()).unwrap();
        self.wait_for(END).replace(END, "")
    }

    pub fn resize(&self, columns: u16) {
        resize(&self.terminal, columns);
    }

    /// Wait for the effect of one key before you press the next. Otherwise `cargo lab` ignores both as a burst.
    pub fn press(&mut self, key: u8) {
        self.keys.write_all(&[key]).unwrap();
    }

    /// Sends all of `text` in one burst.
    pub fn send(&mut self, text: &str) {
        self.keys.write_all(text.as_bytes()).unwrap();
    }

    /// Waits for a question in `cargo lab`, and types up to three letters and Enter.
    pub fn answer(&mut self, answer: &str) {
        let shown = self.wait_for("[y/N] ");
        // A question that wraps is left on the screen once more for each letter.
        let row = shown.rsplit("\x1b[K").next().unwrap();
        assert!(row.len() + "yes".len() < 80, "`{row}` is too long");
        for (at, key) in answer.bytes().enumerate() {
            self.press(key);
            self.wait_for(&format!("[y/N] {}", &answer[..=at]));
        }
        self.press(b'\n');
    }

    pub fn is_as_before(&self) -> bool {
        let now = tcgetattr(&self.terminal).unwrap();
        let keys = LocalModes::ICANON | LocalModes::ECHO | LocalModes::ISIG;
        now.local_modes.contains(keys) && self.has_flow_control()
    }

    /// Whether Ctrl-S stops the output.
    pub fn has_flow_control(&self) -> bool {
        let now = tcgetattr(&self.terminal).unwrap();
        now.input_modes.contains(InputModes::IXON)
    }
}

impl Drop for Seat {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

fn resize(terminal: &File, columns: u16) {
    let size = Winsize {
        ws_row: ROWS,
        ws_col: columns,
        ws_xpixel: 0,
        ws_ypixel: 0,
    };
    tcsetwinsize(terminal, size).unwrap();
}

/// What stands on the screen, as it comes.
fn reader(mut screen: File) -> Receiver<String> {
    let (send, receive) = std::sync::mpsc::channel();
    std::thread::spawn(move || {
        let mut bytes = [0; 4096];
        let mut pending = Vec::new();
        while let Ok(count @ 1..) = screen.read(&mut bytes) {
            pending.extend(&bytes[..count]);
            // A read can end in the middle of a character.
            if str::from_utf8(&pending).is_err_and(|error| error.error_len().is_none()) {
                continue;
            }
            let text = String::from_utf8_lossy(&std::mem::take(&mut pending)).into_owned();
            if send.send(text).is_err() {
                break;
            }
        }
    });
    receive
}

/// Long enough for a compiler on a busy machine.
pub const PATIENCE: Duration = Duration::from_secs(300);
