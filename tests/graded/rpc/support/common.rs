//! Shared nodes and script steps for the tests of stages 1 to 4.
//!
//! Learners define the messages, the timers and the nodes' state themselves, so a test can only
//! observe calls and their results, the counter, the number of messages sent, and sizes.

#![allow(dead_code, unused_imports)]

mod exactly_once;
mod observed;

pub use exactly_once::*;
pub use observed::*;

use dist_rpc::{CastConfig, Config, Op, Ret};
use node::{Addr, OpId};
use sim::{Ask, Checker, Scenario, Script, Test, Turn, ms};
use std::cell::Cell;
use std::time::Duration;

pub const SERVER: Addr = Addr(0);
pub const A: Addr = Addr(1);
pub const B: Addr = Addr(2);

pub const BOUNDED_TABLE: &str = "A-I4 BoundedTable";
pub const RETRY_BUDGET: &str = "A-I6 RetryBudget";

pub type World = Script<Observed>;

/// Returns the settings for most tests: a timeout of 100 ms, a backoff that doesn't grow, and other
/// limits too high to matter.
pub fn config() -> Config {
    Config::new(SERVER)
}

fn nodes(title: &str, clients: &[(Addr, &str)], config: &Config) -> Scenario<Observed> {
    let setup = |role| Setup { role, measured: false };
    let succeeded = |ret: &Ret| matches!(ret, Ret::Total(_));
    let mut scene = Scenario::new("rpc").titled(title).shown(show()).success(succeeded);
    scene.internal.fields = Some(Observed::fields);
    for &(client, name) in clients {
        scene = scene.node(client, name, "client", setup(CastConfig::Client(config.clone())));
    }
    scene.node(SERVER, "server", "server", setup(CastConfig::Server))
}

pub fn one_client(config: Config) -> Scenario<Observed> {
    nodes("one client and the server", &[(A, "client")], &config)
}

pub fn two_clients(config: Config) -> Scenario<Observed> {
    nodes("two clients and the server", &[(A, "client A"), (B, "client B")], &config)
}

/// Makes each node report its size in its view.
pub fn measured(scene: Scenario<Observed>) -> Scenario<Observed> {
    scene.configured(|_, setup| setup.measured = true)
}

/// Adds two callers to each client for random runs, with four calls each. Every call adds a
/// different power of two, so the counter shows which calls were executed.
pub fn with_callers(mut scene: Scenario<Observed>) -> Scenario<Observed> {
    for (caller, node) in [A, A, B, B].into_iter().enumerate() {
        scene = scene.client(format!("caller {}", caller + 1), move |turn: &Turn<'_, Observed>| {
            let after = Duration::from_micros(1 + turn.draw.below(300_000));
            let op = || Op::Add(1 << (4 * turn.nth + caller as u64));
            (turn.nth < 4).then(|| Ask { node, op: op(), after })
        });
    }
    scene.lasting(ms(2_000), ms(3_000))
}

/// Runs a script, and checks [`ExactlyOnce`] after every event.
#[track_caller]
pub fn play(t: &mut Test, scene: &Scenario<Observed>, schedule: impl FnOnce(&mut World)) {
    play_with(t, scene, ExactlyOnce::default(), schedule);
}

/// Runs a script with `checker` in place of [`ExactlyOnce`].
#[track_caller]
pub fn play_with(
    t: &mut Test,
    scene: &Scenario<Observed>,
    checker: impl Checker<Observed>,
    schedule: impl FnOnce(&mut World),
) {
    t.script(scene, checker, |w| {
        // By default, `cx.choose` always returns 0 in a script, which would break a solution that
        // uses random IDs.
        let draws: Vec<u32> = (1..5_000).collect();
        for place in &scene.places {
            w.next_choices(place.addr, &draws);
        }
        schedule(w);
    });
}

/// Starts a call.
#[track_caller]
pub fn add(w: &mut World, client: Addr, amount: u64) -> OpId {
    w.op(client, Op::Add(amount))
}

