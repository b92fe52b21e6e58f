//! The extra information in a detailed trace: the nodes' fields, their saved values, the source
//! lines of their effects and probes, and what their crashes destroy. No code here is generic.
//!
//! An effect can happen long after its handler returned, or never. We therefore queue each effect's
//! details when the handler returns, and attach them to its event when it's carried out. Whatever
//! is still queued at a crash is reported as lost.

use crate::disk::{Disk, Kept, size};
use crate::small::Map;
use crate::time::micros;
use crate::trace::fields::{change, changes};
use crate::trace::{Damage, Detail, Event, Fields, HeldCall, Kind, line_of};
use crate::world::lines::Lines;
use node::driver::{Deed, DiskOp, FileName, Origin, take_probes};
use node::{Addr, OpId};
use std::collections::VecDeque;
use std::fmt::Debug;
use std::sync::Arc;
use std::time::Duration;

/// How much `Debug` text of its nodes one run may generate. Any more would take several seconds.
const MAX_FORMATTED_BYTES: usize = 400_000_000;

/// How many of a file's earlier saved values we remember.
const MAX_OLD_VALUES: usize = 16;

/// An effect or a timer change that a handler requested, with its label.
pub(super) enum Requested<'a> {
    Send(Addr, String),
    Ret(OpId, String),
    Write(&'a FileName, &'a DiskOp),
    Sync(&'a FileName),
    /// A timer's label, its value (since timers can share a label), and its duration unless it's
    /// being canceled.
    Timer(String, &'a dyn Debug, Option<Duration>),
}

/// What the recorder knows about a handler that has just returned.
pub(super) struct HandlerReport<'a> {
    /// The time on the node's own clock, in microseconds.
    pub(super) local_time: u64,
    /// Formats the node's fields, if that's possible.
    pub(super) fields: &'a mut dyn FnMut() -> Option<String>,
    pub(super) requests: &'a [Requested<'a>],
    /// The source locations of the requests.
    pub(super) origins: Vec<Origin>,
}

#[derive(Clone, Default)]
pub(super) struct Details {
    nodes: Map<u32, NodeDetails>,
    formatted_bytes: usize,
}

/// The bytes of a saved value, and its text.
type Saved = (Arc<[u8]>, String);

#[derive(Clone, Default)]
struct NodeDetails {
    fields: Fields,
    /// The latest values saved in each file. A crash may go back to any of them.
    saved: Map<FileName, Vec<Saved>>,
    /// The effects that have not happened yet, in order.
    queued: VecDeque<QueuedEffect>,
    /// What the current crash did to each file, as a sentence and as facts.
    losses: Vec<(String, Damage)>,
}

#[derive(Clone)]
struct QueuedEffect {
    kind: Kind,
    detail: Detail,
    /// How to refer to the effect if a crash prevents it.
    description: String,
    /// The index of its handler's first line.
    handler: usize,
    requested_at: u64,
}

impl Details {
    /// Records in `head` how a handler changed its node's fields.
    fn track_fields(
        &mut self,
        addr: Addr,
        fields: &mut dyn FnMut() -> Option<String>,
        head: &mut Detail,
    ) {
        if self.formatted_bytes < MAX_FORMATTED_BYTES
            && let Some(mut text) = fields()
        {
            self.formatted_bytes += text.len();
            if self.formatted_bytes >= MAX_FORMATTED_BYTES {
                text = "(the fields are too large to follow any further)".into();
            }
            self.nodes
                .entry(addr.0)
                .or_default()
                .fields
                .update(with_short_ids(text), head);
        }
    }

    /// If `event` is an effect, moves its queued details into it. `handler` is the index of the
    /// current handler's first line.
    pub(super) fn attach_to(&mut self, event: &mut Event, handler: usize) {
        let queued = &mut self.nodes.entry(event.n).or_default().queued;
        if let Some(index) = queued.iter().position(|effect| effect.kind == event.k) {
            event.d = queued.drain(..=index).next_back().map(|effect| {
                Box::new(Detail {
                    asked: (effect.handler != handler).then_some(effect.requested_at),
                    ..effect.detail
                })
            });
        }
    }
}

