//! [`states`]: the nodes after one step.

use crate::format::{Event, Kind, Splice};
use crate::parts::{entry, parts};
use crate::run::{Run, detail};
use crate::subject::Subject;
use crate::tell::Teller;
use crate::words::{time, with_names};
use serde::Serialize;
use std::collections::BTreeMap;

/// One node after a step.
#[derive(Serialize)]
pub struct NodeState {
    /// Its id in the trace.
    pub id: u32,
    /// What a reader calls it.
    pub name: String,
    /// `down`, `paused`, or nothing. A node that is down has the fields that it had before the crash.
    pub status: &'static str,
    /// Its fields, or else those of its `View`.
    pub fields: Vec<Field>,
    /// Its pending timers: `Retry, set to 100.000 ms in #12`.
    pub timers: Vec<String>,
    /// Whether the trace has its timers at all.
    pub knows_timers: bool,
}

/// One field of a node.
#[derive(Default, Serialize)]
pub struct Field {
    /// Empty if the node's `Debug` names no fields.
    pub name: String,
    /// In the notation of `Debug`.
    pub value: String,
    /// The items of a collection, or the fields of a struct. Empty for any other value.
    pub items: Vec<String>,
    /// What the step has changed in it.
    pub changes: Vec<String>,
}

/// The nodes after the step with this number, with whole values; `None` if the run has no such step.
pub fn states(run: &Run, number: usize) -> Option<Vec<NodeState>> {
    let teller = Teller {
        run,
        subject: &Subject::default(),
        is_whole: true,
    };
    run.events_until(number)?;
    Some(states_with(&teller, number - 1, &|value| {
        with_names(value, &run.trace.nodes)
    }))
}

pub(crate) fn states_with(
    teller: &Teller<'_>,
    step: usize,
    show: &dyn Fn(&str) -> String,
) -> Vec<NodeState> {
    let run = teller.run;
    let of_node = |id: u32| {
        let mut node = Node::default();
        for earlier in
            (0..=step).filter(|it| run.steps[*it].links.is_none() && run.head(*it).n == id)
        {
            run.events(earlier)
                .for_each(|event| node.take(event, earlier));
        }
        let changes = run
            .events(step)
            .filter(|it| it.n == id && it.k != Kind::Write);
        let changes: Vec<_> = changes.flat_map(|it| &detail(it).changes).collect();
        let field = |(name, value): (String, String)| {
            let is_own = |path: &str| {
                name.is_empty()
                    || path.trim_start_matches('[').split(['.', '[', ']']).next() == Some(&name)
            };
            let items = parts(&value).filter(|it| it.items.len() > 1 && teller.is_whole);
            Field {
                items: items.map_or(Vec::new(), |it| it.items.into_iter().map(show).collect()),
                changes: changes
                    .iter()
                    .filter(|it| is_own(&it.path))
                    .map(|it| teller.change(it))
                    .collect(),
                value: show(&value),
                name,
            }
        };
        let timer = |(name, (after, step)): (&&str, &(u64, usize))| {
            format!("{}, set to {} in #{}", show(name), time(*after), step + 1)
        };
        NodeState {
            id,
            name: run.name(id).to_string(),
            status: node.status,
            knows_timers: node.knows_timers,
            fields: node
                .fields()
                .into_iter()
                .filter(|it| !it.1.starts_with("PhantomData"))
                .map(field)
                .collect(),
            timers: node.timers.iter().map(timer).collect(),
        }
    };
    run.trace
        .nodes
        .iter()
        .map(|lane| of_node(lane.id))
        .collect()
}

#[derive(Default)]
struct Node<'r> {
    text: String,
    view: BTreeMap<&'r str, String>,
    status: &'static str,
    knows_timers: bool,
    /// Each with its duration, and the step that has set it.
    timers: BTreeMap<&'r str, (u64, usize)>,
}

impl<'r> Node<'r> {
    fn take(&mut self, event: &'r Event, step: usize) {
        for Splice(from, length, inserted) in &detail(event).splices {
            // A damaged file must not end the program.
            if let Some(end) = from
                .checked_add(*length)
                .filter(|end| self.text.get(*from..*end).is_some())
            {
                self.text.replace_range(*from..end, inserted);
            }
        }
        self.knows_timers |= detail(event).time.is_some();
        self.view.extend(
            event
                .s
                .iter()
                .map(|(name, value)| (name.as_str(), value.to_string())),
        );
        match event.k {
            Kind::Crash => (self.status, self.timers) = ("down", BTreeMap::new()),
            Kind::Pause => self.status = "paused",
            Kind::Up | Kind::Resume => self.status = "",
            Kind::Set => {
                _ = self
                    .timers
                    .insert(&event.m, (detail(event).time.unwrap_or_default(), step))
            }
            Kind::Unset | Kind::Timer => _ = self.timers.remove(&*event.m),
            _ => {}
        }
    }

    fn fields(&self) -> Vec<(String, String)> {
        if self.text.is_empty() {
            return self
                .view
                .iter()
                .map(|(name, value)| (name.to_string(), value.clone()))
                .collect();
        }
        // The variant of a cast, or a newtype, is around the struct.
        let mut text = self.text.as_str();
        while let Some(inner) = parts(text).filter(|it| it.open == b'(' && it.items.len() == 1) {
            text = inner.items[0];
        }
        let items = parts(text).filter(|it| it.open == b'{').map(|it| it.items);
        let named = |item: &str| {
            entry(item).map_or((String::new(), item.to_string()), |(name, value)| {
                (name.into(), value.into())
            })
        };
        items.map_or(vec![(String::new(), text.to_string())], |items| {
            items.into_iter().map(named).collect()
        })
    }
}
