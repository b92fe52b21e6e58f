//! [`Lines`]: the events of a run as text, and the trace that is made of them. No code here is generic.

use crate::check::Violation;
use crate::clock::Clock;
use crate::scenario::{BandLabel, Label};
use crate::small::{self, Set};
use crate::trace::{self, Band, Event, Kind, Trace, clock_text};
use crate::world::focus::Focus;
use node::Addr;
use node::driver::{DiskOp, FileName};
use serde_json::{Map, Value};

#[derive(Clone)]
pub(super) struct Line {
    pub(super) event: Event,
    /// The events of one handler have the same group.
    pub(super) group: u64,
}

/// A node's view. It is read only if a line shows it.
pub(super) struct View<'v> {
    pub(super) fields: &'v dyn Fn() -> serde_json::Result<Value>,
    pub(super) bands: &'v dyn Fn() -> Vec<BandLabel>,
}

#[derive(Clone)]
pub(super) struct Lines {
    head: Trace,
    lines: Vec<Line>,
    group: u64,
    /// The index of this handler's first event.
    first: usize,
    views: small::Map<Addr, Map<String, Value>>,
    bands: small::Map<Addr, Vec<Band>>,
    dull: Set<u64>,
    /// Added to every time: a schedule of the explorer has many steps at one moment, and a reader
    /// wants them one after another.
    pub(super) shift: u64,
}

impl Lines {
    /// `head` is the trace without events.
    pub(super) fn new(head: Trace) -> Self {
        Lines {
            head,
            lines: Vec::new(),
            group: 0,
            first: 0,
            views: small::Map::new(),
            bands: small::Map::new(),
            dull: Set::new(),
            shift: 0,
        }
    }

    fn push(&mut self, k: Kind, t: u64, n: Addr) -> &mut Event {
        self.lines.push(Line {
            event: Event::new(k, t + self.shift, n.0),
            group: self.group,
        });
        let last = self.lines.len() - 1;
        &mut self.lines[last].event
    }

    /// The event that begins a group: what a handler was called with, or a fault.
    pub(super) fn begin(&mut self, k: Kind, t: u64, n: Addr) -> &mut Event {
        self.group += 1;
        self.first = self.lines.len();
        self.push(k, t, n)
    }

    pub(super) fn begin_text(&mut self, k: Kind, t: u64, n: Addr, text: String) {
        self.begin(k, t, n).m = text;
    }

    pub(super) fn sent(
        &mut self,
        t: u64,
        (n, to): (Addr, Addr),
        id: u64,
        label: Label,
        is_dull: bool,
    ) {
        if is_dull {
            self.dull.insert(id);
        }
        let event = self.push(Kind::Send, t, n);
        event.id = Some(id);
        event.to = Some(to.0);
        event.m = label.text;
        event.c = Some(label.class);
    }

    pub(super) fn dup(&mut self, t: u64, n: Addr, of: u64, id: u64) {
        if self.dull.contains(&of) {
            self.dull.insert(id);
        }
        let event = self.push(Kind::Dup, t, n);
        event.id = Some(id);
        event.of = Some(of);
    }

    pub(super) fn lost(&mut self, t: u64, n: Addr, id: u64) {
        self.push(Kind::Drop, t, n).id = Some(id);
    }

    pub(super) fn recv(&mut self, t: u64, n: Addr, id: u64) {
        self.begin(Kind::Recv, t, n).id = Some(id);
    }

    pub(super) fn asked(&mut self, t: u64, n: Addr, id: u64, text: String) {
        let event = self.begin(Kind::Op, t, n);
        event.id = Some(id);
        event.m = text;
    }

    pub(super) fn answered(&mut self, t: u64, n: Addr, id: u64, text: String) {
        let event = self.push(Kind::Ret, t, n);
        event.id = Some(id);
        event.m = text;
    }

