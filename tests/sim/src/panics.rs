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
use std::io::Write;
use std::panic::{self, AssertUnwindSafe, PanicHookInfo};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, Once};

/// The start of the panic message when one of the simulator's self-checks fails.
pub(crate) const OUR_BUG: &str = "this is a bug in the simulator, not in your code.";

/// The start of the message of a `todo!`.
const TODO_PREFIX: &str = "not yet implemented";

/// The message of Rust's own last panic before it aborts, if a `Drop` panics during unwinding.
const PANIC_IN_CLEANUP: &str = "panic in a destructor during cleanup";

/// Longer panic messages are truncated in traces and reports.
const MAX_MESSAGE_BYTES: usize = 8 * 1024;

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
        let text = self.message.strip_prefix(TODO_PREFIX)?;
        Some(text.trim_prefix(": "))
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
    pub(crate) fn describe_callers(&self) -> String {
        let Some(location) = &self.location else {
            return String::new();
        };
        BACKTRACE.with_borrow(|last| match last {
            Some(last) if last.location == self.location => {
                frames::user_callers(&last.backtrace.to_string(), location)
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

/// A backtrace, and the `file:line` of the panic that it belongs to.
struct PanicBacktrace {
    location: Option<String>,
    backtrace: Backtrace,
}

thread_local! {
    /// The number of active calls to [`catch`]. The hook doesn't print while there are any.
    static CATCH_DEPTH: Cell<u32> = const { Cell::new(0) };
    /// Passes a panic's location from the hook to [`catch`].
    static LAST_IN_THREAD: RefCell<Option<Panic>> = const { RefCell::new(None) };
    static FIRST_IN_THREAD: RefCell<Option<Panic>> = const { RefCell::new(None) };
    /// From the latest panic other than a `todo!`. It only has frames if the panic was in a library
    /// or `RUST_BACKTRACE` is on.
    static BACKTRACE: RefCell<Option<PanicBacktrace>> = const { RefCell::new(None) };
}

static FIRST_IN_PROCESS: Mutex<Option<Panic>> = Mutex::new(None);

/// Whether the hook stays silent outside [`catch`] too.
static IS_SILENT: AtomicBool = AtomicBool::new(false);

/// Runs `code`, and returns its panic as an error instead of printing it. The panic still fails a
/// graded test, unless you [`forgive`] it.
pub(crate) fn catch<T>(code: impl FnOnce() -> T) -> Result<T, Panic> {
    install();
    CATCH_DEPTH.set(CATCH_DEPTH.get() + 1);
    let result = panic::catch_unwind(AssertUnwindSafe(code));
    CATCH_DEPTH.set(CATCH_DEPTH.get() - 1);
    result.map_err(take_caught)
}

/// Like [`catch`], but the panic doesn't fail a graded test.
pub(crate) fn catch_expected<T>(code: impl FnOnce() -> T) -> Result<T, Panic> {
    let in_process = first_in_process();
    let in_thread = first_in_thread();
    let result = catch(code);

    if let Ok(mut first) = FIRST_IN_PROCESS.lock() {
        *first = in_process;
    }
    FIRST_IN_THREAD.set(in_thread);
    result
}

/// Takes the hook's record of the panic with this payload. `resume_unwind` bypasses the hook, so
/// the record may be missing or stale. In that case, we only know the message.
fn take_caught(payload: Box<dyn std::any::Any + Send>) -> Panic {
    let message = payload_message(payload.as_ref());
    match LAST_IN_THREAD.take() {
        Some(last) if last.message == message => last,
        _ => Panic {
            message,
            location: None,
        },
    }
}

/// Installs the panic hook, unless it's already installed.
pub(crate) fn install() {
    static HOOK: Once = Once::new();
    HOOK.call_once(|| {
        let previous_hook = panic::take_hook();
        panic::set_hook(Box::new(move |info| {
            if info.payload_as_str() == Some(PANIC_IN_CLEANUP) {
                print_first_panic();
            }
            record(info);
            if CATCH_DEPTH.get() == 0 && !IS_SILENT.load(Ordering::Relaxed) {
                previous_hook(info);
            }
        }));
    });
}

/// Prints this thread's first panic in Rust's usual format, which `cargo lab` reads. Call this if
/// the process is about to abort, because then there won't be a report.
fn print_first_panic() {
    let Some(Panic { message, location }) = first_in_thread() else {
        return;
    };
    let thread = std::thread::current();
    let name = thread.name().unwrap_or("<unnamed>");
    let location = location.as_deref().unwrap_or("an unknown place");
    let text = format!("\nthread '{name}' panicked at {location}:\n{message}\n");
    // The test harness would capture an `eprintln!`, and lose it in the abort.
    let _ = std::io::stderr().write_all(text.as_bytes());
}

/// Stores a panic as the latest one, and as the first if there hasn't been another.
fn record(info: &PanicHookInfo<'_>) {
    let panic = Panic {
        message: payload_message(info.payload()),
        location: info.location().map(crate::trace::line_of),
    };

    if panic.todo().is_none() {
        // For a panic in a library, the report needs the backtrace to point at the user's code.
        let backtrace = if panic.is_in_library() {
            Backtrace::force_capture()
        } else {
            Backtrace::capture()
        };
        BACKTRACE.set(Some(PanicBacktrace {
            location: panic.location.clone(),
            backtrace,
        }));
    }

    update_first(&|first| {
        first.get_or_insert_with(|| panic.clone());
    });
    LAST_IN_THREAD.with(|last| {
        if let Ok(mut last) = last.try_borrow_mut() {
            *last = Some(panic);
        }
    });
}

/// Applies `change` to the first panic of both the process and this thread. It skips one that's
/// unavailable, because a panic inside the hook would abort the process.
fn update_first(change: &dyn Fn(&mut Option<Panic>)) {
    if let Ok(mut first) = FIRST_IN_PROCESS.lock() {
        change(&mut first);
    }
    FIRST_IN_THREAD.with(|first| {
        if let Ok(mut first) = first.try_borrow_mut() {
            change(&mut first);
        }
    });
}

/// Returns the first panic on any thread since [`reset`], even if it was caught.
pub(crate) fn first_in_process() -> Option<Panic> {
    FIRST_IN_PROCESS.lock().ok()?.clone()
}

/// Returns the first panic on this thread since [`reset`], even if it was caught.
pub(crate) fn first_in_thread() -> Option<Panic> {
    FIRST_IN_THREAD.with_borrow(Option::clone)
}

/// Forgets the first panic. A graded test calls this when it starts.
pub(crate) fn reset() {
    update_first(&|first| *first = None);
}

/// Forgets the panic of a node that stopped on purpose, so that it doesn't fail the test. An
/// earlier panic still counts.
pub(crate) fn forgive(panic: &Panic) {
    update_first(&|first| {
        if first.as_ref() == Some(panic) {
            *first = None;
        }
    });
}

/// Stops printing panics, on all threads. `cargo lab` gets the failure from the test's report
/// instead.
pub(crate) fn silence() {
    IS_SILENT.store(true, Ordering::Relaxed);
}

/// Takes this thread's recorded backtrace. Returns it if its panic happened at `location` and
/// `RUST_BACKTRACE` is on.
pub(crate) fn backtrace_at(location: &str) -> Option<Backtrace> {
    let last = BACKTRACE.take()?;
    if last.location? != location {
        return None;
    }

    // The recorded backtrace may have been forced, so its own status doesn't tell us.
    let is_enabled = Backtrace::capture().status() == BacktraceStatus::Captured;
    is_enabled.then_some(last.backtrace)
}

/// Runs `code` without letting its panics replace the recorded backtrace.
pub(crate) fn keeping_backtrace<T>(code: impl FnOnce() -> T) -> T {
    let last = BACKTRACE.take();
    let result = code();
    BACKTRACE.set(last);
    result
}

/// Makes a location relative to the workbook, with `/` as its separator. The compiler reaches some
/// files through `../..`, and knows those of another workspace by their full path.
pub(crate) fn normalize_location(location: String) -> String {
    let location = location.replace('\\', "/");
    let this_file = file!().replace('\\', "/");
    let root = this_file
        .strip_suffix("tests/sim/src/panics.rs")
        .unwrap_or_default();
    // A backtrace has the full path of the runner's copy, as in `…/lab-copies/PACKAGE/labs/…`.
    let in_copy = location
        .rsplit_once("/lab-copies/")
        .and_then(|(_, rest)| rest.split_once('/'));
    match location.rsplit_once("../").or(in_copy) {
        Some((_, rest)) => rest.to_string(),
        None => location.trim_prefix(root).to_string(),
    }
}

fn payload_message(payload: &(dyn std::any::Any + Send)) -> String {
    let formatted = payload.downcast_ref::<String>().map(String::as_str);
    let literal = payload.downcast_ref::<&str>().copied();
    let text = formatted.or(literal).unwrap_or("a panic without a message");
    truncate(text.to_string(), MAX_MESSAGE_BYTES)
}
