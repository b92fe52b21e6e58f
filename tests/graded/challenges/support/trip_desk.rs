//! The desk, the suppliers, the customers and the promises of Trip Desk.

use super::support::{empty_scenario, probing};
use challenges::given::trip_desk::{Config, Msg, Op, Orders, Ret, Status, Supplier, Trip};
use challenges::trip_desk::Desk;
use node::{Addr, Ctx, LocalTime, Node, OpId};
use serde::Serialize;
use sim::judge::{Operation, Search, operations};
use sim::{Ask, Checker, Event, Retries, Scenario, SimTime, Step, Turn, Violation, ms};
use std::collections::BTreeSet;
use std::ops::Range;
use std::time::Duration;

pub const DESK: Addr = Addr(1);
pub const SUPPLIERS: [(Addr, &str); 3] =
    [(Addr(2), "airline"), (Addr(3), "hotel"), (Addr(4), "car rental")];

/// The judge reads the suppliers' views. The desk's view is only for traces.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
#[serde(untagged)]
pub enum View {
    Desk(<Desk as Node>::View),
    Supplier(Orders),
}

node::cast! {
    /// The desk or a supplier.
    pub enum Agency {
        type Msg = Msg;
        type Timer = <Desk as Node>::Timer;
        type Op = Op;
        type Ret = Ret;
        type View = View;
    }
    /// The role of a node.
    pub enum Role;

    /// The learner's node.
    Desk(Box<Desk>) { node: Desk, config: Config, view: View::Desk }
    /// Provided.
    Supplier(Supplier<Desk>) { config: BTreeSet<Trip>, view: View::Supplier }
    /// Only used by [`popular_agency`], for an optional step.
    Popular(Popular) { config: Places, view: View::Supplier }
}

/// A provided supplier that only has one place per trip. As soon as a hold or a booking ends,
/// another traveler takes the place.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Popular(Supplier<Desk>);

/// The trips for which a [`Popular`] supplier is sold out from the start, and all trips.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Places {
    sold_out: BTreeSet<Trip>,
    all: BTreeSet<Trip>,
}

const AS_GIVEN: node::Role<Popular, Supplier<Desk>> =
    node::Role { dir: "", cfg: |places| &places.sold_out, msg: |msg| msg, timer: |timer| timer };

impl Node for Popular {
    type Config = Places;
    type Msg = Msg;
    type Timer = <Desk as Node>::Timer;
    type Op = Op;
    type Ret = Ret;
    type View = Orders;

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        Popular(cx.scope_boot(&AS_GIVEN))
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, msg: Msg) {
        let (Msg::Hold(order) | Msg::Book(order) | Msg::Cancel(order) | Msg::Reply(order, _)) = msg;
        let has_ended = |it: &Status| !matches!(it, Status::Held | Status::Booked);
        let role = match self.view(cx.now()).get(&order.trip) {
            Some(orders) if orders.iter().any(has_ended) => {
                node::Role { cfg: |places: &Places| &places.all, ..AS_GIVEN }
            }
            _ => AS_GIVEN,
        };
        let answers = cx.scope(&role, |cx| self.0.on_message(cx, from, msg));
        assert!(answers.is_empty(), "a supplier has no clients");
    }

    fn on_timer(&mut self, _: &mut Ctx<'_, Self>, _: Self::Timer) {}

    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, _: Op) {
        cx.ret(id, Ret::TryAgain);
    }

    fn view(&self, now: LocalTime) -> Orders {
        self.0.view(now)
    }
}

/// The trips of up to 31 queues.
const TRIPS: Range<Trip> = 0..32_000;

/// Each supplier is sold out for about one trip in six.
pub fn is_sold_out(supplier: Addr, trip: Trip) -> bool {
    let mixed = (trip * trip + 7 * trip).wrapping_mul(0x9e37_79b9) >> 16;
    (mixed / 6_u32.pow(supplier.0 - 2)).is_multiple_of(6)
}

/// The desk and the suppliers, without customers.
pub fn agency() -> Scenario<Agency> {
    agency_with(Role::Supplier)
}

/// Like [`agency`], but with [`Popular`] suppliers.
pub fn popular_agency() -> Scenario<Agency> {
    agency_with(|sold_out| Role::Popular(Places { sold_out, all: TRIPS.collect() }))
}

