//! The explorer's representation of a state, which has to be cheap to copy and to hash.
//!
//! A [`State`] shares its unchanged nodes and messages with its predecessor, and each of those
//! caches its own hash. Whatever is the same in all states is in [`Setup`].

use super::fasthash::FastHasher;
use super::scope::{Budget, MAX_CLIENTS, Scope};
use crate::call::Call;
use crate::check::{Look, Violation};
use crate::clock::Clock;
use crate::judge::Counts;
use crate::machine::Machine;
use crate::scenario::{IsGood, Retired};
use crate::time::{SimTime, micros};
use node::driver::Moment;
use node::{Addr, LocalTime, Node, OpId};
use std::hash::{Hash, Hasher};
use std::rc::Rc;

/// A message in flight.
pub(super) struct Packet<M> {
    pub(super) hash: u64,
    pub(super) from: Addr,
    /// The receiver's index.
    pub(super) to: usize,
    pub(super) msg: M,
}

/// A timer and when it's due. In untimed mode, `due` is always 0.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct PendingTimer<T> {
    pub(super) timer: T,
    pub(super) due: LocalTime,
}

/// One node's part of a state.
pub(super) struct HostState<N: Node> {
    pub(super) machine: Machine<N>,
    pub(super) clock: Clock,
    /// Sorted.
    pub(super) timers: Vec<PendingTimer<N::Timer>>,
    pub(super) view: Option<N::View>,
    /// A hash of the node's inputs since the search began or the node last crashed. It's only set
    /// if we can't trust the node's own `Hash`, which it then replaces.
    pub(super) input_hash: Option<u64>,
    /// The hash of the machine and the clock.
    pub(super) core_hash: u64,
    /// The hash of the machine, the clock and the timers.
    pub(super) hash: u64,
}

impl<N: Node> HostState<N> {
    /// Computes the hashes, and the node's view at the true time `now`.
    pub(super) fn new(
        machine: Machine<N>,
        clock: Clock,
        timers: Vec<PendingTimer<N::Timer>>,
        now: u64,
        input_hash: Option<u64>,
    ) -> Self {
        let mut hasher = FastHasher::default();
        match input_hash {
            None => machine.hash(&mut hasher),
            Some(input_hash) => machine.hash_with(input_hash, &mut hasher),
        }
        clock.hash(&mut hasher);
        let core_hash = hasher.finish();
        timers.hash(&mut hasher);

        HostState {
            core_hash,
            view: machine.view(clock.local(now)),
            input_hash,
            machine,
            clock,
            timers,
            hash: hasher.finish(),
        }
    }

    pub(super) fn is_ready(&self) -> bool {
        self.machine.is_up() && !self.machine.is_paused()
    }

    pub(super) fn moment(&self, now: u64) -> Moment {
        Moment {
            me: self.machine.addr(),
            now: self.clock.local(now),
            wall: self.clock.wall(now),
        }
    }
}

/// The state of one client of the scope.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Default)]
pub(super) struct ClientState {
    /// How many requests the client has sent.
    pub(super) asked: u8,
    /// One more than the number of the operation that it's waiting for, or 0 if it isn't waiting.
    open: u8,
}

impl ClientState {
    /// Returns the number of the operation that the client is waiting for.
    pub(super) fn open(self) -> Option<u8> {
        self.open.checked_sub(1)
    }
}

/// The small fields of a state, which are copied rather than shared.
#[derive(Clone, Copy)]
pub(super) struct Counters {
    /// What's left of the scope's budget.
    pub(super) budget: Budget,
    pub(super) tick: u32,
    /// How many requests all clients have sent. Operations are numbered in that order.
    pub(super) asked: u8,
    /// One bit for each operation whose client has received its final response.
    pub(super) done: u64,
    /// One bit for each operation that has had a non-final response. It's only maintained for
    /// [`Setup::must_answer`].
    pub(super) partly_answered: u64,
    /// One bit for each of the script's open calls that has had its final response. See
    /// [`Setup::record_script_response`].
    script_done: u64,
    pub(super) clients: [ClientState; MAX_CLIENTS],
}

impl Counters {
    pub(super) fn new(budget: Budget) -> Self {
        Counters {
            budget,
            tick: 0,
            asked: 0,
            done: 0,
            partly_answered: 0,
            script_done: 0,
            clients: Default::default(),
        }
    }