impl Lines {
    pub(super) fn is_detailed(&self) -> bool {
        self.details.is_some()
    }

    /// Returns the latest event, but only in a detailed trace.
    fn last_event(&mut self) -> Option<&mut Event> {
        self.details.as_ref()?;
        Some(&mut self.lines.last_mut()?.event)
    }

    pub(super) fn remark(&mut self, text: &str) {
        if let Some(event) = self.last_event() {
            event.detail().remark = text.to_string();
        }
    }

    /// Adds the `Debug` text of `value` to the latest event, if it differs from the label.
    pub(super) fn set_full_text(&mut self, value: &dyn Debug) {
        if let Some(event) = self.last_event()
            && let Some(whole) = full_text(&event.m, value)
        {
            event.detail().whole = whole;
        }
    }

    /// Records that a call reached a paused node.
    pub(super) fn record_held_call(
        &mut self,
        time: u64,
        addr: Addr,
        id: OpId,
        first_try: OpId,
        label: String,
    ) {
        if self.is_detailed() {
            self.facts.held_calls.push(HeldCall {
                time: time + self.shift,
                node: addr.0,
                id: id.number(),
                first_try: first_try.number(),
                label,
            });
        }
    }

    /// Records which probes the current handler passed.
    pub(super) fn record_probes(&mut self) {
        if !self.is_detailed() || self.group_start >= self.lines.len() {
            return;
        }

        let known = &mut self.facts.probes;
        let mut indices = Vec::new();
        for probe in take_probes() {
            let line = line_of(probe);
            let index = known.iter().position(|other| *other == line);
            indices.push(index.unwrap_or(known.len()));
            if index.is_none() {
                known.push(line);
            }
        }
        if !indices.is_empty() {
            let kind = self.lines[self.group_start].event.k;
            let id = self.id_at(self.group_start);
            self.facts.passed_probes.push((kind, id, indices));
        }
    }

    /// Records which rules the current handler was the first to break.
    pub(super) fn record_findings(&mut self) {
        if !self.is_detailed() || self.group_start >= self.lines.len() {
            return;
        }

        for finding in crate::referee::findings_after(self.facts.findings.len()) {
            let kind = self.lines[self.group_start].event.k;
            let id = self.id_at(self.group_start);
            self.facts.findings.push((kind, id, finding));
        }
    }

    /// Abbreviates each [`OpId`] in the labels of events and faults, to match the nodes' fields.
    pub(super) fn shorten_ids(&mut self) {
        if self.is_detailed() {
            let labels = self.lines.iter_mut().map(|line| &mut line.event.m);
            let faults = self.head.faults.iter_mut().map(|fault| &mut fault.text);
            for text in labels.chain(faults) {
                *text = with_short_ids(std::mem::take(text));
            }
        }
    }

