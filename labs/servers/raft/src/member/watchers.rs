//! Sends the store's changes to the open watches.
//!
//! A watch that starts in the past first catches up from the store's history, one limited batch at
//! a time. Once it's up to date, it joins [`Watchers`], and gets the new events at the end of each
//! step.

use super::super::api::{Event, KeyRange, Revision};
use super::super::request::{Ret, WatchSpec};
use super::turn::Turn;
use node::OpId;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Roughly how many bytes of events a lagging watch gets in one response.
const MAX_CATCH_UP_BYTES: usize = 1 << 20;

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Watchers {
    open: BTreeMap<OpId, WatchSpec>,
    /// The watches on a single key. Most watches are like that, and indexing them saves checking
    /// each one for every change.
    by_key: BTreeMap<Vec<u8>, BTreeSet<OpId>>,
    /// The watches on a range of keys.
    ranges: BTreeSet<OpId>,
    /// Every open watch has been sent its events up to this revision.
    pub notified_revision: Revision,
}

impl Watchers {
    fn add(&mut self, id: OpId, spec: WatchSpec) {
        if spec.keys.is_one() {
            let ids = self.by_key.entry(spec.keys.key.clone()).or_default();
            ids.insert(id);
        } else {
            self.ranges.insert(id);
        }
        self.open.insert(id, spec);
    }

    pub fn close(&mut self, id: OpId) {
        let Some(spec) = self.open.remove(&id) else {
            return;
        };
        self.ranges.remove(&id);
        if let Some(ids) = self.by_key.get_mut(&spec.keys.key) {
            ids.remove(&id);
            if ids.is_empty() {
                self.by_key.remove(&spec.keys.key);
            }
        }
    }

    /// Iterates over the watches that should get `event`. Those with the same keys come in the
    /// order of their IDs.
    fn matching(&self, event: &Event) -> impl Iterator<Item = (OpId, &WatchSpec)> {
        let key = &*event.kv.key;
        let ids = self.by_key.get(key).into_iter().flatten();
        ids.chain(&self.ranges)
            .filter_map(|id| Some((*id, self.open.get(id)?)))
            .filter(move |(_, spec)| spec.keys.contains(key) && event.kv.mod_revision >= spec.from)
    }
}

impl Turn<'_, '_> {
    /// Opens a watch, and sends it any past events. If they don't fit in one response, the
    /// operation ends, and the caller has to open it again from `resume`.
    pub fn watch(&mut self, id: OpId, mut spec: WatchSpec) {
        let header = self.node.header(self.cx.me());
        let store = &self.node.store;
        if spec.from <= 0 {
            spec.from = store.revision() + 1;
        }

        self.cx.ret_more(id, Ret::Watching(header));
        if spec.from < store.compacted() {
            return self.cx.ret(id, Ret::Compacted(header, store.compacted()));
        }

        if spec.from <= store.revision() {
            let limit = self.cx.cfg().limits.events_at_once;
            let (mut events, next) = store.events(&spec.keys, spec.from, limit, spec.prev_kv);
            let next = truncate_events(&mut events).unwrap_or(next);
            let is_behind = next <= store.revision();
            let ret = Ret::Events {
                header,
                resume: is_behind.then_some(next),
                events: events.into(),
            };
            if is_behind {
                return self.cx.ret(id, ret);
            }
            self.cx.ret_more(id, ret);
        }

        self.node.watchers.add(id, spec);
    }

    /// Sends the open watches the changes since the last call.
    pub fn notify_watchers(&mut self) {
        let revision = self.node.store.revision();
        let from = std::mem::replace(&mut self.node.watchers.notified_revision, revision) + 1;
        if from > revision || self.node.watchers.open.is_empty() {
            return;
        }
        if from < self.node.store.compacted() {
            return self.end_watches();
        }

        let header = self.node.header(self.cx.me());
        let store = &self.node.store;
        let watchers = &self.node.watchers;
        let prev_kv = watchers.open.values().any(|spec| spec.prev_kv);
        let (events, _) = store.events(&KeyRange::all(), from, usize::MAX, prev_kv);

        // One deletion can have any number of events, so watches that get the same ones share them.
        let mut groups: BTreeMap<_, (BTreeSet<OpId>, Vec<Event>)> = BTreeMap::new();
        for event in &events {
            for (id, spec) in watchers.matching(event) {
                let group = (&spec.keys, spec.prev_kv, spec.from.max(from));
                let (ids, group_events) = groups.entry(group).or_default();
                ids.insert(id);
                if ids.first() == Some(&id) {
                    let mut event = event.clone();
                    event.prev_kv = event.prev_kv.filter(|_| spec.prev_kv);
                    group_events.push(event);
                }
            }
        }

        for (ids, events) in groups.into_values() {
            let events: Arc<[Event]> = events.into();
            for id in ids {
                let ret = Ret::Events {
                    header,
                    events: Arc::clone(&events),
                    resume: None,
                };
                self.cx.ret_more(id, ret);
            }
        }
    }

    /// Ends all the watches, because we installed a snapshot that's compacted beyond the last
    /// revision that they were notified of.
    fn end_watches(&mut self) {
        let header = self.node.header(self.cx.me());
        let compacted = self.node.store.compacted();
        for id in std::mem::take(&mut self.node.watchers.open).into_keys() {
            self.cx.ret(id, Ret::Compacted(header, compacted));
        }
        self.node.watchers = Watchers {
            notified_revision: self.node.watchers.notified_revision,
            ..Watchers::default()
        };
    }
}

/// Cuts `events` after the revision in which they reach [`MAX_CATCH_UP_BYTES`]. Returns the first
/// revision that was cut off, if there is one.
fn truncate_events(events: &mut Vec<Event>) -> Option<Revision> {
    let mut bytes = 0;
    let reaches_limit = |event: &&Event| {
        bytes += event.size();
        bytes >= MAX_CATCH_UP_BYTES
    };
    let last = events.iter().find(reaches_limit)?.kv.mod_revision;
    let kept = events.partition_point(|event| event.kv.mod_revision <= last);
    let first_cut = events.drain(kept..).next()?;
    Some(first_cut.kv.mod_revision)
}
