//! Trip Desk: a desk books a flight, a hotel and a car, or none of them, at suppliers that offer no prepare.

use node::{Addr, Ctx, LocalTime, Node, OpId};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::marker::PhantomData;
use std::time::Duration;

/// A hold expires after this time on the supplier's clock, or earlier if the supplier restarts.
pub const HOLD: Duration = Duration::from_millis(300);

/// A trip's id. The customer chooses it.
pub type Trip = u32;

/// What the desk knows from the start.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Config {
    /// The airline, the hotel and the car rental. A trip needs one booking at each.
    pub suppliers: Vec<Addr>,
}

/// What a customer asks the desk.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Op {
    /// Asks for a trip. A customer can ask several times and always gets the same answer, or can leave without an answer.
    Book(Trip),
}

/// What the desk answers.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Ret {
    /// Each supplier has a booking for the trip now, and in the end has exactly one.
    Booked,
    /// In the end, no supplier has a booking for the trip.
    Refused,
    /// The customer may retry. This promises nothing.
    TryAgain,
}

/// Names one order at a supplier. Requests with the same reference are about the same order, so a copy does no harm.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Reference {
    /// The trip that the order belongs to.
    pub trip: Trip,
    /// Any number. With another number, it is another order for the same trip.
    pub attempt: u32,
}

/// The state of an order. The last four never change again.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Status {
    /// The supplier has no such order, and does not remember that it was asked to cancel it.
    Unknown,
    /// The place is reserved for at most [`HOLD`]. Repeating the request does not extend this time.
    Held,
    /// The place is booked until it is cancelled.
    Booked,
    /// The supplier has no place for this trip, under any reference.
    SoldOut,
    /// The hold has ended before it was booked.
    Expired,
    /// The hold was cancelled, which is free.
    Released,
    /// The booking was cancelled, which costs a fee.
    Cancelled,
}

/// All messages on the network. A request that the order's status does not allow changes nothing.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Msg {
    /// Makes an unknown order `Held` or `SoldOut`.
    Hold(Reference),
    /// Makes an unknown order `Booked` or `SoldOut`, and a held one `Booked`.
    Book(Reference),
    /// Makes a held order `Released`, and a booked one `Cancelled`.
    Cancel(Reference),
    /// The supplier's answer to each request: the order's status after it. Only `Held` can be lost in a crash.
    Reply(Reference, Status),
}

/// The status of each order at a supplier, by trip.
pub type Orders = BTreeMap<Trip, Vec<Status>>;

/// A supplier for desks of the type `D`. It answers each request once, and never sends anything else.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Supplier<D> {
    orders: BTreeMap<Reference, Stored>,
    /// When each hold since the last restart expires.
    deadlines: BTreeMap<Reference, LocalTime>,
    desk: PhantomData<D>,
}

/// An order's last saved status. A hold expires without a write, so a replay must not show it as `Held`.
#[derive(Clone, PartialEq, Eq, Hash)]
struct Stored(Status);

impl fmt::Debug for Stored {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {
            Status::Held => f.write_str("HeldUnlessExpired"),
            status => status.fmt(f),
        }
    }
}

const FILE: &str = "orders";

impl<D> Supplier<D> {
    fn status(&self, order: Reference, now: LocalTime) -> Status {
        match self.orders.get(&order).map(|stored| stored.0) {
            Some(Status::Held) if self.deadlines.get(&order).is_none_or(|end| *end <= now) => {
                Status::Expired
            }
            status => status.unwrap_or(Status::Unknown),
        }
    }
}

impl<D: Node> Node for Supplier<D> {
    /// The trips for which this supplier is sold out.
    type Config = BTreeSet<Trip>;
    type Msg = Msg;
    type Timer = D::Timer;
    type Op = Op;
    type Ret = Ret;
    type View = Orders;

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        let found = node::read_records::<_, (Reference, Status)>(&cx.disk(), FILE);
        assert!(!found.damaged, "broken disk: file {FILE:?} is damaged");
        cx.disk().truncate(FILE, found.good_len);
        let mut orders = BTreeMap::new();
        for (order, status) in found.records {
            orders.insert(order, Stored(status));
        }
        Supplier {
            orders,
            deadlines: BTreeMap::new(),
            desk: PhantomData,
        }
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, msg: Msg) {
        let (Msg::Hold(order) | Msg::Book(order) | Msg::Cancel(order)) = msg else {
            return;
        };
        let before = self.status(order, cx.now());
        let after = match (before, msg) {
            (Status::Unknown, Msg::Hold(_) | Msg::Book(_)) if cx.cfg().contains(&order.trip) => {
                Status::SoldOut
            }
            (Status::Unknown, Msg::Hold(_)) => {
                self.deadlines.insert(order, cx.now() + HOLD);
                Status::Held
            }
            (Status::Unknown | Status::Held, Msg::Book(_)) => Status::Booked,
            (Status::Held, Msg::Cancel(_)) => Status::Released,
            (Status::Booked, Msg::Cancel(_)) => Status::Cancelled,
            _ => before,
        };
        if after != before {
            self.orders.insert(order, Stored(after));
            node::append_record(&mut cx.disk(), FILE, &(order, after));
            cx.disk().sync(FILE);
        }
        cx.send(from, Msg::Reply(order, after));
    }

    fn on_timer(&mut self, _cx: &mut Ctx<'_, Self>, _timer: D::Timer) {}

    /// Customers ask the desk only.
    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, _op: Op) {
        cx.ret(id, Ret::TryAgain);
    }

    fn view(&self, now: LocalTime) -> Orders {
        let mut view = Orders::new();
        for order in self.orders.keys() {
            let status = self.status(*order, now);
            view.entry(order.trip).or_default().push(status);
        }
        view
    }
}
