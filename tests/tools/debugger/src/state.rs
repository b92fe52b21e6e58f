//! Reconstructs the nodes' fields and timers at any point in a run.
//!
//! A detailed trace stores each node's `Debug` text once, followed by the edits ([`Splice`]s) that
//! each step made to it. Replaying those edits gives the state that the replay page shows next to a
//! step, and that the terminal prints at the end of a story.

use crate::describe::Describer;
use crate::format::{Change, Event, Kind, Splice};
use crate::run::Run;
use crate::subject::Subject;
use crate::words::format_time;
use serde::Serialize;
use sim_trace::parts::{entry, parts};
use std::cmp::Reverse;
use std::collections::BTreeMap;

/// The approximate length that a field is shortened to at the end of a story.
const FIELD_BYTES: usize = 100;
/// If a node has more fields than this, the end of a story only shows [`KEPT_FIELDS`] of them.
const MAX_FIELDS: usize = 30;
const KEPT_FIELDS: usize = 6;

/// Whether a node is handling events. The page shows the serialized form next to the node's name.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Status {
    /// The node is up.
    #[default]
    #[serde(rename = "")]
    Running,
    /// The node's events are queued until it resumes.
    Paused,
    /// The node crashed and hasn't restarted.
    Down,
}

/// A node's state after a step, formatted for a reader.
#[derive(Serialize)]
pub struct NodeState {
    /// The node's ID in the trace.
    pub id: u32,
    /// Its display name, such as `server 1`.
    pub name: String,
    /// Whether it's running. A node that's down still shows its fields from before the crash.
    pub status: Status,
    /// Its fields or, if the trace doesn't have them, the fields of its `View`.
    pub fields: Vec<Field>,
    /// Its pending timers, such as `Retry, set to 100.000 ms in #12`.
    pub timers: Vec<String>,
    /// False if the trace doesn't record timers, in which case an empty `timers` means nothing.
    pub knows_timers: bool,
}

/// One field of a node.
#[derive(Default, Serialize)]
pub struct Field {
    /// The field's name. Empty if the node's `Debug` text has no named fields.
    pub name: String,
    /// The field's `Debug` text.
    pub value: String,
    /// The value's items or fields, for the page to list. Empty if there are fewer than two, or if
    /// values are being shortened.
    pub items: Vec<String>,
    /// The changes that the step made to this field.
    pub changes: Vec<String>,
}

/// Returns every node's full state after step `number`, or `None` if there's no such step.
pub fn states(run: &Run, number: usize) -> Option<Vec<NodeState>> {
    let step = run.step_with_number(number)?;
    let subject = Subject::default();
    let describer = Describer::verbose(run, &subject);

    let mut nodes = states_after(describer, step, &|value| describer.with_names(value));
    for node in &mut nodes {
        add_changes(describer, step, node);
    }
    Some(nodes)
}

/// Returns every node's state at the end of the run, with long values shortened.
pub(crate) fn final_states(describer: Describer<'_>) -> Vec<NodeState> {
    let Some(last) = describer.run.all_steps().last() else {
        return Vec::new();
    };

    let mut nodes = states_after(describer, last, &|value| {
        describer.abridge_to(FIELD_BYTES, value)
    });
    for node in &mut nodes {
        limit_fields(&mut node.fields, describer.subject);
    }
    nodes
}

/// Returns a node's `Debug` text after `step`, or an empty string if the trace doesn't have it.
pub(crate) fn fields_after(run: &Run, node: u32, step: usize) -> String {
    Snapshot::after(run, node, step).text
}

/// Shortens a very long list of fields, as in a capstone service, which has one for each key. Keeps
/// the fields about the subject, and then the largest ones.
fn limit_fields(fields: &mut Vec<Field>, subject: &Subject) {
    if fields.len() <= MAX_FIELDS {
        return;
    }

    fields.sort_by_cached_key(|field| Reverse((subject.may_be_in(&field.name), field.value.len())));
    let hidden = fields.len() - KEPT_FIELDS;
    fields.truncate(KEPT_FIELDS);
    fields.push(Field {
        value: format!("… and {hidden} more"),
        ..Field::default()
    });
}

type FormatValue<'f> = &'f dyn Fn(&str) -> String;

