//! The coordinator. It gets a transaction's work done, collects the votes, and decides.

use crate::{
    CommittedView, CoordinatorConfig, CoordinatorView, Decision, Gid, Job, Msg, Op, Outcome, Reply,
    Request, Ret, Timer, UndecidedView, Vote,
};
use node::{Addr, Ctx, LocalTime, Node, OpId};
use std::collections::{BTreeMap, BTreeSet};

/// A coordinator.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Coordinator {
    // Add your state.
}

impl Node for Coordinator {
    type Config = CoordinatorConfig;
    type Msg = Msg;
    type Timer = Timer;
    type Op = Op;
    type Ret = Ret;
    type View = CoordinatorView;

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        todo!("task 2.a")
    }

    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, op: Op) {
        todo!("task 2.a")
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, msg: Msg) {
        todo!("task 2.b")
    }

    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, timer: Timer) {
        todo!("task 2.c")
    }

    fn view(&self, _now: LocalTime) -> CoordinatorView {
        todo!("task 2.a")
    }
}
