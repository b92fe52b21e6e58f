//! Price Tag. The chapter is `book/src/challenges/2-price-tag.md`.
//!
//! A cached price has a lease, which begins when the front asks the database. A change is stored first. Then the front
//! recalls the other fronts' leases, and confirms when all have answered, or when every older lease has expired.

use crate::given::price_tag::{Config, Item, Op, Ret, Tag, Wire};
use node::{Addr, Ctx, LocalTime, Node, OpId};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

const FILE: &str = "boots";
const LEASE: Duration = Duration::from_millis(300);
/// A lease on the slowest clock, measured on the fastest one, is 300 ms * 1.1 / 0.9 = 367 ms.
const WAIT: Duration = Duration::from_millis(370);
const RETRY: Duration = Duration::from_millis(100);

/// What fronts send each other, inside [`Wire::Peer`].
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Msg {
    /// The database has this version.
    Recall { item: Item, version: u64 },
    /// The sender will never again show a version below this one.
    Recalled { item: Item, version: u64 },
}

/// A front's timers.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Timer {
    /// Repeats a `Get`.
    Fetch(Item),
    /// Repeats a `Put` or a `Recall`.
    Push(Item),
    /// All leases from before the change have expired.
    Waited(Item),
}

/// A tag, and the end of the right to show it.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
struct Lease {
    tag: Tag,
    until: LocalTime,
}

/// The newest `Get` for an item.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
struct Fetch {
    request: u64,
    sent: LocalTime,
}

/// The readers' side of one item.
#[derive(Clone, Default, PartialEq, Eq, Hash, Debug)]
struct Entry {
    lease: Option<Lease>,
    fetch: Option<Fetch>,
    readers: Vec<OpId>,
    /// Versions below this one have been recalled.
    floor: u64,
}

/// A change for which a manager waits.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Change {
    id: OpId,
    tag: Tag,
    stored: bool,
    /// The fronts that may still show an older tag.
    holders: BTreeSet<Addr>,
}

/// One shop front.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Front {
    /// The last request number. Its upper half counts the boots, so that no number is used twice.
    request: u64,
    entries: BTreeMap<Item, Entry>,
    changes: BTreeMap<Item, Change>,
}

impl Front {
    fn on_read(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, item: Item) {
        let entry = self.entries.entry(item).or_default();
        if let Some(lease) = entry.lease.filter(|lease| cx.now() < lease.until) {
            return cx.ret(id, Ret::Price(lease.tag));
        }
        entry.readers.push(id);
        if entry.fetch.is_none() {
            self.fetch(cx, item);
        }
    }

    fn fetch(&mut self, cx: &mut Ctx<'_, Self>, item: Item) {
        let entry = self.entries.entry(item).or_default();
        self.request += 1;
        let request = self.request;
        let sent = cx.now();
        entry.fetch = Some(Fetch { request, sent });
        cx.send(cx.cfg().database, Wire::Get { request, item });
        cx.set_timer(Timer::Fetch(item), RETRY);
    }

    /// Caches the answer to the newest `Get`, and gives it to the waiting shoppers.
    fn fill(&mut self, cx: &mut Ctx<'_, Self>, request: u64, item: Item, tag: Tag) {
        let entry = self.entries.entry(item).or_default();
        let Some(fetch) = entry.fetch.take_if(|fetch| fetch.request == request) else {
            return;
        };
        let until = fetch.sent + LEASE;
        if tag.version < entry.floor || cx.now() >= until {
            return self.fetch(cx, item);
        }
        cx.cancel_timer(Timer::Fetch(item));
        entry.lease = Some(Lease { tag, until });
        for id in entry.readers.drain(..) {
            cx.ret(id, Ret::Price(tag));
        }
    }

    /// Gives up the lease on an older version, and refuses such a version if it is still on its way.
    fn give_up(&mut self, item: Item, version: u64) {
        let entry = self.entries.entry(item).or_default();
        entry.floor = entry.floor.max(version);
        entry.lease.take_if(|lease| lease.tag.version < version);
    }

    fn on_change(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, item: Item, tag: Tag) {
        let others = cx.cfg().fronts.iter().filter(|front| **front != cx.me());
        let change = Change {
            id,
            tag,
            stored: false,
            holders: others.copied().collect(),
        };
        if let Some(earlier) = self.changes.insert(item, change) {
            cx.ret(earlier.id, Ret::TryAgain);
        }
        // The timer of an earlier change says nothing about this one.
        cx.cancel_timer(Timer::Waited(item));
        self.push(cx, item);
    }

    /// Sends what a change needs next.
    fn push(&mut self, cx: &mut Ctx<'_, Self>, item: Item) {
        let Some(change) = self.changes.get(&item) else {
            return;
        };
        if change.stored {
            let version = change.tag.version;
            cx.send_all(&change.holders, Wire::Peer(Msg::Recall { item, version }));
        } else {
            self.request += 1;
            let (request, tag) = (self.request, change.tag);
            cx.send(cx.cfg().database, Wire::Put { request, item, tag });
        }
        cx.set_timer(Timer::Push(item), RETRY);
    }

    /// Any row with the new version proves that the change is stored, whichever request it answers.
    fn check_stored(&mut self, cx: &mut Ctx<'_, Self>, item: Item, row: Tag) {
        let Some(change) = self.changes.get_mut(&item) else {
            return;
        };
        if change.stored || row.version < change.tag.version {
            return;
        }
        change.stored = true;
        self.give_up(item, row.version);
        cx.set_timer(Timer::Waited(item), WAIT);
        self.push(cx, item);
    }

    fn on_recalled(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, item: Item, version: u64) {
        let Some(change) = self.changes.get_mut(&item) else {
            return;
        };
        if change.stored && version >= change.tag.version {
            change.holders.remove(&from);
            if change.holders.is_empty() {
                self.confirm(cx, item);
            }
        }
    }

    fn confirm(&mut self, cx: &mut Ctx<'_, Self>, item: Item) {
        if let Some(change) = self.changes.remove(&item) {
            cx.ret(change.id, Ret::Done);
        }
    }
}

impl Node for Front {
    type Config = Config;
    type Msg = Wire<Msg>;
    type Timer = Timer;
    type Op = Op;
    type Ret = Ret;
    type View = ();

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        let boots: u64 = node::load(&cx.disk(), FILE).unwrap_or(0);
        node::save(&mut cx.disk(), FILE, &(boots + 1));
        cx.disk().sync(FILE);
        Front {
            request: boots << 32,
            entries: BTreeMap::new(),
            changes: BTreeMap::new(),
        }
    }

    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, op: Op) {
        match op {
            Op::Read { item } => self.on_read(cx, id, item),
            Op::Change { item, tag } => self.on_change(cx, id, item, tag),
        }
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, msg: Wire<Msg>) {
        match msg {
            Wire::Row { request, item, tag } => {
                self.check_stored(cx, item, tag);
                self.fill(cx, request, item, tag);
            }
            Wire::Peer(Msg::Recall { item, version }) => {
                self.give_up(item, version);
                cx.send(from, Wire::Peer(Msg::Recalled { item, version }));
            }
            Wire::Peer(Msg::Recalled { item, version }) => {
                self.on_recalled(cx, from, item, version)
            }
            Wire::Get { .. } | Wire::Put { .. } => {}
        }
    }

    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, timer: Timer) {
        match timer {
            Timer::Fetch(item) => self.fetch(cx, item),
            Timer::Push(item) => self.push(cx, item),
            Timer::Waited(item) => self.confirm(cx, item),
        }
    }

    fn view(&self, _now: LocalTime) {}
}
