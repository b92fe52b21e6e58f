//! Keeps time during blocking work, so that a command can report progress or enforce a time limit.

use std::sync::mpsc::{self, RecvTimeoutError};
use std::thread;
use std::time::{Duration, Instant};

/// How long to wait between two progress messages.
pub const PROGRESS_INTERVAL_SECS: u64 = 10;

/// Runs `work`. Until it returns, another thread calls `tick` every second with the elapsed
/// seconds.
pub fn every_second<T>(tick: impl Fn(u64) + Send, work: impl FnOnce() -> T) -> T {
    let start = Instant::now();
    thread::scope(|scope| {
        // Nothing is ever sent. Dropping the sender wakes up the thread and ends it.
        let (_working, ended) = mpsc::channel::<()>();
        scope.spawn(move || {
            for second in 1.. {
                let wait = Duration::from_secs(second).saturating_sub(start.elapsed());
                match ended.recv_timeout(wait) {
                    Err(RecvTimeoutError::Timeout) => tick(second),
                    _ => break,
                }
            }
        });
        work()
    })
}
