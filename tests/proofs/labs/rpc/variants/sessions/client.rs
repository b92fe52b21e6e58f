//! The client.

use crate::{Config, Msg, Op, Ret, Timer};
use node::{Addr, Ctx, LocalTime, Node, OpId};
use std::collections::BTreeMap;

/// The client's memory.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Client {
    session: u64,
    newest: u64,
    waiting: BTreeMap<u64, (OpId, u64)>,
    tenths: u32,
}

impl Node for Client {
    type Config = Config;
    type Msg = Msg;
    type Timer = Timer;
    type Op = Op;
    type Ret = Ret;
    type View = ();

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        Client { tenths: cx.cfg().retry_budget * 10, ..Client::default() }
    }

    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, caller: OpId, Op::Add(amount): Op) {
        if self.waiting.len() >= cx.cfg().max_waiting {
            return cx.ret(caller, Ret::Failed);
        }
        if self.newest == 0 {
            self.session = u64::from(cx.choose(u32::MAX)) << 32 | u64::from(cx.choose(u32::MAX));
        }
        self.newest += 1;
        self.tenths = (self.tenths + 1).min(cx.cfg().retry_budget * 10);
        self.waiting.insert(self.newest, (caller, amount));
        self.send(cx, self.newest, 0);
        cx.set_timer(Timer::Deadline(self.newest), cx.cfg().deadline);
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, _from: Addr, msg: Msg) {
        if let Msg::Reply { session, id, total } = msg
            && session == self.session
        {
            self.answer(cx, id, Ret::Total(total));
        }
    }

    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, timer: Timer) {
        match timer {
            Timer::Retry { id, attempts } if attempts < cx.cfg().max_attempts => {
                if self.waiting.contains_key(&id) && self.tenths >= 10 {
                    self.tenths -= 10;
                    self.send(cx, id, attempts);
                }
            }
            Timer::Retry { id, .. } | Timer::Deadline(id) => self.answer(cx, id, Ret::Unknown),
        }
    }

    fn view(&self, _now: LocalTime) {}
}

impl Client {
    fn send(&self, cx: &mut Ctx<'_, Self>, id: u64, earlier: u32) {
        let request = Msg::Request {
            session: self.session,
            id,
            amount: self.waiting[&id].1,
            newest: self.newest,
            waiting: self.waiting.keys().copied().collect(),
        };
        cx.send(cx.cfg().server, request);
        let backoff = cx.cfg().max_backoff.min(cx.cfg().timeout * (1 << earlier.min(20)));
        let attempts = earlier + 1;
        cx.set_timer_within(Timer::Retry { id, attempts }, backoff..2 * backoff);
    }

    fn answer(&mut self, cx: &mut Ctx<'_, Self>, id: u64, answer: Ret) {
        if let Some((caller, _)) = self.waiting.remove(&id) {
            cx.ret(caller, answer);
        }
    }
}
