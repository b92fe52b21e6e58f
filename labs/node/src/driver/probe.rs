//! Records which functions a handler runs, so that a failure report can name them.
//!
//! You never call these yourself. `cargo lab` compiles a copy of your lab in which each of your
//! functions starts with a call to [`probe`].

use std::cell::RefCell;
use std::panic::Location;
use std::sync::atomic::{AtomicBool, Ordering};

/// Only a replay turns this on, so a probe normally costs one load.
static IS_RECORDING: AtomicBool = AtomicBool::new(false);

thread_local! {
    static PASSED: RefCell<Vec<&'static Location<'static>>> = const { RefCell::new(Vec::new()) };
}

/// Notes that the caller's line ran, if a driver has asked for that with [`take_probes`].
#[inline]
#[track_caller]
pub fn probe() {
    if IS_RECORDING.load(Ordering::Relaxed) {
        record(Location::caller());
    }
}

#[cold]
fn record(location: &'static Location<'static>) {
    // A `Drop` can run a probe while the thread is exiting, when nobody will ask for it anymore.
    let _ = PASSED.try_with(|passed| {
        let mut passed = passed.borrow_mut();
        if !passed.contains(&location) {
            passed.push(location);
        }
    });
}

/// Returns the probes that this thread passed since the last call, in the order in which each was
/// first passed. Nothing is recorded before the first call.
pub fn take_probes() -> Vec<&'static Location<'static>> {
    IS_RECORDING.store(true, Ordering::Relaxed);
    PASSED.take()
}

/// Calls `run`, and forgets the probes that it passes.
pub fn without_probes<T>(run: impl FnOnce() -> T) -> T {
    let passed = PASSED.take();
    let result = run();
    PASSED.set(passed);
    result
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_probe_is_reported_once() {
        take_probes();
        let first_line = line!() + 2;
        for _ in 0..3 {
            probe();
            probe();
        }

        let lines: Vec<u32> = take_probes().iter().map(|probe| probe.line()).collect();
        assert_eq!(lines, [first_line, first_line + 1]);
        assert!(take_probes().is_empty());
    }
}
