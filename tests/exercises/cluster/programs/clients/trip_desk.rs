//! Three queues of customers. The suppliers' replies reveal their orders.

use super::support::trip_desk::{Agency, DESK, Promises, SUPPLIERS, View, agency, is_sold_out};
use challenges::given::trip_desk::{Msg, Op, Orders, Ret, Status, Trip};
use cluster::{Card, Challenge, Order, Promise, Words};
use node::Addr;
use sim::{Checker, Draw, Scenario};
use std::collections::BTreeMap;
use std::time::Duration;

pub struct TripDesk {
    trips: Words,
    /// The last reported status of each attempt, by supplier and trip.
    attempts: BTreeMap<(Addr, Trip), BTreeMap<u32, Status>>,
    views: BTreeMap<Addr, View>,
}

impl Default for TripDesk {
    fn default() -> Self {
        TripDesk {
            trips: Words::default(),
            attempts: BTreeMap::new(),
            views: SUPPLIERS
                .map(|it| (it.0, View::Supplier(Orders::new())))
                .into(),
        }
    }
}

impl Challenge for TripDesk {
    type Node = Agency;

    const TRY: &str = "Pause the hotel, book a trip, and restart the desk. Then let the hotel run again. Some trips are sold out.";
    const PROMISES: &[Promise] = &[
        Promise::Always("BookedIsTrue", "a booked trip has all three bookings"),
        Promise::Always(
            "SameAnswer",
            "a customer who asks again gets the same answer",
        ),
        Promise::AtRest(
            "AllOrNothing",
            "in the end, a trip has three bookings or none",
        ),
        Promise::NotChecked(
            "NoNeedlessRefusal",
            "on a slow machine, even a correct desk may give up",
        ),
    ];
    const GIVEN: &[Addr] = &[SUPPLIERS[0].0, SUPPLIERS[1].0, SUPPLIERS[2].0];

    fn nodes() -> Scenario<Agency> {
        agency()
    }

    fn always() -> impl Checker<Agency> {
        Promises {
            calm: Duration::MAX,
        }
    }

    fn cards() -> Vec<Card> {
        let trips: [&[_]; 3] = [
            &[("Trip", "Lisbon")],
            &[("Trip", "Oslo")],
            &[("Trip", "Rome")],
        ];
        (1..)
            .zip(trips)
            .map(|(queue, trip)| Card::new(format!("queue {queue}"), &[DESK], trip, &["Book"]))
            .collect()
    }

    fn operation(&mut self, order: &Order, _: u64) -> Result<Op, String> {
        // As in the judge, no two customers wait for one trip.
        let name: String = order.field(0, "the name of a trip")?;
        Ok(Op::Book(
            self.trips
                .number(format!("{name} for queue {}", order.client + 1)),
        ))
    }

    fn load(&self, _: usize, turn: u64, draw: Draw) -> Option<(&'static str, Vec<String>)> {
        let tour = turn.saturating_sub(if draw.chance(0.25) {
            draw.again(1).below(20)
        } else {
            0
        });
        Some(("Book", vec![format!("tour {tour}")]))
    }

    fn show(&self, op: &Op, ret: &Ret, lines: &mut Vec<String>) {
        let Op::Book(trip) = *op;
        let full = SUPPLIERS.iter().find(|it| is_sold_out(it.0, trip));
        let why = full.map_or(String::new(), |(_, name)| {
            format!("; the {name} is sold out")
        });
        lines.push(format!("{}: {ret:?}{why}", self.trips.text(trip)));
    }

    fn at_rest(_: Duration) -> impl Checker<Agency> {
        Self::always()
    }

    fn observe(&mut self, from: Addr, msg: &Msg) {
        if let (Msg::Reply(order, status), Some(View::Supplier(orders))) =
            (*msg, self.views.get_mut(&from))
            && status != Status::Unknown
        {
            let attempts = self.attempts.entry((from, order.trip)).or_default();
            attempts.insert(order.attempt, status);
            orders.insert(order.trip, attempts.values().copied().collect());
        }
    }

    fn view(&self, node: Addr) -> Option<&View> {
        self.views.get(&node)
    }
}