    /// Records that `client` has sent its next request.
    pub(super) fn ask(&mut self, client: usize) {
        self.asked += 1;
        let state = &mut self.clients[client];
        state.asked += 1;
        state.open = self.asked;
    }

    pub(super) fn hash_into(&self, hasher: &mut FastHasher, clients: usize) {
        self.budget.hash(hasher);
        hasher.write_u64(u64::from(self.tick) << 32 | u64::from(self.asked));
        hasher.write_u64(self.script_done);
        if clients > 0 {
            hasher.write_u64(self.done);
            hasher.write_u64(self.partly_answered);
            self.clients[..clients].hash(hasher);
        }
    }

    pub(super) fn stop_waiting(&mut self, client: usize) {
        self.clients[client].open = 0;
    }
}

pub(super) struct State<N: Node, C> {
    pub(super) hosts: Vec<Rc<HostState<N>>>,
    /// Sorted by hash.
    pub(super) net: Vec<Rc<Packet<N::Msg>>>,
    pub(super) checker: C,
    pub(super) counters: Counters,
    /// The sums of the hosts' and the messages' hashes. A sum can be updated without looking at the
    /// parts that didn't change.
    pub(super) hosts_sum: u64,
    pub(super) net_sum: u64,
}

impl<N: Node, C> State<N, C> {
    pub(super) fn new(
        hosts: Vec<Rc<HostState<N>>>,
        net: Vec<Rc<Packet<N::Msg>>>,
        checker: C,
        counters: Counters,
    ) -> Self {
        let sum = |hashes: &mut dyn Iterator<Item = u64>| hashes.fold(0, u64::wrapping_add);
        State {
            hosts_sum: sum(&mut hosts.iter().map(|host| host.hash)),
            net_sum: sum(&mut net.iter().map(|packet| packet.hash)),
            hosts,
            net,
            checker,
            counters,
        }
    }
}

impl<N: Node, C: Clone> State<N, C> {
    pub(super) fn copy(&self) -> Self {
        State::new(
            self.hosts.clone(),
            self.net.clone(),
            self.checker.clone(),
            self.counters,
        )
    }
}

/// The settings and starting conditions that all states of a search have in common.
pub(super) struct Setup<N: Node> {
    pub(super) scope: Scope<N>,
    pub(super) addrs: Vec<Addr>,
    /// True time at the start, in microseconds.
    pub(super) start: u64,
    /// The cut links, as (sender, receiver).
    pub(super) cut: Vec<(Addr, Addr)>,
    /// The calls that the script made before the exploration.
    pub(super) calls: Vec<Call<N::Op, N::Ret>>,
    pub(super) watches_messages: bool,
    /// The panic messages of nodes that stop themselves on purpose.
    pub(super) stops: Vec<&'static str>,
    /// This field and the next two are copied from the scenario.
    pub(super) wire: bool,
    pub(super) max_effects: usize,
    pub(super) retired: Option<Retired<N>>,
    /// Whether the scenario requires responses and the scope checks final states.
    pub(super) must_answer: bool,
    /// Decides which responses count as successes.
    pub(super) success: Option<IsGood<N>>,
}

impl<N: Node> Setup<N> {
    pub(super) fn now(&self, counters: &Counters) -> u64 {
        let tick = self.scope.tick.map_or(0, |tick| micros(tick.len));
        self.start + u64::from(counters.tick) * tick
    }

    /// Returns the total number of the clients' operations, or 0 if the scenario doesn't define
    /// success.
    pub(super) fn operation_count(&self) -> u64 {
        let all = self.scope.clients.iter().map(Vec::len).sum::<usize>();
        self.success.map_or(0, |_| all as u64)
    }

    /// Converts the number of an operation to its ID. The lowest IDs belong to the script's calls.
    pub(super) fn op_id(&self, number: u8) -> OpId {
        OpId::external(self.calls.len() as u64 + u64::from(number))
    }

    pub(super) fn index_of(&self, addr: Addr) -> Option<usize> {
        self.addrs.iter().position(|other| *other == addr)
    }
}

/// What checkers see of a state.
pub(super) struct StateView<'a, N: Node> {
    pub(super) addrs: &'a [Addr],
    pub(super) hosts: &'a [Rc<HostState<N>>],
    /// The host that has just taken a step. It replaces its entry in `hosts`.
    pub(super) stepped: Option<(usize, &'a HostState<N>)>,
    pub(super) now: u64,
}

