//! Catches panics in the code under test, and distinguishes them from unfinished tasks.
//!
//! `catch_unwind` only returns a panic's payload, so we install a hook that also records its
//! location and backtrace. The hook remembers the first panic it sees, which lets a test fail even
//! if the code under test catches that panic itself.

mod frames;

use crate::check::Violation;
use crate::report::truncate;
use node::Addr;
use std::backtrace::{Backtrace, BacktraceStatus};
use std::cell::{Cell, RefCell};
use std::panic::{self, AssertUnwindSafe, PanicHookInfo};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, Once};

/// The start of the panic message when one of the simulator's self-checks fails.
pub(crate) const OUR_BUG: &str = "this is a bug in the simulator, not in your code.";

/// A panic that was caught.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Panic {
    /// Its message.
    pub message: String,
    /// `file:line`, if known.
    pub location: Option<String>,
}

impl Panic {
    /// Returns the name of the task if the panic came from a `todo!`.
    pub fn todo(&self) -> Option<&str> {
        let text = self.message.strip_prefix("not yet implemented")?;
        Some(text.strip_prefix(": ").unwrap_or(text))
    }

    /// Returns whether the simulator has broken one of its own rules.
    pub(crate) fn is_our_bug(&self) -> bool {
        self.message.starts_with(OUR_BUG)
    }

    /// Returns whether the panic happened outside the user's code, where its location isn't much
    /// help.
    pub(crate) fn is_in_library(&self) -> bool {
        self.location
            .as_deref()
            .is_some_and(frames::is_outside_of_workspace)
    }

    /// Returns text such as `, called from src/lib.rs:40`. It's empty unless this is the thread's
    /// latest panic and the program has line tables.
    pub(crate) fn callers(&self) -> String {
        BACKTRACE.with_borrow(|last| match (last, &self.location) {
            (Some((Some(recorded_at), backtrace)), Some(location)) if recorded_at == location => {
                let lines = frames::user_callers(&backtrace.to_string(), location);
                lines
                    .iter()
                    .map(|line| format!(", called from {line}"))
                    .collect()
            }
            _ => String::new(),
        })
    }

    /// Converts a handler's panic to a violation. `context` is inserted after the location.
    pub(crate) fn violation(&self, node: Addr, context: &str) -> Violation {
        let location = self
            .location
            .as_deref()
            .map_or("an unknown place", frames::shortened);
        let message = format!("{node} panicked at {location}{context}: {}", self.message);
        Violation::new("the kit: no panic", message).at([node])
    }
}

thread_local! {
    /// The number of active calls to [`catch`]. The hook doesn't print while there are any.
    static CATCH_DEPTH: Cell<u32> = const { Cell::new(0) };
    static LAST_IN_THREAD: RefCell<Option<Panic>> = const { RefCell::new(None) };
    static FIRST_IN_THREAD: RefCell<Option<Panic>> = const { RefCell::new(None) };
    /// The location and the backtrace of this thread's last panic, if it was in a library or
    /// `RUST_BACKTRACE` is set.
    static BACKTRACE: RefCell<Option<(Option<String>, Backtrace)>> = const { RefCell::new(None) };
}

static HOOK: Once = Once::new();
static FIRST_IN_PROCESS: Mutex<Option<Panic>> = Mutex::new(None);

/// Whether the hook stays silent outside [`catch`] too.
static IS_SILENT: AtomicBool = AtomicBool::new(false);

/// Stops printing panics, on all threads. `cargo lab` gets the first one from the test's record
/// instead.
pub(crate) fn silence() {
    IS_SILENT.store(true, Ordering::Relaxed);
}

/// Takes the backtrace of this thread's latest panic, if it happened at `location` and
/// `RUST_BACKTRACE` is on.
pub(crate) fn backtrace_at(location: &str) -> Option<Backtrace> {
    let (recorded_at, backtrace) = BACKTRACE.take()?;
    (recorded_at? == location && Backtrace::capture().status() == BacktraceStatus::Captured)
        .then_some(backtrace)
}

/// Runs `code` without letting its panics replace the recorded backtrace.
pub(crate) fn keeping_backtrace<T>(code: impl FnOnce() -> T) -> T {
    let last = BACKTRACE.take();
    let result = code();
    BACKTRACE.set(last);
    result
}

