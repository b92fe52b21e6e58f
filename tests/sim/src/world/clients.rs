//! Drives the scenario's clients in a random run.
//!
//! A client alternates between two events. At [`Scheduled::Turn`], it looks at the result of its
//! last call, and either retries or chooses a new request. At [`Scheduled::Ask`], after its think
//! time, it sends that request.

use crate::call::Call;
use crate::check::Checker;
use crate::key::{Draw, FaultKey, FaultKind};
use crate::scenario::{Ask, Client, Turn};
use crate::time::{SimTime, micros};
use crate::world::World;
use crate::world::host::Waiting;
use crate::world::queue::Scheduled;
use crate::world::random::{CLIENT, RUN};
use crate::world::stream;
use node::{Addr, Node, OpId};
use std::ops::Range;

/// How long an operation takes if shrinking has left it out.
const SKIP_MICROS: u64 = 1_000;
/// How often a client without a retry policy checks whether its node has restarted.
const POLL_MICROS: u64 = 10_000;

/// The state of one client.
#[derive(Clone)]
pub(super) struct Process<N: Node> {
    /// How many operations it has chosen.
    nth: u64,
    /// Its current [process number](crate::Call::process).
    number: u64,
    /// The request that it will send after its think time.
    next: Option<Ask<N>>,
    /// The index of the call that it's waiting for.
    open: Option<usize>,
    /// Whether it has stopped starting operations by itself.
    is_suspended: bool,
    /// The operations that a shrunk run leaves out.
    skips: Vec<Range<u64>>,
    /// The first try of the current operation, once that try has failed.
    first_try: Option<OpId>,
    failed_tries: u32,
}

impl<N: Node> Process<N> {
    pub(super) fn first_try(&self) -> Option<OpId> {
        self.first_try
    }
}

impl<N: Node, C: Checker<N>> World<N, C> {
    pub(super) fn begin_clients(&mut self) {
        for number in 0..self.core.scenario.clients.len() {
            let kept = self.core.net.injector.kept.iter().flatten();
            let is_clients_skip =
                |key: &&FaultKey| key.kind == FaultKind::Skip && key.a == number as u32;
            let skips: Vec<FaultKey> = kept.filter(is_clients_skip).copied().collect();
            self.core.net.injector.injected.extend(&skips);
            self.core.clients.push(Process {
                nth: 0,
                number: number as u64,
                next: None,
                open: None,
                is_suspended: false,
                skips: skips.iter().map(|key| u64::from(key.b)..key.n).collect(),
                first_try: None,
                failed_tries: 0,
            });
            self.core.net.queue.push(0, Scheduled::Turn(number as u32));
        }
    }

    /// Lets a client decide what to do next, unless it's still waiting for a response.
    pub(super) fn take_turn(&mut self, client: u32) {
        let scenario = &self.core.scenario;
        let client_count = self.core.clients.len() as u64;
        let process = &mut self.core.clients[client as usize];
        if let Some(open) = process.open {
            let call = &self.core.net.calls[open];
            if !call.done && !call.gone {
                return;
            }
            if !call.done {
                // The call may still take effect, so the client continues as a new process.
                process.number += client_count;
            }
            process.open = None;
            if let Some(retries) = &scenario.clients[client as usize].retries
                && call.answer().is_none_or(retries.try_again)
            {
                process.first_try.get_or_insert(call.id);
                let node = call.node;
                let op = call.op.clone();
                return self.retry(client, node, op);
            }
        }
        self.choose_operation(client);
    }

    /// Lets a client choose its next request and schedules it, unless the client has stopped,
    /// already has one, or is out of time.
    fn choose_operation(&mut self, client: u32) {
        let scenario = &self.core.scenario;
        let process = &mut self.core.clients[client as usize];
        let end = micros(scenario.horizon + scenario.asks_after_faults);
        let skips_the_rest =
            |skip: &Range<u64>| skip.end == FaultKey::REST && skip.contains(&process.nth);
        process.is_suspended |= process.skips.iter().any(skips_the_rest);
        if process.is_suspended || process.next.is_some() || self.core.net.now >= end {
            return;
        }

        process.first_try = None;
        process.failed_tries = 0;
        let key = Draw::key(CLIENT, client, 0, process.nth);
        let turn = self.next_turn(client, Draw::new(self.core.net.injector.seed, key));
        let ask = (scenario.clients[client as usize].next)(&turn);

        let process = &mut self.core.clients[client as usize];
        process.nth += 1;
        let Some(ask) = ask else {
            process.is_suspended = true;
            return;
        };
        let at = self.core.net.now + micros(ask.after);
        process.next = Some(ask);
        self.core.net.queue.push(at, Scheduled::Ask(client));
    }

    /// Stops clients from starting operations unless they're [prompted](World::prompt). They still
    /// retry.
    pub(super) fn suspend_clients(&mut self) {
        for process in &mut self.core.clients {
            process.is_suspended = true;
        }
    }

    pub(super) fn wake_clients(&mut self) {
        for (number, process) in (0..).zip(&mut self.core.clients) {
            process.is_suspended = false;
            let net = &mut self.core.net;
            net.queue.push(net.now, Scheduled::Turn(number));
        }
    }

    /// Returns whether a client has no operation in progress.
    pub(super) fn is_idle(&self, client: u32) -> bool {
        let process = &self.core.clients[client as usize];
        process.open.is_none() && process.next.is_none()
    }

    /// Returns the idle clients, or `None` if all are busy.
    pub(super) fn idle_clients(&self) -> Option<Vec<u32>> {
        let idle: Vec<u32> = (0..self.core.clients.len() as u32)
            .filter(|client| self.is_idle(*client))
            .collect();
        (!idle.is_empty()).then_some(idle)
    }

