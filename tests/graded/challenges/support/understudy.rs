//! The servers, the view service, the clients and the promises of Understudy.

use super::support::{empty_scenario, probing};
use challenges::given::understudy::{Config, Key, Op, RequestId, Ret, ViewService};
use challenges::understudy::Server;
use node::{Addr, Node};
use sim::judge::{Linearizable, Progress, Search, Service};
use sim::linear::Model;
use sim::{Ask, Checker, Event, Retries, Scenario, SimTime, Step, Turn, Violation, ms};
use std::collections::BTreeMap;
use std::time::Duration;

pub const SERVERS: [Addr; 3] = [Addr(1), Addr(2), Addr(3)];
pub const SERVICE: Addr = Addr(4);
pub const FAULTS_FOR: Duration = ms(3_000);

node::cast! {
    /// A node of the store.
    pub enum Store {
        type Msg = <Server as Node>::Msg;
        type Timer = <Server as Node>::Timer;
        type Op = Op;
        type Ret = Ret;
        type View = Vec<Addr>;
    }
    /// The role of a node.
    pub enum Role;

    /// The learner's node.
    Server(Box<Server>) { node: Server, config: Config, view: |_| Vec::new() }
    /// Provided.
    Service(ViewService<Server>) { view: |confirmed| confirmed }
}

/// Three servers and the view service, without clients.
pub fn store() -> Scenario<Store> {
    let add = |run: Scenario<Store>, server: Addr| {
        let role = Role::Server(Config { service: SERVICE });
        run.node(server, format!("server {}", server.0), "server", role)
    };
    SERVERS
        .into_iter()
        .fold(empty_scenario::<Store>("Understudy").showing_fields(), add)
        .node(SERVICE, "view service", "service", Role::Service)
        .lasting(FAULTS_FOR, ms(2_600))
        .success(|ret| *ret != Ret::TryAgain)
}

/// An `Add` with probability `writes`, and otherwise a `Get`.
pub fn operation(turn: &Turn<'_, Store>, keys: u64, writes: f64) -> Op {
    let request = RequestId { client: turn.client, number: turn.nth };
    let key = turn.draw.again(1).below(keys) as Key;
    match turn.draw.again(2).chance(writes) {
        true => Op::Add { request, key, amount: 1 + turn.draw.again(3).below(9) },
        false => Op::Get { request, key },
    }
}

/// Returns a store whose clients wait at most `think` ms between operations. Most operations start
/// at the server that responded last, which may have been replaced since.
pub fn with_clients(clients: u32, keys: u64, think: u64) -> Scenario<Store> {
    let client = move |turn: &Turn<'_, Store>| {
        let last = turn.past().next().filter(|_| turn.draw.again(4).chance(0.7));
        let node = last.map_or(*turn.one_of(5, &SERVERS), |call| call.node);
        Some(Ask { node, op: operation(turn, keys, 0.6), after: ms(1 + turn.draw.below(think)) })
    };
    (0..clients)
        .fold(store(), |run, number| run.client(format!("client {number}"), client))
        .retrying(Retries::new(Counters::is_try_again).among(&SERVERS))
}

/// A probe reads or changes counter 0. It restarts no server, because that could empty all copies.
pub fn search() -> Search<Store> {
    probing(|turn, node| (node != SERVICE).then(|| operation(turn, 1, 0.4)))
        .sharing(SERVICE)
        .without_encoding()
}

/// The specification: how a single server would respond.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Counters;

impl Model for Counters {
    type Op = Op;
    type Ret = Ret;
    type Key = Key;
    type State = u64;

    fn key(&self, op: &Op) -> Key {
        let (Op::Get { key, .. } | Op::Add { key, .. }) = op;
        *key
    }

    fn start(&self, _: &Key) -> u64 {
        0
    }

    fn apply(&self, value: &u64, op: &Op, ret: Option<&Ret>) -> Option<u64> {
        let value = match op {
            Op::Get { .. } => *value,
            Op::Add { amount, .. } => value + amount,
        };
        ret.is_none_or(|ret| *ret == Ret::Value(value)).then_some(value)
    }

    fn only_reads(&self, op: &Op, _: &Ret) -> bool {
        matches!(op, Op::Get { .. })
    }
}

impl Service for Counters {
    const INVARIANT: &'static str = "Linearizable";

    fn is_try_again(ret: &Ret) -> bool {
        *ret == Ret::TryAgain
    }
}

/// All promises, for a run whose faults end at `calm`. Progress and ThreeCopies are due `within`
/// this time after that.
pub fn promises(calm: Duration, within: Duration) -> (Linearizable<Counters>, Recovery) {
    let progress = Progress { invariant: "Progress", within };
    let due = Some(SimTime::default() + calm + within);
    (Linearizable(Counters), Recovery { progress, due, crashes: BTreeMap::new() })
}

/// InMemory, and the two promises that need a surviving copy: ThreeCopies and Progress.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Recovery {
    progress: Progress,
    /// When ThreeCopies is checked; `None` afterwards.
    due: Option<SimTime>,
    crashes: BTreeMap<Addr, u64>,
}

impl Recovery {
    fn has_lost_all_copies(&self, step: &Step<'_, Store>) -> bool {
        let has_had_a_view = step.counts(SERVICE).messages > 0;
        has_had_a_view && !self.crashes.is_empty() && step.view(SERVICE).is_some_and(Vec::is_empty)
    }

    fn check_copies(&mut self, step: &Step<'_, Store>) -> Result<(), Violation> {
        let Some(due) = self.due.take_if(|due| *due <= step.now) else { return Ok(()) };
        let is_confirmed = |server| step.view(SERVICE).is_some_and(|all| all.contains(server));
        match SERVERS.iter().find(|server| !is_confirmed(*server)) {
            Some(server) if !self.has_lost_all_copies(step) => {
                let within = self.progress.within;
                let text =
                    format!("after {within:?} without faults, {server} is not a confirmed member");
                Err(Violation::new("ThreeCopies", text).at([*server, SERVICE]).since(due))
            }
            _ => Ok(()),
        }
    }
}

impl Checker<Store> for Recovery {
    fn after(&mut self, step: &Step<'_, Store>) -> Result<(), Violation> {
        let server = step.node;
        if matches!(step.event, Event::Crash) {
            *self.crashes.entry(server).or_default() += 1;
        }
        let starts = 1 + self.crashes.get(&server).unwrap_or(&0);
        if server != SERVICE && step.counts(server).syncs > starts {
            let text =
                format!("{server} syncs a file, but only Member::boot may do that, and only once");
            return Err(Violation::new("InMemory", text).at([server]));
        }
        self.check_copies(step)
    }

    fn at_end(&mut self, step: &Step<'_, Store>) -> Result<(), Violation> {
        self.check_copies(step)?;
        if self.has_lost_all_copies(step) { Ok(()) } else { self.progress.at_end(step) }
    }
}