    pub(super) fn wrote(&mut self, t: u64, n: Addr, file: &FileName, op: &DiskOp) {
        let count = |bytes: u64| format!("{bytes} byte{}", if bytes == 1 { "" } else { "s" });
        let text = match op {
            DiskOp::Append(bytes) => format!(
                "{} at the end of the file {file}",
                count(bytes.len() as u64)
            ),
            DiskOp::Replace(bytes) => {
                format!("the file {file} anew ({})", count(bytes.len() as u64))
            }
            DiskOp::Truncate(len) => format!("the file {file} cut down to {}", count(*len)),
            DiskOp::Remove => format!("that the file {file} is deleted"),
        };
        self.push(Kind::Write, t, n).m = text;
    }

    pub(super) fn synced(&mut self, t: u64, n: Addr, file: &FileName) {
        self.push(Kind::Sync, t, n).m = file.to_string();
    }

    pub(super) fn note(&mut self, t: u64, n: Addr, text: String) {
        self.push(Kind::Note, t, n).m = text;
    }

    pub(super) fn link(&mut self, k: Kind, t: u64, from: Addr, to: Addr) {
        self.begin(k, t, from).to = Some(to.0);
    }

    /// What the node shows after this group's first event.
    pub(super) fn shows(&mut self, n: Addr, view: Option<&View<'_>>, clock: &Clock) {
        let Some(line) = self.lines.get_mut(self.first) else {
            return;
        };
        if line.event.k == Kind::Crash {
            self.views.remove(&n);
            if self.bands.remove(&n).is_some_and(|b| !b.is_empty()) {
                line.event.b = Some(Vec::new());
            }
            return;
        }
        let Some(view) = view else { return };
        let fields = match (view.fields)() {
            Ok(Value::Object(fields)) => fields,
            Ok(Value::Null) => Map::new(),
            Ok(value) => {
                let mut fields = Map::new();
                fields.insert("view".to_string(), value);
                fields
            }
            Err(_) => return,
        };
        let before = self.views.entry(n).or_default();
        for (field, value) in &fields {
            if before.get(field) != Some(value) {
                line.event.s.insert(field.clone(), value.clone());
            }
        }
        for field in before.keys().filter(|f| !fields.contains_key(*f)) {
            line.event.s.insert(field.clone(), Value::Null);
        }
        *before = fields;
        let bands: Vec<Band> = (view.bands)()
            .into_iter()
            .map(|b| Band {
                l: b.text,
                u: b.until.map(|u| clock.true_time(u).as_micros()),
            })
            .collect();
        let open = self.bands.entry(n).or_default();
        if *open != bands {
            line.event.b = Some(bands.clone());
            *open = bands;
        }
    }

    /// The events from this index on.
    pub(super) fn events(&self, from: usize) -> impl Iterator<Item = &Event> {
        self.lines[from..].iter().map(|line| &line.event)
    }

    pub(super) fn is_dull(&self, message: u64) -> bool {
        self.dull.contains(&message)
    }

    /// Leaves out all events but those near the violation.
    pub(super) fn focus(&mut self, focus: &Focus) {
        let all = self.lines.len();
        self.lines = focus.select(std::mem::take(&mut self.lines));
        self.head.folded = all - self.lines.len();
        self.dull.clear();
    }

    /// The finished trace, without heartbeats that changed nothing, and with timers that led to nothing folded. If it
    /// `is_whole`, it has all events.
    pub(super) fn finish(
        mut self,
        violation: Option<(u64, &Violation)>,
        kept: Vec<String>,
        is_whole: bool,
    ) -> Trace {
        self.head.violation = violation.map(|(t, v)| trace::Violation {
            t: t + self.shift,
            invariant: v.invariant.clone(),
            message: v.message.clone(),
            nodes: v.nodes.iter().map(|a| a.0).collect(),
        });
        self.head.kept = kept;
        if is_whole {
            self.head.events = self.lines.into_iter().map(|line| line.event).collect();
            return self.head;
        }
        let hidden = self.hidden();
        let (shown, left_out): (Vec<Line>, Vec<Line>) = self.lines.into_iter().partition(|l| {
            l.event
                .id
                .is_none_or(|id| is_call(l.event.k) || !hidden.contains(&id))
        });
        let sent = left_out.iter().filter(|l| l.event.k == Kind::Send);
        self.head.left_out = sent.count();
        self.head.events = fold(shown);
        self.head
    }

