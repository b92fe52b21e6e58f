//! Head Count with numbered totals. A door sends its own total until the others have stored it, and then falls silent.

use crate::given::head_count::{Config, Op, Ret};
use node::{Addr, Ctx, LocalTime, Node, OpId};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

const FILE: &str = "totals";
const TICK: Duration = Duration::from_millis(300);

/// The sum of one door's passages up to `seq`.
#[derive(
    Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize,
)]
pub struct Total {
    seq: u64,
    sum: i64,
}

/// What doors send each other.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Msg {
    /// The sender's own total.
    News(Total),
    /// The total with this `seq`, or a newer one, is on the sender's disk.
    Stored(u64),
}

/// A door's timers.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Timer {
    /// Sends the total to the doors that lack it.
    Tick,
}

/// One door.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Door {
    totals: BTreeMap<Addr, Total>,
    /// The doors that have stored this door's newest total.
    informed: BTreeSet<Addr>,
}

impl Door {
    fn total(&self, door: Addr) -> Total {
        self.totals.get(&door).copied().unwrap_or_default()
    }

    fn store(&mut self, cx: &mut Ctx<'_, Self>, door: Addr, total: Total) {
        self.totals.insert(door, total);
        node::save(&mut cx.disk(), FILE, &self.totals);
        cx.disk().sync(FILE);
    }
}

impl Node for Door {
    type Config = Config;
    type Msg = Msg;
    type Timer = Timer;
    type Op = Op;
    type Ret = Ret;
    type View = ();

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        cx.set_timer(Timer::Tick, TICK);
        Door { totals: node::load(&cx.disk(), FILE).unwrap_or_default(), informed: BTreeSet::new() }
    }

    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, op: Op) {
        match op {
            Op::Pass { seq, change } => {
                let mine = self.total(cx.me());
                if seq > mine.seq {
                    let sum = mine.sum + change;
                    self.store(cx, cx.me(), Total { seq, sum });
                    self.informed.clear();
                }
                cx.ret(id, Ret::Counted);
            }
            Op::Read => {
                let inside = self.totals.values().map(|total| total.sum).sum();
                cx.ret(id, Ret::Inside(inside));
            }
        }
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, msg: Msg) {
        match msg {
            Msg::News(total) => {
                if total.seq > self.total(from).seq {
                    self.store(cx, from, total);
                }
                cx.send(from, Msg::Stored(total.seq));
            }
            Msg::Stored(seq) => {
                if seq == self.total(cx.me()).seq {
                    self.informed.insert(from);
                }
            }
        }
    }

    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, _timer: Timer) {
        for &door in &cx.cfg().doors {
            if door != cx.me() && !self.informed.contains(&door) {
                cx.send(door, Msg::News(self.total(cx.me())));
            }
        }
        cx.set_timer(Timer::Tick, TICK);
    }

    fn view(&self, _now: LocalTime) {}
}
