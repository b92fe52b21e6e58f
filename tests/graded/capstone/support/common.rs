//! Shared code for the capstone's tests: the theater with its shows and buyers, and common steps
//! for scripts.
//!
//! # What the tests can't see
//!
//! A shop can pass every test and still have bugs in these areas:
//!
//! - **Many faults at the same time.** Only the random runs pile faults on top of each other.
//! - **Reads that lag.** The traits allow a receipt, a balance, a log record or a registration to
//!   take a moment to show up. In the simulator, they show up right away.
//! - **Large shows and backlogs.** No test sells all 500 seats, and a test that builds up a large
//!   backlog allows extra time for it (see [`time_for_backlog`]).
//! - **Longer delays.** The tests that count how often the lists read the store never delay the
//!   store by more than 200 ms. The test with a new buyer only makes the shop wait one second for
//!   the account to appear.

// Each stage uses only a part of this.
#![allow(dead_code)]

pub mod crowd;
pub mod judge;

use node::{Addr, OpId};
use services::shop::{
    ANSWER_WITHIN, Answer, Config, Features, MAX_ID_BYTES, Order, Request, SETTLE, Seat, Show,
    Start, Ticket, accounts, to_json,
};
use services::{Account, Bank, Posted, Transfer};
use sim::{Test, Violation, ms};
use std::time::Duration;
use world::{Call, Calls, Fault, Outage, Reply, Ret, Run, Service, Trap, World, shop};

pub const ANSWERED: &str = "H-I2 Answered";
pub const FEW_CALLS: &str = "H-I10 FewCalls";
pub const RECOVERS: &str = "H-I11 Recovers";
pub const REGISTERED: &str = "H-I12 Registered";

pub const HAMLET: &str = "hamlet";
pub const TOSCA: &str = "tosca";
/// Longer than any script, so a process that's down for this long never comes back.
pub const FOREVER: Duration = Duration::from_secs(60);

/// The buyers of the scripts. Only Pat cannot afford anything.
const BUYERS: [&str; 5] = ["ann", "bob", "cy", "dan", "pat"];
/// A buyer whose account for points does not exist until a script opens it.
pub const NEWCOMER: &str = "eve";

/// Returns the opening balance of a buyer's wallet.
pub fn funds(buyer: &str) -> u32 {
    if buyer.starts_with("pat") { 10 } else { 100_000 }
}

/// The account from which a test adds money to a wallet.
fn employer() -> Account {
    Account::new(Bank::Buyers, "employer")
}

/// The processes of the shop, their services and their shows.
#[derive(Clone)]
pub struct Theater {
    pub features: Features,
    pub shows: Vec<Show>,
    pub processes: u32,
    /// If set, the store and the ledger work on one call at a time, for 3 ms.
    pub loaded: bool,
    /// See [`Theater::at_limits`].
    pub ahead: Option<Addr>,
}

impl Theater {
    /// Two processes, and two shows with 12 seats each.
    pub fn new(features: Features) -> Self {
        let shows = vec![Show::new(HAMLET, 12, 30), Show::new(TOSCA, 12, 45)];
        Theater { features, shows, processes: 2, loaded: false, ahead: None }
    }

    /// Gives each show `seats` seats.
    pub fn with_seats(mut self, seats: u32) -> Self {
        self.shows.iter_mut().for_each(|show| show.seats = seats);
        self
    }

    /// Pushes the world to the limits that the traits allow. `ahead` is the process whose clock is
    /// ahead. See [`World::at_limits`].
    pub fn at_limits(self, ahead: Addr) -> Self {
        Theater { ahead: Some(ahead), ..self }
    }

