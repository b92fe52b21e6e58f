//! Steps for scripted tests with replicated brokers.

use super::{CONTROLLER, partition, produce, replica, values};
use dist_message_log::{Cast, Msg, Op, Reply, Ret, Timer};
use node::{Addr, OpId};
use sim::{Script, ms};
use std::time::Duration;

/// Long enough for a lagging follower to be dropped, in whatever order the timers fire.
pub const DROPPED: Duration = ms(300);

/// Formats a list of brokers for a message, as in `S1, S3`.
pub fn names<'b>(brokers: impl IntoIterator<Item = &'b Addr>) -> String {
    let names: Vec<String> = brokers.into_iter().map(|broker| format!("S{}", broker.0)).collect();
    if names.is_empty() { "none".into() } else { names.join(", ") }
}

/// Gives the brokers time to register, and the followers time to start fetching.
pub fn start(w: &mut Script<Cast>) {
    w.run_for(ms(10));
}

/// Whether the record of a `produce` is acknowledged.
pub fn is_stored(w: &Script<Cast>, id: OpId) -> bool {
    matches!(w.answer(id), Some(Ret::Reply(Reply::Produced { .. })))
}

/// Appends a record at the leader, and waits until it is acknowledged.
#[track_caller]
pub fn store(w: &mut Script<Cast>, leader: Addr, text: &str) {
    let id = w.op(leader, produce(text));
    let stored = w.run_until(ms(100), |w| is_stored(w, id));
    w.expect(
        stored,
        format!("{} is the leader, so it should acknowledge `{text}` in time", names([&leader])),
    );
}

/// Appends a record at the leader, and returns once the followers have it. Their next fetches are
/// still in flight, so the leader doesn't know yet that it can commit.
#[track_caller]
pub fn spread(w: &mut Script<Cast>, leader: Addr, followers: &[Addr], text: &str) -> OpId {
    let id = w.op(leader, produce(text));
    let has = |w: &Script<Cast>, f: &Addr| values(w, *f).iter().any(|value| value == text);
    let there = w.run_until(ms(100), |w| followers.iter().all(|f| has(w, f)));
    w.expect(
        there,
        format!("{} should fetch `{text}` from {}", names(followers), names([&leader])),
    );
    id
}

/// Has the controller make `broker` the leader.
#[track_caller]
pub fn elect(w: &mut Script<Cast>, broker: Addr) {
    let id = w.op(CONTROLLER, Op::Elect(broker));
    let elected = w.run_until(ms(10), |w| matches!(w.answer(id), Some(Ret::Elected(_))));
    w.expect(
        elected,
        format!("{} is alive and in sync, so it should be elected", names([&broker])),
    );
}

/// The leader that the controller has chosen.
pub fn leader(w: &Script<Cast>) -> Option<Addr> {
    partition(w).leader
}

/// Cuts the links between two nodes in both directions.
#[track_caller]
pub fn cut(w: &mut Script<Cast>, a: Addr, b: Addr) {
    w.cut_link(a, b);
    w.cut_link(b, a);
}

/// Waits until a follower that cannot fetch is no longer in sync.
#[track_caller]
pub fn drop_out(w: &mut Script<Cast>, follower: Addr) {
    let dropped = w.run_until(DROPPED, |w| !partition(w).isr.contains(&follower));
    w.expect(
        dropped,
        format!("{} cannot fetch, so it should not stay in sync", names([&follower])),
    );
}

/// Expires the broker's session, as if the controller had stopped getting its heartbeats.
#[track_caller]
pub fn expire(w: &mut Script<Cast>, broker: Addr) {
    w.fire(CONTROLLER, &Timer::Session(broker));
    w.run_for(ms(5));
}

/// Crashes the broker, and expires its session.
#[track_caller]
pub fn lose(w: &mut Script<Cast>, broker: Addr) {
    w.crash(broker);
    expire(w, broker);
}

/// Waits until two brokers have the same log, and know how far it is committed.
#[track_caller]
pub fn agree(w: &mut Script<Cast>, a: Addr, b: Addr) {
    let state = |w: &Script<Cast>, broker| (replica(w, broker).high_watermark, values(w, broker));
    w.run_until(ms(200), |w| state(w, a) == state(w, b));
    let text = format!("{a} should have the same log as {b} (high watermark, records)");
    w.expect_eq(state(w, a), state(w, b), text);
}

/// Keeps delivering the held messages from `from` to `to` for a short while, except those that
/// match `stays`.
pub fn let_pass(w: &mut Script<Cast>, from: Addr, to: Addr, stays: impl Fn(&Msg) -> bool) {
    for _ in 0..20 {
        let passes = |m: &Msg| !stays(m);
        while w.waiting().iter().any(|(a, b, m)| (*a, *b) == (from, to) && passes(m)) {
            w.deliver(from, to, passes);
        }
        w.run_for(ms(1));
    }
}
