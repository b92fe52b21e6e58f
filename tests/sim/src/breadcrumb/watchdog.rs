//! [`Watchdog`]: ends a plain `cargo test` in which a handler does not return.

use super::{EXPECT_RECORDED, SharedTrail, TRAIL};
use std::io::Write;
use std::sync::mpsc::{self, Receiver, RecvTimeoutError, Sender};
use std::time::{Duration, Instant};

/// After this many seconds, the handler is named. A loop that allocates may use up the memory before the limit.
const NOTICE_SECONDS: u64 = 2;
/// If the wait of a second takes this long, the whole process was stopped: at a breakpoint, say.
const SUSPENDED_THRESHOLD: Duration = Duration::from_millis(1_500);
/// The exit code of a failed `cargo test`.
const TEST_FAILED: i32 = 101;

/// Watches the handlers of this thread until it is dropped.
pub(crate) struct Watchdog {
    /// The watching thread ends when this is dropped.
    _alive: Sender<()>,
    previous_trail: Option<SharedTrail>,
}

impl Watchdog {
    /// One handler may take `limit_seconds` seconds.
    pub(crate) fn start(test: String, limit_seconds: u64) -> Watchdog {
        let trail = SharedTrail::default();
        let previous_trail = TRAIL.replace(Some(trail.clone()));
        let (alive, ended) = mpsc::channel();
        std::thread::spawn(move || watch(&trail, &ended, &test, limit_seconds));
        Watchdog {
            _alive: alive,
            previous_trail,
        }
    }
}

impl Drop for Watchdog {
    fn drop(&mut self) {
        TRAIL.set(self.previous_trail.take());
    }
}

fn watch(trail: &SharedTrail, ended: &Receiver<()>, test: &str, limit_seconds: u64) {
    let mut last_count = 0;
    let mut seconds = 0;
    let mut last_check = Instant::now();

    while ended.recv_timeout(Duration::from_secs(1)) == Err(RecvTimeoutError::Timeout) {
        let trail = trail.lock().expect(EXPECT_RECORDED);
        let was_suspended =
            std::mem::replace(&mut last_check, Instant::now()).elapsed() > SUSPENDED_THRESHOLD;
        let has_progressed = std::mem::replace(&mut last_count, trail.count) != trail.count;
        if has_progressed || was_suspended {
            seconds = 0;
            continue;
        }

        seconds += 1;
        let Some(handler) = trail.describe() else {
            continue;
        };
        if seconds == limit_seconds {
            print_uncaptured(&format!(
                "{test}: {handler} hasn't returned after {limit_seconds} s, so all tests stop \
                 here.\n\
                 Look for an infinite loop, or code that waits on a lock, a channel or a real \
                 clock. LAB_HANDLER_SECONDS sets this limit."
            ));
            // A thread cannot be stopped from outside.
            std::process::exit(TEST_FAILED);
        }
        if seconds == NOTICE_SECONDS {
            print_uncaptured(&format!("{test}: {handler} is still running"));
        }
    }
}

/// The test harness would hold back an `eprintln!` until the test ends.
fn print_uncaptured(text: &str) {
    writeln!(std::io::stderr(), "\n{text}").expect("standard error is open");
}
