//! Every version of the board as one `Node` type, so that the simulator is only compiled once.
//!
//! A replay shows a node's fields and the lines that it ran. That's why a correct board never
//! enters the code in `spoilers`, and why only a server's replica is printed.

use super::board::{Design, Msg, Replica, Resend, Response};
use super::lessons::Mistake;
use super::mistakes::Planted;
use dist_testing::Op;
use node::{Addr, Ctx, LocalTime, Node, OpId};
use std::fmt;

pub type Cx<'a> = Ctx<'a, Server>;

#[derive(Clone, Copy)]
pub struct Version {
    pub design: Design,
    pub mistake: Option<Mistake>,
}

impl Version {
    pub fn correct(design: Design) -> Self {
        Version { design, mistake: None }
    }

    pub fn broken(mistake: Mistake) -> Self {
        Version { design: Design::Plain, mistake: Some(mistake) }
    }
}

#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Server {
    replica: Replica,
    planted: Option<Planted>,
}

impl fmt::Debug for Server {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.replica.fmt(f)
    }
}

impl Node for Server {
    type Config = Version;
    type Msg = Msg;
    type Timer = Resend;
    /// The client's number, and what it asks for.
    type Op = (u32, Op);
    type Ret = Response;
    type View = ();

    fn boot(cx: &mut Cx<'_>) -> Self {
        let replica = Replica::boot(cx);
        let planted = cx.cfg().mistake.map(|mistake| Planted::boot(cx, &replica, mistake));
        Server { replica, planted }
    }

    fn on_op(&mut self, cx: &mut Cx<'_>, call: OpId, (worker, op): (u32, Op)) {
        match &mut self.planted {
            Some(planted) => planted.on_op(cx, &mut self.replica, call, worker, op),
            None => self.replica.on_op(cx, call, worker, op),
        }
    }

    fn on_message(&mut self, cx: &mut Cx<'_>, from: Addr, msg: Msg) {
        match &mut self.planted {
            Some(planted) => planted.on_message(cx, &mut self.replica, from, msg),
            None => self.replica.on_message(cx, from, msg),
        }
    }

    fn on_timer(&mut self, cx: &mut Cx<'_>, Resend(id): Resend) {
        match &self.planted {
            Some(planted) => planted.on_timer(cx, &mut self.replica, id),
            None => self.replica.send_query(cx, id),
        }
    }

    fn on_cancel(&mut self, cx: &mut Cx<'_>, call: OpId) {
        self.replica.on_cancel(cx, call);
    }

    fn view(&self, _: LocalTime) {}
}
