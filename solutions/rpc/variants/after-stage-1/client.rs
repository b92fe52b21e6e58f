//! The client, which takes calls from its callers and sends them to the server.

use crate::{Config, Msg, Op, Ret, Timer};
use node::{Addr, Ctx, LocalTime, Node, OpId};

/// The client's memory. Add the fields that you need.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Client {
    /// The caller and the amount of the call that's waiting for a reply.
    waiting: Option<(OpId, u64)>,
    /// The ID of the newest call.
    id: u64,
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
        Client::default()
    }

    /// Called when a caller makes a call. Answer the call with `cx.ret(caller, …)`, either now or
    /// in a later handler.
    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, caller: OpId, op: Op) {
        let Op::Add(amount) = op;
        self.waiting = Some((caller, amount));
        self.id += 1;
        let id = self.id;
        cx.send(cx.cfg().server, Msg::Request { id, amount });
        cx.set_timer(Timer::Retry, cx.cfg().timeout);
    }

    /// Called when a message arrives.
    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, _from: Addr, msg: Msg) {
        let Msg::Reply { total } = msg else { return };
        if let Some((caller, _)) = self.waiting.take() {
            cx.ret(caller, Ret::Total(total));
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
        if let Some((_, amount)) = self.waiting {
            // With a new id, the server would take the retry for a second call.
            let id = self.id;
            cx.send(cx.cfg().server, Msg::Request { id, amount });
            // A timer fires once, and the retry can be lost too.
            cx.set_timer(Timer::Retry, cx.cfg().timeout);
        }
    }

    fn view(&self, _now: LocalTime) {}
}