/// Installs the panic hook, unless it's already installed.
pub(crate) fn install() {
    HOOK.call_once(|| {
        let previous_hook = panic::take_hook();
        panic::set_hook(Box::new(move |info| {
            let recorded = describe(info);
            if recorded.todo().is_none() {
                let backtrace = if recorded.is_in_library() {
                    Backtrace::force_capture()
                } else {
                    Backtrace::capture()
                };
                BACKTRACE.set(Some((recorded.location.clone(), backtrace)));
            }

            if let Ok(mut first) = FIRST_IN_PROCESS.lock() {
                first.get_or_insert_with(|| recorded.clone());
            }
            FIRST_IN_THREAD.with(|first_in_thread| {
                if let Ok(mut first_in_thread) = first_in_thread.try_borrow_mut() {
                    first_in_thread.get_or_insert_with(|| recorded.clone());
                }
            });
            LAST_IN_THREAD.with(|last| {
                if let Ok(mut last) = last.try_borrow_mut() {
                    *last = Some(recorded);
                }
            });

            if CATCH_DEPTH.get() == 0 && !IS_SILENT.load(Ordering::Relaxed) {
                previous_hook(info);
            }
        }));
    });
}

/// Returns the first panic since [`reset`], even if it was caught. Only pass `any_thread` if the
/// process runs a single test.
pub(crate) fn first_stray(any_thread: bool) -> Option<Panic> {
    if any_thread {
        return FIRST_IN_PROCESS.lock().ok().and_then(|first| first.clone());
    }
    FIRST_IN_THREAD.with(|first_in_thread| first_in_thread.borrow().clone())
}

/// Forgets the first panic. A graded test calls this when it starts.
pub(crate) fn reset() {
    if let Ok(mut first) = FIRST_IN_PROCESS.lock() {
        *first = None;
    }
    FIRST_IN_THREAD.with(|first_in_thread| first_in_thread.borrow_mut().take());
}

/// Forgets the panic of a node that stopped on purpose, so that it doesn't fail the test. Any other
/// panic still counts.
pub(crate) fn forgive(panic: &Panic) {
    let clear_if_same = |recorded: &mut Option<Panic>| {
        if recorded.as_ref() == Some(panic) {
            *recorded = None;
        }
    };
    if let Ok(mut first) = FIRST_IN_PROCESS.lock() {
        clear_if_same(&mut first);
    }
    FIRST_IN_THREAD.with(|first_in_thread| clear_if_same(&mut first_in_thread.borrow_mut()));
}

/// Like [`catch`], but keeps [`first_stray`] from reporting the panic.
pub(crate) fn catch_expected<T>(code: impl FnOnce() -> T) -> Result<T, Panic> {
    let first = first_stray(true);
    let first_in_thread = first_stray(false);
    let result = catch(code);

    if let Ok(mut slot) = FIRST_IN_PROCESS.lock() {
        *slot = first;
    }
    FIRST_IN_THREAD.with(|slot| *slot.borrow_mut() = first_in_thread);
    result
}

/// Runs `code`, and returns its panic as an error instead of printing it.
pub(crate) fn catch<T>(code: impl FnOnce() -> T) -> Result<T, Panic> {
    install();
    CATCH_DEPTH.set(CATCH_DEPTH.get() + 1);
    let result = panic::catch_unwind(AssertUnwindSafe(code));
    CATCH_DEPTH.set(CATCH_DEPTH.get() - 1);
    result.map_err(from_payload)
}

/// Returns the hook's record of this panic, or just the message if the record is of another one.
fn from_payload(payload: Box<dyn std::any::Any + Send>) -> Panic {
    let message = payload_message(payload.as_ref());
    let last = LAST_IN_THREAD.with(|last| last.borrow_mut().take());
    last.filter(|panic| panic.message == message)
        .unwrap_or(Panic {
            message,
            location: None,
        })
}

fn describe(info: &PanicHookInfo<'_>) -> Panic {
    Panic {
        message: payload_message(info.payload()),
        location: info
            .location()
            .map(|location| normalize_location(format!("{}:{}", location.file(), location.line()))),
    }
}

/// Converts backslashes to `/`, and removes everything up to the last `../`. The compiler reaches a
/// learner's files, and some of the tests, through `../..`.
pub(crate) fn normalize_location(location: String) -> String {
    let location = location.replace('\\', "/");
    match location.rfind("../") {
        Some(offset) => location[offset + 3..].to_string(),
        None => location,
    }
}

/// Longer panic messages are truncated in traces and reports.
const MAX_MESSAGE_BYTES: usize = 8 * 1024;

fn payload_message(payload: &(dyn std::any::Any + Send)) -> String {
    let text = crate::internal::panic::message(payload).unwrap_or("a panic without a message");
    truncate(text.to_string(), MAX_MESSAGE_BYTES)
}
