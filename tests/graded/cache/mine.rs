//! Your own tests. `cargo lab test cache --mine` runs them on the reference solution, where they must pass, and on
//! each of our bugs, which they should catch. The page "How to work" in the book explains how points are awarded.

use cache::{
    Cast, CastConfig, DatabaseConfig, Eviction, FrontendConfig, Key, LeaseConfig, Lru, Op,
    SingleFlight, Slot, Version, View,
};
use node::Addr;
use sim::{Scenario, Script, grade, ms};
use std::cell::Cell;
use tokio::runtime::Builder;
use tokio::time::{advance, sleep};
use tokio_test::task::spawn;

const A: Addr = Addr(1);
const B: Addr = Addr(2);
const CACHE: Addr = Addr(10);
const DATABASE: Addr = Addr(20);

// ANCHOR: world
/// Two frontends, one cache server, and the database. Every message takes 1 ms. The cache hands out at most one
/// token per key every 200 ms.
fn world() -> Scenario<Cast> {
    let frontend = || {
        CastConfig::Frontend(FrontendConfig {
            cache: CACHE,
            database: DATABASE,
            ask_again: ms(10),
            retry_after: ms(1_000),
        })
    };
    let leases = LeaseConfig {
        interval: ms(200),
        keep_stale: ms(500),
    };
    let database = DatabaseConfig::default();
    Scenario::new("cache")
        .node(A, "frontend A", "frontend", frontend())
        .node(B, "frontend B", "frontend", frontend())
        .node(CACHE, "cache", "server", CastConfig::Server(leases))
        .node(
            DATABASE,
            "database",
            "database",
            CastConfig::Database(database),
        )
}

fn key() -> Key {
    Key::new("row").expect("a key")
}

fn read() -> Op {
    Op::Read {
        key: key(),
        stale_ok: false,
    }
}

fn write() -> Op {
    Op::Write { key: key() }
}

/// The cache's valid copy of the row, if it has one.
fn copy(world: &Script<Cast>) -> Option<Version> {
    let Some(View::Server(server)) = world.view(CACHE) else {
        return None;
    };
    let mut valid = server.copies.iter().filter(|copy| !copy.stale);
    valid.next().map(|copy| copy.version)
}
// ANCHOR_END: world

// ANCHOR: c1
#[test]
fn an_old_row_does_not_come_back() {
    grade("C-I1 QuiescentCoherence", |test| {
        test.script(&world(), (), |world| {
            world.delay(DATABASE, A, ms(20)); // the row takes 20 ms to reach A
            world.op(A, read());
            world.run_for(ms(5));
            world.op(B, write()); // commits v1 and deletes the copy
            world.run_for(ms(50));
            let old = copy(world) == Some(Version(0));
            world.expect(!old, "the row is v1, but the cache has the copy v0");
        });
    });
}
// ANCHOR_END: c1

// ANCHOR: tasks
/// You don't need the simulator for async code. You poll each task yourself, and you decide when time passes.
#[test]
fn two_tasks_load_once() {
    grade("C-I3 HerdBound", |test| {
        let mut clock = Builder::new_current_thread();
        let clock = clock.enable_time().start_paused(true).build();
        let clock = clock.expect("a paused clock");
        let _inside = clock.enter(); // timers need a runtime

        let (flight, key, loads) = (SingleFlight::new(ms(1_000)), key(), Cell::new(0));
        let load = || async {
            loads.set(loads.get() + 1);
            sleep(ms(10)).await;
            "the row"
        };
        let mut first = spawn(flight.run(&key, load()));
        let mut second = spawn(flight.run(&key, load()));
        test.check(first.poll().is_pending(), "the load should take 10 ms");
        test.check(second.poll().is_pending(), "the second task should wait");

        clock.block_on(advance(ms(10)));
        test.check(first.poll().is_ready(), "the load should be done");
        test.check(second.is_woken(), "the second task was not woken");
        test.check(second.poll().is_ready(), "the second task should be done");
        test.check_eq(loads.get(), 1, "loads for two tasks");
    });
}
// ANCHOR_END: tasks

// ANCHOR: eviction
/// You don't need the simulator for an eviction policy either. A policy only knows the items by their slots.
#[test]
fn who_came_first_goes_first() {
    grade("C-I6 Memory", |test| {
        let mut policy = Lru::default(); // or `Sieve`, or `S3Fifo`
        let [anna, bert, cleo] = [0, 1, 2].map(Slot::new);
        for slot in [anna, bert, cleo] {
            policy.insert(slot, 100 + slot.number() as u32); // the hash of its key
        }
        test.check_eq(policy.evict(), Some(anna), "evicted, with nothing used");
        policy.remove(bert); // a client deleted it
        test.check_eq(policy.evict(), Some(cleo), "evicted, with one item left");
        test.check_eq(policy.evict(), None, "evicted, with no items left");
    });
}
// ANCHOR_END: eviction
