//! Records which handler is running, so that we can name one that never returns.
//!
//! When a test hits a limit, `cargo lab` reruns it with `LAB_BREADCRUMB` set to a file, and reads
//! the handler from there. In a graded test under plain `cargo test`, a [`Watchdog`] thread reads
//! it from memory. With neither of those, nothing is recorded.

mod watchdog;

use node::driver::{Input, Moment};
use node::{Addr, Plain};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::fmt::Debug;
use std::fs::File;
use std::io::{Seek, Write};
use std::sync::{Arc, LazyLock, Mutex};

pub(crate) use watchdog::Watchdog;

/// Longer descriptions of an event are truncated.
const MAX_EVENT_BYTES: usize = 160;

struct Handler {
    node: Addr,
    name: &'static str,
    /// The handler's message, timer or operation.
    event: Option<Box<dyn Debug + Send>>,
}

/// The running handler, and what we need in order to describe it.
#[derive(Default)]
struct Trail {
    file: Option<File>,
    names: BTreeMap<Addr, String>,
    /// The run's seed, or `None` in a script.
    seed: Option<u64>,
    running: Option<Handler>,
    /// Goes up whenever a handler starts or returns. That distinguishes one handler that hangs from
    /// a series of identical ones.
    count: u64,
}

type SharedTrail = Arc<Mutex<Trail>>;

/// The trail that all threads share if `LAB_BREADCRUMB` is set.
static FILE_TRAIL: LazyLock<Option<SharedTrail>> = LazyLock::new(|| {
    let file = File::create(std::env::var_os("LAB_BREADCRUMB")?).expect(EXPECT_RECORDED);
    Some(Arc::new(Mutex::new(Trail {
        file: Some(file),
        ..Trail::default()
    })))
});

thread_local! {
    static TRAIL: RefCell<Option<SharedTrail>> = RefCell::new(FILE_TRAIL.clone());
}

const EXPECT_RECORDED: &str = "the running handler can be recorded";

/// Applies `change` to this thread's trail. Returns false if the thread doesn't have one.
fn update(change: &dyn Fn(&mut Trail)) -> bool {
    TRAIL.with_borrow(|trail| {
        if let Some(trail) = trail {
            change(&mut trail.lock().expect(EXPECT_RECORDED));
        }
        trail.is_some()
    })
}

pub(crate) fn set_node_name(addr: Addr, name: &str) {
    update(&|trail| drop(trail.names.insert(addr, name.to_string())));
}

pub(crate) fn set_seed(seed: Option<u64>) {
    update(&|trail| trail.seed = seed);
}

/// A guard that marks the handler as finished when it's dropped.
pub(crate) struct Running;

/// Records that the handler for `input` is starting, or `boot` if there's no input. Returns `None`
/// if this thread has no trail.
pub(crate) fn begin<M: Plain, T: Plain, O: Plain>(
    at: &Moment,
    input: Option<&Input<M, T, O>>,
) -> Option<Running> {
    let is_recorded = update(&|trail| {
        let (name, event): (_, Option<Box<dyn Debug + Send>>) = match input {
            None => ("boot", None),
            Some(Input::Message(_, msg)) => ("on_message", Some(Box::new(msg.clone()))),
            Some(Input::Timer(timer)) => ("on_timer", Some(Box::new(timer.clone()))),
            Some(Input::Op(_, op)) => ("on_op", Some(Box::new(op.clone()))),
            Some(Input::Cancel(_)) => ("on_cancel", None),
        };
        trail.record(Some(Handler {
            node: at.me,
            name,
            event,
        }));
    });
    if is_recorded { Some(Running) } else { None }
}

impl Drop for Running {
    fn drop(&mut self) {
        update(&|trail| trail.record(None));
    }
}

impl Trail {
    /// Sets the running handler and overwrites the file, if there is one. The file's first line
    /// describes the handler (it's empty between handlers), and its second line is the count.
    fn record(&mut self, running: Option<Handler>) {
        self.running = running;
        self.count += 1;

        if let Some(mut file) = self.file.as_ref() {
            let text = format!("{}\n{}\n", self.describe().unwrap_or_default(), self.count);
            file.rewind()
                .and_then(|()| file.write_all(text.as_bytes()))
                .expect(EXPECT_RECORDED);
        }
    }

    /// Describes the running handler, including its node, its event and the seed.
    fn describe(&self) -> Option<String> {
        let Handler { node, name, event } = self.running.as_ref()?;
        let node = self.names.get(node).cloned().unwrap_or(node.to_string());

        let mut text = format!("`{name}` of {node}");
        if let Some(event) = event {
            text += &format!(
                ", with {}",
                crate::report::truncate(format!("{event:?}"), MAX_EVENT_BYTES)
            );
        }
        text.extend(self.seed.map(|seed| format!(" (seed {seed})")));
        Some(text)
    }
}
