//! [`Machine`]: the one node type of the world.

use crate::message::{Msg, Op, Ret, Timer};
use node::{Addr, Ctx, LocalTime, Node, OpId};
use serde::Serialize;
use std::hash::{Hash, Hasher};

pub(crate) type Cx<'a> = Ctx<'a, Machine>;
pub(crate) type Input = node::driver::Input<Msg, Timer, Op>;

/// What a machine runs: a process of the shop, the balancer, or a node of a service.
pub(crate) trait Part: Send {
    fn handle(&mut self, cx: &mut Cx<'_>, input: Input);

    /// Whether it is the leader of the store or of the log.
    fn leads(&self) -> bool {
        false
    }
}

type Start = dyn Fn(&mut Cx<'_>) -> Box<dyn Part> + Send + Sync;

/// Starts a machine's part.
pub struct Boot(Box<Start>);

impl Boot {
    pub(crate) fn new<P: Part + 'static>(
        start: impl Fn(&mut Cx<'_>) -> P + Send + Sync + 'static,
    ) -> Boot {
        Boot(Box::new(move |cx| Box::new(start(cx))))
    }
}

/// A node of the world.
pub struct Machine(Box<dyn Part>);

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
pub struct View {
    #[serde(skip)]
    pub(crate) leads: bool,
}

impl Node for Machine {
    type Config = Boot;
    type Msg = Msg;
    type Timer = Timer;
    type Op = Op;
    type Ret = Ret;
    type View = View;

    fn boot(cx: &mut Cx<'_>) -> Self {
        Machine((cx.cfg().0)(cx))
    }

    fn on_message(&mut self, cx: &mut Cx<'_>, from: Addr, msg: Msg) {
        if !matches!(msg, Msg::Effect(..) | Msg::GaveUp(_)) {
            self.0.handle(cx, Input::Message(from, msg));
        }
    }

    fn on_timer(&mut self, cx: &mut Cx<'_>, timer: Timer) {
        self.0.handle(cx, Input::Timer(timer));
    }

    fn on_op(&mut self, cx: &mut Cx<'_>, id: OpId, op: Op) {
        self.0.handle(cx, Input::Op(id, op));
    }

    fn view(&self, _: LocalTime) -> View {
        let leads = self.0.leads();
        View { leads }
    }
}

/// Increments the boot counter on this machine's disk, and returns the new value.
pub(crate) fn next_life(cx: &mut Cx<'_>) -> u16 {
    let life = node::load(&cx.disk(), "life").unwrap_or(0) + 1;
    node::save(&mut cx.disk(), "life", &life);
    cx.disk().sync("life");
    life
}

// `Node` requires these traits for exhaustive search, which clones and compares states. Random runs
// and scripts do neither.
const NO_SEARCH: &str = "the capstone cannot be explored, because a tokio runtime cannot be copied";

impl Clone for Machine {
    fn clone(&self) -> Self {
        panic!("{NO_SEARCH}")
    }
}

impl PartialEq for Machine {
    fn eq(&self, _: &Self) -> bool {
        panic!("{NO_SEARCH}")
    }
}

impl Eq for Machine {}

impl Hash for Machine {
    fn hash<H: Hasher>(&self, _: &mut H) {
        panic!("{NO_SEARCH}")
    }
}