    /// Builds the simulated world, with accounts for these buyers.
    fn world<'b>(&self, buyers: impl IntoIterator<Item = &'b str>) -> World {
        self.world_of(dist_shop::start, buyers)
    }

    /// Builds the simulated world around the shop that `start` creates, with accounts for these
    /// buyers.
    pub fn world_of<'b>(&self, start: Start, buyers: impl IntoIterator<Item = &'b str>) -> World {
        use Service::*;
        let mut services = vec![Store, Ledger, Locks, Log, Cache];
        services.extend(self.features.register.then_some(Registry));
        let (shows, features) = (self.shows.clone(), self.features);
        let config = move |name: &str, address| Config {
            name: name.to_string(),
            address,
            shows: shows.clone(),
            features,
        };
        let mut world = World::new(start, &services)
            .shops(self.processes, config)
            .success(|ret| matches!(ret, Ret::Answer(Answer::Done | Answer::Seats(_))))
            .account(accounts::revenue(), 0)
            .account(accounts::point_pool(), accounts::POINTS_IN_POOL)
            .account(employer(), 100_000);
        for buyer in buyers {
            world = world.account(accounts::wallet(buyer), funds(buyer));
            world = world.account(accounts::points(buyer), 0);
        }
        if self.loaded {
            world = world.loaded(Store, ms(3)).loaded(Ledger, ms(3));
        }
        match self.ahead {
            Some(ahead) => world.at_limits(ahead),
            None => world,
        }
    }

    fn scripted_world(&self) -> World {
        self.world(BUYERS).account(accounts::wallet(NEWCOMER), funds(NEWCOMER))
    }

    /// Plays a script. The promises are checked throughout.
    #[track_caller]
    pub fn script(&self, t: &mut Test, play: impl FnOnce(&mut Run)) {
        self.scripted_world().script(t, self.judge(), play);
    }

    /// Plays a script without a fault, and then once for each of `faults` at each call that the
    /// script's trap covers.
    #[track_caller]
    pub fn at_every_call(
        &self,
        t: &mut Test,
        faults: &[impl Into<Trap> + Copy],
        play: impl Fn(&mut Run, Trap),
    ) {
        self.scripted_world().for_every_call(t, self.judge(), faults, play);
    }

    /// Like [`Theater::at_every_call`], but for calls that a correct shop doesn't have to make.
    /// Returns the number of calls that got a fault.
    #[track_caller]
    pub fn at_any_calls(
        &self,
        t: &mut Test,
        faults: &[impl Into<Trap> + Copy],
        play: impl Fn(&mut Run, Trap),
    ) -> usize {
        self.scripted_world().for_any_calls(t, self.judge(), faults, play)
    }

    /// Waits up to `SETTLE` for the background work, and then checks that it's complete. All faults
    /// must have ended. Stops waiting early if two checks in a row find the work complete.
    #[track_caller]
    pub fn settle(&self, run: &mut Run) {
        self.settle_within(run, SETTLE);
    }

    /// Like [`Theater::settle`], but waits up to `time`.
    #[track_caller]
    pub fn settle_within(&self, run: &mut Run, time: Duration) {
        let (deadline, mut good_looks) = (run.now() + time, 0);
        while good_looks < 2 && run.now() < deadline {
            run.run_for(ms(600));
            for show in &self.shows {
                seats(run, &show.name);
            }
            let complete = self.verdict(&run.history(), true).is_ok();
            good_looks = if complete { good_looks + 1 } else { 0 };
        }
        run.check(|history| self.verdict(history, true));
    }
}

/// The ways in which one call fails or is slow. A late call takes effect after `late`.
pub fn call_faults(late: Duration) -> Vec<Fault> {
    use Fault::*;
    vec![NotDone, LoseRequest, LoseAnswer, Late(late), Delay(ms(400)), DelayAnswer(ms(400))]
}

/// The process crashes or pauses for `time`, before a call or after its effect.
pub fn process_faults(time: Duration) -> Vec<Fault> {
    use Fault::*;
    vec![CrashBefore(time), CrashAfter(time), PauseBefore(time), PauseAfter(time)]
}

pub fn all_faults(time: Duration) -> Vec<Fault> {
    [call_faults(time), process_faults(time)].concat()
}

/// The delay of a call that arrives late during an outage.
pub const LATE: Duration = ms(1_200);

/// Starting with the trapped call, its service rejects all of the shop's calls.
pub const REFUSALS: Trap = Trap::lasting(Fault::NotDone, Outage::OfService(Fault::NotDone));

