//! Trip Desk. The chapter is `book/src/challenges/5-trip-desk.md`.
//!
//! A saga. The desk books at all suppliers at once. If one is sold out or stays silent, it refuses the trip,
//! and cancels until the order at each supplier has a status that can never change again.

use crate::given::trip_desk::{Config, Msg, Op, Reference, Ret, Status, Trip};
use node::{Addr, Ctx, LocalTime, Node, OpId};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::time::Duration;

const JOURNAL: &str = "journal";
const RESEND: Duration = Duration::from_millis(40);
/// The desk gives up booking after this many rounds of requests. It never gives up cancelling.
const PATIENCE: u32 = 10;

/// The desk's timers.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Timer {
    /// Repeat the unanswered requests of this trip.
    Resend(Trip),
}

/// How far a trip has come. The journal has one record for each change.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
enum Phase {
    Booking,
    Booked,
    Cancelling,
    Cancelled,
}

/// The work on a trip in the phase `Booking` or `Cancelling`.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct Job {
    /// The suppliers that have done what this phase asks of them.
    done: Vec<Addr>,
    rounds: u32,
}

/// The desk.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Desk {
    trips: BTreeMap<Trip, Phase>,
    jobs: BTreeMap<Trip, Job>,
    customers: BTreeMap<OpId, Trip>,
}

impl Desk {
    /// Puts the phase on the disk, and then acts on it.
    fn enter(&mut self, cx: &mut Ctx<'_, Self>, trip: Trip, phase: Phase) {
        self.trips.insert(trip, phase);
        node::append_record(&mut cx.disk(), JOURNAL, &(trip, phase));
        // If `Cancelled` is lost, the desk only cancels once more.
        if phase != Phase::Cancelled {
            cx.disk().sync(JOURNAL);
        }
        self.answer(cx, trip);
        self.work_on(cx, trip);
    }

    /// Answers the customers who wait for the trip, if it is decided.
    fn answer(&mut self, cx: &mut Ctx<'_, Self>, trip: Trip) {
        let ret = match self.trips[&trip] {
            Phase::Booking => return,
            Phase::Booked => Ret::Booked,
            Phase::Cancelling | Phase::Cancelled => Ret::Refused,
        };
        for (id, _) in self.customers.iter().filter(|(_, wanted)| **wanted == trip) {
            cx.ret(*id, ret);
        }
        self.customers.retain(|_, wanted| *wanted != trip);
    }

    /// Begins the work that the trip's phase needs, in place of any earlier work.
    fn work_on(&mut self, cx: &mut Ctx<'_, Self>, trip: Trip) {
        if matches!(self.trips[&trip], Phase::Booking | Phase::Cancelling) {
            self.jobs.insert(trip, Job::default());
            self.send_round(cx, trip);
        } else {
            self.jobs.remove(&trip);
            cx.cancel_timer(Timer::Resend(trip));
        }
    }

    fn send_round(&mut self, cx: &mut Ctx<'_, Self>, trip: Trip) {
        let Some(job) = self.jobs.get_mut(&trip) else {
            return;
        };
        // One reference for all requests of a trip, so that no supplier gets a second order.
        let order = Reference { trip, attempt: 0 };
        let request = match self.trips[&trip] {
            Phase::Booking => Msg::Book(order),
            _ => Msg::Cancel(order),
        };
        for supplier in &cx.cfg().suppliers {
            if !job.done.contains(supplier) {
                cx.send(*supplier, request);
            }
        }
        job.rounds += 1;
        cx.set_timer(Timer::Resend(trip), RESEND);
    }

    /// Notes that the supplier has done its part. When all have, the trip enters `next`.
    fn tick_off(&mut self, cx: &mut Ctx<'_, Self>, trip: Trip, supplier: Addr, next: Phase) {
        let Some(job) = self.jobs.get_mut(&trip) else {
            return;
        };
        if !job.done.contains(&supplier) {
            job.done.push(supplier);
        }
        if job.done.len() == cx.cfg().suppliers.len() {
            self.enter(cx, trip, next);
        }
    }
}

impl Node for Desk {
    type Config = Config;
    type Msg = Msg;
    type Timer = Timer;
    type Op = Op;
    type Ret = Ret;
    type View = ();

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        let found = node::read_records::<_, (Trip, Phase)>(&cx.disk(), JOURNAL);
        cx.disk().truncate(JOURNAL, found.good_len);
        let mut desk = Desk::default();
        desk.trips.extend(found.records);
        for (trip, phase) in desk.trips.clone() {
            if matches!(phase, Phase::Booking | Phase::Cancelling) {
                desk.work_on(cx, trip);
            }
        }
        desk
    }

    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, op: Op) {
        let Op::Book(trip) = op;
        self.customers.insert(id, trip);
        if self.trips.contains_key(&trip) {
            self.answer(cx, trip);
        } else {
            self.enter(cx, trip, Phase::Booking);
        }
    }

    fn on_cancel(&mut self, _cx: &mut Ctx<'_, Self>, id: OpId) {
        self.customers.remove(&id);
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, msg: Msg) {
        let Msg::Reply(order, status) = msg else {
            return;
        };
        let trip = order.trip;
        match self.trips.get(&trip) {
            Some(Phase::Booking) => match status {
                Status::Booked => self.tick_off(cx, trip, from, Phase::Booked),
                Status::Unknown | Status::Held => {}
                _ => self.enter(cx, trip, Phase::Cancelling),
            },
            Some(Phase::Cancelling) => match status {
                // A `Book` may still be on its way. A hold creates the order, which the next round ends for good.
                Status::Unknown => cx.send(from, Msg::Hold(order)),
                Status::Held | Status::Booked => {}
                _ => self.tick_off(cx, trip, from, Phase::Cancelled),
            },
            _ => {}
        }
    }

    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, timer: Timer) {
        let Timer::Resend(trip) = timer;
        let tired = self.jobs.get(&trip).is_some_and(|j| j.rounds >= PATIENCE);
        if tired && self.trips[&trip] == Phase::Booking {
            self.enter(cx, trip, Phase::Cancelling);
        } else {
            self.send_round(cx, trip);
        }
    }

    fn view(&self, _now: LocalTime) {}
}
