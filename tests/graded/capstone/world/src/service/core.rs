//! [`Core`] embeds a lab's node in one of this world's machines.

use crate::machine::{Cx, Input, Part};
use crate::message::{Msg, Timer};
use node::{Answer, Ctx, Node, OpId};

/// A lab's node whose messages and timers can be wrapped in this world's `Msg` and `Timer`.
pub(super) trait Lab: Node {
    fn msg(msg: Self::Msg) -> Msg;
    fn timer(timer: Self::Timer) -> Timer;
    /// Handles `input` if it is a message or a timer of this lab.
    fn deliver(&mut self, cx: &mut Ctx<'_, Self>, input: Input);
}

macro_rules! labs {
    ($($variant:ident: $node:ty,)*) => {$(
        impl Lab for $node {
            fn msg(msg: Self::Msg) -> Msg {
                Msg::$variant(msg)
            }
            fn timer(timer: Self::Timer) -> Timer {
                Timer::$variant(timer)
            }
            fn deliver(&mut self, cx: &mut Ctx<'_, Self>, input: Input) {
                match input {
                    Input::Message(from, Msg::$variant(msg)) => self.on_message(cx, from, msg),
                    Input::Timer(Timer::$variant(timer)) => self.on_timer(cx, timer),
                    _ => {}
                }
            }
        }
    )*};
}

labs! {
    Raft: dist_raft::Raft,
    Commit: dist_commit::Coordinator,
    Commit: dist_commit::Participant,
    Lock: dist_lock::LockServer,
    Log: dist_message_log::Replica,
    Log: dist_message_log::Controller,
    Ring: hash_ring::Catalog,
}

pub(super) struct Core<N: Lab> {
    pub(super) node: N,
    config: N::Config,
}

impl<N: Lab> Core<N> {
    pub(super) fn boot(cx: &mut Cx<'_>, config: N::Config) -> Self {
        let (node, _) = cx.scope_with(&config, "", N::msg, N::timer, N::boot);
        Core { node, config }
    }

    /// Starts the operation `number`. Returns the answers of this step, which may belong to other
    /// operations too.
    pub(super) fn begin(&mut self, cx: &mut Cx<'_>, number: u64, op: N::Op) -> Vec<Answer<N::Ret>> {
        let run = |cx: &mut Ctx<'_, N>| self.node.on_op(cx, OpId::inner(number), op);
        cx.scope_with(&self.config, "", N::msg, N::timer, run).1
    }

    /// Carries out an operation that the node answers at once.
    pub(super) fn ask(&mut self, cx: &mut Cx<'_>, op: N::Op) -> N::Ret {
        let answer = self.begin(cx, 0, op).pop();
        answer.expect("the operation has its answer at once").ret
    }

    /// Handles a message or a timer, and returns the answers of this step.
    pub(super) fn step(&mut self, cx: &mut Cx<'_>, input: Input) -> Vec<Answer<N::Ret>> {
        let run = |cx: &mut Ctx<'_, N>| self.node.deliver(cx, input);
        cx.scope_with(&self.config, "", N::msg, N::timer, run).1
    }
}

/// A node that only other nodes of its lab talk to: a bank, or the log's controller.
impl<N: Lab> Part for Core<N> {
    fn handle(&mut self, cx: &mut Cx<'_>, input: Input) {
        self.step(cx, input);
    }
}
