//! The servers, the clients, the operator and the promises of Moving Day.

use super::support::{empty_scenario, probing};
use challenges::given::moving_day::{Config, Key, Op, RequestId, Resize, Ret};
use challenges::moving_day::Server;
use node::Addr;
#[allow(unused_imports)] // unless the learner has removed `Debug`
use sim::internal::WithoutDebug as _;
use sim::judge::{Search, Service, operations};
use sim::linear::Model;
use sim::{Ask, Checker, Retries, Scenario, SimTime, Step, Turn, Violation, ms};

pub const SERVERS: [Addr; 5] = [Addr(1), Addr(2), Addr(3), Addr(4), Addr(5)];
pub const FIRST_MEMBERS: [Addr; 2] = [Addr(1), Addr(2)];

/// The number of keys in the [`Spread`] test, and how many of them may become unavailable when one
/// server stops.
const MANY_KEYS: Key = 60;
const MOST_BLOCKED: usize = 24;

/// Five servers without clients. Two of them are members.
pub fn servers() -> Scenario<Server> {
    let config = Config { servers: SERVERS.to_vec(), members: FIRST_MEMBERS.to_vec() };
    let add = |run: Scenario<Server>, server: Addr| {
        run.node(server, format!("server {}", server.0), "server", config.clone())
    };
    let scenario =
        SERVERS.into_iter().fold(empty_scenario::<Server>("Moving Day").showing_fields(), add);
    scenario.success(|ret| *ret != Ret::TryAgain).retiring(|op, ret| match (op, ret) {
        (Op::Resize(Resize { from, to, .. }), Ret::Done) => {
            from.iter().filter(|server| !to.contains(server)).copied().collect()
        }
        _ => Vec::new(),
    })
}

fn retries() -> Retries<Server> {
    Retries::new(Counters::is_try_again)
}

pub fn request(turn: &Turn<'_, Server>) -> RequestId {
    RequestId { client: turn.client, number: turn.nth }
}

/// Three clients use six counters, while the operator changes the members again and again.
pub fn moving() -> Scenario<Server> {
    with_clients(3, 6, 100)
}

/// Returns three scenarios: one with many counters, one with many additions to a few counters, and
/// one with many clients.
pub fn busy() -> [Scenario<Server>; 3] {
    [with_clients(4, 200, 10), with_clients(6, 2, 10), with_clients(48, 12, 300)]
}

/// Returns a scenario whose clients wait at most `think` ms between operations. The operator is the
/// last client.
pub fn with_clients(clients: u32, keys: u64, think: u64) -> Scenario<Server> {
    let client = move |turn: &Turn<'_, Server>| {
        let (request, key) = (request(turn), turn.draw.again(1).below(keys) as Key);
        let op = match turn.draw.again(2).chance(0.75) {
            true => Op::Add { request, key, amount: 1 + turn.draw.again(3).below(9) },
            false => Op::Get { request, key },
        };
        Some(Ask { node: *turn.one_of(4, &SERVERS), op, after: ms(turn.draw.below(think)) })
    };
    (0..clients)
        .fold(servers(), |run, number| run.client(format!("client {number}"), client))
        .retrying(retries().among(&SERVERS))
        .client("operator", operator)
        .retrying(retries())
}

/// The number of clients in a search.
pub const SEARCHING: u32 = 4;

/// A probe reads a counter that a client has changed.
pub fn search() -> Search<Server> {
    let probe = probing(|turn, _| {
        let keys = turn.calls().iter().rev().filter_map(|call| match call.op {
            Op::Add { key, .. } => Some(key),
            _ => None,
        });
        let key = keys.take(1 + turn.draw.below(6) as usize).last()?;
        (turn.client < SEARCHING).then(|| Op::Get { request: request(turn), key })
    });
    probe.without_encoding().to_the_end(0.3)
}

/// Picks the next resize, which adds spare servers, removes a member, or both. It's based on the
/// operator's past calls, because shrinking removes some of its turns.
fn operator(turn: &Turn<'_, Server>) -> Option<Ask<Server>> {
    let resizes = || {
        turn.past().filter_map(|call| match &call.op {
            Op::Resize(resize) => Some(resize),
            _ => None,
        })
    };
    let (number, from) =
        resizes().next().map_or((1, FIRST_MEMBERS.to_vec()), |it| (it.number + 1, it.to.clone()));
    let was_member = |server: &Addr| resizes().any(|it| it.to.contains(server));
    let spares = SERVERS[FIRST_MEMBERS.len()..].iter().filter(|server| !was_member(server));
    let joining = *turn.one_of(1, &[0, 1, 1, 1, 2]);
    let mut to = from.clone();
    to.extend(spares.take(if from.len() > 2 { joining } else { joining.max(1) }));
    if to.len() > 2 && (to == from || turn.draw.again(2).chance(0.25)) {
        let leaving = *turn.one_of(3, &from[1..]);
        to.retain(|server| *server != leaving);
    }
    let after = ms(20 + turn.draw.below(500));
    (to != from).then(|| Ask {
        node: SERVERS[0],
        op: Op::Resize(Resize { number, from, to }),
        after,
    })
}