    /// Records the details of the handler that just returned, and queues those of its effects.
    pub(super) fn record_handler(
        &mut self,
        time: u64,
        addr: Addr,
        handler: HandlerReport<'_>,
        disk: &Disk,
    ) {
        let HandlerReport {
            local_time,
            fields,
            requests,
            mut origins,
        } = handler;
        let (Some(details), Some(head)) = (&mut self.details, self.lines.get_mut(self.group_start))
        else {
            return;
        };
        let is_boot = head.event.k == Kind::Up;
        let head = head.event.detail();
        head.time = Some(local_time);
        details.track_fields(addr, fields, head);

        let node = details.nodes.entry(addr.0).or_default();
        let mut events = if is_boot {
            node.recover_saved_values(disk)
        } else {
            Vec::new()
        };

        // A test's wrapper only forwards the response of the node inside it, possibly under another
        // ID, so we want the inner node's source line.
        origins.retain(|origin| {
            !matches!(origin.deed, Deed::Ret(_))
                || !line_of(origin.place).starts_with("tests/graded")
        });
        for (nth, request) in requests.iter().enumerate() {
            let origin = request.take_origin(&mut origins);
            let mut detail = Detail {
                at: origin
                    .as_ref()
                    .map_or(String::new(), |origin| line_of(origin.place)),
                ..Detail::default()
            };

            let (kind, description) = match request {
                Requested::Send(to, text) => (Kind::Send, format!("the message {text} to {to}")),
                Requested::Ret(_, text) => (Kind::Ret, format!("the answer {text}")),
                Requested::Write(file, op) => {
                    node.record_write(
                        file,
                        op,
                        origin.and_then(|origin| origin.value),
                        &mut detail,
                    );
                    detail.is_unsynced = !requests[nth..]
                        .iter()
                        .any(|later| matches!(later, Requested::Sync(name) if name == file));
                    (Kind::Write, format!("the write to {file:?}"))
                }
                Requested::Sync(file) => {
                    if !node.has_file(file, disk) {
                        detail.remark = "there is no such file".into();
                    }
                    (Kind::Sync, format!("the end of the sync of {file:?}"))
                }
                Requested::Timer(text, timer, after) => {
                    detail.whole = full_text(text, timer).unwrap_or_default();
                    detail.time = after.map(micros);
                    let kind = after.map_or(Kind::Unset, |_| Kind::Set);
                    events.push((kind, text.clone(), detail));
                    continue;
                }
            };
            node.queued.push_back(QueuedEffect {
                kind,
                detail,
                description,
                handler: self.group_start,
                requested_at: time + self.shift,
            });
        }

        for (kind, text, detail) in events {
            let event = self.push(kind, time, addr);
            event.m = text;
            event.d = Some(Box::new(detail));
        }
    }

    /// Notes what a crash does to the unsynced writes of `file`, for [`Lines::record_losses`].
    pub(super) fn record_disk_damage(
        &mut self,
        addr: Addr,
        file: &FileName,
        pending: &[DiskOp],
        kept: Kept,
    ) {
        let Some(details) = &mut self.details else {
            return;
        };

        let writes = |count: usize| match count {
            1 => format!("the last write to {file:?}, which was not synced"),
            _ => format!("the last {count} writes to {file:?}, which were not synced"),
        };
        let (lost, is_torn) = match &pending[kept.whole.min(pending.len())..] {
            // A tear after the last byte leaves the write intact.
            [DiskOp::Append(bytes), rest @ ..] if kept.torn >= bytes.len() => (rest, false),
            lost @ [DiskOp::Append(_), ..] => (lost, kept.torn > 0),
            lost => (lost, false),
        };
        let text = match lost.first() {
            None => format!("happens to keep {}", writes(pending.len())),
            Some(op) if is_torn => {
                format!(
                    "tears {}: only {} of the first {} bytes stay",
                    writes(lost.len()),
                    kept.torn,
                    size(op)
                )
            }
            Some(_) => format!("loses {}", writes(lost.len())),
        };

        let node = details.nodes.entry(addr.0).or_default();
        let damage = Damage {
            node: addr.0,
            file: file.to_string(),
            lost_writes: lost.len(),
            is_torn,
            ..Damage::default()
        };
        node.losses.push((text, damage));
    }

    /// Follows a crash's event with one for each affected file, and one for each effect that it
    /// prevented.
    pub(super) fn record_losses(&mut self, time: u64, addr: Addr) {
        let Some(details) = &mut self.details else {
            return;
        };
        let node = details.nodes.entry(addr.0).or_default();
        let losses = std::mem::take(&mut node.losses);
        let queued = std::mem::take(&mut node.queued);

        for (text, mut damage) in losses {
            let event = self.push(Kind::Loss, time, addr);
            event.m = text;
            event.detail().name = damage.file.clone();
            damage.time = event.t;
            if damage.lost_writes > 0 {
                self.facts.damages.push(damage);
            }
        }
        for QueuedEffect {
            detail,
            description,
            ..
        } in queued
        {
            let event = self.push(Kind::Loss, time, addr);
            event.m = format!("comes before {description}");
            event.detail().at = detail.at;
        }
    }
}

