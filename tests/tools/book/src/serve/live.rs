//! Pushes server-sent events to the open pages. [`super::watch`] publishes most of them, and
//! `live.js` receives them.
//!
//! | event | meaning |
//! |---|---|
//! | `results` | The learner's test results, as JSON. |
//! | `problem` | The error from the book's last build. It's empty if the build succeeded. |
//! | `reload` | The book was rebuilt. |
//! | `trace` | There's a new trace to replay. |
//! | `saved` | The learner edited the code whose run is being replayed. |

use std::io::Write;
use std::net::TcpStream;
use std::sync::{Condvar, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, UNIX_EPOCH};

use super::{Site, http};

/// The latest event with each name. A page that falls behind only needs the current state, so
/// there's no history.
#[derive(Default)]
pub struct Live {
    events: Mutex<Vec<Event>>,
    changed: Condvar,
}

#[derive(Clone)]
struct Event {
    /// Increases across all names. It's based on the time, so that a page that outlives its server
    /// can't mistake the next server's events for ones that it has seen.
    id: u64,
    name: &'static str,
    data: String,
}

/// How often we write to an idle stream. A failed write is how we learn that the page is gone.
const HEARTBEAT_INTERVAL: Duration = Duration::from_secs(10);
/// An SSE comment, which browsers ignore.
const HEARTBEAT: &str = ": alive\n\n";

impl Live {
    /// Sends an event to every open page, replacing the previous one with this `name`.
    pub fn publish(&self, name: &'static str, data: &str) {
        let mut events = self.lock();
        let next = events.iter().map(|event| event.id).max().unwrap_or(0) + 1;
        let now = UNIX_EPOCH.elapsed().unwrap_or_default();
        let id = next.max(now.as_millis() as u64);
        events.retain(|event| event.name != name);
        events.push(Event {
            id,
            name,
            data: data.to_owned(),
        });
        self.changed.notify_all();
    }

    /// Returns the ID of the newest event, or 0 if there hasn't been one.
    pub fn last_id(&self) -> u64 {
        self.lock().iter().map(|event| event.id).max().unwrap_or(0)
    }

    /// Waits for events that are newer than `last_seen`. Returns an empty list if a heartbeat is
    /// due first.
    fn wait(&self, last_seen: u64) -> Vec<Event> {
        let nothing_new =
            |events: &mut Vec<Event>| events.iter().all(|event| event.id <= last_seen);
        let (events, _) = self
            .changed
            .wait_timeout_while(self.lock(), HEARTBEAT_INTERVAL, nothing_new)
            .unwrap_or_else(PoisonError::into_inner);
        events
            .iter()
            .filter(|event| event.id > last_seen)
            .cloned()
            .collect()
    }

    fn lock(&self) -> MutexGuard<'_, Vec<Event>> {
        self.events.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Streams events to one page until it disconnects.
///
/// `path` ends with the ID of the last event before the page was served, as in `/.lab/events/7`, so
/// the page also gets the events that it missed while it wasn't connected.
pub fn stream(mut stream: &TcpStream, site: &Site, path: &str) {
    let newest = site.live.last_id();
    let mut last_seen = path
        .rsplit('/')
        .next()
        .and_then(|id| id.parse::<u64>().ok())
        // A higher ID must have come from an earlier server.
        .filter(|id| *id <= newest)
        .unwrap_or(newest);

    // Of the older events, the page needs the ones that describe state, but not an old `reload`.
    let mut opening = http::head(200, "text/event-stream", "") + HEARTBEAT;
    for event in site.live.lock().iter() {
        if event.id <= last_seen && matches!(event.name, "results" | "problem") {
            opening.push_str(&encode(event));
        }
    }
    let mut send = |text: String| {
        stream
            .write_all(text.as_bytes())
            .and_then(|()| stream.flush())
    };
    if send(opening).is_err() {
        return;
    }

    loop {
        let mut batch = String::from(HEARTBEAT);
        for event in site.live.wait(last_seen) {
            last_seen = last_seen.max(event.id);
            batch.push_str(&encode(&event));
        }
        if send(batch).is_err() {
            return;
        }
    }
}

fn encode(event: &Event) -> String {
    let mut data: String = event
        .data
        .lines()
        .map(|line| format!("data: {line}\n"))
        .collect();
    // Browsers ignore an event that has no `data` line.
    if data.is_empty() {
        data.push_str("data: \n");
    }
    format!("id: {}\nevent: {}\n{data}\n", event.id, event.name)
}
