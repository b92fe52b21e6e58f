//! Price Tag: shop fronts cache the prices of a database, and none shows an old price after a change is confirmed.

use super::checked;
use node::{Addr, Ctx, Data, LocalTime, Node, OpId};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::marker::PhantomData;

/// Each clock, and so each timer, runs at most this much faster or slower than true time.
pub const DRIFT_PERCENT: u32 = 10;

/// Something that the shop sells.
pub type Item = u32;

/// One price of an item. Of two tags of an item, the one with the higher version is the newer one.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Tag {
    /// Grows with each change of the item, and can skip numbers.
    pub version: u64,
    /// The price.
    pub cents: u64,
}

impl Tag {
    /// The tag of every item before its first change.
    pub const FIRST: Tag = Tag {
        version: 0,
        cents: 100,
    };
}

/// What every front knows from the start.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Config {
    /// All fronts, this one included, in the same order everywhere.
    pub fronts: Vec<Addr>,
    /// The [`Database`].
    pub database: Addr,
}

/// What a shopper or a manager asks a front.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Op {
    /// A shopper asks for the price.
    Read {
        /// The item.
        item: Item,
    },
    /// The item's one manager sets a new price. The manager retries until the answer is [`Ret::Done`], and begins the next change
    /// only then.
    Change {
        /// The item.
        item: Item,
        /// The new price, with the version that the manager has chosen.
        tag: Tag,
    },
}

/// What the front answers.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Ret {
    /// The answer to a read.
    Price(Tag),
    /// The database has stored the change, and no read that begins from now on shows an older tag, at any front.
    Done,
    /// A shopper retries at the same front, and a manager at the next one. This promises nothing.
    TryAgain,
}

/// All messages on the network. `M` is the type of your own.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Wire<M> {
    /// From one front to another. The database ignores it.
    Peer(M),
    /// Asks the database for an item's tag.
    Get {
        /// Any number. The answer repeats it.
        request: u64,
        /// The item.
        item: Item,
    },
    /// Asks the database to store a tag, unless it has one with the same or a higher version. So a copy does no harm.
    Put {
        /// Any number. The answer repeats it.
        request: u64,
        /// The item.
        item: Item,
        /// The new tag.
        tag: Tag,
    },
    /// The database's answer to a `Get` or a `Put`.
    Row {
        /// The number from the request.
        request: u64,
        /// The item.
        item: Item,
        /// The item's tag when the database had handled the request. It is on the database's disk.
        tag: Tag,
    },
}

/// The database for fronts of the type `F`. It answers each request once, and never sends anything else.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Database<F> {
    rows: BTreeMap<Item, Tag>,
    front: PhantomData<F>,
}

const FILE: &str = "rows";

impl<M: Data, F: Node<Msg = Wire<M>>> Node for Database<F> {
    type Config = ();
    type Msg = Wire<M>;
    type Timer = F::Timer;
    type Op = Op;
    type Ret = Ret;
    type View = ();

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        Database {
            rows: checked::load(&cx.disk(), FILE).unwrap_or_default(),
            front: PhantomData,
        }
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, msg: Wire<M>) {
        let (Wire::Get { request, item } | Wire::Put { request, item, .. }) = msg else {
            return;
        };
        let mut tag = self.rows.get(&item).copied().unwrap_or(Tag::FIRST);
        if let Wire::Put { tag: new, .. } = msg
            && new.version > tag.version
        {
            tag = new;
            self.rows.insert(item, tag);
            checked::save(&mut cx.disk(), FILE, &self.rows);
            cx.disk().sync(FILE);
        }
        cx.send(from, Wire::Row { request, item, tag });
    }

    fn on_timer(&mut self, _cx: &mut Ctx<'_, Self>, _timer: F::Timer) {}

    /// Clients ask the fronts only.
    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, _op: Op) {
        cx.ret(id, Ret::TryAgain);
    }

    fn view(&self, _now: LocalTime) {}
}