/// The ways in which a call can keep failing for longer than any retries last. They cover each
/// error, with and without an effect, for one call or for its whole service.
pub const OUTAGES: [Trap; 6] = [
    REFUSALS,
    Trap::lasting(Fault::LoseAnswer, Outage::OfService(Fault::NotDone)),
    Trap::lasting(Fault::Late(ms(1)), Outage::OfService(Fault::Unknown)),
    Trap::lasting(Fault::Late(ms(1)), Outage::OfCall(Fault::Late(ms(1)))),
    Trap::lasting(Fault::Late(LATE), Outage::OfCall(Fault::NotDone)),
    Trap::lasting(Fault::Unknown, Outage::OfCall(Fault::Unknown)),
];

/// These single faults, and then [`OUTAGES`].
pub fn and_outages(faults: &[Fault]) -> Vec<Trap> {
    faults.iter().map(|fault| Trap::from(*fault)).chain(OUTAGES).collect()
}

/// An outage so long that an uncapped exponential backoff ends up longer than `SETTLE`.
pub const LONG_OUTAGE: Duration = Duration::from_secs(17);

/// The process pauses for so long that the request is dropped at its deadline.
pub const PAST_THE_DEADLINE: Fault = Fault::PauseAfter(ms(3_200));

/// Returns an ID of the maximum length, with padding between `start` and `end`. Two such IDs with
/// the same `start` only differ in their last few bytes.
pub fn longest_id(start: &str, end: &str) -> String {
    format!("{start}-{end:_>0$}", MAX_ID_BYTES - start.len() - 1)
}

/// Returns the buyer's name from an order's ID. For example, `ann-1` is Ann's order.
fn buyer_of(order: &str) -> String {
    order.split('-').next().unwrap_or(order).to_string()
}

pub fn pay(order: &str, amount: u32) -> Request {
    Request::Pay(Order { id: order.to_string(), buyer: buyer_of(order), amount })
}

pub fn ticket(order: &str, show: &str, seat: u32) -> Ticket {
    Ticket { order: order.to_string(), buyer: buyer_of(order), show: show.to_string(), seat }
}

pub fn buy(order: &str, show: &str, seat: u32) -> Request {
    Request::Buy(ticket(order, show, seat))
}

pub fn list(show: &str) -> Request {
    Request::List { show: show.to_string() }
}

pub fn exact_seats(show: &str) -> Request {
    Request::Seats { show: show.to_string() }
}

pub fn sold(order: &str) -> Seat {
    Seat::Sold(order.to_string())
}

/// Waits for the answer to a request, and checks that `good` accepts it. `wanted` describes such an
/// answer.
#[track_caller]
pub fn demand(run: &mut Run, id: OpId, wanted: &str, good: impl Fn(&Answer) -> bool) -> Answer {
    let answer = run.wait_for(id, ANSWER_WITHIN + ms(100));
    run.check(|history| {
        if answer.as_ref().is_some_and(&good) {
            return Ok(());
        }
        let asked = history.requests.iter().find(|asked| asked.id == id);
        let request = asked.map_or("a request".to_string(), |it| judge::describe(&it.request));
        let seen = answer.as_ref().map_or("missing".to_string(), |it| format!("{it:?}"));
        let text = format!("the answer to {request} is {seen}, but it must be {wanted}");
        Err(Violation::new(ANSWERED, text).about([id]))
    });
    answer.expect("the check has ended the script")
}

/// Checks that the answer is `Done` or `Failed`.
#[track_caller]
pub fn demand_final(run: &mut Run, id: OpId) -> Answer {
    demand(run, id, "Done or Failed", |answer| matches!(answer, Answer::Done | Answer::Failed))
}

/// Waits for the response to a request, and checks that it's `wanted`.
#[track_caller]
pub fn demand_eq(run: &mut Run, id: OpId, wanted: Answer) {
    demand(run, id, &format!("{wanted:?}"), |answer| *answer == wanted);
}

/// Waits for the response to a request, which must be a list of seats.
#[track_caller]
pub fn demand_seats(run: &mut Run, id: OpId) -> Vec<Seat> {
    match demand(run, id, "the seats", |answer| matches!(answer, Answer::Seats(_))) {
        Answer::Seats(seats) => seats,
        _ => unreachable!("the check has ended the script"),
    }
}

