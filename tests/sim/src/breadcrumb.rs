//! Writes the running handler into the file `LAB_BREADCRUMB`.
//!
//! An endless loop ends with the process, which can then report nothing. So the runner repeats such a test with this file, and
//! reads which handler has not returned. No other run pays for it.

use node::Addr;
use node::driver::{Input, Moment};
use std::collections::BTreeMap;
use std::fmt::Debug;
use std::fs::File;
use std::io::{Seek, Write};
use std::sync::{LazyLock, Mutex};

/// The most bytes of an event's text.
const LONGEST: usize = 160;

struct Trail {
    file: File,
    names: BTreeMap<Addr, String>,
    /// It tells a handler that hangs from a series of equal ones.
    count: u64,
}

static TRAIL: LazyLock<Option<Mutex<Trail>>> = LazyLock::new(|| {
    let file = File::create(std::env::var_os("LAB_BREADCRUMB")?).expect(FAILED);
    Some(Mutex::new(Trail {
        file,
        names: BTreeMap::new(),
        count: 0,
    }))
});

const FAILED: &str = "the runner's file for the running handler can be written";

pub(crate) fn name(addr: Addr, name: &str) {
    if let Some(trail) = &*TRAIL {
        trail
            .lock()
            .expect(FAILED)
            .names
            .insert(addr, name.to_string());
    }
}

/// A handler runs until this is dropped.
pub(crate) struct Running;

/// Without an input, the handler is `boot`.
#[inline]
pub(crate) fn begin<M: Debug, T: Debug, O: Debug>(
    at: &Moment,
    input: Option<&Input<M, T, O>>,
) -> Option<Running> {
    TRAIL.as_ref()?;
    let (handler, event): (_, Option<&dyn Debug>) = match input {
        None => ("boot", None),
        Some(Input::Message(_, msg)) => ("on_message", Some(msg)),
        Some(Input::Timer(timer)) => ("on_timer", Some(timer)),
        Some(Input::Op(_, op)) => ("on_op", Some(op)),
        Some(Input::Cancel(_)) => ("on_cancel", None),
    };
    write(Some((at.me, handler, event)));
    Some(Running)
}

impl Drop for Running {
    fn drop(&mut self) {
        write(None);
    }
}

/// The first line of the file is the handler, or empty. The second line is the count.
fn write(running: Option<(Addr, &str, Option<&dyn Debug>)>) {
    let Some(trail) = &*TRAIL else { return };
    let trail = &mut *trail.lock().expect(FAILED);
    let mut text = String::new();
    if let Some((addr, handler, event)) = running {
        let node = trail.names.get(&addr).cloned().unwrap_or(addr.to_string());
        text = format!("`{handler}` of {node}");
        text.extend(
            event.map(|it| format!(", with {}", crate::report::cut(format!("{it:?}"), LONGEST))),
        );
    }
    trail.count += 1;
    let text = format!("{text}\n{}\n", trail.count);
    trail
        .file
        .rewind()
        .and_then(|()| trail.file.write_all(text.as_bytes()))
        .expect(FAILED);
}
