//! Trip Desk with *holds*: the desk holds a place at all suppliers at once, and books only when it has all holds.
//!
//! A forgotten hold expires, so the desk stores nothing until it books. Then it syncs one record. No other record needs a sync: an order
//! that has ended never changes again, so repeating the requests after a crash leads to the same answer.

use crate::given::trip_desk::{Config, Msg, Op, Reference, Ret, Status, Trip};
use node::{Addr, Ctx, LocalTime, Node, OpId};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

const FILE: &str = "phases";
const RETRY: Duration = Duration::from_millis(60);

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
enum Phase {
    Holding,
    Confirming,
    /// A hold has expired before its booking. Every supplier knows the order, so no cancellation can overtake it.
    Undoing,
    Booked,
    Refused,
}

/// The desk's timers.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Timer {
    /// Repeats this trip's requests that have no answer.
    Retry(Trip),
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Progress {
    phase: Phase,
    /// The suppliers that have not completed the phase.
    open: BTreeSet<Addr>,
}

/// The desk.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Desk {
    trips: BTreeMap<Trip, Progress>,
    /// The latest try of each customer who waits.
    waiting: BTreeMap<Trip, OpId>,
}

impl Node for Desk {
    type Config = Config;
    type Msg = Msg;
    type Timer = Timer;
    type Op = Op;
    type Ret = Ret;
    type View = ();

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        let found = node::read_records::<_, (Trip, Phase)>(&cx.disk(), FILE);
        assert!(!found.damaged, "broken disk: file {FILE:?} is damaged");
        cx.disk().truncate(FILE, found.good_len);
        let mut phases = BTreeMap::new();
        phases.extend(found.records);
        let mut desk = Desk::default();
        for (trip, phase) in phases {
            desk.enter(cx, trip, phase);
        }
        desk
    }

    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, Op::Book(trip): Op) {
        self.waiting.insert(trip, id);
        if self.trips.contains_key(&trip) {
            self.answer(cx, trip);
        } else {
            self.enter(cx, trip, Phase::Holding);
        }
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, msg: Msg) {
        let Msg::Reply(order, status) = msg else {
            return;
        };
        let Some(Progress { phase, open }) = self.trips.get_mut(&order.trip) else {
            return;
        };
        let has_ended = !matches!(status, Status::Unknown | Status::Held | Status::Booked);
        let next = match (*phase, status) {
            (Phase::Holding, Status::Held) => Phase::Confirming,
            (Phase::Confirming, Status::Booked) => Phase::Booked,
            (Phase::Undoing, _) if has_ended => Phase::Refused,
            (Phase::Holding, _) if has_ended => {
                // If this is lost or comes too early, the hold expires.
                cx.send_all(&cx.cfg().suppliers, Msg::Cancel(order));
                return self.enter(cx, order.trip, Phase::Refused);
            }
            (Phase::Confirming, _) if has_ended => {
                return self.enter(cx, order.trip, Phase::Undoing);
            }
            _ => return,
        };
        open.remove(&from);
        if open.is_empty() {
            node::append_record(&mut cx.disk(), FILE, &(order.trip, next));
            if next == Phase::Confirming {
                cx.disk().sync(FILE);
            }
            self.enter(cx, order.trip, next);
        }
    }

    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, Timer::Retry(trip): Timer) {
        self.request(cx, trip);
    }

    fn view(&self, _now: LocalTime) {}
}

impl Desk {
    fn enter(&mut self, cx: &mut Ctx<'_, Self>, trip: Trip, phase: Phase) {
        let all = cx.cfg().suppliers.iter().copied().collect();
        let left = self.trips.insert(trip, Progress { phase, open: all }).map(|it| it.phase);
        assert!(!matches!(left, Some(Phase::Booked | Phase::Refused)), "an outcome is final");
        self.request(cx, trip);
        self.answer(cx, trip);
    }

    fn request(&self, cx: &mut Ctx<'_, Self>, trip: Trip) {
        let Progress { phase, open } = &self.trips[&trip];
        let order = Reference { trip, attempt: 0 };
        let msg = match phase {
            Phase::Holding => Msg::Hold(order),
            Phase::Confirming => Msg::Book(order),
            Phase::Undoing => Msg::Cancel(order),
            Phase::Booked | Phase::Refused => return cx.cancel_timer(Timer::Retry(trip)),
        };
        cx.send_all(open, msg);
        cx.set_timer(Timer::Retry(trip), RETRY);
    }

    fn answer(&mut self, cx: &mut Ctx<'_, Self>, trip: Trip) {
        let ret = match self.trips[&trip].phase {
            Phase::Holding | Phase::Confirming => return,
            Phase::Booked => Ret::Booked,
            Phase::Undoing | Phase::Refused => Ret::Refused,
        };
        if let Some(id) = self.waiting.remove(&trip) {
            cx.ret(id, ret);
        }
    }
}
