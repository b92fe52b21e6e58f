//! Catches panics of a learner's code, stores them with their location, and distinguishes them from a task that is still to
//! do.

mod frames;

use crate::check::Violation;
use crate::report::cut;
use node::Addr;
use std::backtrace::{Backtrace, BacktraceStatus};
use std::cell::{Cell, RefCell};
use std::panic::{self, AssertUnwindSafe, PanicHookInfo};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, Once};

/// How the panic of one of the simulator's own checks begins.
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
    /// The name of the task, if the panic says that a task is still to do.
    pub fn todo(&self) -> Option<&str> {
        let text = self.message.strip_prefix("not yet implemented")?;
        Some(text.strip_prefix(": ").unwrap_or(text))
    }

    /// Whether the simulator has broken one of its own rules.
    pub(crate) fn is_our_bug(&self) -> bool {
        self.message.starts_with(OUR_BUG)
    }

    /// Whether its location is outside of the user's code, and so tells little.
    pub(crate) fn is_in_library(&self) -> bool {
        self.location
            .as_deref()
            .is_some_and(frames::is_outside_of_workspace)
    }

    /// `, called from src/lib.rs:40`. It is empty unless this is the thread's last panic, and the program has line tables.
    pub(crate) fn callers(&self) -> String {
        BACKTRACE.with_borrow(|last| match (last, &self.location) {
            (Some((Some(place), backtrace)), Some(location)) if place == location => {
                let lines = frames::users_lines(&backtrace.to_string(), location);
                lines
                    .iter()
                    .map(|line| format!(", called from {line}"))
                    .collect()
            }
            _ => String::new(),
        })
    }

    /// The panic of a handler. `circumstances` follow its location.
    pub(crate) fn violation(&self, node: Addr, circumstances: &str) -> Violation {
        let place = self
            .location
            .as_deref()
            .map_or("an unknown place", frames::shortened);
        let message = format!(
            "{node} panicked at {place}{circumstances}: {}",
            self.message
        );
        Violation::new("the kit: no panic", message).at([node])
    }
}

thread_local! {
    /// Depth of [`caught`]: the hook stays silent inside.
    static WATCHED: Cell<u32> = const { Cell::new(0) };
    static LAST: RefCell<Option<Panic>> = const { RefCell::new(None) };
    /// The first panic of this thread.
    static OWN: RefCell<Option<Panic>> = const { RefCell::new(None) };
    /// The location and the backtrace of this thread's last panic, if it was in a library or `RUST_BACKTRACE` is set.
    static BACKTRACE: RefCell<Option<(Option<String>, Backtrace)>> = const { RefCell::new(None) };
}

static HOOK: Once = Once::new();
/// The first panic of the process.
static FIRST: Mutex<Option<Panic>> = Mutex::new(None);

/// Whether the hook stays silent outside of [`caught`] too.
static IS_SILENT: AtomicBool = AtomicBool::new(false);

/// Prints no panic of any thread from now on, because the runner gets the first one in the test's record.
pub(crate) fn silence() {
    IS_SILENT.store(true, Ordering::Relaxed);
}

/// The backtrace of this thread's last panic, if that panic happened at `location`, and `RUST_BACKTRACE` asks for it.
pub(crate) fn backtrace_at(location: &str) -> Option<Backtrace> {
    let (place, backtrace) = BACKTRACE.take()?;
    (place? == location && Backtrace::capture().status() == BacktraceStatus::Captured)
        .then_some(backtrace)
}

/// Runs `code`, whose panics do not replace the last backtrace.
pub(crate) fn keeping_backtrace<T>(code: impl FnOnce() -> T) -> T {
    let last = BACKTRACE.take();
    let result = code();
    BACKTRACE.set(last);
    result
}

