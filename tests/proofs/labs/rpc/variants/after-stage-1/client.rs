//! The client.

use crate::{Config, Msg, Op, Ret, Timer};
use node::{Addr, Ctx, LocalTime, Node, OpId};

/// The client's memory.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Client {
    waiting: Option<(OpId, u64)>,
    id: u64,
}

impl Node for Client {
    type Config = Config;
    type Msg = Msg;
    type Timer = Timer;
    type Op = Op;
    type Ret = Ret;
    type View = ();

    fn boot(_cx: &mut Ctx<'_, Self>) -> Self {
        Client::default()
    }

    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, caller: OpId, Op::Add(amount): Op) {
        self.id += 1;
        self.waiting = Some((caller, amount));
        cx.send(cx.cfg().server, Msg::Request { id: self.id, amount });
        cx.set_timer(Timer::Retry, cx.cfg().timeout);
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, _from: Addr, msg: Msg) {
        let Msg::Reply { total } = msg else { return };
        if let Some((caller, _)) = self.waiting.take() {
            cx.ret(caller, Ret::Total(total));
        }
    }

    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, _timer: Timer) {
        if let Some((_, amount)) = self.waiting {
            cx.send(cx.cfg().server, Msg::Request { id: self.id, amount });
            cx.set_timer(Timer::Retry, cx.cfg().timeout);
        }
    }

    fn view(&self, _now: LocalTime) {}
}
