//! [`State`]: one world of the explorer, cheap to copy and to hash.
//!
//! A state shares the parts that a step does not change with its predecessor. Each part stores its own hash.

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

/// A message under way.
pub(super) struct Packet<M> {
    pub(super) hash: u64,
    pub(super) from: Addr,
    pub(super) to: usize,
    pub(super) msg: M,
}

/// A timer and when it is due; in untimed mode always at 0.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct PendingTimer<T> {
    pub(super) timer: T,
    pub(super) due: LocalTime,
}

/// One node with all that belongs to it.
pub(super) struct HostState<N: Node> {
    pub(super) machine: Machine<N>,
    pub(super) clock: Clock,
    /// Sorted.
    pub(super) timers: Vec<PendingTimer<N::Timer>>,
    pub(super) view: Option<N::View>,
    /// A hash of the node's inputs since its start. It is set if the node's own `Hash` cannot be trusted.
    pub(super) input_hash: Option<u64>,
    /// The hash without the timers and the view.
    pub(super) core_hash: u64,
    pub(super) hash: u64,
}

impl<N: Node> HostState<N> {
    /// `now` is true time.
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
    /// Operations asked.
    pub(super) asked: u8,
    /// The number of the unanswered operation, counted from 1; 0 if there is none.
    open: u8,
}

impl ClientState {
    /// The number of its operation without an answer.
    pub(super) fn open(self) -> Option<u8> {
        self.open.checked_sub(1)
    }
}

/// The small fields of a state, which are copied and not shared.
#[derive(Clone, Copy)]
pub(super) struct Counters {
    pub(super) budget: Budget,
    pub(super) tick: u32,
    /// Operations asked since the start, by all clients.
    pub(super) asked: u8,
    /// Those of them that had their last answer, as bits.
    pub(super) done: u64,
    /// Those that had an answer before their last one, as bits. Only [`Ground::must_answer`] needs them.
    pub(super) partly_answered: u64,
    /// The calls of the script that had their last answer since the start, as bits: see [`Ground::answered_in_script`].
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

    /// A client asks its next operation.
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

    /// A client does not wait any more.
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
    /// The sums of the hosts' and messages' hashes: a step changes a sum by what it changed.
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

/// What does not change from state to state.
pub(super) struct Setup<N: Node> {
    pub(super) scope: Scope<N>,
    pub(super) addrs: Vec<Addr>,
    /// True time at the start, in microseconds.
    pub(super) start: u64,
    /// Links that carry nothing.
    pub(super) cut: Vec<(Addr, Addr)>,
    /// The calls of the script that came before.
    pub(super) calls: Vec<Call<N::Op, N::Ret>>,
    /// Whether the checker watches messages.
    pub(super) watches_messages: bool,
    /// The panic messages of nodes that stop themselves on purpose.
    pub(super) stops: Vec<&'static str>,
    /// The scenario's settings of these names.
    pub(super) wire: bool,
    pub(super) max_effects: usize,
    pub(super) retired: Option<Retired<N>>,
    /// The scenario's setting of this name, if the scope checks its ends.
    pub(super) must_answer: bool,
    /// Which answers are a success.
    pub(super) success: Option<IsGood<N>>,
}

impl<N: Node> Setup<N> {
    pub(super) fn now(&self, counters: &Counters) -> u64 {
        let tick = self.scope.tick.map_or(0, |tick| micros(tick.len));
        self.start + u64::from(counters.tick) * tick
    }

    /// How many operations clients may ask, if it is known which answers are a success.
    pub(super) fn operation_count(&self) -> u64 {
        let all = self.scope.clients.iter().map(Vec::len).sum::<usize>();
        self.success.map_or(0, |_| all as u64)
    }

    /// The id of the exploration's operation with this number. The ids before it belong to the script.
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

/// An empty history would let the checker pass whatever the nodes do.
fn reject_checker(checker: &str) -> ! {
    panic!(
        "the explorer doesn't keep a history, so it can't run {checker}. Write \
         `test.judge(&[scenario], checker, 200)` with a scenario that has clients, or explore \
         with a checker that reads only `step.event` and the views"
    )
}

impl<N: Node> Setup<N> {
    /// Records an answer to an operation. Returns whether a client still waits for it.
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

    /// As [`Ground::answered`], for a call of the script that came before.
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

        // Only calls that were open at the start have a bit: a script may have made hundreds. Open calls after the 64th
        // have no bit.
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

    /// A node has crashed, so its clients no longer wait for its answers.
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
