//! Tests of a learner of the first release, for stage 3 of the lock lab. They catch each bug that has points.

use dist_lock::{
    Cast, CastConfig, Name, Op, Ret, ServerConfig, SessionConfig, StorageConfig, Token, Value, View,
};
use node::Addr;
use sim::{Scenario, Script, grade, ms};

const SERVER: Addr = Addr(10);
const STORAGE: Addr = Addr(20);
const A: Addr = Addr(1);
const B: Addr = Addr(2);

/// Two sessions, a lock server that gives tokens, and a storage that takes 5 ms for a write.
fn world() -> Scenario<Cast> {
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
    let server = CastConfig::Server(ServerConfig {
        fencing: true,
        ..ServerConfig::default()
    });
    let storage = CastConfig::Storage(StorageConfig { write_time: ms(5) });
    Scenario::new("lock")
        .node(A, "session A", "session", session("A"))
        .node(B, "session B", "session", session("B"))
        .node(SERVER, "server", "server", server)
        .node(STORAGE, "storage", "storage", storage)
}

/// The token with which `by` gets the lock. After a crash, the server may refuse it for a while.
fn lock(world: &mut Script<Cast>, by: Addr) -> Option<Token> {
    (0..10).find_map(|_| {
        let (name, ttl) = (Name::from("job"), ms(1_000));
        let asked = world.op(by, Op::Lock { name, ttl, wait: None });
        world.run_for(ms(10));
        let answer = world.answer(asked).cloned();
        match answer {
            Some(Ret::Locked { token }) => Some(token),
            _ => {
                world.run_for(ms(1_000));
                None
            }
        }
    })
}

fn unlock(world: &mut Script<Cast>, by: Addr) {
    let name = Name::from("job");
    world.op(by, Op::Unlock { name });
    world.run_for(ms(10));
}

fn write(world: &mut Script<Cast>, by: Addr, text: &str) {
    let (name, value) = (Name::from("job"), Value::from(text));
    world.op(by, Op::Write { name, value });
}

/// What stands in the only cell of the storage.
fn content(world: &Script<Cast>) -> Option<Value> {
    let Some(View::Storage(storage)) = world.view(STORAGE) else {
        return None;
    };
    storage.cells.first().map(|cell| cell.value.clone())
}

/// Each of them gets the lock five times, always with a larger token than the one before.
fn tokens_grow(world: &mut Script<Cast>, last: &mut Token) {
    for by in [A, B].repeat(5) {
        let token = lock(world, by);
        unlock(world, by);
        let grows = token.is_some_and(|token| token > *last);
        world.expect(grows, format!("{token:?} comes after {last:?}"));
        *last = token.unwrap_or(*last);
    }
}

#[test]
fn a_later_holder_has_a_larger_token() {
    grade("D-I2 Fencing", |test| {
        test.script(&world(), (), |world| {
            let mut last = Token::NONE;
            tokens_grow(world, &mut last);
            let one_hour = 3_600 * 1_000_000; // µs
            world.step_wall(SERVER, -one_hour);
            tokens_grow(world, &mut last);
            world.crash(SERVER); // its disk keeps what was synced
            world.run_for(ms(200));
            world.restart(SERVER);
            tokens_grow(world, &mut last);
        });
    });
}

/// A is paused after it has sent its second write. When the write arrives, B has had the lock for so long after asking for a write of
/// its own.
fn a_late_write_changes_nothing(after: u64) {
    grade("D-I2 Fencing", |test| {
        test.script(&world(), (), |world| {
            let token = lock(world, A);
            world.expect(token.is_some(), "A gets the lock");
            write(world, A, "A 1");
            world.run_for(ms(20)); // the storage knows A now
            world.hold(A, STORAGE);
            write(world, A, "A 2");
            world.run_for(ms(5));
            world.pause(A);
            world.run_for(ms(1_100));

            let token = lock(world, B);
            world.expect(token.is_some(), "B gets the lock that has expired");
            write(world, B, "B 1");
            world.run_for(ms(after));
            world.release(A, STORAGE);
            world.run_for(ms(50));
            let wanted = Some(Value::from("B 1"));
            world.expect_eq(content(world), wanted, "the write of an earlier holder counts");
        });
    });
}

#[test]
fn a_late_write_is_refused() {
    a_late_write_changes_nothing(50);
}

#[test]
fn a_late_write_is_refused_while_the_device_is_busy() {
    a_late_write_changes_nothing(4);
}