/// Each of many clients writes its own counter, and the store grows to five members. At 3 s
/// `victim` stops, and then the clients read.
pub fn losing(victim: Addr) -> Scenario<Server> {
    let client = |turn: &Turn<'_, Server>| {
        let (request, key, node) = (request(turn), turn.client, *turn.one_of(1, &SERVERS));
        let later = (SimTime::default() + ms(3_500)).since(turn.now);
        match turn.nth {
            0 => Some(Ask { node, op: Op::Add { request, key, amount: 1 }, after: ms(key.into()) }),
            1 => Some(Ask { node, op: Op::Get { request, key }, after: later }),
            _ => None,
        }
    };
    let operator = |turn: &Turn<'_, Server>| {
        let grow = Resize { number: 1, from: FIRST_MEMBERS.to_vec(), to: SERVERS.to_vec() };
        (turn.nth == 0).then(|| Ask { node: SERVERS[0], op: Op::Resize(grow), after: ms(500) })
    };
    // The only way to switch a server off at a known time is through a response, so an extra client
    // reads a key that identifies the victim.
    let switch = move |turn: &Turn<'_, Server>| {
        let op = Op::Get { request: request(turn), key: MANY_KEYS + victim.0 };
        (turn.nth == 0).then(|| Ask { node: victim, op, after: ms(3_000) })
    };
    (0..MANY_KEYS)
        .fold(servers(), |run, number| run.client(format!("client {number}"), client))
        .client("last client before the outage", switch)
        .retrying(retries().among(&SERVERS))
        .client("operator", operator)
        .retrying(retries())
        .retiring(|op, ret| match (op, ret) {
            (Op::Get { key, .. }, Ret::Value(_)) if *key > MANY_KEYS => vec![Addr(key - MANY_KEYS)],
            _ => Vec::new(),
        })
        .lasting(ms(3_500), ms(2_000))
}

/// The specification: how a single server would respond.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Counters;

impl Model for Counters {
    type Op = Op;
    type Ret = Ret;
    /// The resizes have no key.
    type Key = Option<Key>;
    type State = u64;

    fn key(&self, op: &Op) -> Option<Key> {
        match op {
            Op::Get { key, .. } | Op::Add { key, .. } => Some(*key),
            Op::Resize(_) => None,
        }
    }

    fn start(&self, _: &Option<Key>) -> u64 {
        0
    }

    fn apply(&self, value: &u64, op: &Op, ret: Option<&Ret>) -> Option<u64> {
        let (value, right) = match op {
            Op::Get { .. } => (*value, Ret::Value(*value)),
            Op::Add { amount, .. } => (value + amount, Ret::Value(value + amount)),
            Op::Resize(_) => (*value, Ret::Done),
        };
        ret.is_none_or(|ret| *ret == right).then_some(value)
    }

    fn only_reads(&self, op: &Op, _: &Ret) -> bool {
        !matches!(op, Op::Add { .. })
    }
}

impl Service for Counters {
    const INVARIANT: &'static str = "Linearizable";

    fn is_try_again(ret: &Ret) -> bool {
        *ret == Ret::TryAgain
    }
}

/// In a run of [`losing`], most counters can still be read.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Spread;

impl Checker<Server> for Spread {
    fn after(&mut self, _: &Step<'_, Server>) -> Result<(), Violation> {
        Ok(())
    }

    fn at_end(&mut self, step: &Step<'_, Server>) -> Result<(), Violation> {
        let all = operations(step.calls(), Counters::is_try_again);
        let resize = all.iter().find(|it| matches!(it.op(), Op::Resize(_)));
        let victim = SERVERS.into_iter().find(|server| step.is_gone(*server));
        let (Some(resize), Some(victim)) = (resize, victim) else {
            return Ok(());
        };
        let blocked: Vec<_> = all.iter().filter(|it| it.answer.is_none()).collect();
        if blocked.len() <= MOST_BLOCKED {
            return Ok(());
        }
        let text = format!(
            "the store has five members, but without {victim}, more than {MOST_BLOCKED} of {MANY_KEYS} counters cannot be read"
        );
        Err(Violation::new("Spread", text).at([victim]).about([resize.id(), blocked[0].id()]))
    }
}
