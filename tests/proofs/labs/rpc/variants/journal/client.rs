//! The client.

use crate::{Config, Msg, Op, Ret, Timer};
use node::{Addr, Ctx, LocalTime, Node, OpId};
use std::time::Duration;

/// The client's memory.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Client {
    next_id: u64,
    /// The disk says that no id from this one on was used.
    reserved: u64,
    /// Oldest first.
    calls: Vec<Call>,
    /// In thousandths of a retry.
    budget: u64,
}

impl Node for Client {
    type Config = Config;
    type Msg = Msg;
    type Timer = Timer;
    type Op = Op;
    type Ret = Ret;
    type View = ();

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        let reserved = node::load(&cx.disk(), "ids").unwrap_or(0);
        Client { next_id: reserved, reserved, calls: Vec::new(), budget: full_budget(cx.cfg()) }
    }

    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, caller: OpId, Op::Add(amount): Op) {
        let cfg = cx.cfg();
        if self.calls.len() == cfg.max_waiting {
            return cx.ret(caller, Ret::Failed);
        }
        if self.next_id == self.reserved {
            self.reserved += 16;
            node::save(&mut cx.disk(), "ids", &self.reserved);
            cx.disk().sync("ids");
        }
        self.budget = full_budget(cfg).min(self.budget + 100);
        self.calls.push(Call {
            id: self.next_id,
            caller,
            amount,
            attempts_left: cfg.max_attempts,
            backoff: cfg.timeout,
            retry_at: cx.now(),
            deadline: cx.now() + cfg.deadline,
        });
        self.next_id += 1;
        self.send(cx, self.calls.len() - 1);
        self.sleep(cx);
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, _from: Addr, msg: Msg) {
        if let Msg::Reply { id, total } = msg
            && let Some(index) = self.calls.iter().position(|call| call.id == id)
        {
            cx.ret(self.calls.remove(index).caller, Ret::Total(total));
            self.sleep(cx);
        }
    }

    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, _timer: Timer) {
        let now = cx.now();
        let ended = |call: &mut Call| {
            call.deadline <= now || (call.retry_at <= now && call.attempts_left == 0)
        };
        for call in self.calls.extract_if(.., ended) {
            cx.ret(call.caller, Ret::Unknown);
        }
        for index in 0..self.calls.len() {
            if self.calls[index].retry_at > now {
                continue;
            }
            match self.budget.checked_sub(1_000) {
                Some(left) => {
                    self.budget = left;
                    self.send(cx, index);
                }
                None => self.calls[index].retry_at = self.calls[index].deadline,
            }
        }
        self.sleep(cx);
    }

    fn view(&self, _now: LocalTime) {}
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Call {
    id: u64,
    caller: OpId,
    amount: u64,
    attempts_left: u32,
    backoff: Duration,
    retry_at: LocalTime,
    deadline: LocalTime,
}

fn full_budget(cfg: &Config) -> u64 {
    u64::from(cfg.retry_budget) * 1_000
}

impl Client {
    fn send(&mut self, cx: &mut Ctx<'_, Self>, index: usize) {
        let done_below = self.calls[0].id;
        let call = &mut self.calls[index];
        let (id, amount) = (call.id, call.amount);
        cx.send(cx.cfg().server, Msg::Request { id, amount, done_below });
        call.attempts_left -= 1;
        call.retry_at = cx.now() + call.backoff * (100 + cx.choose(101)) / 100;
        call.backoff = cx.cfg().max_backoff.min(call.backoff * 2);
    }

    fn sleep(&self, cx: &mut Ctx<'_, Self>) {
        match self.calls.iter().map(|call| call.retry_at.min(call.deadline)).min() {
            Some(next) => cx.set_timer(Timer::Wake, next - cx.now()),
            None => cx.cancel_timer(Timer::Wake),
        }
    }
}