impl<N: Node> StateView<'_, N> {
    fn host(&self, addr: Addr) -> Option<&HostState<N>> {
        let index = self.addrs.iter().position(|other| *other == addr)?;
        match self.stepped {
            Some((stepped, host)) if stepped == index => Some(host),
            _ => Some(&self.hosts[index]),
        }
    }
}

impl<N: Node> Look<N> for StateView<'_, N> {
    fn addrs(&self) -> &[Addr] {
        self.addrs
    }

    fn view(&self, addr: Addr) -> Option<&N::View> {
        self.host(addr)?.view.as_ref()
    }

    fn true_time(&self, addr: Addr, local: LocalTime) -> SimTime {
        self.host(addr)
            .map_or(SimTime(self.now), |host| host.clock.true_time(local))
    }

    fn local_time(&self, addr: Addr) -> LocalTime {
        self.host(addr)
            .map_or(LocalTime::default(), |host| host.clock.local(self.now))
    }

    fn calls(&self) -> &[Call<N::Op, N::Ret>] {
        reject_checker("`Linearizable`, `Progress` or another checker that reads `step.calls()`")
    }

    fn counts(&self, _: Addr) -> Counts {
        reject_checker("a checker that reads `step.counts(..)`")
    }
}

/// Panics, because with an empty history the checker would pass no matter what the nodes do.
fn reject_checker(checker: &str) -> ! {
    panic!(
        "the explorer doesn't keep a history, so it can't run {checker}. Write \
         `test.judge(&[scenario], checker, 200)` with a scenario that has clients, or explore \
         with a checker that reads only `step.event` and the views"
    )
}

impl<N: Node> Setup<N> {
    /// Records a response, and returns whether a client was waiting for it. Fails if nobody sent
    /// the request, or if it already had its final response.
    pub(super) fn record_response(
        &self,
        counters: &mut Counters,
        node: Addr,
        id: OpId,
        last: bool,
    ) -> Result<bool, Violation> {
        let script_calls = self.calls.len() as u64;
        let number = id.number();
        if number < script_calls && id == OpId::external(number) {
            return self.record_script_response(counters, node, number as usize, last);
        }

        let asked = number
            .checked_sub(script_calls)
            .and_then(|n| u8::try_from(n).ok());
        let known = asked.filter(|n| *n < counters.asked && id == OpId::external(number));
        let Some(asked) = known else {
            let message = format!("{node} answers {id:?}, which no client asked for");
            return Err(Violation::new("the kit: answers to questions", message).at([node]));
        };

        let bit = 1_u64 << asked;
        if counters.done & bit != 0 {
            return Err(answered_twice(node, number));
        }

        let Some(client) = counters
            .clients
            .iter_mut()
            .find(|client| client.open() == Some(asked))
        else {
            return Ok(false);
        };
        if last {
            client.open = 0;
            counters.done |= bit;
        } else if self.must_answer {
            counters.partly_answered |= bit;
        }
        Ok(true)
    }

    /// Like [`Setup::record_response`], for a call that the script made before the exploration.
    fn record_script_response(
        &self,
        counters: &mut Counters,
        node: Addr,
        number: usize,
        last: bool,
    ) -> Result<bool, Violation> {
        let call = &self.calls[number];
        if call.gone {
            return Ok(false);
        }

        // A script may have made hundreds of calls, so only the first 64 that were still open get a
        // bit.
        let open = self.calls[..number]
            .iter()
            .filter(|call| !call.done && !call.gone);
        let bit = 1_u64.checked_shl(open.count() as u32).unwrap_or(0);
        if call.done || counters.script_done & bit != 0 {
            return Err(answered_twice(node, number as u64));
        }
        if last {
            counters.script_done |= bit;
        }
        Ok(true)
    }

    /// Makes clients stop waiting for `node`, which has crashed.
    pub(super) fn stop_waiting(&self, counters: &mut Counters, node: Addr) {
        for (client, asks) in counters.clients.iter_mut().zip(&self.scope.clients) {
            let asked = usize::from(client.asked).checked_sub(1);
            if asked.is_some_and(|i| asks[i].0 == node) {
                client.open = 0;
            }
        }
    }
}

fn answered_twice(node: Addr, number: u64) -> Violation {
    let message = format!("{node} sends two final responses to operation {number}");
    Violation::new("the kit: one last answer", message).at([node])
}
