//! The server.

use crate::{Counter, Msg, Op, Ret, Timer};
use node::{Addr, Ctx, LocalTime, Node, OpId};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The server's memory.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Server {
    counter: Counter,
    /// For each client: its oldest waiting call, and the answers from that call on.
    sessions: BTreeMap<Addr, (u64, BTreeMap<u64, u64>)>,
}

impl Node for Server {
    type Config = ();
    type Msg = Msg;
    type Timer = Timer;
    type Op = Op;
    type Ret = Ret;
    type View = u64;

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        node::load(&cx.disk(), "state").unwrap_or_default()
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, msg: Msg) {
        let Msg::Request { id, amount, oldest } = msg else { return };
        let (floor, answers) = self.sessions.entry(from).or_default();
        *floor = oldest.max(*floor);
        answers.retain(|id, _| id >= floor);
        if id < *floor {
            return;
        }
        let total = *answers.entry(id).or_insert_with(|| self.counter.add(amount));
        node::save(&mut cx.disk(), "state", self);
        cx.disk().sync("state");
        cx.send(from, Msg::Reply { id, total });
    }

    fn on_timer(&mut self, _cx: &mut Ctx<'_, Self>, _timer: Timer) {}

    fn on_op(&mut self, _cx: &mut Ctx<'_, Self>, _caller: OpId, _op: Op) {}

    fn view(&self, _now: LocalTime) -> u64 {
        self.counter.total()
    }
}