fn agency_with(supplier: fn(BTreeSet<Trip>) -> Role) -> Scenario<Agency> {
    let config = Config { suppliers: SUPPLIERS.map(|(addr, _)| addr).to_vec() };
    let add = |run: Scenario<Agency>, (addr, name): (Addr, &str)| {
        let sold_out = TRIPS.filter(|trip| is_sold_out(addr, *trip)).collect();
        run.node(addr, name, "supplier", supplier(sold_out))
    };
    SUPPLIERS
        .into_iter()
        .fold(empty_scenario("Trip Desk").node(DESK, "desk", "desk", Role::Desk(config)), add)
        .showing_fields()
        .lasting(ms(2_000), ms(5_000))
        .asking_after_faults(ms(1_000))
        .success(|ret| *ret != Ret::TryAgain)
}

/// A trip's first digit names the queue, the next two count its turns, and the last one is random.
fn new_trip(turn: &Turn<'_, Agency>) -> Option<Ask<Agency>> {
    let trip =
        1_000 * (turn.client + 1) + 10 * turn.nth as u32 + turn.draw.again(1).below(10) as u32;
    (turn.nth < 100).then(|| Ask {
        node: DESK,
        op: Op::Book(trip),
        after: ms(turn.draw.below(500)),
    })
}

/// Two queues of customers who retry until they have an answer. Some come back and ask again.
pub fn with_customers(mut scenario: Scenario<Agency>) -> Scenario<Agency> {
    for queue in ["queue 1", "queue 2"] {
        scenario = scenario.client(queue, |turn: &Turn<'_, Agency>| {
            let (new, draw) = (new_trip(turn)?, turn.draw.again(2));
            let again =
                turn.past().nth(draw.below(16) as usize).filter(|_| draw.again(1).chance(0.6));
            Some(Ask { op: again.map_or(new.op, |call| call.op), ..new })
        });
    }
    scenario.retrying(Retries::new(|ret| *ret == Ret::TryAgain))
}

/// Queues of customers who wait at most `think` ms between operations. Any earlier customer can
/// come back.
pub fn with_queues(scenario: Scenario<Agency>, queues: u32, think: u64) -> Scenario<Agency> {
    let queue = move |turn: &Turn<'_, Agency>| {
        let (new, back) = (new_trip(turn)?, turn.draw.again(2).below(turn.nth) as usize);
        let again = turn.past().nth(back).filter(|_| turn.draw.again(3).chance(0.2));
        let op = again.map_or(new.op, |call| call.op);
        Some(Ask { node: DESK, op, after: ms(turn.draw.below(think)) })
    };
    (1..=queues)
        .fold(scenario, |run, number| run.client(format!("queue {number}"), queue))
        .retrying(Retries::new(|ret| *ret == Ret::TryAgain))
}

/// In a probe, the last customers of the first two queues come back. Each probe runs to the end,
/// where the bookings are counted.
pub fn search() -> Search<Agency> {
    let probe = probing(|turn, node| {
        turn.past().next().filter(|_| node == DESK && turn.client < 2).map(|call| call.op)
    });
    probe.without_encoding().to_the_end(1.0)
}

/// One more queue, whose customers leave after one try. They come only while faults happen.
pub fn with_hasty_customers(scenario: Scenario<Agency>) -> Scenario<Agency> {
    with_hasty_queue(scenario, "hasty queue")
}

pub fn with_hasty_queue(scenario: Scenario<Agency>, name: &str) -> Scenario<Agency> {
    let calm = scenario.horizon;
    let next = move |turn: &Turn<'_, Agency>| {
        new_trip(turn).filter(|ask| turn.now.since(SimTime(0)) + ask.after < calm)
    };
    let once = Retries { most: 1, ..Retries::new(|ret| *ret == Ret::TryAgain) };
    scenario.client(name, next).retrying(once)
}

/// The statuses of a trip's orders at a supplier; `None` if the supplier is down or in the middle
/// of a step.
fn orders<'s>(step: &Step<'s, Agency>, supplier: Addr, trip: Trip) -> Option<&'s [Status]> {
    let View::Supplier(orders) = step.view(supplier)? else {
        return None;
    };
    Some(orders.get(&trip).map_or(&[], Vec::as_slice))
}

