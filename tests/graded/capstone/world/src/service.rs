//! Shared code for the six services. A [`Front`] receives the calls, and its [`Backend`] executes
//! them using a lab's code.
//!
//! Faults never interrupt a service's handlers, so a call has taken effect if and only if its
//! [`Msg::Effect`] was sent.

mod cache;
mod core;
mod ledger;
mod locks;
mod log;
mod proxy;
mod registry;
mod store;

use crate::address::Service;
use crate::call::{CallId, Reply};
use crate::limits::Limits;
use crate::machine::{Boot, Cx, Input, Part};
use crate::message::{Envelope, Msg, Timer};
use crate::trap::Fault;
use node::Addr;
use services::{Account, Error, Result};
use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

/// Returns a service's nodes and their names, starting with the front. `load` is how long the front
/// spends on each call.
pub(crate) fn nodes(
    service: Service,
    load: Option<Duration>,
    accounts: &BTreeMap<Account, u64>,
    limits: Limits,
) -> Vec<(Addr, String, Boot)> {
    let (front, inner) = match service {
        Service::Store => (front(load, proxy::Proxy::boot), store::replicas()),
        Service::Ledger => (front(load, ledger::Ledger::boot), ledger::banks(accounts)),
        Service::Locks => (front(load, locks::Locks::boot), Vec::new()),
        Service::Log => (front(load, proxy::Proxy::boot), log::replicas(limits.offset_step)),
        Service::Cache => (front(load, cache::Cache::boot), Vec::new()),
        Service::Registry => (front(load, registry::Registry::boot), Vec::new()),
    };
    let front = (service.front(), service.name().to_string(), front);
    [front].into_iter().chain(inner).collect()
}

trait Backend: Send + 'static {
    /// Carries out the call, and answers it now or later.
    fn serve(&mut self, cx: &mut Cx<'_>, envelope: Envelope);

    /// Handles any other input.
    fn handle(&mut self, _cx: &mut Cx<'_>, _input: Input) {}
}

/// Announces that a call has taken effect.
fn announce(cx: &mut Cx<'_>, id: CallId, reply: &Reply) {
    cx.send(cx.me(), Msg::Effect(id, reply.clone()));
}

/// Answers a call that has taken effect at the front, or has failed there.
fn answer(cx: &mut Cx<'_>, id: CallId, result: Result<Reply>) {
    if let Ok(reply) = &result {
        announce(cx, id, reply);
    }
    cx.send(id.caller(), Msg::Return(id, result));
}

/// The node that the processes call. It carries out a script's faults, and models load.
struct Front<B> {
    backend: B,
    /// The calls that a script has delayed.
    delayed: BTreeMap<CallId, Envelope>,
    /// The time that each call takes; `None` if calls take no time.
    load: Option<Duration>,
    /// The waiting calls. The queue has no limit and keeps calls whose callers have given up, so an
    /// overload lasts.
    queue: VecDeque<Envelope>,
}

fn front<B: Backend>(load: Option<Duration>, boot: fn(&mut Cx<'_>) -> B) -> Boot {
    Boot::new(move |cx| Front {
        backend: boot(cx),
        delayed: BTreeMap::new(),
        load,
        queue: VecDeque::new(),
    })
}

impl<B: Backend> Front<B> {
    fn arrive(&mut self, cx: &mut Cx<'_>, envelope: Envelope) {
        match (envelope.fault, envelope.fault.and_then(Fault::delay)) {
            (Some(Fault::NotDone), _) => answer(cx, envelope.id, Err(Error::NotDone)),
            (Some(Fault::LoseRequest | Fault::Unknown | Fault::CrashBefore(_)), _) => {}
            (_, Some(delay)) => {
                cx.set_timer(Timer::Delayed(envelope.id), delay);
                self.delayed.insert(envelope.id, envelope);
            }
            _ => self.accept(cx, envelope),
        }
    }

    fn accept(&mut self, cx: &mut Cx<'_>, envelope: Envelope) {
        let Some(load) = self.load else {
            return self.backend.serve(cx, envelope);
        };
        if self.queue.is_empty() {
            cx.set_timer(Timer::Served, load);
        }
        self.queue.push_back(envelope);
    }
}

impl<B: Backend> Part for Front<B> {
    fn handle(&mut self, cx: &mut Cx<'_>, input: Input) {
        match input {
            Input::Message(_, Msg::Call(envelope)) => self.arrive(cx, envelope),
            Input::Timer(Timer::Delayed(id)) => {
                if let Some(envelope) = self.delayed.remove(&id) {
                    self.accept(cx, envelope);
                }
            }
            Input::Timer(Timer::Served) => {
                if let Some(envelope) = self.queue.pop_front() {
                    self.backend.serve(cx, envelope);
                }
                if let Some(load) = self.load.filter(|_| !self.queue.is_empty()) {
                    cx.set_timer(Timer::Served, load);
                }
            }
            other => self.backend.handle(cx, other),
        }
    }
}