    /// Returns the input from which a client chooses its next operation.
    pub(super) fn next_turn(&self, client: u32, draw: Draw) -> Turn<'_, N> {
        Turn {
            client,
            nth: self.core.clients[client as usize].nth,
            draw,
            run: Draw::new(self.core.net.injector.seed, Draw::key(RUN, 0, 0, 0)),
            now: SimTime(self.core.net.now),
            calls: &self.core.net.calls,
        }
    }

    /// Makes a client skip its operations before number `turn`.
    pub(super) fn skip_to_turn(&mut self, client: u32, turn: u32) {
        let process = &mut self.core.clients[client as usize];
        process.nth = process.nth.max(turn.into());
    }

    /// Returns the number of a client's next operation.
    pub(super) fn turn_of(&self, client: u32) -> u32 {
        self.core.clients[client as usize].nth as u32
    }

    /// Makes an idle client send this request immediately.
    pub(super) fn prompt(&mut self, client: u32, ask: Ask<N>) {
        let process = &mut self.core.clients[client as usize];
        process.first_try = None;
        process.failed_tries = 0;
        process.nth += 1;
        process.next = Some(ask);
        self.send_request(client);
    }

    /// Schedules the next try after one at `failed`, or abandons the operation if the client is out
    /// of tries.
    fn retry(&mut self, client: u32, failed: Addr, op: N::Op) {
        let Some(retries) = &self.core.scenario.clients[client as usize].retries else {
            return;
        };
        let process = &mut self.core.clients[client as usize];
        let at = self.core.net.now + micros(retries.pause).max(1);
        process.failed_tries += 1;
        if process.failed_tries >= retries.most {
            return self.core.net.queue.push(at, Scheduled::Turn(client));
        }

        process.next = Some(Ask {
            node: retries.next_node(failed),
            op,
            after: retries.pause,
        });
        self.core.net.queue.push(at, Scheduled::Ask(client));
    }

    /// Sends the request that a client has chosen, unless it's too late, shrinking has left it out,
    /// or the node is down.
    pub(super) fn send_request(&mut self, client: u32) {
        let scenario = &self.core.scenario;
        let has_retries = scenario.clients[client as usize].retries.is_some();
        let end = micros(scenario.horizon + scenario.asks_after_faults);
        let too_late = self.core.net.injector.disabled && self.core.net.now >= end;
        let process = &mut self.core.clients[client as usize];
        let Some(ask) = process.next.take() else {
            return;
        };
        if too_late && process.failed_tries == 0 {
            return;
        }

        let skipped = process
            .skips
            .iter()
            .any(|skip| skip.contains(&(process.nth - 1)));
        let Some(i) = self.core.net.index_of(ask.node).map(usize::from) else {
            panic!(
                "a client asks {}, which isn't a node in this scenario",
                ask.node
            );
        };
        if skipped {
            let at = self.core.net.now + SKIP_MICROS;
            self.core.net.queue.push(at, Scheduled::Turn(client));
            return;
        }

        if !self.core.hosts[i].machine.is_up() {
            if has_retries {
                return self.retry(client, ask.node, ask.op);
            }
            // The client waits until the node has restarted.
            self.core.clients[client as usize].next = Some(ask);
            let at = self.core.net.now + POLL_MICROS;
            self.core.net.queue.push(at, Scheduled::Ask(client));
            return;
        }

        let number = self.core.clients[client as usize].number;
        let call = self.core.net.calls.len();
        self.core.clients[client as usize].open = Some(call);
        self.plan_giving_up(client, call, ask.node);
        let nth = self.core.clients[client as usize].nth - 1;
        self.ask(i, ask.op, Some((client, nth as u32)), number);
    }

    /// Schedules the call's timeout, and possibly a `Cancel` fault.
    fn plan_giving_up(&mut self, client: u32, call: usize, node: Addr) {
        let now = self.core.net.now;
        let nth = self.core.clients[client as usize].nth;
        let Client {
            patience, retries, ..
        } = &self.core.scenario.clients[client as usize];
        if let Some(patience) = retries
            .as_ref()
            .map(|retries| retries.timeout)
            .or(*patience)
        {
            let at = now + micros(patience);
            self.core.net.queue.push(at, Scheduled::GiveUp(call as u32));
        }

        let key = FaultKey::node(FaultKind::Cancel, client, nth - 1);
        let faults = &self.core.scenario.faults;
        if self.core.net.injector.should_inject(key, faults.cancel)
            && faults.may_strike(key.kind, node)
        {
            self.core.net.record_fault(key);
            let draw = key
                .draw(self.core.net.injector.seed)
                .again(stream::fault::START);
            let slot = micros(self.core.scenario.faults.slot).max(1);
            self.core
                .net
                .queue
                .push(now + draw.below(slot), Scheduled::GiveUp(call as u32));
        }
    }

    /// Makes the client of `call` stop waiting, and notifies the node. Does nothing if the call has
    /// already ended.
    pub(crate) fn give_up(&mut self, call: usize) {
        let call = &mut self.core.net.calls[call];
        if call.done || call.gone {
            return;
        }

        call.gone = true;
        let Call {
            id, node, client, ..
        } = *call;
        if let Some(i) = self.core.net.index_of(node) {
            self.deliver(i.into(), Waiting::Cancel(id));
        }
        if let Some(client) = client {
            let now = self.core.net.now;
            self.core.net.queue.push(now, Scheduled::Turn(client));
        }
    }
}