impl NodeDetails {
    /// Returns whether there's a file to sync. One that was just removed counts, because its
    /// removal needs a sync too.
    fn has_file(&self, file: &FileName, disk: &Disk) -> bool {
        let is_written =
            |effect: &QueuedEffect| effect.kind == Kind::Write && effect.detail.name == **file;
        disk.read(file).is_some()
            || disk.pending().any(|(name, _)| name == file)
            || self.queued.iter().any(is_written)
    }

    /// Describes a write in `detail`. `value` is the text of what `node::save` or
    /// `node::append_record` wrote.
    fn record_write(
        &mut self,
        file: &FileName,
        op: &DiskOp,
        value: Option<String>,
        detail: &mut Detail,
    ) {
        detail.name = file.to_string();
        let saved = self.saved.entry(file.clone()).or_default();
        let (DiskOp::Replace(bytes), Some(value)) = (op, &value) else {
            detail
                .changes
                .extend(value.map(|record| change("", None, Some(&record))));
            return;
        };

        detail.is_save = true;
        detail.changes = match saved.last() {
            Some((_, before)) => changes(before, value),
            None => vec![change("", None, Some(value))],
        };
        saved.drain(..saved.len().saturating_sub(MAX_OLD_VALUES));
        saved.push((bytes.clone(), value.clone()));
    }

    /// Returns an event for each saved value that a restart finds on the disk, and forgets the
    /// values that were lost.
    fn recover_saved_values(&mut self, disk: &Disk) -> Vec<(Kind, String, Detail)> {
        let mut found = Vec::new();
        for (file, saved) in self.saved.iter_mut() {
            let kept = saved
                .iter()
                .rposition(|(bytes, _)| disk.durable(file) == Some(bytes));
            saved.truncate(kept.map_or(0, |index| index + 1));
            let detail = Detail {
                name: file.to_string(),
                ..Detail::default()
            };
            found.extend(
                saved
                    .last()
                    .map(|(_, value)| (Kind::Found, value.clone(), detail)),
            );
        }
        found
    }
}

impl Requested<'_> {
    /// Removes and returns the first origin that matches this request. A response may have been
    /// forwarded under another ID, so it falls back to the origin of any response.
    fn take_origin(&self, origins: &mut Vec<Origin>) -> Option<Origin> {
        let mut index = origins.iter().position(|origin| origin.deed == self.deed());
        if index.is_none() && matches!(self, Requested::Ret(..)) {
            index = origins
                .iter()
                .position(|origin| matches!(origin.deed, Deed::Ret(_)));
        }
        Some(origins.remove(index?))
    }

    fn deed(&self) -> Deed {
        match self {
            Requested::Send(..) => Deed::Send,
            Requested::Ret(id, _) => Deed::Ret(*id),
            Requested::Write(..) => Deed::Write,
            Requested::Sync(_) => Deed::Sync,
            Requested::Timer(..) => Deed::Timer,
        }
    }
}

/// Returns the `Debug` text of `value`, unless it equals the label or the label is empty. A lab
/// that draws its own traces adds its labels later.
fn full_text(label: &str, value: &dyn Debug) -> Option<String> {
    let whole = (!label.is_empty()).then(|| format!("{value:?}"))?;
    (whole != label).then_some(whole)
}

/// Replaces the `Debug` text of each client's [`OpId`] with a short form such as `call#8`.
fn with_short_ids(text: String) -> String {
    const LONG: &str = "OpId { inner: false, number: ";
    if !text.contains(LONG) {
        return text;
    }

    let mut pieces = text.split(LONG);
    let mut short = pieces.next().unwrap_or_default().to_string();
    for piece in pieces {
        short.extend(["call#", &piece.replacen(" }", "", 1)]);
    }
    short
}
