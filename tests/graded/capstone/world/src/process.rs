//! [`Process`] runs one of the shop's processes as a node. It turns its tasks' calls into messages,
//! and the replies into results.

use crate::address::{BALANCER, Service};
use crate::call::{CallId, Reply};
use crate::client::{Client, Outgoing, REQUEST};
use crate::limits::Limits;
use crate::machine::{Cx, Input, Part, next_life};
use crate::message::{Envelope, Msg, Op, Ret, Timer};
use crate::runtime::Runtime;
use crate::trap::{Calls, Fault, SetTrap, Trap};
use services::shop::{Answer, Config, Request, Shop, Start};
use services::{Error, Result};
use sim::internal::mix;
use sim::ms;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;
use tokio::sync::oneshot;

/// How often a process polls its runtime, because tokio doesn't expose when its next timer is due.
/// A timer can be late by this much.
const TICK: Duration = ms(10);

/// A call that has no result yet.
struct Pending {
    task: oneshot::Sender<Result<Reply>>,
    fault: Option<Fault>,
    /// The answer, while [`Fault::DelayAnswer`] holds it back.
    held: Option<Result<Reply>>,
}

pub(crate) struct Process {
    /// `None` in the tester.
    shop: Option<Arc<dyn Shop>>,
    runtime: Runtime,
    client: Arc<Client>,
    last_call: CallId,
    pending: BTreeMap<CallId, Pending>,
    trap: SetTrap,
    limits: Limits,
}

impl Process {
    pub(crate) fn boot(
        cx: &mut Cx<'_>,
        services: &[Service],
        limits: Limits,
        shop: Option<(Start, &Config)>,
    ) -> Self {
        let last_call = CallId::first(cx.me(), next_life(cx));
        let seed = mix(mix(last_call.0) ^ u64::from(cx.choose(u32::MAX)));
        let mut process = Process {
            shop: None,
            runtime: Runtime::new(),
            client: Client::new(services.to_vec(), seed),
            last_call,
            pending: BTreeMap::new(),
            trap: SetTrap::new(Calls::All, Trap::NONE),
            limits,
        };
        if let Some((start, config)) = shop {
            process.set_wall_clock(cx);
            let _inside = process.runtime.handle().enter();
            let shop = start(process.client.services(), config.clone());
            process.shop = Some(shop.clone());
            tokio::spawn(async move { shop.work().await });
            cx.set_timer(Timer::Tick, TICK);
        }
        process.run_tasks(cx);
        process
    }

    fn set_wall_clock(&self, cx: &Cx<'_>) {
        let millis = cx.wall().as_unix_micros().unsigned_abs() / 1000;
        self.client.wall.store(millis + self.limits.skew(cx.me()), Relaxed);
    }

    /// Runs the tasks until all of them wait, and sends what they have left in the outbox.
    fn run_tasks(&mut self, cx: &mut Cx<'_>) {
        self.set_wall_clock(cx);
        self.runtime.run(Duration::from_micros(cx.now().as_micros()));
        for outgoing in self.client.take() {
            match outgoing {
                Outgoing::Ret(id, ret) => cx.ret(id, ret),
                Outgoing::Send(to, msg) => cx.send(to, msg),
                Outgoing::Call(call, request, at, task) => {
                    let fault = self.trap.count(&call);
                    let (id, held) = (self.last_call.advance(), None);
                    self.pending.insert(id, Pending { task, fault, held });
                    cx.set_timer(Timer::Timeout(id), self.timeout(fault));
                    let to = call.service().front();
                    cx.send(to, Msg::Call(Envelope { id, call, request, fault, at }));
                }
            }
        }
    }

    /// Spawns a task, and puts its result in the outbox.
    fn spawn(&self, task: impl Future<Output = Outgoing> + Send + 'static) {
        let client = self.client.clone();
        self.runtime.handle().spawn(async move { client.push(task.await) });
    }

    /// Lets the shop answer the request with this number.
    fn ask(
        &self,
        number: u64,
        request: Request,
        reply: impl FnOnce(Answer) -> Outgoing + Send + 'static,
    ) {
        if let Some(shop) = self.shop.clone() {
            self.spawn(REQUEST.scope(number, async move { reply(shop.answer(request).await) }));
        }
    }

    fn receive(&mut self, cx: &mut Cx<'_>, id: CallId, result: Result<Reply>) {
        let Some(pending) = self.pending.get_mut(&id) else {
            return;
        };
        match pending.fault {
            Some(Fault::LoseAnswer) => {}
            Some(Fault::DelayAnswer(time)) => {
                pending.held = Some(result);
                cx.set_timer(Timer::Delayed(id), time);
            }
            // The task has dropped a call that a script has delayed, so for the shop its outcome is
            // unknown.
            Some(Fault::Delay(_)) if pending.task.is_closed() => self.give_up(cx, id),
            _ => self.finish(cx, id, result),
        }
    }

    fn finish(&mut self, cx: &mut Cx<'_>, id: CallId, result: Result<Reply>) {
        cx.cancel_timer(Timer::Timeout(id));
        if let Some(pending) = self.pending.remove(&id) {
            // The task may have dropped the call.
            let _ = pending.task.send(result);
        }
    }

    fn give_up(&mut self, cx: &mut Cx<'_>, id: CallId) {
        cx.send(cx.me(), Msg::GaveUp(id));
        self.finish(cx, id, Err(Error::Unknown));
    }

    fn timeout(&self, fault: Option<Fault>) -> Duration {
        match fault {
            Some(Fault::Late(_) | Fault::Unknown) => ms(1),
            Some(Fault::PauseBefore(time)) => time + self.limits.timeout,
            _ => self.limits.timeout,
        }
    }
}

impl Part for Process {
    fn handle(&mut self, cx: &mut Cx<'_>, input: Input) {
        match input {
            Input::Timer(Timer::Tick) => cx.set_timer(Timer::Tick, TICK),
            Input::Timer(Timer::Timeout(id)) => self.give_up(cx, id),
            Input::Timer(Timer::Delayed(id)) => {
                if let Some(result) = self.pending.get_mut(&id).and_then(|it| it.held.take()) {
                    self.finish(cx, id, result);
                }
            }
            Input::Message(_, Msg::Return(id, result)) => self.receive(cx, id, result),
            Input::Message(_, Msg::Request(number, request)) => {
                let reply = move |answer| Outgoing::Send(BALANCER, Msg::Answer(number, answer));
                self.ask(number, request, reply);
            }
            Input::Op(id, Op::Ask(request)) => {
                let reply = move |answer| Outgoing::Ret(id, Ret::Answer(answer));
                self.ask(id.number(), request, reply);
            }
            Input::Op(id, Op::Leave) => {
                let shop = self.shop.clone().expect("only a shop can leave");
                self.spawn(async move {
                    shop.leave().await;
                    Outgoing::Ret(id, Ret::Left)
                });
            }
            Input::Op(id, Op::Call(call)) => {
                let client = self.client.clone();
                self.spawn(async move {
                    Outgoing::Ret(id, Ret::Returned(client.call(call, None).await))
                });
            }
            Input::Op(id, Op::Arm(calls, trap)) => {
                self.trap = SetTrap::new(calls, trap);
                cx.ret(id, Ret::Armed);
            }
            _ => {}
        }
        self.run_tasks(cx);
    }
}

impl Drop for Process {
    /// Drops the shop inside the runtime, because its destructors may use tokio. As in a real
    /// crash, their calls don't reach any service.
    fn drop(&mut self) {
        let _inside = self.runtime.handle().enter();
        self.shop = None;
    }
}