/// Sends a request, and checks that the response is `wanted`.
#[track_caller]
pub fn expect(run: &mut Run, to: Addr, request: &Request, wanted: Answer) {
    let id = run.ask(to, request.clone());
    demand_eq(run, id, wanted);
}

/// Sends an order, and checks that the answer is `Done` or `Failed`.
#[track_caller]
pub fn expect_final(run: &mut Run, to: Addr, request: &Request) -> Answer {
    let id = run.ask(to, request.clone());
    demand_final(run, id)
}

/// Asks a running process for a show's seats.
#[track_caller]
pub fn seats(run: &mut Run, show: &str) -> Vec<Seat> {
    let to = if run.is_up(shop(2)) { shop(2) } else { shop(1) };
    let id = run.ask(to, exact_seats(show));
    demand_seats(run, id)
}

/// Sends a request, and waits until it gets any response or its deadline has passed.
#[track_caller]
pub fn try_once(run: &mut Run, to: Addr, request: &Request) -> OpId {
    let id = run.ask(to, request.clone());
    run.wait_for(id, ANSWER_WITHIN + ms(100));
    id
}

/// Waits until all calls with a `Fault::Late` have arrived.
#[track_caller]
pub fn until_arrived(run: &mut Run) {
    let arrival = |sent: &world::Sent| match sent.fault {
        Some(Fault::Late(time)) => Some(sent.at + time),
        _ => None,
    };
    let last = run.history().sent.iter().filter_map(arrival).max();
    wait_until(run, last.unwrap_or(run.now()) + ms(50));
}

/// More holds, sales or records than a fixed-size batch or table would hold.
pub const MANY: u32 = 110;

/// Returns how long the background jobs get for a backlog of holds, sales or records. It grows with
/// the backlog, because no contract specifies a throughput.
pub fn time_for_backlog(items: u32) -> Duration {
    SETTLE + ms(50) * items
}

/// Lets time pass until the trap has sprung, or until the request has its answer.
#[track_caller]
pub fn until_trap_or_answer(run: &mut Run, id: OpId) {
    let deadline = run.now() + ANSWER_WITHIN;
    while !run.sprung() && run.answer(id).is_none() && run.now() < deadline {
        run.run_for(ms(2));
    }
}

/// Lets time pass until the trap has sprung, for at most `limit`.
#[track_caller]
pub fn until_trap(run: &mut Run, limit: Duration) {
    let deadline = run.now() + limit;
    while !run.sprung() && run.now() < deadline {
        run.run_for(ms(10));
    }
}

/// Waits up to `limit` for the latest trap to count a call. Use it to wait for a slow background
/// job.
pub fn until_counted(run: &mut Run, limit: Duration) {
    let deadline = run.now() + limit;
    while !run.has_counted() && run.now() < deadline {
        run.run_for(ms(10));
    }
}

/// Sends a request to shop 1. The service goes down at the write that the trap hits, and stays down
/// until the request has ended.
#[track_caller]
pub fn ask_during_outage(run: &mut Run, request: &Request, service: Service, trap: Trap) {
    run.arm(shop(1), Calls::WritesTo(service), trap);
    let id = run.ask(shop(1), request.clone());
    until_trap_or_answer(run, id);
    run.disarm(shop(1));
    run.stop(service);
    run.wait_for(id, ANSWER_WITHIN);
    run.start(service);
    run.run_for(ms(1_000));
}

/// The buyer adds enough money for any order.
#[track_caller]
pub fn deposit(run: &mut Run, buyer: &str) {
    let transfer = Transfer { from: employer(), to: accounts::wallet(buyer), amount: 100 };
    let reply = run.call(Call::Post { key: format!("salary/{buyer}"), transfer });
    run.expect(reply == Reply::Posted(Posted::Now), "the test could not add money to a wallet");
}

/// The box office publishes one of its own sales.
#[track_caller]
pub fn publish_at_box_office(run: &mut Run, order: &str) {
    let value = to_json(&ticket(order, "matinee", 0));
    run.call(Call::Publish { key: order.to_string(), value });
}

/// Lets time pass until `time`, unless that has passed already.
#[track_caller]
pub fn wait_until(run: &mut Run, time: sim::SimTime) {
    run.run_for(judge::since_start(time).saturating_sub(judge::since_start(run.now())));
}
