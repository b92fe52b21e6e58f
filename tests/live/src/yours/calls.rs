//! Keeps track of the learner's running function, because an endless loop can report nothing itself.
//!
//! A call is one number: its depth times `LEVEL`, plus the number of its function. So a caller is less than what it calls.
//!
//! The learner's code gets this file as a crate of its own. With all of `live`, the `impl`s of `serde_json` would change how its
//! types are inferred.

use std::path::PathBuf;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;
use std::{env, fs};

const LEVEL: u64 = 1 << 32;
/// A call at this depth is recorded at once, because the stack may overflow before the period ends.
const DEEP: u64 = 200;
const PERIOD: Duration = Duration::from_millis(50);

static RUNNING: AtomicU64 = AtomicU64::new(0);
/// The least value of [`RUNNING`] in this period: the innermost call that has lasted all through it.
static LASTING: AtomicU64 = AtomicU64::new(0);

/// A function runs until this is dropped. In the copy of the learner's code, each function begins with one.
pub struct Call {
    caller: u64,
}

impl Call {
    /// Functions count from 1.
    pub fn begin(function: u64) -> Call {
        let caller = RUNNING.load(Relaxed);
        let depth = caller / LEVEL + 1;
        RUNNING.store(depth * LEVEL + function, Relaxed);
        if depth == DEEP {
            record("stuck", &(caller % LEVEL).to_string());
        }
        Call { caller }
    }
}

impl Drop for Call {
    fn drop(&mut self) {
        RUNNING.store(self.caller, Relaxed);
        if self.caller < LASTING.load(Relaxed) {
            LASTING.store(self.caller, Relaxed);
        }
    }
}

/// The number of the running function, or 0.
pub fn running() -> u64 {
    RUNNING.load(Relaxed) % LEVEL
}

/// After each period, records the innermost function that has run for the whole second half of the program's time.
pub fn watch() {
    let mut periods = Vec::new();
    loop {
        std::thread::sleep(PERIOD);
        periods.push(LASTING.swap(RUNNING.load(Relaxed), Relaxed));
        if let Some(call @ 1..) = periods[periods.len() / 2..].iter().copied().min() {
            record("stuck", &(call % LEVEL).to_string());
        }
    }
}

pub(crate) fn file(name: &str) -> PathBuf {
    PathBuf::from(env::args_os().nth(1).unwrap_or_default()).join(name)
}

/// Replaces a file in one step, because the program may be killed at any moment.
pub(crate) fn record(name: &str, text: &str) {
    let draft = file(name).with_extension("new");
    if let Err(error) = fs::write(&draft, text).and_then(|()| fs::rename(&draft, file(name))) {
        eprintln!("cannot write {}: {error}", draft.display());
    }
}
