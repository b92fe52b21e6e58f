//! Aborts a plain `cargo test` if a handler doesn't return.
//!
//! A background thread looks at the test's trail once a second, and counts how long it has stayed
//! in the same handler.

use super::{EXPECT_RECORDED, SharedTrail, TRAIL};
use std::io::Write;
use std::sync::mpsc::{self, Receiver, RecvTimeoutError, Sender};
use std::time::{Duration, Instant};

/// When to warn about a slow handler. We name it early because a loop that allocates may run out of
/// memory before it reaches the time limit.
const NOTICE_SECONDS: u64 = 2;
/// If a one-second wait takes this long, the whole process was suspended, for example at a
/// breakpoint.
const SUSPENDED_THRESHOLD: Duration = Duration::from_millis(1_500);
/// The exit code of a failed `cargo test`.
const TEST_FAILED: i32 = 101;

/// Watches the current thread's handlers until it's dropped.
pub(crate) struct Watchdog {
    /// Dropping this stops the background thread.
    _alive: Sender<()>,
    previous_trail: Option<SharedTrail>,
}

impl Watchdog {
    /// Starts watching. The process exits if a single handler runs for `limit_seconds`.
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
            // There's no way to kill just the stuck thread.
            std::process::exit(TEST_FAILED);
        }
        if seconds == NOTICE_SECONDS {
            print_uncaptured(&format!("{test}: {handler} is still running"));
        }
    }
}

/// Writes straight to stderr. The test harness would capture an `eprintln!` until the test ends.
fn print_uncaptured(text: &str) {
    writeln!(std::io::stderr(), "\n{text}").expect("standard error is open");
}
