//! Head Count with *exactly-once calls*: a door sends each other door numbered changes, one at a time, until they are acknowledged.
//!
//! Additions commute, so the doors need no common order. No change is ever sent again after its acknowledgement, so the receiver
//! must have it on its disk.

use crate::given::checked;
use crate::given::head_count::{Config, Op, Ret};
use node::{Addr, Ctx, LocalTime, Node, OpId};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::time::Duration;

const FILE: &str = "door";
const SEND_EVERY: Duration = Duration::from_millis(50);

/// What doors send each other.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Msg {
    /// The number of a call, from 1, and its change.
    Add(u64, i64),
    /// The call with this number is on the sender's disk.
    Added(u64),
}

/// The calls between this door and one other.
#[derive(Clone, Default, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
struct Link {
    /// The sum of the changes that are in no call yet.
    unsent: i64,
    /// The change of the last call, until that call is acknowledged.
    open: Option<i64>,
    last_sent: u64,
    last_received: u64,
}

/// One door. All of it is on the disk.
#[derive(Clone, Default, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Door {
    inside: i64,
    last_seq: u64,
    links: BTreeMap<Addr, Link>,
}

impl Node for Door {
    type Config = Config;
    type Msg = Msg;
    /// Sends to this door.
    type Timer = Addr;
    type Op = Op;
    type Ret = Ret;
    type View = ();

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        let mut door: Door = checked::load(&cx.disk(), FILE).unwrap_or_default();
        let me = cx.me();
        for &other in cx.cfg().doors.iter().filter(|it| **it != me) {
            door.links.entry(other).or_default();
            cx.set_timer(other, SEND_EVERY);
        }
        door
    }

    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, op: Op) {
        let Op::Pass { seq, change } = op else {
            return cx.ret(id, Ret::Inside(self.inside));
        };
        if seq > self.last_seq {
            self.last_seq = seq;
            self.inside += change;
            for (other, link) in &mut self.links {
                if link.unsent == 0 && link.open.is_none() {
                    cx.set_timer(*other, SEND_EVERY);
                }
                link.unsent += change;
            }
            self.save(cx);
        }
        cx.ret(id, Ret::Counted);
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, msg: Msg) {
        let link = self.links.entry(from).or_default();
        match msg {
            Msg::Add(number, change) => {
                if number > link.last_received {
                    link.last_received = number;
                    self.inside += change;
                    self.save(cx);
                }
                cx.send(from, Msg::Added(number));
            }
            Msg::Added(number) if number == link.last_sent => link.open = None,
            Msg::Added(_) => {}
        }
    }

    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, other: Addr) {
        let link = self.links.entry(other).or_default();
        if link.open.is_none() && link.unsent != 0 {
            link.open = Some(std::mem::take(&mut link.unsent));
            link.last_sent += 1;
            self.save(cx);
        }
        let link = &self.links[&other];
        if let Some(change) = link.open {
            cx.send(other, Msg::Add(link.last_sent, change));
            cx.set_timer(other, SEND_EVERY);
        }
    }

    fn view(&self, _now: LocalTime) {}
}

impl Door {
    fn save(&self, cx: &mut Ctx<'_, Self>) {
        checked::save(&mut cx.disk(), FILE, self);
        cx.disk().sync(FILE);
    }
}
