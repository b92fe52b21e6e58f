//! The server.

use crate::{Counter, Msg, Op, Ret, Timer};
use node::{Addr, Ctx, LocalTime, Node, OpId};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The server's memory.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Server {
    counter: Counter,
    sessions: BTreeMap<(Addr, u64), Session>,
}

impl Node for Server {
    type Config = ();
    type Msg = Msg;
    type Timer = Timer;
    type Op = Op;
    type Ret = Ret;
    type View = u64;

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        node::load(&cx.disk(), "server").unwrap_or_default()
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, msg: Msg) {
        let Msg::Request { session, id, amount, newest, waiting } = msg else { return };
        let known = self.sessions.entry((from, session)).or_default();
        known.open.retain(|id, _| *id > newest || waiting.contains(id));
        known.open.extend(waiting.iter().filter(|id| **id > known.newest).map(|id| (*id, None)));
        known.newest = known.newest.max(newest);
        let Some(answer) = known.open.get_mut(&id) else { return };
        let total = *answer.get_or_insert_with(|| self.counter.add(amount));
        node::save(&mut cx.disk(), "server", self);
        cx.disk().sync("server");
        cx.send(from, Msg::Reply { session, id, total });
    }

    fn on_timer(&mut self, _cx: &mut Ctx<'_, Self>, _timer: Timer) {}

    fn on_op(&mut self, _cx: &mut Ctx<'_, Self>, _caller: OpId, _op: Op) {}

    fn view(&self, _now: LocalTime) -> u64 {
        self.counter.total()
    }
}

/// Every call up to `newest` that is not in `open` is finished.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
struct Session {
    newest: u64,
    open: BTreeMap<u64, Option<u64>>,
}
