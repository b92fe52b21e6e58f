//! The server.

use crate::{Counter, Msg, Op, Ret, Timer};
use node::{Addr, Ctx, LocalTime, Node, OpId};
use std::collections::BTreeMap;

/// The server's memory.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Server {
    counter: Counter,
    done_below: BTreeMap<Addr, u64>,
    answers: BTreeMap<(Addr, u64), u64>,
}

impl Node for Server {
    type Config = ();
    type Msg = Msg;
    type Timer = Timer;
    type Op = Op;
    type Ret = Ret;
    type View = u64;

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        let log = node::read_records(&cx.disk(), "log");
        assert!(!log.damaged, "broken disk: file \"log\" is damaged");
        cx.disk().truncate("log", log.good_len);
        cx.disk().sync("log");
        let mut server = Server::default();
        for request in log.records {
            server.execute(request);
        }
        server
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, msg: Msg) {
        let Msg::Request { id, amount, done_below } = msg else { return };
        if self.done_below.get(&from).is_some_and(|below| id < *below) {
            return;
        }
        if !self.answers.contains_key(&(from, id)) {
            let request = (from, id, amount, done_below);
            node::append_record(&mut cx.disk(), "log", &request);
            cx.disk().sync("log");
            self.execute(request);
        }
        let total = self.answers[&(from, id)];
        cx.send(from, Msg::Reply { id, total });
    }

    fn on_timer(&mut self, _cx: &mut Ctx<'_, Self>, _timer: Timer) {}

    fn on_op(&mut self, _cx: &mut Ctx<'_, Self>, _caller: OpId, _op: Op) {}

    fn view(&self, _now: LocalTime) -> u64 {
        self.counter.total()
    }
}

impl Server {
    fn execute(&mut self, (client, id, amount, done_below): (Addr, u64, u64, u64)) {
        let below = self.done_below.entry(client).or_default();
        *below = done_below.max(*below);
        self.answers.retain(|(owner, id), _| *owner != client || id >= below);
        self.answers.insert((client, id), self.counter.add(amount));
    }
}
