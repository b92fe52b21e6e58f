//! What open pages are told while they are open.

use std::io::Write;
use std::net::TcpStream;
use std::sync::{Condvar, Mutex, PoisonError};
use std::time::Duration;

use super::{Site, http};

/// The last word on each subject, numbered, so that a page that comes late gets what stands and no history.
#[derive(Default)]
pub struct Live {
    events: Mutex<Vec<Event>>,
    changed: Condvar,
}

#[derive(Clone)]
struct Event {
    id: u64,
    name: &'static str,
    text: String,
}

/// How often a silent stream says that it is alive, which is also how it learns that the page is gone.
const HEARTBEAT_INTERVAL: Duration = Duration::from_secs(10);

impl Live {
    /// Says `text` on `name` to every open page, in place of what was said of it before.
    pub fn publish(&self, name: &'static str, text: &str) {
        let mut events = self.events.lock().unwrap_or_else(PoisonError::into_inner);
        let id = events.iter().map(|one| one.id).max().unwrap_or(0) + 1;
        events.retain(|one| one.name != name);
        events.push(Event {
            id,
            name,
            text: text.to_owned(),
        });
        self.changed.notify_all();
    }

    /// What was said after number `after`, or nothing when a heartbeat is due.
    fn wait(&self, after: u64) -> Vec<Event> {
        let events = self.events.lock().unwrap_or_else(PoisonError::into_inner);
        let nothing_new = |events: &mut Vec<Event>| events.iter().all(|one| one.id <= after);
        let waited = self
            .changed
            .wait_timeout_while(events, HEARTBEAT_INTERVAL, nothing_new);
        let (events, _) = waited.unwrap_or_else(PoisonError::into_inner);
        events
            .iter()
            .filter(|one| one.id > after)
            .cloned()
            .collect()
    }

    /// The number of what was said last.
    pub fn last_id(&self) -> u64 {
        let events = self.events.lock().unwrap_or_else(PoisonError::into_inner);
        events.iter().map(|one| one.id).max().unwrap_or(0)
    }
}

/// Streams to one page until it goes away. A page that opens wants the results that stand, but no old call to reload; `path` ends with
/// the number of what it knows, so that it hears what was said while it did not listen.
pub fn stream(mut stream: &TcpStream, site: &Site, path: &str) {
    let head = http::head(200, "text/event-stream", "");
    let now = site.live.last_id();
    let known = path
        .rsplit('/')
        .next()
        .and_then(|end| end.parse::<u64>().ok());
    // A larger number is that of an earlier server.
    let mut id = known.filter(|known| *known <= now).unwrap_or(now);
    let mut text = String::from("retry: 1000\n\n");
    for one in site
        .live
        .wait_none()
        .into_iter()
        .filter(|one| one.id <= id && matches!(one.name, "results" | "problem"))
    {
        text.push_str(&event(&one));
    }
    if stream
        .write_all(head.as_bytes())
        .and_then(|()| stream.write_all(text.as_bytes()))
        .is_err()
    {
        return;
    }
    loop {
        let mut text = String::from(": alive\n\n");
        for one in site.live.wait(id) {
            id = id.max(one.id);
            text.push_str(&event(&one));
        }
        if stream
            .write_all(text.as_bytes())
            .and_then(|()| stream.flush())
            .is_err()
        {
            return;
        }
    }
}

impl Live {
    fn wait_none(&self) -> Vec<Event> {
        self.events
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .clone()
    }
}

fn event(one: &Event) -> String {
    let lines: String = one
        .text
        .lines()
        .map(|line| format!("data: {line}\n"))
        .collect();
    let lines = if lines.is_empty() {
        "data: \n".to_owned()
    } else {
        lines
    };
    format!("id: {}\nevent: {}\n{lines}\n", one.id, one.name)
}
