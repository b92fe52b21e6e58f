//! Price Tag by waiting: leases are short, and every change waits until they have expired.
//!
//! The fronts never talk to each other, and they have no files. A front renews the lease of a popular item before it expires, so that
//! shoppers rarely wait.

use crate::given::price_tag::{Config, DRIFT_PERCENT, Item, Op, Ret, Tag, Wire};
use node::{Addr, Ctx, LocalTime, Node, OpId};
use std::collections::BTreeMap;
use std::time::Duration;

const LEASE: Duration = Duration::from_millis(250);
/// A read renews a lease that has less than this time left. It is also the least time between two `Get`s of an item.
const RENEW: Duration = Duration::from_millis(50);

/// A front's timers.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Timer {
    /// Goes on with this operation.
    Retry(OpId),
    /// All leases from before this change have expired.
    Expired(OpId),
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
struct Lease {
    tag: Tag,
    expiry: LocalTime,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
struct Get {
    request: u64,
    sent: LocalTime,
}

/// One shop front.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Front {
    cache: BTreeMap<Item, Lease>,
    /// The last `Get` of each item.
    gets: BTreeMap<Item, Get>,
    /// The reads without an answer, and the changes that the database has not confirmed.
    waiting: BTreeMap<OpId, Op>,
}

impl Node for Front {
    type Config = Config;
    type Msg = Wire<()>;
    type Timer = Timer;
    type Op = Op;
    type Ret = Ret;
    type View = ();

    fn boot(_cx: &mut Ctx<'_, Self>) -> Self {
        Front { cache: BTreeMap::new(), gets: BTreeMap::new(), waiting: BTreeMap::new() }
    }

    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, op: Op) {
        match op {
            Op::Read { item } => {
                let cached = self.cache.get(&item).copied().filter(|it| cx.now() < it.expiry);
                if cached.is_none_or(|it| it.expiry < cx.now() + RENEW) {
                    self.get(cx, item);
                }
                if let Some(Lease { tag, .. }) = cached {
                    return cx.ret(id, Ret::Price(tag));
                }
            }
            Op::Change { item, tag } => {
                cx.send(cx.cfg().database, Wire::Put { request: 0, item, tag });
            }
        }
        self.waiting.insert(id, op);
        cx.set_timer(Timer::Retry(id), RENEW);
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, _from: Addr, msg: Wire<()>) {
        let Wire::Row { request, item, tag } = msg else { return };
        let get = self.gets.get(&item).filter(|last| last.request == request);
        let expiry = get.map(|last| last.sent + LEASE).filter(|expiry| cx.now() < *expiry);
        self.cache.extend(expiry.map(|expiry| (item, Lease { tag, expiry })));
        self.waiting.retain(|id, op| {
            match *op {
                Op::Read { item: wanted } if wanted == item && expiry.is_some() => {
                    cx.ret(*id, Ret::Price(tag));
                }
                Op::Change { item: changed, tag: new } if changed == item && new <= tag => {
                    // The holder's clock may be slow, and this front's clock fast.
                    let wait = LEASE * (101 + DRIFT_PERCENT) / (100 - DRIFT_PERCENT);
                    cx.set_timer(Timer::Expired(*id), wait);
                }
                _ => return true,
            }
            cx.cancel_timer(Timer::Retry(*id));
            false
        });
    }

    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, timer: Timer) {
        match timer {
            Timer::Retry(id) => {
                if let Some(op) = self.waiting.remove(&id) {
                    self.on_op(cx, id, op);
                }
            }
            Timer::Expired(id) => cx.ret(id, Ret::Done),
        }
    }

    fn on_cancel(&mut self, cx: &mut Ctx<'_, Self>, id: OpId) {
        self.waiting.remove(&id);
        cx.cancel_timer(Timer::Expired(id));
    }

    fn view(&self, _now: LocalTime) {}
}

impl Front {
    fn get(&mut self, cx: &mut Ctx<'_, Self>, item: Item) {
        if self.gets.get(&item).is_none_or(|last| last.sent + RENEW <= cx.now()) {
            // A random number needs no file, and an answer from before a restart almost never has the same one.
            let request = u64::from(cx.choose(u32::MAX)) << 32 | u64::from(cx.choose(u32::MAX));
            self.gets.insert(item, Get { request, sent: cx.now() });
            cx.send(cx.cfg().database, Wire::Get { request, item });
        }
    }
}