/// Installs the hook that records every panic with its location. Idempotent.
pub(crate) fn install() {
    HOOK.call_once(|| {
        let before = panic::take_hook();
        panic::set_hook(Box::new(move |info| {
            let seen = describe(info);
            if seen.todo().is_none() {
                let backtrace = match seen.is_in_library() {
                    true => Backtrace::force_capture(),
                    false => Backtrace::capture(),
                };
                BACKTRACE.set(Some((seen.location.clone(), backtrace)));
            }
            if let Ok(mut first) = FIRST.lock() {
                first.get_or_insert_with(|| seen.clone());
            }
            OWN.with(|own| {
                if let Ok(mut own) = own.try_borrow_mut() {
                    own.get_or_insert_with(|| seen.clone());
                }
            });
            LAST.with(|last| {
                if let Ok(mut last) = last.try_borrow_mut() {
                    *last = Some(seen);
                }
            });
            if WATCHED.get() == 0 && !IS_SILENT.load(Ordering::Relaxed) {
                before(info);
            }
        }));
    });
}

/// The first panic that the hook has seen: in this thread, or in any if the process runs this one
/// test only. Code that swallows its own panic cannot hide it from here.
pub(crate) fn first_stray(any_thread: bool) -> Option<Panic> {
    if any_thread {
        return FIRST.lock().ok().and_then(|first| first.clone());
    }
    OWN.with(|own| own.borrow().clone())
}

/// Forgets what [`first_stray`] knows: before a graded test begins.
pub(crate) fn forget() {
    if let Ok(mut first) = FIRST.lock() {
        *first = None;
    }
    OWN.with(|own| own.borrow_mut().take());
}

/// Forgets the panic of a node that stopped on purpose, so that it does not fail the test. Other panics, before or after
/// it, stay.
pub(crate) fn forgive(panic: &Panic) {
    let same = |seen: &mut Option<Panic>| {
        if seen.as_ref() == Some(panic) {
            *seen = None;
        }
    };
    if let Ok(mut first) = FIRST.lock() {
        same(&mut first);
    }
    OWN.with(|own| same(&mut own.borrow_mut()));
}

/// As [`caught`], for a panic that a test expects. [`first_stray`] does not report it.
pub(crate) fn caught_on_purpose<T>(code: impl FnOnce() -> T) -> Result<T, Panic> {
    let (first, own) = (first_stray(true), first_stray(false));
    let result = caught(code);
    if let Ok(mut slot) = FIRST.lock() {
        *slot = first;
    }
    OWN.with(|slot| *slot.borrow_mut() = own);
    result
}

/// Runs `code`; a panic is returned.
pub(crate) fn caught<T>(code: impl FnOnce() -> T) -> Result<T, Panic> {
    install();
    WATCHED.set(WATCHED.get() + 1);
    let result = panic::catch_unwind(AssertUnwindSafe(code));
    WATCHED.set(WATCHED.get() - 1);
    result.map_err(of_payload)
}

fn of_payload(payload: Box<dyn std::any::Any + Send>) -> Panic {
    let message = text(payload.as_ref());
    let last = LAST.with(|last| last.borrow_mut().take());
    last.filter(|p| p.message == message).unwrap_or(Panic {
        message,
        location: None,
    })
}

fn describe(info: &PanicHookInfo<'_>) -> Panic {
    Panic {
        message: text(info.payload()),
        location: info
            .location()
            .map(|l| tidy(format!("{}:{}", l.file(), l.line()))),
    }
}

/// A location with `/` on every system, and without its leading `../`: the compiler reaches a learner's files, and some of the
/// tests, through `../..`.
pub(crate) fn tidy(place: String) -> String {
    let place = place.replace('\\', "/");
    match place.rfind("../") {
        Some(up) => place[up + 3..].to_string(),
        None => place,
    }
}

/// The maximum length of a panic's text in traces and reports, in bytes.
const LONGEST: usize = 8 * 1024;

fn text(payload: &(dyn std::any::Any + Send)) -> String {
    let text = crate::internal::panic::message(payload).unwrap_or("a panic without a message");
    cut(text.to_string(), LONGEST)
}
