//! A whole Raft server. The book's page "Write the whole Raft" (`book/src/raft/whole.md`) says how
//! to begin. You can add modules in `src/whole/`.

use crate::{Config, Msg, Op, Ret, View};
use node::{Addr, Ctx, LocalTime, Node, OpId};

/// A timer. The tests fire these two by name, and you can add your own.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Timer {
    /// The election timeout has passed without a message from a leader.
    Election,
    /// The leader sends its next heartbeat.
    Heartbeat,
}

/// One server. The simulator clones, compares and hashes it, so its fields need these traits too.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Raft {
    // Your fields go here.
}

impl Node for Raft {
    type Config = Config;
    type Msg = Msg;
    type Timer = Timer;
    type Op = Op;
    type Ret = Ret;
    type View = View;

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        todo!("task 1.a")
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, msg: Msg) {
        todo!("task 1.a")
    }

    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, timer: Timer) {
        todo!("task 1.b")
    }

    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, op: Op) {
        todo!("task 2.b")
    }

    fn view(&self, now: LocalTime) -> View {
        todo!("task 1.a")
    }
}
