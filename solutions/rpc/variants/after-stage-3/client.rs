//! The client, which takes calls from its callers and sends them to the server.

use crate::{Config, Msg, Op, Ret, Timer};
use node::{Addr, Ctx, LocalTime, Node, OpId};
use std::collections::BTreeMap;

/// The file that counts the client's starts.
const STARTS_FILE: &str = "starts";

/// The client's memory. Add the fields that you need.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Client {
    /// The calls that haven't been answered yet, by ID.
    waiting: BTreeMap<u64, Call>,
    /// The ID of the newest call.
    id: u64,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Call {
    caller: OpId,
    amount: u64,
    /// How many times the request has been sent.
    attempts: u32,
}

impl Node for Client {
    type Config = Config;
    type Msg = Msg;
    type Timer = Timer;
    type Op = Op;
    type Ret = Ret;
    type View = ();

    /// Called when the client starts.
    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        let starts = node::load(&cx.disk(), STARTS_FILE).unwrap_or(0_u64) + 1;
        node::save(&mut cx.disk(), STARTS_FILE, &starts);
        cx.disk().sync(STARTS_FILE);
        Client {
            waiting: BTreeMap::new(),
            // The server remembers the ids from before a crash, so the new ones must be larger.
            id: starts << 32,
        }
    }

    /// Called when a caller makes a call. Answer the call with `cx.ret(caller, …)`, either now or
    /// in a later handler.
    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, caller: OpId, op: Op) {
        let Op::Add(amount) = op;
        if self.waiting.len() >= cx.cfg().max_waiting {
            // No request has left, so the server can never execute this call.
            return cx.ret(caller, Ret::Failed);
        }
        self.id += 1;
        let call = Call { caller, amount, attempts: 0 };
        self.waiting.insert(self.id, call);
        self.attempt(cx, self.id);
    }

    /// Called when a message arrives.
    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, _from: Addr, msg: Msg) {
        if let Msg::Reply { id, total } = msg {
            self.finish(cx, id, Ret::Total(total));
        }
    }

    /// **Task 1.1**: retries a request when its timer fires.
    ///
    /// If a request doesn't get a reply within `cx.cfg().timeout`, the client sends it again, as
    /// many times as it takes. The client never retries sooner than that, and it doesn't send
    /// anything for a call that it has already answered.
    ///
    /// Stage 4 adds backoff and limits the retries.
    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, timer: Timer) {
        let Timer::Retry(id) = timer;
        if self.waiting[&id].attempts < cx.cfg().max_attempts {
            self.attempt(cx, id);
        } else {
            // Perhaps only the replies were lost, so `Failed` could be false.
            self.finish(cx, id, Ret::Unknown);
        }
    }

    fn view(&self, _now: LocalTime) {}
}

impl Client {
    /// Sends the request of a waiting call.
    fn attempt(&mut self, cx: &mut Ctx<'_, Self>, id: u64) {
        let oldest = *self.waiting.keys().next().expect("this call waits");
        let call = self.waiting.get_mut(&id).expect("this call waits");
        call.attempts += 1;
        let amount = call.amount;
        cx.send(cx.cfg().server, Msg::Request { id, amount, oldest });
        cx.set_timer(Timer::Retry(id), cx.cfg().timeout);
    }

    /// Answers a call, unless it has already been answered. Only waiting calls have timers.
    fn finish(&mut self, cx: &mut Ctx<'_, Self>, id: u64, answer: Ret) {
        if let Some(call) = self.waiting.remove(&id) {
            cx.cancel_timer(Timer::Retry(id));
            cx.ret(call.caller, answer);
        }
    }
}