    /// The dull messages whose receipt changed nothing and caused no event that is shown.
    fn hidden(&self) -> Set<u64> {
        let mut hidden = self.dull.clone();
        // Latest first: a receipt that only led to hidden messages may be hidden itself.
        let mut busy = None;
        for line in self.lines.iter().rev() {
            let event = &line.event;
            let shown_id = event
                .id
                .is_none_or(|id| is_call(event.k) || !hidden.contains(&id));
            let changes = !event.s.is_empty() || event.b.is_some();
            match (event.k, event.id) {
                (Kind::Recv, Some(id)) if changes || busy == Some(line.group) => {
                    hidden.remove(&id);
                }
                (Kind::Recv, _) => {}
                _ if shown_id => busy = Some(line.group),
                _ => {}
            }
        }
        hidden
    }
}

/// Every timer is shown, because it may cause what comes next. Consecutive firings on one node that led to nothing are
/// folded into the last one, which is the nearest to what comes next.
fn fold(lines: Vec<Line>) -> Vec<Event> {
    let mut sizes: small::Map<u64, usize> = small::Map::new();
    for line in &lines {
        *sizes.entry(line.group).or_default() += 1;
    }
    // Iterates backwards. For each node and timer: the index of its last firing, the number of firings, and the time of the
    // first.
    let mut idle: small::Map<(u32, String), (usize, u32, u64)> = small::Map::new();
    let mut events: Vec<Event> = Vec::with_capacity(lines.len());
    let tell = |events: &mut Vec<Event>, (at, count, since): (usize, u32, u64)| {
        if count > 1 {
            let since = clock_text(since);
            events[at].m += &format!(" ({count} times since {since}, and nothing came of it)");
        }
    };
    for line in lines.into_iter().rev() {
        let event = line.event;
        let bare = event.s.is_empty() && event.b.is_none() && sizes[&line.group] == 1;
        if event.k == Kind::Timer && bare {
            let key = (event.n, event.m.clone());
            if let Some((_, count, since)) = idle.get_mut(&key) {
                (*count, *since) = (*count + 1, event.t);
                continue;
            }
            idle.insert(key, (events.len(), 1, event.t));
        } else {
            idle.retain(|(n, _), folded| {
                if *n == event.n {
                    tell(&mut events, *folded);
                }
                *n != event.n
            });
        }
        events.push(event);
    }
    for (_, folded) in idle {
        tell(&mut events, folded);
    }
    events.reverse();
    events
}

/// Operations have numbers of their own.
fn is_call(k: Kind) -> bool {
    matches!(k, Kind::Op | Kind::Ret)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn of_timers_that_led_to_nothing_the_last_is_shown_with_their_number() {
        let line = |k, t, n, m: &str, group| {
            let mut event = Event::new(k, t, n);
            event.m = m.to_string();
            Line { event, group }
        };
        let timer = |t, n, m, group| line(Kind::Timer, t, n, m, group);
        let events = fold(vec![
            timer(1_000, 1, "beat", 1),
            timer(2_000, 1, "look", 2),
            timer(3_000, 1, "beat", 3),
            timer(3_500, 2, "beat", 4),
            timer(4_000, 1, "beat", 5),
            timer(5_000, 1, "beat", 6),
            line(Kind::Note, 5_000, 1, "tired", 6),
            timer(6_000, 1, "beat", 7),
        ]);
        let seen: Vec<_> = events.iter().map(|e| (e.t, e.n, e.m.as_str())).collect();
        let wanted = [
            (2_000, 1, "look"),
            (3_500, 2, "beat"),
            (
                4_000,
                1,
                "beat (3 times since 1.000 ms, and nothing came of it)",
            ),
            (5_000, 1, "beat"),
            (5_000, 1, "tired"),
            (6_000, 1, "beat"),
        ];
        assert_eq!(seen, wanted);
    }
}