/// Waits up to 2 s for the answer to a call that can succeed.
#[track_caller]
fn answer(w: &mut World, call: OpId) -> Ret {
    let asked = &w.history()[call.number() as usize];
    let (client, Op::Add(amount)) = (asked.node, asked.op);
    let before = (requests(w, client), replies(w, client));
    let answered = w.run_until(ms(2_000), |w| w.answer(call).is_some());
    let (sent, replied) = (requests(w, client) - before.0, replies(w, client) - before.1);
    let cause = match (sent, replied) {
        (0..=1, _) => "the client doesn't keep retrying it".to_string(),
        (_, 0..=1) => format!("the client sent {sent} requests, but the server ignores them"),
        _ => format!("the server sent {replied} replies, but the client ignores them"),
    };
    w.expect_of(COMPLETION, answered, format!("`add {amount}` has no answer after 2 s: {cause}"));
    *w.answer(call).expect("the script ends if there is no answer")
}

/// Waits for a call that must succeed. [`ExactlyOnce`] checks its total.
#[track_caller]
pub fn succeeds(w: &mut World, call: OpId) {
    let answer = answer(w, call);
    let text = format!("the client answered {answer:?}, but had no reason to give up on this call");
    w.expect_of(COMPLETION, matches!(answer, Ret::Total(_)), text);
}

/// Checks that the client gives up on an unanswered call within 2 s, with the result `Unknown`.
/// `limit` names the limit that the call reached, for the failure message.
#[track_caller]
pub fn is_given_up(w: &mut World, call: OpId, limit: &str) {
    let answered = w.run_until(ms(2_000), |w| w.answer(call).is_some());
    let text = format!("a call with no reply reached {limit}, but its caller didn't get an answer");
    w.expect_of(COMPLETION, answered, text);
    let text =
        "the client answered Failed, but it can't know what happened to a request that it sent";
    w.expect_of(COMPLETION, w.answer(call) == Some(&Ret::Unknown), text);
}

/// Makes a call that must succeed, and waits for it.
#[track_caller]
pub fn completes(w: &mut World, client: Addr, amount: u64) {
    let call = add(w, client, amount);
    succeeds(w, call);
}

/// Counts the messages that the client has sent so far.
pub fn requests(w: &World, client: Addr) -> usize {
    w.count_sent(client, SERVER, |_| true)
}

/// Counts the messages that the server has sent to the client so far.
pub fn replies(w: &World, client: Addr) -> usize {
    w.count_sent(SERVER, client, |_| true)
}

/// Selects the waiting message with this index on its link, for `deliver` and `lose`.
pub fn nth(index: usize) -> impl Fn(&Wire) -> bool {
    let seen = Cell::new(0);
    move |_| seen.replace(seen.get() + 1) == index
}

/// Crashes a node, and starts it again 10 ms later.
#[track_caller]
pub fn reboot(w: &mut World, node: Addr) {
    w.crash(node);
    w.run_for(ms(10));
    w.restart(node);
}

/// Makes one more call in a [`measured`] scene. Returns the sizes of its request and reply, and of
/// both nodes afterward.
#[track_caller]
pub fn sizes(w: &mut World) -> [(&'static str, usize); 4] {
    let largest = |w: &World| w.waiting().iter().map(|(.., msg)| size_of_value(msg)).max();
    w.hold_all();
    let call = add(w, A, 1);
    let request = largest(w).unwrap_or(0);
    w.release(A, SERVER);
    w.run_for(ms(10));
    let reply = largest(w).unwrap_or(0);
    w.release_all();
    succeeds(w, call);
    let of = |node| w.view(node).and_then(|view| view.bytes).unwrap_or(0);
    [("the server", of(SERVER)), ("the client", of(A)), ("a request", request), ("a reply", reply)]
}

/// Checks that nothing has grown by more than 100 bytes since [`sizes`] returned `before`.
#[track_caller]
pub fn expect_no_growth(w: &mut World, before: [(&str, usize); 4]) {
    for ((what, before), (_, after)) in before.into_iter().zip(sizes(w)) {
        let calls = w.history().len();
        let text = format!(
            "{what} grew from {before} to {after} bytes after {calls} calls, even though no call \
             is waiting. It's keeping data for every finished call"
        );
        w.expect_of(BOUNDED_TABLE, after <= before + 100, text);
    }
}
