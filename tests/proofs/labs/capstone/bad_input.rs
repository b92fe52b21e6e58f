//! What the reference does with input that the contracts exclude. These tests are not graded.

use services::shop::{
    Answer, Config, Features, Order, Request, SETTLE, Seat, Shop, Show, Ticket, accounts, to_json,
};
use services::{Host, Services, Timestamp};
use sim::{grade, ms};
use std::cell::RefCell;
use std::sync::Arc;
use world::{Call, History, Run, Service, World, shop};

const FUNDS: u32 = 1_000;
const PRICE: u32 = 30;

thread_local! {
    static WARNINGS: RefCell<Vec<String>> = const { RefCell::new(Vec::new()) };
}

/// The simulated host, except that it keeps the warnings.
struct Listening(Arc<dyn Host>);

impl Host for Listening {
    fn now(&self) -> Timestamp {
        self.0.now()
    }

    fn random(&self) -> u64 {
        self.0.random()
    }

    fn warn(&self, line: &str) {
        WARNINGS.with_borrow_mut(|all| all.push(line.to_string()));
    }
}

fn start(mut services: Services, config: Config) -> Arc<dyn Shop> {
    services.host = Arc::new(Listening(services.host));
    dist_shop::start(services, config)
}

/// Plays a script on two processes of the whole shop.
fn script(play: impl Fn(&mut Run)) {
    let config = |name: &str, address| Config {
        name: name.into(),
        address,
        shows: vec![Show::new("hamlet", 3, PRICE), Show::new("tosca", 3, PRICE)],
        features: Features::ALL,
    };
    let world = World::new(start, &Service::ALL)
        .shops(2, config)
        .account(accounts::revenue(), 0)
        .account(accounts::point_pool(), accounts::POINTS_IN_POOL)
        .account(accounts::wallet("ann"), FUNDS)
        .account(accounts::points("ann"), 0);
    grade("bad input", |t| {
        WARNINGS.take();
        world.script(t, |_: &History| Ok(()), &play);
    });
}

fn ticket(order: &str, buyer: &str, show: &str, seat: u32) -> Ticket {
    Ticket { order: order.into(), buyer: buyer.into(), show: show.into(), seat }
}

fn buy(order: &str, show: &str, seat: u32) -> Request {
    Request::Buy(ticket(order, "ann", show, seat))
}

fn poster(id: &str, amount: u32) -> Request {
    Request::Pay(Order { id: id.into(), buyer: "ann".into(), amount })
}

#[track_caller]
fn expect(run: &mut Run, process: u32, request: Request, wanted: &Answer) {
    let id = run.ask(shop(process), request.clone());
    let answer = run.wait_for(id, SETTLE);
    run.expect(answer.as_ref() == Some(wanted), format!("{request:?} gives {answer:?}"));
}

#[track_caller]
fn expect_balance(run: &mut Run, account: services::Account, wanted: u32) {
    let balance = run.history().balance(&account);
    run.expect(balance == Some(wanted.into()), format!("{account:?} has {balance:?}"));
}

#[track_caller]
fn expect_warning(run: &mut Run, words: &str) {
    let found = WARNINGS.with_borrow(|all| all.iter().any(|line| line.contains(words)));
    run.expect(found, format!("no warning says {words:?}"));
}

#[test]
fn an_id_buys_nothing_but_its_first_order() {
    script(|run| {
        expect(run, 1, buy("a", "hamlet", 0), &Answer::Done);
        expect(run, 1, poster("b", PRICE), &Answer::Done);
        let refused = Answer::Invalid("This id belongs to another order.".into());
        let seats = [buy("a", "hamlet", 1), buy("a", "tosca", 0), buy("b", "hamlet", 2)];
        let of_bob = Request::Buy(ticket("a", "bob", "hamlet", 0));
        for request in seats.into_iter().chain([of_bob, poster("a", PRICE), poster("b", 500)]) {
            expect(run, 2, request, &refused);
        }
        expect(run, 2, buy("a", "hamlet", 0), &Answer::Done);
        run.run_for(SETTLE);
        let show = "hamlet".into();
        let sold = Answer::Seats(vec![Seat::Sold("a".into()), Seat::Free, Seat::Free]);
        expect(run, 2, Request::Seats { show }, &sold);
        expect_balance(run, accounts::wallet("ann"), FUNDS - 2 * PRICE);
    });
}

#[test]
fn a_bad_record_of_the_log_is_set_aside() {
    let sale = |order, buyer| to_json(&ticket(order, buyer, "matinee", 0));
    for value in ["{".into(), sale("no id", "ann"), sale("a", "no name"), sale("a", "stranger")] {
        script(|run| {
            run.call(Call::Publish { key: "bad".into(), value: value.clone() });
            expect(run, 1, buy("good", "hamlet", 0), &Answer::Done);
            run.run_for(SETTLE);
            expect_balance(run, accounts::points("ann"), 1);
            let key = format!("points/set-aside/{}", run.history().log()[0].offset);
            let is_noted = run.history().value(&key).is_some();
            run.expect(is_noted, format!("the store has nothing under {key}"));
            expect_warning(run, &key);
        });
    }
}

#[test]
fn a_malformed_value_stops_only_the_work_that_needs_it() {
    script(|run| {
        let (value, ttl, mode) = (|| "{".to_string(), SETTLE, services::Mode::Set);
        run.call(Call::Put { key: "show/hamlet".into(), value: value() });
        run.call(Call::CachePut { key: "list/tosca".into(), value: value(), ttl, mode });
        let show = "tosca".into();
        expect(run, 1, Request::List { show }, &Answer::Seats(vec![Seat::Free; 3]));
        expect(run, 1, buy("a", "hamlet", 0), &Answer::Unknown);
        expect(run, 1, buy("b", "tosca", 0), &Answer::Done);
        run.run_for(SETTLE);
        expect_balance(run, accounts::wallet("ann"), FUNDS - PRICE);
        expect_balance(run, accounts::points("ann"), 1);
        expect_warning(run, "a malformed value under show/hamlet");
    });
}

#[test]
fn each_outage_is_logged() {
    let cases: [(Service, &[&str]); 6] = [
        (Service::Store, &["cannot record", "cannot end the abandoned", "cannot write the report"]),
        (Service::Ledger, &["cannot serve"]),
        (Service::Locks, &["cannot get the report's lock"]),
        (Service::Log, &["cannot publish the sales", "cannot award the points"]),
        (Service::Cache, &["cannot read the cache"]),
        (Service::Registry, &["cannot send a heartbeat"]),
    ];
    for (service, warnings) in cases {
        script(|run| {
            expect(run, 1, poster("a", 1), &Answer::Done);
            run.run_for(ms(1_000));
            WARNINGS.take();
            run.stop(service);
            run.ask(shop(1), buy("b", "hamlet", 0));
            run.ask(shop(1), Request::List { show: "hamlet".into() });
            run.run_for(SETTLE);
            for words in warnings {
                expect_warning(run, words);
            }
        });
    }
}
