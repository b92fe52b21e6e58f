//! A whole Raft server. The book's page "The Whole Raft" says how to begin.

use crate::{Config, Index, Membership, Msg, Op, Ret, View};
use node::{Addr, Ctx, LocalTime, Node, OpId};

/// A timer. The tests fire these two by name, and you can add your own.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Timer {
    /// The election timeout has passed without a message from a leader.
    Election,
    /// The leader sends its next heartbeat.
    Heartbeat,
}

/// One server.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Raft {}

impl Raft {
    /// The members of the cluster now.
    pub fn membership(&self) -> &Membership {
        todo!("task 1.a")
    }

    /// The members as of the entry at `index`.
    pub fn membership_at(&self, _index: Index) -> &Membership {
        self.membership()
    }
}

impl Node for Raft {
    type Config = Config;
    type Msg = Msg;
    type Timer = Timer;
    type Op = Op;
    type Ret = Ret;
    type View = View;

    fn boot(_cx: &mut Ctx<'_, Self>) -> Self {
        todo!("task 1.a")
    }

    fn on_message(&mut self, _cx: &mut Ctx<'_, Self>, _from: Addr, _msg: Msg) {
        todo!("task 1.a")
    }

    fn on_timer(&mut self, _cx: &mut Ctx<'_, Self>, _timer: Timer) {
        todo!("task 1.b")
    }

    fn on_op(&mut self, _cx: &mut Ctx<'_, Self>, _id: OpId, _op: Op) {
        todo!("task 2.b")
    }

    fn view(&self, _now: LocalTime) -> View {
        todo!("task 1.a")
    }
}