fn has_no_place(step: &Step<'_, Agency>, supplier: Addr, trip: Trip) -> bool {
    let has_said_so = |orders: &[Status]| orders.contains(&Status::SoldOut);
    is_sold_out(supplier, trip) || orders(step, supplier, trip).is_some_and(has_said_so)
}

fn bookings(orders: &[Status]) -> usize {
    orders.iter().filter(|status| **status == Status::Booked).count()
}

/// The four safety promises.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Promises {
    /// A trip that is first asked for from this time on may be refused only if a supplier is sold
    /// out.
    pub calm: Duration,
}

type Book<'c> = Operation<'c, Op, Ret>;

impl Checker<Agency> for Promises {
    fn after(&mut self, step: &Step<'_, Agency>) -> Result<(), Violation> {
        let Event::Ret { id, ret, .. } = step.event else {
            return Ok(());
        };
        let call = step.calls().get(id.number() as usize);
        let Some(call) = call.filter(|call| !call.gone && *ret != Ret::TryAgain) else {
            return Ok(());
        };
        let Op::Book(trip) = call.op;
        let violation = |invariant, text| Violation::new(invariant, text).at([DESK]).about([id]);
        let mut tries = step.calls().iter().filter(|it| it.op == call.op).peekable();
        let first = tries.peek().map_or(call.asked, |first| first.asked);
        let differs = |answer: &Ret| *answer != Ret::TryAgain && answer != ret;
        if let Some(earlier) = tries.find(|it| it.answer().is_some_and(differs)) {
            let text = format!("trip {trip} is {ret:?} now, but got the opposite answer earlier");
            return Err(violation("SameAnswer", text).about([earlier.id]));
        }
        if *ret == Ret::Booked {
            for (supplier, name) in SUPPLIERS {
                if let Some(found) = orders(step, supplier, trip).filter(|it| bookings(it) == 0) {
                    let text = format!(
                        "trip {trip} is Booked, but the {name} has no booking. Its orders: {found:?}"
                    );
                    return Err(violation("BookedIsTrue", text).at([supplier]));
                }
            }
        } else if first.since(SimTime(0)) >= self.calm
            && !SUPPLIERS.iter().any(|(supplier, _)| has_no_place(step, *supplier, trip))
        {
            let text = format!(
                "trip {trip} is Refused, but no supplier is sold out, and no fault has happened since its first attempt"
            );
            return Err(violation("NoNeedlessRefusal", text));
        }
        Ok(())
    }

    fn at_end(&mut self, step: &Step<'_, Agency>) -> Result<(), Violation> {
        let all = operations(step.calls(), |ret| *ret == Ret::TryAgain);
        all.iter().try_for_each(|book| all_or_nothing(step, book))
    }
}

fn all_or_nothing(step: &Step<'_, Agency>, book: &Book<'_>) -> Result<(), Violation> {
    let Op::Book(trip) = *book.op();
    let found = SUPPLIERS.map(|(supplier, _)| orders(step, supplier, trip).unwrap_or_default());
    let answer = match (book.ret(), found.map(bookings)) {
        (Some(Ret::Booked) | None, [1, 1, 1]) | (Some(Ret::Refused) | None, [0, 0, 0]) => {
            return Ok(());
        }
        (Some(ret), _) => format!("was answered with {ret:?}"),
        (None, _) => "got no answer".to_string(),
    };
    let [flight, room, car] = found;
    let text = format!(
        "trip {trip} {answer}, but its orders end up as {flight:?} at the airline, {room:?} at the hotel and {car:?} at the car rental"
    );
    Err(Violation::new("AllOrNothing", text).at([DESK]).about([book.id()]))
}

/// The number of canceled bookings at all suppliers.
pub fn fees(step: &Step<'_, Agency>) -> usize {
    let fees = |(_, view): (Addr, &View)| match view {
        View::Supplier(orders) => {
            orders.values().flatten().filter(|it| **it == Status::Cancelled).count()
        }
        View::Desk(_) => 0,
    };
    step.views().map(fees).sum()
}
