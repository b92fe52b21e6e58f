//! Trip Desk. The chapter is `book/src/challenges/5-trip-desk.md`.
// lab: yours begin
//!
//! This design is a *saga*. The desk books at one supplier after the other. If one is sold out, the desk cancels the earlier
//! bookings. Each step is on the disk before its request leaves, and the request is repeated until the supplier has answered it.
// lab: yours end

use crate::given::trip_desk::{Config, Msg, Op, Reference, Ret, Status, Trip};
use node::{Addr, Ctx, LocalTime, Node, OpId};
use serde::{Deserialize, Serialize};
// lab: yours begin
use std::collections::BTreeMap;
use std::time::Duration;

const FILE: &str = "steps";
const RETRY: Duration = Duration::from_millis(50);

/// Where a trip stands. A number is a place in `Config::suppliers`, and all suppliers before it have a booking.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
enum Step {
    Booking(usize),
    Cancelling(usize),
    Booked,
    Refused,
}
// lab: yours end

/// The desk's timers.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Timer {
    // lab: starter /// Replace this with your timers.
    // lab: starter Tick,
    // lab: yours
    /// Repeats the request of this trip's step.
    Retry(Trip),
}

/// The desk.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Desk {
    // lab: starter // Add your state.
    // lab: yours begin
    steps: BTreeMap<Trip, Step>,
    /// The latest try of each customer who waits.
    waiting: BTreeMap<Trip, OpId>,
    // lab: yours end
}

impl Node for Desk {
    type Config = Config;
    type Msg = Msg;
    type Timer = Timer;
    type Op = Op;
    type Ret = Ret;
    type View = ();

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        // lab: starter Desk {}
        // lab: yours begin
        let found = node::read_records::<_, (Trip, Step)>(&cx.disk(), FILE);
        assert!(!found.damaged, "broken disk: file {FILE:?} is damaged");
        cx.disk().truncate(FILE, found.good_len);
        let mut steps = BTreeMap::new();
        steps.extend(found.records);
        // The customer may never come back, so the desk goes on by itself.
        for (trip, step) in &steps {
            request(cx, *trip, *step);
        }
        Desk {
            steps,
            waiting: BTreeMap::new(),
        }
        // lab: yours end
    }

    /// **Task 5.1**: handles a customer's request to book a trip. Answer with `cx.ret(id, …)`,
    /// either now or in a later handler.
    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, op: Op) {
        // lab: starter todo!("task 5.1")
        // lab: yours begin
        let Op::Book(trip) = op;
        self.waiting.insert(trip, id);
        if self.steps.contains_key(&trip) {
            self.answer(cx, trip);
        } else {
            self.enter(cx, trip, Step::Booking(0));
        }
        // lab: yours end
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, msg: Msg) {
        // lab: starter // A supplier's reply has arrived.
        // lab: yours begin
        let Msg::Reply(Reference { trip, .. }, status) = msg else {
            return;
        };
        let Some(&step @ (Step::Booking(at) | Step::Cancelling(at))) = self.steps.get(&trip) else {
            return;
        };
        let suppliers = &cx.cfg().suppliers;
        if from != suppliers[at] {
            return; // This reply belongs to an earlier step.
        }
        let next = match (step, status) {
            (Step::Booking(_), Status::Booked) if at + 1 == suppliers.len() => Step::Booked,
            (Step::Booking(_), Status::Booked) => Step::Booking(at + 1),
            (Step::Booking(_), Status::SoldOut) => undo_before(at),
            (Step::Cancelling(_), Status::Cancelled) => undo_before(at),
            _ => return,
        };
        self.enter(cx, trip, next);
        // lab: yours end
    }

    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, timer: Timer) {
        // lab: starter // One of your timers has fired.
        // lab: yours begin
        let Timer::Retry(trip) = timer;
        request(cx, trip, self.steps[&trip]);
        // lab: yours end
    }

    fn view(&self, _now: LocalTime) {}
}
// lab: yours begin

impl Desk {
    fn enter(&mut self, cx: &mut Ctx<'_, Self>, trip: Trip, step: Step) {
        let before = self.steps.insert(trip, step);
        debug_assert!(
            !matches!(before, Some(Step::Booked | Step::Refused)),
            "the outcome of a trip is final"
        );
        node::append_record(&mut cx.disk(), FILE, &(trip, step));
        cx.disk().sync(FILE);
        request(cx, trip, step);
        self.answer(cx, trip);
    }

    /// A customer need not wait for the cancellations, because the disk says that they will happen.
    fn answer(&mut self, cx: &mut Ctx<'_, Self>, trip: Trip) {
        let ret = match self.steps[&trip] {
            Step::Booking(_) => return,
            Step::Booked => Ret::Booked,
            Step::Cancelling(_) | Step::Refused => Ret::Refused,
        };
        if let Some(id) = self.waiting.remove(&trip) {
            cx.ret(id, ret);
        }
    }
}

/// The step that follows when the suppliers from `at` on have no booking.
fn undo_before(at: usize) -> Step {
    at.checked_sub(1).map_or(Step::Refused, Step::Cancelling)
}

/// Sends the step's request. Its reference is always the same, so that the supplier recognizes a retry.
fn request(cx: &mut Ctx<'_, Desk>, trip: Trip, step: Step) {
    let order = Reference { trip, attempt: 0 };
    let (at, msg) = match step {
        Step::Booking(at) => (at, Msg::Book(order)),
        Step::Cancelling(at) => (at, Msg::Cancel(order)),
        Step::Booked | Step::Refused => return cx.cancel_timer(Timer::Retry(trip)),
    };
    cx.send(cx.cfg().suppliers[at], msg);
    cx.set_timer(Timer::Retry(trip), RETRY);
}
// lab: yours end
