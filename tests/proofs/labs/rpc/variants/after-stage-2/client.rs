//! The client.

use crate::{Config, Msg, Op, Ret, Timer};
use node::{Addr, Ctx, LocalTime, Node, OpId};
use std::collections::BTreeMap;

/// The client's memory.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Client {
    /// The caller, the amount.
    waiting: BTreeMap<u64, (OpId, u64)>,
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
        self.waiting.insert(self.id, (caller, amount));
        self.attempt(cx, self.id);
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, _from: Addr, msg: Msg) {
        if let Msg::Reply { id, total } = msg
            && let Some((caller, ..)) = self.waiting.remove(&id)
        {
            cx.ret(caller, Ret::Total(total));
        }
    }

    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, timer: Timer) {
        let Timer::Retry(id) = timer;
        self.attempt(cx, id);
    }

    fn view(&self, _now: LocalTime) {}
}

impl Client {
    fn attempt(&mut self, cx: &mut Ctx<'_, Self>, id: u64) {
        let Some(&oldest) = self.waiting.keys().next() else { return };
        let Some(&(_, amount)) = self.waiting.get(&id) else { return };
        cx.send(cx.cfg().server, Msg::Request { id, amount, oldest });
        cx.set_timer(Timer::Retry(id), cx.cfg().timeout);
    }
}