fn states_after(
    describer: Describer<'_>,
    step: usize,
    format_value: FormatValue<'_>,
) -> Vec<NodeState> {
    let mut states = Vec::new();
    for lane in &describer.run.trace().nodes {
        let node = Snapshot::after(describer.run, lane.id, step);
        let fields = node
            .fields()
            .into_iter()
            .filter(|(_, value)| !value.starts_with("PhantomData"))
            .map(|(name, value)| field(name, value, describer.is_verbose, format_value));
        let timers = node.timers.values().map(|timer| {
            let label = format_value(timer.label);
            let duration = format_time(timer.duration_micros);
            format!("{label}, set to {duration} in #{}", timer.set_in + 1)
        });

        states.push(NodeState {
            id: lane.id,
            name: lane.name.clone(),
            status: node.status,
            fields: fields.collect(),
            timers: timers.collect(),
            knows_timers: node.knows_timers,
        });
    }
    states
}

fn field(name: &str, value: &str, with_items: bool, format_value: FormatValue<'_>) -> Field {
    let items = match parts(value) {
        Some(parts) if with_items && parts.items.len() > 1 => parts.items,
        _ => Vec::new(),
    };
    Field {
        name: name.to_string(),
        value: format_value(value),
        items: items.into_iter().map(format_value).collect(),
        changes: Vec::new(),
    }
}

/// Attaches each of the step's changes to the field that it affects.
fn add_changes(describer: Describer<'_>, step: usize, node: &mut NodeState) {
    // A write's changes apply to a file, not to the node.
    let changes = describer
        .run
        .events(step)
        .filter(|event| event.node() == node.id && event.kind() != Kind::Write)
        .flat_map(Event::changes);
    for change in changes {
        for field in &mut node.fields {
            if field.name.is_empty() || field.name == outermost_field(change) {
                field.changes.push(describer.change(change));
            }
        }
    }
}

/// Returns `trips` for a change to `trips[7].phase`.
fn outermost_field(change: &Change) -> &str {
    let path = change.path.trim_start_matches('[');
    path.split(['.', '[', ']']).next().unwrap_or_default()
}

/// A node's raw state, built up by applying its events in order.
#[derive(Default)]
struct Snapshot<'r> {
    /// The node's `Debug` text. Empty if the trace doesn't have it.
    text: String,
    /// The fields of its `View`.
    view: BTreeMap<&'r str, String>,
    status: Status,
    knows_timers: bool,
    /// The pending timers, keyed by their full text, since different timers can share a label.
    timers: BTreeMap<&'r str, PendingTimer<'r>>,
}

struct PendingTimer<'r> {
    label: &'r str,
    duration_micros: u64,
    /// The step that set the timer.
    set_in: usize,
}

impl<'r> Snapshot<'r> {
    fn after(run: &'r Run, id: u32, last_step: usize) -> Self {
        let mut node = Snapshot::default();
        for step in (0..=last_step).filter(|step| run.node(*step) == Some(id)) {
            for event in run.events(step) {
                node.apply(event, step);
            }
        }
        node
    }

    fn apply(&mut self, event: &'r Event, step: usize) {
        let details = event.details();
        for Splice(start, length, inserted) in &details.splices {
            let range = *start..start.saturating_add(*length);
            // Skip an invalid range, so that a corrupt trace file can't cause a panic.
            if self.text.get(range.clone()).is_some() {
                self.text.replace_range(range, inserted);
            }
        }
        for (name, value) in event.view_changes() {
            self.view.insert(name, value.to_string());
        }

        self.knows_timers |= details.time.is_some();
        match event.kind() {
            Kind::Crash => {
                self.status = Status::Down;
                self.timers.clear();
            }
            Kind::Pause => self.status = Status::Paused,
            Kind::Up | Kind::Resume => self.status = Status::Running,
            Kind::Set => {
                let timer = PendingTimer {
                    label: event.label(),
                    duration_micros: event.timer_duration().unwrap_or_default(),
                    set_in: step,
                };
                self.timers.insert(event.full_text(), timer);
            }
            Kind::Unset | Kind::Timer => {
                self.timers.remove(event.full_text());
            }
            _ => {}
        }
    }

    /// Returns each field as `(name, value)`. The name is empty if the value has none.
    fn fields(&self) -> Vec<(&str, &str)> {
        if self.text.is_empty() {
            return self
                .view
                .iter()
                .map(|(name, value)| (*name, value.as_str()))
                .collect();
        }

        // The struct may be wrapped in a newtype, or in a variant for the node's role.
        let mut text = self.text.as_str();
        while let Some(wrapper) = parts(text)
            && wrapper.open == b'('
            && let [inner] = wrapper.items[..]
        {
            text = inner;
        }

        match parts(text) {
            Some(record) if record.open == b'{' => {
                let named = |item| entry(item).unwrap_or(("", item));
                record.items.into_iter().map(named).collect()
            }
            _ => vec![("", text)],
        }
    }
}
