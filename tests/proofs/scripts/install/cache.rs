//! Tests of a learner of the first release, for stages 3 and 4 of the cache lab. They catch each bug that has points.

use cache::{
    Cast, CastConfig, DatabaseConfig, Eviction, FlightError, FrontendConfig, Key, LeaseConfig, Lru,
    Msg, Op, Ret, RowRequest, S3Fifo, Sieve, SingleFlight, Slot, Version, View,
};
use node::Addr;
use sim::{Scenario, Script, grade, ms};
use std::task::Poll;
use tokio::runtime::{Builder, Runtime};
use tokio::time::{advance, sleep};
use tokio_test::task::spawn;

const A: Addr = Addr(1);
const B: Addr = Addr(2);
const CACHE: Addr = Addr(10);
const DATABASE: Addr = Addr(20);

/// Four items in a policy, the oldest first.
fn four_items(policy: &mut impl Eviction) -> [Slot; 4] {
    let slots = [0, 1, 2, 3].map(Slot::new);
    for slot in slots {
        policy.insert(slot, 100 + slot.number() as u32); // the hash of its key
    }
    slots
}

#[test]
fn lru_keeps_an_item_that_was_read() {
    grade("C-I6 Memory", |test| {
        let mut policy = Lru::default();
        let [anna, bert, ..] = four_items(&mut policy);
        policy.hit(anna);
        test.check_eq(policy.evict(), Some(bert), "anna was read: evicted");
    });
}

#[test]
fn the_hand_of_sieve_leaves_an_evicted_item() {
    grade("C-I6 Memory", |test| {
        let mut policy = Sieve::default();
        let [anna, bert, cleo, _] = four_items(&mut policy);
        policy.hit(anna);
        test.check_eq(policy.evict(), Some(bert), "anna was visited: evicted");
        policy.insert(bert, 200); // a new item gets the slot
        test.check_eq(policy.evict(), Some(cleo), "the hand is after bert: evicted");
    });
}

#[test]
fn s3_fifo_keeps_a_used_item_in_the_main_queue() {
    grade("C-I6 Memory", |test| {
        let mut policy = S3Fifo::default();
        let slots = four_items(&mut policy);
        for slot in slots {
            policy.hit(slot);
            policy.hit(slot); // the second use brings it to the main queue
        }
        let [anna, bert, cleo, _] = slots;
        test.check_eq(policy.evict(), Some(anna), "all are in the main queue: evicted");
        policy.hit(bert);
        test.check_eq(policy.evict(), Some(cleo), "bert was used again: evicted");
    });
}

/// Two frontends, one cache server and the database. Every message takes 1 ms. The cache gives out one token per key in 200 ms.
fn world() -> Scenario<Cast> {
    let frontend = || {
        CastConfig::Frontend(FrontendConfig {
            cache: CACHE,
            database: DATABASE,
            ask_again: ms(10),
            retry_after: ms(1_000),
        })
    };
    let server = CastConfig::Server(LeaseConfig { interval: ms(200), keep_stale: ms(500) });
    let database = CastConfig::Database(DatabaseConfig::default());
    Scenario::new("cache")
        .node(A, "frontend A", "frontend", frontend())
        .node(B, "frontend B", "frontend", frontend())
        .node(CACHE, "cache", "server", server)
        .node(DATABASE, "database", "database", database)
}

fn key() -> Key {
    Key::new("row").expect("a key")
}

fn read() -> Op {
    Op::Read { key: key(), stale_ok: false }
}

/// The cache's valid copy of the row, if it has one.
fn copy(world: &Script<Cast>) -> Option<Version> {
    let Some(View::Server(server)) = world.view(CACHE) else {
        return None;
    };
    let mut valid = server.copies.iter().filter(|copy| !copy.stale);
    valid.next().map(|copy| copy.version)
}

#[test]
fn a_read_during_a_write_leaves_no_old_copy() {
    grade("C-I1 QuiescentCoherence", |test| {
        test.script(&world(), (), |world| {
            world.delay(B, DATABASE, ms(20)); // the write takes 20 ms to reach the database
            world.op(B, Op::Write { key: key() });
            world.run_for(ms(5));
            world.op(A, read()); // the row is still v0
            world.run_for(ms(50));
            let old = copy(world) == Some(Version(0));
            world.expect(!old, "the row is v1, but the cache has the copy v0");
        });
    });
}

#[test]
fn two_readers_cause_one_fetch() {
    grade("C-I3 HerdBound", |test| {
        test.script(&world(), (), |world| {
            for by in [A, B] {
                world.op(by, read());
            }
            world.run_for(ms(50));
            let fetch = |msg: &Msg| matches!(msg, Msg::ToDatabase(_, RowRequest::Read { .. }));
            let fetches = [A, B].map(|by| world.count_sent(by, DATABASE, fetch));
            world.expect_eq(fetches.iter().sum(), 1, "fetches for two readers");
        });
    });
}

#[test]
fn a_crashed_reader_does_not_block_the_next_one() {
    grade("C-I3 HerdBound", |test| {
        test.script(&world(), (), |world| {
            world.cut_link(A, DATABASE);
            world.op(A, read());
            world.run_for(ms(5)); // A has the token now
            world.crash(A);
            let asked = world.op(B, read());
            world.run_for(ms(500));
            let answer = world.answer(asked).copied();
            world.expect_eq(answer, Some(Ret::Row(Version(0))), "the answer to B");
        });
    });
}

/// A runtime whose clock moves only when the test says so.
fn paused_clock() -> Runtime {
    let clock = Builder::new_current_thread().enable_time().start_paused(true).build();
    clock.expect("a paused clock")
}

async fn load() -> &'static str {
    sleep(ms(10)).await;
    "the row"
}

async fn load_that_panics() -> &'static str {
    sleep(ms(10)).await;
    panic!("the database is down")
}

#[test]
fn a_waiting_task_loads_when_the_first_one_is_dropped() {
    grade("C-I3 HerdBound", |test| {
        let clock = paused_clock();
        let _inside = clock.enter(); // timers need a runtime
        let (flight, key) = (SingleFlight::new(ms(1_000)), key());
        let mut first = spawn(flight.run(&key, load()));
        let mut second = spawn(flight.run(&key, load()));
        test.check(first.poll().is_pending(), "the load takes 10 ms");
        test.check(second.poll().is_pending(), "the second waits for it");

        drop(first);
        test.check(second.is_woken(), "the second task was not woken");
        test.check(second.poll().is_pending(), "its own load takes 10 ms");
        clock.block_on(advance(ms(10)));
        let answer = second.poll();
        test.check_eq(answer, Poll::Ready(Ok("the row")), "its answer");
    });
}

#[test]
fn a_waiting_task_learns_of_a_panic() {
    grade("C-I3 HerdBound", |test| {
        let clock = paused_clock();
        let _inside = clock.enter();
        let (flight, key) = (SingleFlight::new(ms(1_000)), key());
        let mut first = spawn(flight.run(&key, load_that_panics()));
        let mut second = spawn(flight.run(&key, load()));
        test.check(first.poll().is_pending(), "the load takes 10 ms");
        test.check(second.poll().is_pending(), "the second waits for it");

        clock.block_on(advance(ms(10)));
        test.must_panic(|| first.poll());
        test.check(second.is_woken(), "the second task was not woken");
        let answer = second.poll();
        test.check_eq(answer, Poll::Ready(Err(FlightError::Panicked)), "its answer");
    });
}
