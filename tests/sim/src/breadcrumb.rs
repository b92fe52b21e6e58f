//! Keeps the running handler where others can see it, because an endless handler can report nothing itself.
//!
//! The runner repeats a test that has hit a limit, and reads the handler from the file `LAB_BREADCRUMB`. Under plain `cargo test`,
//! a [`Watchdog`] reads it. No other run pays for it.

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

/// The most bytes of an event's text.
const MAX_EVENT_BYTES: usize = 160;

struct Handler {
    node: Addr,
    name: &'static str,
    event: Option<Box<dyn Debug + Send>>,
}

#[derive(Default)]
struct Trail {
    file: Option<File>,
    names: BTreeMap<Addr, String>,
    /// A script has none.
    seed: Option<u64>,
    running: Option<Handler>,
    /// It tells a handler that hangs from a series of equal ones.
    count: u64,
}

type SharedTrail = Arc<Mutex<Trail>>;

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

/// Returns whether this thread has a trail.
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

/// A handler runs until this is dropped.
pub(crate) struct Running;

/// Without an input, the handler is `boot`.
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
    /// The first line of the file is the handler, or empty. The second line is the count.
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

    /// The running handler, with its node, its event and the seed.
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
