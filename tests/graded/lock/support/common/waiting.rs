//! Helpers for stage 5: queues for the unit tests, and script steps for clients that wait.

use super::*;
use dist_lock::{Caller, LockServer, Owner, Reply, Request, Ret, Timer, Token, WaitQueue, Waiter};
use node::{LocalTime, OpId};
use sim::{Checker, Script};

/// Extra clients, which only this stage needs.
pub const D: Addr = Addr(4);
pub const E: Addr = Addr(5);
pub const MANY: [Addr; 5] = [A, B, C, D, E];

pub fn at(ms: u64) -> LocalTime {
    LocalTime::from_micros(ms * 1000)
}

pub fn waiter(owner: &str, call: u64, deadline: u64) -> Waiter {
    Waiter {
        caller: Caller::Client(OpId::external(call)),
        owner: Owner::from(owner),
        ttl: TTL,
        deadline: at(deadline),
    }
}

/// Returns a queue in which "a", "b" and "c" wait, in that order, until 300, 100 and 200 ms.
pub fn three_wait() -> (WaitQueue, Name) {
    let (mut queue, name) = (WaitQueue::default(), name());
    for (i, (owner, deadline)) in [("a", 300), ("b", 100), ("c", 200)].into_iter().enumerate() {
        queue.join(&name, waiter(owner, i as u64, deadline));
    }
    (queue, name)
}

pub fn owners(waiters: &[Waiter]) -> Vec<Owner> {
    waiters.iter().map(|w| w.owner.clone()).collect()
}

pub fn next_at(queue: &mut WaitQueue, ms: u64, name: &Name) -> Option<Owner> {
    queue.next(at(ms), name).map(|w| w.owner)
}

/// Has A take the lock, and `others` join the queue in order, each for up to 5 s. Returns the
/// waiters' operations.
pub fn line_up(w: &mut Script<Cast>, others: &[Addr]) -> Vec<OpId> {
    let first = w.op(A, lock_waiting(ms(100)));
    w.run_for(ms(20));
    granted(w, first, "A asks for a free lock, and is willing to wait");
    let mut ids = Vec::new();
    for other in others {
        ids.push(w.op(*other, lock_waiting(ms(5_000))));
        w.run_for(ms(10));
    }
    ids
}

/// Has A unlock, and runs for 20 ms.
pub fn a_unlocks(w: &mut Script<Cast>) {
    w.op(A, unlock());
    w.run_for(ms(20));
}

/// Checks that the operation `id` gets the lock within a little more than one TTL, which is long
/// enough for the current lease to expire.
#[track_caller]
pub fn inherits(w: &mut Script<Cast>, id: OpId, why: &str) {
    w.run_until(longest(TTL) + ms(60), |w| locked(w.answer(id)));
    granted(w, id, format!("{why}, more than a TTL ago"));
}

/// Has `by` request the lock with a wait of up to 10 s, and checks that it has to wait.
pub fn stands_in_line(w: &mut Script<Cast>, by: Addr) -> OpId {
    let id = w.op(by, lock_waiting(ms(10_000)));
    w.run_for(ms(10));
    waits(w, id, format!("{} waits in the queue", letter(by)));
    id
}

/// Has B wait and be granted the lock, but holds back everything that it sends, so its lease
/// expires. C then takes the lock and releases it. B's retried request and its renewals are still
/// in flight. Returns B's operation and C's token.
#[track_caller]
pub fn b_misses_its_turn(w: &mut Script<Cast>) -> (OpId, Token) {
    takes(w, A, FREE);
    let id = stands_in_line(w, B);
    w.hold(B, SERVER);
    w.run_for(ms(60));
    a_unlocks(w);
    w.run_for(longest(TTL));
    let token = takes(w, C, "B was granted the lock, and has not renewed it for a TTL");
    unlocks(w, C);
    (id, token)
}

/// Sets up just a server, which the test calls the same way that the RESP front end does.
pub fn server(cfg: ServerConfig) -> Scenario<LockServer> {
    let scene = Scenario::<LockServer>::new("lock").showing_fields().node(
        SERVER,
        "lock server",
        "server",
        cfg,
    );
    scene.success(|reply| matches!(reply, Reply::Granted { .. }))
}

pub fn acquire(owner: &str, wait: Option<Duration>) -> Request {
    Request::Acquire { name: name(), owner: Owner::from(owner), ttl: TTL, wait }
}

pub const GRANTED: Option<Reply> = Some(Reply::Granted { token: Token::NONE });

/// Checks that the server answered `id` with `wanted`, or hasn't answered if `wanted` is `None`.
#[track_caller]
pub fn replied(w: &mut Script<LockServer>, id: OpId, wanted: Option<Reply>, why: &str) {
    let seen = w.answer(id).cloned();
    let reply =
        |reply: &Option<Reply>| reply.as_ref().map_or("no reply".into(), |r| format!("{r:?}"));
    let text = format!("{why}, but there is {} instead of {}", reply(&seen), reply(&wanted));
    w.expect(seen == wanted, text);
}

/// Checks that the server has no queue timer set. Call it when nobody is waiting.
#[track_caller]
pub fn no_timer_is_left(w: &mut Script<LockServer>) {
    let queue = |timer: &&Timer| matches!(timer, Timer::Queue(_));
    let left = w.timers(SERVER).into_iter().filter(queue).count();
    w.expect(left == 0, "nobody is waiting, but the queue's timer is still set");
}
