//! The client.

use crate::{Config, Msg, Op, Ret, Timer};
use node::{Addr, Ctx, LocalTime, Node, OpId};
use std::collections::BTreeMap;

/// The client's memory.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Client {
    /// The caller, the amount, and the attempts so far.
    waiting: BTreeMap<u64, (OpId, u64, u32)>,
    id: u64,
}

impl Node for Client {
    type Config = Config;
    type Msg = Msg;
    type Timer = Timer;
    type Op = Op;
    type Ret = Ret;
    type View = ();

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        let starts = node::load(&cx.disk(), "starts").unwrap_or(0u64) + 1;
        node::save(&mut cx.disk(), "starts", &starts);
        cx.disk().sync("starts");
        Client { id: starts << 32, ..Client::default() }
    }

    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, caller: OpId, Op::Add(amount): Op) {
        if self.waiting.len() >= cx.cfg().max_waiting {
            return cx.ret(caller, Ret::Failed);
        }
        self.id += 1;
        self.waiting.insert(self.id, (caller, amount, 0));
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
        let Some(&(caller, amount, attempts)) = self.waiting.get(&id) else { return };
        if attempts == cx.cfg().max_attempts {
            self.waiting.remove(&id);
            return cx.ret(caller, Ret::Unknown);
        }
        self.waiting.insert(id, (caller, amount, attempts + 1));
        cx.send(cx.cfg().server, Msg::Request { id, amount, oldest });
        cx.set_timer(Timer::Retry(id), cx.cfg().timeout);
    }
}
