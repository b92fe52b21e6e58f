//! The server, which owns the counter and executes the clients' requests.

use crate::{Counter, Msg, Op, Ret, Timer};
use node::{Addr, Ctx, LocalTime, Node, OpId};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The server's memory. Add the fields that you need.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Server {
    counter: Counter,
    sessions: BTreeMap<Addr, Session>,
}

/// What the server remembers about one client.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
struct Session {
    /// The client no longer waits for any call before this one.
    oldest: u64,
    /// The totals of the executed calls from `oldest` on.
    answers: BTreeMap<u64, u64>,
}

impl Node for Server {
    type Config = ();
    type Msg = Msg;
    type Timer = Timer;
    type Op = Op;
    type Ret = Ret;
    type View = u64;

    /// Called when the server starts.
    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        Server::default()
    }

    /// **Task 1.2**: handles a message from a client.
    ///
    /// The server executes each call once, no matter how many times the call's request arrives. The
    /// caller gets the total from that one execution.
    ///
    /// Two calls with the same amount are still two separate calls, so both count.
    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, msg: Msg) {
        let Msg::Request { id, amount, oldest } = msg else { return };
        let session = self.sessions.entry(from).or_default();
        // A late copy carries an old `oldest`, which must not lower ours.
        session.oldest = session.oldest.max(oldest);
        session.answers.retain(|id, _| *id >= session.oldest);
        // Its answer is deleted, so a late copy would look like a new call.
        if id < session.oldest {
            return;
        }
        let answer = session.answers.entry(id);
        let total = *answer.or_insert_with(|| self.counter.add(amount));
        // A retry gets a reply too, because the first reply may be lost.
        cx.send(from, Msg::Reply { id, total });
    }

    /// The server doesn't need any timers.
    fn on_timer(&mut self, _cx: &mut Ctx<'_, Self>, _timer: Timer) {}

    /// Callers only talk to clients.
    fn on_op(&mut self, _cx: &mut Ctx<'_, Self>, _caller: OpId, _op: Op) {}

    /// The tests watch the counter through this function.
    fn view(&self, _now: LocalTime) -> u64 {
        self.counter.total()
    }
}
