//! The additional examples on the book's page "Simulator and tools reference". They don't catch
//! any of the bugs that earn points.

// This part matches the top of the learner's `mine.rs`. The page adds the rest to that file.
use dist_lock::{Cast, CastConfig, Name, Op, Ret, ServerConfig, View};
use node::Addr;
use sim::{Scenario, Script, grade, ms};

const SERVER: Addr = Addr(0);
const A: Addr = Addr(1);
const B: Addr = Addr(2);

// ANCHOR: world
use dist_lock::{SessionConfig, StorageConfig, Value};

const STORAGE: Addr = Addr(20);

/// Two sessions, a lock server that issues tokens, and storage that takes 5 ms per write.
fn fenced() -> Scenario<Cast> {
    let session = |identity: &str| {
        CastConfig::Session(SessionConfig {
            identity: identity.to_owned(),
            servers: vec![SERVER],
            storage: Some(STORAGE),
            drift_ppm: 1_000,
            retry_after: ms(50),
            patience: ms(300),
        })
    };
    let server = CastConfig::Server(ServerConfig { fencing: true, ..ServerConfig::default() });
    let storage = CastConfig::Storage(StorageConfig { write_time: ms(5) });
    Scenario::new("lock")
        .node(A, "session A", "session", session("A"))
        .node(B, "session B", "session", session("B"))
        .node(SERVER, "server", "server", server)
        .node(STORAGE, "storage", "storage", storage)
}

/// Whether `by` gets the lock `job` for 1 s within 10 ms. A session renews it until it unlocks.
fn gets_the_lock(world: &mut Script<Cast>, by: Addr) -> bool {
    let (name, ttl) = (Name::from("job"), ms(1_000));
    let id = world.op(by, Op::Lock { name, ttl, wait: None });
    world.run_for(ms(10));
    matches!(world.answer(id), Some(Ret::Locked { .. }))
}

/// Asks `by` to write `text` to storage, and returns the result after 20 ms.
fn writes(world: &mut Script<Cast>, by: Addr, text: &str) -> Option<Ret> {
    let (name, value) = (Name::from("job"), Value::from(text));
    let id = world.op(by, Op::Write { name, value });
    world.run_for(ms(20));
    world.answer(id).cloned()
}

/// Returns the value in the storage's only cell.
fn stands(world: &Script<Cast>) -> Option<Value> {
    let Some(View::Storage(storage)) = world.view(STORAGE) else {
        return None; // It is down.
    };
    storage.cells.first().map(|cell| cell.value.clone())
}
// ANCHOR_END: world

// ANCHOR: restart
#[test]
fn what_the_storage_has_confirmed_is_there_after_a_crash() {
    grade("D-I2 Fencing", |test| {
        test.script(&fenced(), (), |world| {
            let got_it = gets_the_lock(world, A);
            world.expect(got_it, "A gets the lock");
            let told = writes(world, A, "first");
            world.expect_eq(told, Some(Ret::Written), "A writes");

            world.crash(STORAGE); // its disk keeps what was synced, and nothing else
            world.run_for(ms(200));
            world.restart(STORAGE);
            let first = Some(Value::from("first"));
            world.expect_eq(stands(world), first, "a confirmed write was lost");

            let told = writes(world, A, "second"); // A still holds the lock
            world.expect_eq(told, Some(Ret::Written), "A writes again");
        });
    });
}
// ANCHOR_END: restart

// ANCHOR: points
#[test]
fn a_confirmed_write_survives_a_crash_at_any_effect() {
    grade("D-I2 Fencing", |test| {
        for k in 0..5 {
            test.script(&fenced(), (), |world| {
                let got_it = gets_the_lock(world, A);
                world.expect(got_it, "A gets the lock");
                world.crash_at_effect(STORAGE, k);
                let told = writes(world, A, "first");
                if world.view(STORAGE).is_some() {
                    world.crash(STORAGE); // no handler had more than k effects
                }
                world.restart(STORAGE);
                if told == Some(Ret::Written) {
                    let first = Some(Value::from("first"));
                    world.expect_eq(stands(world), first, format!("a crash after {k} effects"));
                }
            });
        }
    });
}
// ANCHOR_END: points

// ANCHOR: wall
#[test]
fn a_wall_clock_jump_doesnt_end_a_lease() {
    grade("D-I1 ServiceMutex", |test| {
        test.script(&fenced(), (), |world| {
            let got_it = gets_the_lock(world, A);
            world.expect(got_it, "A gets the lock");
            let one_hour = 3_600 * 1_000_000; // µs
            world.step_wall(SERVER, one_hour);
            let b_too = gets_the_lock(world, B);
            world.expect(!b_too, "A's lease hasn't expired, but B has the lock too");
        });
    });
}
// ANCHOR_END: wall

// ANCHOR: pause
#[test]
fn a_session_that_slept_too_long_knows_that_it_lost() {
    grade("D-I1 ServiceMutex", |test| {
        test.script(&fenced(), (), |world| {
            let got_it = gets_the_lock(world, A);
            world.expect(got_it, "A gets the lock");
            world.pause(A); // no renewal leaves A now
            world.run_for(ms(1_100));
            let got_it = gets_the_lock(world, B);
            world.expect(got_it, "B gets the lock that nobody renewed");
            world.resume(A);
            let told = writes(world, A, "late");
            world.expect_eq(told, Some(Ret::NotHeld), "A wrote without the lock");
        });
    });
}
// ANCHOR_END: pause
